package io.hereabouts.resolver.ownership;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.Partitions;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * The partitions of {@code interests} that the group has assigned to this resolver, and so its neighborhoods.
 * Immutable.
 *
 * @param topic the name of {@code interests}
 * @param count of all partitions of that topic
 */
public record PartitionAssignment(String topic, Set<TopicPartition> owned, int count) {

    public PartitionAssignment {
        owned = Set.copyOf(owned);
    }

    /** The partition that a neighborhood's records must be in. */
    public int partitionOf(NeighborhoodId neighborhood) {
        return Partitions.partitionOf(neighborhood, count);
    }

    public boolean owns(NeighborhoodId neighborhood) {
        return owns(partitionOf(neighborhood));
    }

    public boolean owns(int partition) {
        return owned.contains(new TopicPartition(topic, partition));
    }
}
