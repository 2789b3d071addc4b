package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class DurabilityIT {

    @Test
    void shouldWarnOnceOfASingleBrokerAndOfSettingsThatAreIgnored() throws Exception {
        try (TestKafka kafka = TestKafka.shared()) {
            KafkaConnection weakened = new KafkaConnection(
                    kafka.bootstrapServers(),
                    Map.of("acks", "all", "producer.acks", "1", "enable.idempotence", "false"));

            // Whether Kafka's internal topics are synced depends on the other tests that share this broker.
            assertThat(Durability.warnings(weakened, catalogue(kafka, 1)))
                    .filteredOn(line -> !line.startsWith("__"))
                    .satisfiesExactly(
                            line -> assertThat(line)
                                    .startsWith("kafka.settings.enable.idempotence is false, which is ignored"),
                            line -> assertThat(line).startsWith("kafka.settings.producer.acks is 1, which is ignored"),
                            line -> assertThat(line).startsWith("Kafka has one broker"));
        }
    }

    @Test
    @Tag("slow")
    void shouldNameEachSettingOfAClusterThatCanLoseData() throws Exception {
        Map<String, String> settings = Map.of(
                "min.insync.replicas", "2",
                "transaction.state.log.replication.factor", "3",
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                "allow.everyone.if.no.acl.found", "true");
        try (TestKafka kafka = TestKafka.start(3, settings);
                Admin admin = Admin.create(
                        KafkaConnection.to(kafka.bootstrapServers()).base("test"))) {
            String ours = kafka.prefix();
            assertWarnings(
                    kafka,
                    1,
                    "new Kafka topics get one replica",
                    "__consumer_offsets: offsets.topic.replication.factor is 1",
                    "__transaction_state: transaction.state.log.min.isr is 1");

            admin.createTopics(List.of(
                            topic("__consumer_offsets", 3, Map.of()),
                            topic("__transaction_state", 3, Map.of("min.insync.replicas", "2")),
                            topic(ours + "safe", 3, Map.of("cleanup.policy", "compact", "retention.bytes", "1000")),
                            topic("of-somebody-else", 1, Map.of())))
                    .all()
                    .get();
            assertWarnings(kafka, 3);

            admin.createTopics(List.of(
                            topic(ours + "a", 1, Map.of()),
                            topic(ours + "b", 3, Map.of("min.insync.replicas", "1")),
                            topic(ours + "c", 2, Map.of("min.insync.replicas", "1")),
                            topic(ours + "d", 3, Map.of("unclean.leader.election.enable", "true")),
                            topic(ours + "e", 3, Map.of("retention.bytes", "1000"))))
                    .all()
                    .get();
            admin.createAcls(List.of(new AclBinding(
                            new ResourcePattern(ResourceType.TOPIC, "__consumer_offsets", PatternType.LITERAL),
                            new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.DENY))))
                    .all()
                    .get();
            assertWarnings(
                    kafka,
                    3,
                    "__consumer_offsets: not checked",
                    ours + "a: flush.messages is not 1",
                    ours + "a: the replication factor is 1",
                    ours + "b, " + ours + "c: min.insync.replicas is 1",
                    ours + "d: unclean.leader.election.enable is true",
                    ours + "e: retention.bytes is 1000");
        }
    }

    /**
     * Asserts that the warnings begin with these texts. Retries, because each broker learns of a change a moment after
     * the controller.
     */
    private static void assertWarnings(TestKafka kafka, int replication, String... beginnings) {
        KafkaConnection connection = KafkaConnection.to(kafka.bootstrapServers());
        await().untilAsserted(() -> assertThat(Durability.warnings(connection, catalogue(kafka, replication)))
                .zipSatisfy(
                        List.of(beginnings),
                        (line, beginning) -> assertThat(line).startsWith(beginning)));
    }

    private static TopicCatalogue catalogue(TestKafka kafka, int replication) {
        return new TopicCatalogue(kafka.prefix(), 1, (short) replication, Duration.ofDays(1));
    }

    private static NewTopic topic(String name, int replicas, Map<String, String> settings) {
        return new NewTopic(name, 1, (short) replicas).configs(settings);
    }
}
