package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.system.Browser;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.openqa.selenium.Keys;

/**
 * Follows a tutorial on a running system, from its step 2 to its last step. The commands come from the page, and the
 * steps in the console are repeated here.
 */
final class Tutorials implements AutoCloseable {

    static final String CITY = "docs/tutorials/city.md";
    static final String FLEET = "docs/tutorials/fleet.md";
    static final String STEP_2 = "## 2. ";

    private static final String STAGE_1_COLOR = "#db2777";
    private static final String RADIUS_COLOR = "#5f6f86";
    private static final String[] SELECTED_SENSORS = {"sensor/101", "sensor/102", "sensor/103", "sensor/104"};
    private static final String FORM = "dialog.sheet";

    private final Browser browser = Browser.ofReader();
    private final Path checkout;
    private final String console;

    Tutorials(Path checkout, String console) {
        this.checkout = checkout;
        this.console = console;
    }

    void city(Walkthrough reader) throws Exception {
        openConsole();
        importExample("city/exampleton.osm.pbf", 176);
        importExample("city/sensors.csv", 12);
        browser.seesPlaces(SELECTED_SENSORS);
        addAggregate();
        selectSensors();
        browser.seesPlaces(SELECTED_SENSORS);
        browser.photograph("city-4");
        browser.press("#subscription", "Subscribe");
        browser.sees("#live-status", "Subscribed");

        reader.followUntil("## 6. Find the rush hour");
        browser.sees("#live-figures", "96");
        browser.sees("#messages", "sensor/101", "sensor/102", "sensor/103", "sensor/104");
        assertThat(browser.text("#messages")).doesNotContain("sensor/109");
        browser.press("#field", "speed");
        browser.seesMarkers(SELECTED_SENSORS);
        browser.photograph("city-5");
        browser.press("aside .history", "Record sensor/#");
        browser.press(FORM, "Save");
        browser.sees("aside .history .chart[aria-label$='51, 52, 52, 52.']");

        reader.followUntil("## 7. Play the morning");
        playTheMorning();
        downloadTheReadings();
        assertNoErrors();
    }

    void fleet(Walkthrough reader) throws Exception {
        openConsole();
        importExample("sites.csv", 3);
        browser.seesPlaces("site/12", "site/13", "site/14");

        reader.followUntil("## 4. Set up the alert");
        acceptDevice();
        saveAlert();
        browser.press("nav", "Now");

        reader.followUntil("## 6. Look up a past trip");
        browser.sees("#now-events", "enter", "exit", "Hermannplatz bakery");
        browser.sees("#now-list", "speed 42");
        browser.seesMarkers("van/7");
        browser.seesPlaces("site/12");
        // On a phone, 50 m are only three pixels of this view.
        if (Browser.READER_WIDTH > 1000) {
            browser.seesOnMap(RADIUS_COLOR);
        }
        browser.photograph("fleet-5");

        reader.followUntil("## Clean up");
        browser.press("#now-list", "van/8");
        browser.sees("#inspector .chart[aria-label$='38, 42, 6, 0, 0, 35.']");
        browser.sees("#inspector .visits", "Treptow warehouse", "14 min");
        assertThat(browser.text("#inspector")).doesNotContain("Record van/#");
        browser.seesMarkers("van/8");
        browser.seesPlaces("site/13");
        browser.photograph("fleet");
        assertNoErrors();
    }

    @Override
    public void close() {
        browser.close();
    }

    private void openConsole() {
        browser.follow(console);
        browser.sees("#now-list", "No entity has published yet");
    }

    private void importExample(String file, int entities) throws IOException {
        browser.drop(checkout.resolve("docs/examples").resolve(file));
        browser.press("#import", "Import " + entities + " entities");
        browser.press("#import", "Done");
    }

    private void selectSensors() {
        browser.press("nav", "Subscribe");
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

    private void addAggregate() {
        browser.sees("#world-size", "188 entities");
        browser.press("nav", "Now");
        browser.type("#now-search", "Market Street");
        browser.press("#now-places", "Market Streetroad");
        browser.press("#inspector", "Add aggregate");
        browser.type(FORM + " [name=members]", "sensor");
        browser.press(FORM, "Any sensor");
        browser.press(FORM, "mean");
        browser.type(FORM + " [name=value]", "payload.speed");
        browser.press(FORM, "More options");
        browser.type(FORM + " [name=every]", "0", Keys.ENTER);
        browser.press("#inspector", "Record the aggregate road");
        browser.press(FORM, "Save");
        browser.type("#now-search", " ", Keys.BACK_SPACE);
    }

    private void playTheMorning() throws IOException {
        browser.press("nav", "Now");
        browser.sees("#timeline .readout", "3 Mar 2024, 23:00:00", "4 Mar 23:00");
        browser.slide(Keys.HOME + Keys.ARROW_RIGHT.toString().repeat(36));
        browser.sees("#now-count", "at 08:00:00");
        browser.seesMarkers(SELECTED_SENSORS);
        browser.photograph("city");
        browser.press("#timeline", "Back to now");
        browser.sees("#timeline .caption", "The present");
        browser.type("#now-search", "Market Street");
        browser.press("#now-places", "Market Streetroad");
        browser.type("#now-search", " ", Keys.BACK_SPACE);
        browser.sees("#inspector .reading", "Aggregate road");
        browser.sees("#inspector .members [title='sensor/101']", "Market Street west");
        browser.seesMarkers("sensor/101", "sensor/102");
        browser.slide(Keys.HOME + Keys.ARROW_RIGHT.toString().repeat(36));
        browser.sees("#inspector .reading", "08:00:00", "21.5");
        browser.sees("#legend", "All");
        browser.slide(Keys.ARROW_LEFT.toString().repeat(12));
        browser.sees("#inspector .reading", "05:00:00", "51.5");
        browser.sees("#legend", "All", "52");
        browser.slide(Keys.END + Keys.ARROW_LEFT.toString().repeat(2), Keys.SPACE);
        browser.sees("#timeline .caption", "4 Mar 2024, 23:00:00");
    }

    private void downloadTheReadings() throws IOException {
        browser.downloadTo(checkout);
        browser.press("nav", "Subscribe");
        browser.press("aside .history", "Download a table");
        browser.photograph("city-8");
        browser.press(".tables", "Download CSV");
        List<String> table = browser.downloaded(checkout.resolve("neighborhood-readings-2024-03-04.csv"));
        assertThat(table).hasSize(1 + 96);
        assertThat(table.get(0)).startsWith("entity,entityName,time").contains("vehicles", "speed");
        assertThat(table.get(1))
                .startsWith("sensor/101,Market Street west,2024-03-04 00:00:00,")
                .contains(",51,52");
    }

    private void acceptDevice() {
        browser.press("nav", "Now");
        browser.press("#now-devices", "Set up the device");
        browser.sees("#rules-list", "No rules yet");
        browser.press("#unrecognized", "Accept");
        browser.sees("#rules-list", "Reads the entity van/");
    }

    private void saveAlert() {
        browser.press("#rules", "New rule");
        browser.press("dialog[open]", "Arrivals at sites");
        browser.type(FORM + " [name=geofences]", "site");
        browser.press(FORM, "Any site");
        browser.type(FORM + " [name=distance]", "50");
        browser.press(FORM, "Save");
        browser.sees("#rules-list", "arrivals", "50 m");
    }

    /** Allows a poll that times out on a busy machine, or asks for the progress of an import that has just ended. */
    private void assertNoErrors() {
        assertThat(browser.errors()).allMatch(error -> error.matches(".*(status of (429|503)|/api/uploads/.* 404).*"));
    }
}
