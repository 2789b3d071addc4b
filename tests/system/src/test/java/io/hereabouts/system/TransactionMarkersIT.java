package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.runtime.ops.Started;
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
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Commits a transaction while one of its partitions has no leader (KAFKA-20734). A single broker is in that situation
 * only for moments during a restart, so the test keeps the partition on a second broker, and stops that broker.
 * The test fails on Kafka 4.3.0 to 4.4.0, which complete the transaction without writing its marker to that partition.
 */
class TransactionMarkersIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String TRANSACTIONAL_ID = "hereabouts.writer";
    private static final TopicPartition OFFLINE = new TopicPartition("hereabouts.events", 0);
    private static final String DELETED = "hereabouts.deleted";

    private final Started started = new Started();
    private EmbeddedKafka coordinator;
    private Admin admin;

    @TempDir
    Path directory;

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    void shouldWaitForAPartitionWithoutLeaderButNotForADeletedOne() throws Exception {
        startCoordinator();

        commitWithoutLeader();

        List<ProducerState> producers = admin.describeProducers(List.of(OFFLINE))
                .partitionResult(OFFLINE)
                .get()
                .activeProducers();
        assertThat(producers).hasSize(1);
        assertThat(producers.get(0).currentTransactionStartOffset())
                .as("the first offset of a hanging transaction")
                .isEmpty();
    }

    private void startCoordinator() throws Exception {
        coordinator = started.add(EmbeddedKafka.launch(directory.resolve("1"), 0));
        admin = started.add(Admin.create(Map.of("bootstrap.servers", coordinator.bootstrapServers())));
    }

    /** Commits while the second broker is stopped, starts that broker again, and waits until the commit is complete. */
    private void commitWithoutLeader() throws Exception {
        // The transaction begins while there is only one broker, which therefore becomes its coordinator.
        Producer<String, String> producer = beginTransaction();
        EmbeddedKafka second = launchSecondBroker();
        try (second) {
            admin.createTopics(List.of(
                            new NewTopic(OFFLINE.topic(), Map.of(0, List.of(2))),
                            new NewTopic(DELETED, Map.of(0, List.of(1)))))
                    .all()
                    .get();
            producer.send(new ProducerRecord<>(OFFLINE.topic(), "x")).get();
            producer.send(new ProducerRecord<>(DELETED, "x")).get();
            admin.deleteTopics(List.of(DELETED)).all().get();
        }
        await().atMost(TIMEOUT).until(() -> !hasLeader());
        producer.commitTransaction();
        started.add(launchSecondBroker());
        await().atMost(TIMEOUT).until(() -> transactionState() == TransactionState.COMPLETE_COMMIT);
    }

    private Producer<String, String> beginTransaction() {
        Producer<String, String> producer = started.add(new KafkaProducer<>(
                Map.of("bootstrap.servers", coordinator.bootstrapServers(), "transactional.id", TRANSACTIONAL_ID),
                new StringSerializer(),
                new StringSerializer()));
        producer.initTransactions();
        producer.beginTransaction();
        return producer;
    }

    private EmbeddedKafka launchSecondBroker() throws Exception {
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

    private boolean hasLeader() throws Exception {
        TopicDescription topic = admin.describeTopics(List.of(OFFLINE.topic()))
                .allTopicNames()
                .get()
                .get(OFFLINE.topic());
        return topic.partitions().get(0).leader() != null;
    }

    private TransactionState transactionState() throws Exception {
        return admin.describeTransactions(List.of(TRANSACTIONAL_ID))
                .description(TRANSACTIONAL_ID)
                .get()
                .state();
    }
}
