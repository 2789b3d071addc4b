package io.hereabouts.console.live;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.security.HttpAuthenticator;
import java.io.DataInputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests against an edge that acknowledges nothing, as it does for a user who is far above its rate limit. */
class SharedConnectionsTest {

    private static final byte[] CONNACK = {0x20, 3, 0, 0, 0};
    private static final int PUBLISH = 0x32;
    private static final Mqtt5Publish MESSAGE =
            Mqtt5Publish.builder().topic("a").qos(MqttQos.AT_LEAST_ONCE).build();

    private final Started started = new Started();
    private final ExecutorService requests = Executors.newSingleThreadExecutor();
    private final List<Socket> sockets = new ArrayList<>();
    private ServerSocket edge;
    private SharedConnections connections;

    @BeforeEach
    void start() throws Exception {
        edge = started.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
        edge.setSoTimeout(30_000);
        Map<String, String> settings = Map.of("console.edge", "mqtt://127.0.0.1:" + edge.getLocalPort());
        connections = started.add(new SharedConnections(ConsoleConfig.of(
                Settings.load(Optional.empty(), settings, Map.of()),
                KafkaConnection.to("unused:1"),
                TopicCatalogue.withPartitions(1),
                Map.of())));
    }

    @AfterEach
    void stop() {
        requests.shutdownNow();
        started.close();
    }

    @Test
    void shouldKeepFewMessagesOfAUserWhoseRequestsHaveGivenUp() throws Exception {
        for (int i = 0; i < 64; i++) {
            sendAndGiveUp("slow");
        }

        Future<?> refused = send("slow");
        assertThatThrownBy(() -> refused.get(20, TimeUnit.SECONDS)).hasMessageContaining("(64 of them yours)");
        sendAndGiveUp("other");
    }

    private void sendAndGiveUp(String user) throws Exception {
        Future<?> request = send(user);
        assertThat(sockets.getLast().getInputStream().read()).isEqualTo(PUBLISH);
        request.cancel(/* mayInterruptIfRunning= */ true);
    }

    /** Begins a request with a new token, which gets a new connection like a request after a minute's pause. */
    private Future<?> send(String user) throws Exception {
        String authorization = HttpAuthenticator.basic(user, "token-" + sockets.size());
        Future<?> request = requests.submit(() -> {
            connections.publish(user, authorization, MESSAGE);
            return null;
        });
        Socket socket = started.add(edge.accept());
        sockets.add(socket);
        socket.setSoTimeout(30_000);
        DataInputStream connect = new DataInputStream(socket.getInputStream());
        connect.skipNBytes(connect.readUnsignedShort() & 0xFF);
        socket.getOutputStream().write(CONNACK);
        return request;
    }
}
