package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscription;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAckReasonCode;
import io.hereabouts.bridge.Edge;
import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.record.EntityRecords;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.fuzz.HostileGeometries;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import io.hereabouts.world.ChangeSet;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests locations, geofences and content filters, with the publisher on edge west and the subscribers on edge east. */
class GeofenceIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final String PARIS = "POINT (2.36 48.88)";
    private static final String FRANKFURT = "POINT (8.66 50.11)";
    private static final String IN_PARIS = "CIRCLE (2.36 48.88, 1000)";
    private static final String IN_FRANKFURT = "CIRCLE (8.66 50.11, 1000)";
    private static final String END = "end";

    @RegisterExtension
    static final SharedStack<TwoEdges> STACK = SharedStack.of(TwoEdges::new);

    private TwoEdges stack;
    private MqttTestClient publisher;
    private String topic;
    private String entity;

    @BeforeEach
    void connectPublisher() {
        stack = STACK.get();
        topic = stack.name("test/1");
        entity = stack.name("e");
        publisher = client(stack.west, "publisher");
    }

    private MqttTestClient client(Edge edge, String name) {
        return stack.client(edge.port(), name);
    }

    private MqttTestClient subscriber(String id, String... properties) {
        MqttTestClient client = client(stack.east, id);
        client.subscribe(topic, QOS_1, properties);
        return client;
    }

    private static void move(MqttTestClient client, String to) {
        client.publish("hereabouts/location", QOS_1, to);
    }

    /**
     * Publishes about one fixed entity, so that all publications stay in order and the publisher itself gets no
     * location.
     */
    private void publish(String payload, String... properties) {
        publisher.publish(
                topic,
                QOS_1,
                payload,
                Stream.concat(Stream.of("entity", entity), Stream.of(properties))
                        .toArray(String[]::new));
    }

    /**
     * Asserts that the client has received exactly these payloads. First waits for a marker on a separate subscription,
     * so that no message is still in flight.
     */
    private void assertReceived(MqttTestClient client, String... payloads) {
        String own = "end/" + UUID.randomUUID();
        client.subscribe(own, QOS_1);
        publisher.publish(own, QOS_1, END, "entity", entity);
        await().until(() -> client.payloads().contains(END));
        client.received().removeIf(each -> MqttPackets.payload(each).equals(END));
        assertThat(client.payloads()).containsExactly(payloads);
    }

    private static Ack subscribe(MqttTestClient client, String filter, String... properties) {
        return client.async()
                .subscribe(MqttPackets.subscription(filter, QOS_1, properties))
                .handle((granted, e) -> e == null ? Ack.granted(1) : Ack.of(e))
                .join();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        ENVELOPE (179, -179, 1, -1)                      | POINT (-179.5 0)   | POINT (0 0)
        POLYGON ((170 80, 180 80, 180 90, 170 80))       | POINT (-180 85)    | POINT (-179 85)
        CIRCLE (0 90, 2000)                              | geo:89.99,-120     | geo:89.9,0
        CIRCLE (13 55, 100000)                           | POINT (14.56 55)   | POINT (14.57 55)
        """)
    void shouldDeliverByWildcardWhatIsPublishedInside(String fence, String inside, String outside) {
        MqttTestClient subscriber = client(stack.east, "s");
        subscriber.subscribe(stack.name("test/+"), QOS_1, "geofence", fence, "geofence-id", "mine");

        publish("outside", "location", outside);
        publish("nowhere");
        publish("inside", "location", inside);

        assertReceived(subscriber, "inside");
        assertThat(MqttPackets.propertyValues(subscriber.received().element(), "geofence-id"))
                .containsExactly("mine");
        assertThat(MqttPackets.propertyValues(subscriber.received().element(), "location"))
                .containsExactly(inside);
    }

    @Test
    void shouldLocateAPublishWithoutEntityAtItsClientAndNotShowThat() {
        MqttTestClient fenced = subscriber("fenced", "geofence", IN_PARIS);
        MqttTestClient plain = subscriber("plain");
        MqttTestClient car = stack.persistentClient(stack.west.port(), "car");
        car.blocking()
                .connectWith()
                .userProperties(MqttPackets.userProperties("location", PARIS))
                .send();

        car.publish(topic, QOS_1, "1");
        car.publish(topic, QOS_1, "gateway", "entity", entity, "location", FRANKFURT);
        await().until(() -> plain.received().size() == 2);
        car.publish(topic, MqttQos.EXACTLY_ONCE, "2");
        car.publish(topic, QOS_1, "3", "location", FRANKFURT);
        car.publish(topic, QOS_1, "4");
        long anHourAgo = System.currentTimeMillis() / 1_000 - 3_600;
        move(car, "{\"_type\":\"location\",\"lon\":2.36,\"lat\":48.88,\"tst\":" + anHourAgo + "}");
        car.publish(topic, QOS_1, "5");
        move(car, "geo:48.88,2.36");
        car.publish(topic, QOS_1, "6");

        await().untilAsserted(() -> assertThat(fenced.payloads()).containsExactly("1", "2", "6"));
        await().untilAsserted(() ->
                assertThat(plain.payloads()).containsExactlyInAnyOrder("1", "gateway", "2", "3", "4", "5", "6"));
        assertThat(fenced.received())
                .allSatisfy(each ->
                        assertThat(MqttPackets.propertyValues(each, "location")).isEmpty());
    }

    @Test
    void shouldLocateNoEntityAtAClientThatHasNamedTwo() {
        MqttTestClient fenced = subscriber("fenced", "geofence", IN_PARIS);
        MqttTestClient plain = subscriber("plain");
        MqttTestClient gateway = stack.persistentClient(stack.west.port(), "gateway");
        gateway.blocking()
                .connectWith()
                .userProperties(MqttPackets.userProperties("location", PARIS))
                .willPublish(MqttPackets.message(topic, QOS_1, "will", "entity", "van/1"))
                .send();

        gateway.publish(topic, QOS_1, "only", "entity", "van/1");
        gateway.publish(topic, QOS_1, "second", "entity", "van/2");
        gateway.publish(topic, QOS_1, "first again", "entity", "van/1");
        gateway.publish(topic, QOS_1, "own");
        gateway.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();

        await().untilAsserted(() -> assertThat(plain.payloads()).hasSize(5));
        publish(END, "location", PARIS);
        await().untilAsserted(() -> assertThat(fenced.payloads()).containsExactlyInAnyOrder("only", "own", END));
    }

    @Test
    void shouldSendOneCopyWithAllNamesAndReplaceAFenceUnderItsName() {
        MqttTestClient subscriber = subscriber("s", "geofence", IN_PARIS, "geofence-id", "a");
        subscriber.subscribe(topic, QOS_1, "geofence", "ENVELOPE (0, 5, 50, 45)", "neighborhood-id", "b");
        publish("both", "location", PARIS);
        assertReceived(subscriber, "both");
        Mqtt5Publish copy = subscriber.received().remove();
        assertThat(MqttPackets.propertyValues(copy, "geofence-id")).containsExactly("a");
        assertThat(MqttPackets.propertyValues(copy, "neighborhood-id")).containsExactly("b");

        subscriber.subscribe(topic, QOS_1, "geofence", IN_FRANKFURT, "geofence-id", "a");
        subscriber
                .blocking()
                .unsubscribeWith()
                .topicFilter(topic)
                .userProperties(MqttPackets.userProperties("geofence-id", "b"))
                .send();
        publish("old", "location", PARIS);
        publish("new", "location", FRANKFURT);

        assertReceived(subscriber, "new");
    }

    @Test
    void shouldCombineNeighborhoodGeofenceAndContentFilter() {
        MqttTestClient subscriber = subscriber(
                "s", "neighborhood", TwoEdges.neighborhood(), "geofence", IN_PARIS, "content-filter", "payload > 1");

        publish("9", "location", PARIS);
        publisher.publish(topic, QOS_1, "8", "entity", TwoEdges.neighbor(), "location", FRANKFURT);
        for (String payload : List.of("1", "text", "2")) {
            publisher.publish(topic, QOS_1, payload, "entity", TwoEdges.neighbor(), "location", PARIS);
        }

        await().until(() -> !subscriber.received().isEmpty());
        assertReceived(subscriber, "2");
        assertThat(stack.count("hereabouts.edge.filter.failures")).isPositive();
    }

    @Test
    void shouldFilterMessagesWithoutEntity() {
        MqttTestClient local = client(stack.east, "local");
        local.blocking()
                .publish(MqttPackets.message(topic, QOS_1, "0")
                        .extend()
                        .retain(true)
                        .build());
        MqttTestClient subscriber = subscriber("s", "content-filter", "payload > 8", "geofence-id", "high");
        subscriber.subscribe(
                topic, MqttQos.AT_MOST_ONCE, "content-filter", "payload == 1 || payload == 9", "geofence-id", "odd");

        Stream.of("5", "1", "9").forEach(payload -> local.publish(topic, QOS_1, payload));
        await().untilAsserted(() -> assertThat(subscriber.payloads()).containsExactly("1", "9"));
        assertThat(subscriber.received())
                .last()
                .satisfies(copy -> assertThat(MqttPackets.propertyValues(copy, "geofence-id"))
                        .containsExactlyInAnyOrder("high", "odd"));

        subscriber
                .blocking()
                .unsubscribeWith()
                .topicFilter(topic)
                .userProperties(MqttPackets.userProperties("geofence-id", "odd"))
                .send();
        Stream.of("1", "10").forEach(payload -> local.publish(topic, QOS_1, payload));
        await().untilAsserted(() -> assertThat(subscriber.payloads()).containsExactly("1", "9", "10"));

        subscriber.subscribe(topic, QOS_1, "geofence", IN_PARIS, "geofence-id", "high");
        local.publish(topic, QOS_1, "11");
        retain(local, "");
        local.publish(topic, QOS_1, "12", "location", PARIS);
        await().untilAsserted(() -> assertThat(subscriber.payloads()).containsExactly("1", "9", "10", "12"));
    }

    @Test
    void shouldMissNothingThatIsPublishedOnThePubackOfAMove() {
        MqttTestClient car = subscriber("car", "geofence", "AROUND (500)");
        Random random = new Random(1);
        double lon = 0;
        for (int i = 0; i < 100; i++) {
            // Every tenth move leaves the current region.
            lon = i % 10 == 0 ? random.nextDouble(-179, 179) : lon + 0.02;
            move(car, "POINT (" + lon + " 50)");
            publisher
                    .publishAsync(MqttPackets.message(
                            topic, QOS_1, "behind", "entity", entity, "location", "POINT (" + (lon - 0.02) + " 50)"))
                    .join();
            publish("beside " + i, "location", "POINT (" + lon + " 50.004)");
            assertThat(next(car)).isEqualTo("beside " + i);
        }
        move(car, "");
        publish("cleared", "location", "POINT (" + lon + " 50)");
        assertReceived(car);
    }

    private static String next(MqttTestClient client) {
        try {
            return MqttPackets.payload(
                    Objects.requireNonNull(client.received().poll(30, TimeUnit.SECONDS), "nothing came"));
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void shouldFollowAnEntityAsTheWorldChanges() throws Exception {
        put(stack.name("depot"), "POLYGON ((2 48, 3 48, 3 49, 2 49, 2 48))");
        MqttTestClient subscriber = subscriber("s", "geofence", "ENTITY (" + stack.name("depot") + ")");
        publish("there", "location", PARIS);
        publish("not yet", "location", FRANKFURT);
        assertReceived(subscriber, "there");

        put(stack.name("depot"), "POLYGON ((8 50, 9 50, 9 51, 8 51, 8 50))");
        await().until(() -> {
            publish("moved", "location", FRANKFURT);
            return subscriber.payloads().contains("moved");
        });
        publish("no more", "location", PARIS);
        publish("last", "location", FRANKFURT);
        await().until(() -> subscriber.payloads().contains("last"));
        assertThat(subscriber.payloads()).doesNotContain("no more");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\"moving\": true, \"references\": [{\"wkt\": \"" + PARIS + "\"}],"})
    void shouldFollowThePropertiesThatAStageFiltersBy(String members) throws Exception {
        put(entity, "taxi", "GEOMETRYCOLLECTION EMPTY");
        MqttTestClient subscriber = subscriber("s", "neighborhood", """
                {"stages": [{%s "categories": ["taxi"], "filter": "properties.tier == 'gold'"}]}""".formatted(members));
        publish("not yet", "location", PARIS);
        assertReceived(subscriber);

        PhysicalEntity taxi = stack.world.entity(EntityId.of(entity)).orElseThrow();
        stack.world.apply(ChangeSet.upsert(List.of(taxi.with(new EntityProperties(Map.of("tier", "gold"))))));

        await().until(() -> {
            publish("gold", "location", PARIS);
            return subscriber.payloads().contains("gold");
        });
    }

    /** Returns a descriptor with a moving stage that matches locations within 30 m of the tracks in Europe. */
    private static String nearTracks(String categories) {
        return DescriptorParser.onOneLine("""
    {"stages": [{"references": [{"wkt": "POLYGON ((0 40, 9 40, 9 60, 0 60, 0 40))"}], "categories": ["track"]},
                {"from": [0], "moving": true, %s "where": {"relation": "dwithin", "distance": 30}}]}""".formatted(categories));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\"categories\": [\"tram\"],"})
    void shouldFollowAMovingStageAsTheWorldChangesAndTheSessionRoams(String categories) throws Exception {
        put(entity, "tram", "GEOMETRYCOLLECTION EMPTY");
        put(stack.name("track"), "track", "LINESTRING (2.3 48.8802, 2.4 48.8802)");
        String descriptor = nearTracks(categories);
        publisher
                .publishAsync(MqttPackets.message(topic, QOS_1, "retained", "entity", entity, "location", PARIS)
                        .extend()
                        .retain(true)
                        .build())
                .join();
        MqttTestClient roamer =
                stack.persistentClient(stack.east.port(), "tram").startSession(60);
        roamer.subscribe(topic, QOS_1, "neighborhood", descriptor);
        assertThat(next(roamer)).isEqualTo("retained");
        MqttTestClient member = client(stack.east, "member");
        member.subscribe("$share/g/" + topic, QOS_1, "neighborhood", descriptor, "geofence", IN_PARIS);
        MqttTestClient watcher = client(stack.east, "watcher");
        watcher.subscribe("$hereabouts/neighborhoods/#", QOS_1);
        watcher.subscribe("silent", QOS_1, "neighborhood", descriptor);
        String status = next(watcher);

        publish("33 m", "location", "POINT (2.36 48.8799)");
        publish("nowhere");
        publish("22 m", "location", PARIS);
        publish("along", "location", "POINT (2.39 48.88)");
        assertReceived(roamer, "22 m", "along");
        assertReceived(member, "22 m");

        put(stack.name("track"), "track", "LINESTRING (2.3 48.89, 2.4 48.89)");
        assertThat(next(watcher)).contains("resolved").isNotEqualTo(status);
        publish("no more", "location", PARIS);
        publish("moved", "location", "POINT (2.36 48.89)");
        assertReceived(roamer, "22 m", "along", "moved");

        roamer.disconnect();
        publish("outside", "location", PARIS);
        publish("waited", "location", "POINT (2.36 48.89)");
        MqttTestClient after = stack.persistentClient(stack.west.port(), "tram");
        assertThat(after.resumeSession(60)).isTrue();
        await().until(() -> after.payloads().contains("waited"));
        assertThat(after.payloads()).doesNotContain("outside");
    }

    @Test
    @OwnStack("starts another edge")
    void shouldLocateAPublicationAtItsEntityBeforeItsClient() throws Exception {
        PhysicalEntity carPark = new PhysicalEntity(
                EntityId.of(entity), GeometryCodec.readWkt(PARIS), new TreeSet<>(Set.of(Category.of("parking/open"))));
        try (var producer = new KafkaProducer<byte[], byte[]>(stack.kafka.producer("test"))) {
            producer.send(new ProducerRecord<>(
                            stack.topics.entities(),
                            carPark.id().bytes(),
                            Framing.encode(EntityRecords.toRecord(carPark, 1))))
                    .get();
        }
        Edge edge = stack.add(stack.startEdge("locating", config -> config));
        MqttTestClient subscriber = subscriber("s", "geofence", IN_PARIS);
        publisher = client(edge, "gateway");
        move(publisher, FRANKFURT);

        publish("its entity's");
        publish("its own", "location", FRANKFURT);
        publish("where its entity has moved");

        assertReceived(subscriber, "its entity's");
    }

    private void put(String id, String wkt) throws Exception {
        put(id, "site", wkt);
    }

    private void put(String id, String category, String wkt) throws Exception {
        stack.put(new PhysicalEntity(
                EntityId.of(id), GeometryCodec.readWkt(wkt), new TreeSet<>(Set.of(Category.of(category)))));
    }

    @Test
    void shouldTakeLocationFencesAndWhatWaitedToAnotherEdge() throws Exception {
        put(stack.name("yard"), "POLYGON ((8 50, 9 50, 9 51, 8 51, 8 50))");
        MqttTestClient before =
                stack.persistentClient(stack.east.port(), "roamer").startSession(60);
        move(before, PARIS);
        before.subscribe(topic, QOS_1, "geofence", "AROUND (500)", "content-filter", "payload != 0");
        before.subscribe(topic, QOS_1, "geofence", "ENTITY (" + stack.name("yard") + ")");
        before.disconnect();
        publish("0", "location", PARIS);
        publish("1", "location", PARIS, "geofence", IN_PARIS);
        publish("2", "location", FRANKFURT);

        MqttTestClient after = stack.persistentClient(stack.west.port(), "roamer");
        assertThat(after.resumeSession(60)).isTrue();
        publish("3", "location", PARIS);
        publish("4", "location", "POINT (0 0)");

        assertReceived(after, "1", "2", "3");
        after.endSession();
    }

    @Test
    void shouldStoreAFirstLocationAtOnceAndAMoveAtTheDisconnect() {
        MqttTestClient van = stack.persistentClient(stack.east.port(), "van").startSession(60);

        move(van, PARIS);
        move(van, FRANKFURT);
        assertThat(storedLongitude(stack.name("van"))).isEqualTo(2.36);

        van.disconnect();
        await().until(() -> storedLongitude(stack.name("van")) == 8.66);
    }

    private double storedLongitude(String client) {
        return StoredSessions.read(stack.kafka, stack.topics, client::equals)
                .session(client, "")
                .orElseThrow()
                .cursor()
                .getLocation()
                .getLon();
    }

    @Test
    void shouldSendAFencedMessageOnlyToThoseInside() {
        MqttTestClient inside = subscriber("inside");
        MqttTestClient outside = subscriber("outside");
        MqttTestClient nowhere = subscriber("nowhere");
        MqttTestClient left = stack.persistentClient(stack.east.port(), "left").startSession(60);
        left.subscribe(topic, QOS_1);
        move(inside, PARIS);
        move(left, PARIS);
        move(outside, FRANKFURT);
        left.disconnect();

        publish("fenced", "geofence", IN_PARIS);
        publish("around", "geofence", "AROUND (100)", "location", FRANKFURT);
        publish("all");

        assertReceived(inside, "fenced", "all");
        assertReceived(outside, "around", "all");
        assertReceived(nowhere, "all");
        assertThat(MqttPackets.propertyValues(inside.received().element(), "geofence"))
                .containsExactly(IN_PARIS);
        MqttTestClient back = stack.persistentClient(stack.east.port(), "left");
        back.blocking()
                .connectWith()
                .cleanStart(false)
                .userProperties(MqttPackets.userProperties("location", "POINT (0 0)"))
                .send();
        assertReceived(back, "all");
        assertThat(stack.count("hereabouts.edge.dropped", "reason", "outside_geofence"))
                .isEqualTo(1);
    }

    @Test
    void shouldGiveASharedFencedMessageToAMemberInsideOnWhateverEdge() {
        MqttTestClient paris = client(stack.east, "paris");
        MqttTestClient frankfurt = client(stack.west, "frankfurt");
        MqttTestClient otherGroup = client(stack.east, "other");
        move(paris, PARIS);
        move(frankfurt, FRANKFURT);
        move(otherGroup, PARIS);
        List.of(paris, frankfurt).forEach(member -> member.subscribe("$share/g/" + topic, QOS_1));
        otherGroup.subscribe("$share/g/" + topic, QOS_1, "geofence", IN_FRANKFURT);

        for (int i = 0; i < 10; i++) {
            publisher.publish(topic, QOS_1, "paris", "entity", entity + i, "geofence", IN_PARIS, "location", FRANKFURT);
            publisher.publish(topic, QOS_1, "frankfurt", "geofence", IN_FRANKFURT);
            publisher.publish(topic, QOS_1, "nobody", "entity", entity + i, "geofence", "CIRCLE (0 0, 1)");
        }

        await().untilAsserted(() -> {
            assertThat(paris.payloads()).hasSize(10).containsOnly("paris");
            assertThat(frankfurt.payloads()).hasSize(10).containsOnly("frankfurt");
            assertThat(otherGroup.payloads()).hasSize(10).containsOnly("paris");
            assertThat(stack.count("hereabouts.router.dropped", "reason", "outside_geofence"))
                    .isEqualTo(10);
        });
    }

    @Test
    void shouldRetainOneMessageOfATopicNameAndTestItAtTheSubscribe() {
        MqttTestClient local = client(stack.east, "local");
        retain(local, "unlocated");
        retain(client(stack.east, "located"), "fenced", "location", FRANKFURT, "geofence", IN_PARIS);
        MqttTestClient inside = client(stack.east, "inside");
        move(inside, PARIS);
        MqttTestClient outside = subscriber("outside");
        inside.subscribe(topic, QOS_1, "geofence", IN_PARIS);
        inside.subscribe(topic, QOS_1, "geofence", IN_FRANKFURT);
        assertThat(next(inside)).isEqualTo("fenced");
        assertReceived(inside);
        assertReceived(outside);

        retain(local, "again");
        assertThat(next(outside)).isEqualTo("again");
        // The new version has no location, so it has left the subscription's geofence.
        assertThat(next(inside)).isEmpty();
        inside.subscribe(topic, QOS_1);
        assertThat(next(inside)).isEqualTo("again");
        await().until(() -> Stream.of("east", "west")
                .allMatch(edge -> stack.meters
                                .get("hereabouts.edge.retained")
                                .tag("edge", edge)
                                .gauge()
                                .value()
                        == 1));
        assertReceived(inside);
    }

    private void retain(MqttTestClient client, String payload, String... properties) {
        client.blocking()
                .publish(MqttPackets.message(topic, QOS_1, payload, properties)
                        .extend()
                        .retain(true)
                        .build());
    }

    @Test
    void shouldPublishAWillAroundTheLastLocation() {
        MqttTestClient near = subscriber("near");
        MqttTestClient far = subscriber("far");
        move(near, FRANKFURT);
        move(far, PARIS);
        MqttTestClient car = stack.persistentClient(stack.east.port(), "lost");
        car.blocking()
                .connectWith()
                .userProperties(MqttPackets.userProperties("location", PARIS))
                .willPublish(MqttPackets.message(topic, QOS_1, "lost", "geofence", "AROUND (100)"))
                .send();
        move(car, FRANKFURT);

        car.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();

        assertThat(next(near)).isEqualTo("lost");
        assertReceived(far);
    }

    @Test
    void shouldNotSendAnEdgeWhatIsPublishedFarFromItsSubscribers() {
        MqttTestClient subscriber = subscriber("s", "geofence", IN_PARIS);
        double unmatched = stack.meters
                .get("hereabouts.router.unmatched")
                .functionCounter()
                .count();

        for (int i = 0; i < 20; i++) {
            publish("far", "location", FRANKFURT);
        }

        assertReceived(subscriber);
        assertThat(stack.meters
                        .get("hereabouts.router.unmatched")
                        .functionCounter()
                        .count())
                .isEqualTo(unmatched + 20);
    }

    @Test
    void shouldRefuseGeometriesThatAreTooComplexAndServeOtherClients() {
        MqttTestClient attacker = client(stack.east, "attacker");
        String band = HostileGeometries.bandWithCrossingHoles(860);
        String zigzag = "{\"stages\":[{\"references\":[{\"wkt\":\"" + HostileGeometries.zigzag(2_200)
                + "\"}],\"categories\":[\"zone\"],\"where\":{\"relation\":\"crosses\"}}]}";

        assertThat(List.of(
                        subscribe(attacker, topic, "neighborhood", zigzag),
                        subscribe(attacker, topic, "geofence", band),
                        attacker.publishAsync(MqttPackets.message(topic, QOS_1, "", "geofence", band))
                                .join()))
                .allMatch(ack -> ack.code() == 0x83 && ack.reason().contains("too complex"));

        MqttTestClient other = subscriber("other", "neighborhood", TwoEdges.neighborhood());
        publisher.publish(topic, QOS_1, "served", "entity", TwoEdges.neighbor());
        await().until(() -> other.payloads().contains("served"));
    }

    static Stream<Arguments> refusedSubscriptions() {
        String large = "POLYGON ((0 0, " + "1 0, ".repeat(7_000) + "1 1, 0 0))";
        return Stream.of(
                Arguments.of("t", List.of("geofence", "CIRCLE (1 2)"), "geofence: expected CIRCLE (lon lat, meters)"),
                Arguments.of(
                        "t", List.of("geofence", IN_PARIS, "geofence", IN_PARIS), "geofence: expected one, found 2"),
                Arguments.of("t", List.of("geofence", large), "the limit is 32768"),
                Arguments.of("t", List.of("geofence", "ENTITY (none)"), "unknown entity 'none'"),
                Arguments.of("t", List.of("geofence", "ENTITY (detector/1)"), "not an area"),
                Arguments.of("t", List.of("content-filter", "payload > > 1"), "content-filter: column 11"),
                Arguments.of("t", List.of("geo-fence", IN_PARIS), "expected geofence"),
                Arguments.of("t", List.of("geofence-id", "x"), "geofence-id: given without"),
                Arguments.of("$share/g/t", List.of("geofence", "AROUND (1)"), "cannot be shared"));
    }

    @ParameterizedTest(name = "{2}")
    @MethodSource("refusedSubscriptions")
    void shouldRefuseASubscription(String filter, List<String> properties, String reason) {
        Ack ack = subscribe(client(stack.east, "s"), filter, properties.toArray(String[]::new));

        assertThat(ack.code()).isEqualTo(0x83);
        assertThat(ack.reason()).contains(reason);
    }

    @Test
    void shouldRefuseMoreFencesThanAClientHasMemoryFor() {
        String ring = IntStream.range(0, 3_000)
                .mapToObj(i -> i % 100 + "." + i / 100 + " 0")
                .sorted(Comparator.comparingDouble(each -> Double.parseDouble(each.substring(0, each.length() - 2))))
                .collect(Collectors.joining(","));
        var all = Mqtt5Subscribe.builder()
                .addSubscriptions(IntStream.range(0, 60)
                        .mapToObj(i -> Mqtt5Subscription.builder()
                                .topicFilter("many/" + i)
                                .build()))
                .userProperties(MqttPackets.userProperties("geofence", "POLYGON ((" + ring + ",50 1,0 0))"))
                .build();

        Mqtt5SubAck suback = catchThrowableOfType(
                        Mqtt5SubAckException.class,
                        () -> client(stack.east, "s").blocking().subscribe(all))
                .getMqttMessage();

        assertThat(suback.getReasonCodes())
                .contains(Mqtt5SubAckReasonCode.GRANTED_QOS_2, Mqtt5SubAckReasonCode.QUOTA_EXCEEDED);
        assertThat(suback.getReasonString().orElseThrow().toString()).contains("32 MiB");
    }

    @Test
    void shouldRefuseAPublishAndAConnect() {
        assertThat(publisher
                        .publishAsync(MqttPackets.message(topic, QOS_1, "", "location", "kitchen"))
                        .join())
                .isEqualTo(new Ack(0x83, "location: expected POINT (lon lat), a GeoJSON Point or geo:lat,lon"));
        assertThat(publisher
                        .publishAsync(MqttPackets.message(topic, QOS_1, "", "location", PARIS, "location", PARIS))
                        .join())
                .isEqualTo(new Ack(0x83, "location: expected one, found 2"));
        assertThat(publisher
                        .publishAsync(MqttPackets.message(topic, QOS_1, "", "geofence", "AROUND (5)"))
                        .join())
                .isEqualTo(new Ack(
                        0x83,
                        "geofence: AROUND needs a location, and the client has none that applies to this message"));
        assertThat(publisher
                        .publishAsync(MqttPackets.message(topic, QOS_1, "", "geofence", "AROUND (x, 5)"))
                        .join())
                .isEqualTo(new Ack(0x83, "geofence: AROUND with an entity is for subscriptions only"));
        assertThat(publisher
                        .publishAsync(MqttPackets.message("hereabouts/location", QOS_1, "POINT (0 99)"))
                        .join()
                        .code())
                .isEqualTo(0x83);
        assertThatThrownBy(() -> MqttTestClient.create(stack.east.port(), "c")
                        .blocking()
                        .connectWith()
                        .userProperties(MqttPackets.userProperties("location", "geo:1"))
                        .send())
                .isInstanceOfSatisfying(
                        Mqtt5ConnAckException.class,
                        e -> assertThat(e.getMqttMessage().getReasonCode().getCode())
                                .isEqualTo(0x83));
    }

    @Test
    @Tag("slow")
    @OwnStack("starts another edge")
    void shouldObeyPrefixGrantsPinnedLocationsAndMaximumAge() throws Exception {
        Path file = Files.writeString(
                stack.directory.resolve("security.yaml"), """
            users:
              sign: {password: "%1$s", roles: [reader], location: "%2$s"}
              car: {password: "%1$s", roles: [fencer]}
            roles:
              reader: {subscribe: [{topics: ["#"]}]}
              fencer: {subscribe: [{topics: ["#"], geofences: true}], publish: [{topics: ["#"]}]}
            """.formatted(Passwords.cheapHash("secret"), PARIS));
        Edge north = stack.add(stack.startEdge(
                "north",
                config -> config.set("mqtt.property-prefix", "h-")
                        .set("edge.location-max-age", "2s")
                        .set("security.file", file)));
        MqttTestClient sign = stack.add(MqttTestClient.builder(north.port(), "sign")
                .credentials("sign", "secret")
                .build()
                .connect());
        MqttTestClient car = stack.add(MqttTestClient.builder(north.port(), "car")
                .credentials("car", "secret")
                .build()
                .connect());

        assertThat(subscribe(sign, topic, "h-geofence", IN_PARIS).code()).isEqualTo(0x87);
        assertThat(sign.publishAsync(MqttPackets.message("hereabouts/location", QOS_1, FRANKFURT))
                        .join()
                        .code())
                .isEqualTo(0x87);
        sign.subscribe(topic, QOS_1, "geofence", "the site's own");
        car.subscribe(topic, QOS_1, "h-geofence", "AROUND (500)");
        publish("for Paris", "geofence", IN_PARIS);
        assertThat(next(sign)).isEqualTo("for Paris");

        MqttTestClient bus = stack.add(MqttTestClient.builder(north.port(), "bus")
                .credentials("car", "secret")
                .build()
                .startSession(60));
        move(bus, PARIS);
        move(bus, FRANKFURT);
        await("the move is stored after half of the maximum age").until(() -> storedLongitude("bus") == 8.66);

        move(car, FRANKFURT);
        car.publish(topic, QOS_1, "own", "location", "kitchen", "h-location", FRANKFURT);
        assertThat(MqttPackets.propertyValues(car.received().poll(30, TimeUnit.SECONDS), "h-geofence-id"))
                .hasSize(1);
        await().until(() -> car.publishAsync(MqttPackets.message("other", QOS_1, "", "h-geofence", "AROUND (1)"))
                .join()
                .refused());
    }
}
