package io.hereabouts.cli.edges;

import io.hereabouts.cli.common.CredentialOptions;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.edgeapi.EdgeClient;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command-line options that select the edges to ask over HTTP, and the user to log in as. */
public final class EdgeOptions {

    @Mixin
    private SettingsOptions options;

    @Mixin
    private CredentialOptions credentials;

    @Option(
            names = "--edge-http",
            paramLabel = "HOST:PORT",
            description = "ask only the edge or field edge with this HTTP address; default: all edges that are"
                    + " registered in Kafka")
    private @Nullable String address;

    StackSettings settings() throws InvalidSettingsException {
        return options.load();
    }

    Edges find() throws InputException, InvalidSettingsException, FailedException {
        String given = address;
        if (given != null) {
            return new Edges(
                    List.of(InputException.checked("--edge-http ", () -> EdgeClient.at(given))),
                    credentials.authorization());
        }
        StackSettings settings = settings();
        Wiring wiring = Wiring.of(settings);
        WorldAccess.kafka(settings);
        try (EdgesLog log = new EdgesLog(wiring.kafka(), "hereabouts-cli", wiring.topics())) {
            log.readToEnd();
            return new Edges(
                    Edges.leased(log.registry(), settings.router().edgeTimeout()), credentials.authorization());
        }
    }

    public static String advised(HttpStatusException refusal) {
        return refusal.getMessage() + (refusal.status() == 401 ? "; give -u and -P" : "");
    }
}
