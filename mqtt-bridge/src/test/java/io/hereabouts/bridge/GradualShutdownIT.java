package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class GradualShutdownIT {

    private static final int CLIENTS = 400;

    @AutoClose
    private final EdgeStack stack = new EdgeStack();

    @AutoClose
    private final Started sockets = new Started();

    /** Connects clients with wills, and returns when all have their CONNACK. */
    private List<RawMqtt> connect(Edge edge, int from, int to) throws IOException {
        List<RawMqtt> clients = new ArrayList<>();
        for (int i = from; i < to; i++) {
            RawMqtt client = sockets.add(new RawMqtt(edge.port()));
            client.send("CONNECT { 'MQTT' 05 0E 0000 {} 'c%1$d' {} 'wills' '%1$d' }".formatted(i));
            clients.add(client);
        }
        for (RawMqtt client : clients) {
            assertThat(client.answer()).isEqualTo("CONNACK 00");
        }
        return clients;
    }

    @Test
    void shouldServeTheLastClientAfterTheFirstIsDisconnectedAndPublishAllWills() throws IOException {
        stack.pipeline();
        MqttTestClient observer =
                sockets.add(MqttTestClient.connected(stack.edge("staying").port(), "observer"));
        observer.subscribe("wills", MqttQos.AT_LEAST_ONCE);
        Edge stopping = stack.edge("stopping");
        RawMqtt first = connect(stopping, 0, 1).get(0);
        for (int i = 1; i < CLIENTS; i += 50) {
            connect(stopping, i, i + 50);
        }
        RawMqtt last = connect(stopping, CLIENTS + 1, CLIENTS + 2).get(0);

        CompletableFuture<Void> closed = CompletableFuture.runAsync(stopping::close);

        assertThat(first.answer()).isEqualTo("DISCONNECT 8B");
        last.send("PUBLISH-QOS1 { 'served' 0001 {} }");
        assertThat(stopping.notReady()).contains("the edge is stopping");
        assertThat(List.of(last.answer(), last.answer())).containsExactly("PUBACK 00", "DISCONNECT 8B");
        closed.join();
        await().untilAsserted(() ->
                assertThat(observer.payloads()).hasSize(CLIENTS + 2).doesNotHaveDuplicates());
    }

    @Test
    void shouldNotDelayTheStopOfTheOnlyEdge() throws IOException {
        try (CapturedLog log = new CapturedLog("io.hereabouts.bridge.session.Shedding")) {
            try (Edge only = stack.edge("only")) {
                connect(only, 0, 60);
                connect(only, 60, 120);
            }
            assertThat(log.lines()).isEmpty();
        }
    }
}
