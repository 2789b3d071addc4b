package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.cli.CommandResult;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.WebhookReceiver;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.locationtech.jts.geom.Geometry;

/**
 * Runs the programs of docs/guides/programs.md with other ports, and tests which names and events programs get. The
 * user {@code limited} lacks only {@code read-world}. Before the tests, van/8 has driven too fast into the bakery.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(180)
class OwnProgramsIT {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Path EXAMPLES = Path.of("../../docs/examples");
    private static final String NAME = "B-HA 108";
    private static final String SECURITY = """
            users:
              gateway: {password: '%1$s', roles: [gateway]}
              viewer: {password: '%1$s', roles: [reader, world]}
              limited: {password: '%1$s', roles: [reader]}
            roles:
              gateway: {publish: [{topics: '#', about: anything}]}
              world: {permissions: [read-world]}
              reader:
                subscribe: [{topics: ['fleet/#', '$hereabouts/events/#']}]
                permissions: [read-state, read-history]
            """;
    private static final String RULES = """
            collections:
              customers: {geofences: {stages: [{categories: [site]}]}, distance: 50}
            alarms:
              fast: {topic: 'fleet/#', collection: customers, raise: payload.speed > 30}
            history:
              fleet: {topic: 'fleet/#', keep: 1d}
            webhooks:
              dispatch: {events: 'customers/enter/#', url: 'http://127.0.0.1:%d/arrivals'}
              all: {events: '#', url: '%s'}
            """;

    private final int pagePort = Ports.free();
    private final int servicePort = Ports.free();
    private Cluster cluster;
    private Cluster.FullStack stack;
    private URI console;
    private WebhookReceiver receiver;
    private MqttTestClient gateway;
    private MqttTestClient limitedSubscriber;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory, 1);
        receiver = cluster.add(new WebhookReceiver(0));
        cluster.applyRules(RULES.formatted(servicePort, receiver.url("/")));
        stack = cluster.startFullStack(
                List.of(
                        entity("site/12", "Hermannplatz bakery", GeometryCodec.readWkt("POINT (13.4248 52.4869)")),
                        entity("van/7", "B-HA 107", PhysicalEntity.NO_GEOMETRY),
                        entity("van/8", NAME, PhysicalEntity.NO_GEOMETRY)),
                cluster.secure(SECURITY),
                "console.allowed-origins=http://localhost:" + pagePort);
        console = stack.console().url();
        gateway = connect("gateway");
        limitedSubscriber = connect("limited");
        limitedSubscriber.subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
        String service = Files.readString(EXAMPLES.resolve("webhook-receiver.py"));
        runPython(servicePort, "service.log", "-c", service.replace("8099", String.valueOf(servicePort)));
        runPython(pagePort, "page.log", "-m", "http.server", String.valueOf(pagePort), "--bind", "127.0.0.1");

        report("van/8", "13.4248 52.4869", "{\"speed\": 50}");
        ApiClient viewer = as("viewer");
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(viewer.expect(200, "GET", "events", "").path("events")).hasSize(2);
            viewer.expect(200, "GET", "state/van%2F8", "");
            viewer.expect(200, "GET", "state/van%2F8?at=" + Instant.now(), "");
            assertThat(receiver.posts()).hasSize(2);
            assertThat(limitedSubscriber.payloads()).hasSize(2);
        });
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    @Test
    void shouldShowParkedAndMovingVansOnTheMapOfAnotherOrigin() throws Exception {
        String vans = "vans.getFeatures().map(van => van.get('label') + ' ' + van.getGeometry().getCoordinates())";

        try (Browser browser = openMap("viewer:secret")) {
            browser.seesOnMap(Browser.VEHICLE);
            assertThat(browser.evaluate(vans)).contains(NAME + " 13.4248,52.4869");

            for (String lon : List.of("13.43", "13.44")) {
                report("van/7", lon + " 52.49", "{}");
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(browser.evaluate(vans))
                                .containsOnlyOnce("B-HA 107")
                                .contains("B-HA 107 " + lon + ",52.49"));
            }
            assertThat(browser.errors()).allMatch(error -> error.matches("(?s).*(openstreetmap|favicon).*"));
        }
    }

    @Test
    void shouldSayOnTheMapThatItsLoginWasRefused() throws Exception {
        try (Browser browser = openMap("viewer:wrong")) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(browser.evaluate("document.body.innerText"))
                            .startsWith("Hereabouts has refused this page:")
                            .contains("password"));
            await().untilAsserted(() -> assertThat(
                            browser.evaluate("performance.getEntriesByType('resource').map(each => each.name)"))
                    .as("the URLs, which a proxy would log")
                    .contains("/api/live")
                    .doesNotContain("wrong"));
        }
    }

    private Browser openMap(String login) throws Exception {
        Files.writeString(
                cluster.directory.resolve("map.html"),
                Files.readString(EXAMPLES.resolve("map.html"))
                        .replace("http://localhost:8080/", console.toString())
                        .replace("LOGIN = ''", "LOGIN = '" + login + "'"));
        Browser browser = new Browser("--host-resolver-rules=MAP *.org ~NOTFOUND", "--no-proxy-server");
        browser.follow("http://localhost:" + pagePort + "/map.html");
        return browser;
    }

    @Test
    void shouldRunTheAlertService() {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(cluster.directory.resolve("service.log"))
                        .content()
                        .contains("customers: enter " + NAME + " at Hermannplatz bakery\n"));
    }

    @Test
    void shouldGiveAnEventTheSameKeysOverMqttHttpAndWebhooks() throws Exception {
        JsonNode recorded = as("viewer").expect(200, "GET", "events", "").path("events");
        for (int i = 0; i < 2; i++) {
            ObjectNode published = JSON.readValue(limitedSubscriber.payloads().get(i), ObjectNode.class);
            JsonNode posted = JSON.readTree(receiver.posts().get(i).body());
            JsonNode listed = recorded.get(1 - i);

            assertThat(published.path("collection").asText()).isEqualTo("customers");
            assertThat(published.path("rule").asText()).isEqualTo(i == 0 ? "customers" : "fast");
            assertThat(posted).isEqualTo(published.put("entityName", NAME).put("geofenceName", "Hermannplatz bakery"));
            assertThat(posted.fieldNames())
                    .toIterable()
                    .contains("location", "properties")
                    .allMatch(listed::has);
            // The history writes times without trailing zeros, and has only an excerpt of an alarm's payload.
            published
                    .remove(List.of("time", "since", "payload"))
                    .forEachEntry(
                            (key, value) -> assertThat(listed.path(key)).as(key).isEqualTo(value));
        }
    }

    @Test
    void shouldNameTheEntityInTheCsvOfEventsAndVisits() throws Exception {
        for (String list : List.of("events?", "history/visits?from=2020-01-01T00:00:00Z&")) {
            byte[] csv =
                    as("viewer").send("GET", list + "format=csv", "").body().readAllBytes();
            assertThat(new String(csv, StandardCharsets.UTF_8).lines().skip(1))
                    .isNotEmpty()
                    .allMatch(row -> row.endsWith("," + NAME));
        }
    }

    /** The viewer asks first, so that a cache that ignores the permission would already have the names. */
    @Test
    void shouldGiveNamesOnlyToALoginWithReadWorld() throws Exception {
        assertThat(answers("viewer")).allSatisfy(answer -> assertThat(answer).contains(NAME));

        assertThat(answers("limited"))
                .allSatisfy(answer -> assertThat(answer).contains("van/8").doesNotContain("B-HA", "bakery"));
        assertThat(as("limited").expect(200, "GET", "events", "").path("events"))
                .hasSize(2)
                .noneMatch(event -> event.has("location") || event.has("properties"));
        assertThat(limitedSubscriber.payloads())
                .allSatisfy(event -> assertThat(event).contains("van/8").doesNotContain("B-HA", "bakery"));
    }

    @Test
    void shouldSendEachBatchAsOneEventEvenIfAPayloadHasLineBreaks() throws Exception {
        ApiClient client = new ApiClient(console, "Accept", "text/event-stream");
        String live = "live?topicFilter=fleet/%23&content-filter=payload%5B0%5D==1&auth=viewer:";
        client.expect(401, "GET", live + "wrong", "");
        client.expect(400, "GET", live + "secret&geofence-id=%01", "");
        assertThat(client.send("HEAD", live + "secret", "").headers().firstValue("Content-Type"))
                .contains("text/event-stream");

        try (BufferedReader stream = open(client, live + "secret")) {
            report("van/9", "13.5 52.5", "[2]");
            report("van/9", "13.5 52.5", "[1,\r\n\r\n3]");

            JsonNode batch = JSON.readTree(eventWith(stream, "van/9"));
            assertThat(batch.path("received").asInt()).isOne();
            assertThat(batch.at("/things/0/payloads/0/payload")).hasToString("[1,3]");
        }
    }

    /** Returns what a user gets about van/8 in each way that can have a name. */
    private List<String> answers(String user) throws Exception {
        List<String> answers = new ArrayList<>();
        for (String path : List.of(
                "state",
                "state/van%2F8",
                "state?at=" + Instant.now(),
                "overview",
                "events",
                "../ogc/collections/state/items",
                "../ogc/collections/state/items/van%2F8")) {
            answers.add(new String(as(user).send("GET", path, "").body().readAllBytes(), UTF_8));
        }
        for (String selection : List.of("van/8", "--prefix=van/")) {
            String[] command = {"state", selection};
            answers.add(CommandResult.of(command, "--console=" + console, "-u", user, "-P", "secret")
                    .out());
        }
        try (BufferedReader stream = open(as(user), "live?topicFilter=fleet/%23")) {
            report("van/8", "13.4248 52.4869", "{\"speed\": 50}");
            answers.add(eventWith(stream, "van/8"));
        }
        return answers;
    }

    private static BufferedReader open(ApiClient client, String path) throws Exception {
        var stream = new BufferedReader(
                new InputStreamReader(client.send("GET", path, "").body(), UTF_8));
        eventWith(stream, "subscribed");
        return stream;
    }

    /** Returns the data of the next server-sent event that contains the text. */
    private static String eventWith(BufferedReader stream, String text) {
        String line = stream.lines()
                .limit(100)
                .filter(each -> each.contains(text))
                .findFirst()
                .orElseThrow();
        assertThat(line).startsWith("data: ");
        return line.substring("data: ".length());
    }

    private void runPython(int port, String log, String... arguments) throws IOException {
        Process python = new ProcessBuilder(Stream.concat(Stream.of("python3"), Stream.of(arguments))
                        .toList())
                .directory(cluster.directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(cluster.directory.resolve(log).toFile())
                .start();
        cluster.<AutoCloseable>add(() -> python.destroyForcibly().waitFor());
        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
    }

    private ApiClient as(String user) throws IOException {
        return new ApiClient(console, "Authorization", HttpAuthenticator.basic(user, "secret"));
    }

    private MqttTestClient connect(String user) {
        return cluster.add(MqttTestClient.builder(stack.mqttPort(), user)
                .credentials(user, "secret")
                .build()
                .connect());
    }

    private void report(String van, String position, String payload) {
        gateway.publish("fleet/" + van, AT_LEAST_ONCE, payload, "entity", van, "location", "POINT (" + position + ")");
    }

    private static PhysicalEntity entity(String id, String name, Geometry geometry) {
        return new PhysicalEntity(
                EntityId.of(id),
                geometry,
                new TreeSet<>(Set.of(Category.of(id.split("/", -1)[0]))),
                new EntityProperties(Map.of("name", name)));
    }
}
