package io.hereabouts.router;

import io.hereabouts.runtime.kafka.OrderedProducer;
import io.hereabouts.runtime.truncation.LossReporter;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.streams.KafkaClientSupplier;

/**
 * Supplies the Kafka clients for Kafka Streams, with a main consumer that can pause {@code publications} while it keeps
 * reading {@code filters}. The router of a new generation needs this during a partition expansion.
 *
 * <p>{@code KafkaStreams.pause} cannot be used, because it would pause the filters too, and edges would never get the
 * confirmations of their interests. Thread-safe.
 */
final class PausingClientSupplier implements KafkaClientSupplier {

    private final String topic;
    private final LongConsumer lost;
    private final LossReporter reporter;
    private final FilterLoads loads;
    private volatile boolean paused;

    /**
     * Creates a supplier for one router.
     *
     * @param topic the name of the Kafka topic {@code publications}
     * @param paused true to keep that Kafka topic paused until {@link #resumePublications} is called
     * @param lost receives the number of publications that Kafka deleted before they were read
     * @param loads is notified when partitions are assigned or revoked
     */
    PausingClientSupplier(String topic, boolean paused, LongConsumer lost, LossReporter reporter, FilterLoads loads) {
        this.loads = loads;
        this.topic = topic;
        this.paused = paused;
        this.lost = lost;
        this.reporter = reporter;
    }

    /**
     * Lets the consumers read publications from now on, including the publications that were written during the pause.
     */
    void resumePublications() {
        paused = false;
    }

    @Override
    public Consumer<byte[], byte[]> getConsumer(Map<String, Object> config) {
        return paused ? new PausingConsumer(config) : new MainConsumer(config);
    }

    @Override
    public Consumer<byte[], byte[]> getRestoreConsumer(Map<String, Object> config) {
        return consumer(config);
    }

    @Override
    public Consumer<byte[], byte[]> getGlobalConsumer(Map<String, Object> config) {
        return consumer(config);
    }

    @Override
    public Admin getAdmin(Map<String, Object> config) {
        return Admin.create(config);
    }

    /**
     * Creates the producer of a stream thread. A failed write ends that thread, because the edges' watermarks allow no
     * gap. A new thread then repeats all partitions from their committed offsets.
     */
    @Override
    public Producer<byte[], byte[]> getProducer(Map<String, Object> config) {
        return new OrderedProducer(config) {
            @Override
            protected boolean maySkip(Exception failure) {
                return OversizedRecordHandler.drops(failure);
            }
        };
    }

    private static Consumer<byte[], byte[]> consumer(Map<String, Object> config) {
        return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /**
     * A consumer that notifies {@link FilterLoads} as soon as the group assigns partitions, so that they can be read in
     * parallel. Kafka Streams itself would initialize their stores only one after another.
     */
    private class MainConsumer extends SkippingConsumer {

        MainConsumer(Map<String, Object> config) {
            super(config, topic, lost, reporter);
        }

        @Override
        public void subscribe(Collection<String> topics, ConsumerRebalanceListener streams) {
            super.subscribe(topics, new ReadAhead(topic, loads, streams));
        }
    }

    /**
     * A consumer that keeps the partitions of {@code publications} paused until {@link #resumePublications()} is
     * called. It then resumes only the partitions that Kafka Streams has asked to resume. Kafka Streams pauses each
     * partition until its task is loaded, and a stream thread dies if it receives a record earlier.
     */
    private final class PausingConsumer extends MainConsumer {

        private final Set<TopicPartition> wanted = new HashSet<>();

        PausingConsumer(Map<String, Object> config) {
            super(config);
        }

        @Override
        public void pause(Collection<TopicPartition> partitions) {
            partitions.forEach(wanted::remove);
            super.pause(partitions);
        }

        @Override
        public void resume(Collection<TopicPartition> partitions) {
            Map<Boolean, List<TopicPartition>> byPaused = partitions.stream()
                    .collect(Collectors.partitioningBy(
                            partition -> paused && partition.topic().equals(topic)));
            wanted.addAll(byPaused.get(true));
            super.resume(byPaused.get(false));
        }

        @Override
        public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
            if (!paused && !wanted.isEmpty()) {
                wanted.retainAll(assignment());
                super.resume(wanted);
                wanted.clear();
            }
            return super.poll(timeout);
        }
    }
}
