package io.hereabouts.bridge.relay;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.session.SessionService;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.avro.FieldReport;
import io.hereabouts.schemas.avro.Members;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The uplink of field edges: takes their uploads, and sends them the members of their neighborhoods. Thread-safe. */
public final class FieldEdges {
    /** A field edge that has not reported for so long no longer counts in the gauges. */
    private static final long SILENCE_MILLIS = 30_000;

    private record Backlog(long publications, long reportedAt) {}

    private final EdgeLifecycle lifecycle;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final SubscriptionTable table;
    private final StatusTopics statuses;
    private final Supplier<Generations> generations;
    private final Uploads uploads;

    private final Map<String, Backlog> backlogs = new ConcurrentHashMap<>();

    /** Created when a field edge first asks for members. Owned by the edge loop. */
    private @Nullable MemberReader members;

    public FieldEdges(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            StoredSessions registry,
            SessionService sessions,
            SubscriptionTable table,
            StatusTopics statuses,
            Supplier<Generations> generations) {
        this.lifecycle = lifecycle;
        this.config = config;
        this.loop = loop;
        this.table = table;
        this.statuses = statuses;
        this.generations = generations;
        this.uploads = new Uploads(registry, loop.clock(), metrics::duplicate);
        loop.every(Peers.ROUND, () -> uploads.store(sessions::store));
        lifecycle.onClose(() -> uploads.store(sessions::store));
        loop.every(EdgeLoop.SWEEP, () -> backlogs.values()
                .removeIf(each -> loop.now() - each.reportedAt > SILENCE_MILLIS));
        metrics.sampledGauge(loop, "hereabouts.edge.field.edges", backlogs::size);
        metrics.sampledGauge(loop, "hereabouts.edge.field.backlog", () -> backlogs.values().stream()
                .mapToLong(Backlog::publications)
                .sum());
    }

    /**
     * The backlog, in publications, of the field edge with this client id; empty without a report in the last 30 s.
     */
    public Optional<Long> backlog(String client) {
        return Optional.ofNullable(backlogs.get(client)).map(Backlog::publications);
    }

    /**
     * Returns the publication in an upload, as this edge writes it to Kafka.
     *
     * @throws UndecodableException if no PUBLISH packet could deliver the publication
     */
    public Publication unwrap(RelayedPublication relayed) throws UndecodableException {
        Publication publication = UplinkProtocol.unwrap(relayed, loop.now(), config.names());
        return Message.of(relayed.getKey(), publication, 0).publication();
    }

    /** The uploads of one connection. For one thread. */
    public interface Upload {
        /**
         * Runs the write unless the upload is a duplicate. Completes when Kafka has this upload and all earlier
         * uploads of its epoch.
         */
        CompletableFuture<Void> write(RelayedPublication relayed, Supplier<CompletableFuture<Void>> write);
    }

    /**
     * Begins the uploads of a connection.
     *
     * @param user the authenticated user; empty for an anonymous connection
     */
    public Upload open(String user) {
        Map<SessionKey, Uploads.Chain> chains = new HashMap<>();
        return (relayed, write) ->
                uploads.write(chains, SessionKey.upload(user, relayed.getEpoch()), relayed.getSequence(), write);
    }

    /**
     * Processes the periodic report of a field edge.
     *
     * @param answer receives, on any thread, the members of each subscribed neighborhood whose digest differs from the
     * reported one
     */
    public void report(String client, FieldReport report, Consumer<Members> answer) {
        loop.execute(() -> {
            backlogs.put(client, new Backlog(report.getBacklog(), loop.now()));
            table.ofClient(client).stream()
                    .map(Subscription::neighborhood)
                    .filter(NeighborhoodId::hasMembers)
                    .distinct()
                    .forEach(neighborhood -> {
                        String digest = report.getDigests().get(neighborhood.value());
                        statuses.of(client, neighborhood)
                                .filter(status -> digest != null)
                                .ifPresent(status -> members()
                                        .ask(new MemberReader.Question(
                                                status, Objects.requireNonNull(digest), answer)));
                    });
        });
    }

    private MemberReader members() {
        if (members == null) {
            members = new MemberReader(config, loop, generations);
            lifecycle.follow(members.follower());
        }
        return members;
    }
}
