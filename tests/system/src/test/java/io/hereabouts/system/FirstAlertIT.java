package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.WebhookReceiver;
import io.hereabouts.testkit.process.WebhookReceiver.Post;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/**
 * Tests the way of a new user from an empty {@code hereabouts up} to an alert that reaches a server. The user has only
 * a browser, and the device speaks MQTT 3.1.1.
 */
class FirstAlertIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String MARKUP = "<img src=x onerror=alert(1)>";

    @TempDir
    Path directory;

    @Test
    void shouldPostTheArrivalOfANewDeviceAndKeepTheRulesThroughARestart() throws Exception {
        try (WebhookReceiver receiver = new WebhookReceiver(0);
                ChildProcess up = Launcher.up(directory).start();
                Browser browser = new Browser()) {
            String console = "http://127.0.0.1:" + up.port("console") + "/";
            browser.setTimeZone("Asia/Tokyo");
            browser.follow(console);
            browser.sees("#now-list", "No entity has published yet");

            publish(up, 8.62);
            acceptTheGuessedRule(browser);
            publish(up, 8.62);
            drawADepot(browser, console);
            saveAnAlert(browser, receiver.url("/arrivals"));
            publish(up, 8.6);

            // The verb of the sentence depends on whether the tracker has got the rule or the fix first.
            JsonNode slack = new ObjectMapper()
                    .readTree(awaitPost(receiver, " at North Yard on ").body());
            browser.sees("#inspector .event", "enter", "gps/van7");
            assertThat(slack.at("/blocks/0/text/type").asText()).isEqualTo("plain_text");
            assertThat(slack.path("text").asText()).startsWith("gps/van7 ").contains(" JST");
            String link = slack.at("/blocks/1/elements/0/text").asText();
            browser.follow("about:blank");
            browser.follow(link.substring("<".length(), link.indexOf('|')));
            browser.sees("#inspector h2", "gps/van7");
            // On a busy machine, a poll can time out. The browser logs that, and the page polls again.
            assertThat(browser.errors())
                    .allMatch(error -> error.contains("status of 429") || error.contains("status of 503"));

            browser.follow("about:blank");
            assertThat(up.terminate(TIMEOUT)).as(up.output()).isIn(0, ChildProcess.SIGTERM_EXIT_CODE);
            try (ChildProcess restarted = up.restart()) {
                browser.follow("http://127.0.0.1:" + restarted.port("console") + "/#view=rules");
                browser.sees(
                        "#rules",
                        "3 rules in version 2",
                        "Reads the entity gps/{device}",
                        "arrives at or leaves depot/north-yard",
                        "Posts the events depot-north-yard/# to the URL in the file");
                publish(restarted, 8.62);
                awaitPost(receiver, "gps/van7 left North Yard on ");
            }
        }
    }

    private static void acceptTheGuessedRule(Browser browser) {
        browser.press("#now-devices", "Set up the device");
        browser.sees("#unrecognized", "gps/{device}", MARKUP, "49.4° N, 8.62° E");
        // The buttons of the toolbar appear with the rules, and would move Accept away from under a click.
        browser.sees("#rules-list", "No rules yet");
        browser.press("#unrecognized", "Accept");
        browser.sees("#rules-list", "Reads the entity gps/{device}");
        browser.sees("#unrecognized:empty");
    }

    private static void drawADepot(Browser browser, String console) {
        browser.follow(console + "#view=world&map=14_8.6_49.4");
        browser.press("#draw", "Circle");
        browser.click(0, 0);
        browser.click(0.005, 0);
        browser.type("#entity [name=name]", "North Yard", Keys.TAB, "site/depot");
        browser.press("#entity", "Save");
    }

    private static void saveAnAlert(Browser browser, String url) {
        browser.press("#inspector", "Alert me");
        browser.press("dialog.sheet", "Slack");
        browser.type("dialog.sheet [name=url]", url, Keys.ENTER);
        browser.sees("#inspector .alerts", "arrives at or leaves depot/north-yard", "Sent to the webhook");
    }

    private static Post awaitPost(WebhookReceiver receiver, String text) {
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(receiver.posts()).extracting(Post::body).anyMatch(body -> body.contains(text)));
        return receiver.posts().stream()
                .filter(post -> post.body().contains(text))
                .findFirst()
                .orElseThrow();
    }

    private static void publish(ChildProcess up, double lon) throws InterruptedException {
        String payload = "{\"lat\": 49.4, \"lon\": " + lon + ", \"note\": \"" + MARKUP + "\"}";
        String port = up.endpoint("mqtt");
        Command.run(List.of(
                        "mosquitto_pub",
                        "-V",
                        "311",
                        "-h",
                        "127.0.0.1",
                        "-p",
                        port,
                        "-q",
                        "1",
                        "-t",
                        "gps/van7",
                        "-m",
                        payload))
                .requireSuccess();
    }
}
