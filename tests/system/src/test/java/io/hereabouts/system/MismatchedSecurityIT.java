package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.Http;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.openqa.selenium.Keys;

/** Opens the console's page while only the edge, or only the console, has a security file. */
class MismatchedSecurityIT {

    @AutoClose
    private final Started started = new Started();

    @TempDir
    Path directory;

    @Test
    void shouldReportAConsoleWithoutASecurityFileAndNotReload() throws Exception {
        URI console = start(Component.Kind.EDGE);
        await().atMost(Duration.ofMinutes(1)).until(() -> new Http(console.getPort()).status("/api/edges") == 401);
        Browser browser = started.add(new Browser());

        browser.open(console);
        browser.evaluate("window.isFirstLoad = true");

        browser.sees("#misconfigured", "The edges have a security file, but this console has none", "security.file");
        browser.press("nav", "Operations");
        browser.sees("#operations", "credentials with the permission administer");
        assertThat(browser.evaluate("window.isFirstLoad")).isEqualTo("true");
    }

    @Test
    void shouldReportAnEdgeWithoutASecurityFile() throws Exception {
        URI console = start(Component.Kind.CONSOLE);
        Browser browser = started.add(new Browser());

        browser.open(console);
        browser.type("[name=user]", "admin", Keys.TAB, "secret", Keys.ENTER);

        browser.sees("#misconfigured", "Edge north has no security file, so it admits everybody");
    }

    /** Starts an edge and a console, and returns the URL of the console. */
    private URI start(Component.Kind secured) throws Exception {
        TestKafka kafka = started.add(TestKafka.shared());
        Path security =
                Files.writeString(directory.resolve("security.yaml"), """
                users: {admin: {password: '%s', roles: [admin]}}
                roles: {admin: {permissions: [read-world, read-state, administer]}}
                """.formatted(Passwords.cheapHash("secret")));
        Map<String, String> settings = Map.of(
                "kafka.bootstrap-servers", kafka.bootstrapServers(),
                "topics.prefix", kafka.prefix(),
                "topics.partitions", "1",
                "data", directory.toString(),
                "edge.id", "north",
                "mqtt.port", "0",
                "http.port", "0",
                "console.port", "0");
        Wiring wiring = Wiring.of(Settings.load(Optional.empty(), settings, Map.of()));
        try (TopicAdmin admin = new TopicAdmin(wiring.kafka(), wiring.topics())) {
            admin.create(wiring.topics().fixed());
        }
        start(Component.Kind.EDGE, settings, secured, security);
        return start(Component.Kind.CONSOLE, settings, secured, security)
                .consoleUrl()
                .orElseThrow();
    }

    private Component start(Component.Kind kind, Map<String, String> settings, Component.Kind secured, Path security)
            throws Exception {
        Map<String, String> environment =
                kind == secured ? Map.of("HEREABOUTS_SECURITY_FILE", security.toString()) : Map.of();
        return started.add(
                Component.start(kind, Settings.load(Optional.empty(), settings, environment), System.err::println));
    }
}
