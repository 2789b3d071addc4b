package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Sets;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import io.hereabouts.field.FieldEdge;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.kafka.KafkaRecords;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import io.hereabouts.world.ChangeSet;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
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
import org.junit.jupiter.params.provider.ValueSource;
import org.locationtech.jts.geom.prep.PreparedGeometry;
import org.locationtech.jts.geom.prep.PreparedGeometryFactory;

/** Tests retained messages that wait at a place, with the publisher on edge west. */
class StandingMessagesIT {

    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;
    private static final String BRIDGE = "POINT (13.405 52.5)";
    private static final String POTSDAM = "POINT (13.06 52.39)";
    private static final String PARIS = "POINT (2.36 48.88)";

    /** These two points are 475 m and 543 m from the bridge. */
    private static final String JUST_INSIDE = "POINT (13.412 52.5)";

    private static final String JUST_OUTSIDE = "POINT (13.413 52.5)";

    @RegisterExtension
    static final SharedStack<FieldStack> STACK = SharedStack.of(FieldStack::new);

    private FieldStack stack;
    private String warnings;
    private MqttTestClient publisher;

    @BeforeEach
    void connectPublisher() {
        stack = STACK.get();
        warnings = stack.name("warnings/#");
        publisher = stack.client(stack.west.port(), "publisher");
    }

    private void retain(String entity, String payload, String... properties) {
        String[] all = Stream.concat(Stream.of("entity", entity), Stream.of(properties))
                .toArray(String[]::new);
        publisher
                .blocking()
                .publish(MqttPackets.message(stack.name("warnings/road"), QOS_1, payload, all)
                        .extend()
                        .retain(true)
                        .build());
    }

    private static void move(MqttTestClient client, String... places) {
        Stream.of(places).forEach(to -> client.publish("hereabouts/location", QOS_1, to));
    }

    /** Waits until the client has received exactly these payloads. An "R" follows each payload that has RETAIN. */
    private static void awaitReceived(MqttTestClient client, String... expected) {
        // Whatever the edge has queued for the client arrives before this marker.
        String marker = "end/" + UUID.randomUUID();
        client.subscribe(marker, QOS_1);
        client.publish(marker, QOS_1, "end");
        await().until(() ->
                client.received().removeIf(each -> each.getTopic().toString().equals(marker)));
        await().until(() -> client.received().size() >= expected.length);
        assertThat(client.received())
                .map(each -> MqttPackets.payload(each) + (each.isRetain() ? " R" : ""))
                .containsExactly(expected);
    }

    private int port(boolean isFieldEdge) throws Exception {
        if (!isFieldEdge) {
            return stack.east.port();
        }
        FieldEdge field = stack.launch("bus", stack.uplink());
        FieldStack.awaitUplink(field, true);
        return field.port();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSendAMessageAtEachArrivalButNotAtJitter(boolean isFieldEdge) throws Exception {
        int port = port(isFieldEdge);
        retain("hazard/1", "ice", "location", BRIDGE, "geofence", "AROUND (500)");
        retain("hazard/2", "roadworks", "location", BRIDGE);
        MqttTestClient plain = stack.subscriber(port, warnings);
        MqttTestClient around = stack.subscriber(port, warnings, "geofence", "AROUND (500)");

        for (MqttTestClient car : List.of(plain, around)) {
            move(car, PARIS, POTSDAM, JUST_INSIDE, JUST_OUTSIDE, JUST_INSIDE, BRIDGE);
        }
        awaitReceived(plain, "roadworks R", "ice R");
        // One move finds both messages, so their order is not defined.
        await().until(() -> around.received().size() >= 2);
        boolean isIceFirst = around.payloads().get(0).equals("ice");
        awaitReceived(around, isIceFirst ? "ice R" : "roadworks R", isIceFirst ? "roadworks R" : "ice R");

        move(plain, POTSDAM, BRIDGE);
        awaitReceived(plain, "roadworks R", "ice R", "ice R");
        assertThat(plain.received())
                .filteredOn(each -> MqttPackets.payload(each).equals("ice"))
                .map(each -> MqttPackets.propertyValue(each, "publication-id"))
                .containsOnly(MqttPackets.propertyValue(
                        List.copyOf(around.received()).get(isIceFirst ? 0 : 1), "publication-id"));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldClearAMessageAtItsPlace(boolean isFieldEdge) throws Exception {
        int port = port(isFieldEdge);
        MqttTestClient inside = stack.subscriber(port, warnings, "geofence", "AROUND (1000)");
        MqttTestClient outside = stack.subscriber(port, warnings);
        MqttTestClient events =
                stack.subscriber(port, warnings, "geofence", "CIRCLE (13.405 52.5, 50)", "detect", "inside");
        move(inside, JUST_INSIDE);
        move(events, JUST_INSIDE);
        move(outside, POTSDAM);
        move(publisher, POTSDAM);

        retain("hazard/1", "ice", "location", BRIDGE, "geofence", "AROUND (500)");
        await().until(() -> inside.payloads().contains("ice"));
        move(inside, JUST_OUTSIDE, JUST_INSIDE);
        retain("hazard/1", "");

        awaitReceived(inside, "ice", "");
        assertThat(inside.received())
                .map(each -> MqttPackets.propertyValue(each, "location"))
                .containsOnly(BRIDGE);
        move(outside, BRIDGE);
        awaitReceived(outside);
        awaitReceived(events, "ice");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTellOnlyThoseWhomAMessageLeaves(boolean isPublishedAtFieldEdge) throws Exception {
        int port = port(isPublishedAtFieldEdge);
        publisher = stack.client(port, "patrol");
        MqttTestClient left = stack.subscriber(port, warnings, "content-filter", "payload.level == 1");
        MqttTestClient uninformed = stack.subscriber(port, warnings, "content-filter", "payload.level == 2");
        MqttTestClient reached = stack.subscriber(port, warnings);
        MqttTestClient fenced = stack.subscriber(port, warnings, "geofence", "CIRCLE (13.405 52.5, 50)");
        MqttTestClient remote = stack.subscriber(stack.west.port(), warnings);
        Stream.of(left, uninformed, remote).forEach(each -> move(each, BRIDGE));
        Stream.of(reached, fenced).forEach(each -> move(each, JUST_INSIDE));

        retain("hazard/1", "{\"level\":1}", "location", BRIDGE, "geofence", "AROUND (500)");
        retain("hazard/1", "{\"level\":2}", "location", JUST_OUTSIDE, "geofence", "AROUND (500)");
        retain("hazard/1", "{\"level\":3}", "location", JUST_OUTSIDE, "geofence", "AROUND (500)");
        retain("hazard/1", "", "location", PARIS, "geofence", "AROUND (500)");

        awaitReceived(reached, "{\"level\":1}", "{\"level\":2}", "{\"level\":3}", "");
        awaitReceived(uninformed);
        for (MqttTestClient each : List.of(left, fenced, remote)) {
            awaitReceived(each, "{\"level\":1}", "");
            assertThat(each.received())
                    .allMatch(message -> BRIDGE.equals(MqttPackets.propertyValue(message, "location")))
                    .flatMap(message -> message.getUserProperties().asList())
                    .noneMatch(property -> property.getValue().toString().contains("13.413"));
        }
    }

    @Test
    void shouldTellTheOldPlaceOfAMessageThatAFieldEdgeHasNotDownloaded() throws Exception {
        MqttTestClient left = stack.subscriber(stack.west.port(), warnings);
        move(left, BRIDGE);
        publisher = stack.client(stack.east.port(), "office");
        retain("hazard/1", "ice", "location", BRIDGE, "geofence", "AROUND (500)");

        publisher = stack.client(port(/* isFieldEdge= */ true), "patrol");
        retain("hazard/1", "moved", "location", POTSDAM, "geofence", "AROUND (500)");

        awaitReceived(left, "ice", "");
    }

    /** The change has only its record in the Kafka topic, as if it had been routed just before the SUBSCRIBE. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldTellAFieldEdgesClientOfAChangeThatRacesWithItsSubscribe(boolean clears) throws Exception {
        MqttTestClient car = stack.client(port(/* isFieldEdge= */ true), "car");
        move(car, BRIDGE);
        retain("hazard/1", "ice", "location", BRIDGE, "geofence", "AROUND (500)");
        String elsewhere = stack.name("elsewhere");
        publisher
                .blocking()
                .publish(MqttPackets.message(elsewhere, QOS_1, "x", "entity", "hazard/1", "geofence", "CIRCLE (0 0, 1)")
                        .extend()
                        .retain(true)
                        .build());
        var later = KafkaRecords.readAll(stack.kafka.bootstrapServers(), stack.topics.retained()).stream()
                .filter(each -> Arrays.equals(each.key(), new RetainedKey(elsewhere, "hazard/1").bytes()))
                .findFirst()
                .orElseThrow();
        Publication moved = Publication.newBuilder(Framing.decode(later.value(), Publication.class))
                .setTopic(stack.name("warnings/road"))
                .build();
        byte[] key = new RetainedKey(moved.getTopic(), "hazard/1").bytes();
        int partition = Partitions.partitionOf(key, stack.topics.fixedPartitions());

        try (var producer = new KafkaProducer<byte[], byte[]>(stack.kafka.producer("test"))) {
            car.subscribe(warnings, QOS_1);
            await().until(() -> car.payloads().contains("ice"));
            byte[] value = clears ? null : Framing.encode(moved);
            producer.send(new ProducerRecord<>(later.topic(), partition, key, value, later.headers()))
                    .get();
        }

        awaitReceived(car, "ice R", " R");
    }

    @Test
    void shouldSendNoEmptyMessageWhenAMessageWithoutGeofenceMoves() {
        MqttTestClient fenced = stack.subscriber(stack.west.port(), warnings, "geofence", "CIRCLE (13.405 52.5, 50)");

        retain("car/1", "first", "location", BRIDGE);
        retain("car/1", "second", "location", POTSDAM);
        retain("car/1", "third", "location", BRIDGE);

        awaitReceived(fenced, "first", "third");
    }

    @Test
    void shouldSendTheMessagesOfAPlaceThatAClientLeavesAtOnce() {
        retain("hazard/1", "ice", "location", BRIDGE, "geofence", "AROUND (500)");
        MqttTestClient car = stack.subscriber(stack.east.port(), warnings, "geofence", "AROUND (500)");
        move(car, PARIS);

        // The first move needs another region, so the second one arrives while the first waits for the routers.
        Stream.of(BRIDGE, PARIS)
                .map(to -> car.async().publish(MqttPackets.message("hereabouts/location", QOS_1, to)))
                .toList()
                .forEach(CompletableFuture::join);

        awaitReceived(car, "ice R");
    }

    @Test
    void shouldApplyAllOtherTestsOfASubscribe() {
        int port = stack.east.port();
        retain(TwoEdges.neighbor(), "{\"level\":1}", "geofence", "CIRCLE (13.405 52.5, 500)");
        retain("hazard/2", "{\"level\":2}", "location", BRIDGE, "geofence", "AROUND (500)");
        MqttTestClient ofMembers = stack.subscriber(port, warnings, "neighborhood", TwoEdges.neighborhood());
        MqttTestClient byContent = stack.subscriber(port, warnings, "content-filter", "payload.level > 1");
        MqttTestClient never = stack.client(port, "never");
        never.blocking()
                .subscribeWith()
                .topicFilter(warnings)
                .retainHandling(Mqtt5RetainHandling.DO_NOT_SEND)
                .send();
        List<MqttTestClient> excluded = List.of(
                never,
                stack.subscriber(port, stack.name("other/#")),
                stack.subscriber(port, "$share/g/" + warnings),
                stack.subscriber(port, warnings, "geofence", "CIRCLE (2.36 48.88, 500)"),
                stack.subscriber(port, warnings, "geofence", "AROUND (500)", "detect", "enter,inside"));
        MqttTestClient late = stack.subscriber(port, warnings);

        Stream.concat(Stream.of(ofMembers, byContent), excluded.stream()).forEach(car -> move(car, BRIDGE));
        move(late, POTSDAM);
        late.publish(
                "hereabouts/location",
                QOS_1,
                BRIDGE,
                "event-time",
                Instant.now().minusSeconds(60).toString());
        late.publish(stack.name("trips"), QOS_1, "x", "location", BRIDGE, "replayed", "true");

        awaitReceived(ofMembers, "{\"level\":1} R");
        awaitReceived(byContent, "{\"level\":2} R");
        excluded.forEach(StandingMessagesIT::awaitReceived);
        awaitReceived(late);
    }

    @Test
    void shouldSendThousandsOfMessagesAfterOneMove() {
        String topic = stack.name("scooters");
        List<String> payloads = FieldStack.numbered("", 3_000);
        payloads.stream()
                .map(each -> publisher.publishAsync(
                        MqttPackets.message(topic, QOS_1, each, "entity", "scooter/" + each, "location", BRIDGE)
                                .extend()
                                .retain(true)
                                .build()))
                .toList()
                .forEach(CompletableFuture::join);
        MqttTestClient app = stack.subscriber(stack.east.port(), topic, "geofence", "AROUND (500)");

        move(app, POTSDAM, JUST_INSIDE, BRIDGE);

        await().until(() -> app.received().size() >= payloads.size());
        awaitReceived(
                app, app.payloads().stream().distinct().map(each -> each + " R").toArray(String[]::new));
    }

    @Test
    @OwnStack("kills an edge")
    @Tag("chaos")
    void shouldSendAMessageAfterACrashThatHasLostTheClientsLastMove() throws Exception {
        ChildProcess victim = stack.startEdgeProcess("victim");
        MqttTestClient before =
                stack.add(MqttTestClient.create(victim.port("mqtt"), "car")).startSession(3_600);
        before.subscribe(warnings, QOS_1);
        before.subscribe("marker", QOS_1);
        move(before, BRIDGE, POTSDAM);
        // Only the first location is stored at once. The car is in Potsdam, so it does not get the warning.
        retain("hazard/1", "ice", "location", BRIDGE, "geofence", "AROUND (500)");
        publisher.publish("marker", QOS_1, "marker", "entity", "hazard/1");
        await().until(() -> before.payloads().contains("marker"));
        victim.kill();

        MqttTestClient after = stack.add(MqttTestClient.create(stack.east.port(), "car"));
        await().atMost(FieldStack.TIMEOUT).ignoreExceptions().until(() -> after.resumeSession(3_600));
        move(after, BRIDGE);

        await().untilAsserted(() -> assertThat(after.received()).anyMatch(Mqtt5Publish::isRetain));
    }

    @Test
    void shouldKeepASessionThatRoamsFromGettingItsMessagesAgain() {
        retain("hazard/1", "ice", "location", BRIDGE, "geofence", "AROUND (500)");
        MqttTestClient before = stack.persistentClient(stack.west.port(), "car").startSession(3_600);
        before.subscribe(warnings, QOS_1);
        move(before, POTSDAM, BRIDGE);
        awaitReceived(before, "ice R");

        MqttTestClient after = stack.persistentClient(stack.east.port(), "car");
        assertThat(after.resumeSession(3_600)).isTrue();
        move(after, JUST_INSIDE);

        awaitReceived(after);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @OwnStack("kills an edge")
    void shouldTellEachBusAboutEachDistrictThatItEnters(boolean isEdgeKilled) throws Exception {
        List<PhysicalEntity> zones = Cluster.CITY.entities().stream()
                .filter(entity -> entity.id().value().startsWith("zone/"))
                .toList();
        Random random = new Random(7);
        Map<String, List<Location>> trips = new HashMap<>();
        for (int bus = 0; bus < 30; bus++) {
            // A bus reports 20 times from each zone, so that it is probably still driving when the edge is killed.
            trips.put(
                    "bus" + bus,
                    random.ints(12, 0, zones.size())
                            .mapToObj(zone -> zones.get(zone).geometry().getInteriorPoint())
                            .flatMap(point -> IntStream.range(0, 20)
                                    .mapToObj(i -> new Location(point.getX() + i * 1e-5, point.getY())))
                            .toList());
        }

        assertThat(driveThrough(zones, trips, isEdgeKilled)).isGreaterThan(250);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("real-data")
    @OwnStack("kills an edge, and changes the world")
    void shouldTellEachOfAustinsBusesAboutEachDistrictThatItEnters(boolean isEdgeKilled) throws Exception {
        Path austin = PublishedData.require("tracks/austin").resolve("tracks/austin");
        List<PhysicalEntity> districts = Austin.districts(austin.resolve("council-districts.geojson.gz"));
        Map<String, List<Location>> trips = Austin.day(austin).stream()
                .collect(Collectors.groupingBy(
                        row -> row[0], Collectors.mapping(StandingMessagesIT::locationOf, Collectors.toList())));
        stack.world.apply(ChangeSet.upsert(districts));

        assertThat(driveThrough(districts, trips, isEdgeKilled)).isEqualTo(1_317);
    }

    /**
     * Retains a warning for each district, and checks that each bus gets the warnings of exactly the districts on its
     * trip. Returns the number of pairs of a bus and a warning.
     */
    private int driveThrough(List<PhysicalEntity> districts, Map<String, List<Location>> trips, boolean isEdgeKilled)
            throws Exception {
        Set<String> expected = new HashSet<>();
        for (PhysicalEntity district : districts) {
            String id = district.id().value();
            await().ignoreExceptions().untilAsserted(() -> retain(id, id, "geofence", "ENTITY (" + id + ")"));
            PreparedGeometry area = PreparedGeometryFactory.prepare(district.geometry());
            trips.forEach((bus, trip) -> {
                if (trip.stream().anyMatch(location -> area.covers(location.point()))) {
                    expected.add(bus + " " + id);
                }
            });
        }

        ChildProcess victim = isEdgeKilled ? stack.startEdgeProcess("victim") : null;
        stack.proxy.redirect(victim == null ? stack.east.port() : victim.port("mqtt"), false);
        Set<String> received = ConcurrentHashMap.newKeySet();
        Map<String, MqttTestClient> buses = new HashMap<>();
        for (String bus : trips.keySet()) {
            MqttTestClient client = stack.add(MqttTestClient.builder(stack.proxy.port(), bus)
                    .listener(warning -> received.add(bus + " " + MqttPackets.payload(warning)))
                    .reconnecting()
                    .build());
            buses.put(bus, client.startSession(3_600));
        }
        buses.values().stream()
                .map(bus -> bus.subscribeAsync(warnings, 1))
                .toList()
                .forEach(CompletableFuture::join);

        // The last quarter of each trip waits for the kill, so that some warnings are still due on the next edge.
        CompletableFuture<Void> mayFinish = new CompletableFuture<>();
        List<CompletableFuture<Void>> driving = new ArrayList<>();
        trips.forEach((bus, trip) -> {
            int stop = trip.size() * 3 / 4;
            driving.add(drive(buses.get(bus), trip.subList(0, stop).iterator())
                    .thenCompose(arrived -> mayFinish)
                    .thenCompose(released -> drive(
                            buses.get(bus), trip.subList(stop, trip.size()).iterator())));
        });
        if (victim != null) {
            await().pollInterval(Duration.ofMillis(5)).until(() -> received.size() > expected.size() / 2);
            victim.kill();
            assertThat(received).hasSizeLessThan(expected.size());
            stack.proxy.redirect(stack.east.port(), false);
        }
        mayFinish.complete(null);
        CompletableFuture.allOf(driving.toArray(CompletableFuture<?>[]::new)).get(3, TimeUnit.MINUTES);

        await().untilAsserted(() ->
                assertThat(Sets.symmetricDifference(expected, received)).isEmpty());
        return expected.size();
    }

    private static Location locationOf(String[] position) {
        return new Location(Double.parseDouble(position[6]), Double.parseDouble(position[5]));
    }

    /** Reports each position when the previous one has been acknowledged. */
    private static CompletableFuture<Void> drive(MqttTestClient bus, Iterator<Location> trip) {
        return trip.hasNext()
                ? bus.publishAsync("hereabouts/location", 1, trip.next().toString())
                        .thenCompose(ack -> drive(bus, trip))
                : CompletableFuture.completedFuture(null);
    }
}
