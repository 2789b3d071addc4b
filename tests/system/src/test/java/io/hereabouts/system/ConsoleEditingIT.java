package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.system.ApiFaults.Fault;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;
import org.openqa.selenium.Rectangle;

/**
 * Tests that the console's page does what a click means, and says what has happened, also if an answer is lost or a
 * login ends. The tests share one stack, so each uses its own entities, rules and topics.
 */
class ConsoleEditingIT {

    private static final String SHEET = "dialog.sheet";
    private static final String LOST = "may have succeeded";
    private static final String SECURITY = """
            users:
              admin: {password: '%1$s', roles: [admin]}
              author: {password: '%1$s', roles: [author]}
              alice: {password: '%1$s', roles: [customer]}
            roles:
              admin:
                permissions: [read-world, write-world, read-state, read-history, administer]
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#', geofences: true}]
              author:
                permissions: [administer]
                subscribe: [{topics: '#'}]
              customer:
                permissions: [read-state, read-history]
                readable: {entities: ['van/${username}/*']}
            """;

    @AutoClose
    private static ConsoleStack stack;

    @AutoClose
    private static Browser browser;

    private static ApiFaults faults;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        stack = new ConsoleStack(directory, SECURITY);
        faults = stack.faults;
        browser = new Browser();
    }

    @AfterEach
    void checkAndReset() {
        try {
            assertThat(browser.scriptErrors()).isEmpty();
        } finally {
            faults.restore();
            browser.reset(faults.url());
        }
    }

    @Test
    void shouldGiveEachCircleOfAStageItsOwnRadius() {
        openAs("admin", "Subscribe");
        browser.type("#json", "{\"stages\": [{\"references\": [\"zone/1\"], \"categories\": [\"sensor\"]}]}");
        browser.sees("#stage-0", "0 entities");

        // The circle contains no sensor, but its radius exceeds the distance from the zone to both sensors.
        drawCircle(-0.005, 0.02, 0.007);
        browser.eventually(() -> assertThat(browser.text("#stage-0")).containsPattern("circle, 7\\d\\d m"));
        drawCircle(0.015, 0.005, 0.001);
        browser.sees("#stage-0", "1 entity", "circle, 7", "circle, 1");

        browser.click("#stage-0 [aria-label^='Remove circle, 1']");
        browser.click("#stage-0 [aria-label^='Remove circle, 7']");
        browser.sees("#stage-0", "0 entities");
        assertThat(browser.find("#json").getDomProperty("value")).doesNotContain("dwithin", "wkt");
    }

    @Test
    void shouldKeepAndCopyATopicFilterThatIsTypedWhileSubscribed() {
        openAs("admin", "Subscribe");
        // The filter # would get the retained messages of other tests.
        browser.type("#topic", "quiet/#");
        browser.sees("#snippet", "quiet/#");
        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");

        browser.find("#topic").sendKeys(Keys.HOME, "typed/");
        browser.sees("#snippet", "typed/quiet/#");
        browser.sees("#no-messages", "Subscribe to see messages.");
        browser.press("#form", "enter");
        assertThat(browser.find("#topic").getDomProperty("value")).isEqualTo("typed/quiet/#");
    }

    @Test
    void shouldSaveAPastedPolygonInPlaceOfACircleWithOneClick() throws Exception {
        openAs("admin", "World");
        browser.press("#draw", "Circle");
        browser.click(0.02, 0.02);
        browser.click(0.022, 0.02);
        browser.type("#entity [name=name]", "pasted", Keys.TAB, "yard");
        browser.press("#entity", "Save");
        browser.press("#inspector", "Edit");

        typeGeometry("POLYGON ((0.02 0.02, 0.03 0.02, 0.03 0.03, 0.02 0.02))");
        browser.press("#entity", "Save");

        browser.eventually(() -> assertThat(stack.api
                        .expect(200, "GET", "entities/yard%2Fpasted", "")
                        .at("/geometry/coordinates/0"))
                .hasSize(4));
    }

    @Test
    void shouldMarkAnInvalidGeometryOnlyWhereTheErrorHasAPosition() {
        openAs("admin", "World");
        browser.press("#draw", "Polygon");
        browser.type("#entity [name=name]", "invalid", Keys.TAB, "yard");
        // This error ends with "at least two", which looks like the position in "at 0.005 0.005".
        typeGeometry("LINESTRING (0 0)");
        browser.find("#entity [name=name]").sendKeys(Keys.ENTER);
        browser.sees("#entity-error", "expected at least two");
        assertThat(browser.text("#entity-error")).doesNotContain("red ring");

        browser.type("#entity [name=geometry]", "POLYGON ((0 0, 0.01 0, 0.01 0.01))");
        browser.find("#entity [name=name]").sendKeys(Keys.ENTER);
        browser.sees("#entity-error", "expected at least four", "repeats the first");
        assertThat(browser.text("#entity-error")).doesNotContain("red ring");
        assertThat(browser.evaluate("location.hash")).doesNotContain("NaN");

        browser.type("#entity [name=geometry]", "POLYGON ((0 0, 0.01 0.01, 0.01 0, 0 0.01, 0 0))");
        browser.press("#entity", "Save");
        browser.sees("#entity-error", "red ring", "0.005 0.005");
        browser.seesOnMap("#c62828");
    }

    @Test
    void shouldPublishOnceForADoubleClickAndAfterALostAnswer() {
        MqttTestClient subscriber = connect("counter");
        subscriber.subscribe("once/#", MqttQos.AT_LEAST_ONCE);
        openAs("admin", "Subscribe");
        browser.click(-0.012, 0.02);
        browser.press("#inspector", "Test a message");
        browser.type("#inspector [name=topic]", "once/a");

        browser.type("#inspector [name=payload]", "double");
        browser.doubleClick("#inspector [value=publish]");
        browser.sees("#inspector", "Published");
        // The second click of a slow double click comes after the answer.
        browser.evaluate("""
                document.querySelector('[value=publish]')
                    .dispatchEvent(new MouseEvent('click', {detail: 2, bubbles: true, cancelable: true}))""");
        browser.sees("#inspector", "Published");
        assertThat(faults.count("POST /api/publish")).isOne();

        browser.type("#inspector [name=payload]", "lost");
        retry(faults.drop("POST /api/publish"), "#inspector", "Publish");
        browser.sees("#inspector", "Published");

        subscriber.publish("once/a", MqttQos.AT_LEAST_ONCE, "last");
        browser.eventually(() -> assertThat(subscriber.payloads()).containsExactly("double", "lost", "last"));
    }

    @Test
    void shouldReportAnImportAsDoneAfterItsAnswerWasLost(@TempDir Path directory) throws Exception {
        openAs("admin", "World");
        browser.sees("#categories", "zone");
        Fault part = faults.delay("PATCH /api/uploads");
        Fault preview = faults.delay("POST .*/preview");
        browser.drop(Files.writeString(directory.resolve("kiosks.csv"), "id,lon,lat\nk1,0.04,0.04\nk2,0.05,0.04\n"));
        for (Fault hung : List.of(part, preview)) {
            hung.awaitHit();
            browser.skipWaiting(Duration.ofMinutes(3));
            browser.sees("#import .error", "The console does not answer");
            hung.end();
            browser.press("#import .decision", "Try again");
        }

        retry(faults.drop("POST .*/import"), "#import .decision", "Import 2 entities");

        browser.sees("#import", "Imported 2 entities");
    }

    @Test
    void shouldSaveAndDeleteAnEntityAgainAfterTheAnswerWasLost() {
        openAs("admin", "World");
        browser.press("#draw", "Point");
        browser.click(-0.02, -0.02);
        browser.type("#entity [name=name]", "lost", Keys.TAB, "gate");
        retry(faults.drop("PUT /api/entities"), "#entity", "Save");
        browser.sees("#inspector", "gate/lost");

        browser.press("#inspector", "Edit");
        browser.type("#entity [name=name]", "Renamed");
        retry(faults.cut("PATCH /api/entities"), "#entity", "Save");
        browser.sees("#inspector", "Renamed");

        browser.press("#inspector", "Edit");
        Fault hung = faults.delay("DELETE /api/entities");
        browser.press("#entity", "Delete");
        browser.press("dialog.question", "Delete");
        hung.awaitHit();
        browser.skipWaiting(Duration.ofMinutes(2));
        browser.sees("#entity-error", LOST);
        hung.end();
        browser.press("#entity", "Delete");
        browser.press("dialog.question", "Delete");
        browser.eventually(() -> assertThat(browser.text("#entity")).isEmpty());
    }

    @Test
    void shouldSaveRulesAgainAfterTheAnswerWasLost() {
        openAs("admin", "Rules");
        browser.press("#rules", "Edit as text");
        browser.type(SHEET + " textarea", "silence:\n  lost: {topic: 'lost/#', after: 60}");
        retry(faults.drop("PUT /api/rules"), SHEET, "Save");
        browser.sees("#rules-outcome", "Saved version");

        browser.press("#rules-list", "Edit");
        browser.type(SHEET + " [name=after]", "120");
        Fault lost = faults.delay("PATCH /api/rules");
        browser.press(SHEET, "Save");
        lost.awaitHit();
        Fault offline = faults.refuse("/api/rules");
        browser.skipWaiting(Duration.ofMinutes(2));
        browser.sees(SHEET, LOST);
        lost.end();
        offline.end();
        browser.press(SHEET, "Save");
        browser.sees("#rules-outcome", "Saved lost");
    }

    @Test
    void shouldKeepAnEditWhileTheUserLogsInAgain() throws Exception {
        String text = "silence:\n  kept: {topic: 'kept/#', after: 60}";
        openAs("admin", "Rules");
        browser.press("#rules", "Edit as text");
        browser.type(SHEET + " textarea", text);

        endLogin();
        browser.sees("#login", "Your login has ended");
        browser.keys(Keys.ESCAPE, Keys.ESCAPE);
        browser.type("#login [name=password]", "wrong", Keys.ENTER);
        browser.eventually(() -> assertThat(browser.text("#login-error")).isNotEmpty());
        logIn("admin");

        browser.press(SHEET, "Save");
        browser.sees("#rules-list", "kept/#");
        assertThat(stack.api.send("GET", "rules", "").body()).asString(UTF_8).isEqualTo(text);
    }

    @Test
    void shouldShowAnotherUserNothingOfAnEndedLogin() {
        openAs("admin", "World");
        browser.press("#draw", "Point");
        browser.type("#entity [name=name]", "Confidential");

        endLogin();
        browser.sees("#login", "Your login has ended");
        logIn("alice");

        browser.sees("#user", "alice");
        assertThat(browser.evaluate("document.querySelector('#entity').children.length"))
                .isEqualTo("0");
        assertThat(browser.evaluate("location.hash")).doesNotContain("map=14");

        // Without an edit, the page is loaded again, and gives its view back only to the same user.
        for (String user : List.of("alice", "admin")) {
            browser.follow(faults.url() + "#entity=van/alice/1");
            browser.sees("#inspector", "van/alice/1");
            endLogin();
            browser.sees("#login", "Use your MQTT user name");
            assertThat(browser.evaluate("location.hash")).isEmpty();
            logIn(user);
            browser.sees("#user", user);
            assertThat(browser.evaluate("location.hash.includes('alice')"))
                    .isEqualTo(String.valueOf(user.equals("alice")));
        }
    }

    @Test
    void shouldReportAFailedLogoutAndClearTheUrlAfterASuccessfulOne() {
        openAs("admin", "Subscribe");
        browser.type("#topic", "private/#");
        browser.click(0.015, 0.005);
        browser.hasUrlWith("entity=sensor");

        Fault refused = faults.refuse("DELETE /api/session");
        browser.press("header", "Log out");
        browser.sees(SHEET, "Cannot log out", "still logged in");
        browser.keys(Keys.ESCAPE);
        refused.end();

        faults.drop("DELETE /api/session");
        browser.press("header", "Log out");
        browser.sees("#login", "Use your MQTT user name");
        assertThat(browser.evaluate("location.hash")).isEmpty();
    }

    @Test
    void shouldAddAPublishRuleBeforeTheRuleThatWouldHideIt() throws Exception {
        stack.api.expect(200, "PUT", "rules?mode=replace", "{'publish': [{'topic': 'a'}, {'topic': 'gps/#'}]}");
        openAs("admin", "Rules");
        browser.press("#rules", "New rule");
        browser.press(SHEET, "Publish rule");
        browser.type(SHEET + " [name=topic]", "gps/{id}");
        browser.type(SHEET + " [name=entity]", "van/{id}");
        browser.press(SHEET, "Save");

        browser.sees("#rules-outcome", "Saved gps/{id}");
        assertThat(stack.api.send("GET", "rules", "").body())
                .asString(UTF_8)
                .containsSubsequence("topic: a", "gps/{id}", "gps/#");
    }

    @Test
    void shouldNotCallACategoryEmptyThatTheUserMayNotRead() {
        openAs("author", "Rules");
        browser.press("#rules", "New rule");
        browser.press(SHEET, "Arrivals at sites");
        browser.type(SHEET + " [role=combobox]", "zone");
        browser.sees(SHEET + " .suggestions", "Any zone");
        assertThat(browser.text(SHEET + " .suggestions")).doesNotContain("no entities");

        browser.open(faults.url());
        browser.press("nav", "Subscribe");
        browser.press("#form", "Add stage");
        browser.type("#stage-0 [name=category]", "zone", Keys.ENTER);
        browser.sees("#stage-0 .chip", "zone");
    }

    @Test
    void shouldNotTellALimitedUserThatAForeignVanHasNoVisits() {
        browser.follow(faults.url() + "#entity=van/bob/1");
        logIn("alice");

        browser.sees("#inspector .visits", "may not see");
        assertThat(browser.text("body")).doesNotContain("No visits", "No entity has published");
    }

    @Test
    void shouldMarkTheLineOfATab() {
        openAs("admin", "Rules");
        browser.press("#rules", "Edit as text");
        browser.type(SHEET + " textarea", "silence:\n  a: {topic: a, after: 9}\n");
        browser.evaluate("document.execCommand('insertText', false, '\\tb: {topic: b, after: 9}')");
        browser.press(SHEET, "Check");

        browser.sees(SHEET + " .error", "Line 3", "TAB");
    }

    @Test
    void shouldClearOneRetainedMessageAndShowItsTopicOnAPhone() throws Exception {
        MqttTestClient device = connect("retaining");
        String topic = "depot/north/door/state";
        retain(device, topic, "of no entity");
        retain(device, topic, "of door 1", "entity", "door/1");
        retain(device, topic, "of door 2", "entity", "door/2");
        // An edge lists a message only after it has read it from Kafka, and the page reads the list only once.
        browser.eventually(
                () -> assertThat(stack.api.expect(200, "GET", "retained", "").path("messages"))
                        .hasSize(3));
        openAs("admin", "Operations");
        browser.resize(390, 800);
        // The sections above the retained messages move them when they load.
        browser.sees("#edges .good", "ready");
        browser.sees("#clients", "retaining");
        browser.sees("#retained", "of no entity", "of door 1", "of door 2");
        assertThat(browser.evaluate("(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)"
                        + "(document.querySelector('nav'))"))
                .as("the hidden pixels of the tabs")
                .isEqualTo("0");
        assertThat(browser.find("#help").isDisplayed()).as("Help is shown").isTrue();
        assertThat(browser.text("#retained")).doesNotContain("Clear all");
        assertThat(browser.find("#retained td code").getSize().width).isGreaterThan(120);
        Rectangle payload = browser.find("#retained td:nth-child(3)").getRect();
        assertThat(payload.x + payload.width)
                .isLessThan(browser.find("#retained td:last-child").getRect().x);

        browser.press("#retained tbody tr", "Clear");
        browser.confirm();
        browser.sees("#operations-outcome", "Cleared 1 retained message", topic);
        browser.eventually(() -> assertThat(browser.text("#retained")).doesNotContain("of no entity"));
        browser.press("#retained tbody tr", "Clear");
        browser.confirm();

        browser.eventually(
                () -> assertThat(stack.api.expect(200, "GET", "retained", "").findValuesAsText("preview"))
                        .containsExactly("of door 2"));
    }

    @Test
    void shouldShowEveryColumnOfTheOperationsViewInFull() {
        String id = "auto-75177f7b-5697-4454-b73c-8d012868d120";
        connect(id).publish("nowhere", MqttQos.AT_MOST_ONCE, "", "location", "POINT (500 1)");
        openAs("admin", "Operations");
        browser.sees("#clients", id);
        browser.sees("#refusals", id, "lat -90..90");

        for (int width : List.of(390, 1024, 1440)) {
            browser.resize(width, 900);
            browser.eventually(() -> assertThat(browser.evaluate("""
                            [...document.querySelectorAll('#operations :is(td, div:has(> table))')]
                                .filter((each) => each.scrollWidth > each.clientWidth + 1)
                                .map((each) => each.textContent).join()"""))
                    .as("the texts that are cut off at %d pixels", width)
                    .isEmpty());
        }
    }

    @Test
    void shouldSayThatAClientWasDisconnected() {
        connect("unwanted");
        openAs("admin", "Operations");
        browser.pressForDialog("#clients", "unwanted");
        browser.press("#dialog", "Disconnect");

        browser.sees("#operations", "Disconnected unwanted");
    }

    /** Presses a button while the fault loses the answer, and presses it again afterwards. */
    private static void retry(Fault fault, String within, String button) {
        browser.press(within, button);
        fault.awaitHit().end();
        browser.sees(within, LOST);
        browser.press(within, button);
    }

    private static void drawCircle(double lon, double lat, double degrees) {
        browser.press("#stage-0", "Circle");
        browser.click(lon, lat);
        browser.click(lon + degrees, lat);
    }

    private static void typeGeometry(String text) {
        browser.press("#entity", "Geometry as text");
        browser.find("#entity [name=geometry]").sendKeys(Keys.chord(Keys.CONTROL, "a"));
        browser.evaluate("document.execCommand('insertText', false, '" + text + "')");
    }

    /** Ends the login as its expiry does, and lets the page's next poll find that out. */
    private static void endLogin() {
        browser.deleteCookies();
        browser.skipWaiting(Duration.ofSeconds(3));
    }

    private static void openAs(String user, String view) {
        browser.open(faults.url());
        logIn(user);
        browser.press("nav", view);
    }

    private static void logIn(String user) {
        browser.type("#login [name=user]", user);
        browser.type("#login [name=password]", "secret", Keys.ENTER);
    }

    private static MqttTestClient connect(String id) {
        return stack.add(MqttTestClient.builder(stack.mqttPort, id)
                .credentials("admin", "secret")
                .build()
                .connect());
    }

    private static void retain(MqttTestClient client, String topic, String payload, String... properties) {
        client.publishAsync(MqttPackets.message(topic, MqttQos.AT_LEAST_ONCE, payload, properties)
                        .extend()
                        .retain(true)
                        .build())
                .join();
    }
}
