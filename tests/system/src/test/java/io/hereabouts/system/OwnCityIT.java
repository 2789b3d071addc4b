package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a user loads a city into an empty {@code hereabouts up}, with only the browser and one replay. */
@Tag("slow")
@Tag("real-data")
class OwnCityIT {

    private static final String RULES = """
            collections:
              sites: {geofences: {stages: [{categories: [site]}]}, distance: 20, topic: 'buses/#', detect: 'enter,exit'}
            """;

    @TempDir
    Path directory;

    @Test
    void shouldShowAustinsBusesAtADrawnDepotAlsoAfterAReload() throws Exception {
        Path data = PublishedData.require("tracks/austin");
        Path austin = data.resolve("tracks/austin");
        List<String[]> fixes = Austin.positions(austin);
        Path positions = Austin.write(fixes, directory);
        List<String> buses =
                fixes.stream().map(row -> "bus/" + row[0]).distinct().toList();

        try (ChildProcess up = up();
                Browser browser = new Browser()) {
            URI console = URI.create("http://127.0.0.1:" + up.port("console") + "/");
            browser.follow(console.toString());
            browser.sees("#now-list", "No entity has published yet");

            importStops(browser, austin.resolve("stops.csv.gz"));
            drawDepot(browser, console);
            // The replay is over in seconds, so the tracker has to know the depot before it begins.
            awaitAnswer(
                    URI.create("http://127.0.0.1:" + up.port("http") + "/metrics"),
                    "hereabouts_tracker_geofences\\S* 2658");
            browser.press("nav", "Now");
            replay(positions, "127.0.0.1:" + up.port("kafka"));

            awaitAnswer(console.resolve("api/overview?limit=0"), "\"entities\":" + buses.size() + ",.*\"records\":0");
            browser.sees("#now-count", buses.size() + " entities");
            browser.type("#now-search", "enter north-yard");
            browser.sees("#now-events", "enter", "bus/", "North Yard");
            browser.type("#now-search", "walmart");
            browser.sees("#now-events", "WALMART");
            browser.type("#now-search", "north yard");
            browser.press("#now-places", "North Yard");
            browser.sees("#inspector", "Inside: ", "since 21 Mar 2017");

            String[] last = fixes.stream()
                    .max(Comparator.comparing(row -> OffsetDateTime.parse(row[1])))
                    .orElseThrow();
            browser.follow(console + "#labels=&map=20_" + last[6] + "_" + last[5]);
            browser.reloadWith(last[5]);
            for (int listed = 100; listed < buses.size(); listed += 100) {
                browser.sees("#now-list > .thing:nth-child(" + listed + ")");
                browser.press("#now-list", "Show more");
            }
            browser.sees("#now-list", buses.toArray(String[]::new));
            browser.sees(0, 0, Browser.VEHICLE);
            assertThat(browser.errors()).isEmpty();
        }
    }

    private static void importStops(Browser browser, Path stops) throws IOException {
        browser.drop(stops);
        browser.sees("#import", "stop_lon", "Import 2,657 entities", "Nothing changes until");
        browser.type("#import [aria-label=Category]", "site/stop");
        browser.sees("#import", "site/stop · 2,657");
        browser.press("#import", "Import 2,657");
        browser.press("#import", "Done");
        browser.sees("#world-size", "2,657 entities");
    }

    private static void drawDepot(Browser browser, URI console) {
        browser.follow(console + "#view=world&map=14_-97.669_30.418");
        browser.press("#draw", "Polygon");
        browser.click(-0.004, -0.004);
        browser.click(0.004, -0.004);
        browser.click(0.004, 0.004);
        browser.click(-0.004, 0.004);
        browser.click(-0.004, -0.004);
        browser.type("#entity [name=name]", "North Yard");
        browser.type("#entity [name=category]", "site/depot");
        browser.press("#entity", "Save");
        browser.sees("#inspector", "North Yard", "depot/north-yard");
    }

    private ChildProcess up() throws Exception {
        Path rules = Files.writeString(directory.resolve("rules.yaml"), RULES);
        return Launcher.up(directory.resolve("data"))
                .settings(Map.of("topics.partitions", 2, "rules.file", rules))
                .start();
    }

    private static void awaitAnswer(URI url, String pattern) {
        await().pollInterval(Duration.ofMillis(500))
                .atMost(Duration.ofMinutes(3))
                .untilAsserted(() -> {
                    try (var in = url.toURL().openStream()) {
                        assertThat(new String(in.readAllBytes(), StandardCharsets.UTF_8))
                                .containsPattern(pattern);
                    }
                });
    }

    private static void replay(Path positions, String kafka) throws InterruptedException {
        try (ChildProcess replay = Launcher.command(
                        "replay", positions, "--mapping", "../../docs/examples/austin-buses.json", "--kafka", kafka)
                .start()) {
            assertThat(replay.awaitExit(Duration.ofMinutes(2)))
                    .as(replay.output())
                    .isZero();
        }
    }
}
