package io.hereabouts.bridge;

import static io.hereabouts.testkit.mqtt.MqttPackets.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.StalledConnections;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import javax.management.ObjectName;
import org.assertj.core.api.ThrowingConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a hostile client can harm neither the edge nor other clients. After each attack, other clients must still
 * be served.
 */
class HostileClientsIT {

    private static final byte[] NO_PROPERTIES = {};
    private static final String ATTACKER = "192.0.2.66";

    @RegisterExtension
    static final SharedStack<SecuredStack> STACK = SharedStack.of(SecuredStack::new);

    private SecuredStack secured;

    @BeforeEach
    void start() {
        secured = STACK.get();
    }

    private RawMqtt raw() throws IOException {
        return new RawMqtt(secured.port(MqttListener.TCP));
    }

    /** Starts an edge that takes the address of each client from a PROXY header. */
    private Edge startProxiedEdge() {
        var listeners = new Listeners(
                "localhost", Map.of(MqttListener.TCP, 0), "/mqtt", Optional.empty(), 0, /* proxyProtocol= */ true);
        return secured.another("proxied", config -> config.listen(listeners));
    }

    private static RawMqtt rawFrom(String address, Edge proxied) throws IOException {
        RawMqtt client = new RawMqtt(proxied.port());
        client.send(utf8("PROXY TCP4 " + address + " 192.0.2.1 4000 1883\r\n"));
        return client;
    }

    private static void otherAddressesAreServed(Edge proxied) throws IOException {
        try (RawMqtt alice = rawFrom("192.0.2.8", proxied)) {
            alice.connect(utf8("served"), "alice", "secret", NO_PROPERTIES);
            assertThat(alice.reason()).isZero();
            alice.sendQos1("traffic/alice/a", "vehicle/alice", "x");
            assertThat(alice.answer()).isEqualTo("PUBACK 00");
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private void othersAreServed() {
        try (MqttTestClient alice = secured.connected("served", "alice")) {
            alice.blocking().publish(message("chat/alice", MqttQos.AT_LEAST_ONCE, "x"));
        }
    }

    @Test
    @OwnStack("adds an edge")
    void shouldServeOthersWhileOneAddressFloodsTheEdgeWithConnects() throws Exception {
        Edge proxied = startProxiedEdge();
        int connects = 400;
        ExecutorService threads = Executors.newFixedThreadPool(40);
        try {
            List<CompletableFuture<Integer>> flood = IntStream.range(0, connects)
                    .mapToObj(i -> CompletableFuture.supplyAsync(
                            () -> {
                                try (RawMqtt client = rawFrom(ATTACKER, proxied)) {
                                    client.connect(utf8("flood" + i), "alice", "guess" + i, NO_PROPERTIES);
                                    return client.reason();
                                } catch (IOException e) {
                                    throw new UncheckedIOException(e);
                                }
                            },
                            threads))
                    .toList();
            otherAddressesAreServed(proxied);
            List<Integer> codes = flood.stream().map(CompletableFuture::join).toList();
            assertThat(codes).contains(0x86).isSubsetOf(0x86, 0x89, 0x9F);
            long checked = codes.stream().filter(code -> code == 0x86).count();
            assertThat(checked).as("CONNECTs that cost something").isLessThan(connects / 2);
        } finally {
            threads.shutdownNow();
        }
        otherAddressesAreServed(proxied);
    }

    @Test
    void shouldExecuteNothingWithoutAnAcceptedConnect() throws Exception {
        List<ThrowingConsumer<RawMqtt>> requests = List.of(
                client -> client.sendQos1("traffic/alice/smuggled", "vehicle/alice", "x"),
                client -> client.subscribe("chat/smuggled"));
        for (ThrowingConsumer<RawMqtt> request : requests) {
            try (RawMqtt client = raw()) {
                request.accept(client);
                assertThat(client.reason()).as("the connection is closed").isEqualTo(-1);
            }
            assertClosedAfterAWrongPassword(request);
        }
        assertClosedAfterAWrongPassword(client -> client.connect(utf8("second"), "root", "secret", NO_PROPERTIES));

        othersAreServed();
        assertThat(secured.pipeline.requests)
                .noneMatch(interest -> interest.toString().contains("smuggled"));
        assertThat(secured.records(secured.topics.publications()))
                .noneMatch(record -> new String(record.value(), StandardCharsets.UTF_8).contains("smuggled"));
    }

    /** Sends a packet right after a CONNECT with a wrong password, without waiting for the CONNACK. */
    private void assertClosedAfterAWrongPassword(ThrowingConsumer<RawMqtt> packet) throws IOException {
        try (RawMqtt client = raw()) {
            client.connect(utf8("first"), "root", "guess", NO_PROPERTIES);
            packet.accept(client);
            assertThat(client.reason()).isNotZero();
            assertThat(client.reason()).as("the connection is closed").isEqualTo(-1);
        }
    }

    @Test
    void shouldSpendNoThreadOnAConnectThatArrivesSlowly() throws IOException {
        othersAreServed();
        int threads = ManagementFactory.getThreadMXBean().getThreadCount();
        try (var stalled = new StalledConnections(secured.port(MqttListener.TCP))) {
            // These bytes are the beginning of a CONNECT of 100 bytes.
            stalled.open(500, "\020\144\000\004MQTT\005");

            othersAreServed();
            assertThat(ManagementFactory.getThreadMXBean().getThreadCount()).isLessThan(threads + 100);
        }
    }

    @Test
    void shouldLetNobodyDisturbAClientByItsId() throws Exception {
        try (MqttTestClient alice = secured.connected("victim", "alice");
                RawMqtt publisher = raw()) {
            publisher.connect(utf8("publishing victim"), "alice", "secret", NO_PROPERTIES);
            assertThat(publisher.reason()).isZero();
            assertThat(publisher.publishQos2(1, "traffic/alice/a", "vehicle/alice", "exactly once"))
                    .isZero();
            for (int i = 0; i < 20; i++) {
                try (RawMqtt client = raw()) {
                    client.connect(
                            utf8(i % 2 == 0 ? "victim" : "publishing victim"), "alice", "guess" + i, NO_PROPERTIES);
                    assertThat(client.reason()).isEqualTo(0x86);
                }
            }
            alice.blocking().publish(message("chat/alice", MqttQos.AT_LEAST_ONCE, "still here"));
            assertThat(alice.disconnectCause()).isEmpty();
            assertThat(publisher.publishQos2(1, "traffic/alice/a", "vehicle/alice", "exactly once"))
                    .as("the same again, as long as there was no PUBREL")
                    .isZero();
            assertThat(secured.records(secured.topics.publications()).stream()
                            .map(record -> new String(record.value(), StandardCharsets.UTF_8))
                            .filter(text -> text.contains("exactly once")))
                    .hasSize(1);
        }
    }

    /** A login that fails because the keys cannot be fetched does not show that the client's token is invalid. */
    @Test
    @OwnStack("changes the security file")
    void shouldNotRateLimitAnAddressWhileTheJwksIsUnavailable() throws Exception {
        String token = secured.issuer.token("carol", Instant.now().plusSeconds(600), "driver");
        secured.apply(secured.text().replace("jwks-file: keys.json", "jwks-url: http://localhost:1/keys.json"));
        for (int i = 0; i < 100; i++) {
            try (RawMqtt client = raw()) {
                client.connect(utf8("carol"), "carol", token, NO_PROPERTIES);
                assertThat(client.reason()).as("CONNECT %d", i).isEqualTo(0x88);
            }
        }
    }

    /** A PUBLISH without a topic name is authorized by the topic name that its Topic Alias refers to. */
    @Test
    void shouldAuthorizeAPublishByTheTopicOfItsAlias() throws Exception {
        try (MqttTestClient root = secured.connected("root", "root");
                RawMqtt alice = raw()) {
            root.subscribe("traffic/#", MqttQos.AT_LEAST_ONCE);
            await().until(() -> secured.pipeline.interests().stream()
                    .anyMatch(interest -> interest.topicFilter().value().equals("traffic/#")));
            alice.connect(utf8("aliased"), "alice", "secret", NO_PROPERTIES);
            assertThat(alice.reason()).isZero();

            assertThat(alice.publishQos1("traffic/bob/a", 2, "vehicle/alice", "x"))
                    .isEqualTo(0x87);
            assertThat(alice.publishQos1("", 2, "vehicle/alice", "x")).isEqualTo(0x87);
            assertThat(alice.publishQos1("traffic/alice/a", 1, "vehicle/alice", "named"))
                    .isZero();
            assertThat(alice.publishQos1("", 1, "vehicle/alice", "by alias")).isZero();

            await().untilAsserted(() -> assertThat(root.received())
                    .extracting(publish -> publish.getTopic() + ": " + MqttPackets.payload(publish))
                    .containsExactly("traffic/alice/a: named", "traffic/alice/a: by alias"));
        }
    }

    @Test
    void shouldDisconnectOnNoLocalInASharedSubscription() throws Exception {
        int noLocal = 0x04;
        byte[] neighborhood = RawMqtt.userProperties(
                1, "neighborhood", "{\"stages\":[{\"references\":[\"zone/1\"],\"categories\":[\"zone\"]}]}");
        for (byte[] properties : List.of(NO_PROPERTIES, neighborhood)) {
            try (RawMqtt client = raw()) {
                client.connect(utf8("no-local"), "alice", "secret", NO_PROPERTIES);
                assertThat(client.reason()).isZero();
                client.subscribe(properties, "$share/g/chat/alice", noLocal);
                assertThat(client.reason())
                        .as("protocol error (MQTT 5.0 §3.8.3.1)")
                        .isEqualTo(0x82);
            }
        }
        othersAreServed();
    }

    @Test
    void shouldRefuseAClientIdThatMqttDoesNotAllow() throws Exception {
        for (byte[] id : List.of(
                new byte[] {'a', 0, 'b'}, new byte[] {(byte) 0xFF}, new byte[] {(byte) 0xED, (byte) 0xA0, (byte) 0x80
                })) {
            try (RawMqtt client = raw()) {
                client.connect(id, "alice", "secret", NO_PROPERTIES);
                assertThat(client.reason()).isNotZero();
            }
        }
        othersAreServed();
    }

    @Test
    void shouldServeAnyClientIdThatMqttAllows() throws Exception {
        for (String id : List.of("a/b", "#", "+/x", "|", "$hereabouts/n/x", "x".repeat(512), "😀'\"\\ %s{}")) {
            try (MqttTestClient alice = secured.connected(id, "alice")) {
                alice.subscribe("chat/x", MqttQos.AT_LEAST_ONCE);
                alice.blocking()
                        .publish(message("traffic/alice/x", MqttQos.AT_LEAST_ONCE, "x", "entity", "vehicle/alice"));
                assertThat(secured.records(secured.topics.publications()))
                        .as("the publication of %.20s", id)
                        .anySatisfy(record -> assertThat(Framing.decode(record.value(), Publication.class)
                                        .getPublisher())
                                .isEqualTo(id));
            }
        }
    }

    @Test
    void shouldRefuseABombOfUserProperties() throws Exception {
        try (RawMqtt client = raw()) {
            client.connect(utf8("bomb"), "alice", "secret", RawMqtt.userProperties(700_000, "", ""));
            assertThat(client.reason()).isNotZero();
        }
        try (RawMqtt client = raw()) {
            client.connect(utf8("bomb"), "alice", "secret", RawMqtt.userProperties(80, "a", "x".repeat(65_000)));
            assertThat(client.reason()).isNotZero();
        }
        try (RawMqtt client = raw()) {
            client.connect(utf8("bomb"), "alice", "secret", NO_PROPERTIES);
            assertThat(client.reason()).isZero();
            // This PUBLISH is larger than mqtt.max-packet.
            client.send(0x30, new byte[5 << 20]);
            assertThat(client.reason()).isIn(0x95, -1);
        }
        othersAreServed();
    }

    @Test
    void shouldSayThatAPacketIsTooLarge() throws Exception {
        try (RawMqtt client = raw()) {
            client.connect(utf8("large"), "alice", "secret", NO_PROPERTIES);
            assertThat(client.reason()).isZero();
            client.sendQos1("traffic/alice/a", "vehicle/alice", "x".repeat(EdgeConfig.MAX_PACKET));
            assertThat(client.reason()).isEqualTo(0x95);
        }
        othersAreServed();
    }

    @Test
    void shouldSurviveManyBombsOfUserPropertiesAtOnce() throws Exception {
        // The password is right and the packet is small enough, so only the number of properties is refused.
        byte[] bomb = RawMqtt.userProperties(350_000, "", "");
        assertThat(bomb.length).isLessThan(EdgeConfig.MAX_PACKET - 100);
        ExecutorService threads = Executors.newFixedThreadPool(8);
        try {
            List<CompletableFuture<Integer>> bombs = IntStream.range(0, 8)
                    .mapToObj(i -> CompletableFuture.supplyAsync(
                            () -> {
                                try (RawMqtt client = raw()) {
                                    client.connect(utf8("bomb" + i), "alice", "secret", bomb);
                                    return client.reason();
                                } catch (IOException e) {
                                    throw new UncheckedIOException(e);
                                }
                            },
                            threads))
                    .toList();
            assertThat(bombs.stream().map(CompletableFuture::join)).containsOnly(0x95);
        } finally {
            threads.shutdownNow();
        }
        othersAreServed();
    }

    /**
     * Sends descriptors that are built to exhaust the parser.
     *
     * @param size 1 for descriptors that the parser has to read, 4 for descriptors that are rejected for their length
     */
    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void shouldRefuseABombOfADescriptor(int size) {
        String references =
                "{\"stages\":[{\"references\":[" + "\"r\",".repeat(size * 4_000) + "\"r\"],\"categories\":[\"c\"]}]}";
        String deep = "{\"stages\":[{\"references\":[\"r\"],\"categories\":[\"c\"],\"where\":"
                + "{\"not\":".repeat(size * 2_250);
        String wkt = "{\"stages\":[{\"references\":[{\"wkt\":\"" + "GEOMETRYCOLLECTION(".repeat(size * 750)
                + "\"}],\"categories\":[\"c\"]}]}";
        String line = "{\"stages\":[{\"references\":[{\"wkt\":\"LINESTRING(" + "1 1,".repeat(size * 3_750)
                + "1 1)\"}],\"categories\":[\"c\"]}]}";
        try (MqttTestClient root = secured.connected("descriptors", "root")) {
            for (String bomb : List.of(references, deep, wkt, line, "[".repeat(size * 16_250))) {
                Mqtt5SubAckException refused = catchThrowableOfType(
                        Mqtt5SubAckException.class,
                        () -> root.subscribe("a", MqttQos.AT_LEAST_ONCE, "neighborhood", bomb));
                assertThat(refused.getMqttMessage().getReasonCodes().get(0).getCode())
                        .as("%.60s", bomb)
                        .isEqualTo(0x83);
            }
        }
        othersAreServed();
    }

    @Test
    void shouldGrantNothingBesideAMalformedTopicFilter() throws Exception {
        for (String malformed : List.of("$share/g", "$share/g/", "$share//a", "a/#/b", "a+", "$share")) {
            try (RawMqtt client = raw()) {
                client.connect(utf8("malformed"), "watcher", "secret", NO_PROPERTIES);
                assertThat(client.reason()).isZero();
                client.subscribe(malformed, "traffic/#");
                assertThat(client.granted(2)).as(malformed).allMatch(code -> code >= 0x80);
            }
        }
    }

    /**
     * A session without Session Expiry ends shortly after its connection, so a quick reconnect can arrive while it
     * ends.
     */
    @Test
    void shouldLetAClientBackWhoseSessionIsJustEnding() throws Exception {
        for (int i = 0; i < 50; i++) {
            try (RawMqtt client = raw()) {
                client.connect(utf8("hasty"), "watcher", "secret", NO_PROPERTIES);
                assertThat(client.reason()).as("connection %d", i).isZero();
            }
        }
    }

    @Test
    void shouldRefuseEnhancedAuthentication() {
        MqttTestClient client = secured.client("method", null, null);
        Mqtt5ConnAckException refused = catchThrowableOfType(
                Mqtt5ConnAckException.class,
                () -> client.blocking()
                        .connectWith()
                        .enhancedAuth(new UnsupportedAuthMechanism())
                        .send());
        assertThat(refused.getMqttMessage().getReasonCode().getCode()).isEqualTo(0x8C);
    }

    @Test
    @OwnStack("adds an edge")
    void shouldForgetRefusedConnects() throws Exception {
        Edge proxied = startProxiedEdge();
        int connects = 200;
        for (int i = 0; i < connects; i++) {
            try (RawMqtt client = rawFrom(ATTACKER, proxied)) {
                client.send(0x10, connectOfMqtt3(utf8("refused" + i), utf8("a")));
                assertThat(client.reason()).isPositive();
            }
        }
        await().untilAsserted(() -> {
            otherAddressesAreServed(proxied);
            assertThat(live("io.hereabouts.bridge.listener.ConnectionHandler")).isLessThan(connects / 2);
        });
    }

    private static byte[] connectOfMqtt3(byte[] clientId, byte[] willTopic) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(new byte[] {0, 4, 'M', 'Q', 'T', 'T', 4, 0x06, 0, 60});
        for (byte[] text : List.of(clientId, willTopic, utf8("gone"))) {
            bytes.write(new byte[] {0, (byte) text.length});
            bytes.write(text);
        }
        return bytes.toByteArray();
    }

    /** Returns the number of reachable objects of the named class, according to the JVM's class histogram. */
    private static long live(String type) throws Exception {
        String histogram = (String) ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "gcClassHistogram",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()});
        return histogram
                .lines()
                .map(line -> line.strip().split("\\s+", -1))
                .filter(row -> row.length > 3 && row[3].equals(type))
                .mapToLong(row -> Long.parseLong(row[1]))
                .sum();
    }
}
