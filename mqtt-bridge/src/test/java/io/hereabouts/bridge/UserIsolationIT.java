package io.hereabouts.bridge;

import static io.hereabouts.testkit.mqtt.MqttPackets.message;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.services.Tokens;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what a user can take from other users, learn about the world model, and keep after a revocation. */
class UserIsolationIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final String OWN_CHAT = "- {topics: 'chat/${username}'}";
    private static final String AROUND_PARIS = "CIRCLE (2.35 48.85, 500)";
    private static final String GOLD = """
            {"stages": [{"categories": ["parking"], "filter": "properties.tier == 'gold'"}]}""";
    private static final String MORE_ROLES = """
              reader: {subscribe: [{topics: '#', geofences: true}]}
              surveyor: {permissions: [read-world]}
              relay: {relays: true}
              plain: {subscribe: [{topics: '#', within: plain}]}
              billing: {subscribe: [{topics: trips/#, groups: [billing, 'of-${username}']}]}
              customer: {subscribe: [{topics: parking/#, within: {neighborhoods: [gold]}}]}
            """;

    /** A stack whose security file also has {@link #MORE_ROLES} and {@link #GOLD}, and admits anonymous readers. */
    static final class MoreRoles extends SecuredStack {

        final String initialText = "anonymous: {roles: [reader]}\n"
                + text().replace("  zone-17: ", "  gold: " + GOLD + "\n  zone-17: ")
                + MORE_ROLES;

        MoreRoles(Path directory) {
            super(directory);
            try {
                apply(initialText);
            } catch (RuntimeException e) {
                close();
                throw e;
            }
        }
    }

    @RegisterExtension
    static final SharedStack<MoreRoles> STACK = SharedStack.of(MoreRoles::new);

    private MoreRoles secured;

    private String file;

    @BeforeEach
    void start() {
        secured = STACK.get();
        file = secured.initialText;
    }

    @Test
    @OwnStack("adds an edge")
    void shouldLeaveRetainedMemoryToOtherUsersOnEveryEdge() {
        MqttTestClient alice = secured.client(secured.edge, "filler", "alice").connect();
        MqttTestClient testator = connectWithWill(
                secured.client(secured.edge, "testator", "alice"),
                retained("alice", "will").extend().payload(new byte[20_000]).build(),
                0);
        List<Ack> answers = IntStream.range(0, 67)
                .mapToObj(i -> alice.publishAsync(retained("alice", "m" + i)).join())
                .toList();
        assertThat(answers).filteredOn(Ack.SUCCESS::equals).hasSizeBetween(50, 60);
        assertThat(answers.get(66).reason()).contains("the user's share of edge.retained-bytes");

        Edge later = secured.another("later");
        MqttTestClient bob = secured.client(later, "modest", "bob").connect();
        assertThat(bob.publishAsync(retained("bob", "m")).join()).isEqualTo(Ack.SUCCESS);
        MqttTestClient again = secured.client(later, "f", "alice").connect();
        assertThat(again.publishAsync(retained("alice", "more")).join().code()).isEqualTo(0x97);
        assertThat(again.publishAsync(retained("alice", "m0")).join()).isEqualTo(Ack.SUCCESS);
        MqttTestClient reader = withRoles("late-reader", "reader").connect();
        reader.subscribe("traffic/bob/m", QOS_1);
        await().until(() -> reader.received().size() == 1);

        double refused = secured.refused("publish", "retained_full");
        loseConnection(testator);
        await("the will is not retained").until(() -> secured.refused("publish", "retained_full") > refused);
    }

    /** A null user stands for the anonymous clients, which all count as one user. */
    @ParameterizedTest
    @CsvSource({"alice, secret", ","})
    @OwnStack("adds an edge")
    void shouldLeaveConnectionsToOtherUsers(@Nullable String user, @Nullable String password) {
        Edge small = secured.another(
                "small",
                edge -> edge.listen(
                        new Listeners("localhost", Map.of(MqttListener.TCP, 0), "/mqtt", Optional.empty(), 15, false)));
        IntFunction<Integer> connect = i -> secured.add(MqttTestClient.builder(small.port(), "many-" + i)
                        .credentials(user, password)
                        .build())
                .tryConnect();
        List<Integer> codes = IntStream.range(0, 15).mapToObj(connect).toList();
        assertThat(codes).endsWith(0, 0x97, 0x97, 0x97);
        assertThat(connect.apply(0)).as("a reconnect").isZero();

        MqttTestClient bob = secured.client(small, "one", "bob").connect();
        bob.subscribe("chat/bob", QOS_1);
        bob.publish("chat/bob", QOS_1, "served");
        await().until(() -> bob.payloads().contains("served"));
    }

    @ParameterizedTest
    @CsvSource({"reader, false", "reader surveyor, true", "watcher, true"})
    void shouldCountEntitiesOnlyWithReadWorldOrForANamedNeighborhood(String roles, boolean counts) {
        MqttTestClient client = withRoles("counter", roles.split(" ")).connect();
        Mqtt5SubAck suback = client.subscribe("traffic/x", QOS_1, "neighborhood", SecuredStack.ZONE);
        client.subscribe("$hereabouts/neighborhoods/#", QOS_1);

        assertThat(suback.getUserProperties().asList()).hasSize(counts ? 1 : 0);
        await().until(() -> !client.received().isEmpty());
        assertThat(client.payloads())
                .allMatch(status -> status.contains("resolved") && status.contains("entities") == counts);
    }

    @Test
    void shouldGiveTheResolversReasonsOnlyWithReadWorld() {
        String probe = EdgeStack.descriptor("zone/probe");
        secured.pipeline.refusals.put(
                EdgeStack.neighborhood(probe), new ScriptedPipeline.Refusal(0x97, "has 1234567 entities"));
        MqttTestClient reader = withRoles("prober", "reader", "watcher").connect();
        MqttTestClient surveyor = withRoles("surveyor", "reader", "surveyor").connect();

        assertThat(subscribe(surveyor, "t", "neighborhood", probe).reason()).contains("1234567");
        assertThat(subscribe(reader, "t", "neighborhood", probe).reason())
                .contains("read-world")
                .doesNotContain("1234567");
        assertThat(subscribe(surveyor, "t", "geofence", "ENTITY (road/1)").reason())
                .contains("not an area");
        assertThat(subscribe(reader, "t", "geofence", "ENTITY (road/1)").reason())
                .contains("read-world")
                .doesNotContain("area");
    }

    @ParameterizedTest
    @CsvSource({"relay reader, 0x87", "relay reader surveyor, 0", "relay watcher, 0"})
    void shouldGiveMembersOnlyToAFieldEdgeThatMayInspectTheNeighborhood(String roles, int code) {
        MqttTestClient relay = withRoles("$field/ship", roles.split(" ")).connect();
        assertThat(subscribe(relay, "$hereabouts/access", "neighborhood", SecuredStack.ZONE)
                        .code())
                .isEqualTo(code);
    }

    @ParameterizedTest
    @CsvSource({"reader, 0x87", "watcher, 0x87", "reader surveyor, 0", "customer, 0"})
    void shouldGrantAStageFilterOnlyWithReadWorldOrForANamedNeighborhood(String roles, int code) {
        MqttTestClient client = withRoles("filterer", roles.split(" ")).connect();

        assertThat(subscribe(client, "parking/x", "neighborhood", GOLD).code()).isEqualTo(code);
    }

    @Test
    @OwnStack("changes the security file")
    void shouldRemoveASubscriptionWithAStageFilterWhenReadWorldIsRevoked() {
        MqttTestClient filtering = withRoles("filtering", "reader", "surveyor").connect();
        MqttTestClient other = withRoles("not-filtering", "reader", "surveyor").connect();
        filtering.subscribe("t", QOS_1, "neighborhood", GOLD);
        other.subscribe("t", QOS_1, "neighborhood", SecuredStack.ZONE);
        MqttTestClient offline = withRoles("away", "reader", "surveyor").startSession(600);
        offline.subscribe("t", QOS_1, "neighborhood", GOLD);
        offline.disconnect();

        secured.apply(file.replace("[read-world]", "[write-world]"));

        assertThat(withRoles("away", "reader", "surveyor").resumeSession(0)).isTrue();
        await().until(() -> secured.edge.subscriptions("away").isEmpty());
        assertThat(filtering.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x98);
        assertThat(subscribe(other, "t", "neighborhood", GOLD).reason()).contains("filter needs read-world");
    }

    @Test
    void shouldGrantOnlyPlainSubscriptions() {
        MqttTestClient client = withRoles("plain", "plain").connect();
        assertThat(subscribe(client, "t")).isEqualTo(Ack.SUCCESS);
        assertThat(subscribe(client, "t", "neighborhood", SecuredStack.ZONE).code())
                .isEqualTo(0x87);
        assertThat(subscribe(client, "t", "geofence", "AROUND (5)").code()).isEqualTo(0x87);
    }

    @Test
    void shouldGrantAGeofenceOnlyWhereTheGrantSaysSo() {
        MqttTestClient root = secured.client(secured.edge, "unfenced", "root").connect();
        MqttTestClient reader = withRoles("fenced", "reader").connect();

        assertThat(subscribe(root, "t", "geofence", AROUND_PARIS).code()).isEqualTo(0x87);
        assertThat(subscribe(reader, "t", "geofence", AROUND_PARIS)).isEqualTo(Ack.SUCCESS);
    }

    @Test
    void shouldBelieveAnyLocationUnlessTheUserIsPinned() {
        MqttTestClient pinned = secured.client(secured.edge, "pinned", "sign").connect();
        MqttTestClient free = secured.client(secured.edge, "free", "root").connect();
        pinned.subscribe(secured.name("alerts"), QOS_1);
        free.subscribe(secured.name("alerts"), QOS_1);
        Mqtt5Publish move = message("hereabouts/location", QOS_1, "POINT (8.66 50.11)");
        Mqtt5Publish fix = message("t", QOS_1, "", "entity", secured.name("car"), "location", "POINT (8.66 50.11)");

        for (Mqtt5Publish report : List.of(move, fix)) {
            assertThat(pinned.publishAsync(report).join().code()).isEqualTo(0x87);
            assertThat(free.publishAsync(report).join()).isEqualTo(Ack.SUCCESS);
        }

        free.publish(secured.name("alerts"), QOS_1, "for Frankfurt", "geofence", "CIRCLE (8.66 50.11, 500)");
        free.publish(secured.name("alerts"), QOS_1, "for Paris", "geofence", AROUND_PARIS);
        await().untilAsserted(() -> assertThat(free.payloads()).containsExactly("for Frankfurt"));
        await().untilAsserted(() -> assertThat(pinned.payloads()).containsExactly("for Paris"));
    }

    @Test
    void shouldRevealNothingToAClientThatMovesWithoutAGrantForGeofencesOrIsPinned() {
        String frankfurt = "POINT (8.66 50.11)";
        MqttTestClient unfenced =
                secured.client(secured.edge, "unfenced-mover", "root").connect();
        MqttTestClient pinned =
                secured.client(secured.edge, "pinned-mover", "sign").connect();
        unfenced.blocking()
                .publish(message(
                                secured.name("places"),
                                QOS_1,
                                "located",
                                "entity",
                                secured.name("car"),
                                "location",
                                frankfurt)
                        .extend()
                        .retain(true)
                        .build());
        unfenced.blocking()
                .publish(message(secured.name("alerts"), QOS_1, "for Frankfurt", "geofence", "CIRCLE (8.66 50.11, 500)")
                        .extend()
                        .retain(true)
                        .build());
        assertThat(subscribe(unfenced, secured.name("places"), "geofence", "AROUND (500)")
                        .code())
                .isEqualTo(0x87);
        unfenced.subscribe(secured.name("places"), QOS_1);
        pinned.subscribe(secured.name("alerts"), QOS_1);
        await().until(() -> unfenced.payloads().contains("located"));

        for (String place : List.of(frankfurt, "POINT (0 1)", frankfurt)) {
            unfenced.publish("hereabouts/location", QOS_1, place);
            assertThat(pinned.publishAsync(message("hereabouts/location", QOS_1, place))
                            .join()
                            .code())
                    .isEqualTo(0x87);
        }

        List.of(secured.name("places"), secured.name("alerts")).forEach(topic -> unfenced.publish(topic, QOS_1, "end"));
        await().untilAsserted(() -> assertThat(unfenced.payloads()).containsExactly("located", "end"));
        await().untilAsserted(() -> assertThat(pinned.payloads()).containsExactly("end"));
    }

    @Test
    @OwnStack("changes the security file")
    void shouldKeepOtherReadersOutOfAReservedGroup() {
        MqttTestClient member = withRoles("member", "billing").connect();
        MqttTestClient thief = withRoles("thief", "reader").connect();
        String digest = Constraint.of(
                        null, NeighborhoodId.EVERYWHERE, "", null, ContentFilter.compile("topic != ''"), null)
                .id()
                .value();
        for (String name : List.of("billing", "of-member", "billing~" + digest)) {
            assertThat(subscribe(member, "$share/" + name + "/trips/#")).isEqualTo(Ack.SUCCESS);
            assertThat(subscribe(thief, "$share/" + name + "/trips/#").code())
                    .as(name)
                    .isEqualTo(0x87);
        }
        assertThat(subscribe(member, "$share/of-another/trips/#").code()).isEqualTo(0x87);

        member.subscribe("$share/open/trips/#", QOS_1);
        thief.subscribe("$share/open/trips/#", QOS_1);
        secured.apply(file.replace("[billing,", "[billing, open,"));
        assertThat(thief.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x98);
        secured.client(secured.edge, "taxi", "root").connect().publish("trips/1", QOS_1, "fare");
        await("one copy for each group").until(() -> member.received().size() == 4);
    }

    @Test
    @OwnStack("changes the security file")
    void shouldPublishOnlyTheWillsThatAreStillGrantedAndEndRevokedOfflineSessions() {
        MqttTestClient reader = willReader();
        MqttTestClient online = connectWithWill(
                secured.client(secured.edge, "online", "alice"), message("chat/alice", QOS_1, "online"), 0);
        loseConnection(connectWithWill(
                secured.client(secured.edge, "delayed", "alice"), message("chat/alice", QOS_1, "delayed"), 600));
        loseConnection(connectWithWill(secured.client(secured.edge, "removed", "bob"), willAbout("bob"), 600));
        loseConnection(connectWithWill(secured.client(secured.edge, "granted", "alice"), willAbout("alice"), 600));

        secured.apply(file.replace(OWN_CHAT, "").replace("  bob:", "  robert:"));

        loseConnection(online);
        // A Clean Start ends the session, and so makes its will due.
        List.of("delayed", "granted")
                .forEach(id -> secured.client(secured.edge, id, "alice").connect());

        await().until(() -> revokedWills() == 3 && reader.payloads().contains("alice"));
        assertThat(reader.payloads()).containsExactly("alice");
        await("the client id is free")
                .until(() -> secured.client(secured.edge, "removed", "root").tryConnect() == 0);
    }

    @Test
    @OwnStack("changes the security file")
    void shouldKeepAnOfflineSessionIfTheRemovalOfItsUserIsUndone() {
        secured.client(secured.edge, "offline", "bob").startSession(600).disconnect();
        await().until(() -> secured.claims("offline").size() == 1);

        // Three reloads take longer than the edge needs to check all sessions.
        for (int i = 0; i < 3; i++) {
            secured.apply(file.replace("  bob:", "  robert:"));
        }
        secured.apply(file);

        assertThat(secured.client(secured.edge, "offline", "bob").resumeSession(0))
                .isTrue();
    }

    @Test
    void shouldPublishADelayedPlainWillThatIsStillGranted() {
        MqttTestClient reader = willReader();
        loseConnection(connectWithWill(
                secured.client(secured.edge, "short", "alice"), message("chat/alice", QOS_1, "gone"), 1));
        await().untilAsserted(() -> assertThat(reader.payloads()).containsExactly("gone"));
        // A Clean Start ends the session, which would outlast the test.
        secured.connected("short", "alice");
    }

    @Test
    @OwnStack("changes the security file")
    void shouldAuthorizeTheWillsOfAStoppedEdgeAgainBeforePublishingThem() {
        MqttTestClient reader = willReader();
        List<String> users = List.of("bob", "alice");
        try (Edge first = secured.another("first")) {
            for (String user : users) {
                loseConnection(connectWithWill(secured.client(first, "left-" + user, user), willAbout(user), 600));
            }
        }
        secured.apply(file.replaceFirst("(  bob:.*)driver", "$1watcher"));

        // A Clean Start ends the session, and so makes its will due.
        users.forEach(user -> secured.client(secured.edge, "left-" + user, user).connect());

        await().until(() -> revokedWills() > 0 && !reader.received().isEmpty());
        assertThat(reader.payloads()).containsExactly("alice");
    }

    @Test
    @OwnStack("changes the security file")
    void shouldDisconnectAClientWhoseKeyIsRemovedAndKeepItsSession() throws IOException {
        MqttTestClient client = withRoles("rotated", "reader").startSession(600);
        Tokens next = new Tokens();
        Files.writeString(secured.directory.resolve("next.json"), next.keySet());

        secured.apply(file.replace("keys.json", "next.json"));

        assertThat(client.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x87);
        String token = next.token("rotated", Instant.now().plusSeconds(600), "reader");
        assertThat(secured.client("rotated", null, token).resumeSession(0)).isTrue();
    }

    private double revokedWills() {
        return secured.count("hereabouts.edge.wills", "outcome", "revoked");
    }

    /** Returns a client that authenticates by a token with these roles. Its user name is its client id. */
    private MqttTestClient withRoles(String id, String... roles) {
        return secured.client(id, null, secured.issuer.token(id, Instant.now().plusSeconds(600), roles));
    }

    private MqttTestClient willReader() {
        MqttTestClient reader = withRoles("will-reader", "reader").connect();
        reader.subscribe("chat/+", QOS_1);
        reader.subscribe("traffic/+/gone", QOS_1);
        return reader;
    }

    private static Ack subscribe(MqttTestClient client, String filter, String... properties) {
        return client.async()
                .subscribe(MqttPackets.subscription(filter, QOS_1, properties))
                .thenApply(suback -> Ack.SUCCESS)
                .exceptionally(Ack::of)
                .join();
    }

    private static Mqtt5Publish retained(String user, String name) {
        return message("traffic/" + user + "/" + name, QOS_1, "x".repeat(15_000), "entity", "vehicle/" + user)
                .extend()
                .retain(true)
                .build();
    }

    private static Mqtt5Publish willAbout(String user) {
        return message("traffic/" + user + "/gone", QOS_1, user, "entity", "vehicle/" + user);
    }

    private static MqttTestClient connectWithWill(MqttTestClient client, Mqtt5Publish will, long delaySeconds) {
        client.blocking()
                .connectWith()
                .sessionExpiryInterval(600)
                .willPublish(
                        will.asWill().extendAsWill().delayInterval(delaySeconds).build())
                .send();
        return client;
    }

    private static void loseConnection(MqttTestClient client) {
        client.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();
    }
}
