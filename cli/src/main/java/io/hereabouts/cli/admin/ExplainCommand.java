package io.hereabouts.cli.admin;

import io.hereabouts.bridge.admin.Edges;
import io.hereabouts.bridge.devices.RuleReport;
import io.hereabouts.bridge.diagnostics.Diagnosis;
import io.hereabouts.bridge.diagnostics.Disclosure;
import io.hereabouts.bridge.diagnostics.Explanation;
import io.hereabouts.bridge.diagnostics.Explanation.Path;
import io.hereabouts.bridge.diagnostics.Explanation.Step;
import io.hereabouts.cli.common.Connections;
import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.Plural;
import io.hereabouts.launcher.Wiring;
import io.hereabouts.launcher.WorldSource;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.resolver.world.WorldUnavailableException;
import io.hereabouts.runtime.ops.ClientInfo;
import io.hereabouts.runtime.ops.HttpStatusException;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code explain}: why did I not get it? */
@Command(
        name = "explain",
        description = {
            "Says why a client gets, or does not get, a publication.",
            "Checks each of its subscriptions, from the topic filter to the router.",
            "Then shows its queue and its last drop, as its edge reports them. Changes nothing.",
            "Exit code 0 if a subscription gets the publication, else 1."
        })
public final class ExplainCommand implements Callable<Integer> {

    @Mixin
    private EdgeOptions options;

    @Option(names = "--client", paramLabel = "ID", required = true, description = "client id of the subscriber")
    private String client = "";

    @Option(names = "--entity", paramLabel = "ID", description = "entity of the publication; default: none")
    private @Nullable String entity;

    @Option(names = "--location", paramLabel = "POINT", description = "location of the publication")
    private @Nullable String location;

    @Option(names = "--geofence", paramLabel = "FENCE", description = "geofence of the publication")
    private @Nullable String geofence;

    @Option(
            names = {"-m", "--message"},
            paramLabel = "TEXT",
            description = "its payload, for content filters and device rules")
    private String payload = "";

    @Option(names = "--topic", paramLabel = "NAME", description = "topic name of the publication; default: any")
    private @Nullable String topic;

    @Mixin
    private Findings findings;

    @Override
    public Integer call() throws Exception {
        String id = entity;
        EntityId given = id == null ? null : InputException.checked("", () -> EntityId.of(id));
        Map<String, String> probe = probe();
        String to = topic;
        TopicName name = to == null ? null : InputException.checked("", () -> TopicName.parse(to));
        StackSettings settings = options.settings();
        Wiring wiring = Wiring.of(settings);
        Edges edges = options.find();
        Connections.kafka(settings);
        Answer edge = ask(edges, probe);
        Optional<RuleReport> rule = edge.deviceRule();
        EntityId about = given != null
                ? given
                : rule.map(RuleReport::entity).map(EntityId::of).orElse(null);
        List<Path> paths;
        try {
            Explanation.Stack stack = new Explanation.Stack(
                    wiring.kafka(), wiring.topics(), settings.router().edgeTimeout());
            paths = Explanation.of(stack, client, about, name, Clock.systemUTC(), Disclosure.ALL);
        } catch (TimeoutException e) {
            throw new FailedException("Kafka at " + wiring.kafka().bootstrapServers() + ": " + e.getMessage());
        }
        Explained explained = new Explained(
                about != null && isUnknown(about, settings, wiring),
                paths.stream().map(path -> withChecks(path, edge.report())).toList(),
                edge.report().orElse(null));
        return findings.report(explained, lines(explained, about, edge), explained.isDelivered());
    }

    private Map<String, String> probe() throws InputException {
        String at = location;
        String fence = geofence;
        Map<String, String> probe = new TreeMap<>(Map.of("payload", payload));
        if (at != null) {
            probe.put(
                    "location",
                    InputException.checked("--location: ", () -> GeofenceCodec.readLocation(at))
                            .toString());
        }
        if (fence != null) {
            probe.put(
                    "geofence",
                    GeofenceCodec.write(InputException.checked("--geofence: ", () -> GeofenceCodec.readSent(fence))));
        }
        Optional.ofNullable(entity).ifPresent(value -> probe.put("entity", value));
        Optional.ofNullable(topic).ifPresent(value -> probe.put("topic", value));
        return probe;
    }

    /** Adds what the client's edge has checked. */
    private Path withChecks(Path path, Optional<Diagnosis> report) {
        List<Step> steps = new ArrayList<>(path.steps());
        if (geofence != null && !steps.contains(Explanation.AT_EDGE)) {
            steps.add(new Step(false, "only its edge knows where the client is"));
        }
        return report.flatMap(edge -> edge.complete(path)).orElseGet(() -> new Path(path.subscription(), steps));
    }

    /** @param text the report for a reader, or why there is none */
    private record Answer(Optional<Diagnosis> report, String text) {

        Optional<RuleReport> deviceRule() {
            return report.map(Diagnosis::deviceRule);
        }
    }

    private Answer ask(Edges edges, Map<String, String> probe) {
        try {
            Diagnosis report = edges.diagnose(client, probe);
            ClientInfo info = report.client();
            return new Answer(
                    Optional.of(report),
                    "edge " + info.edge() + ": " + (info.connected() ? "connected" : "not connected") + ", "
                            + Plural.of(info.subscriptions(), "subscription", "subscriptions") + ", "
                            + Plural.of(info.inFlight(), "delivery", "deliveries") + " not acknowledged, "
                            + info.queued() + " waiting, " + ClientsCommand.lastDrop(info));
        } catch (HttpStatusException e) {
            return new Answer(Optional.empty(), "no report from its edge: " + EdgeOptions.advised(e));
        }
    }

    /** What is printed as JSON. */
    private record Explained(boolean unknownEntity, List<Path> subscriptions, @Nullable Diagnosis edge) {

        private boolean isDelivered() {
            return subscriptions.stream().anyMatch(Path::holds);
        }
    }

    /** False, too, if the world cannot be asked: the rest of the explanation does not need it. */
    private boolean isUnknown(EntityId about, StackSettings settings, Wiring wiring) throws Exception {
        try (WorldSource world = Connections.world(settings, wiring)) {
            return world.world().entity(about).isEmpty();
        } catch (WorldUnavailableException e) {
            findings.warn("cannot look " + about + " up: " + e.getMessage());
            return false;
        }
    }

    private List<String> lines(Explained explained, @Nullable EntityId about, Answer edge) {
        List<String> lines =
                new ArrayList<>(edge.deviceRule().map(RuleReport::lines).orElse(List.of()));
        if (explained.unknownEntity()) {
            lines.add(
                    "the world has no entity " + about + ", so it is in no neighborhood; see 'hereabouts world list'");
        }
        if (explained.subscriptions().isEmpty()) {
            lines.add("client " + client + " has no subscription that a publication can reach:"
                    + " it is not connected, its session has ended, or its SUBSCRIBE was refused");
        }
        for (Path path : explained.subscriptions()) {
            lines.add(path.subscription());
            for (Step step : path.steps()) {
                lines.add((step.holds() ? "  ok      " : "  BUT     ") + step.text());
            }
        }
        if (explained.isDelivered()) {
            lines.add("It goes to the client's edge. What has become of it there:");
        }
        lines.add(edge.text());
        return lines;
    }
}
