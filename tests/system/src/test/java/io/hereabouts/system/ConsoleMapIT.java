package io.hereabouts.system;

import static io.hereabouts.system.ConsoleStack.MARKUP;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.system.ApiFaults.Fault;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.openqa.selenium.Keys;
import org.openqa.selenium.Rectangle;

/** Tests that the map, the lists and the cards show what is true, also on a bad network and on a small screen. */
@TestMethodOrder(OrderAnnotation.class)
class ConsoleMapIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(45);

    /** A time after which the page has given up on a request. */
    private static final Duration PAST_TIMEOUT = Duration.ofSeconds(30);

    /** A time within which the next poll is due, but no timeout of a new request. */
    private static final Duration PAUSE = Duration.ofSeconds(6);

    private static final String NO_ANSWER = "The console does not answer";
    private static final String OUTDATED = "not up to date";
    private static final String BACKGROUND = "#f6f5f1";
    private static final String ROAD = "#fde9b8";

    @AutoClose
    private static ConsoleStack stack;

    @AutoClose
    private static MqttTestClient device;

    @AutoClose
    private static Browser browser;

    private static ApiFaults faults;
    private static Instant lastFix;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        stack = new ConsoleStack(directory);
        faults = stack.faults;
        ZoneId zone = ZoneId.systemDefault();
        lastFix = LocalDate.now(zone).minusDays(1).atStartOfDay(zone).toInstant();
        stack.api.expect(200, "PATCH", "rules", """
                {'alarms': {'too-warm': {'raise': 'payload.temp > 8', 'clear': 'payload.temp < 5'}},
                 'collections': {'zones': {'geofences': {'stages': [{'categories': ['zone']}]}}},
                 'history': {'all': {}}}""");
        device = MqttTestClient.builder(stack.mqttPort, "devices")
                .credentials("admin", "secret")
                .build()
                .connect();
        browser = new Browser();
        logIn("admin");
        await().atMost(TIMEOUT)
                .until(() -> stack.meters.find("hereabouts.tracker.geofences").gauges().stream()
                        .anyMatch(gauge -> gauge.value() > 0));
    }

    /** This cannot be done after each test, because the last one's aggregate would publish again at once. */
    @BeforeEach
    void forgetEntities() throws Exception {
        stack.forgetEntities();
    }

    @AfterEach
    void checkAndReset() {
        browser.follow("about:blank");
        faults.restore();
        browser.resize(1440, 1000);
        assertThat(browser.scriptErrors()).isEmpty();
    }

    @Test
    void shouldWarnOnACardWhoseRequestHangsAndRecover() {
        fix("van/1", 0.02, 0.02, "{\"speed\": 57}");
        open("entity=van/1");
        browser.sees("#inspector", "Last heard", "57");

        Fault hung = faults.stall("GET /api/state").awaitHit();
        skipUntil(PAST_TIMEOUT, "#inspector", text -> text.contains("This card is not up to date."));
        browser.sees("#no-answer", NO_ANSWER);
        browser.sees("#inspector", "Last heard");

        fix("van/1", 0.02, 0.02, "{\"speed\": 314}");
        hung.end();
        skipUntil(PAUSE, "#inspector .reading", text -> text.contains("314"));
        skipUntil(PAUSE, "#inspector", text -> !text.contains("This card is not up to date"));
    }

    @Test
    void shouldFillTheNextCardWhileARequestOfTheLastOneHangs() {
        fix("van/1", 0.02, 0.02, "{\"speed\": 57}");
        fix("van/2", 0.02, 0.01, "{\"speed\": 271}");
        open("entity=van/1");
        browser.sees("#inspector .reading", "57");
        faults.delay("prefix=van%2F1").awaitHit();

        browser.press("#now-list", "van/2");
        browser.sees("#inspector .reading", "271");
    }

    @ParameterizedTest
    @CsvSource({"GET /api/state", "GET /api/entities/"})
    void shouldOpenACardOnceTheConsoleAnswersAgain(String request) {
        Fault lost = faults.drop(request);
        open("entity=sensor/far");
        browser.sees("#inspector", "Cannot load this card", "Trying again…");
        browser.sees("#no-answer", NO_ANSWER);
        lost.end();
        skipUntil(PAUSE, "#inspector", text -> text.contains("note " + MARKUP));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            entity=zone/1   | #now-warning, #now-events, #inspector .activity, #inspector .events
            view=world      | #map-notice
            view=subscribe  | #map-notice
            view=rules      | #rules-error
            view=operations | #operations-error, #clients-error
            """)
    void shouldWarnOfAnswersThatAreLateLostOrCutAndRecover(String view, String selectors) {
        List<String> warnings = List.of(selectors.split(", ", -1));
        open(view);
        if (view.startsWith("entity")) {
            browser.sees("#inspector", "No vehicle or sensor is inside");
        }
        Fault late = faults.delay("/api/");
        warnings.forEach(each -> skipUntil(PAST_TIMEOUT, each, text -> text.contains(OUTDATED)));
        assertThat(browser.text("body")).containsOnlyOnce(NO_ANSWER);
        late.end();
        for (Function<String, Fault> kind : List.<Function<String, Fault>>of(faults::drop, faults::cut)) {
            warnings.forEach(each -> skipUntil(PAUSE, each, text -> !text.contains(OUTDATED)));
            Fault fault = kind.apply("/api/");
            warnings.forEach(each -> skipUntil(PAUSE, each, text -> text.contains(OUTDATED)));
            assertThat(browser.text("body")).containsOnlyOnce(NO_ANSWER);
            fault.end();
        }
        skipUntil(PAUSE, "body", text -> !text.contains(OUTDATED) && !text.contains(NO_ANSWER));
    }

    @ParameterizedTest
    @CsvSource({"subscribe, constraint, #form", "operations, retained, #retained"})
    void shouldLoadAPartWithoutAPollOnceTheConsoleAnswersAgain(String view, String path, String part) {
        Fault lost = faults.drop("/api/" + path);
        open("view=" + view);
        browser.sees(part, "Cannot");
        assertThat(browser.text("body")).containsOnlyOnce(NO_ANSWER);

        lost.end();
        skipUntil(PAUSE, "body", text -> !text.contains("Cannot") && !text.contains(NO_ANSWER));
    }

    @Test
    void shouldReplaceAStreamAndTilesThatHang() {
        Fault tiles = faults.delay("/api/tiles");
        open("view=subscribe");
        tiles.awaitHit();
        Fault stream = faults.stall("POST /api/live");
        browser.press("#subscription", "Subscribe");
        stream.awaitHit();
        Fault title = faults.drop("/api/overview");
        skipUntil(PAST_TIMEOUT, "#live-error", text -> text.contains("No messages arrive"));
        browser.hasTitle("Not up to date · Hereabouts");

        List.of(tiles, stream, title).forEach(Fault::end);
        skipUntil(PAUSE, "#live-status", text -> text.contains("Subscribed"));
        browser.sees(0.02, -0.005, ROAD);
        browser.hasTitle("Hereabouts");
    }

    @Test
    void shouldShowTheConditionTheValueAndTheTimeOfAnAlarm() throws Exception {
        // The van repeats its reading, because the tracker may not use the rule yet.
        await().atMost(TIMEOUT).pollInSameThread().until(() -> {
            fix("van/1", 0.02, 0, "{\"speed\": 3, \"temp\": 11.5}");
            return stack.api.expect(200, "GET", "overview", "").path("alarmed").asInt() == 1;
        });
        fix("van/2", 0.02, 0.01, "{\"note\": \"%s\", \"temp\": 12.75}".formatted("long ".repeat(60)));
        for (int stop = 0; stop < 3; stop++) {
            fix("van/1", 0.005, 0, "{\"temp\": 6.1}");
            fix("van/1", 0.02, 0, "{\"temp\": 6.1}");
        }
        fix("van/2", 0.02, 0.01, "{\"temp\": 7}");
        open("entity=van/1");
        browser.sees("#inspector .reading", "6.1");
        browser.sees("#inspector .error", "too-warm", "since", "payload.temp > 8", "temp 11.5", "payload.temp < 5");
        browser.eventually(() ->
                assertThat(browser.text("#inspector .events")).contains("exit").doesNotContain("raised"));
        browser.photograph("alarm");

        browser.press("#now-list", "van/2");
        browser.sees("#inspector .error", "temp 12.75");
    }

    @Test
    void shouldListTheVisitsToAPlaceThatTheUserMayNotRead() {
        fix("cart/1", 0.005, 0, "{}");
        LocalDate day = LocalDate.ofInstant(lastFix, ZoneId.systemDefault());
        try {
            logIn("viewer");
            open("entity=zone/1&range=" + day + "/" + day.plusDays(2));
            browser.sees("#inspector .visits", "cart/1");
            browser.sees("#inspector .history[aria-busy=false]");
            assertThat(browser.text("#inspector .history")).doesNotContain("ot recorded", "No positions");
        } finally {
            logIn("admin");
        }
    }

    @Test
    void shouldShowSmallValues() {
        fix("van/1", 0.02, 0.02, "{\"ozone\": 0.0031, \"density\": 1.0001}");
        fix("van/2", -0.02, 0.02, "{\"ozone\": 0.0047, \"density\": 1.0004}");
        open("field=density");
        browser.sees("#legend", "1.0001", "1.0004");
        browser.press("#field", "ozone");
        browser.sees("#legend", "0.0031", "0.0047");
        browser.seesLabel("van/1 · 0.0031");
        browser.press("#now-list", "van/1");
        browser.sees("#inspector .history", "mean 0.0031");
    }

    @Test
    void shouldMoveTheNumberOfAStackOffALabel() throws Exception {
        // The cars are 16 pixels below the label of the zone, and the trucks are below no label.
        double lat = -0.00137;
        List.of("car/1", "car/2").forEach(id -> fix(id, 0, lat, "{}"));
        List.of("truck/3", "truck/4", "truck/5").forEach(id -> fix(id, 0.005, lat, "{}"));
        open("view=now");

        browser.eventually(() -> assertThat(browser.labels())
                .hasEntrySatisfying("2", y -> assertThat(y).isGreaterThan(16))
                .hasEntrySatisfying("3", y -> assertThat(y).isLessThan(16)));
        browser.photograph("stacks");
    }

    @Test
    void shouldGiveABooleanTwoColors() {
        open("view=subscribe&field=open");
        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");
        fix("van/1", 0.01, 0.02, "{\"open\": true}");
        fix("van/2", -0.01, 0.02, "{\"open\": false}");
        browser.sees("#texts", "false", "true");

        open("field=open");
        browser.sees("#texts", "false", "true");
        browser.seesLabel("van/1 · true");
        assertThat(browser.text("#legend")).isEmpty();
    }

    /** This test runs last, because its aggregate goes on publishing. */
    @Test
    @Order(Integer.MAX_VALUE)
    void shouldColorByNothingAfterAReload() throws Exception {
        stack.api.expect(200, "PUT", "rules/aggregates/load", """
                {'collection': 'zones', 'fields': {'load': {'sum': 'payload.load'}}, 'every': 1}
                """);
        device.publishAsync(MqttPackets.message(
                        "fleet/1",
                        MqttQos.AT_LEAST_ONCE,
                        "{\"load\": 400}",
                        "entity",
                        "van/9",
                        "location",
                        "POINT (0 0.005)"))
                .join();
        open("view=now");
        browser.sees("#legend", "400");

        browser.press("#field", "nothing");
        browser.reloadWith("color=none");
        browser.sees("#field", "load");
        assertThat(browser.find("#field").getDomProperty("value")).isEmpty();
    }

    @Test
    void shouldShowImportedShopsAmongOtherCategories(@TempDir Path directory) throws Exception {
        open("view=world&hide=shop");
        importRows(directory.resolve("shops.csv"), 20, -0.02);
        browser.eventually(() -> assertThat(browser.evaluate("location.hash")).doesNotContain("hide="));
        browser.follow(faults.url() + "#view=world&map=14_0_0");
        browser.seesNo(0.02, -0.02, BACKGROUND);
        open("view=world");
        browser.seesNo(0.02, -0.02, BACKGROUND);

        // So many offices are details of the map, unless they have just been imported.
        importRows(directory.resolve("offices.csv"), 2_001, -0.025);
        browser.follow(faults.url() + "#view=world&map=14_0_0");
        browser.seesNo(0.02, -0.025, BACKGROUND);
        open("view=world");
        browser.seesNo(0.02, -0.02, BACKGROUND);
        browser.sees(0.02, -0.025, BACKGROUND);
    }

    @Test
    void shouldOpenWhatWasTypedIfEnterComesBeforeTheResults() {
        for (String id : List.of("airbus/12", "bus/1", "bus/12")) {
            fix(id, 0.02, 0.02, "{}");
        }
        open("view=now");
        browser.sees("#now-count", "3 entities");

        Fault slow = faults.delay("q=b");
        browser.type("#now-search", "bus/12", Keys.ENTER);
        slow.awaitHit().end();
        browser.sees("#inspector", "Last heard");
        assertThat(browser.text("#inspector h2")).isEqualTo("bus/12");
    }

    @Test
    void shouldKeepTheListStillWhenPlacesAreFound() throws Exception {
        fix("sensor-van/1", 0.02, 0.02, "{}");
        fix("other/1", 0.02, 0.01, "{}");
        open("view=now");
        browser.sees("#now-count", "2 entities");
        Fault slow = faults.delay("/api/entities");
        browser.type("#now-search", "sensor");
        browser.sees("#now-count", "1 of 2");
        int top = browser.find("#now-list .thing").getRect().y;

        slow.end();
        browser.sees("#now-places", "sensor/far");
        browser.photograph("search");
        assertThat(browser.find("#now-list .thing").getRect().y).isEqualTo(top);
    }

    @ParameterizedTest
    @CsvSource({"now, 900, 700", "now, 1024, 768", "subscribe, 1024, 768", "now, 390, 664", "now, 844, 390"})
    void shouldKeepAFollowedVehicleInSight(String view, int width, int height) throws Exception {
        fix("van/1", 0.02, 0.03, "{\"speed\": 50}");
        browser.resize(width, height);
        open("view=" + view + "&entity=van/1&follow=van/1");
        browser.sees("#inspector [aria-pressed=true]", "Follow");
        if (view.equals("subscribe")) {
            browser.press("#subscription", "Subscribe");
            browser.sees("#live-status", "Subscribed");
        }
        fix("van/1", 0.02, 0.02, "{\"speed\": 57}");
        browser.sees("#inspector .reading", "57");
        browser.eventually(() -> assertThat(browser.evaluate("location.hash")).doesNotContain("map=14_0_0"));
        browser.seesMarkers("van/1");
        if (view.equals("now") && width >= 900) {
            Rectangle card = browser.find("#inspector").getRect();
            assertThat(List.of("#markers", "#streets"))
                    .allMatch(control -> browser.find(control).getRect().x >= card.x + card.width);
        }

        // Enough of the card is in the window to read it.
        browser.evaluate("document.querySelector('#workspace').scrollTop = 0");
        assertThat(height - browser.find("#inspector").getRect().y).isGreaterThan(200);
        browser.photograph("following-%s-%d".formatted(view, width));
    }

    @Test
    void shouldKeepTheEndOfATrackClearOfTheControlsOfAPhone() throws Exception {
        fix("van/5", -0.02, -0.02, "{\"speed\": 50}");
        fix("van/5", -0.02, -0.03, "{\"speed\": 57}");
        browser.resize(390, 844);
        open("view=now");
        browser.press("#now-list", "van/5");
        browser.sees("#inspector .history", "1.1 km");
        browser.seesMarkers("van/5");
        browser.photograph("track-390");
    }

    @Test
    void shouldUncoverAClickedVehicleAndStopFollowingItWithItsCard() throws Exception {
        fix("van/1", -0.03, 0.02, "{\"speed\": 57}");
        open("view=now");
        browser.sees(-0.03, 0.02, Browser.VEHICLE);
        browser.click(-0.03, 0.02);
        browser.press("#inspector", "Follow");
        browser.hasUrlWith("follow=van%2F1");
        browser.seesMarkers("van/1");
        browser.photograph("following-now-1440");

        browser.press("#inspector", "×");
        browser.eventually(() -> assertThat(browser.evaluate("location.hash")).doesNotContain("follow"));
    }

    @Test
    void shouldDownloadTablesOfASelectionAndSaveNoCutFile(@TempDir Path downloads) throws Exception {
        fix("truck/1", 0.02, 0.02, "{\"speed\": 40}");
        fix("truck/1", 0.02, 0.03, "{\"speed\": 60}");
        fix("truck/2", 0.03, 0.02, "{\"speed\": 7}");
        fix("bike/1", 0.03, 0.03, "{\"speed\": 12}");
        browser.eventually(() -> assertThat(stack.api
                        .expect(
                                200,
                                "POST",
                                "history/messages?from=2000-01-01T00:00:00Z",
                                "{'entities': ['truck/1', 'truck/2']}")
                        .path("messages"))
                .hasSize(3));
        stack.api.expect(400, "POST", "history/messages", "{'entities': []}");
        // This zone has no daylight saving time, and its days begin at no full hour of another zone.
        ZoneId zone = ZoneId.of("Pacific/Marquesas");
        LocalDate day = LocalDate.ofInstant(lastFix, zone);
        browser.setTimeZone(zone.getId());
        browser.downloadTo(downloads);
        try {
            open("view=now");
            browser.sees("#now-list", "truck/1", "truck/2", "bike/1");
            browser.type("#now-search", "truck");
            browser.sees("#now-count", "2 of 3");
            browser.press("#now", "Download a table");

            Fault cut = faults.cut("POST /api/history/messages");
            browser.press(".tables", "Download CSV");
            browser.sees(".download", "The download broke off", "No file was saved");
            browser.photograph("download-cut");
            browser.press(".download", "Close");
            cut.end();

            Fault stalled = faults.stall("POST /api/history/messages");
            browser.press(".tables", "Download CSV");
            stalled.awaitHit();
            browser.press(".download", "Cancel");
            stalled.end();

            Fault slow = faults.stall("POST /api/history/days");
            browser.press(".tables", "Daily sheet");
            browser.press(".tables", "Download CSV");
            slow.awaitHit();
            browser.skipWaiting(Duration.ofMinutes(5));
            browser.evaluate("""
                    void new MutationObserver((changes) => changes.forEach(({ addedNodes }) =>
                        addedNodes.forEach((node) => (window.shown += node.textContent))
                    )).observe(document.querySelector('.download'), { childList: true, subtree: true })""");
            slow.end();
            browser.eventually(
                    () -> assertThat(browser.evaluate("String(window.shown)")).contains("1 kB received"));
            assertThat(saved(downloads.resolve("truck-daily-sheet-" + day + ".csv")))
                    .satisfiesExactly(
                            headings -> assertThat(headings).contains("distance", "firstFix (Pacific/Marquesas)"),
                            row -> assertThat(row).startsWith("truck/1,," + day + ",1106,"),
                            row -> assertThat(row).startsWith("truck/2,"));

            browser.press("#now", "Download a table");
            browser.press(".tables", "Series");
            browser.press(".tables", "1 day");
            browser.photograph("download-1440");
            browser.resize(390, 844);
            browser.photograph("download-390");
            browser.press(".tables", "Download CSV");
            assertThat(saved(downloads.resolve("truck-series-" + day + ".csv")))
                    .satisfiesExactly(
                            headings -> assertThat(headings).startsWith("entity,entityName,time"),
                            row -> assertThat(row).startsWith("truck/1,").contains(",2,50.0,40.0,60.0,100.0,"),
                            row -> assertThat(row).startsWith("truck/2,"));

            browser.press("#now-list", "truck/1");
            browser.sees("#inspector .history", "1.1 km");
            browser.press("#inspector .history", "CSV");
            assertThat(saved(downloads.resolve("truck-1-track-" + day + ".csv")))
                    .first(STRING)
                    .contains("time (Pacific/Marquesas)");
            browser.photograph("download-card-390");
            browser.press("#inspector .history", "Download a table");
            browser.press(".tables", "State");
            browser.press(".tables", "Download CSV");
            assertThat(saved(downloads.resolve("truck-1-state-" + LocalDate.now(zone) + ".csv")))
                    .hasSize(2)
                    .last(STRING)
                    .startsWith("truck/1,");
            assertThat(downloads).isDirectoryNotContaining("glob:**readings*");
        } finally {
            browser.setTimeZone("");
        }
    }

    /** Waits for a download, and closes its dialog, which stays open if a part of the range was not recorded. */
    private static List<String> saved(Path file) throws Exception {
        List<String> lines = browser.downloaded(file);
        browser.evaluate("void document.querySelector('.download button')?.click()");
        browser.eventually(() -> assertThat(browser.evaluate("String(document.querySelector('dialog.sheet'))"))
                .isEqualTo("null"));
        return lines;
    }

    private static void logIn(String user) {
        browser.follow("about:blank");
        browser.deleteCookies();
        browser.open(faults.url());
        browser.type("[name=user]", user, Keys.TAB, "secret", Keys.ENTER);
        browser.sees("nav", "Now");
    }

    /** Loads the page afresh with this state in its URL. */
    private static void open(String state) {
        browser.follow("about:blank");
        browser.follow(faults.url() + "#map=14_0_0&" + state);
        // The tabs appear when all modules have loaded. Until then, the page would miss a key or a dropped file.
        browser.sees("nav", "Now");
    }

    /** Waits until the text of an element is as expected, and fires the timers that are due within a time meanwhile. */
    private static void skipUntil(Duration time, String selector, Predicate<String> isExpected) {
        browser.eventually(() -> {
            String shown = browser.text(selector);
            if (!isExpected.test(shown)) {
                browser.skipWaiting(time);
            }
            assertThat(shown).as(selector).matches(isExpected);
        });
    }

    /** Imports points, of which the first is at the longitude 0.02. */
    private static void importRows(Path file, int count, double lat) throws Exception {
        String rows = IntStream.range(0, count)
                .mapToObj(row -> row + "," + (0.02 + row / 1e3) + "," + lat)
                .collect(Collectors.joining("\n", "id,lon,lat\n", "\n"));
        browser.sees("#categories", "zone");
        browser.drop(Files.writeString(file, rows));
        browser.press("#import", String.format(Locale.ENGLISH, "Import %,d entities", count));
        browser.press("#import", "Done");
    }

    private static void fix(String entity, double lon, double lat, String payload) {
        String location = "POINT (" + lon + " " + lat + ")";
        // The fixes are a minute apart, because the tracker would take a sudden jump for an error.
        lastFix = lastFix.plus(Duration.ofMinutes(1));
        String[] properties = {"entity", entity, "location", location, "event-time", lastFix.toString()};
        device.publishAsync(MqttPackets.message("fleet/" + entity, MqttQos.AT_LEAST_ONCE, payload, properties))
                .join();
    }
}
