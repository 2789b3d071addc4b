package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.FaultProxy;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests what clients get while PostGIS is down, and the automatic recovery. {@link SlowKafkaIT} does so for Kafka. */
@Tag("chaos")
class OutageIT {

    @Test
    void shouldRefuseNewNeighborhoodsWhilePostgisIsDown(@TempDir Path directory) throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (Cluster cluster = new Cluster(directory)) {
            FaultProxy proxy = cluster.add(FaultProxy.to(database.host(), database.port()));
            EmbeddedStack stack = cluster.startStack(
                    Cluster.CITY.entities(),
                    "world.kind=postgis",
                    "world.postgis.url=jdbc:postgresql://127.0.0.1:" + proxy.port() + "/" + database.name(),
                    "world.postgis.user=" + database.user(),
                    "world.postgis.password=" + database.password());
            MqttTestClient client = cluster.add(MqttTestClient.connected(stack.mqttPort(), "client"));
            Warnings warnings = cluster.add(new Warnings());
            client.subscribe("t/#", AT_LEAST_ONCE, "neighborhood", Cluster.neighborhood());
            Map<String, Integer> before = CompactedView.of(cluster.kafka, cluster.topics.filters());

            proxy.cut();
            Ack ack = subscribeToAnother(client);

            assertThat(ack.code()).isEqualTo(0x97);
            assertThat(ack.reason()).isNotBlank();
            client.publish("t/1", AT_LEAST_ONCE, "meanwhile", "entity", Cluster.neighbor());
            await().until(() -> client.payloads().contains("meanwhile"));
            await().untilAsserted(() -> assertThat(CompactedView.of(cluster.kafka, cluster.topics.filters()))
                    .isEqualTo(before));
            await().until(() -> !warnings.lines().isEmpty());

            proxy.restore();

            await().until(() -> !subscribeToAnother(client).refused());
            warnings.awaitOneOutageOf("PostGIS at " + stack.wiring().postgis());
        }
    }

    private static Ack subscribeToAnother(MqttTestClient client) {
        return client.subscribeAsync("t/#", 1, Cluster.CITY.twoStageDescriptor(), "another")
                .join();
    }
}
