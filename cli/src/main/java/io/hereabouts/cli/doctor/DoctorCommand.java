package io.hereabouts.cli.doctor;

import io.hereabouts.cli.common.Findings;
import io.hereabouts.cli.common.MqttOptions;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.field.FieldStatus;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/**
 * The command {@code doctor}. It runs the checks of {@link FieldDoctor} for a field edge, and otherwise those of
 * {@link Doctor}.
 */
@Command(
        name = "doctor",
        description = {
            "Checks a running system, and says how to fix it.",
            "Checks Kafka, the Kafka topics and their durability, the running releases, the edges, the world model, the"
                    + " resolver, the router, the tracker and the rules, and sends a test message through the system. If a"
                    + " field edge answers at http.port, the command checks its uplink, backlog, neighborhood"
                    + " members and peers instead.",
            "Each check prints one line that begins with ok, WARNING, FAILED or skipped. The exit code is"
                    + " 1 if a check failed. If messages arrive without an entity, a hint follows with guessed rules"
                    + " for them. Another hint lists the clients that were refused in the last hour."
        },
        footer = {
            "# Check the system that 'hereabouts up' runs on this machine.",
            "hereabouts doctor",
            "# Check a cluster.",
            "hereabouts doctor --config hereabouts.properties -h edge-1.example.com"
        })
public final class DoctorCommand implements Callable<Integer> {

    private static final String ANY_ADDRESS = "0.0.0.0";

    @Mixin
    private SettingsOptions options;

    @Mixin
    private MqttOptions mqtt;

    @Mixin
    private Findings findings;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws Exception {
        StackSettings settings = options.load();
        if (!spec.commandLine().getParseResult().hasMatchedOption("-h")) {
            String listens = settings.mqtt().host();
            mqtt.host(listens.equals(ANY_ADDRESS) ? "127.0.0.1" : listens);
        }
        if (!spec.commandLine().getParseResult().hasMatchedOption("-p")) {
            mqtt.port(
                    mqtt.isEncrypted()
                            ? settings.mqtt().tls().port()
                            : settings.mqtt().port());
        }
        // Building a client validates the MQTT options, so that a wrong option fails before any check runs.
        var _ = mqtt.client();
        List<Check> checks = examine(settings);
        return findings.report(checks, checks, checks.stream().noneMatch(check -> check.state() == Check.State.FAILED));
    }

    private List<Check> examine(StackSettings settings) throws InvalidSettingsException, InterruptedException {
        boolean isField = settings.edge().mode() == StackSettings.Mode.FIELD;
        Optional<FieldStatus> field =
                isField || settings.kafka().bootstrapServers().isEmpty()
                        ? FieldDoctor.fetch(settings)
                        : Optional.empty();
        if (field.isPresent()) {
            Edges edge = new Edges(
                    List.of(FieldDoctor.edge(settings)), mqtt.credentials().authorization());
            List<Check> checks = new ArrayList<>(FieldDoctor.examine(field.get()));
            RefusalsCheck.run(edge).ifPresent(checks::add);
            checks.addAll(DevicesCheck.problems(edge));
            DevicesCheck.run(edge).ifPresent(checks::add);
            return checks;
        }
        return isField ? List.of(FieldDoctor.missing(settings)) : new Doctor(Wiring.of(settings), mqtt).examine();
    }
}
