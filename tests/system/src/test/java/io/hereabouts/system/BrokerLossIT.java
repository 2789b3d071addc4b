package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.cli.launcher.ExistingTopics;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.kafka.TestKafka;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster on three Kafka brokers with the settings that the guide to production recommends. */
class BrokerLossIT {

    private static final Map<String, String> KAFKA_SETTINGS = Map.of(
            "min.insync.replicas", "2",
            "offsets.topic.replication.factor", "3",
            "transaction.state.log.replication.factor", "3",
            // A stopping broker does not hand its partitions over, just like a broker that crashes.
            "controlled.shutdown.enable", "false");

    @Test
    void shouldKeepAllGuaranteesWhenOneOfThreeBrokersIsLost(@TempDir Path directory) throws Exception {
        try (TestKafka kafka = TestKafka.start(3, KAFKA_SETTINGS);
                Cluster cluster = new Cluster(directory, kafka.bootstrapServers(), defaultTopics(kafka))) {
            cluster.startResolver(cluster.newWorld(Cluster.CITY));
            cluster.startRouter();
            // The edge is not told the replication factor, so its own Kafka topic must inherit that of the others.
            TopicCatalogue defaults = new TopicCatalogue("hereabouts.", 3, (short) 1, Duration.ofDays(1));
            EdgeConfig edge = EdgeConfig.builder(EdgeId.of("edge"), cluster.kafka, defaults)
                    .listen("127.0.0.1", 0)
                    .build();
            int[] ports = {cluster.add(Edge.launch(edge, cluster.meters)).port()};
            CityLoad load = cluster.add(new CityLoad(
                    cluster, Cluster.CITY, CityClients.Weight.LIGHT, 1, ports, () -> CityLoad.drops(cluster.meters)));
            LoadRun run = cluster.add(load.begin(50, load.connectPublishers(ports)));
            run.awaitDeliveries();
            Map<String, TopicDescription> described = describeTopics(cluster);
            assertThat(described.values())
                    .as("it must not matter which broker is lost")
                    .flatMap(TopicDescription::partitions)
                    .allMatch(partition -> partition.replicas().size() == 3);

            TopicDescription sessions = Objects.requireNonNull(described.get(cluster.topics.sessions()));
            kafka.stopBroker(sessions.partitions().get(0).leader().id());

            run.awaitDeliveries();
            run.finish(0).assertComplete();
            cluster.add(new SubackProbe(Cluster.CITY, ports[0], ports[0])).verify();
        }
    }

    /** Returns the Kafka topics that {@code topics init} would create without {@code topics.replication}. */
    private static TopicCatalogue defaultTopics(TestKafka kafka) throws Exception {
        return ExistingTopics.read(
                KafkaConnection.to(kafka.bootstrapServers()),
                Settings.load(Optional.empty(), Map.of("topics.partitions", "3"), Map.of()));
    }

    private static Map<String, TopicDescription> describeTopics(Cluster cluster) throws Exception {
        try (Admin admin = Admin.create(cluster.kafka.base("test"))) {
            return admin.describeTopics(admin.listTopics().names().get())
                    .allTopicNames()
                    .get();
        }
    }
}
