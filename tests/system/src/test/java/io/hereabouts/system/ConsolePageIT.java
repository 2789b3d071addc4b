package io.hereabouts.system;

import static io.hereabouts.system.ConsoleStack.MARKUP;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.Hereabouts;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Tests the console's page in a browser. The page's rules have unit tests in {@code console/src/test/js}. */
class ConsolePageIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(45);
    private static final String BACKGROUND = "#f6f5f1";
    private static final String BLACK_TILE = "#626260";
    private static final String ROAD = "#fde9b8";
    private static final String STAGE_0 = "#2563eb";
    private static final String STAGE_1 = "#db2777";
    private static final String LIVE = "#0f766e";
    private static final String ALARM = "#c62828";
    private static final String STANDING = "#ecded0";
    private static final String LOWEST = "#5b3fc4";
    private static final String HIGHEST = "#f2c822";
    private static final String FIRST_TEXT = "#1f6fe0";
    private static final String SECOND_TEXT = "#f08c00";
    private static final String FORM = "dialog.sheet";

    @RegisterExtension
    static final SharedStack<ConsoleStack> STACK = SharedStack.of(ConsoleStack::new);

    @AutoClose
    private static TileServer tiles;

    @AutoClose
    private static Browser browser;

    private ConsoleStack stack;
    private ApiClient api;
    private URI url;
    private int port;
    private String loggedIn = "";

    @BeforeAll
    static void startBrowser(@TempDir Path directory) throws Exception {
        tiles = new TileServer(directory);
        browser = new Browser(tiles.chromiumArguments());
    }

    @BeforeEach
    void useStack() {
        stack = STACK.get();
        api = stack.api;
        url = stack.url;
        port = stack.mqttPort;
        tiles.clearRequests();
    }

    @AfterEach
    void checkAndReset(TestInfo test) throws Exception {
        try {
            assertThat(browser.errors()).isEmpty();
            assertThat(browser.requests()).allMatch(request -> request.startsWith(url.toString()));
        } finally {
            browser.reset(url);
        }
        if (!test.getTestMethod().orElseThrow().isAnnotationPresent(OwnStack.class)) {
            stack.forgetEntities();
        }
    }

    @Test
    void shouldLetAPageOfAnAllowedOriginReadOnlyWithItsOwnCredentials() {
        openAs("admin", "Operations");
        browser.follow(stack.otherOrigin + "/health/live");
        String admin = "headers: {Authorization: 'Basic ' + btoa('admin:secret'), 'Content-Type': 'application/json'}";

        assertThat(fetch("api/entities/zone/1", admin)).startsWith("200 \"");
        assertThat(fetch("api/tiles/0/0/0", admin)).startsWith("200");
        assertThat(fetch("ogc/collections/zone/items", admin)).startsWith("200");
        assertThat(fetch("api/world", "")).startsWith("401");
        assertThat(fetch("api/world", "credentials: 'include'")).isEqualTo("blocked");
        assertThat(fetch("api/publish", admin + ", method: 'POST'")).startsWith("403");
        assertThat(fetch("api/entities/zone/1", admin + ", method: 'DELETE'")).isEqualTo("blocked");

        openAs("admin", "Operations");
        assertThat(browser.errors()).anyMatch(error -> error.contains("CORS"));
    }

    @Test
    void shouldShowARefusedClientAsText() {
        MqttTestClient.builder(port, "<b>lamp</b>")
                .credentials("guest", "wrong")
                .build()
                .tryConnect();

        openAs("admin", "Operations");

        browser.sees("#refusals", "<b>lamp</b>");
        browser.sees("#refusals", "wrong password");
    }

    @Test
    @Tag("slow")
    void shouldTurnThePagesOfClientsAndSubscriptions() {
        try (Started clients = new Started()) {
            List<MqttTestClient> all = IntStream.range(10, 36)
                    .mapToObj(i -> clients.add(MqttTestClient.builder(port, "paged/" + i)
                            .credentials("guest", "secret")
                            .build()
                            .connect()))
                    .toList();
            IntStream.range(10, 36).forEach(i -> all.get(0).subscribe("public/" + i, MqttQos.AT_MOST_ONCE));
            openAs("admin", "Operations");
            browser.sees("#edges .good", "ready");
            browser.type("#client-search", "paged");
            browser.sees("#page", "1 to 25 of 26");
            browser.press("#operations", "Next");
            browser.sees("#clients", "paged/35");
            browser.press("#operations", "Previous");
            browser.pressForDialog("#clients", "paged/10");
            browser.press("#dialog", "Next subscriptions");
            browser.sees("#dialog", "public/35");
            browser.press("#dialog", "Previous subscriptions");
            browser.sees("#dialog", "public/34");
            openAs("admin", "Operations");
        }
    }

    @Test
    void shouldListAndClearRetainedMessages() {
        try (MqttTestClient device = MqttTestClient.builder(port, "retaining")
                .credentials("admin", "secret")
                .build()
                .connect()) {
            device.publishAsync(MqttPackets.message("kept/1", MqttQos.AT_LEAST_ONCE, MARKUP, "entity", "kept/one")
                            .extend()
                            .retain(true)
                            .build())
                    .join();
        }
        browser.eventually(
                () -> assertThat(api.expect(200, "GET", "retained", "").findValuesAsText("topic"))
                        .contains("kept/1"));
        openAs("admin", "Operations");
        browser.sees("#edges .good", "ready");
        browser.type("#retained-filter", "kept/+");
        browser.sees("#retained", "kept/one", MARKUP);
        browser.press("#retained", "Clear all that match kept/+");
        browser.confirm();
        browser.sees("#retained", "No retained message matches kept/+");
    }

    @Test
    void shouldLoadStreetsOnlyAfterAClickAndRememberTheChoice() {
        openAs("admin", "World");
        browser.sees("#streets", "contacts tile.openstreetmap.org");
        browser.sees(0.02, -0.005, ROAD);
        assertThat(tiles.requests()).isEmpty();

        browser.press("#streets", "Show streets");
        browser.sees(-0.03, 0.025, BLACK_TILE);
        browser.sees("#map", "© OpenStreetMap contributors");
        assertThat(tiles.requests()).contains("/14/8190/8190.png from " + url);

        browser.open(url);
        browser.press("#streets", "Hide streets");
        browser.sees(-0.03, 0.025, BACKGROUND);
        browser.open(url);
        browser.sees("#streets", "Show streets");
    }

    @Test
    void shouldAskForTheReferenceSystemAndTheOrderOfATable() throws Exception {
        openAs("admin", "World");

        browser.drop(Path.of("../files/utm32.csv"));
        browser.sees("#import", "probably projected");
        browser.type("#import [aria-label^=Reference]", "EPSG:25832");
        browser.sees("#import", "Import 1 entity");

        browser.drop(Path.of("../files/one-column.csv"));
        browser.sees("#import", "is read with the latitude first");
        browser.press("#import [aria-label=Order]", "Longitude first");
        browser.sees("#import", "Import 2 entities", "Nothing changes");

        browser.drop(Path.of("../files/sites.xlsx"));
        browser.sees("#import", "Excel", "Café Süd");
        browser.press("#import", "Cancel");
    }

    @Test
    @OwnStack("changes the world model")
    @Tag("slow")
    void shouldImportAShapefileAndKmlAndStillOfferStreets(@TempDir Path directory) throws Exception {
        Path source = Files.writeString(
                directory.resolve("source.csv"), "WKT,name\n\"POINT (0.02 0.02)\",Town Hall " + MARKUP + "\n");
        Path shapes = directory.resolve("buildings.shp");
        assertThat(new Gdal(Map.of()).ogr2ogr("-a_srs", "EPSG:4326", shapes.toString(), source.toString()))
                .isEmpty();
        String point = "<Placemark><name>%s</name><Point><coordinates>0,0</coordinates></Point></Placemark></Folder>";
        Path kml = Files.writeString(
                directory.resolve("sites.kml"),
                "<kml><Document><Folder><name>Depots</name>" + point.formatted("North Yard")
                        + "<Folder><name><![CDATA[" + MARKUP + "]]></name>" + point.formatted("Bakery")
                        + "</Document></kml>");
        openAs("admin", "World");

        browser.drop(Stream.of("dbf", "shp", "shx", "prj")
                .map(extension -> directory.resolve("buildings." + extension))
                .toArray(Path[]::new));
        browser.sees("#import", "buildings.shp", "Town Hall " + MARKUP, "building · 1");
        browser.press("#import", "Import 1 entity");
        browser.sees("#import", "Imported 1 entity");

        browser.drop(kml);
        browser.sees("#import", "North Yard", "depot · 1", "Import 2 entities");
        browser.press("#import [aria-label=Layer]", MARKUP);
        browser.sees("#import", "Bakery");
        browser.press("#import", "Import 1 entity");
        browser.press("#import", "Done");

        api.expect(
                200,
                "PUT",
                "entities/lot%2F1",
                "{'type': 'Feature', 'categories': ['lot'], 'properties': {'name': 'Old " + MARKUP
                        + "'}, 'geometry': null}");
        browser.drop(Files.writeString(directory.resolve("schools.csv"), "id,lon,lat\nlot/1,0.01,0.01\n"));
        browser.sees("#import", "Old " + MARKUP, "lot becomes school");
        browser.press("#import", "Import 1 entity");
        browser.press("dialog[open] .chips", "Replace");
        browser.press("#import", "Done");

        browser.sees("#categories", "building", "road", "school");
        browser.sees("#world-size", "8 entities");
        browser.sees("#streets", "Show streets");
        assertThat(tiles.requests()).isEmpty();
        // A request for the progress can arrive after the import has ended.
        assertThat(browser.errors()).allMatch(error -> error.contains("api/uploads/") && error.contains("404"));
    }

    @Test
    @OwnStack("changes the rules and the world model")
    @Tag("slow")
    void shouldListEntitiesByTheirNamesAndShowTimesAsTimes() throws Exception {
        String van = "Van " + MARKUP;
        api.expect(200, "PUT", "rules/collections/zones", "{'geofences': {'stages': [{'categories': ['yard']}]}}");
        api.expect(200, "PUT", "rules/history/all", "{'topic': 'fleet/#'}");
        String entity = "{'type': 'Feature', 'categories': ['%s'], 'properties': {'name': '%s'}, 'geometry': %s}";
        String triangle =
                "{'type': 'Polygon', 'coordinates': [[[0.01, 0.01], [0.03, 0.01], [0.02, 0.03], [0.01, 0.01]]]}";
        api.expect(200, "PUT", "entities/yard%2F1", entity.formatted("yard", "Yard " + MARKUP, triangle));
        api.expect(200, "PUT", "entities/van%2F1", entity.formatted("van", van, null));
        await().atMost(TIMEOUT)
                .until(() -> stack.meters.find("hereabouts.tracker.geofences").gauges().stream()
                        .anyMatch(gauge -> gauge.value() > 0));
        browser.setTimeZone("Europe/Oslo");
        openAs("admin", "Subscribe");
        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");
        String payload = "{\"last_reported\": 1691740800, \"due\": \"2023-08-11T09:30:00Z\"}";
        fix("van/1", "POINT (0.02 0.02)", Instant.now().toString(), payload);
        browser.sees("#messages", "fleet/van/1");

        openAs("admin", "Now");
        browser.sees("#now-list", van, "van/1", "last_reported 11 Aug 2023, 10:00:00", "due 11 Aug 2023, 11:30:00");
        browser.type("#now-search", "onerror");
        browser.sees("#now-events", van + " · Yard " + MARKUP);
        browser.sees("#now-places", "yard/1", "van/1");
        browser.press("#now-list", "Van");
        browser.sees("#inspector .reading", "11 Aug 2023, 10:00:00", "11 Aug 2023, 11:30:00");
        browser.press("#inspector .activity .pairs", "Yard " + MARKUP);
        browser.sees("#inspector .activity .rows [title='van/1']", van);
        browser.sees("#inspector .visits [title^='van/1']", van);
        // Messages are recorded independently of visits, and can appear later.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(api.expect(200, "GET", "history/entities?within=ENTITY+(yard/1)", "")
                                .findValuesAsText("entityName"))
                        .containsExactly(van));
    }

    /** Computes the contrast ratio of WCAG 2, whose level AA demands 4.5 for small text. */
    @Test
    void shouldGiveEveryKindOfBadgeEnoughContrast() {
        String lowestContrast = """
                Math.min(...['', 'good', 'warn', 'bad'].map((tone) => {
                    const badge = document.body.appendChild(document.createElement('span'));
                    badge.className = `badge ${tone}`;
                    const { color, backgroundColor } = getComputedStyle(badge);
                    const canvas = new OffscreenCanvas(1, 1).getContext('2d');
                    const linear = (c) => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
                    const luminance = (...layers) => {
                        layers.forEach((layer) => ((canvas.fillStyle = layer), canvas.fillRect(0, 0, 1, 1)));
                        const [r, g, b] = [...canvas.getImageData(0, 0, 1, 1).data].map((c) => linear(c / 255));
                        return 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05;
                    };
                    // A badge can lie on a selected row or on the map, so the color below it must not matter.
                    return ['black', 'white'].map((below) => {
                        const ratio = luminance(below, backgroundColor) / luminance(color);
                        return Math.max(ratio, 1 / ratio);
                    });
                }).flat())""";
        openAs("admin", "Now");

        for (String scheme : List.of("light", "dark")) {
            browser.setColorScheme(scheme);
            assertThat(browser.evaluate("matchMedia('(prefers-color-scheme: " + scheme + ")').matches"))
                    .isEqualTo("true");
            assertThat(Double.parseDouble(browser.evaluate(lowestContrast)))
                    .as(scheme)
                    .isGreaterThanOrEqualTo(4.5);
        }
    }

    @Test
    @Tag("slow")
    void shouldBuildTwoStagesByClickingAndShowWhatIsPublishedInThem() {
        openAs("admin", "Subscribe");
        browser.sees(0.02, -0.005, ROAD);
        browser.press("#form", "Add stage");
        browser.click(0, 0.005);
        browser.sees("#stage-0", "zone/1");
        addCategory("#stage-0", "road/major");
        browser.sees(0.02, -0.005, STAGE_0);
        browser.press("#form", "Add stage");
        addCategory("#stage-1", "sensor");
        browser.press("#stage-1", "dwithin");
        browser.sees("#stage-1", "1 entity");
        browser.reloadWith("dwithin");
        browser.sees(0.015, -0.0043, STAGE_1);

        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");
        publish("traffic", "{\"speed\": 11}", "entity", "sensor/far");
        publish("traffic", "{\"speed\": 57}", "entity", "sensor/near");
        browser.sees("#messages", "sensor/near", "57");
        assertThat(browser.text("#messages")).doesNotContain("sensor/far");
        browser.sees(0.015, -0.0043, LIVE);
        browser.press("#field", "speed");
        browser.sees(0.015, -0.0043, LOWEST);

        browser.click(0.015, 0.005);
        // The card grows while it loads, which would move its buttons away from under a click.
        browser.sees("#inspector", "Last heard", "Not recorded");
        browser.press("#inspector", "Test a message");
        browser.press("#inspector", "Why not?");
        browser.sees("#inspector .verdict.bad", "sensor/far is ", "from the", "the limit is");
    }

    @Test
    @Tag("slow")
    void shouldDrawAGeofenceAndShowAVehicleEnterIt() {
        openAs("admin", "Subscribe");
        browser.press("#geofence", "Circle");
        browser.click(0.01, -0.02);
        browser.point(0.0157, -0.02);
        browser.sees("#tool", "Radius 6", " m");
        browser.click(0.0157, -0.02);
        browser.press("#form", "enter");
        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");

        browser.click(0.012, -0.02);
        browser.press("#inspector", "Test a message");
        browser.type("#inspector [name=entity]", "bus/7", Keys.ENTER);
        browser.sees("#inspector .verdict", "Would");
        assertThat(browser.text("#messages")).as("Enter has not published").isEmpty();
        browser.press("#inspector", "Publish");
        browser.sees("#events", "enter area", "bus/7");
        browser.keys(Keys.ESCAPE);
        browser.sees(0.012, -0.02, Browser.VEHICLE);

        browser.press("#form", "exit");
        browser.sees("#subscribe.primary", "Subscribe");
    }

    @Test
    @Tag("slow")
    void shouldFollowTheJsonAndTheFormAndCopyACommandThatRuns() {
        openAs("admin", "Subscribe");
        browser.follow(url + "#view=subscribe&map=14_10_20");
        browser.type("#json", "{\"stages\": [{\"references\": [\"zone/9\"], \"categories\": [\"road\"]}]}");
        browser.sees("#editor .wrong", "references");
        browser.sees("#stage-0 .error:not(:empty)", "zone/9");
        browser.type("#json", "{\"stages\": [{\"categories\": [\"sensor\"]}]}");
        browser.sees("#stage-0", "2 entities");
        browser.type("#stage-0 input.code", "id.endsWith('far')");
        browser.sees("#stage-0", "1 entity");

        // Only a paste moves the map to the result.
        browser.hasUrlWith("map=14_10_20");
        browser.pasteAgain("#json");
        browser.hasUrlWith("map=17_");
        browser.seesPlaces("sensor/far");

        browser.type("#stage-0 [aria-label='Add a reference']", "ZONE", Keys.ENTER);
        browser.sees("#stage-0", "zone/1", "0 entities");
        // The API has refused the unknown zone, and the incomplete expression while that was being typed.
        assertThat(browser.errors()).allMatch(error -> error.contains("api/"));

        browser.press("#client", "mosquitto_sub");
        assertThat(Command.run(
                                List.of("sh", "-c", browser.text("#snippet") + " -d -E"),
                                Map.of("MQTT_PASSWORD", "secret"))
                        .requireSuccess())
                .contains("Subscribed (mid: 1): 1");
    }

    @Test
    @Tag("slow")
    void shouldSwitchCategoriesAndInspectByKeyboard() {
        openAs("admin", "World");
        browser.sees(0.02, -0.005, ROAD);
        browser.find("#map").sendKeys(Keys.ENTER);
        browser.sees("#inspector h2", "zone/1");
        browser.keys(Keys.ESCAPE);
        browser.find("#categories input").sendKeys(Keys.SPACE);
        browser.sees(0.02, -0.005, BACKGROUND);
        browser.keys(Keys.SPACE);
        browser.sees(0.02, -0.005, ROAD);
    }

    @Test
    @Tag("slow")
    void shouldShowTheLatestStateWithoutASubscriptionAndKeepTheCardCurrent() {
        String payload = "{\"speed\": 57, \"door\": {\"state\": \"" + MARKUP + "\"}}";
        fix("van/1", "POINT (0.02 0.02)", "2026-05-04T12:00:00Z", payload);
        openAs("admin", "Now");
        browser.sees(0.02, 0.02, Browser.VEHICLE);
        browser.type("#now-search", "VAN/1");
        browser.press("#now-list", "van/1");
        browser.sees("#inspector .reading", "fleet/van/1", "2026", "speed", "57", "door.state", MARKUP);

        fix("van/1", "POINT (0.02 0.01)", "2026-05-04T12:01:00Z", "{\"speed\": 3}");
        fix("van/1", "POINT (0 0)", "2026-05-04T08:00:00Z", "{\"speed\": 99}");
        browser.sees("#inspector .reading dd span", "3");
        assertThat(browser.text("#inspector .reading dd span")).isEqualTo("3");
        assertThat(browser.text("#inspector .reading")).contains("door.state");
        browser.press("#inspector", "Follow");
        browser.seesMarkers("van/1");
        browser.hasUrlWith("follow=van%2F1");

        browser.back();
        browser.sees("#now-list", "van/1");
        assertThat(browser.text("#inspector")).isEmpty();
    }

    @Test
    @Tag("slow")
    void shouldKeepValuesAndColorsAfterAHeartbeatAndShowTheAgeOfEachField() {
        String earlier = Instant.now().minus(Duration.ofMinutes(150)).toString();
        openAs("admin", "Subscribe");
        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");
        fix("van/1", "POINT (0.02 0.02)", earlier, "{\"load\": 400, \"" + MARKUP + "\": 1, \"fault\": 7}");
        fix("van/2", "POINT (-0.02 0.02)", earlier, "{\"load\": 10}");
        browser.press("#field", "load");
        browser.sees("#legend", "10", "400");

        publish(
                "fleet/van/1",
                "{\"battery\": 80, \"fault\": null}",
                "entity",
                "van/1",
                "location",
                "POINT (0.02 0.01)");
        browser.sees(0.02, 0.01, HIGHEST);

        openAs("admin", "Now");
        browser.sees("#now-list", "load 400 · " + MARKUP + " 1 · battery 80");
        browser.press("#now-list", "van/1");
        browser.sees("#inspector .reading", MARKUP, "400\n2 h ago", "fault\nno value");
        assertThat(browser.text("#inspector .reading dd:last-child time")).doesNotContain("h ago");
    }

    @Test
    @OwnStack("changes the rules")
    @Tag("slow")
    void shouldSaveAnAlarmOutsideGeofencesAndOneThatClearsWithoutAValue() throws Exception {
        api.expect(
                200,
                "PATCH",
                "rules",
                "{'collections': {'zones': {'geofences': {'stages': [{'categories': ['zone']}]}}}}");
        openAs("admin", "Rules");
        browser.press("#rules", "New rule");
        browser.press("dialog[open]", "Alarm on a value");
        browser.type(FORM + " [name=raise]", "payload.speed < 15");
        browser.type(FORM + " [name=clear]", "payload.speed > 20");
        browser.type(FORM + " [name=topic]", "$hereabouts/aggregates/flow/#");
        browser.press(FORM, "Outside all geofences of zones");
        browser.press(FORM, "Save");

        browser.sees("#rules-list", "outside all geofences of zones", "lacks payload.speed, the alarm is cleared");
        assertThat(new String(api.send("GET", "rules", "").body().readAllBytes(), UTF_8))
                .containsPattern("test: .?state")
                .contains("outside:", "payload.speed > 20")
                .doesNotContain("no-value", "has(");
    }

    @Test
    @OwnStack("changes the rules")
    void shouldCountListAndMarkAnAlarmUntilItIsCleared() throws Exception {
        String rules = "{'alarms': {'too-warm': {'raise': 'payload.temp > 8'}}}";
        api.expect(200, "PATCH", "rules", rules);
        fix("van/2", "POINT (-0.02 0.02)", "2026-05-04T12:00:00Z", "{\"temp\": 4}");
        openAs("admin", "Now");
        // The van repeats its reading, because the tracker may not use the new rule yet.
        await().atMost(TIMEOUT).pollInSameThread().ignoreExceptions().until(() -> {
            publish(
                    "fleet/1",
                    "{\"lat\": 0.02, \"speed\": 3, \"temp\": 15}",
                    "entity",
                    "van/1",
                    "location",
                    "POINT (0.02 0.02)");
            return browser.text("#now-alarmed-count").equals("Only with alarm (1)");
        });
        browser.sees(0.02, 0.02, ALARM);
        browser.sees(-0.02, 0.02, Browser.VEHICLE);
        browser.hasTitle("(1) too-warm: van/1 · Hereabouts");
        browser.sees("#now-list", "too-warm · temp 15 · speed 3 · lat 0.02");
        browser.sees("#now-events", "temp 15 · speed 3 · lat 0.02");

        browser.press("#now", "Only with alarm");
        browser.sees("#now-count", "1 of 2 entities");
        assertThat(browser.text("#now-list")).contains("van/1", "too-warm").doesNotContain("van/2");

        publish("fleet/1", "{\"temp\": 4}", "entity", "van/1");
        browser.sees("#now-alarmed-count", "(0)");
        browser.press("#now", "Only with alarm");
        browser.sees(0.02, 0.02, Browser.VEHICLE);
        browser.hasTitle("Hereabouts");

        // The browser treats the page as one in a background tab, where the list and the map rest.
        browser.evaluate("Object.defineProperty(document, 'hidden', {value: true}).hidden");
        publish("fleet/2", "{\"temp\": 9}", "entity", "van/2");
        browser.hasTitle("(1) too-warm: van/2 · Hereabouts");
    }

    @Test
    void shouldCountTheVansAtOneSpotOpenEachAndColorThemByAText() {
        String now = Instant.now().toString();
        String payload = "{\"lat\": 0.02, \"trip_id\": %d, \"driver\": \"d%1$d\", \"status\": \"%s\"}";
        for (int van = 1; van <= 10; van++) {
            fix("van/" + van, "POINT (0.02 0.02)", now, payload.formatted(van, "loaded"));
        }
        fix("van/11", "POINT (-0.02 0.02)", now, payload.formatted(11, MARKUP));
        openAs("admin", "Now");
        browser.seesLabel("10");
        browser.press("#field", "status");
        assertThat(browser.text("#field")).doesNotContain("lat", "trip_id", "driver");
        browser.sees("#texts", MARKUP, "loaded");
        browser.sees(-0.02, 0.02, FIRST_TEXT);
        browser.sees(0.02, 0.02, SECOND_TEXT);

        browser.click(0.02, 0.02);
        browser.sees("#inspector", "Which one?", "van/1", "van/10", "loaded");
        assertThat(browser.text("#inspector")).doesNotContain("van/11");
        browser.press("#inspector", "van/7");
        browser.sees("#inspector .reading", "d7");
        browser.press("#inspector .choices", "van/3");
        browser.sees("#inspector .reading", "d3");
    }

    @Test
    @OwnStack("changes the rules and the world model")
    @Tag("slow")
    void shouldColorImportedDistrictsByTheFreeSpacesOfTheirGarages(@TempDir Path directory) throws Exception {
        openAs("admin", "World");
        importFile(directory.resolve("districts.csv"), 2, """
                id,name,wkt
                east,Eastside,"POLYGON ((0.02 -0.03, 0.03 -0.03, 0.03 -0.015, 0.02 -0.015, 0.02 -0.03))"
                west,Westside,"POLYGON ((0 -0.03, 0.015 -0.03, 0.015 -0.015, 0 -0.015, 0 -0.03))"
                """);
        importFile(directory.resolve("garages.csv"), 3, """
                id,name,lon,lat
                1,Harbor,0.022,-0.028
                2,Market,0.028,-0.017
                3,Station,0.002,-0.028
                """);
        browser.sees("#world-size", "10 entities");
        Map.of("Harbor", 120, "Market", 290, "Station", 7).forEach((garage, free) -> {
            openCard(garage);
            browser.press("#inspector", "Test a message");
            browser.type("#inspector [name=topic]", "parking");
            browser.type("#inspector [name=payload]", "{\"free\": " + free + "}");
            browser.press("#inspector", "Publish");
            browser.sees("#inspector .reading", "free", String.valueOf(free));
        });

        openCard("Eastside");
        browser.sees("#inspector", "Inside: 2");
        browser.press("#inspector", "Add aggregate");
        browser.type(FORM + " [name=members]", "garage");
        browser.press(FORM, "Any garage");
        browser.press(FORM, "sum");
        browser.type(FORM + " [name=value]", "payload.free");
        browser.type(FORM + " [name=name]", "parking", Keys.ENTER);

        browser.sees("#inspector .reading", "Aggregate parking", "410");
        browser.sees("#inspector .members", "free 120", "free 290");
        assertThat(browser.text("#inspector .members")).doesNotContain("free 7");
        browser.press("#inspector", "Record the aggregate parking");
        browser.press(FORM, "Save");
        browser.sees("#inspector .chart[aria-label*='410']");
        assertThat(browser.find("#inspector .footer select").getDomProperty("value"))
                .isEqualTo("level");
        openAs("admin", "Now");
        browser.sees("#legend", "7", "410");
        browser.sees(0.03, -0.025, HIGHEST);
        browser.sees(0.015, -0.025, LOWEST);

        browser.press("nav", "Rules");
        browser.press("#rules-list", "Edit");
        browser.press(FORM, "maximum");
        browser.press(FORM, "Save");
        browser.sees("#rules-list", "the maximum of payload.free over its members: any garage");
        browser.press("nav", "Now");
        browser.sees("#legend", "290");
    }

    @Test
    void shouldGiveOnlySumsASecondScaleWithoutOutliersAndKeepARangeInTheUrl() {
        openAs("admin", "Now");
        String now = Instant.now().toString();
        Map.of(1, 10, 2, 20, 3, 58, 4, 999)
                .forEach((van, load) -> fix(
                        "van/" + van,
                        "POINT (-0.02 0.0%d)".formatted(van - 1),
                        now,
                        "{\"load\": %d, \"last_reported\": %d}".formatted(load, 1_691_755_200 + van)));
        publish("sums", "{\"load\": 58}", "entity", "road/1");
        browser.press("#field", "load");
        browser.sees("#legend", "All", "10", "58");
        browser.sees(-0.02, 0.02, HIGHEST);
        browser.sees(-0.02, -0.005, HIGHEST);

        publish("sums", "{\"load\": 5000}", "entity", "zone/1");
        publish("sums", "{\"load\": 2000}", "entity", "road/1");
        browser.sees("#legend .points", "10", "≥ 58");
        browser.sees("#legend .places", "2,000", "5,000");
        browser.sees(-0.02, 0.02, HIGHEST);
        browser.sees(-0.02, -0.005, LOWEST);

        browser.press("#legend", "Points");
        browser.type("#limits [name=min]", "58", Keys.TAB, "1000", Keys.ENTER);
        browser.press("#legend", "Places");
        browser.type("#limits [name=min]", "0", Keys.TAB, "2000", Keys.ENTER);
        browser.reloadWith("field=load&points=58_1000&places=0_2000");
        browser.sees("#legend .points", "≤ 58", "1,000");
        browser.sees(-0.02, 0.02, LOWEST);
        browser.sees(-0.02, -0.005, HIGHEST);
        browser.press("#legend", "Points");
        browser.press("#limits", "Automatic");
        browser.sees(-0.02, 0.02, HIGHEST);
        browser.hasUrlWith("field=load&places=0_2000");

        browser.setTimeZone("Europe/Oslo");
        browser.reloadWith("field=load");
        assertThat(browser.text("#field")).doesNotContain("last_reported");
        browser.evaluate("location.hash = location.hash.replace('field=load', 'field=last_reported')");
        browser.sees("#legend", "11 Aug 2023, 14:00:01", "11 Aug 2023, 14:00:04");
        browser.seesLabel("van/2 · 11 Aug 2023, 14:00:02");
        browser.press("#legend", "Points");
        browser.press("#limits", "Set");
        browser.hasUrlWith("points=1691755201_1691755204");
    }

    @Test
    @OwnStack("changes the rules and the world model")
    void shouldColorACrowdAndKeepItsAlarmsAndTheLabelsOfPlacesInSight(@TempDir Path directory) throws IOException {
        openAs("admin", "World");
        importFile(directory.resolve("parks.csv"), 2, """
                id,name,category,wkt
                park/1,%s,park,"POLYGON ((-0.02 0.01, 0 0.01, 0 0.02, -0.02 0.02, -0.02 0.01))"
                park/2,East,park,"POLYGON ((0 0.01, 0.02 0.01, 0.02 0.02, 0 0.02, 0 0.01))"
                """.formatted(MARKUP));
        assertThat(browser.evaluate("""
                fetch('api/rules/alarms/full', {method: 'PUT', headers: {'Content-Type': 'application/json'},
                    body: '{"topic": "fleet/#", "raise": "payload.full"}'}).then(r => r.ok)""")).isEqualTo("true");
        StringBuilder scooters = new StringBuilder("id,time,lon,lat,speed\n");
        for (int i = 0; i < 2_100; i++) {
            scooters.append("%d,2017-03-21T08:00:00,%s\n".formatted(i, i % 2 == 0 ? "-0.02,-0.02,5" : "0.02,-0.02,25"));
        }
        replay(directory, scooters.toString());
        openAs("admin", "Now");
        browser.sees("#density", "1,050 entities");
        browser.sees(-0.02, -0.02, Browser.VEHICLE);

        publish("sums", "{\"speed\": 9000, \"" + MARKUP + "\": 1}", "entity", "park/1");
        browser.press("#field", "speed");
        browser.sees("#legend .points", "5", "25");
        browser.sees(-0.02, -0.02, LOWEST);
        browser.sees(0.02, -0.02, HIGHEST);
        browser.seesLabel(MARKUP + " · 9,000");
        fix("van/1", "POINT (0.02 -0.02)", Instant.now().toString(), "{\"full\": true}");
        browser.sees(0.02, -0.02, ALARM);

        browser.press("#field", "<img");
        browser.press("#legend", "Places");
        browser.sees("#markers", MARKUP, "Places from");
        browser.click(-0.02, -0.02);
        browser.hasUrlWith("map=16_");

        openAs("admin", "Subscribe");
        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");
        publish("sums", "{\"speed\": 8000}", "entity", "park/1");
        browser.press("#field", "speed");
        browser.sees("#legend .places", "8,000");
        browser.seesLabel(MARKUP + " · 8,000");
        assertThat(browser.evaluate("document.querySelector('img[src=x]')")).isEqualTo("null");
    }

    private void importFile(Path file, int entities, String content) throws IOException {
        browser.drop(Files.writeString(file, content));
        browser.press("#import", "Import " + entities + " entities");
        browser.press("#import", "Done");
    }

    private void openCard(String name) {
        openAs("admin", "Now");
        browser.type("#now-search", name);
        browser.press("#now-places", name);
        browser.sees("#inspector h2", name);
        browser.sees("#inspector .history[aria-busy=false]");
        browser.type("#now-search", " ");
    }

    @Test
    void shouldSendAMessageToTheClientsInAPlace() {
        try (MqttTestClient inside = subscriberAt("inside", "POINT (0 0)");
                MqttTestClient outside = subscriberAt("outside", "POINT (0.02 0)")) {
            openAs("admin", "Now");
            browser.click(0, 0.005);
            browser.sees("#inspector", "No vehicle or sensor is inside");
            browser.sees("#inspector .history[aria-busy=false]");
            browser.press("#inspector", "Send a message");
            browser.type(".sender [name=topic]", stack.name("warnings"));
            browser.type(".sender [name=payload]", "flood", Keys.ENTER);
            browser.sees(".sender", "Published");
            publish(stack.name("warnings"), "everybody");

            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(inside.payloads()).containsExactlyInAnyOrder("flood", "everybody");
                assertThat(outside.payloads()).containsExactly("everybody");
            });
        }
    }

    @Test
    void shouldKeepListAndClearTheStandingMessagesOfAPlace() {
        mosquittoPub(
                "-r",
                "-t",
                stack.name("warnings"),
                "-m",
                "elsewhere",
                "-D",
                "publish",
                "user-property",
                "entity",
                "road/1");
        mosquittoPub(
                "-r", "-t", stack.name("notes"), "-m", "market", "-D", "publish", "user-property", "entity", "zone/1");
        // A card reads its standing messages only once, and an edge lists them only after it has read them from Kafka.
        browser.eventually(
                () -> assertThat(api.expect(200, "GET", "retained", "").findValuesAsText("preview"))
                        .contains("market", "elsewhere"));
        openAs("admin", "Now");
        browser.click(0, 0.005);
        browser.sees("#inspector .history[aria-busy=false]");
        browser.press("#inspector", "Send a message");
        browser.type(".sender [name=topic]", stack.name("warnings"));
        browser.press(".sender select", "1 hour");
        browser.type(".sender [name=payload]", "ice", Keys.ENTER);
        browser.sees(".standing", "market", "ice", "warnings, until");
        assertThat(browser.text(".standing")).doesNotContain("elsewhere");
        try (MqttTestClient later = subscriberAt("later", "POINT (0 0)")) {
            await().atMost(TIMEOUT).until(() -> later.payloads().contains("ice"));
            assertThat(later.received())
                    .filteredOn(message -> MqttPackets.payload(message).equals("ice"))
                    .allSatisfy(ice -> assertThat(ice.getMessageExpiryInterval().orElseThrow())
                            .isBetween(3_000L, 3_600L));
        }

        browser.press(".standing .row:last-child", "Clear");

        browser.eventually(() -> {
            assertThat(browser.text(".standing")).contains("market").doesNotContain("ice");
            assertThat(browser.evaluate("fetch('api/retained').then(r => r.text())"))
                    .contains("market", "elsewhere")
                    .doesNotContain("\"ice\"");
        });
    }

    @Test
    @Tag("slow")
    void shouldDrawTheStandingMessagesThatHaveAGeofence() throws Exception {
        String square = "((%1$s 0.012, %2$s 0.012, %2$s 0.016, %1$s 0.016, %1$s 0.012))";
        String islands =
                "MULTIPOLYGON (" + square.formatted(-0.03, -0.026) + ", " + square.formatted(-0.024, -0.02) + ")";
        stand("fire", "{\"title\": \"Fire\"}", islands);
        stand("ice", MARKUP, "AROUND (300)");
        stand("market", "market", "ENTITY (zone/1)");
        stand("far", "far", "CIRCLE (10 10, 300)");
        openAs("admin", "Now");

        browser.sees(-0.029, 0.013, STANDING);
        browser.sees(-0.021, 0.013, STANDING);
        browser.sees(-0.025, 0.013, BACKGROUND);
        browser.sees(-0.02, -0.016, STANDING);
        assertThat(areaLabels())
                .matches("Fire until .+\\|<img src=x onerror=alert\\(1\\)> until .+\\|market until [^|]+");
        browser.click(-0.02, -0.016);
        browser.sees(".standing-here", MARKUP, "ice, until");
        browser.keys(Keys.ESCAPE);

        stand("ice", "ice", "CIRCLE (-0.012 -0.015, 300)");
        browser.sees(-0.012, -0.016, STANDING);
        browser.sees(-0.02, -0.016, BACKGROUND);
        browser.follow(url + "#map=14_0_0&at=2017-03-21T08:14");
        browser.sees(-0.029, 0.013, BACKGROUND);
        browser.follow(url + "#map=14_0_0");
        browser.sees(-0.029, 0.013, STANDING);
        api.expect(200, "DELETE", "retained?filter=" + stack.name("standing") + "/%2B", "");
        browser.sees(-0.029, 0.013, BACKGROUND);
    }

    private void stand(String name, String payload, String geofence) {
        mosquittoPub(
                "-r",
                "-t",
                stack.name("standing") + "/" + name,
                "-m",
                payload,
                "-D",
                "publish",
                "user-property",
                "geofence",
                geofence,
                "-D",
                "publish",
                "user-property",
                "location",
                "POINT (-0.02 -0.015)",
                "-D",
                "publish",
                "message-expiry-interval",
                "3600");
    }

    /** Returns the labels of the standing messages on the map, by topic name, separated by '|'. */
    private String areaLabels() {
        return browser.evaluate("""
                import(new URL('map/map.js', document.querySelector('[type=module]').src)).then(({ map }) => map
                    .getAllLayers().find((layer) => layer.getDeclutter?.() === 'standing').getSource().getFeatures()
                    .sort((a, b) => a.get('message').topic.localeCompare(b.get('message').topic))
                    .map((feature) => feature.get('label').replace('\\n', ' ')).join('|'))""");
    }

    private MqttTestClient subscriberAt(String id, String location) {
        MqttTestClient client = MqttTestClient.builder(port, stack.name(id))
                .credentials("admin", "secret")
                .build()
                .connect();
        client.publish("positions", MqttQos.AT_LEAST_ONCE, "", "location", location);
        client.subscribe(stack.name("warnings"), MqttQos.AT_LEAST_ONCE);
        return client;
    }

    @Test
    @Tag("slow")
    void shouldListARetainedMessageWithItsOwnTime() {
        mosquittoPub(
                "-r",
                "-t",
                stack.name("old/1"),
                "-m",
                "5",
                "-D",
                "publish",
                "user-property",
                "event-time",
                "2020-05-04T12:00:00Z");
        openAs("admin", "Subscribe");
        browser.type("#topic", stack.name("old/#"), Keys.ENTER);
        browser.sees("#messages", "old/1", "retained", "May 2020");
    }

    @Test
    @Tag("slow")
    @OwnStack("changes the world model")
    void shouldLetANeighborhoodFollowWhatIsDrawnReshapedAndDeleted() {
        openAs("admin", "World");
        browser.press("#draw", "Polygon");
        browser.click(0.02, 0);
        browser.click(0.03, 0);
        browser.click(0.03, 0.012);
        browser.keys(Keys.ESCAPE);
        browser.press("nav", "Subscribe");
        browser.press("nav", "World");
        browser.click(0.02, 0.012);
        browser.press("#tool", "Finish");
        browser.type("#entity [name=name]", "1", Keys.TAB, "zone");
        browser.press("#entity", "Save");
        browser.sees("#entity-error", "The id zone/1 is taken");
        assertThat(browser.errors()).singleElement().asString().contains("412");
        browser.type("#entity [name=name]", "Grüner Hof", Keys.ENTER);
        browser.sees("#inspector", "Grüner Hof", "zone/gruner-hof");
        MqttTestClient client = stack.add(MqttTestClient.builder(port, "yard")
                .credentials("admin", "secret")
                .build()
                .connect());
        String descriptor = "{\"stages\": [{\"references\": [\"zone/gruner-hof\"], \"categories\": [\"sensor\"]}]}";
        client.subscribe("yard/inside", MqttQos.AT_LEAST_ONCE, "neighborhood", descriptor);
        client.subscribe("yard/any", MqttQos.AT_LEAST_ONCE);
        assertThat(isInside(client, "sensor/far")).isFalse();

        browser.press("#inspector", "Edit");
        browser.sees("#tool", "Drag a vertex");
        browser.drag(0.02, 0, 0.004, 0.003);
        browser.press("#entity", "Save");
        await().atMost(TIMEOUT).until(() -> isInside(client, "sensor/far"));

        browser.press("#inspector", "Edit");
        browser.press("#entity", "Delete");
        browser.press("dialog.question", "Delete");
        await().atMost(TIMEOUT).until(() -> !isInside(client, "sensor/far"));
        browser.sees(0.027, 0.009, BACKGROUND);
    }

    /**
     * Returns true if the entity is in the client's neighborhood. Publishes two messages about the entity: the first
     * arrives only if the entity is in the neighborhood, and the second always arrives.
     */
    private static boolean isInside(MqttTestClient client, String entity) {
        client.received().clear();
        client.publish("yard/inside", MqttQos.AT_LEAST_ONCE, "inside", "entity", entity);
        client.publish("yard/any", MqttQos.AT_LEAST_ONCE, "any", "entity", entity);
        await().atMost(TIMEOUT).until(() -> client.payloads().contains("any"));
        return client.payloads().contains("inside");
    }

    @Test
    void shouldShowMarkupAsText() {
        openAs("admin", "World");
        browser.type("#search", "img");
        browser.press("#found", "<img");
        browser.sees("#inspector", MARKUP, "note " + MARKUP);
        browser.press("nav", "Subscribe");
        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");
        publish("topic " + MARKUP, "payload " + MARKUP, "name " + MARKUP, "value " + MARKUP);
        browser.press("#messages", "topic");
        browser.sees("#messages", "topic " + MARKUP, "payload " + MARKUP, "name " + MARKUP, "value " + MARKUP);
    }

    @Test
    void shouldSubscribeByALinkOnlyAfterAClick() {
        openAs("admin", "Subscribe");
        browser.follow("about:blank");
        // The first link loads the page, and the second link changes only the fragment.
        for (String topic : List.of("loaded", "changed")) {
            browser.follow(url + "#view=subscribe&live=1&field=" + topic + "&topic=" + topic);
            browser.sees("#field", topic);
            assertThat(browser.text("#subscribe")).isEqualTo("Subscribe");

            browser.press("#subscription", "Subscribe");
            browser.sees("#live-status", "Subscribed");
        }
    }

    @Test
    @Tag("slow")
    void shouldFindAClientAndDisconnectIt() {
        MqttTestClient client = stack.add(MqttTestClient.builder(port, MARKUP)
                .credentials("guest", "secret")
                .build()
                .connect());
        client.subscribe("public/news", MqttQos.AT_LEAST_ONCE);
        openAs("admin", "Operations");
        browser.sees("#edges .good", "ready");
        browser.type("#client-search", "img");
        browser.pressForDialog("#clients", "<img");
        browser.sees("#dialog", MARKUP, "guest", "public/news");
        browser.press("#dialog", "Why not?");
        browser.sees("#dialog .verdict", "Would be delivered");
        browser.type("#dialog [name=topic]", MARKUP, Keys.ENTER);
        browser.sees("#dialog .verdict", "Would not be delivered", MARKUP);
        client.subscribe("public/later", MqttQos.AT_LEAST_ONCE);
        browser.sees("#dialog", "public/later");
        browser.press("#dialog", "Disconnect");
        assertThat(client.awaitDisconnect().getReasonCode().getCode()).isEqualTo(0x98);
        browser.sees("#clients", "No client matches");
    }

    @Test
    @Tag("slow")
    @OwnStack("changes the rules")
    void shouldKeepWhatWasTypedIfSomebodyElseHasChangedTheRules() throws Exception {
        api.expect(200, "PUT", "rules/silence/meters", "{'topic': 'meters/#', 'after': 60}");
        openAs("admin", "Rules");
        browser.press("#rules-list", "Edit");
        browser.type("dialog.sheet [name=after]", "120");
        api.expect(200, "PUT", "rules/silence/meters", "{'topic': 'meters/#', 'after': 180}");
        browser.press("dialog.sheet", "Save");
        browser.sees("dialog.sheet .error", "Somebody has changed this rule", "for 3");
        browser.press("dialog.sheet", "save your version");
        browser.sees("#rules-list", "meters/# for 2");

        browser.press("#rules", "Edit as text");
        browser.type("dialog.sheet textarea", "silence:\n  mine: {topic: 'mine/#', after: 0}");
        browser.press("dialog.sheet", "Save");
        browser.sees("dialog.sheet .error", "Line 2", "silence.mine.after");
        browser.sees("dialog.sheet mark", "2");
        browser.type("dialog.sheet textarea", "silence:\n  mine: {topic: 'mine/#', after: 9}");
        api.expect(200, "DELETE", "rules/silence/meters", "");
        browser.press("dialog.sheet", "Save");
        browser.sees("dialog.sheet .error", "Somebody has saved version 4");
        browser.press("dialog.sheet", "replace it by your text");
        browser.sees("#rules-list", "mine/# for 9");

        browser.press("#rules", "Edit as text");
        browser.press("dialog.sheet", "Version 1");
        browser.press("dialog.sheet", "Restore version 1");
        browser.sees("#rules-list", "meters/# for 1");
        browser.press("#rules-list", "Delete");
        browser.press("dialog.question", "Delete");
        browser.sees("#rules-list", "No rules yet");

        api.expect(200, "PUT", "rules/webhooks/chat", "{'events':'#','url-file':'a','body':{'id':9007199254740993}}");
        browser.press("#rules-list", "Edit");
        browser.type("dialog.sheet [name=events]", "+/raised", Keys.ENTER);
        browser.sees("#rules-list", "+/raised");
        assertThat(api.send("GET", "rules", "").body()).asString(UTF_8).contains("{id: 9007199254740993}");
        assertThat(browser.errors()).hasSize(2).allMatch(error -> error.contains("api/rules"));
    }

    @Test
    @Tag("slow")
    void shouldSayWhatAUserLacks() {
        openAs("guest", "Subscribe");
        browser.type("#topic", "#", Keys.ENTER);
        browser.sees("#live-error", "not authorized");
        browser.sees(0.02, -0.005, BACKGROUND);
        assertThat(browser.errors()).singleElement().asString().contains("api/live", "403");
    }

    @Test
    @OwnStack("changes the rules")
    @Tag("slow")
    void shouldOfferToRecordAReplayedDayAndThenShowItsTrackAndVisits(@TempDir Path directory) throws Exception {
        api.expect(200, "PUT", "rules/collections/zones", "{'geofences': {'stages': [{'categories': ['zone']}]}}");
        await().atMost(TIMEOUT)
                .until(() -> stack.meters.find("hereabouts.tracker.geofences").gauges().stream()
                        .anyMatch(gauge -> gauge.value() > 0));
        replayADay(directory);
        String[] noon = {"entity", "truck/9", "replayed", "true", "event-time", "2017-03-21T12:00:00Z"};
        publish("trips/9/door", "{\"door\": \"open\"}", noon);

        openAs("admin", "Now");
        browser.press("#now-list", "truck/9");
        browser.sees("#inspector .event", "exit", "21 Mar 2017", "08:25:00");
        browser.sees("#inspector", "Follow", "6.4 km", "Only positions are recorded");
        browser.press("#inspector", "Record trips/#");
        browser.press("dialog.sheet", "Save");
        browser.sees("#inspector .track", "6.4 km", "08:00:00", "17:00:00");
        browser.sees("#inspector .chart[aria-label$='40, 0, 5, 30, 20.']");
        browser.sees("#inspector .visits", "zone/1", "08:05:00", "08:25:00", "20 min");
        browser.click("#inspector .footer [value=level]");
        browser.sees("#inspector .history", "mean 25.1, 0 to 40");
        browser.click("#inspector .footer [value=counter]");
        browser.sees("#inspector .history", "increase 50");

        browser.follow(url + "#entity=truck/9&map=14_0_0");
        browser.sees(0.012, 0.008, Browser.VEHICLE);
        browser.press("#inspector .visits", "08:05:00");
        browser.sees("#timeline .caption", "The past: 21 Mar 2017, 08:05:00");
        browser.sees("#inspector .reading", "speed\n0");
        // The marker has left the end of the track.
        browser.sees(0.0203, -0.02, BACKGROUND);
        browser.sees(0.012, 0.008, Browser.VEHICLE);
        assertThat(browser.evaluate("document.querySelectorAll('[type=range]').length"))
                .isEqualTo("1");
        browser.press("#inspector .track", "08:00:00");
        browser.sees("#timeline .caption", "08:00:00");
        browser.seesNo(0.012, 0.008, Browser.VEHICLE);
        browser.press("#timeline", "Back to now");
        browser.sees(0.012, 0.008, Browser.VEHICLE);
        browser.press("#inspector .range", "‹");
        browser.sees("#inspector .history", "was not recorded");
        browser.press("#inspector .range", "›");
        browser.press("#inspector .visits", "zone/1");
        browser.sees("#inspector .visits", "truck/9", "20 min");

        String inZone = "{\"neighborhood\":{\"stages\":[{\"references\":[\"zone/1\"],\"moving\":true}]}}";
        browser.follow(url + "#view=subscribe&range=2017-03-20/2017-03-23&json=" + URLEncoder.encode(inZone, UTF_8));
        browser.sees("aside .history", "mean 2.5, 0 to 5");
        browser.click("aside .history .options summary");
        browser.type("aside .history [name=weight]", "speed", Keys.ENTER);
        browser.sees("aside .history", "mean 5, 5 to 5", "sum 5", "(in use)");
        browser.type("aside .history [name=filter]", "payload.speed > 5", Keys.ENTER);
        browser.sees("aside .history", "no message with a number in 'speed' passes");

        browser.follow(url + "#entity=truck/9&range=2017-03-20/2017-03-23");
        browser.sees("#inspector", "Follow", "Track", "20 min", "Recent events");
        browser.press("#inspector", "Forget");
        browser.press("dialog.question", "Also erase");
        browser.press("dialog.question", "Forget");
        browser.sees("#inspector:empty");
        browser.back();
        browser.sees("#inspector .visits", "No visits");
        // If the truck's state is already gone, its card looks for the truck in the world model.
        assertThat(browser.errors()).allMatch(error -> error.contains("api/entities/truck") && error.contains("404"));
    }

    @Test
    @OwnStack("changes the rules")
    @Tag("slow")
    void shouldShowAReplayedDayAtTheTimeOfTheSlider(@TempDir Path directory) throws Exception {
        api.expect(200, "PUT", "rules/collections/zones", "{'geofences': {'stages': [{'categories': ['zone']}]}}");
        await().atMost(TIMEOUT)
                .until(() -> stack.meters.find("hereabouts.tracker.geofences").gauges().stream()
                        .anyMatch(gauge -> gauge.value() > 0));
        replayADay(directory);
        openAs("admin", "Now");
        browser.sees("#timeline", "The present", "20 Mar 2017, 17:00:00", "21 Mar 17:00");
        browser.sees("#now-events", "exit");

        browser.slide(Keys.HOME);
        browser.press("#past-notice", "Go to the newest message");
        browser.sees("#now-list", "speed 20");

        browser.slide(Keys.ARROW_LEFT.toString().repeat(35));
        browser.sees("#timeline .caption", "The past: 21 Mar 2017, 08:15:00");
        browser.sees("#now-count", "1 entity at 08:15:00");
        browser.sees(0.005, 0, Browser.VEHICLE);
        browser.sees("#now-events", "enter");
        assertThat(browser.text("#now-events")).doesNotContain("exit");

        browser.press("#timeline", "1 hour");
        browser.slide(Keys.ARROW_LEFT);
        browser.reloadWith("14%3A00Z&span=1h");
        browser.press("#now-list", "truck/9");
        browser.sees("#inspector", "At 21 Mar 2017, 08:14:00", "08:05:00, 9 min ago");

        browser.follow(url + "#view=world&map=14_0_0&at=2017-03-21T08:14");
        browser.sees(0.02, -0.02, Browser.VEHICLE);
        browser.follow(url + "#map=14_0_0&at=2017-03-21T08:14");
        browser.sees(0.005, 0.008, Browser.VEHICLE);
        browser.press("#timeline", "Back to now");
        browser.sees("#timeline .caption", "The present");
        browser.sees(0.02, -0.02, Browser.VEHICLE);
    }

    @Test
    @OwnStack("changes the rules")
    void shouldNeverMixThePresentAndThePastWhileAnswersAreLateOrFail() throws Exception {
        api.expect(200, "PUT", "rules/history/all", "{}");
        Instant start = Instant.now().minusSeconds(120).truncatedTo(ChronoUnit.SECONDS);
        String van = "van/" + MARKUP;
        fix(van, "POINT (0.005 0.02)", start.toString(), "{\"speed\": 10}");
        fix(van, "POINT (-0.005 0.02)", start.plusSeconds(60).toString(), "{\"speed\": 50, \"door\": \"open\"}");
        openAs("admin", "Now");
        // The range keeps the track of the van off the map.
        String past = url + "#map=14_0_0&span=5m&range=2017/2018&entity=" + URLEncoder.encode(van, UTF_8) + "&at=";
        browser.follow(past);
        browser.sees("#inspector .reading", "door");

        holdRequestsForThePast();
        browser.follow(past + start.plusSeconds(7));
        browser.sees("#timeline .caption", "The past", "Loading");
        browser.sees(-0.005, 0.02, BACKGROUND);
        assertThat(browser.text("#now") + browser.text("#inspector .activity")).doesNotContain("door");
        browser.press("#timeline", "Back to now");
        browser.sees("#now-list", "door open");
        browser.evaluate("release()");
        browser.sees("#inspector .reading", "door");
        browser.sees("#timeline .caption", "The present");

        browser.follow(past + start.plusSeconds(62));
        browser.sees("#inspector .activity", "Ages count from then", "door", "2 s ago");
        browser.follow(past + start.plusSeconds(7));
        browser.sees("#now-list", van, "speed 10", "7 s");
        browser.sees("#inspector .reading", "speed", "7 s ago");
        assertThat(browser.text("#inspector .reading")).doesNotContain("door");

        String caption = browser.text("#timeline .caption b");
        holdRequestsForThePast();
        browser.slide(Keys.SPACE, Keys.ARROW_RIGHT, Keys.ARROW_RIGHT);
        browser.hasUrlWith(URLEncoder.encode(start.plusSeconds(22).toString(), UTF_8));
        assertThat(browser.evaluate("held.filter(path => path.includes('overview')).length"))
                .isEqualTo("1");
        assertThat(browser.text("#timeline .caption b")).isEqualTo(caption);
        browser.evaluate("(window.fetch = () => Promise.reject(), fail())");
        browser.sees("#past-notice", "Cannot show this time");
        browser.sees(0.005, 0.02, BACKGROUND);
        browser.sees("#timeline [aria-label=Play]");

        browser.reloadWith("span=5m");
        browser.press("#field", "speed");
        browser.sees("#legend", "10");
        browser.follow(past + start.plusSeconds(55) + "&field=speed");
        browser.slide(Keys.SPACE);
        browser.sees("#now-list", "speed 50");
        browser.sees("#legend", "10", "50");
        browser.follow(past + Instant.now().minusSeconds(8));
        browser.sees("#timeline .caption", "The present");
    }

    /** Delays the page's requests for a past time, until it calls {@code release} or {@code fail}. */
    private void holdRequestsForThePast() {
        browser.evaluate("""
                (() => {
                    const send = fetch;
                    const gate = new Promise((release, fail) => Object.assign(window, {release, fail, held: []}));
                    window.fetch = (path, options) => {
                        if (!/[?&]at=/.test(path)) return send(path, options);
                        held.push(path);
                        const aborted = new Promise((resolve) => options.signal?.addEventListener('abort', resolve));
                        return Promise.race([gate, aborted]).then(() => send(path, options));
                    };
                })()""");
    }

    /** Replays a truck that stays in the zone for 20 minutes. The times are local, as those in the browser are. */
    private void replayADay(Path directory) throws IOException {
        replay(directory, """
                id,time,lon,lat,speed
                9,2017-03-21T08:00:00,0.02,0.008,40
                9,2017-03-21T08:05:00,0.005,0.008,0
                9,2017-03-21T08:15:00,0.005,0,5
                9,2017-03-21T08:25:00,0.005,-0.02,30
                9,2017-03-21T17:00:00,0.02,-0.02,20
                """);
    }

    private void replay(Path directory, String csv) throws IOException {
        Path day = Files.writeString(directory.resolve("day.csv"), csv);
        Path mapping = Files.writeString(directory.resolve("day.json"), """
                {"entity": "truck/{/id}", "to": "trips/{/id}", "time": "/time", "time-zone": "%s",
                 "location": {"lon": "/lon", "lat": "/lat"}, "fields": {"speed": "/speed"}}
                """.formatted(ZoneId.systemDefault()));
        int exitCode = Hereabouts.commandLine()
                .execute(
                        "replay",
                        day.toString(),
                        "--mapping=" + mapping,
                        "--kafka=" + stack.kafka.bootstrapServers(),
                        "--set=topics.prefix=" + stack.topics.prefix());
        assertThat(exitCode).isZero();
    }

    /** Loads the page afresh. It logs in only if the user is not yet logged in. */
    private void openAs(String user, String view) {
        if (user.equals(loggedIn)) {
            browser.open(url);
        } else {
            browser.deleteCookies();
            browser.open(url);
            browser.type("[name=user]", user, Keys.TAB, "secret", Keys.ENTER);
            loggedIn = user;
        }
        browser.press("nav", view);
    }

    /** Sends a request from the current page, and returns the status and the ETag as a script sees them. */
    private String fetch(String path, String options) {
        return browser.evaluate("fetch('%s', {%s}).then(r => r.status + ' ' + r.headers.get('ETag'), () => 'blocked')"
                .formatted(url.resolve(path), options));
    }

    private void addCategory(String stage, String category) {
        browser.type(stage + " [name=category]", category);
        browser.press(stage + " .suggestions", category);
    }

    private void publish(String topic, String payload, String... namesAndValues) {
        List<String> arguments = new ArrayList<>(List.of("-t", topic, "-m", payload));
        for (int i = 0; i < namesAndValues.length; i += 2) {
            Collections.addAll(arguments, "-D", "publish", "user-property", namesAndValues[i], namesAndValues[i + 1]);
        }
        mosquittoPub(arguments.toArray(String[]::new));
    }

    private void fix(String entity, String location, String time, String payload) {
        publish("fleet/" + entity, payload, "entity", entity, "location", location, "event-time", time);
    }

    private void mosquittoPub(String... arguments) {
        List<String> command = new ArrayList<>(
                List.of(("mosquitto_pub -V 5 -h 127.0.0.1 -u admin -P secret -q 1 -p " + port).split(" ", -1)));
        Collections.addAll(command, arguments);
        Command.run(command).requireSuccess();
    }
}
