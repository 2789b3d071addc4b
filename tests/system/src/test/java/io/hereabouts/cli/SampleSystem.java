package io.hereabouts.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.system.FeedServer;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.core.ThrowingRunnable;

/**
 * An installation of Hereabouts that works on the files of a {@link Sample}, on free ports, and the clients and
 * commands with which a user reaches it. Not thread-safe.
 */
final class SampleSystem {

    static final String SETTINGS = "hereabouts.properties";
    static final long SESSION_SECONDS = Duration.ofDays(7).toSeconds();
    static final ObjectMapper JSON = new ObjectMapper();

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Path directory;
    private final boolean isSecured;
    private final Map<String, String> environment = new HashMap<>();
    private final int mqttPort = Ports.free();
    private final int consolePort = Ports.free();
    private final int fieldPort = Ports.free();

    /**
     * Adds the ports and a new, empty database to the settings. In a properties file, the last value of a key counts.
     *
     * @param installation the directory with {@code bin/hereabouts}
     * @param directory the working directory, which has the file {@link #SETTINGS}
     * @param variables further environment variables for all commands
     */
    SampleSystem(Sample sample, Path installation, Path directory, Map<String, String> variables) throws IOException {
        this.directory = directory;
        this.isSecured = sample.withPostgis();
        environment.put("PATH", installation.resolve("bin") + ":" + directory + ":" + System.getenv("PATH"));
        environment.put("HEREABOUTS_JAVA_OPTS", Launcher.JAVA_OPTIONS);
        environment.put("FEED_KEY", FeedServer.KEY);
        environment.putAll(variables);
        String addresses = "kafka.port=%d\nmqtt.port=%d\nconsole.port=%d\nhttp.port=0\n";
        Files.writeString(
                directory.resolve(SETTINGS), addresses.formatted(Ports.free(), mqttPort, consolePort), APPEND);
        if (sample.withPostgis()) {
            TestPostgis.Database database = TestPostgis.shared().newDatabase();
            environment.put("HEREABOUTS_WORLD_POSTGIS_URL", database.url());
            environment.put("HEREABOUTS_WORLD_POSTGIS_USER", database.user());
            environment.put("HEREABOUTS_WORLD_POSTGIS_PASSWORD", database.password());
            environment.put("PGHOST", database.host());
            environment.put("PGPORT", String.valueOf(database.port()));
            environment.put("PGDATABASE", database.name());
            environment.put("PGUSER", database.user());
            environment.put("PGPASSWORD", database.password());
            environment.put("HEREABOUTS_MQTT_USERNAME", "ann");
            environment.put("HEREABOUTS_MQTT_PASSWORD", "secret");
        }
    }

    Map<String, String> environment() {
        return Map.copyOf(environment);
    }

    /** Runs a command line, asserts exit code 0, and returns the output. */
    String run(String line) throws IOException, InterruptedException {
        return ShellCommand.run(line, directory, environment);
    }

    /** Starts {@code hereabouts} with these arguments, and returns when it has printed the text. */
    ShellCommand start(String arguments, String whenReady) throws IOException {
        return start(arguments, whenReady, environment);
    }

    private ShellCommand start(String arguments, String whenReady, Map<String, String> variables) throws IOException {
        var server = new ShellCommand("hereabouts " + arguments, directory, variables);
        try {
            eventually(() -> assertThat(!server.isAlive() || server.output().contains(whenReady))
                    .as("%s", server)
                    .isTrue());
            assertThat(server.isAlive()).as("%s", server).isTrue();
            return server;
        } catch (RuntimeException | AssertionError e) {
            server.close();
            throw e;
        }
    }

    /** Starts a field edge on the directory {@code bus}, whose uplink is the edge of this system. */
    ShellCommand startFieldEdge() throws IOException {
        Map<String, String> variables = new HashMap<>(environment);
        variables.keySet().removeIf(name -> name.matches("HEREABOUTS_(WORLD|MQTT)_.*"));
        String login = isSecured ? " --set field.username=ann --set field.password=secret" : "";
        return start(
                "edge --set edge.mode=field --set data=bus --set http.port=0 --set mqtt.port=" + fieldPort
                        + " --set field.uplink=mqtt://127.0.0.1:" + mqttPort + login,
                "edge ready",
                variables);
    }

    static void stop(ShellCommand server) throws InterruptedException {
        assertThat(server.terminate()).as("%s", server).isIn(0, ChildProcess.SIGTERM_EXIT_CODE);
    }

    /** Lets a source poll a feed that lists these garages with their free spaces, and returns the source's output. */
    String pollGarages(Map<String, Integer> free) throws Exception {
        List<Map<String, Object>> garages = free.entrySet().stream()
                .map(each ->
                        Map.<String, Object>of("id", each.getKey(), "lon", 13.1, "lat", 52.4, "free", each.getValue()))
                .toList();
        Files.writeString(directory.resolve("key.txt"), "X-Key: " + FeedServer.KEY + "\n");
        String arguments = " --id parking --header-file key.txt --mapping parking.yaml --config " + SETTINGS;
        try (FeedServer feed = new FeedServer()) {
            feed.serve(JSON.writeValueAsBytes(Map.of("garages", garages)));
            try (ShellCommand source = start("source '" + feed.url() + "'" + arguments, "source ready")) {
                stop(source);
                return source.output();
            }
        }
    }

    /** Returns a client of the edge that has not connected yet. */
    MqttTestClient client(String id) {
        var builder = MqttTestClient.builder(mqttPort, id);
        return (isSecured ? builder.credentials("ann", "secret") : builder).build();
    }

    /** Returns a client of the field edge that has not connected yet. */
    MqttTestClient fieldClient(String id) {
        return MqttTestClient.create(fieldPort, id);
    }

    /** Returns the console's answer to a path and query below {@code /api/}, as a text unless it is JSON. */
    JsonNode get(String request) throws Exception {
        var builder = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + consolePort + "/api/" + request));
        if (isSecured) {
            builder.header(
                    "Authorization", "Basic " + Base64.getEncoder().encodeToString("ann:secret".getBytes(UTF_8)));
        }
        HttpResponse<String> response =
                HTTP.send(builder.timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as("%s: %s", request, response.body()).isEqualTo(200);
        boolean isJson =
                response.headers().firstValue("Content-Type").orElse("").contains("json");
        return isJson ? JSON.readTree(response.body()) : TextNode.valueOf(response.body());
    }

    void awaitAnswer(String request, String... parts) {
        eventually(() -> assertThat(get(request).toString()).as(request).contains(parts));
    }

    static void eventually(ThrowingRunnable assertion) {
        await().pollInSameThread().atMost(TIMEOUT).untilAsserted(assertion);
    }
}
