package io.hereabouts.resolver.expiry;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.EdgeRegistry;
import io.hereabouts.runtime.kafka.EdgeRegistry.Lease;
import io.hereabouts.runtime.kafka.EdgesLog;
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
 * Finds expired edges and has them removed. It runs in the resolver that owns partition 0 of {@code interests}. So
 * there is only one, another resolver takes over when that one dies, and it is among the only writers of
 * {@code filters}, whose progress a removal waits for.
 *
 * <p>An edge has expired if its last heartbeat is {@code edge.expiry} older than the last record of {@code edges}, and
 * it then does not answer a ping. Each scan writes a probe, so that log append time advances. All times are Kafka's, so
 * the clocks of hosts do not matter; and if Kafka's clock jumps, a live edge answers the ping.
 */
public final class EdgeExpiry implements TopicFollower.Task {

    private static final Logger LOG = LoggerFactory.getLogger(EdgeExpiry.class);
    private static final Duration MAX_INTERVAL = Duration.ofSeconds(10);
    private static final int SCANS_PER_EXPIRY = 10;
    private static final int POLLS_PER_SCAN = 5;

    private final EdgesLog log;
    private final Supplier<EdgeRemoval> newRemoval;
    private final Duration expiry;
    private final MeterRegistry meters;
    private final BooleanSupplier isOwner;
    private final long scanIntervalNanos;
    private final long pingTimeoutNanos;
    private final Map<EdgeId, Ping> pings = new HashMap<>();

    /** Null at the start and after a failure, until {@code edges} has been read to its end. */
    private @Nullable EdgeRemoval removal;

    private long scannedAt;

    /** @param offset of the ping in {@code edges} */
    private record Ping(long offset, long sentAt) {}

    private EdgeExpiry(
            EdgesLog log,
            Supplier<EdgeRemoval> newRemoval,
            Duration expiry,
            MeterRegistry meters,
            BooleanSupplier isOwner) {
        this.log = log;
        this.newRemoval = newRemoval;
        this.expiry = expiry;
        this.meters = meters;
        this.isOwner = isOwner;
        this.scanIntervalNanos = Math.min(expiry.toNanos() / SCANS_PER_EXPIRY, MAX_INTERVAL.toNanos());
        this.pingTimeoutNanos = Math.min(expiry.toNanos(), MAX_INTERVAL.toNanos());
    }

    /** Registers the counters of removals at 0: any resolver may become the one that counts. */
    public static void registerCounters(MeterRegistry meters) {
        for (String outcome : List.of("removed", "answered", "returned")) {
            meters.counter("hereabouts.resolver.edges", "outcome", outcome);
        }
        meters.counter("hereabouts.resolver.deliveries.lost");
        meters.counter("hereabouts.resolver.wills");
    }

    /**
     * Starts to scan for expired edges, until the follower is closed; the next owner resumes unfinished removals.
     *
     * @param resolverGroup the consumer group of the resolvers
     * @param isOwner checked before anything is removed: false if another resolver may do that by now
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
        TopicFollower follower = log.follower(new EdgeExpiry(log, newRemoval, expiry, meters, isOwner));
        follower.start();
        return follower;
    }

    @Override
    public void poll() throws InterruptedException {
        try {
            if (removal == null) {
                log.readToEnd();
                scannedAt = System.nanoTime();
                removal = newRemoval.get();
            }
            log.read(Duration.ofNanos(scanIntervalNanos / POLLS_PER_SCAN), event -> {});
            if (System.nanoTime() - scannedAt > scanIntervalNanos && isOwner.getAsBoolean()) {
                scannedAt = System.nanoTime();
                scan(removal);
            }
        } catch (VirtualMachineError e) {
            // not fatal: memory that a large resolution has used up may be there again
            throw new IllegalStateException("Failed to scan for expired edges", e);
        }
    }

    @Override
    public void onError(RuntimeException error) {
        reset();
    }

    @Override
    public void onStop(@Nullable Throwable cause) {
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
        for (EdgeId edge : registry.removals()) {
            remover.resume(edge);
        }
        pings.entrySet().removeIf(ping -> isResolved(ping.getValue(), ping.getKey(), registry));
        for (EdgeId edge : registry.expired(expiry)) {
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

    /** Whether the edge has answered the ping, or has no lease any more. */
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
