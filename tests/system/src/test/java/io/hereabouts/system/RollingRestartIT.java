package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.HaProxy;
import io.hereabouts.testkit.process.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Restarts the edges behind HAProxy one after another, while clients publish and subscribe through HAProxy. */
@Tag("chaos")
class RollingRestartIT {

    private static final Duration SOON = Duration.ofMinutes(1);

    @TempDir
    Path directory;

    @Test
    void shouldLoseAndDuplicateNothingAtQos2() throws Exception {
        try (Cluster cluster = new Cluster(directory)) {
            List<ChildProcess> edges = List.of(edge(cluster, "a"), edge(cluster, "b"));
            cluster.startResolver(cluster.newWorld(Cluster.CITY));
            cluster.startRouter();
            HaProxy proxy = cluster.add(
                    HaProxy.start(HaProxy.Header.PROXY_V2, List.of(backend(edges.get(0)), backend(edges.get(1)))));
            proxy.awaitReadyBackends(2);
            List<MqttTestClient> subscribers = List.of(client(cluster, proxy, "one"), client(cluster, proxy, "two"));
            subscribers.forEach(subscriber -> subscriber.subscribe("t", MqttQos.EXACTLY_ONCE));
            MqttTestClient publisher = client(cluster, proxy, "publisher");
            AtomicBoolean restarting = new AtomicBoolean(true);
            CompletableFuture<Integer> sent = Background.supply(() -> publish(publisher, restarting));

            for (ChildProcess edge : edges) {
                assertThat(edge.terminate(SOON)).isEqualTo(ChildProcess.SIGTERM_EXIT_CODE);
                cluster.add(edge.restart()).awaitReady();
                proxy.awaitReadyBackends(2);
            }
            restarting.set(false);

            List<String> all =
                    IntStream.range(0, sent.get()).mapToObj(String::valueOf).toList();
            for (MqttTestClient subscriber : subscribers) {
                assertThat(subscriber.disconnectCause()).as("it had to move").isPresent();
                await().atMost(SOON)
                        .untilAsserted(() -> assertThat(subscriber.payloads()).isEqualTo(all));
            }
        }
    }

    /** Publishes plain messages at QoS 2 while {@code goesOn} is true, and returns their number. */
    private static int publish(MqttTestClient publisher, AtomicBoolean goesOn) {
        int sent = 0;
        while (goesOn.get()) {
            assertThat(publisher.publishAsync("t", 2, String.valueOf(sent++)).join())
                    .isEqualTo(Ack.SUCCESS);
        }
        return sent;
    }

    private static ChildProcess edge(Cluster cluster, String id) {
        return cluster.startEdgeProcess(
                id, "mqtt.port=" + Ports.free(), "http.port=" + Ports.free(), "mqtt.proxy-protocol=true");
    }

    private static HaProxy.Backend backend(ChildProcess edge) throws InterruptedException {
        return HaProxy.Backend.checked(edge.port("mqtt"), edge.port("http"));
    }

    private static MqttTestClient client(Cluster cluster, HaProxy proxy, String id) {
        MqttTestClient client = cluster.add(
                MqttTestClient.builder(proxy.port(), id).reconnecting().build());
        client.resumeSession(3_600);
        return client;
    }
}
