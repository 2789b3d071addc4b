package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5Disconnect;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests a client id that connects to one edge after another. It must have only one session, on the edge to which it
 * connected last.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class TakeoverIT {

    private static final Duration SOON = Duration.ofMinutes(1);
    private static final long FOREVER = 0xFFFF_FFFFL;

    @TempDir
    static Path directory;

    private TwoEdges stack;

    @BeforeAll
    void startStack() throws Exception {
        stack = new TwoEdges(directory);
    }

    @AfterAll
    void stopStack() {
        stack.close();
    }

    /** A client with a persistent session. */
    private static final class RoamingClient {
        final MqttTestClient client;
        final boolean sessionPresent;

        RoamingClient(int port, String id) {
            client = MqttTestClient.create(port, id);
            sessionPresent = client.resumeSession(FOREVER);
        }

        void subscribe(String topic) {
            client.subscribe(
                    topic, MqttQos.AT_LEAST_ONCE, "neighborhood", TwoEdges.neighborhood(), "neighborhood-id", "here");
        }

        void assertTakenOverBy(String edge) {
            Mqtt5Disconnect disconnect = client.awaitDisconnect();
            assertThat(disconnect.getReasonCode().getCode()).isEqualTo(0x8E);
            assertThat(disconnect.getReasonString().orElseThrow())
                    .hasToString("the client has connected to edge " + edge);
        }
    }

    private List<String> keys(String kafkaTopic, String part) {
        return CompactedView.of(stack.kafka, kafkaTopic).keySet().stream()
                .filter(key -> key.contains(part))
                .toList();
    }

    private List<String> claims(String client) {
        return CompactedView.sessions(stack.kafka, stack.topics, SessionKey.CLAIM).stream()
                .filter(key -> key.contains(client))
                .toList();
    }

    private void publish(String topic, String payload) {
        try (MqttTestClient publisher = MqttTestClient.connected(stack.west.port(), "publisher")) {
            assertThat(publisher
                            .publishAsync(topic, 1, payload, TwoEdges.neighbor())
                            .join())
                    .isEqualTo(Ack.SUCCESS);
        }
    }

    @Test
    void shouldLeaveNoSessionBehind() throws Exception {
        List<String> ids = IntStream.range(0, 60).mapToObj(i -> "mover " + i).toList();
        List<RoamingClient> atEast =
                ids.stream().map(id -> new RoamingClient(stack.east.port(), id)).toList();
        await().atMost(SOON).until(() -> claims("mover").size() == ids.size());
        for (int i = 0; i < ids.size(); i++) {
            RoamingClient atWest = new RoamingClient(stack.west.port(), ids.get(i));
            atEast.get(i).assertTakenOverBy("west");
            atWest.client.endSession();
        }

        assertThat(ids).noneMatch(id -> {
            RoamingClient back = new RoamingClient(stack.east.port(), id);
            back.client.endSession();
            return back.sessionPresent;
        });
    }

    @Test
    void shouldServeAClientOnTheEdgeThatItConnectedToLast() throws Exception {
        RoamingClient atEast = new RoamingClient(stack.east.port(), "roamer");
        atEast.subscribe("roam");
        publish("roam", "at east");
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(atEast.client.payloads()).containsExactly("at east"));

        RoamingClient atWest = new RoamingClient(stack.west.port(), "roamer");
        assertThat(atWest.sessionPresent).isTrue();
        atEast.assertTakenOverBy("west");

        await().atMost(SOON).untilAsserted(() -> assertThat(keys(stack.topics.interests(), "|roam|"))
                .singleElement()
                .asString()
                .endsWith("|west"));
        publish("roam", "at west");
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(atWest.client.payloads()).containsExactly("at west"));

        RoamingClient again = new RoamingClient(stack.east.port(), "roamer");
        assertThat(again.sessionPresent).isTrue();
        atWest.assertTakenOverBy("east");

        publish("roam", "at east again");
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(again.client.payloads()).containsExactly("at east again"));
        assertThat(atEast.client.payloads()).containsExactly("at east");
        assertThat(atWest.client.payloads()).containsExactly("at west");
        await().atMost(SOON).until(() -> claims("roamer").size() == 1);

        again.client.endSession();
        await().atMost(SOON).until(() -> keys(stack.topics.sessions(), "roamer").isEmpty());

        assertThat(stack.count("hereabouts.edge.refused", "packet", "connection", "reason", "taken_over"))
                .isGreaterThanOrEqualTo(2);
    }

    @Test
    void shouldMoveASharedSubscriptionWithWhatWaitsForIt() {
        RoamingClient worker = new RoamingClient(stack.east.port(), "worker");
        worker.subscribe("$share/g/work");
        worker.client.disconnect();
        publish("work", "waits");

        RoamingClient moved = new RoamingClient(stack.west.port(), "worker");
        publish("work", "follows");

        await().atMost(SOON)
                .untilAsserted(() -> assertThat(moved.client.payloads()).containsExactlyInAnyOrder("waits", "follows"));
        moved.client.endSession();
    }

    @Test
    void shouldEndTheOfflineSessionOnAnotherEdgeAtACleanStart() {
        RoamingClient offline = new RoamingClient(stack.east.port(), "offline");
        offline.subscribe("sleep");
        offline.client.disconnect();
        assertThat(keys(stack.topics.interests(), "|sleep|")).hasSize(1);

        MqttTestClient online = MqttTestClient.connected(stack.west.port(), "offline");
        await().atMost(SOON)
                .until(() -> keys(stack.topics.interests(), "|sleep|").isEmpty());
        assertThat(online.isConnected()).isTrue();
        online.endSession();
        await().atMost(SOON)
                .until(() -> keys(stack.topics.sessions(), "offline").isEmpty());
    }

    /**
     * Two clients with the same id both reconnect at once. They must take the session from each other as on a single
     * broker, without disturbing other clients.
     */
    @Test
    void shouldTolerateClientsThatCompeteForOneId() {
        RoamingClient other = new RoamingClient(stack.east.port(), "peaceful");
        other.subscribe("peace");
        List<Integer> reasons = new CopyOnWriteArrayList<>();
        for (int port : new int[] {stack.east.port(), stack.west.port()}) {
            stack.add(MqttTestClient.builder(port, "fighter")
                            .configure(options -> options.addDisconnectedListener(context -> {
                                        if (context.getCause() instanceof Mqtt5DisconnectException disconnect) {
                                            reasons.add(disconnect
                                                    .getMqttMessage()
                                                    .getReasonCode()
                                                    .getCode());
                                        }
                                    })
                                    .automaticReconnect()
                                    .initialDelay(10, TimeUnit.MILLISECONDS)
                                    .maxDelay(50, TimeUnit.MILLISECONDS)
                                    .applyAutomaticReconnect())
                            .build())
                    .connect();
        }
        await().atMost(SOON).until(() -> reasons.size() >= 20);
        assertThat(reasons).as("never both, nor neither").contains(0x8E);
        publish("peace", "undisturbed");
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(other.client.payloads()).containsExactly("undisturbed"));
        assertThat(other.client.disconnectCause()).isEmpty();
        other.client.endSession();
    }
}
