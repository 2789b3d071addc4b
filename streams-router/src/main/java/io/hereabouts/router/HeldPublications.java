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
 * Supplies Kafka Streams with clients whose main consumer can hold back publications while it reads filters.
 * {@code KafkaStreams.pause} would hold back the filters as well, and with them what edges wait for. Thread-safe.
 */
final class HeldPublications implements KafkaClientSupplier {

    private final String topic;
    private final LongConsumer lost;
    private final FilterLoads loads;
    private volatile boolean held;

    /**
     * @param lost takes how many publications Kafka had deleted before they were read
     * @param loads is told which partitions come and go
     */
    HeldPublications(String topic, boolean held, LongConsumer lost, FilterLoads loads) {
        this.loads = loads;
        this.topic = topic;
        this.held = held;
        this.lost = lost;
    }

    /** Lets publications be read from now on, those that wait included. */
    void release() {
        held = false;
    }

    @Override
    public Consumer<byte[], byte[]> getConsumer(Map<String, Object> config) {
        return held ? new HoldingConsumer(config) : new MainConsumer(config);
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

    /** Tells of partitions when the group has assigned them; a store learns of its own only when it is its turn. */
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
     * Holds back publications until they are released, then resumes only the partitions that Kafka Streams wants to
     * read: it pauses each partition until its task is loaded, and a thread that gets a record before that dies.
     */
    private final class HoldingConsumer extends MainConsumer {

        private final Set<TopicPartition> wanted = new HashSet<>();

        HoldingConsumer(Map<String, Object> config) {
            super(config);
        }

        @Override
        public void pause(Collection<TopicPartition> partitions) {
            partitions.forEach(wanted::remove);
            super.pause(partitions);
        }

        @Override
        public void resume(Collection<TopicPartition> partitions) {
            Map<Boolean, List<TopicPartition>> byHeld = partitions.stream()
                    .collect(Collectors.partitioningBy(
                            partition -> held && partition.topic().equals(topic)));
            wanted.addAll(byHeld.get(true));
            super.resume(byHeld.get(false));
        }

        @Override
        public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
            if (!held && !wanted.isEmpty()) {
                wanted.retainAll(assignment());
                super.resume(wanted);
                wanted.clear();
            }
            return super.poll(timeout);
        }
    }
}
