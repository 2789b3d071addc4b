package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt3.Mqtt3BlockingClient;
import com.hivemq.client.mqtt.mqtt3.Mqtt3Client;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import io.hereabouts.bridge.Edge;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Polygons;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import io.hereabouts.world.ChangeSet;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.util.GeometryFixer;

/** Tests messages with the geofence {@code ENTITY (id)}, from edge west to subscribers on edge east. */
class EntityGeofenceIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final String PARIS = "POINT (2.36 48.88)";
    private static final String FRANKFURT = "POINT (8.66 50.11)";
    private static final Geometry AROUND_PARIS = GeometryCodec.readWkt("POLYGON ((2 48, 3 48, 3 49, 2 49, 2 48))");
    private static final Geometry AROUND_FRANKFURT = GeometryCodec.readWkt("POLYGON ((8 50, 9 50, 9 51, 8 51, 8 50))");

    @RegisterExtension
    static final SharedStack<TwoEdges> STACK = SharedStack.of(TwoEdges::new);

    private TwoEdges stack;
    private MqttTestClient publisher;
    private String topic;
    private String depot;

    @BeforeEach
    void putDepot() throws Exception {
        stack = STACK.get();
        topic = stack.name("notices");
        depot = stack.name("depot");
        publisher = stack.client(stack.west.port(), "publisher");
        put(depot, AROUND_PARIS);
    }

    private void put(String id, Geometry geometry) throws Exception {
        stack.put(new PhysicalEntity(EntityId.of(id), geometry, new TreeSet<>(Set.of(Category.of("site")))));
    }

    private static String areaOf(String id) {
        return "ENTITY (" + id + ")";
    }

    /** Subscribes with MQTT 3.1.1 at a location, and returns the growing list of payloads. */
    private List<String> subscribeAt(String location) {
        Mqtt3BlockingClient van = Mqtt3Client.builder()
                .serverHost("127.0.0.1")
                .serverPort(stack.east.port())
                .buildBlocking();
        van.connect();
        stack.add((AutoCloseable) van::disconnect);
        van.publishWith()
                .topic("hereabouts/location")
                .qos(QOS_1)
                .payload(location.getBytes(UTF_8))
                .send();
        List<String> payloads = new CopyOnWriteArrayList<>();
        van.toAsync()
                .subscribeWith()
                .topicFilter(topic)
                .qos(QOS_1)
                .callback(message -> payloads.add(new String(message.getPayloadAsBytes(), UTF_8)))
                .send()
                .join();
        return payloads;
    }

    private Ack publish(MqttTestClient client, String payload, String geofence) {
        return client.publishAsync(MqttPackets.message(topic, QOS_1, payload, "geofence", geofence))
                .join();
    }

    private static void assertReceived(List<String> received, List<String> expected) {
        await().until(() -> received.contains("end"));
        assertThat(received).isEqualTo(expected);
    }

    @ParameterizedTest
    @EnumSource(MqttQos.class)
    void shouldDeliverInOrderToSubscribersInside(MqttQos qos) {
        List<String> inside = subscribeAt(PARIS);
        List<String> outside = subscribeAt(FRANKFURT);
        List<String> all = new ArrayList<>();
        List<String> unfenced = new ArrayList<>();
        List<CompletableFuture<Ack>> acks = new ArrayList<>();

        for (int i = 0; i < 20; i++) {
            String plain = i == 19 ? "end" : "plain " + i;
            acks.add(publisher.publishAsync(MqttPackets.message(topic, qos, "" + i, "geofence", areaOf(depot))));
            acks.add(publisher.publishAsync(MqttPackets.message(topic, qos, plain)));
            all.addAll(List.of("" + i, plain));
            unfenced.add(plain);
        }

        assertThat(acks).noneMatch(ack -> ack.join().refused());
        assertReceived(inside, all);
        assertReceived(outside, unfenced);
    }

    @Test
    void shouldPublishTheLastMessageOfAClientThatLeavesAtOnce() {
        List<String> inside = subscribeAt(PARIS);

        publisher.publish(topic, MqttQos.AT_MOST_ONCE, "end", "geofence", areaOf(depot));
        publisher.disconnect();

        assertReceived(inside, List.of("end"));
    }

    /** Each lookup fails after a second, and the queue of the first connection has two seconds. */
    @ParameterizedTest
    @CsvSource({"1, false, old end", "1, true, old end", "10, false, end", "10, true, end"})
    @OwnStack("stops the resolver")
    void shouldNotLetTheNextConnectionOvertakeMessagesThatWaitForAResolver(
            int lookups, boolean movesToAnotherEdge, String expected) throws Exception {
        List<String> inside = subscribeAt(PARIS);
        Edge north = stack.startEdge("north", config -> config.set("edge.publish-timeout", "2s"));
        stack.resolver.close();

        try (RawMqtt first = RawMqtt.withSession(north.port(), "office")) {
            for (int i = 0; i < lookups; i++) {
                first.send(0x30, message(RawMqtt.userProperties(1, "geofence", areaOf(depot)), "unresolved"));
            }
            first.send(0x30, message(new byte[0], "old"));
            first.send(0xE0, new byte[0]);
        }
        Edge next = movesToAnotherEdge ? stack.west : north;
        stack.add(MqttTestClient.connected(next.port(), "office")).publish(topic, MqttQos.AT_MOST_ONCE, "end");

        assertReceived(inside, List.of(expected.split(" ", -1)));
    }

    /** Returns a PUBLISH of QoS 0 without its fixed header. */
    private byte[] message(byte[] properties, String payload) {
        String header = "\0" + (char) topic.length() + topic + (char) properties.length;
        return (header + new String(properties, UTF_8) + payload).getBytes(UTF_8);
    }

    @Test
    @OwnStack("adds an edge")
    @Tag("slow")
    void shouldChargeTheAreaToTheRateLimit() throws Exception {
        put("county", GeometryCodec.readWkt(PARIS).buffer(1, 1_000));
        Path file = Files.writeString(stack.directory.resolve("security.yaml"), """
                anonymous: {roles: [office]}
                roles: {office: {publish: [{topics: ["#"]}], permissions: [read-world], bytes-per-second: 80000}}
                """);
        Edge north = stack.startEdge("north", config -> config.set("security.file", file));
        MqttTestClient office = stack.add(MqttTestClient.connected(north.port(), "office"));
        office.publish(topic, QOS_1, "", "geofence", "ENTITY (county)");
        long begin = System.nanoTime();

        for (int i = 0; i < 4; i++) {
            office.publish(topic, QOS_1, "", "geofence", "ENTITY (county)");
        }

        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofSeconds(2));
    }

    @Test
    void shouldFollowTheEntityButKeepTheAreaOfARetainedMessage() throws Exception {
        publisher
                .blocking()
                .publish(MqttPackets.message(topic, QOS_1, "retained", "geofence", areaOf(depot))
                        .extend()
                        .retain(true)
                        .build());
        List<String> frankfurt = subscribeAt(FRANKFURT);

        put(depot, AROUND_FRANKFURT);
        await().until(() -> !publish(publisher, "moved", areaOf(depot)).refused() && frankfurt.contains("moved"));
        stack.world.apply(ChangeSet.delete(List.of(EntityId.of(depot))));
        await().until(() -> publish(publisher, "moved", areaOf(depot)).refused());

        MqttTestClient paris = stack.client(stack.east.port(), "paris");
        paris.publish("hereabouts/location", QOS_1, PARIS);
        paris.subscribe(topic, QOS_1);
        await().until(() -> paris.payloads().contains("retained"));
        assertThat(MqttPackets.propertyValues(paris.received().remove(), "geofence"))
                .containsExactly(areaOf(depot));
        assertThat(frankfurt).containsOnly("moved");
    }

    @Test
    void shouldSayWhyAnEntityCannotBeAddressed() throws Exception {
        String gate = stack.name("gate");
        String country = stack.name("country");
        String none = stack.name("none");
        put(gate, GeometryCodec.readWkt(PARIS));
        put(country, GeometryCodec.readWkt(PARIS).buffer(1, 2_000));

        assertThat(publish(publisher, "", areaOf(none)))
                .isEqualTo(new Ack(0x83, "geofence: unknown entity '" + none + "'"));
        assertThat(publish(publisher, "", areaOf(gate)).reason()).contains("'" + gate + "'", "not an area");
        assertThat(publish(publisher, "", areaOf(country)))
                .isEqualTo(new Ack(
                        0x83,
                        "geofence: entity '" + country + "' has 8001 positions, the limit for a message is 8000"));
        assertThatThrownBy(() -> MqttTestClient.create(stack.west.port(), stack.name("c"))
                        .blocking()
                        .connectWith()
                        .willPublish(MqttPackets.message(topic, QOS_1, "", "geofence", areaOf(depot)))
                        .send())
                .isInstanceOfSatisfying(
                        Mqtt5ConnAckException.class,
                        e -> assertThat(e.getMqttMessage()
                                        .getReasonString()
                                        .orElseThrow()
                                        .toString())
                                .startsWith("will: geofence: ENTITY is not supported in wills"));

        put(none, AROUND_PARIS);
        await().until(() -> !publish(publisher, "", areaOf(none)).refused());
    }

    @Test
    @OwnStack("adds an edge")
    void shouldRevealNothingWithoutReadWorld() throws Exception {
        put("gate", GeometryCodec.readWkt(PARIS));
        Path file = Files.writeString(
                stack.directory.resolve("security.yaml"), """
                users:
                  device: {password: "%1$s", roles: [sender]}
                  office: {password: "%1$s", roles: [sender, surveyor]}
                roles:
                  sender: {publish: [{topics: ["#"]}]}
                  surveyor: {permissions: [read-world]}
                """.formatted(Passwords.cheapHash("secret")));
        Edge north = stack.startEdge("north", config -> config.set("security.file", file));
        MqttTestClient device = login(north, "device");

        assertThat(publish(login(north, "office"), "", areaOf(depot)).refused()).isFalse();

        assertThat(List.of(depot, "gate", "none"))
                .map(id -> publish(device, "", areaOf(id)))
                .containsOnly(new Ack(0x87, "geofence: ENTITY needs read-world"));
        assertThat(publish(device, "", AreaCodec.writeText(new Polygons(AROUND_PARIS)))
                        .code())
                .as("the form in which records contain the area")
                .isEqualTo(0x83);
    }

    private MqttTestClient login(Edge edge, String user) {
        return stack.add(MqttTestClient.builder(edge.port(), user)
                .credentials(user, "secret")
                .build()
                .connect());
    }

    @Test
    @Tag("real-data")
    void shouldAddressEachDistrictOfBerlin() throws Exception {
        Path file = PublishedData.require("world").resolve("world/berlin-lor-districts.geojson.gz");
        List<String> ids = new ArrayList<>();
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            for (JsonNode feature : new ObjectMapper().readTree(in).path("features")) {
                Geometry district = GeometryCodec.readGeoJson(feature.path("geometry"));
                assertThat(GeometryCodec.writeWkt(district)).hasSizeGreaterThan(GeofenceCodec.MAX_BYTES);
                String id = "district/" + feature.at("/properties/id").asText();
                put(id, GeometryFixer.fix(district));
                ids.add(id);
            }
        }
        List<String> neukoellnTownHall = subscribeAt("POINT (13.4352 52.4815)");
        List<String> tempelhofField = subscribeAt("POINT (13.4030 52.4730)");
        List<String> potsdam = subscribeAt("POINT (13.0600 52.3950)");

        ids.forEach(id -> publisher.publish(topic, QOS_1, id, "geofence", areaOf(id)));
        publisher.publish(topic, QOS_1, "end");

        assertReceived(neukoellnTownHall, List.of("district/08", "end"));
        assertReceived(tempelhofField, List.of("district/07", "end"));
        assertReceived(potsdam, List.of("end"));
    }
}
