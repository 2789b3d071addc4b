package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the entry point of the image without Docker, and checks the documented {@code docker run} commands. */
class ContainerIT {

    private static final Path ROOT = Path.of("../..");
    private static final Pattern DOCKER_RUN = Pattern.compile("(?m)^docker run (.*\\\\\\n)*.*");

    private static final String CHOICE = "HEREABOUTS_SECURITY_ALLOW_UNAUTHENTICATED";

    /** A server that listens only on 127.0.0.1 does not answer at this address, as at that of a container. */
    private static final String OTHER_ADDRESS = "127.0.0.2";

    @TempDir
    private Path image;

    @AutoClose
    private final ServerSocket silentKafka;

    ContainerIT() throws IOException {
        silentKafka = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
    }

    @ParameterizedTest
    @ValueSource(strings = {"up", "demo"})
    void shouldListenOnAllAddressesAndOnThePortOfTheHealthCheck(String command) throws Exception {
        int mqtt = Ports.free();
        int console = Ports.free();
        int http = Ports.free();
        Map<String, String> environment = new HashMap<>(Map.of(
                "HEREABOUTS_JAVA_OPTS", Launcher.JAVA_OPTIONS,
                "HEREABOUTS_MQTT_PORT", String.valueOf(mqtt),
                "HEREABOUTS_CONSOLE_PORT", String.valueOf(console),
                "HEREABOUTS_HTTP_PORT", String.valueOf(http),
                "HEREABOUTS_KAFKA_PORT", "0"));
        environment.put(CHOICE, "true");
        if (command.equals("demo")) {
            // Even in a container, the demo must not use the Kafka of a real system.
            environment.put("HEREABOUTS_KAFKA_BOOTSTRAP_SERVERS", "127.0.0.1:" + silentKafka.getLocalPort());
        }
        Launcher.linkInto(installEntrypoint());

        try (ShellCommand container = new ShellCommand("./entrypoint " + command, image, environment)) {
            await().atMost(Duration.ofMinutes(2))
                    .untilAsserted(
                            () -> assertThat(container.output()).contains("console: http://127.0.0.1:" + console));
            await().atMost(Duration.ofMinutes(1)).until(() -> new Http(http).status("/health/ready") == 200);
            new Socket(OTHER_ADDRESS, mqtt).close();
            new Socket(OTHER_ADDRESS, console).close();
            container.terminate();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "up, mqtt.host",
        "demo, console.host",
        "edge, http.host",
        "edge --set edge.mode=field, http.host",
        "console --set console.host=0.0.0.0, console.host"
    })
    void shouldNotListenOnAllAddressesWithoutASecurityFileOrAChoice(String command, String setting) throws Exception {
        Launcher.linkInto(installEntrypoint());
        Map<String, String> environment = Map.of(
                "HEREABOUTS_JAVA_OPTS", Launcher.JAVA_OPTIONS,
                "HEREABOUTS_HTTP_HOST", "0.0.0.0",
                "HEREABOUTS_HTTP_PORT", "0",
                "HEREABOUTS_KAFKA_BOOTSTRAP_SERVERS", "127.0.0.1:" + silentKafka.getLocalPort(),
                "HEREABOUTS_KAFKA_START_TIMEOUT", "1s",
                "HEREABOUTS_MQTT_PORT", "0",
                "HEREABOUTS_CONSOLE_PORT", "0");
        String options = command.equals("demo") ? " --for 1s --port 0 --console-port 0" : "";

        try (ShellCommand container = new ShellCommand("./entrypoint " + command + options, image, environment)) {
            assertThat(container.awaitExit()).as("%s", container).isEqualTo(2);
            assertThat(container.output()).contains(setting + " is '0.0.0.0'", CHOICE + "=true");
        }
    }

    @Test
    void shouldKeepTheDefaultsOfOtherCommandsAndTheUsersAddresses() throws Exception {
        Path command = Files.writeString(
                installEntrypoint().resolve("hereabouts"),
                "#!/bin/sh\necho \"$* mqtt=$HEREABOUTS_MQTT_HOST console=$HEREABOUTS_CONSOLE_HOST\"\n");
        Files.setPosixFilePermissions(command, PosixFilePermissions.fromString("rwx------"));

        String output = ShellCommand.run(
                "./entrypoint edge; ./entrypoint console; HEREABOUTS_CONSOLE_HOST=127.0.0.1 ./entrypoint up --help",
                image,
                Map.of());

        assertThat(output.lines())
                .containsExactly(
                        "edge mqtt= console=", "console mqtt= console=", "up --help mqtt=0.0.0.0 console=127.0.0.1");
        assertThat(ROOT.resolve("deploy/docker/Dockerfile"))
                .content()
                .endsWith("ENTRYPOINT [\"/opt/hereabouts/entrypoint\"]\n")
                .doesNotContain("MQTT_HOST", "CONSOLE_HOST", CHOICE);
    }

    @Test
    void shouldDocumentCommandsThatPublishOnlyOnLoopbackAndKeepTheData() throws IOException {
        List<String> commands = dockerRuns("docs/guides/installation.md");

        assertThat(commands)
                .hasSize(2)
                .allSatisfy(command -> assertThat(command)
                        .contains(" -p 127.0.0.1:1883:1883 ", " -p 127.0.0.1:8080:8080 ", " -e " + CHOICE + "=true ")
                        .doesNotContainPattern(" -p (?!127\\.0\\.0\\.1:)| -P | --net"));
        assertThat(commands.get(1)).contains(" -v hereabouts-data:/var/lib/hereabouts ");
        assertThat(ROOT.resolve("deploy/docker/Dockerfile")).content().contains("\nWORKDIR /var/lib/hereabouts\n");
    }

    private static List<String> dockerRuns(String page) throws IOException {
        return DOCKER_RUN
                .matcher(Files.readString(ROOT.resolve(page)))
                .results()
                .map(MatchResult::group)
                .toList();
    }

    /** Places the entry point as in the image, and returns the directory in which it expects the launcher. */
    private Path installEntrypoint() throws IOException {
        Files.copy(
                ROOT.resolve("deploy/docker/entrypoint"),
                image.resolve("entrypoint"),
                StandardCopyOption.COPY_ATTRIBUTES);
        return Files.createDirectory(image.resolve("bin"));
    }
}
