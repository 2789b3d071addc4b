package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Runs the first example in the help of every command, as a script would: through the launcher, and without a terminal.
 * Only the host names in an example are replaced. The ports come from the environment.
 */
@Tag("slow")
class HelpExamplesIT {

    private static final Path EXAMPLES = Path.of("../../docs/examples");
    private static final String RULES = """
            publish: [{topic: 'gps/{id}', entity: 'van/{id}', location: {lon: payload.lon, lat: payload.lat}}]
            history: {vans: {topic: 'gps/#'}}
            collections: {depots: {geofences: {stages: [{categories: [depot]}]}, distance: 100}}
            alarms: {speeding: {topic: 'gps/#', raise: payload.speed > 50}}
            """;

    private final Started started = new Started();
    private final int kafkaPort = Ports.free();
    private final int mqttPort = Ports.free();
    private final int consolePort = Ports.free();
    private final Map<String, String> environment = new HashMap<>();
    private final Map<String, String> hosts =
            new HashMap<>(Map.of("kafka-1:9092", "127.0.0.1:" + kafkaPort, "edge-1:1883", "127.0.0.1:" + mqttPort));
    private final Set<String> executed = new HashSet<>();
    private final CommandLine commands = Hereabouts.commandLine();

    @TempDir
    Path home;

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    void shouldRunTheFirstExampleOfEveryCommand() throws Exception {
        writeFiles();
        environment.putAll(Map.of(
                "HOME",
                home.toString(),
                "PATH",
                Launcher.home().resolve("bin") + ":" + System.getenv("PATH"),
                "HEREABOUTS_JAVA_OPTS",
                Launcher.JAVA_OPTIONS,
                "HEREABOUTS_MQTT_PORT",
                "0",
                "HEREABOUTS_CONSOLE_PORT",
                "0"));
        environment.put("HEREABOUTS_KAFKA_PORT", String.valueOf(kafkaPort));
        runWithoutAServer();

        environment.putAll(Map.of(
                "HEREABOUTS_MQTT_PORT", String.valueOf(mqttPort),
                "HEREABOUTS_CONSOLE_PORT", String.valueOf(consolePort),
                "HEREABOUTS_HTTP_PORT", "0"));
        start("up", "console: ");
        changeTheWorldAndTheRules();
        publishAndQuery();
        administerClients();
        run("backup", "saved ");
        run("restore", "restored ");
        runSeparateProcesses();

        assertThat(executed)
                .as("a new command needs a line in this test")
                .containsAll(withSubcommands(commands)
                        .map(HelpExamplesIT::firstExample)
                        .toList());
    }

    private void runWithoutAServer() throws Exception {
        run("help", "Usage: hereabouts sub");
        run("completion");
        assertThat(home.resolve(".hereabouts-completion")).content().contains("complete ");
        run("password", "$argon2id$");
        run("overlay certificates", "bus-9");
        run("devices try", "van/7");
        run("world import", "would be imported");
        run("world validate", "0 bad");
        try (ShellCommand perf = type("perf")) {
            assertThat(perf.awaitExit()).isEqualTo(Hereabouts.USAGE);
            assertThat(perf.output()).contains("perf needs a checkout");
        }
        start("demo", "console: ").terminate();
        Files.createDirectories(home.resolve("data/kafka"));
        run("repair", "no record is damaged");
    }

    private void changeTheWorldAndTheRules() throws Exception {
        run("world generate", "entities");
        run("world", "building/yes");
        run("world list", "detector");
        run("world stats", "detector");
        run("world export", "entities exported");
        Path parking = Files.writeString(home.resolve("parking.csv"), "id,lon,lat\n7,13.4,52.5\n8,13.5,52.5\n");
        CommandResult imported = CommandResult.of(
                new String[] {"world", "import", parking.toString(), "--kafka=127.0.0.1:" + kafkaPort});
        assertThat(imported.code()).as(imported.err()).isZero();
        run("world delete", "2 entities deleted");
        run("resolve", "detector/1");
        run("rules check", "the rules are valid");
        run("rules apply", "stored version 1");
        run("rules versions", "VERSION");
        run("rules get");
        assertThat(home.resolve("rules.yaml")).content().contains("speeding");
    }

    private void publishAndQuery() throws Exception {
        ShellCommand subscriber = start("sub", "subscribed as");
        ShellCommand sink = start("sink", "sink ready");
        run("pub");
        awaitOutput(subscriber, "traffic/now");
        subscriber.terminate();
        sink.terminate();
        hosts.put("https://example.org", serveFeed());
        start("source", "listed ").terminate();
        run("replay", "guessed this --mapping");
        driveAVan();

        run("state", "13.4,52.5");
        run("history", "1 fix");
        run("history track", "<trkpt ");
        run("history messages", "0 messages");
        run("history days", "0 days");
        run("history visits", "0 visits");
        run("history entities", "van/7");
        run("history series", "1 step");
        run("history events", "raised");
        run("history replays", "readings-");
        run("history erase", "would erase the history of 1 entity (van/7)");
        run("history undo", "undid replay readings-5f3a9c01");
    }

    /** Sends fixes of today, and one of the day that an example names. */
    private void driveAVan() {
        try (MqttTestClient van = MqttTestClient.connected(mqttPort, "van")) {
            String fix = "{\"lon\": 13.4, \"lat\": 52.5, \"speed\": 61}";
            van.publish(
                    "gps/7",
                    AT_LEAST_ONCE,
                    fix,
                    "event-time",
                    "2024-03-04T12:00:00Z",
                    "replayed",
                    "true",
                    "replay-id",
                    "readings-5f3a9c01");
            van.publish("gps/7", AT_LEAST_ONCE, fix);
        }
        Http console = new Http(consolePort);
        await().untilAsserted(() -> {
            assertThat(console.get("/api/state/van/7").body()).contains("speed");
            assertThat(console.get("/api/history/track/van/7").body()).contains("52.5");
            assertThat(console.get("/api/events?entity=van/7").body()).contains("raised");
        });
    }

    /** Returns the address of a server that answers each request with a feed of shared bikes. */
    private String serveFeed() throws IOException {
        byte[] feed = Files.readAllBytes(EXAMPLES.resolve("bikes/station_status.1.json"));
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, feed.length);
                exchange.getResponseBody().write(feed);
            }
        });
        server.start();
        started.add((AutoCloseable) () -> server.stop(0));
        return "http://127.0.0.1:" + server.getAddress().getPort();
    }

    private void administerClients() throws Exception {
        started.add(MqttTestClient.connected(mqttPort, "display-7"));
        MqttTestClient display = started.add(MqttTestClient.connected(mqttPort, "display"));
        display.subscribe("parking/#", AT_LEAST_ONCE);
        display.blocking()
                .publish(MqttPackets.message("gps/van7", AT_LEAST_ONCE, "{\"lon\": 13.5, \"lat\": 52.6}")
                        .extend()
                        .retain(true)
                        .build());
        run("explain", "Yes: the client would get");
        run("clients list", "display-7");
        run("clients show", "display-7");
        run("clients disconnect", "display-7");
        run("clients prune", "would delete 0 sessions");
        run("retained", "gps/van7");
        run("retained list", "gps/van7");
        run("retained clear", "cleared 1 retained");
        run("edges", "ready");
        run("doctor", "accepts clients");
    }

    /** Runs a second system on the Kafka of {@code up}. */
    private void runSeparateProcesses() throws Exception {
        environment.putAll(Map.of(
                "HEREABOUTS_TOPICS_PREFIX", "cluster.",
                "HEREABOUTS_DATA", "cluster",
                "HEREABOUTS_MQTT_PORT", String.valueOf(Ports.free()),
                "HEREABOUTS_CONSOLE_PORT", "0"));
        // A pause of the busy machine must not cause a failover.
        environment.put("HEREABOUTS_KAFKA_SETTINGS_CONSUMER_SESSION_TIMEOUT_MS", "10000");
        hosts.put("edge-1:1883", "127.0.0.1:" + environment.get("HEREABOUTS_MQTT_PORT"));
        run("topics plan", "#!/bin/sh");
        run("topics init", "created cluster.publications");
        run("topics", "all Kafka topics are correct");
        run("topics check", "all Kafka topics are correct");
        start("resolver", "resolver ready");
        start("router", "router ready");
        start("edge", "edge ready");
        start("tracker", "tracker ready");
        start("console", "console ready");
        run("edges list", "edge-1");
        run("topics expand", "48 partitions");
    }

    /** Creates the files that the examples name. */
    private void writeFiles() throws IOException {
        Files.copy(EXAMPLES.resolve("city/exampleton.osm.pbf"), home.resolve("berlin.osm.pbf"));
        Files.copy(EXAMPLES.resolve("city/sensors.csv"), home.resolve("sensors.csv"));
        Files.copy(EXAMPLES.resolve("bikes/districts.geojson"), home.resolve("districts.geojson"));
        Files.writeString(home.resolve("readings.csv"), "id,time,speed\nM62,2024-03-04T09:00:00Z,57\n");
        Files.writeString(home.resolve("near.json"), "{\"stages\": [{\"categories\": [\"detector\"]}]}");
        Files.writeString(home.resolve("rules.yaml"), RULES);
        Files.writeString(home.resolve("hereabouts.properties"), "kafka.bootstrap-servers=127.0.0.1:" + kafkaPort);
    }

    /** Runs the example of a command, such as {@code world list}, which must succeed and print these texts. */
    private void run(String command, String... expected) throws Exception {
        try (ShellCommand example = type(command)) {
            assertThat(example.awaitExit()).as("%s", example).isZero();
            assertThat(expected)
                    .allSatisfy(text ->
                            assertThat(example.output()).as(example.line()).contains(text));
        }
    }

    /** Starts the example of a command that keeps running, and waits until it has printed this text. */
    private ShellCommand start(String command, String expected) throws IOException {
        ShellCommand example = started.add(type(command));
        awaitOutput(example, expected);
        return example;
    }

    private static void awaitOutput(ShellCommand command, String expected) {
        await().until(() -> !command.isAlive() || command.output().contains(expected));
        assertThat(command.isAlive()).as("%s", command).isTrue();
    }

    private ShellCommand type(String name) throws IOException {
        CommandLine command = commands;
        for (String word : name.split(" ", -1)) {
            command = Objects.requireNonNull(command.getSubcommands().get(word), name);
        }
        String line = firstExample(command);
        executed.add(line);
        for (Map.Entry<String, String> host : hosts.entrySet()) {
            line = line.replace(host.getKey(), host.getValue());
        }
        // Only the command password reads its standard input.
        return new ShellCommand(line + " <<< secret", home, environment);
    }

    private static String firstExample(CommandLine command) {
        return command.getUsageMessage(CommandLine.Help.Ansi.OFF)
                .lines()
                .dropWhile(line -> !line.equals("Examples:"))
                .skip(1)
                .map(String::strip)
                .filter(line -> !line.startsWith("#"))
                .findFirst()
                .orElseThrow();
    }

    private static Stream<CommandLine> withSubcommands(CommandLine command) {
        return Stream.concat(
                Stream.of(command),
                command.getSubcommands().values().stream().flatMap(HelpExamplesIT::withSubcommands));
    }
}
