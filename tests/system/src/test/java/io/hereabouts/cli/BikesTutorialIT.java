package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.system.Browser;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows the tutorial about shared bikes in Chromium. Unlike {@link DocumentationIT}, this test builds nothing and
 * uses free ports, so that it can run in CI.
 */
class BikesTutorialIT {

    private static final Path ROOT = Path.of("../..");
    private static final String PAGE = "docs/tutorials/bikes.md";
    private static final String EXAMPLES = "docs/examples/bikes/";
    private static final String YELLOW_AREA = "#f4e29e";
    private static final String VIOLET_AREA = "#b7abde";
    private static final Pattern CONSOLE_LINK = Pattern.compile("console at <(.*?)>");

    private final String feedPort = String.valueOf(Ports.free());
    private final String consolePort = String.valueOf(Ports.free());

    @TempDir
    private Path checkout;

    @Test
    void shouldColorTheDistrictsAndRaiseTheAlarmInFiveCommands() throws Exception {
        String page = install();
        Matcher link = CONSOLE_LINK.matcher(page);
        assertThat(link.find()).isTrue();
        assertThat(Pattern.compile("(?s)```sh\n(.*?)```").matcher(page).results())
                .flatMap(block -> block.group(1).lines().toList())
                .hasSizeBetween(1, 5);
        Map<String, String> environment = Map.of(
                "HEREABOUTS_JAVA_OPTS",
                Launcher.JAVA_OPTIONS,
                "HEREABOUTS_KAFKA_PORT",
                String.valueOf(Ports.free()),
                "HEREABOUTS_CONSOLE_PORT",
                consolePort,
                "HEREABOUTS_MQTT_PORT",
                "0",
                "HEREABOUTS_HTTP_PORT",
                "0");

        try (Walkthrough reader = new Walkthrough(checkout, PAGE, environment)) {
            reader.followUntil("## 3. Poll the feed");
            try (Browser browser = new Browser()) {
                browser.follow(link.group(1));
                browser.sees("#now-list", "Hillside", "members 4");
                reader.followUntil("## Clean up");

                browser.sees("#legend", "58");
                browser.sees("#now-events", "raised", "Hillside · few-bikes");
                browser.sees("#now-alarmed-count", "(1)");
                browser.seesOnMap(YELLOW_AREA);
                browser.seesOnMap(VIOLET_AREA);
            }
            reader.followUntil("## Using your own city");
        }
        assertThat(checkout.resolve("data")).isEmptyDirectory();
    }

    /** Fills the checkout with the launcher, the page and its examples. Returns the page. */
    private String install() throws IOException {
        Launcher.linkInto(checkout);
        List<Path> examples;
        try (Stream<Path> files = Files.list(ROOT.resolve(EXAMPLES))) {
            examples = files.toList();
        }
        for (Path example : examples) {
            copyWithFreePorts(EXAMPLES + example.getFileName());
        }
        return Files.readString(copyWithFreePorts(PAGE));
    }

    private Path copyWithFreePorts(String file) throws IOException {
        Path copy = checkout.resolve(file);
        Files.createDirectories(copy.getParent());
        String text = Files.readString(ROOT.resolve(file));
        return Files.writeString(copy, text.replaceAll("\\b8090\\b", feedPort).replaceAll("\\b8080\\b", consolePort));
    }
}
