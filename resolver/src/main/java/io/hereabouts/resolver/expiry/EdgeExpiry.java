package io.hereabouts.resolver.expiry;

import io.hereabouts.cluster.lease.EdgeRegistry;
import io.hereabouts.cluster.lease.EdgeRegistry.Lease;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A periodic task that finds expired edges and starts an {@link EdgeRemoval} for each of them. Each scan also runs
 * the {@link GenerationExpiry}.
 *
 * <p>The task runs in the resolver that owns partition 0 of the Kafka topic {@code interests}. Therefore only one
 * instance runs in a cluster, and another resolver takes over if the owner dies. It runs in a resolver because a
 * removal has to wait until the resolvers have updated {@code filters}.
 *
 * <p>An edge has expired if its last heartbeat is {@code edge.expiry} older than the last record in the Kafka topic
 * {@code edges}, and the edge then does not answer a ping. Each scan writes a probe record, so that the log append time
 * of the topic advances. Only Kafka's timestamps are compared, so the clocks of the hosts do not matter. If Kafka's
 * clock jumps, a live edge is kept because it answers the ping.
 *
 * <p>An edge that has been silent since the task started gets a full {@code edge.expiry} from that start. The whole
 * system may have been stopped, for example for an upgrade, and its edges may start later than its resolvers. That time
 * also begins again as long as no edge runs, because no edge can then adopt the sessions that a removal would end.
 */
public final class EdgeExpiry implements TopicFollower.Task {

    private static final Logger LOG = LoggerFactory.getLogger(EdgeExpiry.class);
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(10);

    /** Three times the interval at which an edge renews its lease. */
    private static final Duration MIN_SILENCE = Duration.ofSeconds(30);

    private static final int SCANS_PER_EXPIRY = 10;
    private static final int POLLS_PER_SCAN = 5;

    private final EdgesLog log;
    private final Supplier<EdgeRemoval> newRemoval;
    private final GenerationExpiry generations;
    private final Duration expiry;
    private final MeterRegistry meters;
    private final BooleanSupplier isOwner;
    private final long scanIntervalNanos;
    private final long pingTimeoutNanos;
    private final Map<EdgeId, Ping> pings = new HashMap<>();

    /** Performs the removals. Null at the start and after a failure, until {@code edges} has been read to its end. */
    private @Nullable EdgeRemoval removal;

    private long scannedAt;

    /** When this task started, or last found that no edge runs. */
    private long startedAt = System.nanoTime();

    /** The end offset of {@code edges} at that time; -1 until this task has read the Kafka topic. */
    private long endAtStart = -1;

    /**
     * A ping that an edge has not answered yet.
     *
     * @param offset the offset of the ping in the Kafka topic {@code edges}
     * @param sentAt the {@link System#nanoTime} at which the ping was sent
     */
    private record Ping(long offset, long sentAt) {}

    private EdgeExpiry(
            EdgesLog log,
            Supplier<EdgeRemoval> newRemoval,
            GenerationExpiry generations,
            Duration expiry,
            MeterRegistry meters,
            BooleanSupplier isOwner) {
        this.log = log;
        this.newRemoval = newRemoval;
        this.generations = generations;
        this.expiry = expiry;
        this.meters = meters;
        this.isOwner = isOwner;
        this.scanIntervalNanos = Math.min(expiry.toNanos() / SCANS_PER_EXPIRY, MAX_INTERVAL.toNanos());
        this.pingTimeoutNanos = Math.min(expiry.toNanos(), MAX_INTERVAL.toNanos());
    }

    /**
     * Registers the counters of edge removals with the value 0. Every resolver calls this method, because any resolver
     * may later become responsible for removals.
     */
    public static void registerCounters(MeterRegistry meters) {
        for (String outcome : List.of("removed", "answered", "returned")) {
            meters.counter("hereabouts.resolver.edges", "outcome", outcome);
        }
        meters.counter("hereabouts.resolver.deliveries.lost");
        meters.counter("hereabouts.resolver.wills");
    }

    /**
     * Starts a thread that scans for expired edges until the returned follower is closed. Removals that are unfinished
     * at that time are resumed by the next owner of partition 0.
     *
     * @param resolverGroup the consumer group of the resolvers
     * @param expiry the time without a heartbeat after which an edge is pinged
     * @param isOwner checked before anything is removed; must return false if another resolver may have taken over
     */
    public static TopicFollower start(
            KafkaConnection kafka,
            TopicCatalogue topics,
            String resolverGroup,
            Duration expiry,
            MeterRegistry meters,
            BooleanSupplier isOwner) {
        EdgesLog log = new EdgesLog(kafka, "hereabouts-edge-expiry", topics);
        Supplier<EdgeRemoval> newRemoval = () -> new EdgeRemoval(kafka, topics, resolverGroup, expiry, log, meters);
        GenerationExpiry generations = new GenerationExpiry(kafka, topics);
        TopicFollower follower = log.follower(new EdgeExpiry(log, newRemoval, generations, expiry, meters, isOwner));
        follower.start();
        return follower;
    }

    @Override
    public void poll() throws InterruptedException {
        if (removal == null) {
            log.readToEnd();
            if (endAtStart < 0) {
                endAtStart = log.registry().end();
            }
            scannedAt = System.nanoTime();
            removal = newRemoval.get();
        }
        log.read(Duration.ofNanos(scanIntervalNanos / POLLS_PER_SCAN), event -> {});
        if (System.nanoTime() - scannedAt > scanIntervalNanos && isOwner.getAsBoolean()) {
            scannedAt = System.nanoTime();
            scan(removal);
            generations.scan();
        }
    }

    @Override
    public void onError(RuntimeException error) {
        reset();
    }

    @Override
    public void onStop(@Nullable Throwable cause) {
        generations.close();
        reset();
    }

    private void reset() {
        pings.clear();
        EdgeRemoval open = removal;
        removal = null;
        if (open != null) {
            open.close();
        }
    }

    private void scan(EdgeRemoval remover) throws InterruptedException {
        EdgeRegistry registry = log.registry();
        if (registry.hasLeases()) {
            log.readTo(log.write(Keys.probe(), null), event -> {});
        }
        if (!isAnyEdgeRunning(registry)) {
            startedAt = System.nanoTime();
            endAtStart = registry.end();
            pings.clear();
        }
        for (EdgeId edge : registry.removals()) {
            remover.resume(edge);
        }
        pings.entrySet().removeIf(ping -> isResolved(ping.getValue(), ping.getKey(), registry));
        for (EdgeId edge : due(registry)) {
            Ping ping = pings.get(edge);
            if (registry.removal(edge) != null) {
                pings.remove(edge);
            } else if (ping == null) {
                LOG.info("Edge {} has sent no heartbeat for {}; pinging it", edge, expiry);
                pings.put(edge, new Ping(log.write(Keys.leasePing(edge), null), System.nanoTime()));
            } else if (System.nanoTime() - ping.sentAt > pingTimeoutNanos && isOwner.getAsBoolean()) {
                pings.remove(edge);
                remover.begin(edge);
            }
        }
    }

    /** An edge that has outlived another by half of {@code edge.expiry} has had the time to adopt its sessions. */
    private boolean isAnyEdgeRunning(EdgeRegistry registry) {
        long maxAgeMillis = Math.max(expiry.toMillis() / 2, MIN_SILENCE.toMillis());
        return registry.leases().values().stream()
                .anyMatch(lease -> !lease.stopped() && lease.age(registry.now()).toMillis() < maxAgeMillis);
    }

    /** Returns the expired edges, without those that still get their time after {@link #startedAt}. */
    private List<EdgeId> due(EdgeRegistry registry) {
        long minOffset = System.nanoTime() - startedAt >= expiry.toNanos() ? 0 : endAtStart;
        return registry.expired(expiry).stream()
                .filter(edge -> {
                    Lease lease = registry.lease(edge);
                    return lease == null || lease.offset() >= minOffset;
                })
                .toList();
    }

    /**
     * Returns true if the ping no longer needs an answer, because the edge has renewed its lease or the lease is gone.
     */
    private boolean isResolved(Ping ping, EdgeId edge, EdgeRegistry registry) {
        Lease lease = registry.lease(edge);
        if (lease != null && lease.offset() > ping.offset) {
            LOG.info("Edge {} has answered the ping and is kept", edge);
            EdgeRemoval.count(meters, "answered");
            return true;
        }
        return lease == null;
    }
}
