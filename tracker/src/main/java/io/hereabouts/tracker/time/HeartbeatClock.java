package io.hereabouts.tracker.time;

import io.hereabouts.cluster.lease.EdgeEvent;
import io.hereabouts.cluster.lease.EdgeRegistry;
import io.hereabouts.cluster.lease.EdgeRegistry.Lease;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.avro.UptimeCheckpoint;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.KafkaException;

/**
 * The clock for the dwell timers and silence timers. It advances with the heartbeats of the edges, and so uses only
 * Kafka's log append times.
 *
 * <p>The clock stops during an outage of the edges ({@link EdgeUptime}), and while the trackers have a backlog
 * ({@link PartitionClocks}). Otherwise an entity could be reported as silent although it has tried to publish. This
 * class reads the heartbeats and offsets that these two classes need from Kafka. It also writes a checkpoint of the
 * uptime, which outlasts the compaction of the heartbeats. Thread-safe.
 */
public final class HeartbeatClock implements TimerClock, AutoCloseable {

    /**
     * The minimum interval between two readings of the trackers' offsets. A publication that was delayed together with
     * a heartbeat has at least this long to reach Kafka.
     */
    private static final long CHECK_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();

    private final TopicCatalogue topics;
    private final TrackerGroups groups;
    private final BooleanSupplier receivesPublications;
    private final EdgesLog log;
    private final TopicFollower follower;
    private final EdgeUptime edges = new EdgeUptime();
    private final PartitionClocks partitions = new PartitionClocks();
    private volatile Uptime latest = Uptime.NONE;
    private long checkedAt = System.nanoTime();

    /**
     * Reads the existing heartbeats, and then keeps reading new heartbeats on a background thread.
     *
     * @param topics the Kafka topics of one generation
     * @param receivesPublications returns whether edges still publish to that generation. If not, the clock stops.
     * @throws KafkaException if Kafka does not answer
     */
    public HeartbeatClock(
            KafkaConnection kafka, TopicCatalogue topics, TrackerGroups groups, BooleanSupplier receivesPublications) {
        this.topics = topics;
        this.groups = groups;
        this.receivesPublications = receivesPublications;
        this.log = new EdgesLog(kafka, "hereabouts-tracker-clock", topics);
        this.follower = log.follower(this::poll);
        try {
            log.readToEnd(this::onEvent);
        } catch (KafkaException e) {
            follower.close();
            throw e;
        }
        edges.restore(log.registry().uptime());
        latest = edges.current();
        follower.start();
    }

    @Override
    public Uptime latest() {
        return latest;
    }

    @Override
    public long processedUntil(int partition) {
        return partitions.processedUntil(partition);
    }

    public HealthCheck health() {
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
        boolean isBehind = IntStream.range(0, topics.partitions()).anyMatch(p -> processedUntil(p) != latest.until());
        if (isBehind && System.nanoTime() - checkedAt >= CHECK_INTERVAL_NANOS && receivesPublications.getAsBoolean()) {
            groups.offsets(topics)
                    .forEach((p, offsets) -> partitions.observe(p, offsets.position(), offsets.end(), latest.until()));
            checkedAt = System.nanoTime();
        }
        if (edges.isCheckpointDue(log.registry().uptime())) {
            var _ = log.write(EdgeRegistry.uptimeKey(), Framing.encode(new UptimeCheckpoint(latest.periods())));
        }
    }

    @Override
    public void close() {
        follower.close();
    }
}
