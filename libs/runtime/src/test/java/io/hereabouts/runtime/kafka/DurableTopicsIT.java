package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;
import static org.awaitility.Awaitility.await;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Test;

class DurableTopicsIT {

    private static final String NEVER = String.valueOf(Long.MAX_VALUE);

    @Test
    void shouldSyncOldAndNewTopicsOfASingleBrokerUntilTheSettingTurnsThatOff() throws Exception {
        try (TestKafka broker = TestKafka.start();
                Admin admin = admin(broker)) {
            KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
            TopicCatalogue topics = new TopicCatalogue("ours.", 1, (short) 1, Duration.ofDays(1));
            List<String> ours = List.of("ours.deliveries.old", topics.generations());
            create(admin, topic("ours.deliveries.old", 1), topic(topics.logEnds(), 1), topic("theirs", 1));
            create(admin, topic("ours.events-of-a-shop", 1), topic("ours.test.state", 1));
            try (TopicAdmin creator = new TopicAdmin(kafka, topics)) {
                creator.create(List.of(topics.generationsTopic()));
            }
            assertSetting(admin, List.of(topics.generations()), "flush.messages", "1");
            assertThat(TopicAdmin.defaultReplication(admin, topics)).isEqualTo((short) 1);
            assertThat(Durability.warnings(kafka, topics))
                    .anyMatch(line ->
                            line.startsWith("ours.deliveries.old, ") && line.contains(": flush.messages is not 1"));

            DurableTopics.apply(kafka, topics, warning -> fail(warning));

            assertSetting(admin, ours, "flush.messages", "1");
            assertSetting(admin, DurableTopics.INTERNAL, "flush.messages", "1");
            List<String> sharingThePrefix = List.of("ours.events-of-a-shop", "ours.test.state");
            assertSetting(admin, sharingThePrefix, "flush.messages", NEVER);
            assertSetting(admin, List.of("theirs"), "flush.messages", NEVER);
            admin.deleteTopics(sharingThePrefix).all().get();
            await().untilAsserted(() -> assertThat(Durability.warnings(kafka, topics))
                    .singleElement()
                    .asString()
                    .startsWith("Kafka has one broker"));

            DurableTopics.syncUserTopic(admin, topics, "theirs", warning -> fail(warning));
            DurableTopics.syncUserTopic(admin, topics.withSync(false), "theirs", warning -> fail(warning));
            DurableTopics.apply(kafka, topics.withSync(false), warning -> fail(warning));

            assertSetting(admin, List.of("theirs"), "flush.messages", "1");
            assertSetting(admin, ours, "flush.messages", NEVER);
            assertSetting(admin, DurableTopics.INTERNAL, "flush.messages", "1");
            assertSetting(admin, List.of(topics.logEnds()), "flush.messages", "1");
        }
    }

    @Test
    void shouldUseThreeReplicasOfWhichTwoMustHaveAWrite() throws Exception {
        try (TestKafka cluster = TestKafka.start(3, Map.of());
                Admin admin = admin(cluster)) {
            KafkaConnection kafka = KafkaConnection.to(cluster.bootstrapServers());
            TopicCatalogue fresh = new TopicCatalogue("new.", 1, (short) 3, Duration.ofDays(1));
            TopicCatalogue old = new TopicCatalogue("old.", 1, (short) 1, Duration.ofDays(1));
            TopicCatalogue strict = new TopicCatalogue("strict.", 1, (short) 3, Duration.ofDays(1));
            create(
                    admin,
                    topic(old.generations(), 2),
                    topic("old.publications.g2", 3),
                    topic("old.state", 3).configs(Map.of("min.insync.replicas", "1")),
                    topic(strict.generations(), 3).configs(Map.of("min.insync.replicas", "3")));
            for (TopicCatalogue system : List.of(fresh, old, strict)) {
                try (TopicAdmin creator = new TopicAdmin(kafka, system)) {
                    creator.create(List.of(system.trackerChangelog()));
                }
            }
            List<String> warnings = new ArrayList<>();

            DurableTopics.apply(kafka, old, warnings::add);

            assertThat(warnings).isEmpty();
            String changelog = fresh.trackerChangelog().name();
            assertSetting(admin, List.of(changelog, "old.publications.g2"), "min.insync.replicas", "2");
            assertSetting(admin, List.of(changelog, "old.publications.g2"), "flush.messages", NEVER);
            assertSetting(admin, List.of(old.generations(), "old.state"), "min.insync.replicas", "1");
            assertSetting(admin, List.of(old.trackerChangelog().name()), "min.insync.replicas", "1");
            assertSetting(admin, List.of(strict.trackerChangelog().name()), "min.insync.replicas", "3");
            assertThat(TopicAdmin.defaultReplication(admin, old)).isEqualTo((short) 2);

            cluster.stopBroker(2);
            await().ignoreExceptions()
                    .until(() -> admin.describeCluster().nodes().get().size() == 2);
            assertThat(TopicAdmin.defaultReplication(admin, fresh))
                    .as("replicas of a new system while one broker is down")
                    .isEqualTo((short) 3);
        }
    }

    private static Admin admin(TestKafka kafka) {
        return Admin.create(KafkaConnection.to(kafka.bootstrapServers()).base("test"));
    }

    private static NewTopic topic(String name, int replicas) {
        return new NewTopic(name, 1, (short) replicas);
    }

    private static void create(Admin admin, NewTopic... topics) throws Exception {
        admin.createTopics(List.of(topics)).all().get();
    }

    private static void assertSetting(Admin admin, List<String> topics, String name, String value) {
        for (String topic : topics) {
            await().ignoreExceptions()
                    .untilAsserted(() -> assertThat(TopicAdmin.settingsOf(admin, topic))
                            .as(topic)
                            .containsEntry(name, value));
        }
    }
}
