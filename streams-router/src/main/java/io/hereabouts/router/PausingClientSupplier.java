package io.hereabouts.router;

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
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.streams.KafkaClientSupplier;

/**
 * Supplies Kafka Streams with clients whose main consumer can pause publications while it reads filters.
 * {@code KafkaStreams.pause} would pause the filters as well, and with them what edges wait for. Thread-safe.
 */
final class PausingClientSupplier implements KafkaClientSupplier {

    private final String topic;
    private final LongConsumer lost;
    private final FilterLoads loads;
    private volatile boolean paused;

    /**
     * @param lost takes how many publications Kafka had deleted before they were read
     * @param loads is notified of assignments and revocations
     */
    PausingClientSupplier(String topic, boolean paused, LongConsumer lost, FilterLoads loads) {
        this.loads = loads;
        this.topic = topic;
        this.paused = paused;
        this.lost = lost;
    }

    /** Lets publications be read from now on, those that wait included. */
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

    @Override
    public Producer<byte[], byte[]> getProducer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static Consumer<byte[], byte[]> consumer(Map<String, Object> config) {
        return new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    /** Reports partitions as soon as the group assigns them; a store learns of its own only when it is its turn. */
    private class MainConsumer extends SkippingConsumer {

        MainConsumer(Map<String, Object> config) {
            super(config, topic, lost);
        }

        @Override
        public void subscribe(Collection<String> topics, ConsumerRebalanceListener streams) {
            super.subscribe(topics, new ReadAhead(topic, loads, streams));
        }
    }

    /**
     * Pauses publications until {@link #resumePublications()}, then resumes only the partitions that Kafka Streams
     * wants to read: it pauses each partition until its task is loaded, and a thread that gets a record before that
     * dies.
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
