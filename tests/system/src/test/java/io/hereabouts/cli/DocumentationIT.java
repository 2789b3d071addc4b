package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.system.Browser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/**
 * Follows the README, the getting started page and the tutorials in a fresh copy of the sources, which the first
 * command builds. {@link Walkthrough} describes how a page is read. The steps in the console are repeated here.
 *
 * <p>The pages use the default ports 1883, 8080, 9092 and 9400. All pages are tested in this one class, because
 * Failsafe runs different classes at the same time.
 */
@Tag("slow")
class DocumentationIT {

    private static final String STAGE_1_COLOR = "#db2777";
    private static final String FORM = "dialog.sheet";

    /** Turns off the optimizing compiler, which would take half of the CPU time of these short runs. */
    private static final Map<String, String> QUICK_JVM = Map.of("HEREABOUTS_JAVA_OPTS", "-XX:TieredStopAtLevel=1");

    @TempDir
    static Path checkout;

    @BeforeAll
    static void copySources() throws Exception {
        ShellCommand.run(
                "tar -c --exclude target --exclude node_modules --exclude .git --exclude ./data . | tar -x -C \"$COPY\"",
                Path.of("../.."),
                Map.of("COPY", checkout.toString()));
    }

    @AfterEach
    void deleteData() throws Exception {
        ShellCommand.run("rm -rf data", checkout, Map.of());
    }

    @Test
    void shouldRunTheReadmeAsItStands() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "README.md", Map.of())) {
            reader.followToEnd();
        }
    }

    @Test
    void shouldRunGettingStarted() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "docs/README.md", QUICK_JVM)) {
            reader.followToEnd();
        }
    }

    @Test
    void shouldTrackAPhone() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "docs/guides/devices.md", QUICK_JVM)) {
            reader.skipTo("# Tracking a phone");
            reader.followToEnd();
        }
    }

    @Test
    void shouldRunTheHistoryGuide() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "docs/guides/history.md", QUICK_JVM)) {
            reader.followToEnd();
        }
    }

    @Test
    void shouldRunTheCityTutorial() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "docs/tutorials/city.md", QUICK_JVM);
                Browser browser = new Browser()) {
            reader.followUntil("## 2. Import the streets and the sensors");
            openConsole(browser);
            importExample(browser, "city/exampleton.osm.pbf", 176);
            importExample(browser, "city/sensors.csv", 12);
            selectSensors(browser);
            browser.press("body", "Watch it live");
            browser.sees("#live-status", "Subscribed");

            reader.followUntil("## 5. Find the rush hour");
            browser.sees("#live-figures", "96");
            browser.sees("#messages", "sensor/101", "sensor/102", "sensor/103", "sensor/104");
            assertThat(browser.text("#messages")).doesNotContain("sensor/109");
            browser.press("#field", "speed");
            browser.press("nav", "Build");
            browser.press("aside .history", "Record sensor/#");
            browser.press(FORM, "Save");
            browser.sees("aside .history .chart[aria-label$='51, 52, 52, 52.']");

            reader.followUntil("## 6. Color the roads");
            colorRoads(browser);
            assertNoErrors(browser);

            reader.followToEnd();
        }
    }

    @Test
    void shouldRunTheFleetTutorial() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "docs/tutorials/fleet.md", QUICK_JVM);
                Browser browser = new Browser()) {
            reader.followUntil("## 2. Import the sites");
            openConsole(browser);
            importExample(browser, "sites.csv", 3);

            reader.followUntil("## 4. Set up the alert");
            acceptDevice(browser);
            saveAlert(browser);
            browser.press("nav", "Now");

            reader.followUntil("## Clean up");
            browser.sees("#now-events", "enter", "exit", "Hermannplatz bakery");
            browser.press("#now-list", "van/8");
            browser.press("#inspector", "Record van/#");
            browser.press(FORM, "Save");
            browser.sees("#inspector .chart[aria-label$='38, 42, 6, 0, 0, 35.']");
            browser.sees("#inspector .visits", "Treptow warehouse", "14 min");
            assertNoErrors(browser);

            reader.followToEnd();
        }
    }

    private static void openConsole(Browser browser) {
        browser.follow("http://127.0.0.1:8080/");
        browser.sees("#now-list", "No entity has published yet");
    }

    private static void importExample(Browser browser, String file, int entities) throws IOException {
        browser.drop(checkout.resolve("docs/examples").resolve(file));
        browser.press("#import", "Import " + entities + " entities");
        browser.press("#import", "Done");
    }

    private static void selectSensors(Browser browser) {
        browser.sees("#world-size", "188 entities");
        browser.press("nav", "Build");
        browser.press("#form", "Add stage");
        browser.type("#stage-0 [placeholder^='Search for an entity']", "Old Town", Keys.ENTER);
        browser.sees("#stage-0 .chip", "relation/1");
        browser.type("#stage-0 [name=category]", "road/major", Keys.ENTER);
        browser.sees("#stage-0", "2 entities");
        browser.press("#form", "Add stage");
        browser.type("#stage-1 [name=category]", "sensor", Keys.ENTER);
        browser.press("#stage-1", "dwithin");
        browser.type("#stage-1 [type=number]", "25");
        browser.sees("#stage-1", "4 entities");
        browser.seesOnMap(STAGE_1_COLOR);
    }

    private static void colorRoads(Browser browser) {
        browser.press("nav", "Now");
        browser.type("#now-search", "Market Street");
        browser.press("#now-places", "Market Streetroad");
        browser.press("#inspector", "Add aggregate");
        browser.type(FORM + " [name=members]", "sensor");
        browser.press(FORM, "Any sensor");
        browser.press(FORM, "mean");
        browser.type(FORM + " [name=value]", "payload.speed", Keys.ENTER);
        browser.sees("#inspector .reading", "Aggregate road", "speed", "52");
        browser.sees("#inspector .members", "sensor/101", "sensor/102");
    }

    private static void acceptDevice(Browser browser) {
        browser.press("nav", "Now");
        browser.press("#now-devices", "Set up the device");
        browser.sees("#rules-list", "No rules yet");
        browser.press("#unrecognized", "Accept");
        browser.sees("#rules-list", "Reads the entity van/");
    }

    private static void saveAlert(Browser browser) {
        browser.press("#rules", "New rule");
        browser.press("dialog[open]", "Arrivals at sites");
        browser.type(FORM + " [name=geofences]", "site");
        browser.press(FORM, "Any site");
        browser.type(FORM + " [name=distance]", "50");
        browser.press(FORM, "Save");
        browser.sees("#rules-list", "arrivals", "50 m");
    }

    /** Allows a poll that times out on a busy machine, or asks for the progress of an import that has just ended. */
    private static void assertNoErrors(Browser browser) {
        assertThat(browser.errors()).allMatch(error -> error.matches(".*(status of (429|503)|/api/uploads/.* 404).*"));
    }
}
