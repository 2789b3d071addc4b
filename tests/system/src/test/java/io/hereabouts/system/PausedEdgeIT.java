package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that an edge process stops when it wakes from SIGSTOP and finds that it has lost its lease. */
@Tag("chaos")
class PausedEdgeIT {

    private Cluster cluster;
    private ChildProcess paused;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory);
        paused = cluster.startEdgeProcess("same");
        cluster.startRouter();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldStopAfterAResolverHasRemovedIt() throws Exception {
        paused.awaitReady().pause();
        cluster.startResolver(cluster.newWorld(Cluster.CITY), Duration.ofSeconds(1));
        await().until(() -> cluster.count("hereabouts.resolver.edges", "outcome", "removed") == 1);

        paused.resume();

        assertThat(paused.awaitFailure())
                .isEqualTo("edge 'same' has lost its lease: a resolver removed it after edge.expiry without a"
                        + " heartbeat; start it again");
    }

    @Test
    void shouldKeepItsIdWhileItRunsAndStopAfterAnotherProcessHasTakenIt() throws Exception {
        String host = InetAddress.getLocalHost().getHostName();
        cluster.startResolver(cluster.newWorld(Cluster.CITY));
        subscriber(paused.port("mqtt"), "of the first");
        assertThatThrownBy(() -> cluster.startEdge("same"))
                .hasMessageContaining(
                        "edge 'same' is already running on host " + host + "; give each edge an edge.id of its own");
        paused.pause();
        MqttTestClient client = subscriber(cluster.startEdge("same").port(), "of the successor");

        paused.resume();

        assertThat(paused.awaitFailure())
                .isEqualTo(
                        "edge 'same' has lost its lease: an edge with the same edge.id is now running on host " + host);
        client.publish("t", AT_LEAST_ONCE, "served", "entity", Cluster.neighbor());
        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("served"));
    }

    private MqttTestClient subscriber(int port, String id) {
        MqttTestClient client = cluster.add(MqttTestClient.connected(port, id));
        client.subscribe("t", AT_LEAST_ONCE, "neighborhood", Cluster.neighborhood());
        return client;
    }
}
