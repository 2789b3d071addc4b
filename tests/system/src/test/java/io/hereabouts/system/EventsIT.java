package io.hereabouts.system;

import static io.hereabouts.system.FieldStack.QOS_1;
import static io.hereabouts.system.FieldStack.TIMEOUT;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Iterables;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.bridge.Edge;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.connectors.replay.PaceClock;
import io.hereabouts.connectors.replay.Replay;
import io.hereabouts.connectors.replay.ReplayConfig;
import io.hereabouts.connectors.replay.ReplayProgress;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.connectors.replay.mqtt.MqttPublicationSink;
import io.hereabouts.field.FieldEdge;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests geofence events with real clients, ordinary edges and field edges. The geofence named {@code n} is a circle
 * around n° east on the equator.
 */
class EventsIT {

    private static final long HOUR = 3_600;

    private static final String MAPPING = """
            {"entity": "%s", "to": "{/topic}", "time": "/at", "time-format": "epoch-millis",
             "location": {"lon": "/lon", "lat": "/lat"}, "fields": {"at": "/at"}}""";

    @RegisterExtension
    static final SharedStack<FieldStack> STACK = SharedStack.of(FieldStack::new);

    private FieldStack stack;
    private String topic;
    private String entity;

    @BeforeEach
    void getStack() {
        stack = STACK.get();
        topic = stack.name("fixes");
        entity = stack.name("bus/7");
    }

    @Test
    void shouldSendOneWholeCopyForAllEvents() throws Exception {
        MqttTestClient bus = stack.client(stack.west.port(), "bus");
        bus.blocking().publish(fix(1).extend().retain(true).build());
        MqttTestClient office = stack.client(stack.east.port(), "office");
        subscribe(office, 1);
        subscribe(office, 2);

        drive(bus, 1, 1, 2, 120);

        assertThat(next(office, "enter 1").isRetain()).isFalse();
        assertThat(MqttPackets.payload(next(office, "exit 1", "enter 2"))).isEqualTo("{\"lon\": 2}");
        Mqtt5Publish exit = next(office, "exit 2");
        assertThat(MqttPackets.payload(exit)).isEqualTo("{\"lon\": 120}");
        assertThat(propertyValues(exit, "location")).containsExactly("POINT (120 0)");
    }

    @Test
    void shouldDiscardAStrayFixAndKeepAWaitingFixWhileTheSessionMoves() throws Exception {
        stack.endSessionAfterTest(stack.east.port(), stack.name("office"));
        MqttTestClient first = stack.add(MqttTestClient.create(stack.east.port(), stack.name("office")))
                .startSession(HOUR);
        first.subscribe(topic, QOS_1, "geofence", "CIRCLE (1 0, 100)", "geofence-id", "1", "detect", "exit");
        first.subscribe(stack.name("end"), QOS_1);
        MqttTestClient bus = stack.client(stack.east.port(), "bus");

        // The stray fix would wait for 90 s, and the last fix waits for 6 s.
        Instant start = Instant.now().minusSeconds(200);
        int[][] fixes = {{0, 1}, {60, 2}, {120, 1}, {124, 3}};
        for (int[] fix : fixes) {
            String time = start.plusSeconds(fix[0]).toString();
            String location = "POINT (" + fix[1] + " 0)";
            bus.publish(topic, QOS_1, location, "entity", entity, "location", location, "event-time", time);
        }
        bus.publish(stack.name("end"), QOS_1, "end", "entity", entity);
        assertThat(MqttPackets.payload(next(first))).isEqualTo("end");
        // The SUBACK of this subscription shows that the edge has processed the PUBACK.
        first.subscribe(stack.name("other"), QOS_1);
        first.disconnect();

        MqttTestClient second = stack.add(MqttTestClient.create(stack.west.port(), stack.name("office")));
        assertThat(second.resumeSession(HOUR)).isTrue();
        await().atMost(TIMEOUT).until(() -> second.payloads().contains("POINT (3 0)"));
        assertThat(second.received())
                .flatMap(each -> propertyValues(each, "detect"))
                .containsExactly("exit 1");
    }

    @Test
    void shouldLetOnlyInsideExpireWithItsFix() throws Exception {
        int port = stack.east.port();
        MqttTestClient office = stack.subscriber(
                port, topic, "geofence", "CIRCLE (1 0, 100)", "geofence-id", "1", "detect", "enter,inside,exit");
        MqttTestClient bus = stack.client(port, "bus");

        for (int lon : new int[] {1, 1, 2}) {
            bus.blocking().publish(fix(lon).extend().messageExpiryInterval(0).build());
        }

        next(office, "enter 1", "inside 1");
        assertThat(next(office, "exit 1").getMessageExpiryInterval()).isEmpty();
    }

    @Test
    void shouldLetAContentFilterDecideWhatIsSentButNotTheState() throws Exception {
        int port = stack.east.port();
        MqttTestClient office = stack.subscriber(
                port,
                topic,
                "geofence",
                "CIRCLE (1 0, 100)",
                "geofence-id",
                "1",
                "detect",
                "enter,exit",
                "content-filter",
                "payload.lon > 1");
        drive(stack.client(port, "bus"), 1, 2);
        next(office, "exit 1");
        assertThat(FieldStack.subscribe(office, "$share/g/" + topic, "geofence", "CIRCLE (1 0, 100)", "detect", "exit")
                        .toString())
                .contains("cannot be shared");
    }

    @ParameterizedTest
    @ValueSource(strings = {"kafka", "mqtt"})
    void shouldDetectTheEventsOfAReplayAndLeaveTheLiveBusWhereItIs(String way) throws Exception {
        MqttTestClient office = stack.client(stack.east.port(), "office");
        subscribe(office, 1);
        subscribe(office, 2);
        MqttTestClient bus = stack.client(stack.east.port(), "bus");
        drive(bus, 1);
        assertThat(propertyValues(next(office, "enter 1"), "replayed")).isEmpty();

        replay(way, List.of(topic + ",1000,2,0", topic + ",2000,3,0"), ReplayProgress.SILENT);

        Mqtt5Publish enter = next(office, "enter 2");
        assertThat(propertyValues(enter, "replayed")).containsExactly("true");
        assertThat(propertyValues(enter, "event-time")).containsExactly("1970-01-01T00:00:01Z");
        next(office, "exit 2");
        drive(bus, 1, 3);
        next(office, "exit 1");
    }

    @Test
    void shouldKeepReplayedMessagesApartFromTheLocationOfTheirClient() throws Exception {
        int port = stack.east.port();
        MqttTestClient here = stack.subscriber(port, topic, "geofence", "CIRCLE (1 0, 100)");
        MqttTestClient phone = stack.client(port, "phone");
        phone.publish("hereabouts/location", QOS_1, "POINT (1 0)");

        phone.publish("hereabouts/location", QOS_1, "POINT (2 0)", "replayed", "true");
        phone.publish(topic, QOS_1, "elsewhere", "location", "POINT (3 0)", "replayed", "true");
        phone.publish(topic, QOS_1, "nowhere", "replayed", "true");
        phone.publish(topic, QOS_1, "live", "replayed", "false");

        FieldStack.awaitPayloads(here, "live");
        assertThat(phone.publishAsync(MqttPackets.message(topic, QOS_1, "", "replayed", "yes"))
                        .join()
                        .toString())
                .contains("replayed: expected true or false");
    }

    @Test
    @OwnStack("joins the trackers' consumer group")
    void shouldSlowOnlyReplaysDownWhileATrackerLags() throws Exception {
        List<String> rows =
                IntStream.range(0, 8_000).mapToObj(i -> "lag," + i + ",1,0").toList();
        Set<String> causes = ConcurrentHashMap.newKeySet();
        ReplayProgress progress = new ReplayProgress() {
            @Override
            public void waiting(String cause) {
                causes.add(cause);
            }
        };
        Map<String, Object> settings = stack.kafka.consumer("stuck");
        settings.putAll(Map.of("group.id", stack.topics.trackerGroup(), "auto.offset.reset", "earliest"));
        List<CompletableFuture<?>> replays = new ArrayList<>();
        try (var stuckTracker = new KafkaConsumer<byte[], byte[]>(settings)) {
            stuckTracker.subscribe(List.of(stack.topics.publications()));
            await().atMost(TIMEOUT)
                    .until(() -> !stuckTracker.poll(Duration.ofMillis(100)).isEmpty());

            for (String way : List.of("kafka", "mqtt")) {
                replays.add(Background.run(() -> replay(way, rows, progress)));
            }

            await().atMost(TIMEOUT).until(() -> causes.containsAll(Set.of("the trackers", "the edge")));
            // Without the throttle, the replay would finish first, because it has begun earlier and is shorter.
            FieldStack.publish(stack.client(stack.east.port(), "bus"), "lag", FieldStack.numbered("", 16_000));
            assertThat(replays).noneMatch(CompletableFuture::isDone);
        }
        assertThat(replays).allSatisfy(replay -> assertThat(replay).succeedsWithin(TIMEOUT));
    }

    /** Replays rows of topic name, time in milliseconds, longitude and latitude, over "kafka" or "mqtt". */
    private void replay(String way, List<String> rows, ReplayProgress progress) {
        try (PublicationSink sink = way.equals("kafka")
                ? KafkaPublicationSink.open(stack.kafka, stack.topics)
                : MqttPublicationSink.open(MqttAddress.parse("127.0.0.1:" + stack.east.port()), 1_000, TIMEOUT)) {
            Path file = Files.writeString(
                    stack.directory.resolve(way + ".csv"), "topic,at,lon,lat\n" + String.join("\n", rows));
            ReplayConfig config = ReplayConfig.of(List.of(file), RowMapping.parse(MAPPING.formatted(entity)));
            Replay.run(config, sink, PaceClock.SYSTEM, progress);
        } catch (Exception e) {
            throw new CompletionException(e);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {TrackerTopics.FORGET, TrackerTopics.ERASE})
    void shouldReportTheExitOfAForgottenEntityAndItsReturn(String request) throws Exception {
        MqttTestClient office = stack.client(stack.east.port(), "office");
        subscribe(office, 1);
        MqttTestClient ofTrams = stack.subscriber(
                stack.west.port(),
                topic,
                "geofence",
                "CIRCLE (1 0, 100)",
                "geofence-id",
                "1",
                "detect",
                "exit",
                "content-filter",
                "entity.endsWith('tram') && payload.lon > 0");
        MqttTestClient driver = stack.client(stack.west.port(), "bus");
        String bus = entity;

        for (String vehicle : List.of(bus, stack.name("tram"))) {
            entity = vehicle;
            drive(driver, 1);
            forget(request, vehicle, /* isPrefix= */ false);
            drive(driver, 1);

            next(office, "enter 1");
            assertGone(next(office, "exit 1"), vehicle);
            next(office, "enter 1");
        }
        assertGone(next(ofTrams, "exit 1"), entity);
    }

    @Test
    void shouldReportTheExitOfAnEntityThatTheTrackerHasExpired(@TempDir Path directory) throws Exception {
        try (Cluster cluster = new Cluster(directory, 1)) {
            // The tracker's clock runs only while an edge advertises its HTTP server.
            EmbeddedStack forgetful =
                    cluster.startServedStack(List.of(), "tracker.retention=1s").stack();
            MqttTestClient office = cluster.add(MqttTestClient.connected(forgetful.mqttPort(), "office"));
            subscribe(office, 1);
            forgetful.startTracker(cluster.meters);

            drive(office, 1);
            next(office, "enter 1");
            assertGone(next(office, "exit 1"), entity);

            drive(office, 1);
            next(office, "enter 1");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @OwnStack("stops an edge")
    @Tag("slow")
    void shouldQueueAnExitForEachEntityOfAPrefixWhileTheSessionIsOffline(boolean isEdgeDown) throws Exception {
        Edge edge = stack.startEdge("third");
        MqttTestClient office =
                stack.add(MqttTestClient.create(edge.port(), "office")).startSession(HOUR);
        subscribe(office, 1);
        MqttTestClient driver = stack.client(stack.west.port(), "bus");
        List<String> buses = FieldStack.numbered("bus/", 6);
        for (String vehicle : Iterables.concat(buses, List.of("tram/1"))) {
            entity = vehicle;
            drive(driver, 1);
            next(office, "enter 1");
        }
        // The SUBACK of this subscription shows that the edge has processed the PUBACKs.
        subscribe(office, 2);
        office.disconnect();
        if (isEdgeDown) {
            edge.close();
        }

        forget(TrackerTopics.FORGET, "bus/", /* isPrefix= */ true);

        MqttTestClient again = stack.add(MqttTestClient.create(stack.west.port(), "office"));
        assertThat(again.resumeSession(HOUR)).isTrue();
        Map<String, String> idsByEntity = new HashMap<>();
        for (int i = 0; i < buses.size(); i++) {
            Mqtt5Publish exit = next(again, "exit 1");
            String gone = propertyValues(exit, "entity").get(0);
            assertGone(exit, gone);
            idsByEntity.put(gone, propertyValues(exit, "publication-id").get(0));
        }
        assertThat(idsByEntity).containsOnlyKeys(buses);
        assertThat(idsByEntity.values()).doesNotHaveDuplicates();
        drive(driver, 2);
        next(again, "exit 1", "enter 2");
    }

    private void forget(String request, String id, boolean isPrefix) throws Exception {
        try (KafkaPublicationSink sink = KafkaPublicationSink.open(stack.kafka, stack.topics)) {
            if (isPrefix) {
                sink.sendToAllPartitions(
                        Keys.forgetPrefix(),
                        PublicationSink.command("test", request, id).build());
            } else {
                sink.send(
                        EntityId.of(id),
                        PublicationSink.command("test", request, "").build());
            }
            sink.flush();
        }
    }

    private void assertGone(Mqtt5Publish exit, String gone) {
        assertThat(exit.getTopic()).hasToString(topic);
        assertThat(MqttPackets.payload(exit))
                .startsWith("{\"event\":\"exit\",\"entity\":\"" + gone + "\"")
                .endsWith("\"reason\":\"removed\"}");
    }

    @Test
    void shouldFollowARoamingSession() throws Exception {
        stack.endSessionAfterTest(stack.east.port(), stack.name("office"));
        roam(stack.east.port(), stack.west.port());
    }

    @Test
    @Tag("slow")
    void shouldFollowASessionBetweenFieldEdges() throws Exception {
        int one = Ports.free();
        int other = Ports.free();
        FieldEdge a = stack.launch("a", FieldStack.overlay(one, other));
        FieldEdge b = stack.launch("b", FieldStack.overlay(other, one));
        FieldStack.awaitStatus(b, status -> !status.overlay().links().isEmpty());
        roam(a.port(), b.port());
    }

    @Test
    @Tag("slow")
    void shouldSurviveTheRestartOfAFieldEdge() throws Exception {
        try (FieldEdge before = stack.launch("alone");
                MqttTestClient bus = stack.client(before.port(), "bus")) {
            enterAndLeave(before.port(), bus);
        }
        int port = stack.launch("alone").port();
        resume(port, stack.client(port, "bus"));
    }

    private void roam(int from, int to) throws Exception {
        MqttTestClient bus = stack.client(from, "bus");
        MqttTestClient witness = stack.subscriber(to, topic, "geofence", "CIRCLE (2 0, 100)");
        enterAndLeave(from, bus);
        next(witness);
        resume(to, bus);
    }

    /**
     * Creates an offline session that has seen the bus enter geofence 1. The events of the bus's move to geofence 2 are
     * queued.
     */
    private void enterAndLeave(int port, MqttTestClient bus) throws Exception {
        MqttTestClient first = stack.add(MqttTestClient.builder(port, stack.name("office"))
                        .manualAcknowledgement()
                        .build())
                .startSession(HOUR);
        subscribe(first, 1);
        drive(bus, 1);
        next(first, "enter 1").acknowledge();
        // The SUBACK of this subscription shows that the edge has processed the PUBACK.
        subscribe(first, 2);
        first.disconnect();
        drive(bus, 1, 2);
    }

    private void resume(int port, MqttTestClient bus) throws Exception {
        MqttTestClient second = stack.add(MqttTestClient.create(port, stack.name("office")));
        assertThat(second.resumeSession(HOUR)).isTrue();
        drive(bus, 2, 3);
        next(second, "exit 1", "enter 2");
        next(second, "exit 2");
    }

    private void subscribe(MqttTestClient client, int lon) {
        client.subscribe(
                topic,
                QOS_1,
                "geofence",
                "CIRCLE (" + lon + " 0, 100)",
                "geofence-id",
                String.valueOf(lon),
                "detect",
                "enter,exit",
                "max-speed",
                "off");
    }

    private void drive(MqttTestClient bus, int... longitudes) {
        for (int lon : longitudes) {
            bus.blocking().publish(fix(lon));
        }
    }

    private Mqtt5Publish fix(int lon) {
        return MqttPackets.message(
                topic,
                QOS_1,
                "{\"lon\": " + lon + "}",
                "entity",
                entity,
                "location",
                "POINT (" + lon + " 0)",
                "detect",
                "forged");
    }

    private static Mqtt5Publish next(MqttTestClient client, String... events) throws InterruptedException {
        Mqtt5Publish publish = Objects.requireNonNull(
                client.received().poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS), "nothing has arrived");
        assertThat(propertyValues(publish, "detect")).containsExactly(events);
        MqttPackets.assertDocumented(publish);
        return publish;
    }
}
