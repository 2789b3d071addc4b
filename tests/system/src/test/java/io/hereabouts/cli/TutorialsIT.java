package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.system.Browser;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the demo and the tutorials in Chromium. At each step that speaks of the map, the entities that the step names
 * must be in view, and the page is {@linkplain Browser#photograph photographed}. Unlike {@link DocumentationIT}, this
 * test builds nothing and uses free ports.
 */
class TutorialsIT {

    private static final Path ROOT = Path.of("../..");
    private static final String BIKES = "docs/tutorials/bikes.md";
    private static final String YELLOW_AREA = "#f4e29e";
    private static final String VIOLET_AREA = "#b7abde";
    private static final Pattern CONSOLE_LINK = Pattern.compile("console at <(.*?)>");

    private final String feedPort = String.valueOf(Ports.free());
    private final String consolePort = String.valueOf(Ports.free());
    private final String console = "http://127.0.0.1:" + consolePort + "/";
    private final Map<String, String> environment = new HashMap<>(Map.of(
            "HEREABOUTS_JAVA_OPTS",
            Launcher.JAVA_OPTIONS,
            "HEREABOUTS_KAFKA_PORT",
            String.valueOf(Ports.free()),
            "HEREABOUTS_MQTT_PORT",
            String.valueOf(Ports.free()),
            "HEREABOUTS_CONSOLE_PORT",
            consolePort,
            "HEREABOUTS_HTTP_PORT",
            "0"));

    @TempDir
    private Path checkout;

    @BeforeEach
    void install() throws Exception {
        Launcher.linkInto(checkout);
        ShellCommand.run("cp -R docs \"$COPY\"", ROOT, Map.of("COPY", checkout.toString()));
        for (String file : new String[] {BIKES, Tutorials.CITY, Tutorials.FLEET, "docs/examples/bikes/serve.py"}) {
            useFreePorts(checkout.resolve(file));
        }
    }

    @Test
    @Tag("slow")
    void shouldRunTheDemoWhereOtherCommandsFindItAndPlayItFromItsBeginning() throws Exception {
        try (ShellCommand demo = new ShellCommand("./hereabouts demo", checkout, environment);
                Browser browser = Browser.ofReader()) {
            await().atMost(ShellCommand.TIMEOUT).until(() -> demo.output().contains("console: "));
            assertThat(demo.standardOutput()).endsWith("console: " + console + "\n");
            browser.follow(console);
            browser.seesMarkers("bus/1", "bus/2");
            // The slider ends up to eight seconds ago.
            await().atMost(ShellCommand.TIMEOUT)
                    .untilAsserted(() -> assertThat(new Http(Integer.parseInt(consolePort))
                                    .get("/api/overview?at=" + Instant.now().minusSeconds(10))
                                    .body())
                            .contains("bus/1"));
            browser.photograph("demo");

            browser.find("#timeline .play").click();
            browser.sees("#now-count", " at ");
            assertThat(browser.text("#now-count")).doesNotStartWith("0 ");
            browser.seesMarkers("bus/1", "bus/2");
            assertThat(browser.text("#now-warning")).doesNotContain("not recorded");
            browser.photograph("demo-play");

            assertThat(run("./hereabouts state")).contains("bus/1");
            assertThat(run("./hereabouts sub -t 'vehicles/#' -C 1")).contains("next_stop");
            try (ShellCommand second = new ShellCommand("./hereabouts demo --for 1s", checkout, environment)) {
                assertThat(second.awaitExit()).as("%s", second).isZero();
                assertThat(second.output()).contains("port " + consolePort + " is in use", "all invariants hold");
            }
            demo.terminate();
            assertThat(demo.standardOutput()).endsWith("console: " + console + "\n");
        }
    }

    @Test
    @Tag("slow")
    void shouldColorTheDistrictsAndRaiseTheAlarmInFiveCommands() throws Exception {
        String page = Files.readString(checkout.resolve(BIKES));
        Matcher link = CONSOLE_LINK.matcher(page);
        assertThat(link.find()).isTrue();
        assertThat(Pattern.compile("(?s)```sh\n(.*?)```").matcher(page).results())
                .flatMap(block -> block.group(1).lines().toList())
                .hasSizeBetween(1, 5);

        try (Walkthrough reader = new Walkthrough(checkout, BIKES, environment)) {
            reader.followUntil("## 3. Poll the feed");
            try (Browser browser = Browser.ofReader()) {
                browser.follow(link.group(1));
                browser.sees("#now-list", "Hillside", "members 4");
                browser.seesPlaces("district/hillside", "district/old-town");
                reader.followUntil("## Clean up");

                browser.sees("#legend", "58");
                browser.sees("#now-events", "raised", "Hillside · few-bikes");
                browser.sees("#now-alarmed-count", "(1)");
                browser.seesOnMap(YELLOW_AREA);
                browser.seesOnMap(VIOLET_AREA);
                browser.seesMarkers("district/hillside", "district/old-town");
                browser.photograph("bikes");

                browser.find("#timeline .play").click();
                browser.sees("#now-count", "30 entities at ");
                browser.seesMarkers("district/hillside", "district/old-town", "station/1");
                browser.photograph("bikes-play");
            }
            reader.followUntil("## Using your own city");
        }
        assertThat(checkout.resolve("data")).isEmptyDirectory();
    }

    @Test
    @Tag("slow")
    void shouldRunTheCityTutorial() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, Tutorials.CITY, environment);
                Tutorials tutorials = new Tutorials(checkout, console)) {
            reader.followUntil(Tutorials.STEP_2);
            tutorials.city(reader);
            reader.followToEnd();
        }
    }

    @Test
    void shouldRunTheFleetTutorialWithASmallHeap() throws Exception {
        environment.put("HEREABOUTS_JAVA_OPTS", Launcher.JAVA_OPTIONS + " -Xmx" + SmallMachineIT.HEAP_MEGABYTES + "m");
        try (Walkthrough reader = new Walkthrough(checkout, Tutorials.FLEET, environment);
                Tutorials tutorials = new Tutorials(checkout, console)) {
            reader.followUntil(Tutorials.STEP_2);
            tutorials.fleet(reader);
            reader.followToEnd();
        }
    }

    private String run(String line) throws Exception {
        return ShellCommand.run(line, checkout, environment);
    }

    private void useFreePorts(Path file) throws IOException {
        Files.writeString(
                file, Files.readString(file).replaceAll("\\b8090\\b", feedPort).replaceAll("\\b8080\\b", consolePort));
    }
}
