package io.hereabouts.tracker.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TransactionInspector;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.tracker.Tracker;
import io.hereabouts.tracker.TrackerConfig;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damages the state store of each partition in another way, and checks that a restarted tracker has all entities. */
class DamagedStoreIT {

    private static final int ENTITIES = 2_000;
    private static final byte[] GARBAGE = "garbage\n".repeat(20).getBytes(StandardCharsets.UTF_8);

    @Test
    void shouldRebuildDamagedStoresFromTheChangelog(@TempDir Path directory) throws Exception {
        try (TestKafka shared = TestKafka.shared()) {
            Map<String, String> settings =
                    Map.of("topics.prefix", shared.prefix(), "topics.partitions", "9", "data", directory.toString());
            StackSettings loaded = Settings.load(Optional.empty(), settings, Map.of());
            TrackerConfig config =
                    TrackerConfig.of(loaded, KafkaConnection.to(shared.bootstrapServers()), Settings.topics(loaded));
            publishEntities(config);
            runUntilAllEntitiesAreStored(config);
            Path tasks = config.stateDirectory().resolve(config.topics().trackerGroup());

            change(tasks.resolve("0_0"), "MANIFEST-", bytes -> GARBAGE);
            change(tasks.resolve("0_1"), "MANIFEST-", bytes -> Arrays.copyOf(bytes, bytes.length / 2));
            change(tasks.resolve("0_2"), "CURRENT", bytes -> GARBAGE);
            Files.delete(files(tasks.resolve("0_3"), "CURRENT").get(0));
            change(tasks.resolve("0_4"), ".sst", bytes -> {
                bytes[10]++;
                return bytes;
            });
            Files.delete(files(tasks.resolve("0_5"), ".sst").get(0));
            Utils.delete(tasks.resolve("0_8/rocksdb").toFile());
            Path intact = Files.createFile(tasks.resolve("0_7/intact"));
            Path otherGeneration = tasks.resolveSibling(tasks.getFileName() + ".g2");
            Files.createDirectories(otherGeneration.resolve("0_0"));

            runUntilAllEntitiesAreStored(config);
            assertThat(intact).as("an intact store is kept").exists();
            assertThat(otherGeneration).as("the stores of another generation").doesNotExist();

            Files.createFile(tasks.resolve("stores-open"));
            runUntilAllEntitiesAreStored(config);

            assertThat(intact).as("no store is kept after a crash").doesNotExist();

            // Kafka Streams fails on a damaged file of its own, so the tracker must start again without that file.
            try (Stream<Path> ofKafkaStreams = Files.list(tasks.resolve("0_6"))) {
                for (Path file : ofKafkaStreams.filter(Files::isRegularFile).toList()) {
                    Files.write(file, GARBAGE);
                }
            }
            runUntilAllEntitiesAreStored(config);
        }
    }

    /** Checks the files and names of Kafka Streams on which {@code LocalState} relies. They are not public API. */
    private static void assertInternalsOfRunningStreams(TrackerConfig config) throws Exception {
        String group = config.topics().trackerGroup();
        Path tasks = config.stateDirectory().resolve(group);
        assertThat(tasks.resolve("stores-open")).exists();
        String process = new ObjectMapper()
                .readTree(tasks.resolve("kafka-streams-process-metadata").toFile())
                .path("processId")
                .asText();
        try (var transactions = new TransactionInspector(config.kafka(), "test", config.topics())) {
            assertThat(transactions.exists(group + "-" + process + "-1"))
                    .as("the transactional id of the first stream thread")
                    .isTrue();
        }
    }

    private static void publishEntities(TrackerConfig config) throws Exception {
        try (TopicAdmin admin = new TopicAdmin(config.kafka(), config.topics())) {
            admin.create(config.topics().fixed());
            admin.create(config.topics().ofGeneration());
        }
        Publication publication = Publication.newBuilder()
                .setTopic("fleet/gps")
                .setPublicationId("0".repeat(32))
                .setPublisher("test")
                .setEdge("")
                .setQos(1)
                .setRetain(false)
                .setEventTime(System.currentTimeMillis())
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.allocate(0))
                .build();
        try (PublicationSink sink = KafkaPublicationSink.open(config.kafka(), config.topics())) {
            for (int i = 0; i < ENTITIES; i++) {
                sink.send(EntityId.of("van/" + i), publication);
            }
            sink.flush();
        }
    }

    private static void runUntilAllEntitiesAreStored(TrackerConfig config) throws Exception {
        MeterRegistry metrics = new SimpleMeterRegistry();
        try (Tracker tracker = Tracker.launch(config, new InMemoryWorld(ResolutionLimits.DEFAULT), metrics)) {
            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                assertThat(tracker.notReady()).isEmpty();
                assertThat(metrics.get("hereabouts.tracker.entities").gauge().value())
                        .isEqualTo(ENTITIES);
            });
            assertInternalsOfRunningStreams(config);
        }
    }

    private static void change(Path task, String namePart, UnaryOperator<byte[]> damage) throws IOException {
        for (Path file : files(task, namePart)) {
            Files.write(file, damage.apply(Files.readAllBytes(file)));
        }
    }

    private static List<Path> files(Path task, String namePart) throws IOException {
        try (Stream<Path> all = Files.walk(task)) {
            List<Path> found = all.filter(file -> file.getFileName().toString().contains(namePart))
                    .toList();
            assertThat(found).as("files %s in %s", namePart, task).isNotEmpty();
            return found;
        }
    }
}
