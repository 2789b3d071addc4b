package io.hereabouts.tracker;

import io.hereabouts.runtime.kafka.EdgeEvent;
import io.hereabouts.runtime.kafka.EdgeRegistry.Lease;
import io.hereabouts.runtime.kafka.EdgesLog;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.KafkaException;

/**
 * The clock of the timers. It advances with the heartbeats of the edges, and so uses only Kafka's append times.
 *
 * <p>After a heartbeat, the clock notes the end offset of each partition of {@code publications}. All publications from
 * before the heartbeat lie below that offset. The clock of a partition advances to the heartbeat when the trackers have
 * committed that offset. The clock therefore stands still during an outage of the edges and during a backlog of the
 * trackers. Thread-safe.
 */
final class HeartbeatClock implements TimerClock, AutoCloseable {

    /** Also the least time that a publication gets to arrive if it was delayed together with a heartbeat. */
    private static final long CHECK_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    /** The clock of a partition advances to {@code uptime} when the trackers have committed {@code endOffset}. */
    private record Pending(Uptime uptime, long endOffset) {}

    private final TopicCatalogue topics;
    private final TrackerGroups groups;
    private final BooleanSupplier isPublishedTo;
    private final EdgesLog log;
    private final TopicFollower follower;
    private final EdgeUptime edges = new EdgeUptime();
    private final Map<Integer, Pending> pending = new HashMap<>();
    private final Map<Integer, Uptime> processed = new ConcurrentHashMap<>();
    private volatile Uptime latest = Uptime.NONE;
    private long checkedAt = System.nanoTime();

    /**
     * Reads the earlier heartbeats, and follows the further ones on a thread of its own.
     *
     * @param topics the Kafka topics of one generation
     * @param isPublishedTo whether publications still go to that generation. If not, the clock stands still.
     * @throws KafkaException if Kafka does not answer
     */
    HeartbeatClock(KafkaConnection kafka, TopicCatalogue topics, TrackerGroups groups, BooleanSupplier isPublishedTo) {
        this.topics = topics;
        this.groups = groups;
        this.isPublishedTo = isPublishedTo;
        this.log = new EdgesLog(kafka, "hereabouts-tracker-clock", topics);
        this.follower = log.follower(this::poll);
        try {
            log.readToEnd(this::onEvent);
        } catch (KafkaException e) {
            follower.close();
            throw e;
        }
        follower.start();
    }

    @Override
    public Uptime latest() {
        return latest;
    }

    @Override
    public Uptime processedBy(int partition) {
        return processed.getOrDefault(partition, Uptime.NONE);
    }

    HealthCheck health() {
        return follower;
    }

    private void onEvent(EdgeEvent event) {
        Lease lease = log.registry().lease(event.edge());
        if (event.kind() == EdgeEvent.Kind.HEARTBEAT && lease != null) {
            edges.onHeartbeat(event.edge(), lease);
            latest = edges.current();
        }
    }

    private void poll() throws InterruptedException {
        log.read(this::onEvent);
        boolean isBehind = processed.size() < topics.partitions()
                || !processed.values().stream().allMatch(latest::equals);
        if (isBehind && System.nanoTime() - checkedAt >= CHECK_INTERVAL_NANOS && isPublishedTo.getAsBoolean()) {
            groups.offsets(topics).forEach(this::advance);
            checkedAt = System.nanoTime();
        }
    }

    private void advance(int partition, TrackerGroups.Offsets offsets) {
        Pending next = pending.get(partition);
        if (next != null && offsets.position() >= next.endOffset) {
            processed.put(partition, next.uptime);
            pending.remove(partition);
        }
        if (!latest.equals(processed.get(partition))) {
            pending.putIfAbsent(partition, new Pending(latest, offsets.end()));
        }
    }

    @Override
    public void close() {
        follower.close();
    }
}
