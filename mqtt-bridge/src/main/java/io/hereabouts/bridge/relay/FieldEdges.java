package io.hereabouts.bridge.relay;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.session.SessionService;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.FieldReport;
import io.hereabouts.schemas.avro.Members;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The services of an ordinary edge for the field edges that use it as their uplink. It deduplicates their uploaded
 * publications, tracks their backlogs, and sends them the entities of their neighborhoods. Thread-safe.
 */
public final class FieldEdges {
    /** The time after its last report at which a field edge is removed from the metrics. */
    private static final long SILENCE_MILLIS = 30_000;

    private record Backlog(long publications, long reportedAt) {}

    private final EdgeLifecycle lifecycle;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final SubscriptionTable table;
    private final StatusTopics statuses;
    private final Supplier<Generations> generations;
    private final UploadDeduplicator uploads;

    private final Map<String, Backlog> backlogs = new ConcurrentHashMap<>();

    /** The reader of the entities in neighborhoods; null until a field edge first needs it. Owned by the edge loop. */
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
        this.uploads = new UploadDeduplicator(registry, loop.clock(), metrics::duplicate);
        loop.every(Peers.ROUND, () -> uploads.store(sessions::store));
        lifecycle.onClose(() -> uploads.store(sessions::store));
        loop.every(
                EdgeLoop.SWEEP,
                () -> backlogs.values().removeIf(each -> MONOTONIC.millis() - each.reportedAt > SILENCE_MILLIS));
        metrics.sampledGauge(loop, "hereabouts.edge.field.edges", backlogs::size);
        metrics.sampledGauge(
                loop,
                "hereabouts.edge.field.backlog",
                () -> backlogs.values().stream()
                        .mapToLong(Backlog::publications)
                        .sum());
    }

    /**
     * Returns the number of publications that the field edge with this client id has yet to upload. Returns empty if it
     * has not sent a report for about 30 s.
     */
    public Optional<Long> backlog(String client) {
        return Optional.ofNullable(backlogs.get(client)).map(Backlog::publications);
    }

    /**
     * Extracts the publication from an upload, in the form in which this edge writes it to Kafka.
     *
     * @throws UndecodableException if the publication is invalid, or does not fit into a PUBLISH packet
     */
    public Publication unwrap(RelayedPublication relayed) throws UndecodableException {
        Publication publication = UplinkProtocol.unwrap(relayed, loop.now(), config.names());
        return Message.of(relayed.getKey(), publication, 0).publication();
    }

    /** Returns the time by this edge's clock, in milliseconds since 1970. */
    public long now() {
        return loop.now();
    }

    /** Deduplicates and orders the uploads of one connection. Not thread-safe. */
    public interface Upload {
        /**
         * Calls {@code write} unless the upload is a duplicate. The result completes when Kafka has acknowledged this
         * upload, and all earlier uploads of the same epoch. An epoch identifies the uploads that a field edge has
         * numbered since one of its starts.
         */
        CompletableFuture<Void> write(
                RelayedPublication relayed, boolean isRetained, Supplier<CompletableFuture<Void>> write);
    }

    /**
     * Creates the state for the uploads of a new connection.
     *
     * @param user the authenticated user; empty for an anonymous connection
     */
    public Upload open(String user) {
        Map<SessionKey, UploadDeduplicator.Chain> chains = new HashMap<>();
        return (relayed, isRetained, write) -> uploads.write(
                chains, SessionKey.upload(user, relayed.getEpoch()), relayed.getSequence(), isRetained, write);
    }

    /**
     * Processes the periodic report of a field edge. The report contains its backlog, and a digest of each neighborhood
     * that it has stored.
     *
     * @param answer receives the entities of each subscribed neighborhood whose digest is out of date, on any thread
     */
    public void report(String client, FieldReport report, Consumer<Members> answer) {
        loop.execute(() -> {
            backlogs.put(client, new Backlog(report.getBacklog(), MONOTONIC.millis()));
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
            members = new MemberReader(config, generations);
            lifecycle.follow(members.follower());
        }
        return members;
    }
}
