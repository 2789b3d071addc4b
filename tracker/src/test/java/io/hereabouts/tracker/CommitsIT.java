package io.hereabouts.tracker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the cached entities reach the changelog in the transaction that commits their offsets. */
class CommitsIT {

    @Test
    void shouldCommitNoOffsetWithoutTheStateThatItsRecordHasCaused(@TempDir Path directory) throws Exception {
        try (TestKafka shared = TestKafka.shared()) {
            Map<String, String> settings =
                    Map.of("topics.prefix", shared.prefix(), "topics.partitions", "3", "data", directory.toString());
            StackSettings loaded = Settings.load(Optional.empty(), settings, Map.of());
            KafkaConnection kafka = KafkaConnection.to(shared.bootstrapServers());
            TopicCatalogue topics = Settings.topics(loaded);
            try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
                admin.create(topics.fixed());
                admin.create(topics.ofGeneration());
            }
            TrackerConfig config = TrackerConfig.of(loaded, kafka, topics);
            try (Tracker tracker = Tracker.launch(
                            config, new InMemoryWorld(ResolutionLimits.DEFAULT), new SimpleMeterRegistry());
                    PublicationSink sink = KafkaPublicationSink.open(kafka, topics);
                    Admin admin = Admin.create(kafka.base("test"))) {
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> tracker.notReady().isEmpty());
                List<String> published = new ArrayList<>();
                for (int round = 0; round < 3; round++) {
                    for (int van = 0; van < 10; van++) {
                        String entity = "van/" + published.size();
                        published.add(entity);
                        sink.send(
                                EntityId.of(entity),
                                PublicationSink.command("test", "fleet/gps", "{}")
                                        .build());
                    }
                    sink.flush();
                    await().atMost(Duration.ofMinutes(1))
                            .until(() ->
                                    new ConsumerGroups(admin).lag(topics.trackerGroup(), topics.publications()) == 0);

                    assertThat(keysInChangelog(kafka, topics)).containsAll(published);
                }
            }
        }
    }

    /** Reads up to the present end of the changelog, so that a write after the commit comes too late. */
    private static List<String> keysInChangelog(KafkaConnection kafka, TopicCatalogue topics) {
        List<TopicPartition> partitions = IntStream.range(0, topics.partitions())
                .mapToObj(number -> new TopicPartition(topics.trackerChangelog().name(), number))
                .toList();
        try (var plain = new KafkaConsumer<byte[], byte[]>(kafka.consumer("test"));
                var consumer = new KafkaConsumer<byte[], byte[]>(kafka.committedConsumer("test"))) {
            Map<TopicPartition, Long> ends = plain.endOffsets(partitions);
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            List<String> keys = new ArrayList<>();
            await().atMost(Duration.ofMinutes(1)).pollInSameThread().until(() -> {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> keys.add(new String(record.key(), UTF_8)));
                return ends.entrySet().stream().allMatch(end -> consumer.position(end.getKey()) >= end.getValue());
            });
            return keys;
        }
    }
}
