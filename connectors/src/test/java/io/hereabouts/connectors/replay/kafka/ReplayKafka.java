package io.hereabouts.connectors.replay.kafka;

import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.ReplayReport;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/** A fixture with the Kafka topics of one test, to which files are replayed. */
final class ReplayKafka implements AutoCloseable {

    private final TestKafka kafka = TestKafka.shared();

    final TopicCatalogue topics = new TopicCatalogue(kafka.prefix(), 6, (short) 1, Duration.ofDays(1));

    KafkaConnection connection() {
        return new KafkaConnection(kafka.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    }

    /** Creates the Kafka topic {@code publications} with other settings than a replay would give it. */
    void createPublications(Map<String, String> settings) throws Exception {
        try (Admin admin = Admin.create(connection().base("test"))) {
            var topic = new NewTopic(topics.publications(), topics.partitions(), (short) 1).configs(settings);
            admin.createTopics(List.of(topic)).all().get();
        }
    }

    /** Creates any missing Kafka topics, and runs a replay into them. */
    ReplayReport replay(ReplayConfig config, int inFlight) throws Exception {
        try (TopicAdmin admin = new TopicAdmin(connection(), topics)) {
            admin.create(topics.fixed());
        }
        try (KafkaPublicationSink sink =
                KafkaPublicationSink.open(connection(), topics, inFlight, Duration.ofSeconds(30))) {
            return Replay.run(config, sink, PaceClock.SYSTEM, ReplayProgress.SILENT);
        }
    }

    /** Returns all records of {@code publications} except probe records. */
    List<ConsumerRecord<byte[], byte[]>> read() {
        return read(topics);
    }

    /** Returns all records of {@code publications} in the given generation, except probe records. */
    List<ConsumerRecord<byte[], byte[]>> read(TopicCatalogue generation) {
        List<ConsumerRecord<byte[], byte[]>> all = new ArrayList<>();
        List<TopicPartition> partitions = IntStream.range(0, generation.partitions())
                .mapToObj(p -> new TopicPartition(generation.publications(), p))
                .toList();
        try (KafkaConsumer<byte[], byte[]> consumer =
                new KafkaConsumer<>(connection().consumer("test"))) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            while (ends.entrySet().stream().anyMatch(e -> consumer.position(e.getKey()) < e.getValue())) {
                for (ConsumerRecord<byte[], byte[]> record : consumer.poll(Duration.ofMillis(500))) {
                    if (!Keys.isProbe(record.key())) {
                        all.add(record);
                    }
                }
            }
        }
        return all;
    }

    @Override
    public void close() {
        kafka.close();
    }
}
