package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5WillPublish;
import io.hereabouts.bridge.Edge;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests wills about entities, from clients of one edge to subscribers of another. */
class WillIT {

    private static final Duration SOON = Duration.ofMinutes(1);
    private static final long FOREVER = 0xFFFF_FFFFL;

    @RegisterExtension
    static final SharedStack<TwoEdges> STACK = SharedStack.of(TwoEdges::new);

    private TwoEdges stack;
    private String topic;
    private final List<Mqtt5Publish> received = new CopyOnWriteArrayList<>();

    /** Subscribes a listener on edge west to a neighborhood that contains the wills' entity. */
    @BeforeEach
    void subscribeListener() {
        stack = STACK.get();
        topic = stack.name("wills/device");

        MqttTestClient listener =
                stack.add(MqttTestClient.connected(stack.west.port(), stack.name("listener"), received::add));
        assertThat(listener.subscribeAsync(topic, 2, TwoEdges.neighborhood(), "here")
                        .join())
                .isEqualTo(Ack.granted(2));
    }

    private List<String> received() {
        return received.stream().map(MqttPackets::payload).toList();
    }

    private Mqtt5WillPublish will(String payload, long delaySeconds) {
        return Mqtt5WillPublish.builder()
                .topic(topic)
                .qos(MqttQos.AT_LEAST_ONCE)
                .payload(payload.getBytes(StandardCharsets.UTF_8))
                .userProperties(MqttPackets.userProperties("entity", TwoEdges.neighbor()))
                .delayInterval(delaySeconds)
                .build();
    }

    /** Returns a client that is not connected yet, and is closed after the test. */
    private MqttTestClient create(int port, String id) {
        return stack.add(MqttTestClient.create(port, stack.name(id)));
    }

    private MqttTestClient connect(int port, String id, Mqtt5WillPublish will, boolean cleanStart, long expiry) {
        if (expiry > 0) {
            stack.endSessionAfterTest(stack.east.port(), stack.name(id));
        }
        MqttTestClient client = create(port, id);
        client.async()
                .connect(Mqtt5Connect.builder()
                        .cleanStart(cleanStart)
                        .sessionExpiryInterval(expiry)
                        .willPublish(will)
                        .build())
                .join();
        return client;
    }

    /**
     * Asserts that exactly these wills have arrived. First waits for a marker, which arrives after all earlier
     * publications.
     */
    private void assertReceivedOnly(String... wills) {
        MqttTestClient marker = stack.client(stack.east.port(), "marker");
        assertThat(marker.publishAsync(topic, 1, "marker", TwoEdges.neighbor()).join())
                .isEqualTo(Ack.SUCCESS);
        await().atMost(SOON).until(() -> received().contains("marker"));
        assertThat(received())
                .containsExactlyInAnyOrderElementsOf(
                        Stream.concat(Stream.of(wills), Stream.of("marker")).toList());
        received.clear();
    }

    private void assertNoWillStored() {
        await().atMost(SOON).until(() -> storedWills("").isEmpty());
    }

    private List<String> storedWills(String client) {
        return CompactedView.sessions(stack.kafka, stack.topics, SessionKey.WILL_PREFIX).stream()
                .filter(key -> key.contains(stack.name(client)))
                .toList();
    }

    @Test
    void shouldPublishTheWillOfALostConnectionAsItWasAsked() {
        MqttTestClient plain = create(stack.east.port(), "plain");
        plain.connect();
        plain.subscribe(topic, MqttQos.AT_LEAST_ONCE);
        for (MqttQos qos : MqttQos.values()) {
            create(stack.proxy.port(), "mourner")
                    .async()
                    .connect(Mqtt5Connect.builder()
                            .willPublish(Mqtt5WillPublish.builder()
                                    .topic(topic)
                                    .qos(qos)
                                    .payload("gone".getBytes(StandardCharsets.UTF_8))
                                    .contentType("text/plain")
                                    .responseTopic("answers")
                                    .correlationData(new byte[] {7})
                                    .messageExpiryInterval(500)
                                    .userProperties(Mqtt5UserProperties.of(
                                            Mqtt5UserProperty.of("k", "1"),
                                            Mqtt5UserProperty.of("entity", TwoEdges.neighbor()),
                                            Mqtt5UserProperty.of("publication-id", "forged"),
                                            Mqtt5UserProperty.of("k", "2")))
                                    .build())
                            .build())
                    .join();
            assertThat(storedWills("mourner")).as("in Kafka before the CONNACK").hasSize(1);

            stack.proxy.cut();

            await().atMost(SOON).until(() -> !received.isEmpty());
            Mqtt5Publish will = received.get(0);
            assertThat(MqttPackets.payload(will)).isEqualTo("gone");
            assertThat(will.getQos()).isEqualTo(qos);
            assertThat(will.getContentType().orElseThrow()).hasToString("text/plain");
            assertThat(will.getResponseTopic().orElseThrow()).hasToString("answers");
            assertThat(will.getCorrelationData()).contains(ByteBuffer.wrap(new byte[] {7}));
            assertThat(will.getMessageExpiryInterval().orElseThrow()).isBetween(490L, 500L);
            assertThat(will.isRetain()).isFalse();
            assertThat(will.getUserProperties().asList().stream()
                            .map(p -> p.getName() + "=" + p.getValue())
                            .toList())
                    .contains("k=1", "k=2", "entity=" + TwoEdges.neighbor(), "neighborhood-id=here")
                    .doesNotContain("publication-id=forged");
            stack.proxy.restore();
            assertReceivedOnly("gone");
            await().atMost(SOON).until(() -> plain.payloads().contains("marker"));
            assertThat(plain.payloads()).containsExactlyInAnyOrder("gone", "marker");
            plain.received().clear();
            assertNoWillStored();
        }
    }

    @Test
    void shouldDiscardTheWillOnNormalDisconnectAndPublishItOnDisconnectWithWill() {
        MqttTestClient normal = connect(stack.east.port(), "polite", will("not this", 0), true, 0);
        normal.disconnect();
        assertNoWillStored();
        assertReceivedOnly();

        MqttTestClient withWill = connect(stack.east.port(), "frank", will("as I said", 0), true, 0);
        withWill.async()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send()
                .join();
        await().atMost(SOON).untilAsserted(() -> assertThat(received()).containsExactly("as I said"));
        assertNoWillStored();
    }

    /** The connection stays open, but the edge receives nothing for one and a half Keep Alive intervals. */
    @Test
    void shouldPublishWhenTheKeepAliveRunsOut() {
        MqttTestClient silent = create(stack.proxy.port(), "silent");
        silent.async()
                .connect(Mqtt5Connect.builder()
                        .keepAlive(1)
                        .willPublish(will("silent", 0))
                        .build())
                .join();
        stack.proxy.blackhole();
        await().atMost(SOON).untilAsserted(() -> assertThat(received()).containsExactly("silent"));
        stack.proxy.cut();
        stack.proxy.restore();
    }

    @Test
    void shouldWaitForTheDelayOrTheEndOfTheSessionAndForgetItWhenTheClientReturns() {
        connect(stack.proxy.port(), "returns", will("returned", 3600), true, FOREVER);
        stack.proxy.cut();
        assertThat(storedWills("returns")).as("kept while it waits").hasSize(1);
        stack.proxy.restore();
        MqttTestClient returned = create(stack.proxy.port(), "returns");
        assertThat(returned.resumeSession(0)).isTrue();
        assertNoWillStored();
        assertReceivedOnly();

        long start = System.nanoTime();
        connect(stack.proxy.port(), "delayed", will("after the delay", 2), true, FOREVER);
        connect(stack.proxy.port(), "expires", will("with the session", 3600), true, 1);
        connect(stack.proxy.port(), "anew", will("before the new one", 3600), true, FOREVER);
        stack.proxy.cut();
        await().atMost(SOON).until(() -> received().contains("after the delay"));
        assertThat(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start)).isGreaterThanOrEqualTo(2_000);
        await().atMost(SOON).until(() -> received().contains("with the session"));
        assertThat(received()).doesNotContain("before the new one");
        MqttTestClient cleanStart = create(stack.east.port(), "anew");
        cleanStart.connect();
        await().atMost(SOON).until(() -> received().contains("before the new one"));
        cleanStart.disconnect();
        assertNoWillStored();
        stack.proxy.restore();
        assertReceivedOnly("after the delay", "with the session", "before the new one");
    }

    @Test
    void shouldPublishTheWillOfAConnectionThatIsTakenOver() {
        connect(stack.east.port(), "twin", will("first", 0), true, FOREVER);
        connect(stack.east.port(), "twin", will("second", 3600), false, FOREVER);
        await().atMost(SOON).untilAsserted(() -> assertThat(received()).containsExactly("first"));
        connect(stack.east.port(), "twin", will("third", 3600), false, FOREVER);
        await().atMost(SOON).until(() -> storedWills("twin").size() == 1);
        MqttTestClient last = connect(stack.east.port(), "twin", will("fourth", 0), true, 0);
        await().atMost(SOON).untilAsserted(() -> assertThat(received()).containsExactly("first", "third"));
        last.disconnect();
        assertNoWillStored();
        assertReceivedOnly("first", "third");
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 3600})
    void shouldPublishOnlyAnUndelayedWillWhenAnotherEdgeResumesTheSession(long delaySeconds) {
        String id = "mover";
        connect(stack.east.port(), id, will("left east", delaySeconds), true, FOREVER);

        MqttTestClient moved = connect(stack.west.port(), id, will("left west", 0), false, 0);

        moved.disconnect();
        assertNoWillStored();
        assertReceivedOnly(delaySeconds == 0 ? new String[] {"left east"} : new String[0]);
    }

    @Test
    void shouldPublishTheWillOfMosquittoThatIsKilled() throws Exception {
        Process mosquitto = new ProcessBuilder(
                        "mosquitto_sub",
                        "-V",
                        "5",
                        "-p",
                        String.valueOf(stack.east.port()),
                        "-t",
                        "nothing",
                        "-i",
                        stack.name("mosquitto"),
                        "--will-topic",
                        topic,
                        "--will-payload",
                        "killed",
                        "--will-qos",
                        "1",
                        "-D",
                        "will",
                        "user-property",
                        "entity",
                        TwoEdges.neighbor())
                .inheritIO()
                .start();
        await().atMost(SOON).until(() -> storedWills("mosquitto").size() == 1);
        await().atMost(SOON)
                .until(() -> CompactedView.sessions(stack.kafka, stack.topics, SessionKey.SUBSCRIPTION_PREFIX).stream()
                        .anyMatch(key -> key.contains("mosquitto")));
        mosquitto.destroyForcibly().waitFor();
        await().atMost(SOON).untilAsserted(() -> assertThat(received()).containsExactly("killed"));
        assertNoWillStored();
    }

    private Mqtt5WillPublish retained(String payload, MqttQos qos) {
        return Mqtt5WillPublish.builder()
                .topic(topic)
                .qos(qos)
                .retain(true)
                .payload(payload.getBytes(StandardCharsets.UTF_8))
                .userProperties(MqttPackets.userProperties("entity", TwoEdges.neighbor()))
                .build();
    }

    /** Asserts that a new subscription receives exactly these retained messages. */
    private void assertRetained(String... payloads) {
        await().atMost(SOON).untilAsserted(() -> {
            List<Mqtt5Publish> received = new CopyOnWriteArrayList<>();
            try (MqttTestClient late = MqttTestClient.connected(stack.west.port(), stack.name("late"), received::add)) {
                assertThat(late.subscribeAsync(topic, 1, TwoEdges.neighborhood(), "here")
                                .join())
                        .isEqualTo(Ack.granted(1));
                await().atMost(Duration.ofSeconds(5))
                        .untilAsserted(() -> assertThat(received)
                                .extracting(MqttPackets::payload)
                                .containsExactly(payloads));
                assertThat(received).allMatch(Mqtt5Publish::isRetain);
            }
        });
    }

    @Test
    void shouldRetainAWillThatSaysSoAndClearByAnEmptyOne() {
        for (MqttQos qos : MqttQos.values()) {
            connect(stack.proxy.port(), "retains", retained("gone at " + qos, qos), true, 0);
            stack.proxy.cut();
            await().atMost(SOON).until(() -> received().contains("gone at " + qos));
            stack.proxy.restore();
            assertRetained("gone at " + qos);
        }
        connect(stack.proxy.port(), "clears", retained("", MqttQos.AT_LEAST_ONCE), true, 0);
        stack.proxy.cut();
        await().atMost(SOON).until(() -> received().contains(""));
        stack.proxy.restore();
        assertNothingRetained();
        assertNoWillStored();
        assertThat(withWillHeader()).hasSize(MqttQos.values().length + 1);
    }

    /** Returns the payloads of this test's records in {@code publications} that are marked as wills. */
    private List<String> withWillHeader() {
        List<String> payloads = new ArrayList<>();
        TopicReader.readAll(stack.kafka, stack.topics.publications(), record -> {
            if (WillHeader.isIn(record.headers())) {
                Publication will = assertDoesNotThrow(() -> Framing.decode(record.value(), Publication.class));
                if (will.getTopic().equals(topic)) {
                    payloads.add(
                            StandardCharsets.UTF_8.decode(will.getPayload()).toString());
                }
            }
        });
        return payloads;
    }

    private void assertNothingRetained() {
        await().atMost(SOON)
                .until(() -> CompactedView.of(stack.kafka, stack.topics.retained()).keySet().stream()
                        .noneMatch(key -> key.contains(topic)));
    }

    @Test
    @OwnStack("stops an edge")
    void shouldPublishTheWillsOfAnEdgeThatStops() {
        Edge stops = stack.startEdge("stops");
        connect(stops.port(), "connected", will("connected", 0), true, 0);
        connect(stops.port(), "patient", will("patient", 2), true, FOREVER);
        connect(stops.port(), "moves on", will("moves on", 3600), true, FOREVER);

        stops.close();

        assertThat(create(stack.east.port(), "moves on").resumeSession(0)).isTrue();
        assertNoWillStored();
        assertReceivedOnly("connected", "patient");
        assertThat(withWillHeader()).containsOnly("connected", "patient");
    }
}
