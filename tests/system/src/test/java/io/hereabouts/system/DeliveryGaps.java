package io.hereabouts.system;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.testkit.guarantee.Delivered;
import io.hereabouts.testkit.guarantee.Guarantee;
import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Measures the longest time without a delivery from any one partition of {@code publications} while publishing
 * continued.
 */
final class DeliveryGaps implements Guarantee {

    private final Map<String, Integer> partitions = new ConcurrentHashMap<>();
    private final long[] last;
    private long longest;

    DeliveryGaps(int partitionCount) {
        this.last = new long[partitionCount];
    }

    @Override
    public String description() {
        return "gaps are measured";
    }

    @Override
    public void publishing(Published publication, List<Expected> expected) {
        if (!expected.isEmpty()) {
            EntityId entity = EntityId.of(Objects.requireNonNull(publication.entity()));
            partitions.put(publication.id(), Partitions.partitionOf(entity, last.length));
        }
    }

    @Override
    public void delivered(Delivered delivery) {
        Integer partition = partitions.get(delivery.publication());
        if (partition != null) {
            arrived(partition, System.nanoTime());
        }
    }

    private synchronized void arrived(int partition, long now) {
        if (last[partition] != 0) {
            longest = Math.max(longest, now - last[partition]);
        }
        last[partition] = now;
    }

    /** Returns the longest gap among all partitions. A gap counts only once it has ended. */
    synchronized Duration longest() {
        return Duration.ofNanos(longest);
    }

    @Override
    public List<String> violations() {
        return List.of();
    }
}
