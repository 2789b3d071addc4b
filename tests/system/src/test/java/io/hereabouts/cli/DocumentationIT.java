package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.system.Browser;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Follows the README, the getting started page and the tutorials in a fresh copy of the sources, which the first
 * command builds. {@link Walkthrough} describes how a page is read.
 *
 * <p>The pages use the default ports 1883, 8080, 9092 and 9400. All pages are tested in this one class, because
 * Failsafe runs different classes at the same time.
 */
@Tag("slow")
class DocumentationIT {

    private static final String STAGE_2_COLOR = "#ea580c";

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

    @ParameterizedTest
    @ValueSource(
            strings = {
                "docs/tutorials/fleet.md",
                "docs/README.md",
                "docs/guides/devices.md",
                "docs/guides/history.md"
            })
    void shouldRunAsItStands(String page) throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, page, QUICK_JVM)) {
            reader.followToEnd();
        }
    }

    @Test
    void shouldRunTheCityTutorialAndShowItsNeighborhoodOnTheMap() throws Exception {
        try (Walkthrough reader = new Walkthrough(checkout, "docs/tutorials/city.md", QUICK_JVM);
                Browser browser = new Browser()) {
            reader.followUntil("## 5. See the neighborhood on the map");
            browser.follow("http://127.0.0.1:8080/");
            browser.press("nav", "Build");
            browser.type("#json", Files.readString(checkout.resolve("old-town.json")));
            browser.sees("#stage-1", "2 entities");
            browser.sees("#stage-2", "4 entities");
            browser.seesOnMap(STAGE_2_COLOR);
            browser.press("body", "Watch it live");
            browser.sees("#live-status", "Subscribed");

            reader.followUntil("## 9. Ask for the latest readings");
            browser.sees("#messages", "sensor/101", "sensor/102", "sensor/103", "sensor/104");
            assertThat(browser.text("#messages")).doesNotContain("sensor/109");
            assertThat(browser.errors()).isEmpty();

            reader.followToEnd();
        }
    }
}
