package io.hereabouts.cluster.expansion;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/**
 * Moves the trackers' state to the next generation during a partition expansion. The trackers finish the publications
 * of the old generation, and then leave its consumer group. They start on the new generation when the old Kafka topic
 * {@code filters} has been deleted. Between these two moments, the caller must {@link #copy} the state.
 */
public final class StateMigration {

    private static final int RECORDS_PER_PROGRESS = 1_000_000;

    private StateMigration() {}

    private static String changelog(TopicCatalogue topics) {
        return topics.trackerChangelog().name();
    }

    /**
     * Copies the committed records of the state store's changelog to the new generation, where each entity is written
     * to its new partition. Does nothing if there is no changelog. An interrupted call can be repeated.
     *
     * @param progress receives the number of copied records after each million, and at the end
     * @throws KafkaException if Kafka does not answer
     */
    static void copy(KafkaConnection kafka, TopicCatalogue from, TopicCatalogue to, LongConsumer progress)
            throws InterruptedException, ExecutionException {
        try (TopicAdmin admin = new TopicAdmin(kafka, to)) {
            if (admin.partitionsOf(changelog(from)).isEmpty()) {
                return;
            }
            admin.create(List.of(to.trackerChangelog()));
        }
        Map<String, Object> settings = kafka.producer("hereabouts-tracker-migration");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 10);
        AtomicReference<Exception> failure = new AtomicReference<>();
        long[] copied = {0};
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            TopicReader.readAll(kafka, changelog(from), record -> {
                for (int partition : partitionsOf(record.key(), record.value() == null, to.partitions())) {
                    var _ = producer.send(
                            new ProducerRecord<>(changelog(to), partition, record.key(), record.value()),
                            (metadata, error) -> failure.compareAndSet(null, error));
                }
                if (++copied[0] % RECORDS_PER_PROGRESS == 0) {
                    progress.accept(copied[0]);
                }
            });
        }
        if (failure.get() != null) {
            throw new KafkaException("Failed to write to Kafka topic " + changelog(to), failure.get());
        }
        progress.accept(copied[0]);
    }

    /**
     * Returns the partitions of the new changelog that get a record. A request to forget entities applies to all
     * partitions. Its tombstone is not copied, because other partitions may not have completed the request.
     */
    public static int[] partitionsOf(byte[] key, boolean isTombstone, int partitions) {
        return Keys.isEntity(key)
                ? new int[] {Partitions.partitionOf(key, partitions)}
                : IntStream.range(0, isTombstone ? 0 : partitions).toArray();
    }
}
