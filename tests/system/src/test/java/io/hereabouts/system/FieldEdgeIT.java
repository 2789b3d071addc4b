package io.hereabouts.system;

import static io.hereabouts.system.FieldStack.QOS_1;
import static io.hereabouts.system.FieldStack.TIMEOUT;
import static io.hereabouts.system.FieldStack.awaitPayloads;
import static io.hereabouts.system.FieldStack.awaitStatus;
import static io.hereabouts.system.FieldStack.awaitUplink;
import static io.hereabouts.system.FieldStack.numbered;
import static io.hereabouts.system.FieldStack.overlay;
import static io.hereabouts.system.FieldStack.publish;
import static io.hereabouts.system.FieldStack.subscribe;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.field.FieldEdge;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.mqtt.ClearedContent;
import io.hereabouts.schemas.mqtt.RetainedAge;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import io.hereabouts.world.ChangeSet;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests field edges on the loopback address: alone, with an uplink, and in groups. */
class FieldEdgeIT {
    private static final String PARIS = "POINT (2.36 48.88)";
    private static final String IN_PARIS = "CIRCLE (2.36 48.88, 1000)";
    private static final long HOUR = 3_600;

    /** Numbers the forged uploads of all tests, because the stack drops a repeated sequence number as a duplicate. */
    private static final AtomicLong UPLOADS = new AtomicLong();

    @RegisterExtension
    static final SharedStack<FieldStack> STACK = SharedStack.of(FieldStack::new);

    private FieldStack stack;
    private FaultProxy radio;
    private int west;

    @BeforeEach
    void getStack() {
        stack = STACK.get();
        radio = stack.proxy;
        stack.add((AutoCloseable) radio::restore);
        west = stack.west.port();
    }

    @Test
    void shouldReplaceAndClearRetainedMessagesOfAnotherEntityOnBothSides() throws Exception {
        String topic = stack.name("sign");
        FieldEdge bus = stack.launch("bus", stack.uplink());
        awaitUplink(bus, true);
        MqttTestClient depot = stack.client(west, "depot");
        MqttTestClient onBoard = stack.subscriber(bus.port(), topic);
        MqttTestClient office = stack.subscriber(west, topic);
        BiFunction<String, List<String>, Mqtt5Publish> sign =
                (payload, properties) -> MqttPackets.message(topic, QOS_1, payload, properties.toArray(String[]::new))
                        .extend()
                        .retain(true)
                        .build();

        depot.publishAsync(sign.apply("old", List.of("entity", "sign/1"))).join();
        awaitPayloads(onBoard, "old");
        depot.publishAsync(sign.apply("new", List.of())).join();
        awaitPayloads(onBoard, "old", "new");
        await().untilAsserted(() -> assertThat(retainedOn(bus.port(), topic)).containsExactly("new"));

        onBoard.publishAsync(sign.apply("local", List.of("entity", "sign/2"))).join();
        onBoard.publishAsync(sign.apply("", List.of())).join();
        assertThat(retainedOn(bus.port(), topic)).isEmpty();
        await().until(() -> office.payloads().contains("local"));
        await().untilAsserted(() -> assertThat(retainedOn(west, topic)).isEmpty());
    }

    @Test
    void shouldClearARetainedMessageThroughTheContentFiltersThatItPassesOnBothSides() throws Exception {
        String topic = stack.name("warning");
        FieldEdge bus = stack.launch("bus", stack.uplink());
        awaitUplink(bus, true);
        String severe = "payload.level > 2 && user_properties.kind == 'storm'";
        List<MqttTestClient> subscribers = List.of(
                stack.subscriber(west, topic, "content-filter", severe),
                stack.subscriber(west, "$share/g/" + topic, "content-filter", severe),
                stack.subscriber(bus.port(), topic, "content-filter", severe));
        await().atMost(TIMEOUT)
                .until(() -> !stack.east.subscriptions(stack.relayId("bus")).isEmpty());
        String large = "{\"level\": 3, \"text\": \"" + "x".repeat(ClearedContent.MAX_BYTES) + "\"}";

        List<String> expected = new ArrayList<>();
        for (int port : List.of(west, bus.port())) {
            MqttTestClient service = stack.client(port, "service-" + port);
            for (String payload : List.of("{\"level\": 1}", "", "{\"level\": 1}", "{\"level\": 3}", "", large, "")) {
                String[] kind = payload.isEmpty() ? new String[0] : new String[] {"kind", "storm"};
                service.blocking()
                        .publish(MqttPackets.message(topic, QOS_1, payload, kind)
                                .extend()
                                .retain(true)
                                .build());
            }
            Collections.addAll(expected, "{\"level\": 3}", "", large, "");
            subscribers.forEach(each -> awaitPayloads(each, expected));
        }

        assertThat(subscribers.stream().flatMap(each -> each.received().stream()))
                .flatMap(publish -> publish.getUserProperties().asList())
                .noneMatch(property -> property.getName().toString().contains("cleared"));
    }

    @Test
    void shouldFreeTheMemoryOfAnExpiredRetainedMessage() throws Exception {
        FieldEdge bus = stack.launch("expiry", stack.uplink(), "edge.retained-bytes=1048576");
        MqttTestClient sensor = stack.client(bus.port(), "sensor");
        Function<String, Integer> retain =
                topic -> sensor.publishAsync(MqttPackets.message(stack.name(topic), QOS_1, "x".repeat(300_000))
                                .extend()
                                .retain(true)
                                .messageExpiryInterval(3)
                                .build())
                        .join()
                        .code();

        assertThat(retain.apply("first")).isZero();
        assertThat(retain.apply("second")).as("Quota exceeded").isEqualTo(0x97);
        await().pollInterval(Duration.ofMillis(500)).until(() -> retain.apply("second") == 0);
    }

    private static List<String> retainedOn(int port, String topic) {
        try (MqttTestClient late =
                MqttTestClient.connected(port, UUID.randomUUID().toString())) {
            late.subscribe(topic, QOS_1);
            late.publish(topic, QOS_1, "end");
            await().until(() -> late.payloads().contains("end"));
            return late.received().stream()
                    .filter(Mqtt5Publish::isRetain)
                    .map(MqttPackets::payload)
                    .toList();
        }
    }

    @Test
    void shouldServeItsClientsWhileCutOffAndCatchUpBothWays() throws Exception {
        String zoneTopic = stack.name("zone");
        String warning = stack.name("warning");
        String alert = stack.name("alert");
        FieldEdge bus = stack.launch("bus", stack.uplink());
        awaitUplink(bus, true);
        MqttTestClient office = stack.subscriber(west, stack.name("bus/#"));
        MqttTestClient depot = stack.client(west, "depot");
        MqttTestClient sensor = stack.client(bus.port(), "sensor");
        MqttTestClient plain = stack.subscriber(bus.port(), stack.name("bus/#"));
        MqttTestClient zone = stack.subscriber(bus.port(), zoneTopic, "neighborhood", TwoEdges.neighborhood());
        MqttTestClient fenced =
                stack.subscriber(bus.port(), warning, "geofence", IN_PARIS, "content-filter", "payload != 0");
        MqttTestClient located = stack.subscriber(bus.port(), alert);
        located.publish("hereabouts/location", QOS_1, PARIS);
        depot.publish(zoneTopic, QOS_1, "live", "entity", TwoEdges.neighbor());
        awaitPayloads(zone, "live");

        radio.cut();
        awaitUplink(bus, false);
        long before = System.currentTimeMillis();
        publish(sensor, stack.name("bus/7"), numbered("", 50));
        long after = System.currentTimeMillis();
        sensor.publish(zoneTopic, QOS_1, "outside", "entity", "bus/7");
        sensor.publish(zoneTopic, QOS_1, "local", "entity", TwoEdges.neighbor());
        for (MqttTestClient from : List.of(sensor, depot)) {
            from.publish(warning, QOS_1, "0", "entity", "e", "location", PARIS);
            from.publish(warning, QOS_1, "1", "entity", "e", "location", "POINT (2.5 48.88)");
            from.publish(warning, QOS_1, "2", "entity", "e", "location", PARIS);
            from.publish(alert, QOS_1, "far", "entity", "e", "geofence", "CIRCLE (8 50, 1000)");
            from.publish(alert, QOS_1, "near", "entity", "e", "geofence", IN_PARIS);
        }
        depot.publish(zoneTopic, QOS_1, "missed", "entity", TwoEdges.neighbor());
        awaitPayloads(plain, numbered("", 50));
        awaitPayloads(zone, "live", "local");
        assertThat(subscribe(sensor, zoneTopic, "neighborhood", TwoEdges.neighborhood()))
                .isEqualTo(Ack.granted(1));
        assertThat(subscribe(
                                sensor,
                                zoneTopic,
                                "neighborhood",
                                TwoEdges.CITY.oneStageDescriptor().replaceAll("\\s", ""))
                        .code())
                .isEqualTo(0x97);
        assertThat(subscribe(
                                sensor,
                                zoneTopic,
                                "neighborhood",
                                "{\"stages\":[{\"references\":[\"zone/1\"],\"moving\":true}]}")
                        .code())
                .isEqualTo(0x83);
        assertThat(subscribe(sensor, zoneTopic, "geofence", "ENTITY (zone/1)").code())
                .isEqualTo(0x83);
        assertThat(subscribe(sensor, zoneTopic, "geofence", "AROUND (bus/7, 500)")
                        .reason())
                .endsWith("or for AROUND with an entity");
        assertThat(office.payloads()).isEmpty();

        radio.restore();
        awaitPayloads(office, numbered("", 50));
        awaitPayloads(zone, "live", "local", "missed");
        awaitPayloads(fenced, "2", "2");
        awaitPayloads(located, "near", "near");
        assertThat(fenced.received())
                .map(each -> MqttPackets.propertyValue(each, "location"))
                .containsOnly(PARIS);
        assertThat(located.received())
                .map(each -> MqttPackets.propertyValue(each, "geofence"))
                .containsOnly(IN_PARIS);
        awaitStatus(bus, status -> status.journal().backlog() == 0);
        assertThat(plain.payloads()).isEqualTo(numbered("", 50));
        assertThat(inKafka(stack.name("bus/7")))
                .hasSize(50)
                .allSatisfy(each -> assertThat(each.getEventTime()).isBetween(before, after));
    }

    @Test
    void shouldDownloadButNotAcceptMessagesToAnEntity() throws Exception {
        String topic = stack.name("alert");
        String paris = stack.name("paris");
        String geofence = "ENTITY (" + paris + ")";
        stack.put(new PhysicalEntity(
                EntityId.of(paris),
                GeometryCodec.readWkt("POLYGON ((2 48, 3 48, 3 49, 2 49, 2 48))"),
                new TreeSet<>(List.of(Category.of("city")))));
        FieldEdge bus = stack.launch("bus", stack.uplink());
        awaitUplink(bus, true);
        MqttTestClient outside = stack.subscriber(bus.port(), topic);
        MqttTestClient inside = stack.subscriber(bus.port(), topic);
        outside.publish("hereabouts/location", QOS_1, "POINT (8 50)");
        inside.publish("hereabouts/location", QOS_1, PARIS);

        assertThat(inside.publishAsync(MqttPackets.message(topic, QOS_1, "local", "geofence", geofence))
                        .join()
                        .reason())
                .startsWith("geofence: a field edge has no world model for ENTITY");
        MqttTestClient depot = stack.client(west, "depot");
        depot.publish(topic, QOS_1, "for Paris", "geofence", geofence);
        depot.publish(topic, QOS_1, "for all");

        awaitPayloads(inside, "for Paris", "for all");
        awaitPayloads(outside, "for all");
        assertThat(MqttPackets.propertyValue(inside.received().remove(), "geofence"))
                .isEqualTo(geofence);
    }

    @Test
    void shouldSendLocalAndDownloadedRetainedMessagesBeforeLiveOnes() throws Exception {
        String stop = stack.name("stop/");
        FieldEdge ship = launchShip();
        MqttTestClient depot = stack.client(west, "depot");
        numbered("", 20).forEach(each -> retain(depot, stop + each, each));
        retain(stack.client(ship.port(), "first"), stop + "next", "replaced");
        retain(stack.client(ship.port(), "second"), stop + "next", "local");

        MqttTestClient display = stack.subscriber(ship.port(), stop + "#");
        display.publish(stop + "next", MqttQos.AT_MOST_ONCE, "live");

        await().atMost(TIMEOUT).until(() -> display.payloads().contains("live"));
        assertThat(display.payloads())
                .hasSize(22)
                .containsAll(numbered("", 20))
                .contains("local")
                .endsWith("live");
        awaitStatus(ship, status -> status.journal().backlog() == 0);
    }

    @Test
    void shouldSendTheRestOfTheRetainedMessagesAfterARestart() throws Exception {
        FieldEdge tram = stack.launch("restarted");
        MqttTestClient publisher = stack.client(tram.port(), "publisher");
        numbered("", 2_000).stream()
                .map(each -> MqttPackets.message("stop/" + each, QOS_1, each)
                        .extend()
                        .retain(true)
                        .build())
                .map(publisher::publishAsync)
                .toList()
                .forEach(CompletableFuture::join);
        try (RawMqtt display = RawMqtt.withSession(tram.port(), "display")) {
            display.subscribe(new byte[0], "stop/#", 1);
            assertThat(display.granted(1)).containsExactly(1);
            display.receiveQos1();
        }
        tram.close();

        try (MqttTestClient display =
                MqttTestClient.create(stack.launch("restarted").port(), "display")) {
            assertThat(display.resumeSession(0)).isTrue();
            display.publish("stop/next", QOS_1, "live");

            await().atMost(TIMEOUT).until(() -> display.payloads().contains("live"));
            assertThat(display.payloads().size()).isEqualTo(2_001);
        }
    }

    private static void retain(MqttTestClient client, String topic, String payload) {
        client.blocking()
                .publish(MqttPackets.message(topic, QOS_1, payload)
                        .extend()
                        .retain(true)
                        .build());
    }

    @Test
    @Tag("slow")
    void shouldPassTheLargestPublishThroughJournalOverlayAndUplink() throws Exception {
        String up = stack.name("large/photo/up");
        String down = stack.name("large/photo/down");
        int one = Ports.free();
        int other = Ports.free();
        FieldEdge gateway = stack.launch("large-gateway", overlay(one, other, stack.uplink()));
        FieldEdge peer = stack.launch("large-peer", overlay(other, one));
        awaitUplink(gateway, true);
        String payload = "x".repeat(1_799_944 - stack.name("").length());
        MqttTestClient office = stack.subscriber(west, up);

        retain(stack.client(peer.port(), "camera"), up, payload);
        retain(office, down, payload);

        for (MqttTestClient each : List.of(office, stack.subscriber(peer.port(), down))) {
            await().atMost(TIMEOUT).until(() -> each.payloads().equals(List.of(payload)));
        }
    }

    @Test
    void shouldApplyDeviceRulesAndDateWhatArrivesLate() throws Exception {
        Clock anHourAgo = Clock.offset(Clock.systemUTC(), Duration.ofHours(-1));
        FieldEdge van = stack.launch(anHourAgo, "van", stack.uplink(), "rules.file=../../docs/examples/devices.yaml");
        MqttTestClient office = stack.subscriber(west, "tele/#");
        MqttTestClient local = stack.subscriber(van.port(), "tele/#");
        long before = anHourAgo.millis();

        local.publish("tele/plug/STATE", QOS_1, "late");

        awaitPayloads(office, "late");
        awaitPayloads(local, "late");
        assertThat(MqttPackets.propertyValues(office.received().element(), "entity"))
                .containsExactly("sensor/plug");
        assertThat(Instant.parse(MqttPackets.propertyValue(office.received().element(), "event-time"))
                        .toEpochMilli())
                .isBetween(before, anHourAgo.millis());
        assertThat(MqttPackets.propertyValues(local.received().element(), "event-time"))
                .isEmpty();
    }

    @Test
    void shouldDeliverWarningsWhoseIdsARelayHasGuessedOrCopied() throws Exception {
        String chart = stack.name("chart");
        FieldEdge ship = launchShip();
        MqttTestClient bridge = stack.subscriber(ship.port(), stack.name("sea/#"));
        MqttTestClient spy = stack.subscriber(west, chart);
        MqttTestClient coastGuard = stack.client(west, "coast-guard");
        MqttTestClient relay = connectRelay();
        coastGuard
                .blocking()
                .publish(MqttPackets.message(chart, QOS_1, "reef", "entity", "e")
                        .extend()
                        .retain(true)
                        .build());
        awaitPayloads(spy, "reef");
        BigInteger seen = new BigInteger(publicationIds(spy).get(0), 16);
        List<String> chosen = IntStream.range(0, 6)
                .mapToObj(i -> "%032x".formatted(seen.add(BigInteger.valueOf(i))))
                .toList();
        chosen.forEach(id -> assertThat(
                        upload(relay, forged(stack.name("sea/chat")).setPublicationId(id)))
                .isEqualTo(Ack.SUCCESS));
        await().until(() -> bridge.received().size() == 6);

        publish(coastGuard, stack.name("sea/warning"), numbered("storm", 5));

        await().untilAsserted(() -> assertThat(bridge.payloads()).containsAll(numbered("storm", 5)));
        awaitPayloads(stack.subscriber(ship.port(), chart), "reef");
        assertThat(publicationIds(bridge)).doesNotHaveDuplicates().doesNotContainAnyElementsOf(chosen);
    }

    @Test
    void shouldShowOneIdOnBoardAndAshoreThatNoOtherRelayCanCopy() throws Exception {
        String topic = stack.name("ferry");
        FieldEdge ship = launchShip();
        MqttTestClient ashore = stack.subscriber(west, topic);
        MqttTestClient onBoard = stack.subscriber(ship.port(), topic);
        publish(onBoard, topic, List.of("mayday"));
        awaitPayloads(onBoard, "mayday");
        awaitPayloads(ashore, "mayday");
        String id = publicationIds(onBoard).get(0);

        upload(connectRelay(), forged(topic).setPublicationId(id));

        awaitPayloads(ashore, "mayday", "forged");
        assertThat(publicationIds(ashore)).startsWith(id).doesNotHaveDuplicates();
    }

    @Test
    void shouldAcceptAnyPublisherAndEventTimeFromARelay() {
        String topic = stack.name("stated");
        assertThat(upload(connectRelay(), forged(topic).setEventTime(1_000))).isEqualTo(Ack.SUCCESS);

        assertThat(inKafka(topic)).singleElement().satisfies(stored -> {
            assertThat(stored.getPublisher()).isEqualTo("somebody");
            assertThat(stored.getEventTime()).isEqualTo(1_000);
        });
    }

    @Test
    void shouldStripTheUserPropertiesThatARelayForges() {
        String topic = stack.name("forgery");
        MqttTestClient office = stack.subscriber(west, topic);
        List<UserProperty> properties = List.of(
                new UserProperty("entity", "police/1"),
                new UserProperty("kafka-topic", "audit"),
                new UserProperty("location", PARIS),
                new UserProperty("geofence", IN_PARIS),
                new UserProperty("event-time", "2024-03-01T12:00:00Z"),
                new UserProperty("event-time", "1999-03-01T12:00:00Z"),
                new UserProperty("replayed", "true"),
                new UserProperty("replayed", "false"),
                new UserProperty("detect", "enter depot"),
                new UserProperty("line", "M41"));

        upload(connectRelay(), forged(topic).setUserProperties(properties));

        awaitPayloads(office, "forged");
        assertThat(office.received().element().getUserProperties().asList())
                .map(each -> each.getName() + "=" + each.getValue())
                .containsExactly(
                        "event-time=2024-03-01T12:00:00Z",
                        "replayed=true",
                        "line=M41",
                        "entity=pirate/1",
                        "publication-id=" + publicationIds(office).get(0));
    }

    @Test
    void shouldAuthorizeAnUploadBeforeParsingItsGeofence() {
        MqttTestClient relay = connectRelay();

        assertThat(upload(relay, forged("hereabouts/in/x").setGeofence("POLYGON ("))
                        .code())
                .isEqualTo(0x87);
        assertThat(upload(relay, forged("allowed").setGeofence("POLYGON (")).code())
                .isEqualTo(0x83);
    }

    @Test
    void shouldRefuseUploadsThatNoPublishCouldHaveCaused() {
        String topic = stack.name("odd");
        MqttTestClient office = stack.subscriber(west, topic + "/#");
        MqttTestClient relay = connectRelay();

        assertThat(Stream.of(
                        forged("odd/".repeat(10_000)).setRetain(true),
                        forged(topic).setEdge(""),
                        forged(topic).setPublisher("x".repeat(100_000)),
                        forged(topic).setEventTime(Long.MIN_VALUE),
                        forged(topic).setPayloadFormatIndicator(7)))
                .map(each -> upload(relay, each).code())
                .containsOnly(0x83);
        assertThat(upload(relay, forged("$hereabouts/events/forged/silent")).code())
                .isEqualTo(0x90);
        assertThat(upload(relay, forged(topic))).isEqualTo(Ack.SUCCESS);
        awaitPayloads(office, "forged");
    }

    @Test
    void shouldKeepANewerRetainedMessageWhenAnOlderOneIsUploadedOrReplayed() {
        String topic = stack.name("newest");
        MqttTestClient relay = connectRelay();
        MqttTestClient depot = stack.client(west, "depot");
        MqttTestClient office = stack.subscriber(west, topic);
        Function<String, Publication.Builder> old = payload -> forged(topic)
                .setPublicationId("id-" + payload)
                .setRetain(true)
                .setEventTime(1_000)
                .setPayload(UTF_8.encode(payload));
        depot.blocking()
                .publish(MqttPackets.message(topic, QOS_1, "live", "entity", "pirate/1")
                        .extend()
                        .retain(true)
                        .build());
        await().until(() -> retainedOn(west, topic).equals(List.of("live")));

        assertThat(upload(relay, old.apply(""))).isEqualTo(Ack.SUCCESS);
        assertThat(upload(relay, old.apply("uploaded"))).isEqualTo(Ack.SUCCESS);
        depot.blocking()
                .publish(MqttPackets.message(
                                topic,
                                QOS_1,
                                "replayed",
                                "entity",
                                "pirate/1",
                                "replayed",
                                "true",
                                "event-time",
                                "2024-03-01T10:15:00Z")
                        .extend()
                        .retain(true)
                        .build());
        await().until(() -> office.payloads().containsAll(List.of("uploaded", "replayed")));
        assertThat(office.payloads()).doesNotContain("");
        assertThat(retainedOn(west, topic)).containsExactly("live");

        Publication.Builder ofSlowClock = old.apply("new");
        upload(relay, ofSlowClock.setUserProperties(RetainedAge.increased(ofSlowClock.build(), 0)));
        await().until(() -> retainedOn(west, topic).equals(List.of("new")));
    }

    @Test
    void shouldClearARetainedMessageOfAFieldEdgeWhoseClockIsSlightlyAhead() {
        String topic = stack.name("skew");
        MqttTestClient relay = connectRelay();
        upload(relay, forged(topic).setRetain(true).setEdge("ahead").setEventTime(System.currentTimeMillis() + 4_500));
        await().until(() -> retainedOn(west, topic).equals(List.of("forged")));

        Publication.Builder clearing =
                forged(topic).setPublicationId("clearing").setRetain(true).setPayload(ByteBuffer.allocate(0));
        upload(relay, clearing.setUserProperties(RetainedAge.increased(clearing.build(), 0)));

        await().until(() -> retainedOn(west, topic).isEmpty());
    }

    @Test
    void shouldNotLetAnOutdatedReplayClearTheMessageOfAnotherKey() {
        String topic = stack.name("otherkey");
        MqttTestClient depot = stack.client(west, "depot");
        MqttTestClient office = stack.subscriber(west, topic);
        depot.blocking()
                .publish(MqttPackets.message(topic, QOS_1, "live", "entity", "pirate/1")
                        .extend()
                        .retain(true)
                        .build());
        await().until(() -> retainedOn(west, topic).equals(List.of("live")));

        for (String payload : List.of("", "replayed")) {
            depot.blocking()
                    .publish(MqttPackets.message(
                                    topic, QOS_1, payload, "replayed", "true", "event-time", "2024-03-01T10:15:00Z")
                            .extend()
                            .retain(true)
                            .build());
        }

        await().until(() -> office.payloads().contains("replayed"));
        assertThat(office.payloads()).doesNotContain("");
        assertThat(retainedOn(west, topic)).containsExactly("live");
    }

    private MqttTestClient connectRelay() {
        return stack.add(MqttTestClient.connected(west, stack.relayId("pirate")));
    }

    private Publication.Builder forged(String topic) {
        return Publication.newBuilder()
                .setTopic(topic)
                .setPublicationId("id")
                .setPublisher("somebody")
                .setEdge(stack.name("pirate"))
                .setQos(1)
                .setRetain(false)
                .setEventTime(System.currentTimeMillis())
                .setUserProperties(List.of())
                .setPayload(UTF_8.encode("forged"));
    }

    private Ack upload(MqttTestClient relay, Publication.Builder publication) {
        RelayedPublication relayed = RelayedPublication.newBuilder()
                .setEpoch(1)
                .setSequence(UPLOADS.incrementAndGet())
                .setKey("pirate/1")
                .setPublication(ByteBuffer.wrap(Framing.encode(publication.build())))
                .build();
        return relay.publishAsync(Mqtt5Publish.builder()
                        .topic(UplinkProtocol.TOPIC)
                        .qos(QOS_1)
                        .payload(Framing.encode(relayed))
                        .build())
                .join();
    }

    private static List<String> publicationIds(MqttTestClient client) {
        return client.received().stream()
                .flatMap(each -> MqttPackets.propertyValues(each, "publication-id").stream())
                .toList();
    }

    @Test
    @Tag("slow")
    void shouldLoseOnlyTheDamagedMessageOfABacklogAndReportIt() throws Exception {
        String topic = stack.name("damaged");
        MqttTestClient office = stack.subscriber(west, topic);
        List<String> expected = new ArrayList<>(numbered("reading-", 300));
        FieldEdge before = stack.launch("damaged");
        MqttTestClient offline =
                stack.add(MqttTestClient.create(before.port(), "offline")).startSession(HOUR);
        offline.subscribe(topic, QOS_1);
        offline.disconnect();
        publish(stack.client(before.port(), "sensor"), topic, expected);
        before.close();
        flipBitInWriteAheadLog("damaged", expected.remove(9));

        radio.cut();
        FieldEdge after = stack.launch("damaged", stack.uplink());
        publish(stack.client(after.port(), "sensor"), topic, List.of("later"));
        expected.add("later");
        radio.restore();

        awaitPayloads(office, expected);
        MqttTestClient resumed = stack.add(MqttTestClient.create(after.port(), "offline"));
        assertThat(resumed.resumeSession(HOUR)).isTrue();
        awaitPayloads(resumed, expected);
        awaitStatus(after, status -> status.journal().backlog() == 0);
        assertThat(after.status().journal().damage())
                .singleElement()
                .satisfies(damage -> assertThat(damage.report()).contains("299 of at least 300"));
    }

    @Test
    @Tag("slow")
    void shouldUploadFromAPeerWhatTheDamagedJournalOfAGatewayHasLost() throws Exception {
        String topic = stack.name("convoy");
        int one = Ports.free();
        int other = Ports.free();
        MqttTestClient office = stack.subscriber(west, topic);
        FieldEdge origin = stack.launch("origin", overlay(one, other));
        FieldEdge courier = stack.launch("courier", overlay(other, one));
        publish(stack.client(origin.port(), "sensor"), topic, numbered("reading-", 20));
        awaitStatus(courier, status -> status.journal().backlog() == 20);
        origin.close();
        courier.close();
        flipBitInWriteAheadLog("courier", "reading-9");

        stack.launch("courier", overlay(other, one, stack.uplink()));
        await().atMost(TIMEOUT).until(() -> office.received().size() == 19);
        FieldEdge returned = stack.launch("origin", overlay(one, other));

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(office.payloads()).containsAll(numbered("reading-", 20)));
        awaitStatus(returned, status -> status.journal().backlog() == 0);
        assertThat(Set.copyOf(publicationIds(office))).hasSize(20);
    }

    private void flipBitInWriteAheadLog(String edge, String payload) throws IOException {
        try (var logs = Files.newDirectoryStream(stack.dataOf(edge).resolve("field/journal"), "*.log")) {
            Path log = logs.iterator().next();
            byte[] bytes = Files.readAllBytes(log);
            bytes[new String(bytes, ISO_8859_1).indexOf(payload)] ^= 1;
            Files.write(log, bytes);
        }
    }

    private List<Publication> inKafka(String topic) {
        List<byte[]> values = new ArrayList<>();
        TopicReader.readAll(stack.kafka, stack.topics.publications(), record -> values.add(record.value()));
        List<Publication> found = new ArrayList<>();
        for (byte[] value : values) {
            try {
                found.add(Framing.decode(value, Publication.class));
            } catch (UndecodableException e) {
                throw new AssertionError(e);
            }
        }
        return found.stream().filter(each -> each.getTopic().equals(topic)).toList();
    }

    /** The group is the chain a - b - c, which splits between b and c. Only a has an uplink. */
    @ParameterizedTest
    @ValueSource(strings = {"replicate", "mft"})
    @Tag("core")
    void shouldSplitAndMergeAGroupAndLetAClientRoamInIt(String protocol) throws Exception {
        String topic = stack.name("group");
        String setting = "overlay.protocol=" + protocol;
        int portA = Ports.free();
        int portB = Ports.free();
        int portC = Ports.free();
        OverlayLink link = stack.add(new OverlayLink(portB, portC));
        FieldEdge a = stack.launch(protocol + "-a", overlay(portA, portB, setting, stack.uplink()));
        FieldEdge b = stack.launch(protocol + "-b", overlay(portB, portA, setting));
        FieldEdge c = stack.launch(protocol + "-c", overlay(portC, link.portOfFirst(), setting));
        MqttTestClient atA = stack.subscriber(a.port(), topic);
        MqttTestClient atC = stack.subscriber(c.port(), topic);
        MqttTestClient first =
                stack.add(MqttTestClient.create(a.port(), "walker")).startSession(HOUR);
        first.subscribe(topic, QOS_1, "content-filter", "topic != ''");
        first.disconnect();
        awaitRoute(atA, c, "ping-c");
        awaitRoute(atC, a, "ping-a");

        link.cut();
        awaitStatus(b, status -> !status.overlay().links().contains(stack.name(protocol + "-c")));
        awaitStatus(c, status -> status.overlay().links().isEmpty());
        publish(atA, topic, numbered("a", 10));
        publish(atC, topic, numbered("c", 10));
        awaitPayloads(atA, numbered("a", 10));
        awaitPayloads(atC, numbered("c", 10));

        link.restore();
        List<String> all = Stream.concat(numbered("a", 10).stream(), numbered("c", 10).stream())
                .toList();
        awaitInAnyOrder(atA, all);
        awaitInAnyOrder(atC, all);

        MqttTestClient second = stack.add(MqttTestClient.create(c.port(), "walker"));
        assertThat(second.resumeSession(HOUR)).isTrue();
        awaitInAnyOrder(second, all);
        // Edge a must have heard of the move. Otherwise it takes c's claim for the newer one, and refuses the client.
        awaitRoute(atA, c, "pong-c");
        awaitRoute(atC, a, "pong-a");
        MqttTestClient third = stack.add(MqttTestClient.create(a.port(), "walker"));
        assertThat(third.resumeSession(HOUR)).isTrue();
        assertThat(second.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x8E);
        publish(atC, topic, List.of("after"));
        await().atMost(TIMEOUT).until(() -> third.payloads().contains("after"));
        // Messages that were in flight during the move may arrive again, as after any reconnect.
        assertThat(third.payloads()).doesNotHaveDuplicates();

        if (protocol.equals("replicate")) {
            awaitStatus(
                    c,
                    status -> status.journal().backlog() == 0
                            && !status.overlay().gateways().isEmpty());
            assertThat(inKafka(topic)).hasSize(21);
            MqttTestClient zone =
                    stack.subscriber(c.port(), stack.name("zone"), "neighborhood", TwoEdges.neighborhood());
            stack.client(west, "depot")
                    .publish(stack.name("zone"), QOS_1, "by the gateway", "entity", TwoEdges.neighbor());
            awaitPayloads(zone, "by the gateway");
            assertThat(atC.payloads()).hasSize(21);
        }
    }

    /** The group is the chain a - b - c, and the bytes between a and b are counted. */
    @Test
    void shouldSendOnlyWhatAContentFilterAcceptsThroughAnMftGroup() throws Exception {
        String mft = "overlay.protocol=mft";
        int portA = Ports.free();
        int portB = Ports.free();
        OverlayLink link = stack.add(new OverlayLink(portB, portA));
        FieldEdge b = stack.launch("content-b", overlay(portB, Ports.free(), mft));
        FieldEdge a = stack.launch("content-a", overlay(portA, link.portOfFirst(), mft));
        FieldEdge c = stack.launch("content-c", overlay(Ports.free(), portB, mft));
        MqttTestClient sensor = stack.client(a.port(), "sensor");
        MqttTestClient fast = stack.subscriber(c.port(), "speed", "content-filter", "payload.speed > 50");
        MqttTestClient away = stack.add(MqttTestClient.create(c.port(), "away")).startSession(HOUR);
        away.subscribe("speed", QOS_1, "content-filter", "payload.speed == 0");
        away.disconnect();
        awaitRoute(sensor, c, "ping");
        String large = "{\"speed\":10}" + " ".repeat(50_000);
        long before = link.tcpBytes();

        publish(sensor, "speed", List.of(large, "{\"speed\":0}", large, "{\"speed\":57}"));
        awaitPayloads(fast, "{\"speed\":57}");

        assertThat(link.tcpBytes() - before).isLessThan(large.length());
        MqttTestClient moved = stack.add(MqttTestClient.create(b.port(), "away"));
        assertThat(moved.resumeSession(HOUR)).isTrue();
        awaitPayloads(moved, "{\"speed\":0}");

        retain(sensor, "speed", "{\"speed\":60}");
        retain(sensor, "speed", "{\"speed\":20}");
        sensor.publish("speed", QOS_1, "{\"speed\":70}");
        awaitPayloads(fast, "{\"speed\":57}", "{\"speed\":60}", "{\"speed\":70}");
        assertThat(retainedOn(c.port(), "speed")).containsExactly("{\"speed\":20}");
    }

    @Test
    void shouldKeepTheQueueOfAClientThatMovesBackAndForthInAnMftGroupWithoutAcknowledging() throws Exception {
        String topic = stack.name("wavering");
        int portA = Ports.free();
        int portB = Ports.free();
        FieldEdge a = stack.launch("wavering-a", overlay(portA, portB, "overlay.protocol=mft"));
        FieldEdge b = stack.launch("wavering-b", overlay(portB, portA, "overlay.protocol=mft"));
        MqttTestClient atA = stack.client(a.port(), "sensor-a");
        MqttTestClient atB = stack.client(b.port(), "sensor-b");
        MqttTestClient first =
                stack.add(MqttTestClient.create(a.port(), "wavering")).startSession(HOUR);
        first.subscribe(topic, QOS_1);
        first.disconnect();
        awaitRoute(atB, a, "wavering-ping");
        publish(atA, topic, List.of("from a"));
        publish(atB, topic, List.of("from b"));

        List<FieldEdge> stops = List.of(b, a, b, a);
        for (int i = 0; i < stops.size(); i++) {
            awaitRoute(atA, b, "wavering-b" + i);
            awaitRoute(atB, a, "wavering-a" + i);
            MqttTestClient moved = stack.add(MqttTestClient.builder(stops.get(i).port(), "wavering")
                    .manualAcknowledgement()
                    .build());
            assertThat(moved.resumeSession(HOUR)).isTrue();
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(moved.payloads()).contains("from a", "from b"));
        }
    }

    private static void awaitInAnyOrder(MqttTestClient client, List<String> expected) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(client.payloads()).containsExactlyInAnyOrderElementsOf(expected));
    }

    /**
     * Waits until publications from the client reach the other field edge. This is needed because a SUBACK does not
     * wait for the group. Links preserve order, so after a call for each direction, all earlier subscriptions and
     * announcements have propagated too.
     */
    private void awaitRoute(MqttTestClient from, FieldEdge to, String name) {
        String topic = stack.name(name);
        MqttTestClient probe = stack.subscriber(to.port(), topic);
        await().atMost(TIMEOUT).until(() -> {
            from.publish(topic, QOS_1, "");
            return !probe.received().isEmpty();
        });
    }

    @Test
    void shouldKeepBacklogSessionsRetainedMessagesAndMembersOverACrashWhileCutOff() throws Exception {
        String numbers = stack.name("kill/n");
        String state = stack.name("kill/r");
        Path descriptor = Files.writeString(stack.directory.resolve("zone.json"), TwoEdges.neighborhood());
        MqttTestClient office = stack.subscriber(west, stack.name("kill/#"));
        FieldEdge first = stack.launch("kill", stack.uplink(), "field.neighborhoods=" + descriptor);
        awaitStatus(first, status -> status.members().neighborhoods() == 1);
        radio.cut();
        MqttTestClient offline =
                stack.add(MqttTestClient.create(first.port(), "offline")).startSession(HOUR);
        offline.subscribe(numbers, MqttQos.EXACTLY_ONCE);
        offline.disconnect();
        MqttTestClient sensor = stack.client(first.port(), "sensor");
        sensor.blocking()
                .publish(MqttPackets.message(state, MqttQos.EXACTLY_ONCE, "state", "entity", "bus/7")
                        .extend()
                        .retain(true)
                        .build());
        publish(sensor, numbers, numbered("", 300));

        Path crashed = copyOfRunningJournal("kill");
        first.close();
        FieldEdge second = stack.launch("kill", stack.uplink(), "data=" + crashed);

        MqttTestClient resumed = stack.add(MqttTestClient.create(second.port(), "offline"));
        assertThat(resumed.resumeSession(HOUR)).isTrue();
        awaitPayloads(resumed, numbered("", 300));
        assertThat(second.status().journal().damage()).isEmpty();
        awaitPayloads(stack.subscriber(second.port(), state), "state");
        assertThat(subscribe(resumed, "any", "neighborhood", TwoEdges.neighborhood()))
                .isEqualTo(Ack.granted(1));
        radio.restore();
        awaitPayloads(
                office,
                Stream.concat(Stream.of("state"), numbered("", 300).stream()).toList());
        awaitPayloads(stack.subscriber(west, state), "state");
    }

    /** Returns a data directory with the journal that a kill of the edge would leave behind now. */
    private Path copyOfRunningJournal(String edge) throws IOException {
        Path data = stack.dataOf(edge + "-crashed");
        Path copy = Files.createDirectories(data.resolve("field/journal"));
        try (Stream<Path> files = Files.list(stack.dataOf(edge).resolve("field/journal"))) {
            // The file SYNCED is copied before the write-ahead log, so that it cannot be ahead of the log.
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.copy(file, copy.resolve(file.getFileName()));
            }
        }
        return data;
    }

    @Test
    @Tag("slow")
    void shouldUploadABacklogOfTwelveOnceWhenTheFirstUplinkFailsAfterTwo() throws Exception {
        String topic = stack.name("failover");
        FaultProxy toWest = stack.add(FaultProxy.to("127.0.0.1", west));
        toWest.cut();
        radio.cut();
        FieldEdge bus = stack.launch("failover", stack.uplink() + ",mqtt://127.0.0.1:" + toWest.port());
        MqttTestClient office = stack.subscriber(west, topic);
        List<String> backlog = numbered("x".repeat(10_000), 12);
        publish(stack.client(bus.port(), "sensor"), topic, backlog);

        radio.restoreFor(25_000);
        await().atMost(TIMEOUT).until(() -> office.received().size() == 2);
        radio.cut();
        toWest.restore();

        awaitPayloads(office, backlog);
        awaitStatus(bus, status -> status.journal().backlog() == 0);
        assertThat(inKafka(topic)).hasSize(12);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @Tag("slow")
    void shouldRefuseWhileTheDiskIsFullAndLoseNothingAcknowledged(boolean byItself) throws Exception {
        String topic = stack.name("disk");
        Path data = stack.dataOf("bus");
        stack.add(SmallDisk.SmallFileSystem.mount(data));
        radio.cut();
        FieldEdge bus = stack.launch("bus", stack.uplink());
        List<String> acknowledged = new ArrayList<>();
        if (byItself) {
            acknowledged.addAll(fill(bus, topic, 200_000));
        } else {
            acknowledged.addAll(numbered("", 10));
            publish(stack.client(bus.port(), "sensor"), topic, acknowledged);
            MqttTestClient late =
                    stack.add(MqttTestClient.create(bus.port(), "late")).startSession(HOUR);
            MqttTestClient refused = stack.client(bus.port(), "refused");
            Command.run(List.of("dd", "if=/dev/zero", "bs=4k", "of=" + data.resolve("other")));
            var subacks = numbered("x".repeat(5_000), 3).stream()
                    .map(each -> late.subscribeAsync(each, 1))
                    .toList();
            awaitStatus(bus, status -> !status.journal().full().isEmpty());
            assertThat(refused.publishAsync(topic, 1, "refused").join().code()).isEqualTo(0x97);
            assertThat(bus.dead()).isEmpty();
            Files.delete(data.resolve("other"));
            subacks.forEach(suback -> assertThat(suback).succeedsWithin(TIMEOUT).isEqualTo(Ack.granted(1)));
        }

        drain(bus, topic, acknowledged);
        bus.close();
        assertThat(stack.launch("bus").status().journal().damage()).isEmpty();
    }

    private List<String> fill(FieldEdge bus, String topic, int bytes) {
        MqttTestClient sensor = stack.client(bus.port(), "sensor");
        List<String> acknowledged = new ArrayList<>();
        Random random = new Random(1);
        while (true) {
            byte[] noise = new byte[bytes];
            random.nextBytes(noise);
            String payload = Base64.getEncoder().encodeToString(noise);
            Ack ack = sensor.publishAsync(topic, 1, payload, "bus/7").join();
            if (ack.refused()) {
                assertThat(ack.code()).isEqualTo(0x97);
                assertThat(sensor.isConnected()).isTrue();
                return acknowledged;
            }
            acknowledged.add(payload);
        }
    }

    private void drain(FieldEdge bus, String topic, List<String> acknowledged) {
        MqttTestClient office = stack.subscriber(west, topic);
        radio.restore();
        await().atMost(TIMEOUT).until(() -> office.payloads().equals(acknowledged));
        awaitStatus(bus, status -> status.journal().full().isEmpty());
        publish(stack.client(bus.port(), "again"), topic, List.of("again"));
        await().atMost(TIMEOUT).until(() -> office.payloads().contains("again"));
    }

    @Test
    @Tag("slow")
    void shouldKeepOrderAndExpiryWithClocksThatAreAYearAheadAndAYearBehind() throws Exception {
        String topic = stack.name("clock");
        int one = Ports.free();
        int other = Ports.free();
        FieldEdge wrong =
                stack.launch(Clock.offset(Clock.systemUTC(), Duration.ofDays(365)), "ahead", overlay(one, other));
        FieldEdge gateway = stack.launch(
                Clock.offset(Clock.systemUTC(), Duration.ofDays(-365)), "behind", overlay(other, one, stack.uplink()));
        awaitUplink(gateway, true);
        List<MqttTestClient> subscribers = Stream.of(west, wrong.port(), gateway.port())
                .map(port -> stack.subscriber(port, topic))
                .toList();
        MqttTestClient sensor = stack.client(wrong.port(), "sensor");
        for (String payload : numbered("", 10)) {
            sensor.blocking()
                    .publish(MqttPackets.message(topic, QOS_1, payload, "entity", "bus/7")
                            .extend()
                            .retain(true)
                            .messageExpiryInterval(100)
                            .build());
        }

        for (MqttTestClient subscriber : subscribers) {
            awaitPayloads(subscriber, numbered("", 10));
            assertThat(subscriber.received())
                    .allSatisfy(
                            each -> assertThat(each.getMessageExpiryInterval().orElseThrow())
                                    .isBetween(50L, 100L));
        }
        awaitPayloads(stack.subscriber(west, topic), "9");
        stack.client(west, "depot")
                .blocking()
                .publish(MqttPackets.message(topic, QOS_1, "down", "entity", "bus/7")
                        .extend()
                        .messageExpiryInterval(100)
                        .build());
        awaitPayloads(
                subscribers.get(1),
                Stream.concat(numbered("", 10).stream(), Stream.of("down")).toList());
    }

    @Test
    @Tag("slow")
    @OwnStack("checks all wills in Kafka, and changes the world")
    void shouldBringRetainedMessagesWillsAndChangesOfMembers() throws Exception {
        MqttTestClient depot = stack.client(west, "depot");
        depot.blocking()
                .publish(MqttPackets.message("plan", QOS_1, "timetable", "entity", "e")
                        .extend()
                        .retain(true)
                        .build());
        FieldEdge bus = stack.launch("misc", stack.uplink());
        awaitUplink(bus, true);
        MqttTestClient display = stack.subscriber(bus.port(), "plan");
        awaitPayloads(display, "timetable");
        assertThat(display.received().element().isRetain()).isTrue();
        stack.client(stack.east.port(), "at-the-uplink").publish("plan", QOS_1, "without entity");
        awaitPayloads(display, "timetable", "without entity");

        display.disconnect();
        depot.blocking()
                .publish(MqttPackets.message("plan/2", QOS_1, "stays", "entity", "e")
                        .extend()
                        .retain(true)
                        .build());
        for (int i = 0; i < 2; i++) {
            MqttTestClient again = stack.subscriber(bus.port(), "plan/#");
            Set<String> expected = i == 0 ? Set.of("timetable", "stays") : Set.of("stays");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(again.payloads()).containsExactlyInAnyOrderElementsOf(expected));
            again.disconnect();
            await().until(() -> stack.east.subscriptions(stack.relayId("misc")).isEmpty());
            depot.blocking()
                    .publish(MqttPackets.message("plan", QOS_1, "", "entity", "e")
                            .extend()
                            .retain(true)
                            .build());
        }

        MqttTestClient office = stack.subscriber(west, "status");
        MqttTestClient worker = stack.subscriber(bus.port(), "$share/g/status");
        MqttTestClient leaving = MqttTestClient.create(bus.port(), "leaving");
        leaving.blocking()
                .connectWith()
                .willPublish(MqttPackets.message("status", QOS_1, "gone"))
                .send();
        leaving.blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();
        awaitPayloads(office, "gone");
        awaitPayloads(worker, "gone");
        List<String> wills = new ArrayList<>();
        TopicReader.readAll(stack.kafka, stack.topics.publications(), record -> {
            if (WillHeader.isIn(record.headers())) {
                wills.add(assertDoesNotThrow(() -> Framing.decode(record.value(), Publication.class))
                        .getTopic());
            }
        });
        assertThat(wills)
                .as("the topic names of the records with the will header")
                .containsOnly("status");

        MqttTestClient zone =
                stack.subscriber(bus.port(), "zone", "neighborhood", TwoEdges.neighborhood(), "neighborhood-id", "n");

        zone.subscribe("$hereabouts/neighborhoods/n", QOS_1);
        PhysicalEntity neighbor = TwoEdges.CITY.entities().stream()
                .filter(each -> each.id().value().equals(TwoEdges.neighbor()))
                .findFirst()
                .orElseThrow();
        stack.world.apply(ChangeSet.upsert(List.of(new PhysicalEntity(
                EntityId.of("zone/new"), neighbor.geometry(), neighbor.categories(), neighbor.properties()))));
        MqttTestClient sensor = stack.client(bus.port(), "sensor");
        await().atMost(TIMEOUT).until(() -> {
            sensor.publish("zone", QOS_1, "new member", "entity", "zone/new");
            return zone.payloads().contains("new member");
        });
        stack.add(MqttTestClient.connected(west, stack.relayId("misc")));
        awaitStatus(bus, status -> status.uplink().problem().contains("same edge.id"));
        await().atMost(TIMEOUT).until(() -> zone.payloads().stream().anyMatch(each -> each.contains("\"outdated\"")));
    }

    @Test
    @OwnStack("adds an edge")
    void shouldSendAndGetOnlyWhatItsRoleMayOverTls() throws Exception {
        EdgeKeystore key = EdgeKeystore.make(Files.createDirectories(stack.directory.resolve("tls")));
        Path file = Files.writeString(
                stack.directory.resolve("security.yaml"), """
                users:
                  fleet: {password: '%1$s', roles: [fleet]}
                  device: {password: '%1$s', roles: [device]}
                roles:
                  fleet:
                    relays: true
                    publish: [{topics: allowed/#, about: anything}]
                    subscribe: [{topics: allowed/#}]
                  device:
                    subscribe: [{topics: '#'}]
                """.formatted(Passwords.cheapHash("secret-password")));
        Map<String, String> settings = new HashMap<>(key.settings());
        settings.putAll(Map.of("mqtt.listeners", "tls", "mqtt.tls.port", "0", "security.file", file.toString()));
        Edge secured = stack.add(Edge.launch(
                EdgeConfig.of(
                        EdgeId.of("secured"),
                        Settings.load(Optional.empty(), settings, Map.of()),
                        stack.kafka,
                        stack.topics),
                new SimpleMeterRegistry()));
        BiFunction<String, String, String[]> as = (user, host) -> new String[] {
            "field.uplink=mqtts://" + host + ":" + secured.port(),
            "field.cafile=" + key.certificate(),
            "field.username=" + user,
            "field.password=secret-password"
        };
        awaitStatus(
                stack.launch("no-right", as.apply("device", "localhost")),
                status -> status.uplink().problem().contains("'relays'"));
        FieldEdge bus = stack.launch("role", as.apply("fleet", "localhost"));
        awaitUplink(bus, true);
        MqttTestClient office = stack.subscriber(west, "+/up");
        MqttTestClient display = stack.subscriber(bus.port(), "secret/down");
        display.subscribe("allowed/down", QOS_1);

        for (String scope : List.of("secret", "allowed")) {
            publish(stack.client(bus.port(), scope), scope + "/up", List.of(scope));
            publish(stack.client(west, scope), scope + "/down", List.of(scope));
        }

        awaitPayloads(office, "allowed");
        awaitPayloads(display, "allowed");
        assertThat(bus.status().uplink().refusedSubscriptions())
                .singleElement()
                .asString()
                .startsWith("secret/down");
        assertThat(Files.readAllLines(Path.of(bus.status().journal().deadLetters())))
                .singleElement()
                .asString()
                .contains("0x87", "secret/up");
    }

    private FieldEdge launchShip() throws Exception {
        FieldEdge ship = stack.launch("ship", stack.uplink());
        awaitUplink(ship, true);
        return ship;
    }
}
