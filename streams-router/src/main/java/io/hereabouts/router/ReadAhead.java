package io.hereabouts.router;

import java.util.Collection;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;

/** Notifies {@link FilterLoads} of assignments and revocations before Kafka Streams. One stream thread. */
final class ReadAhead implements ConsumerRebalanceListener {

    private final String topic;
    private final FilterLoads loads;
    private final ConsumerRebalanceListener streams;

    /** @param topic any one of the two of which a task has a partition */
    ReadAhead(String topic, FilterLoads loads, ConsumerRebalanceListener streams) {
        this.topic = topic;
        this.loads = loads;
        this.streams = streams;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        numbers(partitions).forEach(loads::assigned);
        streams.onPartitionsAssigned(partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        numbers(partitions).forEach(loads::revoked);
        streams.onPartitionsRevoked(partitions);
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        numbers(partitions).forEach(loads::revoked);
        streams.onPartitionsLost(partitions);
    }

    private IntStream numbers(Collection<TopicPartition> partitions) {
        return partitions.stream()
                .filter(partition -> partition.topic().equals(topic))
                .mapToInt(TopicPartition::partition);
    }
}
