package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.doctor.DoctorCommand;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.ops.Health;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.WebhookReceiver;
import io.micrometer.core.instrument.MeterRegistry;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Tests the tracker in the embedded stack, from a device's PUBLISH to events over MQTT and the latest state over HTTP.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class TrackerIT {

    private static final String FILE =
            """
            collections:
              stops: {geofences: {stages: [{categories: [stop]}]}, topic: 'walk/#', distance: 120, %1$s}
              zones: {geofences: {stages: [{categories: [zone]}]}, topic: 'walk/#', %1$s}
              depots: {geofences: {stages: [{categories: [depot]}]}, topic: 'fleet/#', distance: 50,
                       detect: 'enter,exit,dwell', dwell: 2}
              yards: {geofences: {stages: [{categories: [yard]}]}, topic: 'trips/#', max-speed: off}
            history:
              trips: {topic: 'trips/#'}
            silence:
              vans: {topic: 'fleet/#', after: 3}
              meters: {after: 3, entities: {stages: [{categories: [meter]}]}}
            alarms:
              low-fuel: {topic: 'fleet/7', collection: depots, raise: 'payload.fuel < 50', for: 2}
              typo: {topic: 'fleet/7', raise: 'payload.feul < 50'}
            %2$s
            webhooks:
              chat: {events: 'depots/enter/#', url-file: chat, body: {text: '{{event}} of {{entity}}'}}
              unsigned: {events: 'vans/slient', url-file: chat, secret-file: missing}
            """.formatted("detect: 'enter,exit,inside,dwell,cross', dwell: 150, hysteresis: 30", BerlinAlarms.RULES);

    private static final String SECURITY = """
            users:
              gw: {password: '%1$s', roles: [gateway]}
              analyst: {password: '%1$s', roles: [analyst]}
            anonymous: {roles: [operator]}
            roles:
              analyst: {permissions: [read-history]}
              gateway:
                publish: [{topics: 'gw/#', about: {entities: ['gw/*']}}]
              operator:
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: ['#', '$hereabouts/events/#'], geofences: true}]
                permissions: [read-world, write-world, read-state, read-history, administer]
            """.formatted(Passwords.cheapHash("secret"));

    private static final int MAX_ENTITIES = 300;

    private final Random random = new Random(55);
    private final List<PhysicalEntity> sites = new ArrayList<>();
    private final TrackerEvents vanEvents = new TrackerEvents();
    private Cluster cluster;
    private WebhookReceiver receiver;
    private Path file;
    private MeterRegistry metrics;
    private EmbeddedStack stack;
    private URI console;
    private ApiClient api;
    private MqttTestClient gateway;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        for (int i = 0; i < 8; i++) {
            double lon = 13.4 + 0.01 * random.nextDouble();
            double lat = 52.5 + 0.01 * random.nextDouble();
            sites.add(entity("stop/" + i, "POINT (" + lon + " " + lat + ")"));
            sites.add(entity(
                    "zone/" + i,
                    "POLYGON ((%1$s %2$s, %3$s %2$s, %1$s %4$s, %1$s %2$s))"
                            .formatted(lon, lat, lon + 0.004, lat - 0.003)));
        }
        receiver = new WebhookReceiver(0);
        Files.writeString(directory.resolve("chat"), receiver.url("/SECRET"));
        file = Files.writeString(directory.resolve("rules.yaml"), FILE);
        Path security = Files.writeString(directory.resolve("security.yaml"), SECURITY);
        cluster = new Cluster(directory, 2);
        StackSettings settings = cluster.settings(
                "security.reload=100ms",
                "security.file=" + security,
                "tracker.max-entities=" + MAX_ENTITIES,
                "webhooks.secrets-directory=" + directory,
                "rules.file=" + file);
        ProcessHealth health = EmbeddedStack.healthWithTrackerAndConsole();
        OpsEndpoint endpoint = cluster.add(OpsEndpoint.open(Settings.opsAddress(settings), health));
        metrics = endpoint.metrics();
        List<PhysicalEntity> world = Stream.concat(
                        sites.stream(),
                        Stream.of(
                                HistoryApiContract.YARD,
                                entity("depot/1", "POINT (11.5 48.1)"),
                                entity("meter/1", "POINT (11 48)")))
                .toList();
        stack = cluster.add(EmbeddedStack.launch(settings, metrics, world, health, line -> {}));
        stack.serve(endpoint);
        assertThat(notReady(health)).contains("tracker", "console");
        stack.startTracker(metrics);
        console = stack.startConsole(metrics).url();
        api = new ApiClient(console, "Content-Type", "application/json");
        assertThat(notReady(health)).doesNotContain("console");
        gateway = cluster.add(MqttTestClient.connected(stack.mqttPort(), "gateway"));

        // The van parks now, so that its timers run during the other tests.
        MqttTestClient office = cluster.add(MqttTestClient.connected(stack.mqttPort(), "office", vanEvents));
        office.subscribe("$hereabouts/events/depots/+/depot/1", AT_LEAST_ONCE);
        office.subscribe("$hereabouts/events/vans/#", AT_LEAST_ONCE);
        gateway.publish("fleet/7", AT_LEAST_ONCE, "{\"fuel\": 40}", "entity", "van/7", "location", "geo:48.1,11.5");
    }

    @AfterAll
    void stop() {
        cluster.close();
        receiver.close();
    }

    private static PhysicalEntity entity(String id, String wkt) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt(wkt),
                new TreeSet<>(Set.of(Category.of(id.substring(0, id.indexOf('/'))))));
    }

    @Test
    @Order(1)
    void shouldGiveTheSameEventsAsDetectForRandomWalks() throws Exception {
        TrackerEvents tracked = new TrackerEvents();
        MqttTestClient ofCollections = cluster.add(MqttTestClient.connected(stack.mqttPort(), "collections", tracked));
        ofCollections.subscribe("$hereabouts/events/stops/#", AT_LEAST_ONCE);
        ofCollections.subscribe("$hereabouts/events/zones/#", AT_LEAST_ONCE);
        MqttTestClient detecting = cluster.add(MqttTestClient.connected(stack.mqttPort(), "detect"));
        for (PhysicalEntity site : sites) {
            String wkt = GeometryCodec.writeWkt(site.geometry());
            String geofence =
                    wkt.startsWith("POINT") ? wkt.replace("POINT", "CIRCLE").replace(")", ", 120)") : wkt;
            String properties =
                    "geofence|%s|geofence-id|%s|detect|enter,exit,inside,dwell,cross|dwell|150|hysteresis|30";
            detecting.subscribe(
                    "walk/#",
                    AT_LEAST_ONCE,
                    properties.formatted(geofence, site.id()).split("\\|", -1));
        }
        detecting.subscribe("end", AT_LEAST_ONCE);

        for (int walker = 0; walker < 6; walker++) {
            walk("walker/" + walker);
        }
        await().atMost(Duration.ofMinutes(1))
                .until(() -> detecting.payloads().stream().filter("end"::equals).count() == 6);

        Map<String, List<String>> detected = new HashMap<>();
        for (Mqtt5Publish publish : detecting.received()) {
            MqttPackets.assertDocumented(publish);
            for (String event : MqttPackets.propertyValues(publish, "detect")) {
                detected.computeIfAbsent(MqttPackets.propertyValue(publish, "entity"), absent -> new ArrayList<>())
                        .add(MqttPackets.propertyValue(publish, "event-time") + " " + event);
            }
        }
        tracked.awaitAtLeast(detected.values().stream().mapToInt(List::size).sum());
        Map<String, List<String>> ofTracker = tracked.byEntity(event -> String.join(
                " ",
                event.path("time").asText(),
                event.path("event").asText(),
                event.path("geofence").asText()));
        assertThat(ofTracker).containsOnlyKeys(detected.keySet());
        detected.forEach(
                (walker, events) -> assertThat(ofTracker.get(walker)).containsExactlyInAnyOrderElementsOf(events));
        assertThat(tracked.all())
                .extracting(event -> event.path("event").asText())
                .contains("enter", "exit", "inside", "dwell", "cross");
    }

    /**
     * Publishes a random walk, in which some fixes are old duplicates and some are inaccurate. No dwell timer elapses,
     * because the event times are multiples of 30 s, and the last fix is far from all geofences.
     */
    private void walk(String walker) {
        List<CompletableFuture<?>> acks = new ArrayList<>();
        List<Mqtt5Publish> sent = new ArrayList<>();
        long time = 1_700_000_000_000L;
        double lon = 13.405;
        double lat = 52.505;
        for (int step = 0; step < 150; step++) {
            double stride = random.nextInt(4) == 0 ? 0.004 : 0.0004;
            lon += stride * random.nextGaussian() + (13.405 - lon) / 8;
            lat += stride * random.nextGaussian() + (52.505 - lat) / 8;
            time += 30_000L * (random.nextInt(10) == 0 ? 14 : 1 + random.nextInt(3));
            String location =
                    String.format(Locale.ROOT, "geo:%.7f,%.7f;u=%d", lat, lon, random.nextInt(8) == 0 ? 200 : 5);
            String dated = Timestamps.format(time);
            Mqtt5Publish fix = MqttPackets.message(
                    "walk/gps", AT_LEAST_ONCE, "{}", "entity", walker, "location", location, "event-time", dated);
            // Other late fixes would differ, because only the tracker reports their events.
            sent.add(random.nextInt(12) == 0 && step > 10 ? sent.get(0) : fix);
            acks.add(gateway.publishAsync(sent.get(step)));
        }
        acks.forEach(CompletableFuture::join);
        String ended = Timestamps.format(time + 600_000);
        gateway.publish(
                "walk/gps", AT_LEAST_ONCE, "{}", "entity", walker, "location", "geo:52.6,13.4", "event-time", ended);
        gateway.publish("end", AT_LEAST_ONCE, "end", "entity", walker);
    }

    @Test
    @Order(2)
    void shouldKeepTheLastGoodFileWhenABadOneIsSaved() throws Exception {
        Files.writeString(file, FILE.replace("after: 3", "after: soon"));

        await().untilAsserted(() -> assertThat(
                        api.expect(200, "GET", "rules/status", "").toString())
                .contains("rules.file is refused: line 10: silence.vans.after"));
        assertThat(api.expect(409, "PUT", "rules", "{}").toString()).contains(file + " owns the rules");
    }

    @Test
    @Order(3)
    void shouldReportAVanThatParksSleepsAndLeaves() throws Exception {
        vanEvents.awaitAtLeast(3);
        await().untilAsserted(() -> {
            JsonNode van = api.expect(200, "GET", "state/van%2F7", "");
            assertThat(van.toString()).contains("[11.5,48.1]", "depot/1", "\"vans\"", "fuel");
            assertThat(van.at("/properties/alarms/0/rule").asText()).isEqualTo("low-fuel");
        });

        gateway.publish("fleet/7", AT_LEAST_ONCE, "{}", "entity", "van/7", "location", "geo:48.102,11.5");

        vanEvents.awaitAtLeast(5);
        assertThat(vanEvents.byEntity(event -> event.path("event").asText()).get("van/7"))
                .startsWith("enter", "dwell", "silent", "resumed", "exit");
        await().untilAsserted(() -> assertThat(
                        api.expect(200, "GET", "events?rule=low-fuel", "").findValuesAsText("event"))
                .containsExactly("cleared", "raised"));
    }

    @Test
    @Order(4)
    void shouldListAMemberThatHasNeverPublishedAsSilentAndNotAsHeard() throws Exception {
        await().until(() -> api.send("GET", "state/meter%2F1", "").statusCode() == 200);

        assertThat(api.expect(200, "GET", "state/meter%2F1", "").toString().replace('"', '\''))
                .contains("[11.0,48.0]", "'lastHeard':null,'eventTime':null", "'silent':['meters']");
        assertThat(api.expect(200, "GET", "state?max-age=3600", "").findValuesAsText("id"))
                .doesNotContain("meter/1");
    }

    @Test
    @Order(1)
    void shouldRaiseTheAlarmsOnBerlinsReadingsThatSqlComputes() throws Exception {
        assertAlarmsEqualSql("detector/", 2_500);
    }

    @Test
    @Order(10)
    @Tag("real-data")
    void shouldRaiseTheAlarmsOnAMonthOfBerlinsReadingsThatSqlComputes() throws Exception {
        assertAlarmsEqualSql("month/", Integer.MAX_VALUE);
    }

    /** Replays the readings, and then publishes them live. Neither must disturb the other. */
    private void assertAlarmsEqualSql(String prefix, int readings) throws Exception {
        BerlinAlarms berlin = new BerlinAlarms(prefix, readings);
        Map<String, List<String>> expected = berlin.expectedEvents();
        assertThat(expected.toString()).contains("slow cleared", "busy cleared", "jam cleared");
        for (boolean isReplayed : List.of(true, false)) {
            TrackerEvents events = new TrackerEvents();
            try (MqttTestClient office = MqttTestClient.connected(stack.mqttPort(), "traffic", events)) {
                office.subscribe(
                        "$hereabouts/events/+/+",
                        AT_LEAST_ONCE,
                        "content-filter",
                        "entity.startsWith('" + prefix + "')");
                berlin.publish(gateway, isReplayed);
                events.awaitAtLeast(
                        expected.values().stream().mapToInt(List::size).sum());
            }
            assertThat(events.byEntity(BerlinAlarms::describe)).isEqualTo(expected);
            assertThat(events.all()).allMatch(event -> event.has("replayed") == isReplayed);
        }
    }

    @Test
    @Order(4)
    void shouldStoreACheckpointOfTheUptimeForTheNextTracker() {
        try (EdgesLog edges =
                new EdgesLog(stack.wiring().kafka(), "test", stack.wiring().topics())) {
            assertThat(edges.await(() -> !edges.registry().uptime().isEmpty(), Duration.ofSeconds(30)))
                    .isTrue();
        }
    }

    @Test
    @Order(4)
    void shouldShowAndTestItsWebhooksInTheConsole() throws Exception {
        await().untilAsserted(() -> {
            JsonNode status = api.expect(200, "GET", "rules/status", "");
            assertThat(status.path("problems").toString()).contains("\"unsigned\",\"text\":\"selects no event");
            JsonNode webhooks = status.path("webhooks");
            assertThat(webhooks.findValuesAsText("state")).containsExactly("ok", "failing");
            assertThat(webhooks.at("/0/lastDelivery").isTextual()).isTrue();
            assertThat(webhooks.at("/1/lastError").asText()).startsWith("secret-file missing does not exist");
        });

        assertThat(api.expect(200, "POST", "rules/webhooks/chat/test", ""))
                .hasToString("{\"delivered\":true,\"status\":204,\"detail\":\"HTTP 204 No Content\"}");

        assertThat(receiver.posts())
                .map(WebhookReceiver.Post::body)
                .containsOnly("{\"text\":\"enter of van/7\"}", "{\"text\":\"test of test/entity\"}");
        api.expect(404, "POST", "rules/webhooks/unknown/test", "");
    }

    /** The first gateway needs the latest state, and the second one comes before the state has the fix. */
    @Test
    @Order(3)
    void shouldNotMoveABusToTheGatewayThatForwardsItsFuelLevel() throws Exception {
        MqttTestClient detecting = cluster.add(MqttTestClient.connected(stack.mqttPort(), "at-yard"));
        detecting.subscribe("trips/#", AT_LEAST_ONCE, "geofence", "CIRCLE (2 1, 100)", "detect", "enter,exit");
        detecting.subscribe("end", AT_LEAST_ONCE);
        Publication fromElsewhere = PublicationSink.command("test", "trips/coach", "gps")
                .setEventTime(System.currentTimeMillis() - 60_000)
                .setLocation(new LonLat(21.0, 21.0, 0f, /* shown= */ true, null))
                .build();
        try (var producer =
                new KafkaProducer<byte[], byte[]>(stack.wiring().kafka().producer("test"))) {
            String topic = stack.wiring().topics().publications();
            producer.send(new ProducerRecord<>(topic, "coach/1".getBytes(UTF_8), Framing.encode(fromElsewhere)))
                    .get();
        }
        await().until(() -> api.send("GET", "state/coach%2F1", "").statusCode() == 200);

        forwardFuelLevelFromYard("coach/1");
        gateway.publish("trips/coach", AT_LEAST_ONCE, "gps", "entity", "coach/2", "location", "POINT (21 21)");
        forwardFuelLevelFromYard("coach/2");

        await().until(() -> detecting.payloads().size() >= 2);
        assertThat(detecting.payloads()).containsExactly("end", "end");
        for (String coach : List.of("coach%2F1", "coach%2F2")) {
            await().untilAsserted(() -> assertThat(
                            api.expect(200, "GET", "state/" + coach, "").toString())
                    .contains("fuel", "[21.0,21.0]")
                    .doesNotContain("yard/1"));
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(api.expect(200, "GET", "history/track/" + coach, "")
                                    .findValuesAsText("payload"))
                            .containsExactly("gps"));
            assertThat(api.expect(200, "GET", "events?entity=" + coach, "").path("events"))
                    .isEmpty();
        }
    }

    private void forwardFuelLevelFromYard(String coach) {
        MqttTestClient atYard = cluster.add(MqttTestClient.connected(stack.mqttPort(), "gateway-of-" + coach));
        atYard.publish("hereabouts/location", AT_LEAST_ONCE, "POINT (2 1)");
        atYard.publish("trips/fuel", AT_LEAST_ONCE, "{\"fuel\": 40}", "entity", coach);
        atYard.publish("end", AT_LEAST_ONCE, "end", "entity", coach);
    }

    @Test
    @Order(4)
    void shouldMoveAPhoneWithItsClientAlsoInALaterConnection() throws Exception {
        for (int degrees : List.of(22, 23)) {
            MqttTestClient phone = cluster.add(MqttTestClient.connected(stack.mqttPort(), "phone-" + degrees));
            phone.publish("hereabouts/location", AT_LEAST_ONCE, "POINT (" + degrees + " 5)");
            phone.publish("battery", AT_LEAST_ONCE, "{}", "entity", "phone/2");

            await().untilAsserted(() -> assertThat(
                            api.expect(200, "GET", "state/phone%2F2", "").toString())
                    .contains("[" + degrees + ".0,5.0]"));
        }
    }

    @Test
    @Order(4)
    void shouldAddALocationToTheTrackOnlyForTheMessageThatFollowsItsReport() throws Exception {
        MqttTestClient phone = cluster.add(MqttTestClient.connected(stack.mqttPort(), "phone"));
        String hourAgo = Timestamps.format(System.currentTimeMillis() - 3_600_000);

        phone.publish("trips/phone", AT_LEAST_ONCE, "{}", "entity", "phone/1");
        var _ = phone.publishAsync("hereabouts/location", 1, "POINT (20 20)");
        var _ = phone.publishAsync(
                MqttPackets.message("trips/phone", AT_LEAST_ONCE, "old", "entity", "phone/1", "event-time", hourAgo));
        phone.publish("trips/phone", AT_LEAST_ONCE, "new", "entity", "phone/1");

        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(api.expect(200, "GET", "history/track/phone%2F1", "")
                                .findValuesAsText("payload"))
                        .containsExactly("new"));
    }

    @Test
    @Order(5)
    void shouldForgetAnEntity() throws Exception {
        await().until(() -> api.send("GET", "state/walker%2F0", "").statusCode() == 200);

        assertThat(api.send("DELETE", "state/walker%2F0", "").statusCode()).isBetween(200, 204);

        await().until(() -> api.send("GET", "state/walker%2F0", "").statusCode() == 404);
    }

    @Test
    @Order(9)
    void shouldAdmitOthersAndAlarmTheOperatorWhenOneUserFloodsTheTracker() throws Exception {
        MqttTestClient flood = cluster.add(MqttTestClient.builder(stack.mqttPort(), "flood")
                .credentials("gw", "secret")
                .build()
                .connect());
        IntStream.range(0, 2 * MAX_ENTITIES)
                .mapToObj(i -> flood.publishAsync("gw/status", 1, "{}", "gw/" + i))
                .toList()
                .forEach(CompletableFuture::join);
        String refusal = "The tracker ignores new entities of user gw";
        await().untilAsserted(() -> assertThat(warnings()).contains(refusal));
        assertThat(metrics.get("hereabouts.tracker.full").gauge().value()).isOne();
        assertThat(doctor())
                .containsPattern("(?m)^FAILED +tracker +" + refusal + ".* such as gw/")
                .containsPattern("alarms.typo cannot evaluate 'raise' for its .*: payload.feul is missing");

        gateway.publish("fleet/9", AT_LEAST_ONCE, "{}", "entity", "van/9", "location", "geo:48.1,11.5");
        await().until(() -> api.send("GET", "state/van%2F9", "").statusCode() == 200);

        api.expect(200, "POST", "state/forget", "{'prefix': 'gw/'}");
        await().untilAsserted(() -> {
            assertThat(api.expect(200, "GET", "state", "").findValuesAsText("id"))
                    .contains("van/9")
                    .noneMatch(id -> id.startsWith("gw/"));
            assertThat(warnings()).doesNotContain(refusal);
        });
    }

    @Nested
    class History extends HistoryApiContract {
        History() throws IOException {
            super(console, gateway);
        }
    }

    @Nested
    class HistoryExports extends HistoryExportContract {
        HistoryExports() throws IOException {
            super(console, gateway);
        }
    }

    private String warnings() throws Exception {
        return api.expect(200, "GET", "overview", "").path("warnings").toString();
    }

    private String doctor() throws Exception {
        DoctorCommand command = new DoctorCommand();
        StringWriter out = new StringWriter();
        new CommandLine(command)
                .setOut(new PrintWriter(out, true))
                .parseArgs(
                        "--kafka=" + stack.kafkaServers(),
                        "--set=topics.prefix=" + cluster.topics.prefix(),
                        "--set=topics.partitions=2",
                        "--port=" + stack.mqttPort());
        assertThat(command.call()).isOne();
        return out.toString();
    }

    private static List<String> notReady(ProcessHealth health) {
        return health.ready().stream()
                .filter(each -> !each.isHealthy())
                .map(Health::component)
                .toList();
    }
}
