package io.hereabouts.cli.damage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Inspects the directory of a Kafka that has done within seconds what otherwise takes it hours. */
class KafkaDirectoryIT {

    private static final String METADATA = "__cluster_metadata-0";
    private static final TopicCatalogue TOPICS = TopicCatalogue.withPartitions(1);

    private Path directory;

    @BeforeEach
    void createTheDirectory(@TempDir Path parent) throws IOException {
        directory = Files.createDirectories(parent.resolve("my data/kafka"));
    }

    @Test
    void shouldTellDamageFromCompactionRetentionAndSnapshots(@TempDir Path backup) throws Exception {
        try (EmbeddedKafka kafka = launch()) {
            useForLong(KafkaConnection.to(kafka.bootstrapServers()));
        }
        KafkaDirectory.recordChecksums(directory);
        assertThat(KafkaDirectory.inspectAll(directory).losses()).isEmpty();

        List<Path> segments = files("recreated-0", ".log");
        Path segment = segments.getLast();
        byte[] intact = Files.readAllBytes(segment);
        Files.write(segment, new byte[intact.length]);
        assertThatThrownBy(() -> KafkaDirectory.prepareForStart(directory, TOPICS))
                .hasMessageContaining("hereabouts repair --set 'data=" + directory.getParent() + "'\n");
        Files.write(segment, intact);

        List<Path> snapshots = files(METADATA, ".checkpoint");
        Files.write(snapshots.getLast(), new byte[0]);
        assertStartsWithAllTopics();

        Path oldMetadata = Files.createDirectory(backup.resolve(METADATA));
        for (Path file : files(METADATA, "")) {
            Files.copy(file, oldMetadata.resolve(file.getFileName()));
        }
        Path metadataLog = files(METADATA, ".log").get(0);
        byte[] bytes = Files.readAllBytes(metadataLog);
        bytes[200] ^= 1; // A snapshot has this record too.
        Files.write(metadataLog, bytes);
        assertStartsWithAllTopics();

        Files.write(metadataLog, new byte[0]);
        assertThatThrownBy(() -> KafkaDirectory.prepareForStart(directory, TOPICS))
                .hasMessageContaining(METADATA + " is damaged or missing");

        Utils.delete(directory.resolve(METADATA).toFile());
        Files.move(oldMetadata, directory.resolve(METADATA));
        assertThatThrownBy(() -> KafkaDirectory.inspectAll(directory))
                .hasMessageContaining(METADATA + " is older than the partitions");
    }

    /** Fails if a release of Kafka drops the internal setting with which {@link EmbeddedKafka} postpones retention. */
    @Test
    void shouldKeepExpiredRecordsAfterARestoreUntilOneRunHasLastedLongEnough() throws Exception {
        KafkaDirectory.markAsRestored(directory);
        try (EmbeddedKafka kafka = launch()) {
            KafkaConnection connection = KafkaConnection.to(kafka.bootstrapServers());
            try (Admin admin = Admin.create(connection.base("test"));
                    var producer = new KafkaProducer<byte[], byte[]>(connection.producer("test"))) {
                admin.createTopics(List.of(new NewTopic("old", 1, (short) 1).configs(Map.of("retention.ms", "1"))))
                        .all()
                        .get();
                write(producer, "old", 1);
            }
            await().during(Duration.ofSeconds(1)).until(this::hasFirstRecord);
        }
        assertThat(KafkaDirectory.isRestored(directory))
                .as("whether the next start postpones retention too")
                .isTrue();

        // Kafka's default of 30 s would exceed this wait, so the setting has an effect.
        try (EmbeddedKafka _ = EmbeddedKafka.launch(directory, 0, settings -> {
            settings.put("log.initial.task.delay.ms", "0");
            settings.put("log.retention.check.interval.ms", "100");
        })) {
            await().atMost(Duration.ofSeconds(20))
                    .until(() -> !hasFirstRecord() && !KafkaDirectory.isRestored(directory));
        }
    }

    private boolean hasFirstRecord() {
        return Files.exists(directory.resolve("old-0/00000000000000000000.log"));
    }

    private void assertStartsWithAllTopics() throws Exception {
        KafkaDirectory.prepareForStart(directory, TOPICS);
        try (EmbeddedKafka kafka = launch()) {
            KafkaConnection connection = KafkaConnection.to(kafka.bootstrapServers());
            try (Admin admin = Admin.create(connection.base("test"));
                    var producer = new KafkaProducer<byte[], byte[]>(connection.producer("test"))) {
                assertThat(admin.listTopics().names().get()).containsExactlyInAnyOrder("compacted", "recreated");
                write(producer, "compacted", 1);
                write(producer, "recreated", 1);
            }
        }
    }

    private void useForLong(KafkaConnection kafka) throws Exception {
        try (Admin admin = Admin.create(kafka.base("test"));
                var producer = new KafkaProducer<byte[], byte[]>(kafka.producer("test"))) {
            admin.createTopics(List.of(topic("compacted", "compact"), topic("recreated", "delete")))
                    .all()
                    .get();
            write(producer, "recreated", 30);
            admin.deleteTopics(List.of("recreated")).all().get();
            admin.createTopics(List.of(topic("recreated", "delete"))).all().get();
            write(producer, "recreated", 10);
            admin.deleteRecords(Map.of(new TopicPartition("recreated", 0), RecordsToDelete.beforeOffset(7)))
                    .all()
                    .get();
            write(producer, "compacted", 20);
            await().until(() -> files("compacted-0", ".log").size() < 10
                    && files("recreated-0", ".log").size() < 10
                    && !files(METADATA, ".checkpoint").isEmpty());
        }
    }

    /** Each record has the same key, and a timestamp that makes Kafka begin a new segment. */
    private static void write(KafkaProducer<byte[], byte[]> producer, String topic, int records) throws Exception {
        long now = System.currentTimeMillis();
        for (int i = 0; i < records; i++) {
            producer.send(new ProducerRecord<>(topic, 0, now - 60_000 + 1_000L * i, new byte[1], new byte[1]))
                    .get();
        }
    }

    private static NewTopic topic(String name, String policy) {
        return new NewTopic(name, 1, (short) 1).configs(Map.of("cleanup.policy", policy, "segment.ms", "100"));
    }

    private EmbeddedKafka launch() throws Exception {
        return EmbeddedKafka.launch(directory, 0, settings -> {
            settings.put("metadata.log.max.record.bytes.between.snapshots", "300");
            settings.put("log.cleaner.backoff.ms", "100");
            settings.putIfAbsent("log.initial.task.delay.ms", "0");
            settings.put("log.retention.check.interval.ms", "100");
        });
    }

    private List<Path> files(String partition, String suffix) throws IOException {
        try (Stream<Path> files = Files.list(directory.resolve(partition))) {
            return files.filter(file -> file.toString().endsWith(suffix))
                    .sorted()
                    .toList();
        }
    }
}
