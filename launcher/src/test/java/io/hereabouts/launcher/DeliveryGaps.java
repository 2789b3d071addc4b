package io.hereabouts.launcher;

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

/** The longest time in which nothing came from one partition of {@code publications}, while publications went on. */
final class DeliveryGaps implements Guarantee {

    private final Map<String, Integer> partitions = new ConcurrentHashMap<>();
    private final PartitionGaps gaps = new PartitionGaps();

    @Override
    public String promise() {
        return "gaps are measured";
    }

    @Override
    public void publishing(Published publication, List<Expected> expected) {
        if (!expected.isEmpty()) {
            EntityId entity = EntityId.of(Objects.requireNonNull(publication.entity()));
            partitions.put(publication.id(), Partitions.partitionOf(entity, CityEdges.TOPICS.partitions()));
        }
    }

    @Override
    public void delivered(Delivered delivery) {
        Integer partition = partitions.get(delivery.publication());
        if (partition != null) {
            gaps.came(partition);
        }
    }

    Duration longest() {
        return gaps.longest();
    }

    @Override
    public List<String> violations() {
        return List.of();
    }
}
