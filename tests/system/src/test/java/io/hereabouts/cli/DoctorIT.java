package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Http;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Tests the output of {@code doctor} on a real system while one part after another is broken. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class DoctorIT {

    private Path directory = Path.of("");
    private EmbeddedKafka kafka;
    private Component resolver;
    private Component router;
    private Component edge;
    private int mqttPort;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        kafka = EmbeddedKafka.launch(directory.resolve("kafka"), 0);
        assertThat(run("topics", "init").code()).isZero();
        applyRules("devices.yaml");
        resolver = component(Component.Kind.RESOLVER);
        router = component(Component.Kind.ROUTER);
        edge = component(Component.Kind.EDGE);
        mqttPort = edge.mqttPort().orElseThrow();
    }

    @AfterAll
    void stop() {
        edge.close();
        router.close();
        resolver.close();
        kafka.close();
    }

    @Test
    @Order(1)
    void shouldBeGreenOnAnEmptyWorld() throws Exception {
        assertThat(doctor(0))
                .hasSize(13)
                .allSatisfy((check, state) -> assertThat(state)
                        .as(check)
                        .isEqualTo(
                                switch (check) {
                                    case "round trip", "tracker", "history" -> "SKIPPED";
                                    case "durability" -> "WARNING";
                                    default -> "OK";
                                }));
    }

    @Test
    @Order(1)
    void shouldBeGreenOnAWorldOfEntitiesWithoutGeometry(@TempDir Path files) throws Exception {
        Path vans = Files.writeString(files.resolve("vans.csv"), "id,name\n7,Van\n");
        assertThat(run("world", "import", vans.toString(), "--moving", "--category", "van")
                        .code())
                .isZero();
        try {
            assertThat(doctor(0)).containsEntry("round trip", "SKIPPED");
        } finally {
            assertThat(run("world", "delete", "van/7").code()).isZero();
        }
    }

    @Test
    @Order(2)
    void shouldMakeAWholeRoundTripAndLeaveNothingBehind() throws Exception {
        assertThat(run("world", "generate").code()).isZero();

        CommandResult text = run("doctor", "-p", String.valueOf(mqttPort));

        assertThat(text.code()).as(text.out()).isZero();
        assertThat(text.out().lines())
                .hasSize(13)
                .filteredOn(line ->
                        !line.startsWith("ok") && !line.matches("skipped +(tracker|history) +no \\w+ has run yet.*"))
                .singleElement()
                .asString()
                .matches("WARNING +durability +Kafka has one broker.*");
        assertThat(text.out())
                .containsPattern("round trip +SUBACK after [0-9.]+ ms, publication back after [0-9.]+ ms");
        await().untilAsserted(() -> assertThat(metrics(edge))
                .containsPattern("hereabouts_edge_subscriptions\\{[^}]*} 0.0")
                .containsPattern("hereabouts_edge_interests\\{[^}]*} 0.0"));
    }

    @Test
    @Order(3)
    void shouldExplainWhyAClientGetsAPublicationOrDoesNot() throws Exception {
        MqttTestClient client = MqttTestClient.create(mqttPort, "explained");
        client.blocking()
                .connectWith()
                .restrictions()
                .maximumPacketSize(2_000)
                .applyRestrictions()
                .send();
        client.subscribe(
                "t/#",
                MqttQos.EXACTLY_ONCE,
                "neighborhood",
                "{\"stages\":[{\"references\":[\"zone/1\"],\"categories\":[\"zone\"],"
                        + "\"where\":{\"relation\":\"touches\"}}]}",
                "neighborhood-id",
                "beside");

        CommandResult gets = explain("--client", "explained", "--entity", "zone/2", "--topic", "t/x", "--details");
        assertThat(gets.out())
                .startsWith("Yes: the client would get the message")
                .contains("zone/2 touches the reference of stage 0 (zone/1", "t/#, neighborhood beside, on edge ")
                .contains(": connected, 1 subscription, 0 deliveries not acknowledged, 0 waiting")
                .contains("last dropped: none");
        assertThat(gets.code()).isZero();
        client.publish("t/x", MqttQos.AT_LEAST_ONCE, "x".repeat(2_000), "entity", "zone/2");
        await().untilAsserted(() -> assertThat(explain("--client", "explained", "--entity", "zone/2", "--topic", "t/x")
                        .out())
                .contains("for the reason packet_too_large"));
        CommandResult other = explain("--client", "explained", "--entity", "zone/2", "--topic", "elsewhere");
        assertThat(other.code()).isEqualTo(1);
        assertThat(other.out().lines())
                .singleElement()
                .asString()
                .startsWith("No: the topic filter t/# does not match elsewhere");
        Http admin = new Http(edge.httpPort());
        assertThat(admin.get("/clients?id=explained&entity=zone/2&topic=elsewhere")
                        .body())
                .contains("packet_too_large");
        assertThat(admin.status("/clients?id=explained&entity=zone/2&topic=%23"))
                .isEqualTo(400);

        assertThat(admin.status("/clients?id=nobody&entity=zone/2")).isEqualTo(404);
        CommandResult outside = explain("--client", "explained", "--entity", "zone/1");
        assertThat(outside.code()).isEqualTo(1);
        assertThat(outside.out()).startsWith("No: zone/1 is a reference of stage 0");
        CommandResult nobody = explain("--client", "nobody", "--entity", "zone/2", "--json");
        assertThat(nobody.code()).isEqualTo(1);
        assertThat(nobody.out().strip()).startsWith("{\"verdict\":{\"outcome\":\"not-delivered\",\"reason\":");
        assertThat(run("explain", "--client", "nobody", "--entity", "zone/2", "--edge-http", "127.0.0.1:1")
                        .out())
                .contains("127.0.0.1:1 does not answer");
        client.disconnect();
    }

    @Test
    @Order(3)
    void shouldListShowAndDisconnectClients() {
        try (MqttTestClient tram = MqttTestClient.connected(mqttPort, "tram/7")) {
            tram.subscribe("t/#", MqttQos.AT_LEAST_ONCE, "content-filter", "payload > 2");

            assertThat(run("edges", "list").out()).containsPattern("127.0.0.1:" + edge.httpPort() + " .* ready");
            assertThat(run("clients", "list", "TRAM").out())
                    .hasLineCount(2)
                    .containsPattern("tram/7 .* connected +- +127.0.0.1 +5.0 +1 ");
            assertThat(run("clients", "show", "tram/7").out())
                    .containsPattern("t/# +1 .* active +content-filter=payload > 2");
            assertThat(run("clients", "disconnect", "tram/7", "--end-session").code())
                    .isZero();
            assertThat(run("clients", "list", "tram", "--json").out().strip()).isEqualTo("[]");
            CommandResult gone = run("clients", "disconnect", "tram/7");
            assertThat(gone.code()).isEqualTo(1);
            assertThat(gone.err()).contains("found no session of client 'tram/7'");
        }
    }

    @Test
    @Order(3)
    void shouldExplainWhichCheckOfAPublicationFails() {
        try (MqttTestClient car = MqttTestClient.connected(mqttPort, "car")) {
            car.publish("hereabouts/location", MqttQos.AT_LEAST_ONCE, "POINT (13.4 52.5)");
            car.subscribe("t/#", MqttQos.AT_LEAST_ONCE, "geofence", "AROUND (500)", "content-filter", "payload > 2");

            await().untilAsserted(() -> assertThat(failedChecks("--location", "POINT (13.4 52.5)", "-m", "3"))
                    .isEmpty());
            assertThat(failedChecks("--location", "POINT (0 0)", "--geofence", "AROUND (9)", "-m", "2"))
                    .satisfiesExactly(
                            line -> assertThat(line)
                                    .endsWith("km outside the geofence, a circle of 500 m around the client"),
                            line -> assertThat(line).endsWith("km outside the message's geofence"),
                            line -> assertThat(line)
                                    .endsWith("content filter payload > 2 is false, because payload is 2"));
        }
    }

    @Test
    @Order(3)
    void shouldExplainByTheDeviceRulesOfTheEdge() {
        try (MqttTestClient home = MqttTestClient.connected(mqttPort, "home")) {
            home.subscribe("pos/#", MqttQos.AT_LEAST_ONCE, "geofence", "CIRCLE (1 2, 500)");

            assertThat(explain("--client", "home", "--topic", "pos/7", "-m", "{\"pos\":\"2,1\",\"acc\":5}")
                            .out())
                    .contains("(pos/{id})", "van/7 is inside the geofence");
            assertThat(explain("--client", "home", "--topic", "cmnd/a").code()).isEqualTo(1);

            home.subscribe("cmnd/#", MqttQos.AT_LEAST_ONCE);
            await().untilAsserted(() -> assertThat(
                            explain("--client", "home", "--topic", "cmnd/a").out())
                    .startsWith("Yes: "));
        }
    }

    private List<String> failedChecks(String... publication) {
        CommandResult result = explain(Stream.concat(Stream.of("--client", "car"), Stream.of(publication))
                .toArray(String[]::new));
        List<String> failed =
                result.out().startsWith("No: ") ? result.out().lines().toList() : List.of();
        assertThat(result.code()).as(result.out()).isEqualTo(failed.isEmpty() ? 0 : 1);
        return failed;
    }

    private CommandResult explain(String... args) {
        List<String> all = new ArrayList<>(List.of("explain"));
        all.addAll(List.of(args));
        return run(all.toArray(String[]::new));
    }

    @Test
    @Order(3)
    void shouldHintAtARuleForAnUnrecognizedDeviceButNotAtPlainMessages() throws Exception {
        try (MqttTestClient device = MqttTestClient.connected(mqttPort, "device")) {
            device.publish("cars/17", MqttQos.AT_LEAST_ONCE, "{\"lat\":49.4,\"lon\":8.6}");
            device.publish("zigbee2mqtt/bridge/state", MqttQos.AT_LEAST_ONCE, "online");
        }

        CommandResult result = run("doctor", "-p", String.valueOf(mqttPort));

        assertThat(result.code()).as(result.out()).isZero();
        assertThat(result.out())
                .contains("- {topic: 'cars/{device}', entity: 'car/{device}'", "the position 49.4° N, 8.6° E")
                .doesNotContain("zigbee2mqtt", "hereabouts-doctor");
    }

    @Test
    @Order(4)
    void shouldSayWhichTopicsAreMissing() throws Exception {
        CommandResult other = run("doctor", "-p", String.valueOf(mqttPort), "--set", "topics.prefix=other.");

        assertThat(other.code()).isEqualTo(1);
        assertThat(other.out())
                .containsPattern(
                        "(?m)^FAILED +topics +other.publications: missing; create it with 'hereabouts topics init'")
                .containsPattern("(?m)^ok +router ");
    }

    @Test
    @Order(4)
    void shouldSayThatTheTrackerIsDownUntilItsGroupIsDeleted() throws Exception {
        Component tracker = component(Component.Kind.TRACKER);
        try (tracker) {
            assertThat(doctor(0)).containsEntry("tracker", "OK");

            applyRules("tracker.yaml");
            awaitDoctor("(?m)^WARNING +rules +version 2 is stored; collections.customers has no geofences yet");

            try (RulesStore store =
                    new RulesStore(KafkaConnection.to(kafka.bootstrapServers()), TopicCatalogue.withPartitions(1))) {
                store.set("reports: {}", "");
            }
            awaitDoctor("(?m)^FAILED +rules .*\\R +tracker \\S+ uses version 2, because version 3 is invalid: line 1");
            applyRules("devices.yaml");
        }

        assertThat(run("doctor", "-p", String.valueOf(mqttPort)).out())
                .containsPattern("(?m)^FAILED +tracker +no tracker is running, lag of [1-9]\\d* in publications");

        try (Admin admin =
                Admin.create(KafkaConnection.to(kafka.bootstrapServers()).base("test"))) {
            admin.deleteConsumerGroups(List.of("hereabouts.tracker")).all().get();
        }
        assertThat(doctor(0)).containsEntry("tracker", "SKIPPED");
    }

    @Test
    @Order(5)
    void shouldSayThatTheRouterIsDown() throws Exception {
        router.close();

        assertThat(doctor(1))
                .containsEntry("resolver", "OK")
                .containsEntry("router", "FAILED")
                .containsEntry("round trip", "SKIPPED");

        router = component(Component.Kind.ROUTER);
        assertThat(doctor(0)).containsEntry("router", "OK").containsEntry("round trip", "OK");
    }

    @Test
    @Order(6)
    void shouldSayThatTheResolverIsDown() throws Exception {
        resolver.close();

        assertThat(doctor(1))
                .containsEntry("edge", "OK")
                .containsEntry("resolver", "FAILED")
                .containsEntry("router", "SKIPPED");

        resolver = component(Component.Kind.RESOLVER);
        assertThat(doctor(0)).containsEntry("resolver", "OK");
    }

    @Test
    @Order(7)
    void shouldWarnOfAWebhookThatNoTrackerSendsFor() throws Exception {
        applyRules("webhook.yaml");
        try {
            assertThat(run("doctor", "-p", "1").out())
                    .containsPattern("WARNING +webhook +dispatch: no tracker sends for it, backlog of 0");
        } finally {
            applyRules("devices.yaml");
        }
    }

    @Test
    @Order(7)
    void shouldSayThatTheEdgeIsDown() throws Exception {
        edge.close();

        assertThat(doctor(1))
                .containsEntry("topics", "OK")
                .containsEntry("edge", "FAILED")
                .containsEntry("resolver", "SKIPPED");
    }

    @Test
    @Order(8)
    void shouldSayThatKafkaIsDown() throws Exception {
        kafka.close();

        assertThat(doctor(1)).containsEntry("kafka", "FAILED").containsEntry("topics", "SKIPPED");
    }

    /** Runs {@code doctor}, asserts its exit code, and returns the state of each check by name. */
    private Map<String, String> doctor(int expectedCode) throws Exception {
        CommandResult result = run("doctor", "-p", String.valueOf(mqttPort), "--json");
        assertThat(result.code()).as(result.out() + result.err()).isEqualTo(expectedCode);
        Map<String, String> states = new HashMap<>();
        for (JsonNode check : new ObjectMapper().readTree(result.out())) {
            states.put(check.path("name").asText(), check.path("state").asText());
        }
        return states;
    }

    private void awaitDoctor(String pattern) {
        await().atMost(Duration.ofMinutes(1))
                .pollInSameThread()
                .untilAsserted(() -> assertThat(
                                run("doctor", "-p", String.valueOf(mqttPort)).out())
                        .containsPattern(pattern));
    }

    private void applyRules(String example) throws Exception {
        Wiring.of(Settings.load(
                        Optional.empty(), Map.of("kafka.bootstrap-servers", kafka.bootstrapServers()), Map.of()))
                .applyRules(Files.readString(Path.of("../../docs/examples", example)));
    }

    private Component component(Component.Kind kind) throws Exception {
        return component(kind, Map.of());
    }

    private Component component(Component.Kind kind, Map<String, String> otherSettings) throws Exception {
        Map<String, String> settings = new HashMap<>(Map.of(
                "data", directory.toString(),
                "kafka.bootstrap-servers", kafka.bootstrapServers(),
                "edge.subscribe-timeout", "5s",
                "mqtt.port", "0",
                "http.port", "0"));
        // A pause of the busy machine must not cause a failover.
        settings.put("kafka.settings.consumer.session.timeout.ms", "10000");
        settings.putAll(otherSettings);
        return Component.start(kind, Settings.load(Optional.empty(), settings, Map.of()), System.err::println);
    }

    private static String metrics(Component component) throws Exception {
        return HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + component.httpPort() + "/metrics"))
                                .build(),
                        BodyHandlers.ofString())
                .body();
    }

    private CommandResult run(String... args) {
        return CommandResult.of(args, "--kafka", kafka.bootstrapServers());
    }
}
