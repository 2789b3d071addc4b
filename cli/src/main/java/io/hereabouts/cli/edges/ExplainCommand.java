package io.hereabouts.cli.edges;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.Findings;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.console.explain.Answer;
import io.hereabouts.console.explain.Explainer;
import io.hereabouts.console.explain.Explanation;
import io.hereabouts.console.explain.Question;
import io.hereabouts.console.explain.Verdict;
import io.hereabouts.edgeapi.ClientInfo;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.Edges;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.SubscriptionChecks;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "explain",
        description = {
            "Explains whether a client would receive a message, and why.",
            "Describe a message with the options. The command checks the message against each"
                    + " subscription of the client, and publishes nothing.",
            "The exit code is 0 if the client would receive the message or its session would queue it,"
                    + " and 1 otherwise."
        },
        footer = {
            "hereabouts explain --client display --topic parking/free --entity parking/3",
            "hereabouts explain --client car --location 'POINT (13.06 52.39)' --details"
        })
public final class ExplainCommand implements Callable<Integer> {

    @Mixin
    private EdgeOptions options;

    @Option(
            names = "--client",
            paramLabel = "ID",
            required = true,
            description = "client id of the subscriber (required)")
    private String client = "";

    @Option(names = "--topic", paramLabel = "NAME", description = "topic name of the message; default: any topic name")
    private @Nullable String topic;

    @Option(names = "--entity", paramLabel = "ID", description = "entity that the message is about; default: none")
    private @Nullable String entity;

    @Option(
            names = "--location",
            paramLabel = "POINT",
            description = "location of the message, such as 'POINT (13.4 52.5)'")
    private @Nullable String location;

    @Option(
            names = "--geofence",
            paramLabel = "FENCE",
            description = "geofence of the message, in which subscribers must be")
    private @Nullable String geofence;

    @Option(
            names = {"-m", "--message"},
            paramLabel = "TEXT",
            description = "payload of the message, for content filters and publish rules")
    private String payload = "";

    @Option(
            names = "--publisher",
            paramLabel = "ID",
            description = "client id of the publisher, to check the publisher's ACL too")
    private @Nullable String publisher;

    @Option(names = "--details", description = "also print each check, the Kafka offsets and the client's queue")
    private boolean details;

    @Mixin
    private Findings findings;

    @Override
    public Integer call() throws Exception {
        Question question = InputException.checked(
                "--", () -> new Question(client, topic, entity, location, geofence, payload, publisher));
        StackSettings settings = options.settings();
        Edges edges = options.find();
        Wiring wiring = Wiring.of(settings).with(WorldAccess.topics(settings));
        Explanation.Stack stack = new Explanation.Stack(
                wiring.kafka(), wiring.topics(), settings.router().edgeTimeout());
        try (LazyWorld world = new LazyWorld(settings, wiring);
                RecentPositions positions = wiring.positions()) {
            // The answer hides nothing, because a user who can read the Kafka topics can already see all data. The
            // edges still check the user's permissions.
            Answer answer = new Explainer(
                            stack, world, positions, Settings.descriptorLimits(settings), Clock.systemUTC())
                    .explain(question, new Explainer.Asker(edges, Optional.empty(), Disclosure.ALL));
            return findings.report(answer, lines(answer), answer.verdict().reachesClient());
        } catch (HttpStatusException e) {
            throw new InputException(String.valueOf(e.getMessage()));
        } catch (TimeoutException e) {
            throw new FailedException("Kafka at " + wiring.kafka().bootstrapServers() + ": " + e.getMessage());
        }
    }

    private List<String> lines(Answer answer) {
        Verdict verdict = answer.verdict();
        String label = switch (verdict.outcome()) {
            case DELIVERED -> "Yes: ";
            case QUEUED -> "Later: ";
            case UNKNOWN -> "Cannot tell: ";
            case NOT_DELIVERED -> "No: ";
        };
        List<String> lines = new ArrayList<>(List.of(label + verdict.reason()));
        verdict.notes().forEach(note -> lines.add("  - " + note));
        if (answer.deviceRule() != null) {
            lines.add("");
            lines.addAll(answer.deviceRule().lines());
        }
        if (!details) {
            return lines;
        }
        for (SubscriptionChecks path : answer.subscriptions()) {
            lines.add("");
            lines.add(path.subscription());
            for (Step step : path.steps()) {
                lines.add("  %-8s %s".formatted(step.result(), step.text()));
            }
        }
        ClientInfo info = answer.client();
        if (info != null) {
            lines.add("");
            lines.add("edge " + info.edge() + ": " + (info.connected() ? "connected" : "not connected") + ", "
                    + Plural.of(info.subscriptions(), "subscription", "subscriptions") + ", "
                    + Plural.of(info.inFlight(), "delivery", "deliveries") + " not acknowledged, " + info.queued()
                    + " waiting, " + ClientsCommand.lastDrop(info));
        }
        return lines;
    }

    /**
     * A world model that is opened on first use. Opening is expensive for a world model in memory, because all entities
     * are read from Kafka.
     */
    private static final class LazyWorld implements Explainer.World, AutoCloseable {
        private final StackSettings settings;
        private final Wiring wiring;
        private @Nullable WorldSource source;

        LazyWorld(StackSettings settings, Wiring wiring) {
            this.settings = settings;
            this.wiring = wiring;
        }

        @Override
        public WorldModel open() throws WorldUnavailableException, InterruptedException {
            if (source == null) {
                try {
                    source = WorldAccess.world(settings, wiring);
                } catch (FailedException | InvalidSettingsException e) {
                    throw new WorldUnavailableException(String.valueOf(e.getMessage()), e);
                }
            }
            return source.world();
        }

        @Override
        public void close() {
            if (source != null) {
                source.close();
            }
        }
    }
}
