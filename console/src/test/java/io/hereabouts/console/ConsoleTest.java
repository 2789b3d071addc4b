package io.hereabouts.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.http.ApiDefinition;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.world.WorldChanges;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a console that has no Kafka and no edge behind it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ConsoleTest {

    private static final String LOCAL = "Host: localhost";
    private static final String ALLOWED = "Origin: https://tool.example";
    private static final String READABLE = "Access-Control-Allow-Origin: https://tool.example\r\n";
    private static final List<String> QUERIES = List.of(
            "POST /api/state",
            "POST /api/history/messages",
            "POST /api/history/series",
            "POST /api/history/days",
            "POST /api/history/visits",
            "POST /api/history/entities",
            "POST /api/events",
            "POST /api/resolve",
            "POST /api/constraint",
            "POST /api/live");

    private HistoryDatabase history;
    private Console console;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        history = HistoryDatabase.embedded(directory);
        ConsoleConfig config = config(Map.of(
                "console.port", "0",
                "console.url", "https://map.example",
                "console.allowed-hosts", "Console, map.example",
                "console.allowed-origins", "http://localhost:3000, https://Tool.example:443/"));
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
        world.apply(ChangeSet.upsert(List.of(
                gate("a", "POINT (0 0)"),
                gate("gate", "POINT (0 0)"),
                gate("gate/1", "POINT (90 0)"),
                gate("gate/2", "LINESTRING (0 0, 0 0.1)"))));
        WorldChanges failing = change -> {
            throw new StackOverflowError("expected by the test");
        };
        console = Console.launch(config, world, failing, new HistoryQueries(history), new SimpleMeterRegistry());
    }

    @AfterAll
    void stop() {
        console.close();
        history.close();
    }

    @Test
    void shouldServeEachPageAndAnchorThatTheConsoleLinksTo() throws Exception {
        Pattern link = Pattern.compile("docs/[\\w/-]+\\.md(#[\\w-]+)?");
        Set<String> links = new TreeSet<>();
        try (Stream<Path> files = Files.walk(Path.of("src/main/resources/io/hereabouts/console/page"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                link.matcher(Files.readString(file)).results().forEach(match -> links.add(match.group()));
            }
        }

        assertThat(links).isNotEmpty().allSatisfy(each -> {
            String[] parts = each.split("#", 2);
            String heading = parts.length == 1 ? "<h1" : " id=\"" + parts[1] + "\"";
            assertThat(send("GET /" + parts[0], LOCAL))
                    .withFailMessage("The documentation has no %s", each)
                    .contains("Content-Type: text/html", heading);
        });
    }

    @Test
    void shouldLinkFromAHelpPageOnlyToWhatCanBeOpened() {
        String markdown = "# T\n[a](../a.md#x) [b](../../pom.xml) [c](https://mqtt.org) [d](#t)";

        assertThat(HelpPage.render("all/guides/t.md", markdown, path -> path.matches("all/(a|guides/t).md")))
                .contains("<a href=\"../a.md#x\">a", "<a href=\"https://mqtt.org\">c", "<a href=\"#t\">d")
                .contains("<a title=\"pom.xml in the source code\">b");
    }

    @Test
    void shouldRefuseAPathWithAMalformedPercentEncoding() throws Exception {
        for (String id : List.of("%u0041", "%zz", "%4", "%ff")) {
            assertError(400, "bad-request", send("GET /api/entities/" + id, LOCAL));
        }
        assertError(404, "not-found", send("GET /api/entities/%25u0041", LOCAL));
    }

    @Test
    void shouldGiveACodeToTheErrorsOfEveryLayer() throws Exception {
        assertError(400, "bad-request", send("PUT /api/world", LOCAL, "Content-Length: many"));
        assertError(431, "request-too-large", send("GET /api/world", "A: b\r\n".repeat(200) + LOCAL));
        assertError(403, "forbidden", send("DELETE /api/world", LOCAL, "webhook-id: 1"));
        assertError(404, "not-found", send("BREW /api/world", LOCAL));
        assertError(404, "not-found", send("GET /ogc/nothing", LOCAL));
        assertError(400, "invalid-descriptor", send("POST /api/resolve", LOCAL));
        assertError(500, "internal-error", send("DELETE /api/entities/gate", LOCAL));
    }

    @ParameterizedTest
    @CsvSource({
        "entities?q=, entities",
        "entities?q=gate, entities",
        "world/at?lon=0&lat=0&radius=9, entities",
        "world/clusters?category=gate, clusters"
    })
    void shouldListTheSameItemsInPagesAsAtOnce(String query, String member) throws Exception {
        List<JsonNode> paged = new ArrayList<>();
        for (String next = ""; next != null && paged.size() < 9; ) {
            JsonNode page = body(send("GET /api/" + query + "&limit=1&after=" + next, LOCAL));
            paged.add(page.required(member).required(0));
            next = page.required("next").textValue();
        }

        assertThat(paged)
                .hasSizeGreaterThan(1)
                .containsExactlyElementsOf(
                        body(send("GET /api/" + query, LOCAL)).path(member));
    }

    @Test
    void shouldNameTheSettingThatAllowsAHostOrAnOrigin() throws Exception {
        String ofHost = send("GET /api/world", "Host: tool.example", ALLOWED);
        assertError(403, "host-not-allowed", ofHost);
        assertThat(ofHost).contains("console.allowed-hosts");

        for (String origin : List.of("http://tool.example", "https://tool.example.org", "http://console:81", "null")) {
            for (String method : List.of("GET", "OPTIONS", "POST")) {
                String response = send(method + " /api/state", "Host: console:8080", "Origin: " + origin);
                assertError(403, "origin-not-allowed", response);
                assertThat(response).contains("console.allowed-origins").doesNotContain("Access-Control");
            }
        }
    }

    @Test
    void shouldLinkToTheAllowedHostThatTheCallerUses() throws Exception {
        assertThat(send("GET /ogc", "Host: console:8080")).contains("http://console:8080/ogc/collections");
        assertThat(send("GET /ogc", "Host: map.example")).contains("https://map.example/ogc/collections");
    }

    @ParameterizedTest
    @ValueSource(strings = {"/api/world", "/api/tiles/0/0/0", "/api/openapi.json", "/ogc/api"})
    void shouldLetAnAllowedOriginRead(String path) throws Exception {
        assertThat(send("OPTIONS " + path, LOCAL, ALLOWED, "Access-Control-Request-Method: GET"))
                .startsWith("HTTP/1.1 204")
                .contains(READABLE, "Allow-Headers: Authorization");
        assertThat(send("GET " + path, LOCAL, ALLOWED, "Accept-Encoding: gzip"))
                .startsWith("HTTP/1.1 200")
                .contains(READABLE, "Vary: Origin", "ETag,", "Link,")
                .doesNotContain("Allow-Credentials");
    }

    @Test
    void shouldLetTheEmbeddedMapChangeNothing() throws Exception {
        assertThat(admittedWrites("/embed", "Origin: http://localhost", ""))
                .filteredOn(request -> !request.endsWith(" /api/session"))
                .containsExactlyInAnyOrderElementsOf(QUERIES);
        assertThat(admittedWrites("/embed", ALLOWED, READABLE)).containsExactlyInAnyOrderElementsOf(QUERIES);
        assertThat(send("GET /embed/api/rules", LOCAL)).contains("the permission administer");
    }

    /** A request that gets past the policy fails because it has no topic filter. */
    @Test
    void shouldLetNoOtherWebsiteOpenAStreamWithoutAnOrigin() throws Exception {
        String browser = "User-Agent: Mozilla/5.0";
        for (String request : List.of("GET /api/live", "GET /api/live/")) {
            for (String forged : List.of(
                    "Origin: https://evil.example",
                    "Sec-Fetch-Site: cross-site",
                    "Sec-Fetch-Site: same-site",
                    "Referer: http://localhost.evil.example/",
                    "Accept: text/event-stream")) {
                assertError(403, "origin-not-allowed", send(request, LOCAL, browser, forged));
            }
            for (String genuine : List.of(
                    ALLOWED + "\r\nSec-Fetch-Site: cross-site",
                    "Sec-Fetch-Site: same-origin",
                    "Referer: http://localhost/map.html")) {
                assertThat(send(request, LOCAL, browser, genuine)).contains("topicFilter: is missing");
            }
            assertThat(send(request, LOCAL, "User-Agent: curl/8")).contains("topicFilter: is missing");
        }
        assertThat(send("GET /api/%6cive", LOCAL, browser)).doesNotContain("topicFilter");
    }

    @Test
    void shouldLetOnlyTheEmbeddedMapBeFramed() throws Exception {
        assertThat(send("GET /embed/", LOCAL))
                .contains("frame-ancestors http://localhost:3000 https://tool.example\r\n");
        for (String path :
                List.of("/", "/index.html", "/embed/../", "/embed/embed/", "/embed/api/world", "/embed%2F")) {
            assertThat(send("GET " + path, LOCAL)).as(path).contains("frame-ancestors 'none'\r\n");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "HTTPS://Example.org:443/, https://example.org",
        "https://example.org/Fleet/v1.2/, https://example.org/Fleet/v1.2",
        "http://[::1]:81/apis, http://[::1]:81/apis"
    })
    void shouldKeepThePathOfThePublicUrl(String given, String kept) throws Exception {
        assertThat(config(Map.of("console.url", given)).url().orElseThrow()).hasToString(kept);
    }

    @ParameterizedTest
    @ValueSource(strings = {"/api/", "/embed", "//gps", "/a/../b", "/a b", "/gps?a", "/gps/#a", "/a;b", "?a"})
    void shouldRefuseAPathThatCannotWork(String path) {
        assertThatThrownBy(() -> config(Map.of("console.url", "https://example.org" + path)))
                .hasMessageContaining("console.url: expected");
    }

    /** Tries each writing method at each path of the API, and returns the requests that get past the policy. */
    private List<String> admittedWrites(String prefix, String origin, String expectedHeader) throws IOException {
        List<String> admitted = new ArrayList<>();
        for (var path :
                new ApiDefinition(Console.class).document().path("paths").properties()) {
            for (String method : List.of("POST", "PUT", "PATCH", "DELETE")) {
                String target = path.getKey().replaceAll("[{}]", "");
                String response = send(method + " " + prefix + target + "?unknown", LOCAL, origin);
                assertThat(response).contains(expectedHeader);
                if (!response.contains("origin-read-only")) {
                    admitted.add(method + " " + target);
                }
            }
        }
        return admitted;
    }

    @Test
    void shouldLetAnAllowedOriginChangeNothing() throws Exception {
        assertThat(admittedWrites("", ALLOWED, READABLE)).containsExactlyInAnyOrderElementsOf(QUERIES);
        assertError(
                403,
                "origin-read-only",
                send("GET /api/entities/gate", LOCAL, ALLOWED, "X-HTTP-Method-Override: DELETE"));
    }

    @ParameterizedTest
    @CsvSource({
        "origins, *",
        "origins, null",
        "origins, https://*.example",
        "origins, http://a/b",
        "hosts, *",
        "hosts, console:8080"
    })
    void shouldRefuseToAllowAnythingButExactNames(String kind, String value) {
        assertThatThrownBy(() -> config(Map.of("console.allowed-" + kind, value)))
                .hasMessageContaining("console.allowed-" + kind + ": expected");
    }

    private static ConsoleConfig config(Map<String, String> settings) throws Exception {
        return ConsoleConfig.of(
                Settings.load(Optional.empty(), settings, Map.of()),
                KafkaConnection.to("127.0.0.1:1"),
                TopicCatalogue.withPartitions(12),
                Map.of());
    }

    private static PhysicalEntity gate(String id, String wkt) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt(wkt),
                new TreeSet<>(List.of(Category.of("gate"))),
                new EntityProperties(Map.of()));
    }

    private static void assertError(int status, String code, String response) throws IOException {
        assertThat(response).startsWith("HTTP/1.1 " + status).contains("{\"error\":");
        assertThat(body(response).path("code").asText()).isEqualTo(code);
    }

    private static JsonNode body(String response) throws IOException {
        return Request.JSON.readTree(response.split("\r\n\r\n", 2)[1]);
    }

    /** Sends the request through a socket, because the JDK's HTTP client refuses a malformed path or another host. */
    private String send(String methodAndPath, String... headers) throws IOException {
        String request = methodAndPath + " HTTP/1.0\r\n" + String.join("\r\n", headers) + "\r\n\r\n";
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), console.port())) {
            socket.getOutputStream().write(request.getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
