package io.hereabouts.bridge;

import static io.hereabouts.bridge.EdgeStack.descriptor;
import static io.hereabouts.testkit.mqtt.MqttPackets.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubRecException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAck;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.security.Audit;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.services.Tokens;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that an edge admits clients, and lets them publish and subscribe, exactly as the security file says. */
class SecurityIT {

    @RegisterExtension
    static final SharedStack<SecuredStack> STACK = SharedStack.of(SecuredStack::new);

    private SecuredStack secured;

    @BeforeEach
    void start() {
        secured = STACK.get();
    }

    private static int puback(MqttTestClient client, Mqtt5Publish publish) {
        try {
            client.blocking().publish(publish);
            return 0;
        } catch (Mqtt5PubAckException e) {
            return e.getMqttMessage().getReasonCode().getCode();
        }
    }

    private static int suback(MqttTestClient client, String filter, String... properties) {
        try {
            client.subscribe(filter, MqttQos.AT_LEAST_ONCE, properties);
            return 0;
        } catch (Mqtt5SubAckException e) {
            return e.getMqttMessage().getReasonCodes().get(0).getCode();
        }
    }

    private static int disconnect(MqttTestClient client) {
        return client.awaitDisconnect().getReasonCode().getCode();
    }

    @Test
    void shouldAdmitByPassword() {
        assertThat(secured.client("c1", "alice", "wrong").tryConnect()).isEqualTo(0x86);
        assertThat(secured.client("c1", "nobody", "secret").tryConnect()).isEqualTo(0x86);
        assertThat(secured.client("c1", "alice", null).tryConnect()).isEqualTo(0x86);
        assertThat(secured.refused("connect", "bad_credentials")).isEqualTo(3);
        assertThat(secured.client("c1", null, null).tryConnect()).isEqualTo(0x87);
        assertThat(secured.refused("connect", "no_role")).isPositive();
        try (MqttTestClient alice = secured.client("c1", "alice", "secret")) {
            assertThat(alice.tryConnect()).isZero();
        }
    }

    @Test
    @OwnStack("changes the security file")
    void shouldLockOutADeviceWhoseRoleHasNoGrants() {
        MqttTestClient stolen = secured.client(MqttListener.TLS, secured.sensor, "stolen", null, null)
                .connect();
        secured.apply(secured.text().replace("sensor-7: {roles: [driver]}", "sensor-7: {roles: [locked]}")
                + "  locked: {}\n");

        assertThat(disconnect(stolen)).isEqualTo(0x98);
        assertThat(secured.client(MqttListener.TLS, secured.sensor, "of-alice", null, null)
                        .tryConnect())
                .isEqualTo(0x87);
        secured.connected("of-alice", "alice").close();
    }

    @Test
    @OwnStack("changes the security file")
    void shouldDelayMessagesUntilTheRateLimitOfTheRoleIsLifted() throws Exception {
        String unlimited = secured.text();
        secured.apply(unlimited.replace("driver:\n", "driver:\n    messages-per-second: 0.001\n"));
        try (RawMqtt slowed = new RawMqtt(secured.edge.port())) {
            slowed.send("CONNECT { 'MQTT' 05 C2 0000 {} 'slowed' 'bob' 'secret' }");
            assertThat(slowed.answer()).isEqualTo("CONNACK 00");

            // Without the limit, the refusal of the second PUBLISH would precede the PINGRESP.
            slowed.send("PUBLISH { 'forbidden' {} } PUBLISH-QOS1 { 'forbidden' 0001 {} } PINGREQ {}");
            assertThat(slowed.answer()).startsWith("PINGRESP");

            secured.apply(unlimited);
            assertThat(slowed.answer()).isEqualTo("PUBACK 87");
        }
    }

    @ParameterizedTest
    @CsvSource({"0.002, DISCONNECT {}", "0.003, ''"})
    @OwnStack("changes the security file")
    void shouldApplyTheRateLimitToAUserWhoReconnectsForEachMessage(String rate, String end) throws Exception {
        secured.apply(secured.text().replace("driver:\n", "driver:\n    messages-per-second: " + rate + "\n"));
        try {
            await().until(() -> publishOnce(end).equals("CONNACK 97"));
        } finally {
            secured.apply(secured.text());
        }
        assertThat(publishOnce(end)).isEqualTo("CONNACK 00");
    }

    /** Publishes without a client id and leaves at once, as mosquitto_pub does. Returns the answer to the CONNECT. */
    private String publishOnce(String end) throws Exception {
        try (RawMqtt device = new RawMqtt(secured.edge.port())) {
            device.send("CONNECT { 'MQTT' 05 C2 0000 {} '' 'bob' 'secret' }");
            String answer = device.answer();
            if (answer.equals("CONNACK 00")) {
                device.send("PUBLISH { 'forbidden' {} } " + end);
            }
            return answer;
        }
    }

    @Test
    void shouldAdmitByTokenUntilItExpires() {
        String token = secured.issuer.token("carol", Instant.now().plusSeconds(3), "driver");
        MqttTestClient carol = secured.client("t1", null, token);
        assertThat(carol.tryConnect()).isZero();
        assertThat(puback(carol, message("chat/carol", MqttQos.AT_LEAST_ONCE, "x")))
                .isZero();
        assertThat(puback(carol, message("chat/alice", MqttQos.AT_LEAST_ONCE, "x")))
                .isEqualTo(0x87);
        assertThat(disconnect(carol)).isEqualTo(0xA0);
        assertThat(secured.client("t1", null, token).tryConnect()).isEqualTo(0x86);
    }

    @Test
    void shouldAdmitByCertificateAndByAnyListener() {
        MqttTestClient sensor = secured.client(MqttListener.TLS, secured.sensor, "s1", null, null);
        assertThat(sensor.tryConnect()).isZero();
        assertThat(puback(sensor, message("chat/sensor-7", MqttQos.AT_LEAST_ONCE, "x")))
                .isZero();
        assertThat(puback(sensor, message("chat/other", MqttQos.AT_LEAST_ONCE, "x")))
                .isEqualTo(0x87);
        sensor.close();
        MqttTestClient lies = secured.client(MqttListener.TLS, secured.sensor, "s1", "alice", "secret");
        assertThat(lies.tryConnect()).isEqualTo(0x86);
        for (MqttListener kind : MqttListener.values()) {
            try (MqttTestClient alice = secured.client(kind, null, "l1", "alice", "secret")) {
                assertThat(alice.tryConnect()).as(kind.name()).isZero();
                assertThat(puback(alice, message("chat/alice", MqttQos.AT_LEAST_ONCE, "x")))
                        .as(kind.name())
                        .isZero();
            }
        }
        MqttTestClient stranger =
                secured.client(MqttListener.TLS, new TestKeys(secured.directory).make("stranger"), "s2", null, null);
        assertThat(stranger.tryConnect())
                .as("a certificate that nobody vouches for is none")
                .isEqualTo(0x87);
    }

    @Test
    void shouldLeaveNoPasswordInTheSystemProperties() {
        assertThat(System.getProperties().values())
                .noneMatch(value -> value.toString().startsWith("p&lt;&amp;"));
    }

    @Test
    @OwnStack("changes the security file")
    void shouldShowNoPasswordOrTokenInALogAMetricOrAReasonString() {
        String password = "hunter2";
        Instant now = Instant.now();
        String valid = secured.issuer.token("erin", now.plusSeconds(600), "driver");
        String expired = secured.issuer.token("erin", now.minusSeconds(600), "driver");
        String forged = new Tokens().token("erin", now.plusSeconds(600), "driver");
        List<String> shown = new ArrayList<>();

        try (CapturedLog log = new CapturedLog("io.hereabouts");
                CapturedLog audit = new CapturedLog(Audit.LOGGER);
                MqttTestClient erin = secured.client("erin", null, valid).connect()) {
            shown.add(erin.publishAsync("chat/alice", 1, "x").join().reason());
            for (String secret : List.of(password, expired, forged, valid)) {
                shown.add(catchThrowableOfType(
                                Mqtt5ConnAckException.class, secured.client("erin", "alice", secret)::connect)
                        .getMqttMessage()
                        .toString());
            }
            // An operator may write the password where its hash belongs, or make a syntax error next to it.
            for (String mistake : List.of("password: " + password, "password: '" + password)) {
                double refused = secured.reloads("refused");
                secured.replace(secured.text().replaceFirst("password: '.*?'", mistake));
                await().until(() -> secured.reloads("refused") > refused);
            }
            secured.apply(secured.text());
            shown.addAll(log.lines());
            shown.addAll(audit.lines());
        }
        secured.meters.forEachMeter(meter -> shown.add(meter.getId().toString()));

        assertThat(String.join("\n", shown))
                .contains("denied connect", "Refused security.file")
                .doesNotContain(password, signature(valid), signature(expired), signature(forged));
    }

    private static String signature(String token) {
        return token.substring(token.lastIndexOf('.') + 1);
    }

    @Test
    void shouldLetNobodyTakeAnotherUsersClientId() {
        MqttTestClient alice = secured.connected("taken", "alice");
        assertThat(suback(alice, "chat/bob")).isZero();
        assertThat(secured.client("taken", "bob", "wrong").tryConnect()).isEqualTo(0x86);
        assertThat(secured.client("taken", "bob", "secret").tryConnect()).isEqualTo(0x87);
        assertThat(secured.refused("connect", "takeover")).isPositive();
        try (MqttTestClient bob = secured.connected("other", "bob")) {
            bob.blocking().publish(message("chat/bob", MqttQos.AT_LEAST_ONCE, "still there?"));
        }
        await().untilAsserted(() -> assertThat(alice.received()).hasSize(1));
        MqttTestClient again = secured.connected("taken", "alice");
        assertThat(disconnect(alice)).isEqualTo(0x8E);
        again.close();
        await().untilAsserted(() -> assertThat(
                        secured.client("taken", "bob", "secret").tryConnect())
                .isZero());
    }

    private String withClientIds() {
        return secured.text()
                .replace("  driver:\n", "  driver:\n    client-ids: ['${username}']\n")
                .replace("  watcher:\n", "  watcher:\n    client-ids: ['kiosk-*']\n");
    }

    @Test
    @OwnStack("changes the security file")
    void shouldAdmitOnlyTheClientIdsOfTheRole() {
        secured.apply(withClientIds());

        assertThat(secured.client("alice", "watcher", "secret").tryConnect()).isEqualTo(0x85);
        assertThat(secured.client("alice", "bob", "secret").tryConnect()).isEqualTo(0x85);
        assertThat(secured.refused("connect", "client_id")).isEqualTo(2);
        secured.connected("alice", "alice").close();
        secured.connected("kiosk-1", "watcher").close();
        secured.connected("", "watcher").close();
    }

    @Test
    @OwnStack("changes the security file")
    void shouldFreeTheClientIdsThatAnotherUserTookBeforeItsRoleWasLimited() {
        secured.client("alice", "watcher", "secret").startSession(3_600).disconnect();
        MqttTestClient connected = secured.client("bob", "watcher", "secret").startSession(3_600);
        secured.client("kiosk-1", "watcher", "secret").startSession(3_600).disconnect();
        assertThat(secured.client("alice", "alice", "secret").tryConnect()).isEqualTo(0x87);

        secured.apply(withClientIds());

        assertThat(disconnect(connected)).isEqualTo(0x87);
        for (String van : List.of("alice", "bob")) {
            await().untilAsserted(() ->
                    assertThat(secured.client(van, van, "secret").tryConnect()).isZero());
        }
        assertThat(secured.client("kiosk-1", "watcher", "secret").resumeSession(0))
                .isTrue();
    }

    @Test
    @OwnStack("adds an edge")
    void shouldKeepAClientIdForItsUserOnAllEdges() {
        try (Edge another = secured.another("another")) {
            MqttTestClient alice = secured.connected("everywhere", "alice");
            assertThat(suback(alice, "chat/bob")).isZero();

            assertThat(secured.client(another, "everywhere", "bob").tryConnect())
                    .isEqualTo(0x87);
            try (MqttTestClient speaker = secured.connected("speaker", "bob")) {
                speaker.blocking().publish(message("chat/bob", MqttQos.AT_LEAST_ONCE, "undisturbed"));
            }
            await().untilAsserted(() -> assertThat(alice.received()).hasSize(1));

            MqttTestClient again = secured.client(another, "everywhere", "alice");
            assertThat(again.tryConnect()).isZero();
            assertThat(disconnect(alice)).isEqualTo(0x8E);
            assertThat(secured.client(another, "everywhere", "bob").tryConnect())
                    .isEqualTo(0x87);
            again.close();
        }
    }

    @Test
    void shouldKeepASessionForItsUserWhileNobodyIsConnected() {
        MqttTestClient alice = secured.client("session", "alice", "secret");
        alice.startSession(60);
        alice.disconnect();
        assertThat(secured.client("session", "bob", "secret").tryConnect()).isEqualTo(0x87);
        MqttTestClient again = secured.client("session", "alice", "secret");
        assertThat(again.resumeSession(0)).isTrue();
        again.close();
    }

    @Test
    void shouldGrantPublishingByTopicEntityAndCategory() {
        try (MqttTestClient alice = secured.connected("p1", "alice");
                MqttTestClient works = secured.connected("p2", "works")) {
            MqttQos qos = MqttQos.AT_LEAST_ONCE;
            assertThat(puback(alice, message("traffic/alice/a", qos, "x", "entity", "vehicle/alice")))
                    .isZero();
            assertThat(puback(alice, message("traffic/alice/a", qos, "x", "entity", "vehicle/bob")))
                    .isEqualTo(0x87);
            assertThat(puback(alice, message("traffic/bob/a", qos, "x", "entity", "vehicle/alice")))
                    .isEqualTo(0x87);
            assertThat(puback(alice, message("traffic/alice/a", qos, "x"))).isEqualTo(0x87);
            assertThat(puback(alice, message("chat/alice", qos, "x", "entity", "vehicle/alice")))
                    .isEqualTo(0x87);
            assertThat(puback(works, message("works/a", qos, "x", "entity", "road/1")))
                    .isZero();
            assertThat(puback(works, message("works/a", qos, "x", "entity", "house/1")))
                    .isEqualTo(0x87);
            assertThat(puback(works, message("works/a", qos, "x", "entity", "unheard-of")))
                    .isEqualTo(0x87);
            assertThat(secured.refused("publish", "not_authorized")).isEqualTo(6);

            alice.blocking().publish(message("chat/bob", MqttQos.AT_MOST_ONCE, "x"));
            await().until(() -> secured.refused("publish", "not_authorized") == 7);
            Mqtt5PubRecException refused = catchThrowableOfType(
                    Mqtt5PubRecException.class,
                    () -> alice.blocking().publish(message("chat/bob", MqttQos.EXACTLY_ONCE, "x")));
            assertThat(refused.getMqttMessage().getReasonCode().getCode()).isEqualTo(0x87);
            assertThat(alice.isConnected()).isTrue();
        }
    }

    @Test
    @OwnStack("other tests can use up the lines that the audit log writes in a second")
    void shouldWriteAnAuditLineForEachDenial() {
        CapturedLog audit = new CapturedLog(Audit.LOGGER);
        try (audit;
                MqttTestClient alice = secured.connected("audited-2", "alice")) {
            assertThat(secured.client("audited-1", "alice", "wrong").tryConnect())
                    .isEqualTo(0x86);
            assertThat(puback(alice, message("chat/bob", MqttQos.AT_LEAST_ONCE, "x")))
                    .isEqualTo(0x87);
            assertThat(suback(alice, "traffic/#")).isEqualTo(0x87);
            MqttTestClient withWill = secured.client("audited-3", "alice", "secret");
            Mqtt5ConnAckException refused = catchThrowableOfType(
                    Mqtt5ConnAckException.class,
                    () -> withWill.blocking()
                            .connectWith()
                            .willPublish(message("chat/bob", MqttQos.AT_LEAST_ONCE, "x"))
                            .send());
            assertThat(refused.getMqttMessage().getReasonCode().getCode()).isEqualTo(0x87);
        }
        assertThat(audit.lines())
                .extracting(line -> line.replaceAll("^[A-Z]+ | address=.*", ""))
                .filteredOn(line -> line.contains("audited-"))
                .containsExactly(
                        "denied connect reason=bad_credentials client=\"audited-1\" user=\"alice\"",
                        "denied publish reason=not_authorized client=\"audited-2\" user=\"alice\"",
                        "denied subscribe reason=not_authorized client=\"audited-2\" user=\"alice\"",
                        "denied connect reason=will_not_authorized client=\"audited-3\" user=\"alice\"");
    }

    @Test
    void shouldGrantPublishingByNeighborhood() {
        MqttQos qos = MqttQos.AT_LEAST_ONCE;
        try (MqttTestClient works = secured.connected("z1", "works")) {
            await().untilAsserted(() -> assertThat(puback(works, message("zone/a", qos, "x", "entity", "road/7")))
                    .isZero());
            assertThat(puback(works, message("zone/a", qos, "x", "entity", "road/8")))
                    .isZero();
            assertThat(puback(works, message("zone/a", qos, "x", "entity", "road/1")))
                    .isEqualTo(0x87);
            assertThat(puback(works, message("zone/a", qos, "x"))).isEqualTo(0x87);
        }
        assertThat(secured.pipeline.interests())
                .as("asked for by the edge itself, once")
                .filteredOn(i -> i.topicFilter().value().equals("$hereabouts/access")
                        && i.edge().value().equals("secured"))
                .hasSize(1);
    }

    @Test
    void shouldGrantSubscribingByTopicAndNeighborhood() {
        String parking = descriptor("zone/18").replace("detector", "parking/lot");
        try (MqttTestClient watcher = secured.connected("w1", "watcher")) {
            assertThat(suback(watcher, "traffic/#", "neighborhood", SecuredStack.ZONE))
                    .isZero();
            assertThat(suback(watcher, "parking/#", "neighborhood", parking)).isZero();
            assertThat(suback(watcher, "chat/+")).isZero();
            assertThat(suback(watcher, "$share/g/chat/+")).isZero();
            assertThat(suback(watcher, "$hereabouts/neighborhoods/#")).isZero();

            assertThat(suback(watcher, "traffic/#")).isEqualTo(0x87);
            assertThat(suback(watcher, "traffic/#", "neighborhood", descriptor("zone/18")))
                    .isEqualTo(0x87);
            assertThat(suback(watcher, "parking/#", "neighborhood", SecuredStack.ZONE))
                    .isEqualTo(0x87);
            assertThat(suback(watcher, "#", "neighborhood", SecuredStack.ZONE)).isEqualTo(0x87);
            assertThat(suback(watcher, "chat/#")).isEqualTo(0x87);
            assertThat(suback(watcher, "$share/g/traffic/#")).isEqualTo(0x87);
            assertThat(suback(watcher, "#")).isEqualTo(0x87);
            assertThat(secured.refused("subscribe", "not_authorized")).isEqualTo(7);

            Mqtt5SubAck mixed = catchThrowableOfType(
                            Mqtt5SubAckException.class,
                            () -> watcher.blocking()
                                    .subscribeWith()
                                    .addSubscription()
                                    .topicFilter("chat/x")
                                    .applySubscription()
                                    .addSubscription()
                                    .topicFilter("private")
                                    .applySubscription()
                                    .send())
                    .getMqttMessage();
            assertThat(mixed.getReasonCodes())
                    .extracting(code -> code.getCode())
                    .containsExactly(2, 0x87);
            assertThat(mixed.getReasonString().orElseThrow().toString())
                    .contains("not authorized to subscribe to private: no grant covers the whole topic filter");
        }
    }

    @Test
    void shouldLetNoClientIdWidenAGrant() {
        for (String id : List.of("#", "+", "a/b", "own/#")) {
            try (MqttTestClient alice = secured.connected(id, "alice")) {
                assertThat(suback(alice, "own/" + id)).as(id).isEqualTo(0x87);
                assertThat(suback(alice, "own/x")).as(id).isEqualTo(0x87);
            }
        }
        try (MqttTestClient alice = secured.connected("mine", "alice")) {
            assertThat(suback(alice, "own/mine")).isZero();
        }
    }

    @Test
    void shouldGrantWillsAboutEntitiesAtConnect() {
        String topic = "traffic/alice/will";
        for (String[] will : new String[][] {{topic, "vehicle/bob"}, {"traffic/bob/will", "vehicle/alice"}}) {
            MqttTestClient denied = secured.client("will", "alice", "secret");
            Mqtt5ConnAckException refusal = catchThrowableOfType(
                    Mqtt5ConnAckException.class,
                    () -> denied.blocking()
                            .connectWith()
                            .willPublish(message(will[0], MqttQos.AT_LEAST_ONCE, "denied", "entity", will[1]))
                            .send());
            assertThat(refusal.getMqttMessage().getReasonCode().getCode()).isEqualTo(0x87);
            assertThat(refusal.getMqttMessage().getReasonString().orElseThrow().toString())
                    .endsWith("will: not authorized to publish to " + will[0] + " about " + will[1]);
        }
        MqttTestClient granted = secured.client("will", "alice", "secret");
        granted.blocking()
                .connectWith()
                .willPublish(message(topic, MqttQos.AT_LEAST_ONCE, "granted", "entity", "vehicle/alice"))
                .send();
        assertThat(secured.wills()).hasSize(1);
        granted.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();
        await().until(() -> secured.wills().isEmpty());
        assertThat(secured.records(secured.topics.publications()).stream()
                        .map(record -> new String(record.value(), StandardCharsets.UTF_8))
                        .filter(text -> text.contains(topic) || text.contains("denied")))
                .singleElement()
                .asString()
                .contains("granted");
    }

    @Test
    @OwnStack("adds an edge")
    void shouldRevealWhichEntitiesExistOnlyToAuthorizedClients() {
        try (Edge strict = secured.strict("strict")) {
            assertThat(refusedWill(strict, "nobody", "road/404"))
                    .startsWith("BAD_USER_NAME_OR_PASSWORD")
                    .isEqualTo(refusedWill(strict, "nobody", "road/1"));
            assertThat(refusedWill(strict, "alice", "road/404"))
                    .startsWith("NOT_AUTHORIZED")
                    .isEqualTo(refusedWill(strict, "alice", "road/1"));
            assertThat(refusedWill(strict, "root", "road/404")).contains("the world has no entity");
        }
    }

    /**
     * Connects with a will about the entity and expects a refusal. Returns the CONNACK's reason code and reason string,
     * with the entity id removed.
     */
    private String refusedWill(Edge at, String user, String entity) {
        MqttTestClient client = secured.client(at, "probe", user);
        Mqtt5Publish will = message("traffic/alice/will", MqttQos.AT_LEAST_ONCE, "x", "entity", entity);
        Mqtt5ConnAck answer = catchThrowableOfType(
                        Mqtt5ConnAckException.class,
                        () -> client.blocking().connectWith().willPublish(will).send())
                .getMqttMessage();
        return (answer.getReasonCode() + " " + answer.getReasonString()).replace(entity, "");
    }

    @Test
    void shouldGrantWillsAtConnect() {
        MqttTestClient denied = secured.client("will", "alice", "secret");
        Mqtt5ConnAckException refusal = catchThrowableOfType(
                Mqtt5ConnAckException.class,
                () -> denied.blocking()
                        .connectWith()
                        .willPublish()
                        .topic("chat/bob")
                        .applyWillPublish()
                        .send());
        assertThat(refusal.getMqttMessage().getReasonCode().getCode()).isEqualTo(0x87);
        assertThat(refusal.getMqttMessage().getReasonString().orElseThrow().toString())
                .contains("will: not authorized to publish to chat/bob");
        assertThat(secured.refused("connect", "will_not_authorized")).isPositive();
        try (MqttTestClient watcher = secured.connected("w2", "watcher")) {
            assertThat(suback(watcher, "chat/+")).isZero();
            MqttTestClient granted = secured.client("will", "alice", "secret");
            granted.blocking()
                    .connectWith()
                    .willPublish()
                    .topic("chat/alice")
                    .payload("gone".getBytes(StandardCharsets.UTF_8))
                    .applyWillPublish()
                    .send();
            granted.blocking()
                    .disconnectWith()
                    .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                    .send();
            await().untilAsserted(() -> assertThat(watcher.received().stream().map(MqttPackets::payload))
                    .contains("gone"));
        }
    }

    @Test
    @OwnStack("changes the security file")
    void shouldReloadTheSecurityFile() {
        // Each text has a new hash, and an invalid version would revoke the earlier one.
        String first = secured.text();
        secured.apply(first);
        try (MqttTestClient alice = secured.connected("f1", "alice");
                MqttTestClient bob = secured.connected("f2", "bob");
                MqttTestClient watcher = secured.connected("f3", "watcher")) {
            assertThat(suback(watcher, "chat/+")).isZero();

            double refused = secured.reloads("refused");
            secured.replace(first.replace("roles: [all]}", "roles: [everything]}"));
            await().until(() -> secured.reloads("refused") > refused);
            await("the changed user is refused")
                    .until(() -> secured.client("f5", "root", "secret").tryConnect() == 0x87);
            assertThat(secured.client("f6", "works", "secret").tryConnect())
                    .as("the last valid version stays in effect for the others")
                    .isZero();
            assertThat(alice.isConnected()).isTrue();

            String hashOfNow = first.replaceAll("(?m)^  bob:.*\n", "").replace("topics: chat/+", "topics: chat/x");
            secured.replace(hashOfNow);
            assertThat(disconnect(bob)).isEqualTo(0x87);
            assertThat(disconnect(watcher)).isIn(0x87, 0x98);
            assertThat(secured.client("f2", "bob", "secret").tryConnect()).isEqualTo(0x86);
            MqttTestClient again = secured.client("f4", "watcher", "secret");
            assertThat(suback(again.connect(), "chat/+")).isEqualTo(0x87);
            assertThat(suback(again, "chat/x")).isZero();
            again.close();
        }
    }

    @Test
    void shouldServeMosquittoByTlsAndToken() throws Exception {
        String token = secured.issuer.token("dora", Instant.now().plusSeconds(60), "driver");
        Path certificate = new TestKeys(secured.directory).pem(secured.server);
        List<String> ours = List.of(
                "mosquitto_pub",
                "-V",
                "5",
                "-h",
                "localhost",
                "-p",
                String.valueOf(secured.port(MqttListener.TLS)),
                "--cafile",
                certificate.toString(),
                "-q",
                "1",
                "-m",
                "hello",
                "-u",
                "dora");
        try (MqttTestClient watcher = secured.connected("w3", "watcher")) {
            assertThat(suback(watcher, "chat/+")).isZero();
            assertThat(run(ours, "-P", token, "-t", "chat/dora")).isEmpty();
            assertThat(run(ours, "-P", token, "-t", "chat/alice")).contains("ot authorized");
            assertThat(run(ours, "-P", token + "x", "-t", "chat/dora")).contains("assword");
            await().untilAsserted(() -> assertThat(watcher.received().stream().map(MqttPackets::payload))
                    .containsExactly("hello"));
        }
    }

    private static String run(List<String> command, String... more) {
        return Command.run(Stream.concat(command.stream(), Stream.of(more)).toList())
                .output();
    }
}
