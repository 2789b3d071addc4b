package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.bridge.Edge;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests geofences and neighborhoods that follow a moving entity, and who may use them. The test writes the Kafka topic
 * {@code state} itself, in place of a tracker. Entities and positions stay in the shared stack, so each test has its
 * own vehicles, gates, longitudes and topic names.
 */
class MovingReferenceIT {

    private static final String END = "end";
    /** A topic name for each way to follow a vehicle. */
    private static final List<String> FORMS = List.of("around", "near", "named-around", "named-near");

    /** A stack with a console, and a producer that takes the place of a tracker. */
    private static final class WithoutTracker extends Cluster {

        final EmbeddedStack stack;
        final URI console;
        final KafkaProducer<byte[], byte[]> tracker;

        WithoutTracker(Path directory) throws Exception {
            super(directory, 2);
            try {
                stack = startServedStack(List.of(), secure(security("reader, state")), "security.reload=100ms")
                        .stack();
                console = stack.startConsole(meters).url();
                tracker = add(new KafkaProducer<>(kafka.producer("tracker")));
                ApiClient root = new ApiClient(console, "Authorization", HttpAuthenticator.basic("root", "secret"));
                await().untilAsserted(() -> assertThat(
                                root.expect(200, "GET", "edges", "").findValuesAsText("state"))
                        .containsExactly("ready"));
            } catch (Exception e) {
                close();
                throw e;
            }
        }
    }

    @RegisterExtension
    static final SharedStack<WithoutTracker> STACK = SharedStack.of(WithoutTracker::new);

    private WithoutTracker cluster;
    private MqttTestClient publisher;
    private int clients;
    private int markers;

    @BeforeEach
    void connectPublisher() {
        cluster = STACK.get();
        publisher = client("root").connect();
    }

    private static String security(String rolesOfLeaver) {
        return """
                users:
                  root: {password: '%1$s', roles: [reader, state, world, admin]}
                  dispatcher: {password: '%1$s', roles: [reader, state]}
                  surveyor: {password: '%1$s', roles: [reader, world]}
                  auditor: {password: '%1$s', roles: [world, admin]}
                  guest: {password: '%1$s', roles: [reader]}
                  partner: {password: '%1$s', roles: [partner]}
                  leaver: {password: '%1$s', roles: [ROLES]}
                neighborhoods:
                  granted: GRANTED
                roles:
                  reader: {subscribe: [{topics: '#', geofences: true}]}
                  partner: {subscribe: [{topics: '#', within: {neighborhoods: [granted]}, geofences: true}]}
                  state: {permissions: [read-state]}
                  world: {permissions: [read-world]}
                  admin: {permissions: [write-world, administer], publish: [{topics: '#', about: anything}]}
                """.replace("ROLES", rolesOfLeaver)
                .replace("GRANTED", gatesNear("bus/3").replace('\n', ' '));
    }

    @Test
    void shouldSendTheRetainedMessagesThatAFollowedEntityApproaches() throws Exception {
        String topic = cluster.name("works");
        for (int lon : List.of(1, 30)) {
            publisher
                    .blocking()
                    .publish(MqttPackets.message(
                                    topic,
                                    AT_LEAST_ONCE,
                                    "at " + lon,
                                    "entity",
                                    "works/" + lon,
                                    "location",
                                    "POINT (" + lon + " 0)")
                            .extend()
                            .retain(true)
                            .build());
        }
        MqttTestClient subscriber = client("dispatcher").connect();
        subscriber.subscribe(topic, AT_LEAST_ONCE, "geofence", "AROUND (van/30, 500)");

        report("van/30", 1.004, Duration.ZERO);
        assertThat(next(subscriber)).isEqualTo("at 1");
        report("van/30", 30, Duration.ZERO);
        assertThat(next(subscriber)).isEqualTo("at 30");
        report("van/30", 1, Duration.ZERO);
        assertThat(next(subscriber)).isEqualTo("at 1");
        assertNothingReceived(subscriber, "works/1");
    }

    @Test
    void shouldFollowAnEntityWithAGeofenceWhileItsPositionIsRecent() throws Exception {
        String around = "AROUND (van/1, 500)";
        MqttTestClient subscriber = client("dispatcher").connect();
        Ack ack = subscribe(subscriber, "one", "geofence", around);
        assertThat(ack.code()).isEqualTo(1);
        assertThat(ack.reason()).startsWith("entity 'van/1' has no recent position");
        assertThat(explain("root", "one", "'location':'POINT (1 0)'")).endsWith(ack.reason());
        MqttTestClient member = client("dispatcher").connect();
        member.subscribe("$share/g/one", AT_LEAST_ONCE, "geofence", around);
        MqttTestClient events = client("dispatcher").connect();
        events.subscribe("one", AT_LEAST_ONCE, "geofence", around, "detect", "enter,exit", "max-speed", "off");
        MqttTestClient statuses = client("dispatcher").connect();
        statuses.subscribe("none", AT_LEAST_ONCE, "geofence", around);
        statuses.subscribe("$hereabouts/neighborhoods/#", AT_LEAST_ONCE);
        assertThat(next(statuses)).contains(ack.reason()).doesNotContain("worldVersion");
        publish("one", "car/1", 1, "too early");
        assertNothingReceived(subscriber, "car/1");

        report("van/1", 1, Duration.ZERO);
        assertThat(next(statuses)).doesNotContain("warning");
        awaitDelivery(subscriber, "one", "car/1", 1.004);
        publish("one", "van/1", 1, "itself");
        assertThat(next(subscriber)).isEqualTo("itself");
        publish("one", "car/1", 1.005, "557 m away");
        assertNothingReceived(subscriber, "car/1");
        assertThat(subscribe(subscriber, "other", "geofence", around).reason()).isEmpty();
        await().until(() -> member.payloads().contains("itself"));
        await().until(() -> events.payloads().contains("557 m away"));
        assertThat(events.received())
                .map(each -> MqttPackets.propertyValue(each, "detect"))
                .containsExactly("enter around(van/1,500)", "exit around(van/1,500)");

        // The new position is in another region, and becomes too old by itself.
        report("van/1", 21, Duration.ZERO);
        awaitDelivery(subscriber, "one", "car/1", 21);
        report("van/1", 21, Duration.ofSeconds(299));
        assertThat(next(statuses)).contains(ack.reason());
        publish("one", "car/1", 21, "too late");
        assertNothingReceived(subscriber, "car/1");
    }

    @Test
    void shouldFollowAMovingReferenceInNeighborhoodsAndMovingStages() throws Exception {
        put("bus/2", "null");
        put("gate/2", point(2));
        put("gate/22", point(22));
        MqttTestClient subscriber = client("root").connect();
        assertThat(subscribe(subscriber, "two", "neighborhood", gatesNear("bus/2"))
                        .reason())
                .startsWith("entity 'bus/2' has no recent position");
        assertThat(explain("root", "two", "'entity':'gate/2'")).endsWith("no recent position is known");

        report("bus/2", 2.001, Duration.ZERO);
        awaitDelivery(subscriber, "two", "gate/2", 0);
        assertThat(explain("root", "two", "'entity':'gate/22'")).contains("km from the reference of stage 0 (bus/2)");
        JsonNode preview = as("root").expect(200, "POST", "resolve", gatesNear("bus/2"));
        assertThat(preview.at("/stages/0/features").findValuesAsText("id")).containsExactly("gate/2");
        assertThat(preview.at("/stages/0/references/0/geometry/coordinates/0").asDouble())
                .isEqualTo(2.001);
        assertThat(as("dispatcher")
                        .expect(
                                200,
                                "GET",
                                "state?within=" + URLEncoder.encode("AROUND (bus/2, 9)", StandardCharsets.UTF_8),
                                "")
                        .path("warnings")
                        .toString())
                .doesNotContain("bus/2");

        MqttTestClient staged = client("dispatcher").connect();
        staged.subscribe(
                "two",
                AT_LEAST_ONCE,
                "neighborhood",
                gatesNear("bus/2").replace("\"categories\": [\"gate\"]", "\"moving\": true"));
        report("bus/2", 22, Duration.ZERO);
        awaitDelivery(subscriber, "two", "gate/22", 0);
        awaitDelivery(staged, "two", "car/2", 22.001);
        assertThat(subscribe(staged, "$share/g/two", "neighborhood", gatesNear("bus/2"))
                        .reason())
                .contains("a shared subscription can follow an entity only with the geofence AROUND");
    }

    @Test
    @OwnStack("adds an edge and changes the rules")
    void shouldStillFollowAVehicleInASessionThatAnotherEdgeHasRestored() throws Exception {
        followAndDisconnect(cluster.stack.mqttPort(), 7);
        resumeAtNewEdge("other", 7);
    }

    @Test
    @Tag("slow")
    @OwnStack("restarts an edge and changes the rules")
    void shouldStillFollowAVehicleAfterARestartOfTheEdge() throws Exception {
        try (Edge edge = launchEdge("restarted")) {
            followAndDisconnect(edge.port(), 8);
        }
        resumeAtNewEdge("restarted", 8);
    }

    /** Begins a session that follows the bus with this number in each of the four {@link #FORMS}. */
    private void followAndDisconnect(int edgePort, int number) throws Exception {
        String bus = "bus/" + number;
        String around = "AROUND (" + bus + ", 500)";
        put(bus, "null");
        put("gate/" + number, point(number));
        put("gate/" + (number + 20), point(number + 20));
        report(bus, number, Duration.ZERO);
        cluster.applyRules("subscriptions: {escort: {geofence: '%s'}, gates: {neighborhood: %s}}"
                .formatted(around, gatesNear(bus).replace('\n', ' ')));
        MqttTestClient client = persistent(edgePort).startSession(600);
        client.subscribe("around", AT_LEAST_ONCE, "geofence", around);
        client.subscribe("near", AT_LEAST_ONCE, "neighborhood", gatesNear(bus));
        client.subscribe("hereabouts/in/escort/named-around", AT_LEAST_ONCE);
        client.subscribe("hereabouts/in/gates/named-near", AT_LEAST_ONCE);
        awaitDeliveryInEachForm(client, number);
        client.disconnect();
    }

    /** Asserts that the session gets the messages that it has missed near the bus, and then follows the bus. */
    private void resumeAtNewEdge(String id, int number) throws Exception {
        int far = number + 20;
        for (String topic : FORMS) {
            publish(topic, "gate/" + far, far, "too far");
            publish(topic, "gate/" + number, number, topic);
        }
        try (Edge edge = launchEdge(id)) {
            MqttTestClient client = persistent(edge.port());
            assertThat(client.resumeSession(600)).isTrue();
            await().until(() -> client.payloads().containsAll(FORMS));
            assertThat(client.payloads()).doesNotContain("too far");

            report("bus/" + number, far, Duration.ZERO);
            awaitDeliveryInEachForm(client, far);
            client.endSession();
        }
    }

    private void awaitDeliveryInEachForm(MqttTestClient client, int gate) {
        await().until(() -> {
            FORMS.forEach(topic -> publish(topic, "gate/" + gate, gate, topic + gate));
            return FORMS.stream().allMatch(topic -> client.payloads().contains(topic + gate));
        });
    }

    private Edge launchEdge(String id) throws Exception {
        return Edge.launch(cluster.stack.wiring().edge(EdgeId.of(id)), new SimpleMeterRegistry());
    }

    private MqttTestClient persistent(int edgePort) {
        return cluster.add(MqttTestClient.builder(edgePort, "persistent")
                .credentials("dispatcher", "secret")
                .build());
    }

    @Test
    void shouldRevealNoPositionWithoutReadStateOrAGrantThatNamesTheNeighborhood() throws Exception {
        put("bus/3", "null");
        put("gate/3", point(3));
        report("bus/3", 3, Duration.ZERO);
        MqttTestClient partner = client("partner").connect();
        partner.subscribe("three", AT_LEAST_ONCE, "neighborhood", gatesNear("bus/3"));
        awaitDelivery(partner, "three", "gate/3", 0);
        assertThat(subscribe(partner, "t", "neighborhood", gatesNear("bus/3"), "geofence", "AROUND (bus/9, 5)")
                        .code())
                .isEqualTo(0x87);

        MqttTestClient guest = client("guest").connect();
        assertThat(subscribe(guest, "three", "neighborhood", gatesNear("bus/3")))
                .isEqualTo(subscribe(guest, "three", "neighborhood", gatesNear("absent")))
                .returns(0x83, Ack::code);
        assertThat(subscribe(guest, "three", "geofence", "AROUND (bus/3, 5)"))
                .isEqualTo(subscribe(guest, "three", "geofence", "AROUND (absent, 5)"))
                .returns(0x87, Ack::code);
        assertThat(subscribe(guest, "three", "neighborhood", MovingReferences.mark(gatesNear("bus/3")))
                        .reason())
                .contains("positions");

        Ack ofSurveyor = subscribe(client("surveyor").connect(), "three", "neighborhood", gatesNear("bus/3"));
        assertThat(ofSurveyor.code()).isEqualTo(0x87);
        assertThat(ofSurveyor.reason())
                .startsWith("$.stages[0].references: entity")
                .contains("needs read-state");
        as("surveyor").expect(403, "POST", "resolve", gatesNear("bus/3"));
        assertThat(as("surveyor")
                        .expect(200, "POST", "constraint", "{'properties':{'geofence':'AROUND (bus/3, 5)'}}")
                        .path("area")
                        .isNull())
                .isTrue();
    }

    @Test
    void shouldExplainNothingThatDependsOnAPositionWithoutReadState() throws Exception {
        put("bus/6", "null");
        put("gate/6", point(6));
        report("bus/6", 6, Duration.ZERO);
        MqttTestClient subscriber = client("dispatcher").connect();
        subscriber.subscribe("gates", AT_LEAST_ONCE, "neighborhood", gatesNear("bus/6"));
        subscriber.subscribe("cars", AT_LEAST_ONCE, "geofence", "AROUND (bus/6, 500)");

        assertThat(explain("auditor", "gates", "'entity':'gate/6'")).endsWith("needs the permission read-state");
        assertThat(explain("auditor", "cars", "'location':'POINT (6 0)'")).endsWith("needs the permission read-state");
    }

    @Test
    void shouldFollowAReferenceThatLosesItsGeometryOnlyForThoseWhoMayReadTheState() throws Exception {
        put("bus/4", point(24));
        put("gate/4", point(4));
        report("bus/4", 4, Duration.ZERO);
        MqttTestClient dispatcher = client("dispatcher").connect();
        MqttTestClient surveyor = client("surveyor").connect();
        for (MqttTestClient each : List.of(dispatcher, surveyor)) {
            each.subscribe("four", AT_LEAST_ONCE, "neighborhood", gatesNear("bus/4"));
        }

        put("bus/4", "null");

        awaitDelivery(dispatcher, "four", "gate/4", 0);
        assertNothingReceived(surveyor, "gate/4");
        surveyor.subscribe("$hereabouts/neighborhoods/#", AT_LEAST_ONCE);
        assertThat(next(surveyor))
                .contains("\"state\":\"incomplete\",\"entities\":0")
                .contains("\"warning\":\"entity 'bus/4' has no geometry");
    }

    @Test
    @OwnStack("changes the security file")
    void shouldEndTheSubscriptionsThatFollowAnEntityWhenReadStateIsWithdrawn() throws Exception {
        put("bus/5", "null");
        put("gate/5", point(5));
        MqttTestClient unaffected = client("leaver").connect();
        unaffected.subscribe("five", AT_LEAST_ONCE, "neighborhood", gatesNear("gate/5"));
        MqttTestClient offline = client("leaver").startSession(600);
        offline.subscribe("five", AT_LEAST_ONCE, "neighborhood", gatesNear("bus/5"));
        report("bus/5", 5, Duration.ZERO);
        awaitDelivery(offline, "five", "gate/5", 5);
        offline.disconnect();
        publish("five", "gate/5", 5, "queued");
        MqttTestClient connected = client("leaver").connect();
        connected.subscribe("five", AT_LEAST_ONCE, "geofence", "AROUND (bus/5, 500)");

        cluster.secure(security("reader"));

        assertThat(connected.awaitDisconnect().getReasonString().orElseThrow().toString())
                .contains("read-state");
        assertThat(offline.resumeSession(600)).isTrue();
        publish("five", "gate/5", 5, "live");
        assertNothingReceived(offline, "gate/5");
        assertNothingReceived(unaffected, "gate/5");
    }

    private static String gatesNear(String reference) {
        return """
                {"stages": [{"references": ["%s"], "categories": ["gate"],
                             "where": {"relation": "dwithin", "distance": 200}}]}""".formatted(reference);
    }

    private static String point(double lon) {
        return "{'type':'Point','coordinates':[" + lon + ",0]}";
    }

    private void put(String id, String geometry) throws Exception {
        String category = id.substring(0, id.indexOf('/'));
        as("root")
                .expect(
                        200,
                        "PUT",
                        "entities/" + id.replace("/", "%2F"),
                        "{'type':'Feature','categories':['" + category + "'],'geometry':" + geometry + "}");
    }

    /** Writes the state of an entity that was on the equator some time ago. */
    private void report(String entity, double lon, Duration age) throws Exception {
        long now = System.currentTimeMillis();
        EntityState state = EntityState.newBuilder()
                .setLastHeard(now)
                .setFix(new StateFix(lon, 0.0, 0f, now - age.toMillis()))
                .setPayloads(List.of())
                .setGeofences(List.of())
                .setSilent(List.of())
                .build();
        cluster.tracker
                .send(new ProducerRecord<>(
                        cluster.topics.state(), entity.getBytes(StandardCharsets.UTF_8), Framing.encode(state)))
                .get();
    }

    private void publish(String topic, String entity, double lon, String payload) {
        publisher.publish(topic, AT_LEAST_ONCE, payload, "entity", entity, "location", "POINT (" + lon + " 0)");
    }

    /** Publishes until the subscriber receives such a message, and then discards what it has received. */
    private void awaitDelivery(MqttTestClient subscriber, String topic, String entity, double lon) {
        String payload = entity + " at " + lon;
        await().until(() -> {
            publish(topic, entity, lon, payload);
            return subscriber.payloads().contains(payload);
        });
        publish(topic, entity, lon, END);
        await().until(() -> subscriber.payloads().contains(END));
        subscriber.received().clear();
    }

    /** Asserts that the subscriber has received nothing, once all earlier messages about the entity have arrived. */
    private void assertNothingReceived(MqttTestClient subscriber, String entity) throws InterruptedException {
        String topic = cluster.name(END + "/" + ++markers);
        subscriber.subscribe(topic, AT_LEAST_ONCE);
        publish(topic, entity, 0, END);
        assertThat(next(subscriber)).isEqualTo(END);
    }

    private static String next(MqttTestClient client) throws InterruptedException {
        return MqttPackets.payload(
                Objects.requireNonNull(client.received().poll(30, TimeUnit.SECONDS), "nothing came"));
    }

    private static Ack subscribe(MqttTestClient client, String filter, String... properties) {
        return client.async()
                .subscribe(MqttPackets.subscription(filter, AT_LEAST_ONCE, properties))
                .handle((granted, e) -> e == null
                        ? new Ack(
                                1,
                                granted.getReasonString().map(Object::toString).orElse(""))
                        : Ack.of(e))
                .join();
    }

    /** Returns the reason of the verdict for a message to the client that was created last. */
    private String explain(String user, String topic, String message) throws Exception {
        return as(user).expect(
                        200,
                        "POST",
                        "explain",
                        "{'client':'%s','topic':'%s',%s}".formatted(cluster.name("c" + clients), topic, message))
                .at("/verdict/reason")
                .asText();
    }

    private MqttTestClient client(String user) {
        return cluster.add(MqttTestClient.builder(cluster.stack.mqttPort(), cluster.name("c" + ++clients))
                .credentials(user, "secret")
                .build());
    }

    private ApiClient as(String user) throws IOException {
        return new ApiClient(cluster.console, "Authorization", HttpAuthenticator.basic(user, "secret"));
    }
}
