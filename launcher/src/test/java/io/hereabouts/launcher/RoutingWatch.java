package io.hereabouts.launcher;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the deliveries for some edges from Kafka as these do, from now on, and so sees for how long a partition was not
 * routed. Clients wait longer: their edge has to work off what other partitions had waiting. Has a thread of its own.
 */
final class RoutingWatch implements AutoCloseable {

    private static final Duration POLL = Duration.ofMillis(100);

    private final Consumer<byte[], byte[]> consumer;
    private final PartitionGaps gaps = new PartitionGaps();
    /** By partition, the offset of the newest publication that was routed; what is routed again is no progress. */
    private final long[] newest = new long[CityEdges.TOPICS.partitions()];

    private final FutureTask<Duration> watching = new FutureTask<>(this::watch);
    private volatile boolean over;

    RoutingWatch(KafkaConnection kafka, List<EdgeId> edges) {
        Map<String, Object> settings = kafka.consumer("test-routing-watch");
        settings.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, "read_committed");
        // few large fetches take less from two cores that have enough to do
        settings.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1 << 20);
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, (int) POLL.toMillis());
        this.consumer = new KafkaConsumer<>(settings);
        List<TopicPartition> partitions = edges.stream()
                .map(edge -> new TopicPartition(CityEdges.TOPICS.deliveries(edge), 0))
                .toList();
        consumer.assign(partitions);
        consumer.endOffsets(partitions).forEach(consumer::seek);
        new Thread(watching, "routing-watch").start();
    }

    private Duration watch() throws UndecodableException {
        try (consumer) {
            while (!over) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                    take(record);
                }
            }
        }
        return gaps.longest();
    }

    private void take(ConsumerRecord<byte[], byte[]> record) throws UndecodableException {
        if (!Keys.isProbe(record.key())
                && Framing.decode(record.value()) instanceof Delivery delivery
                && delivery.getOffset() > newest[delivery.getPartition()]) {
            newest[delivery.getPartition()] = delivery.getOffset();
            gaps.came(delivery.getPartition());
        }
    }

    /** Watches no more; the longest time in which one partition was not routed. */
    Duration finish() throws ExecutionException, InterruptedException {
        close();
        return watching.get();
    }

    @Override
    public void close() {
        over = true;
    }
}
