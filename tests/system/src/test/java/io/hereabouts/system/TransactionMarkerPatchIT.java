package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedKafka;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Commits a transaction while one of its partitions has no leader (KAFKA-20734). A single broker is in that situation
 * only for moments during a restart, so the test keeps the partition on a second broker, and stops that broker. The
 * transaction coordinator has a process of its own, because other tests load Kafka into this JVM without the patch.
 */
class TransactionMarkerPatchIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String TRANSACTIONAL_ID = "writer";
    private static final TopicPartition OFFLINE = new TopicPartition("offline", 0);
    private static final String DELETED = "deleted";

    @TempDir
    Path directory;

    @Test
    @SuppressWarnings("try") // The second broker only has to run.
    void shouldWaitForAPartitionWithoutLeaderButNotForADeletedOne() throws Exception {
        try (RestartableKafka coordinator = new RestartableKafka(directory.resolve("1"), 0);
                Admin admin = Admin.create(Map.of("bootstrap.servers", coordinator.bootstrapServers()));
                Producer<String, String> producer = producer(coordinator)) {
            producer.initTransactions();
            try (EmbeddedKafka second = launchSecondBroker(admin)) {
                admin.createTopics(List.of(
                                new NewTopic(OFFLINE.topic(), Map.of(0, List.of(2))),
                                new NewTopic(DELETED, Map.of(0, List.of(1)))))
                        .all()
                        .get();
                producer.beginTransaction();
                producer.send(new ProducerRecord<>(OFFLINE.topic(), "x")).get();
                producer.send(new ProducerRecord<>(DELETED, "x")).get();
                admin.deleteTopics(List.of(DELETED)).all().get();
            }
            await().atMost(TIMEOUT).until(() -> !hasLeader(admin));

            producer.commitTransaction();

            try (EmbeddedKafka second = launchSecondBroker(admin)) {
                await().atMost(TIMEOUT).until(() -> transactionState(admin) == TransactionState.COMPLETE_COMMIT);
                List<ProducerState> producers = admin.describeProducers(List.of(OFFLINE))
                        .partitionResult(OFFLINE)
                        .get()
                        .activeProducers();
                assertThat(producers).hasSize(1);
                assertThat(producers.get(0).currentTransactionStartOffset())
                        .as("the first offset of a hanging transaction")
                        .isEmpty();
            }
        }
    }

    private static Producer<String, String> producer(RestartableKafka kafka) {
        return new KafkaProducer<>(
                Map.of("bootstrap.servers", kafka.bootstrapServers(), "transactional.id", TRANSACTIONAL_ID),
                new StringSerializer(),
                new StringSerializer());
    }

    private EmbeddedKafka launchSecondBroker(Admin admin) throws Exception {
        String clusterId = admin.describeCluster().clusterId().get();
        ConfigResource first = new ConfigResource(ConfigResource.Type.BROKER, "1");
        String voters = admin.describeConfigs(List.of(first))
                .all()
                .get()
                .get(first)
                .get("controller.quorum.voters")
                .value();
        return EmbeddedKafka.launch(directory.resolve("2"), 0, settings -> {
            settings.put("cluster.id", clusterId);
            settings.put("node.id", "2");
            settings.put("process.roles", "broker");
            settings.put("controller.quorum.voters", voters);
            settings.put("listeners", settings.get("advertised.listeners"));
        });
    }

    private static boolean hasLeader(Admin admin) throws Exception {
        TopicDescription topic = admin.describeTopics(List.of(OFFLINE.topic()))
                .allTopicNames()
                .get()
                .get(OFFLINE.topic());
        return topic.partitions().get(0).leader() != null;
    }

    private static TransactionState transactionState(Admin admin) throws Exception {
        return admin.describeTransactions(List.of(TRANSACTIONAL_ID))
                .description(TRANSACTIONAL_ID)
                .get()
                .state();
    }
}
