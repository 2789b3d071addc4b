package io.hereabouts.cluster.expansion;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.Background;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.Test;

class GenerationAdminIT {

    @Test
    void shouldNotWaitForAMemberWhoseKafkaTopicsAreGone() throws Exception {
        try (TestKafka broker = TestKafka.shared()) {
            TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 1, (short) 1, Duration.ofDays(1));
            String group = broker.prefix() + "late";
            KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
            try (TopicAdmin creator = new TopicAdmin(kafka, topics)) {
                creator.create(topics.ofGeneration());
            }
            Map<String, Object> settings = kafka.consumer("late");
            settings.putAll(Map.of("group.id", group, "heartbeat.interval.ms", 100, "auto.offset.reset", "earliest"));
            try (GenerationAdmin admin = new GenerationAdmin(kafka);
                    KafkaConsumer<byte[], byte[]> late = new KafkaConsumer<>(settings)) {
                late.subscribe(List.of(topics.publications()));
                await().until(() -> !late.poll(Duration.ofMillis(100)).isEmpty());
                admin.deleteTopic(topics.publications());
                // The broker accepts commits until it has learned of the deletion from the controller.
                await().until(() -> !late.listTopics().containsKey(topics.publications()));
                CompletableFuture<Void> commit = Background.run(late::commitSync);

                await().atMost(Duration.ofSeconds(20)).until(() -> admin.deleteGroup(group));

                assertThat(commit).failsWithin(Duration.ofSeconds(20));
            }
        }
    }
}
