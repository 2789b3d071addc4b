package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A copy of the checkout with the umask 027, in which a test runs {@code docker compose} on free ports. Its
 * {@code ./hereabouts} calls the service {@code cli}.
 */
final class DockerCheckout {

    static final Duration TIMEOUT = Duration.ofMinutes(5);

    /** A function, because the image is built from the real script. It drops Compose's own progress lines. */
    private static final String CLI = """
            ./hereabouts() {
                { docker compose run --rm -T cli "$@" 2>&1 >&3 | sed -uE '/^ *(Creating|Container) /d' >&2; } 3>&1
            }
            """;

    final Path directory;
    final int mqttPort = Ports.free();
    final int websocketPort = Ports.free();
    final int consolePort = Ports.free();
    final Map<String, String> environment = new HashMap<>();

    DockerCheckout(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        ShellCommand.run("""
                tar -c --exclude target --exclude node_modules --exclude .git --exclude ./data --exclude ./.env \\
                    --exclude ./security --exclude ./tls --exclude ./docker-compose.override.yml . \\
                    | (umask 027 && tar -x --no-same-permissions -C "$COPY")
                """, Path.of("../.."), Map.of("COPY", directory.toString()));
        // A new file outside of target would make Docker build the image again.
        Path target = Files.createDirectory(directory.resolve("target"));
        environment.put(
                "BASH_ENV", Files.writeString(target.resolve("cli.sh"), CLI).toString());
        environment.put("COMPOSE_PROJECT_NAME", "hereabouts-test-" + mqttPort);
        environment.put("FILES", ".");
        environment.put("BIND_ADDRESS", "127.0.0.1");
        environment.put("UNAUTHENTICATED_MQTT_ADDRESS", "127.0.0.1");
        environment.put("MQTT_PORT", String.valueOf(mqttPort));
        environment.put("WEBSOCKET_PORT", String.valueOf(websocketPort));
        environment.put("CONSOLE_PORT", String.valueOf(consolePort));
        environment.put("KAFKA_PORT", String.valueOf(Ports.free()));
        environment.put("HEREABOUTS_JAVA_OPTS", "-Xmx1g -XX:TieredStopAtLevel=1");
    }

    /** Runs a script that must succeed, and returns its standard output. */
    String run(String script) throws IOException, InterruptedException {
        System.out.println(LocalTime.now(ZoneOffset.UTC) + " $ " + script);
        try (ShellCommand command = new ShellCommand("umask 027; set -e\n" + script, directory, environment)) {
            assertThat(command.awaitExit()).as("%s", command).isZero();
            return command.standardOutput().strip();
        }
    }

    String read(String file) throws IOException {
        return Files.readString(directory.resolve(file));
    }

    /** Waits until all running containers that have a health check are healthy. */
    void awaitHealthy() {
        String states = "docker compose ps -q | xargs docker inspect"
                + " -f '{{if and .State.Running .State.Health}}{{.State.Health.Status}}{{end}}' | sort -u";
        await("healthy containers")
                .pollInSameThread()
                .pollInterval(Duration.ofSeconds(2))
                .atMost(TIMEOUT)
                .until(() -> run(states).lines().toList().equals(List.of("healthy")));
    }

    /** Prints the ends of the logs, and removes the containers and the volumes. */
    void down() throws IOException, InterruptedException {
        System.out.println(run("docker compose logs --no-color --tail=50 || true"));
        run("docker compose down -v -t 1 --remove-orphans");
    }
}
