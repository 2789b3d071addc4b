package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.ConsumerGroups.Trackers;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class ConsumerGroupsIT {

    @Test
    void shouldFindTheTrackersInTheOldGenerationUntilItIsDeleted() throws Exception {
        try (TestKafka broker = TestKafka.shared()) {
            TopicCatalogue old = new TopicCatalogue(broker.prefix(), 1, (short) 1, Duration.ofDays(1));
            TopicCatalogue current = old.at(new Generation(2, 2));
            KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
            // Creating a Kafka topic writes one probe record to each partition.
            try (TopicAdmin creator = new TopicAdmin(kafka, old)) {
                creator.create(old.ofGeneration());
                creator.create(current.ofGeneration());
            }
            Map<String, Object> settings = kafka.consumer("tracker");
            settings.putAll(Map.of("group.id", old.trackerGroup(), "auto.offset.reset", "earliest"));
            try (Admin admin = Admin.create(kafka.base("test"));
                    KafkaConsumer<byte[], byte[]> tracker = new KafkaConsumer<>(settings)) {
                ConsumerGroups groups = new ConsumerGroups(admin);
                assertThat(groups.trackers(current))
                        .isEqualTo(new Trackers(old.trackerGroup(), OptionalInt.empty(), 3, List.of()));

                tracker.subscribe(List.of(old.publications()));
                await().until(() -> !tracker.poll(Duration.ofMillis(100)).isEmpty());
                tracker.commitSync();
                assertThat(groups.trackers(current))
                        .isEqualTo(new Trackers(old.trackerGroup(), OptionalInt.of(1), 2, List.of()));

                admin.deleteTopics(List.of(old.publications())).all().get();
                await().ignoreExceptions()
                        .untilAsserted(() -> assertThat(groups.trackers(current))
                                .isEqualTo(new Trackers(current.trackerGroup(), OptionalInt.empty(), 2, List.of())));
            }
        }
    }
}
