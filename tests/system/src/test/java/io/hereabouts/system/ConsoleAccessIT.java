package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.CommandResult;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.hereabouts.testkit.process.Ports;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.openqa.selenium.Dimension;
import org.openqa.selenium.Keys;

/**
 * Tests the ways in which users reach the console's page: with few permissions, below the path of a proxy, and in a
 * frame. The proxy is nginx, configured as in the security guide. It also serves the pages that contain the frames.
 */
class ConsoleAccessIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(90);
    private static final String MARKUP = "<img src=x onerror=alert(1)>";
    private static final String ROAD = "#fde9b8";
    private static final String CONSOLE_HOST = "gps.example.test";
    private static final String SAME_SITE = "intranet.example.test";
    private static final String OTHER_SITE = "partner.test";
    private static final String AT_THE_VAN = "#map=14_0_0&entity=van/1";
    private static final String SECURITY = """
            users:
              admin: {password: '%1$s', roles: [admin]}
              '<b>viewer': {password: '%1$s', roles: [state]}
              customer: {password: '%1$s', roles: [state, history, subscriber]}
              nobody: {password: '%1$s', roles: [none]}
            roles:
              admin:
                permissions: [read-world, write-world, read-state, read-history, administer]
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#'}]
              state: {permissions: [read-state]}
              history: {permissions: [read-history]}
              subscriber: {subscribe: [{topics: 'fleet/#'}]}
              none: {permissions: []}
            """;

    @TempDir
    Path directory;

    @AutoClose
    private static Browser browser;

    @AutoClose
    private Cluster cluster;

    private final int proxyPort = Ports.free();
    private String scheme;
    private URI url;
    private MqttTestClient van;

    @BeforeAll
    static void startBrowser() {
        browser = new Browser(
                "--host-resolver-rules=MAP *.test 127.0.0.1", "--ignore-certificate-errors", "--no-proxy-server");
    }

    @AfterEach
    void resetBrowser() {
        browser.reset(url);
    }

    @Test
    void shouldOfferOnlyWhatWorksForALogin() throws Exception {
        start("http", CONSOLE_HOST, "/gps/", /* removesPath= */ false);

        browser.follow(url + AT_THE_VAN + "&view=rules");
        logIn("<b>viewer");
        browser.sees("#now-list", "van/1");
        browser.sees("#inspector", MARKUP);
        browser.sees("#user", "<b>viewer");
        assertThat(tabs()).containsExactly("Now");
        assertThat(browser.text("body")).doesNotContain("permission", "Events", "History", "Test a message", "Forget");
        assertThat(acceptsFiles()).isFalse();
        browser.evaluate("location.hash = 'view=operations'");
        browser.sees("#now-list", "van/1");

        logInAgain("customer");
        assertThat(tabs()).containsExactly("Now", "Subscribe");
        browser.press("#now-list", "van/1");
        browser.press("#inspector", "Test a message");
        browser.sees("body", "Events", "History", "Why not?");
        assertThat(browser.text("body")).doesNotContain("permission", "Publish", "Forget");

        logInAgain("admin");
        assertThat(tabs()).containsExactly("Now", "World", "Subscribe", "Rules", "Operations");
        assertThat(acceptsFiles()).isTrue();
        // A request that is under way during a logout gets the status 401.
        assertThat(browser.errors()).allMatch(error -> error.contains("401"));

        logInAgain("nobody");
        browser.sees("#starting", "nothing to show", "read-state");
        browser.sees("#logout", "Log out");
    }

    /** The page has a directory {@code map} of its own, so that path is ambiguous if the proxy removes it. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldWorkBelowThePathOfAProxy(boolean removesPath) throws Exception {
        start("http", "localhost", "/map/", removesPath);

        browser.follow(url.toString().replaceFirst("/$", "") + AT_THE_VAN);
        logIn("admin");
        browser.sees("#inspector", MARKUP);
        browser.seesOnMap(ROAD);
        browser.press("nav", "Subscribe");
        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");
        move("0.002");
        browser.sees("#messages", "fleet/1");

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(command("history", "track", "van/1", "--format=csv"))
                        .contains("0.001", "0.002"));
        assertThat(command("state", "van/1")).contains("fleet/1");
        String link = fetch("api/history/track/van%2F1?format=csv&limit=1", "response.headers.get('Link')");
        assertThat(fetch(link.replaceFirst("<(.*)>.*", "$1"), "response.text()"))
                .contains("0.002");
        assertThat(fetch(
                        "api/openapi.json",
                        "response.json().then(api => new URL(api.servers[0].url, response.url).href)"))
                .isEqualTo(url.toString());
        assertThat(fetch("ogc", "response.text()")).contains(url + "ogc/collections");
        assertThat(fetch("ogc/api", "response.json().then(api => api.servers[0].url)"))
                .isEqualTo(url + "ogc");
        assertThat(browser.requests()).allMatch(request -> request.startsWith(url.toString()));

        browser.follow(browser.find("#help").getDomProperty("href"));
        browser.find("nav a").click();
        browser.hasUrlWith(url + "docs/README.md");
        browser.find("nav a + a").click();
        assertThat(browser.errors()).isEmpty();
        browser.press("header", "Log out");
        browser.sees("#login", "User name");
    }

    @Test
    void shouldOnlyReadInAFrameEvenForAnAdministrator() throws Exception {
        start("https", CONSOLE_HOST, "/gps/", /* removesPath= */ false);

        for (String host : List.of(SAME_SITE, OTHER_SITE)) {
            browser.openFramed(origin(host), url + "embed" + AT_THE_VAN + "&view=rules");
            logIn("admin");
            browser.sees("#inspector", MARKUP, "History");
            assertThat(browser.evaluate("document.querySelector('#inspector').offsetLeft < 20"))
                    .isEqualTo("true");
            browser.seesOnMap(ROAD);
            assertThat(browser.text("body")).doesNotContain("World", "Rules", "Test a message", "Forget");
            assertThat(acceptsFiles()).isFalse();
            browser.evaluate("location.hash = 'view=operations&entity=zone/1'");
            browser.sees("#inspector", "zone/1");
            assertThat(browser.text("body")).doesNotContain("Edges", "Edit", "Send a message", "Add aggregate");

            assertThat(browser.evaluate("fetch('api/entities/zone/1', {method: 'DELETE'}).then(each => each.text())"))
                    .contains("origin-read-only");
            assertThat(fetch("../api/session", "response.text()")).contains("\"authenticated\":false");
            browser.press("header", "Log out");
            browser.sees("#login", "User name");
        }
    }

    @Test
    @Tag("slow")
    void shouldGiveTheMapTheWholeFrameAndFollowTheVehicleInItsUrl() throws Exception {
        start("https", CONSOLE_HOST, "/gps/", /* removesPath= */ false);

        browser.openFramed(origin(SAME_SITE), url + "embed/#follow=van/1");
        logIn("customer");
        browser.seesLabel("van/1");
        move("0.05");
        await().atMost(TIMEOUT)
                .pollInSameThread()
                .untilAsserted(
                        () -> assertThat(browser.evaluate("location.hash")).containsPattern("map=16_0\\.0(4[89]|5)"));
        assertThat(browser.text("#inspector")).isEmpty();

        browser.evaluate("location.hash += '&entity=van/1'");
        browser.sees("#inspector [aria-pressed=true]", "Follow");
        assertThat(browser.find("#map").getSize()).isEqualTo(new Dimension(800, 500));
        browser.evaluate("location.hash += '&span=1h'");
        browser.sees("#timeline", "The present");
    }

    @Test
    void shouldLetNothingElseBeFramed() throws Exception {
        start("https", CONSOLE_HOST, "/gps/", /* removesPath= */ true);
        browser.follow(url.toString());
        logIn("admin");
        browser.sees("nav", "Operations");

        Map.of("stranger.example.test", "embed/", SAME_SITE, "", OTHER_SITE, "embed/../")
                .forEach((host, path) -> {
                    browser.openFramed(origin(host), url + path);
                    assertThat(browser.evaluate("location.protocol")).isEqualTo("chrome-error:");
                });

        // This proxy decodes the path, so the console sends the page that may be framed.
        browser.openFramed(origin(SAME_SITE), url + "embed%2F");
        browser.sees("#starting", "Only embed/ works in a frame");
        assertThat(browser.text("body")).doesNotContain("Operations", "Log out", "Log in");
    }

    @Test
    @Tag("slow")
    void shouldOfferANewTabIfAFrameCannotKeepItsLogin() throws Exception {
        start("http", CONSOLE_HOST, "/gps/", /* removesPath= */ false);

        browser.openFramed(origin(OTHER_SITE), url + "embed/" + AT_THE_VAN);
        logIn("customer");
        browser.sees("#login-error", "keeps no login in this frame", "new tab");
        browser.follow(browser.find("#login-error a").getDomProperty("href"));
        logIn("customer");
        browser.sees("#inspector", MARKUP);

        browser.openFramed(origin(SAME_SITE), url + "embed/" + AT_THE_VAN);
        browser.sees("#inspector", MARKUP);
    }

    /**
     * Starts Hereabouts with a road, a zone and a van, and the proxy. The tests cannot share a stack, because the
     * console's URL is a setting.
     */
    private void start(String scheme, String host, String path, boolean removesPath) throws Exception {
        this.scheme = scheme;
        url = URI.create(origin(host) + path);
        cluster = new Cluster(directory, 1);
        cluster.applyRules("history: {fleet: {topic: 'fleet/#', keep: 1d}}");
        List<PhysicalEntity> world = List.of(
                entity("zone/1", "zone", "POLYGON ((0.003 0.003, 0.004 0.003, 0.004 0.004, 0.003 0.003))"),
                entity("road/1", "road/major", "LINESTRING (-0.025 -0.001, 0.025 -0.001)"));
        Cluster.FullStack stack = cluster.startFullStack(
                world,
                cluster.secure(SECURITY),
                "console.url=" + url,
                "console.allowed-origins=" + origin(SAME_SITE) + "," + origin(OTHER_SITE));
        assertThat(stack.console().url()).isEqualTo(url);
        van = cluster.add(MqttTestClient.builder(stack.mqttPort(), "van")
                .credentials("admin", "secret")
                .build()
                .connect());
        move("0.001");
        startProxy(path, stack.console().port() + (removesPath ? "/" : ""));
    }

    private void startProxy(String path, String portAndPath) throws Exception {
        String location = Files.readString(Path.of("../../docs/guides/security.md"))
                .replaceFirst("(?s).*```nginx(.*?)```.*", "$1")
                .replace("/gps/", path)
                .replace("8080", portAndPath);
        String listen = "listen 127.0.0.1:" + proxyPort;
        if (scheme.equals("https")) {
            EdgeKeystore tls = EdgeKeystore.make(directory);
            listen += " ssl; ssl_certificate " + tls.certificate() + "; ssl_certificate_key " + tls.key();
        }
        String otherPages = "location / { default_type text/html; return 200 '<p>Our vans'; }";
        cluster.add(new Nginx(directory, proxyPort, listen + ";" + location + otherPages));
    }

    private String origin(String host) {
        return scheme + "://" + host + ":" + proxyPort;
    }

    private void move(String lon) {
        van.publishAsync(MqttPackets.message(
                        "fleet/1",
                        MqttQos.AT_LEAST_ONCE,
                        "{\"load\": \"" + MARKUP + "\"}",
                        "entity",
                        "van/1",
                        "location",
                        "POINT (" + lon + " 0)"))
                .join();
    }

    private void logIn(String user) {
        browser.type("[name=user]", user, Keys.TAB, "secret", Keys.ENTER);
    }

    private void logInAgain(String user) {
        browser.press("header", "Log out");
        browser.sees("#login", "User name");
        logIn(user);
        browser.sees("#user", user);
    }

    private List<String> tabs() {
        browser.sees("nav", "Now");
        return browser.text("nav").lines().toList();
    }

    /** Returns whether the page offers itself as the target for a file that is dragged over it. */
    private boolean acceptsFiles() {
        return Boolean.parseBoolean(browser.evaluate("""
                        (() => {
                            const dataTransfer = new DataTransfer();
                            dataTransfer.items.add(new File([], 'zones.csv'));
                            const drag = new DragEvent('dragover', {dataTransfer, cancelable: true});
                            dispatchEvent(drag);
                            dispatchEvent(new DragEvent('dragleave'));
                            return drag.defaultPrevented;
                        })()"""));
    }

    /** Sends a GET from the page, and returns the value of a JavaScript expression about the {@code response}. */
    private String fetch(String path, String expression) {
        return browser.evaluate("fetch('%s').then(response => %s)".formatted(path, expression));
    }

    private String command(String... arguments) {
        CommandResult result = CommandResult.of(arguments, "--console=" + url, "-u", "admin", "-P", "secret");
        assertThat(result.code()).as(result.err()).isZero();
        return result.out();
    }

    private static PhysicalEntity entity(String id, String category, String wkt) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt(wkt),
                new TreeSet<>(Set.of(Category.of(category))),
                new EntityProperties(Map.of()));
    }
}
