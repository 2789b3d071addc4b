package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.system.OneStationFeed;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.HaProxy;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the services of docker-compose.yml without Docker. Each service has the command and the environment of that
 * file, except for addresses and Kafka topic names. The edge is a process behind HAProxy, and the world is in PostGIS.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ComposeIT {

    private static final Path ROOT = Path.of("../..").toAbsolutePath();
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String OLD_EDGE_ID = "edge-of-version-1";
    private static final Pattern VARIABLE = Pattern.compile("\\$\\$|\\$\\{(\\w+):-(.*?)}");

    private final Started started = new Started();
    private final int httpPort = Ports.free();
    private final Map<String, String> addresses = new HashMap<>();
    private JsonNode services;
    private HistoryDashboard dashboard;
    private Path directory;
    private Path volume;
    private Path idFile;
    private int mqttPort;
    private int websocketPort;

    @BeforeAll
    void up(@TempDir Path temporary) throws Exception {
        directory = temporary.toRealPath();
        volume = directory.resolve("volume");
        idFile = Files.writeString(
                Files.createDirectories(volume.resolve("1/hereabouts")).resolve("edge-id"), OLD_EDGE_ID);
        services = ComposeFilesTest.services(ComposeFilesTest.BASE);
        TestKafka kafka = started.add(TestKafka.shared());
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        dashboard = started.add(new HistoryDashboard(database));
        dashboard.createRole();
        addresses.put("kafka.bootstrap-servers", kafka.bootstrapServers());
        addresses.put("topics.prefix", kafka.prefix());
        addresses.put("world.postgis.url", database.url());
        addresses.put("world.postgis.user", database.user());
        addresses.put("world.postgis.password", database.password());
        addresses.put("http.port", "0");
        addresses.put("mqtt.host", "127.0.0.1");
        cli(command("topics").split(" ", -1));

        int tcp = Ports.free();
        int websocket = Ports.free();
        ChildProcess edge = started.add(
                edge("first", Map.of("mqtt.port", tcp, "mqtt.websocket.port", websocket, "http.port", httpPort)));
        cli("world", "generate");
        Map<String, String> settings = new HashMap<>(addresses);
        settings.put("data", directory.resolve("data").toString());
        // A pause of the busy machine must not cause a failover.
        settings.put("kafka.settings.consumer.session.timeout.ms", "10000");
        for (String service : List.of("resolver", "router", "tracker")) {
            started.add(Component.start(
                    Component.Kind.valueOf(command(service).toUpperCase(Locale.ROOT)),
                    Settings.load(Optional.empty(), settings, environment(service)),
                    System.err::println));
        }
        awaitOutput(edge, "edge ready");
        mqttPort = haproxy(tcp);
        websocketPort = haproxy(websocket);
    }

    @AfterAll
    void down() {
        started.close();
    }

    /** The browser asks for the path {@code /}, as MQTT.js does by default. SecureComposeIT asks for {@code /mqtt}. */
    @Test
    void shouldServeTcpAndWebSocketAndStoreOnlyTheEdgeId() throws IOException {
        assertThat(environment("edge")).containsEntry("HEREABOUTS_MQTT_HOST", "0.0.0.0");
        try (MqttTestClient device = MqttTestClient.connected(mqttPort, "device");
                MqttTestClient browser = MqttTestClient.builder(websocketPort, "browser")
                        .configure(client -> client.webSocketWithDefaultConfig())
                        .build()
                        .startSession(60)) {
            browser.subscribe("lamp", MqttQos.AT_LEAST_ONCE);
            device.blocking()
                    .publish(MqttPackets.message("lamp", MqttQos.AT_LEAST_ONCE, "on")
                            .extend()
                            .retain(true)
                            .build());

            await().atMost(TIMEOUT).until(() -> browser.payloads().contains("on"));
        }
        try (Stream<Path> files = Files.walk(volume)) {
            assertThat(files.filter(Files::isRegularFile)
                            .filter(file -> !file.toString().endsWith(".lock")))
                    .containsExactly(idFile);
        }
    }

    @Test
    void shouldServeTheHttpApiUnderTheNameOfItsService() throws Exception {
        int port = Ports.free();
        Map<String, String> settings = new HashMap<>(addresses);
        settings.putAll(Map.of("console.host", "127.0.0.1", "console.port", String.valueOf(port)));
        settings.put("data", directory.resolve("console").toString());
        started.add(Component.start(
                Component.Kind.CONSOLE,
                Settings.load(Optional.empty(), settings, environment("console")),
                System.err::println));

        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.getOutputStream()
                    .write("GET /ogc HTTP/1.0\r\nHost: console:8080\r\n\r\n".getBytes(StandardCharsets.UTF_8));
            assertThat(socket.getInputStream())
                    .asString(StandardCharsets.UTF_8)
                    .contains("http://console:8080/ogc/collections");
        }
    }

    @Test
    void shouldPollAFeedWhoseKeysAreOnlyInTheEnvironment() throws Exception {
        Path feeds = Files.createDirectory(directory.resolve("feeds"));
        Files.writeString(feeds.resolve("headers.txt"), "X-Key: ${FEED_KEY}");
        try (OneStationFeed feed = new OneStationFeed();
                MqttTestClient subscriber = MqttTestClient.connected(mqttPort, "bikes")) {
            subscriber.subscribe("readings/station/7", MqttQos.AT_LEAST_ONCE);
            Map<String, String> variables = Map.of(
                    "FEED_URL",
                    feed.url(OneStationFeed.KEY),
                    "FEED_KEY",
                    OneStationFeed.KEY,
                    "FEED_OPTIONS",
                    "--header-file=headers.txt");

            try (ChildProcess source = start("feed", variables, feeds)) {
                awaitOutput(source, "listed 1");
                await().atMost(TIMEOUT)
                        .until(() -> subscriber.payloads().toString().contains("\"bikes\":4"));
                assertThat(interpolate(command("feed"), variables) + source.output())
                        .doesNotContain(OneStationFeed.KEY);
            }
        }
        assertThat(feeds.toFile().list()).as("the read-only directory").containsExactly("headers.txt");
    }

    @Test
    void shouldRunASinkAndAKafkaSourceWithTheFilesOfTheirDirectory() throws Exception {
        Path files = Files.createDirectory(directory.resolve("connect"));
        String topic = "user." + addresses.get("topics.prefix") + "copies";
        Files.writeString(files.resolve("mapping.yaml"), "{entity: van/1, to: copies/in}");
        Files.writeString(
                files.resolve("company.properties"),
                "group.id=" + topic + "\nbootstrap.servers=" + addresses.get("kafka.bootstrap-servers"));
        String common = " --create --cluster=company.properties";
        Map<String, String> variables = Map.of(
                "SINK_OPTIONS",
                "--id=copies --topic=copies/out --host=127.0.0.1 --port=" + mqttPort + " --to=" + topic + common,
                "KAFKA_SOURCE_OPTIONS",
                "--mapping=mapping.yaml --from=" + topic + common);
        try (ChildProcess sink = start("sink", variables, files);
                ChildProcess source = start("kafka-source", variables, files);
                MqttTestClient client = MqttTestClient.connected(mqttPort, "copies")) {
            client.subscribe("copies/in", MqttQos.AT_LEAST_ONCE);
            sink.awaitReady();
            source.awaitReady();

            client.publish("copies/out", MqttQos.AT_LEAST_ONCE, "{}");

            await().atMost(TIMEOUT).until(() -> client.payloads().contains("{}"));
        }
    }

    private ChildProcess start(String service, Map<String, String> variables, Path workingDirectory) {
        List<String> command = List.of(interpolate(command(service), variables).split(" ", -1));
        return Launcher.command(
                        command.get(0), command.subList(1, command.size()).toArray())
                .heap(256)
                .environment(environment(service, variables))
                .workingDirectory(workingDirectory)
                .arguments(options(addresses).toArray())
                .start();
    }

    @Test
    void shouldKeepTheEdgeIdOfAnExistingVolume() {
        assertThat(cli("edges", "list")).contains(OLD_EDGE_ID);
    }

    @Test
    void shouldGiveANewContainerAFreeDirectoryAndARestartedOneItsPreviousDirectory() throws Exception {
        String second = shellPrefix("second");
        String third = shellPrefix("third");
        String print = "printenv HEREABOUTS_DATA";

        // The third container starts while the second holds its lock, and restarts after the second has exited.
        String output = ShellCommand.run(
                second + "bash -c '" + print + "; " + third + print + "; true'; " + third + print, volume, Map.of());

        assertThat(output.lines())
                .containsExactly(volume + "/2/hereabouts", volume + "/3/hereabouts", volume + "/3/hereabouts");
    }

    @Test
    void shouldPassTheHealthCheckAndDoctorAndServeMetrics() throws Exception {
        await().atMost(TIMEOUT).until(() -> new Http(httpPort).status("/health/ready") == 200);

        assertThat(cli("doctor", "-p", String.valueOf(mqttPort)))
                .containsPattern("ok +round trip")
                .containsPattern("ok +tracker");
        assertThat(new Http(httpPort).get("/metrics").body())
                .containsPattern("hereabouts_edge_delivered_total\\{.*} [1-9]");
    }

    @Test
    void shouldRunAClientExampleOnTheWorldInPostgis() throws Exception {
        Path file = Files.writeString(directory.resolve("near.json"), TownNeighborhood.DESCRIPTOR);
        String member = TownNeighborhood.member();

        Command.Result example = Command.run(List.of(
                "timeout",
                "60",
                "sh",
                ROOT + "/docs/clients/mosquitto.sh",
                String.valueOf(mqttPort),
                file.toString(),
                member));

        assertThat(example.requireSuccess()).contains("got traffic/now", "entity:" + member);
    }

    @Test
    void shouldAnswerEveryQueryOfTheHistoryDashboardAndLetGrafanaDoNothingElse() throws Exception {
        Path depots = Files.writeString(directory.resolve("depots.csv"), "id,lon,lat\n1,11.5,48.1\n");
        cli("world", "import", depots.toString(), "--category", "yard");
        Wiring.of(Settings.load(Optional.empty(), addresses, environment("tracker")))
                .applyRules("""
                        collections: {yards: {geofences: {stages: [{categories: [yard]}]}, distance: 50}}
                        history: {fleet: {topic: 'fleet/#'}}
                        """);
        try (MqttTestClient van = MqttTestClient.connected(mqttPort, "van")) {
            List<String> payloads = List.of("{\"speed\":10}", "{\"speed\":30}", "{\"speed\":\"high\"}", "7", "text");
            for (int n = 0; n < payloads.size(); n++) {
                van.publish(
                        "fleet/7",
                        MqttQos.AT_LEAST_ONCE,
                        payloads.get(n),
                        "entity",
                        "van/7",
                        "location",
                        "geo:48." + n + ",11.5",
                        "event-time",
                        "2024-05-04T10:0" + n + ":00Z");
            }
        }

        await().atMost(TIMEOUT)
                .ignoreExceptions()
                .untilAsserted(() -> assertThat(dashboard.show("2024-05-04", "van/7", "speed"))
                        .hasSize(6)
                        .containsEntry("$entity", List.of("van/7"))
                        .containsEntry("$field", List.of("speed"))
                        .containsEntry("positions", List.of("van/7|2024-05-04 10:04:00+00|11.5|48.4"))
                        .containsEntry("field", List.of("1714816800|20|10|30"))
                        .containsEntry(
                                "visits", List.of("yard/1|yards|2024-05-04 10:01:00+00|2024-05-04 10:02:00+00|60"))
                        .hasEntrySatisfying("track", fixes -> assertThat(fixes).hasSize(5)));

        // Compose runs the script at every start.
        dashboard.createRole();
        assertThat(dashboard.rows("SHOW statement_timeout")).containsExactly("30s");
        for (String sql :
                List.of("DELETE FROM history.messages", "TABLE history_data.messages", "TABLE hereabouts.entity")) {
            assertThatThrownBy(() -> dashboard.rows(sql)).hasMessageContaining("permission denied");
        }
    }

    @Test
    void shouldRebuildTheIndexesOnceWhenTheCollationHasChanged() {
        TestPostgis.Database server = TestPostgis.shared().newDatabase();
        String name = server.name() + "_icu";
        // The locale of the test server has no version, unlike that of the image.
        server.sql("CREATE DATABASE " + name + " TEMPLATE template0 LOCALE_PROVIDER icu ICU_LOCALE 'en'");
        String script = "--file=" + ROOT.resolve("deploy/docker/postgis-upgrade.sql");
        try {
            assertThat(psql(server, name, script)).isEmpty();
            server.sql("UPDATE pg_database SET datcollversion = '1.0' WHERE datname = '" + name + "'");

            assertThat(psql(server, name, script)).containsSubsequence("REINDEX", "ALTER DATABASE");
            assertThat(psql(server, name, script)).isEmpty();
        } finally {
            server.sql("DROP DATABASE " + name + " WITH (FORCE)");
        }
    }

    private static String psql(TestPostgis.Database server, String database, String option) {
        String url = "postgresql://%s@%s:%d/%s".formatted(server.user(), server.host(), server.port(), database);
        return Command.run(
                        List.of("psql", "-X", "--set=ON_ERROR_STOP=1", option, url),
                        Map.of("PGPASSWORD", server.password()))
                .requireSuccess();
    }

    @Test
    @Tag("slow")
    void shouldKeepMqttClosedAndStopOnSigtermWhileWaitingForKafka() throws Exception {
        int port = Ports.free();
        try (ChildProcess edge = edge(
                "waiting",
                Map.of(
                        "kafka.bootstrap-servers",
                        "127.0.0.1:1",
                        "kafka.start-timeout",
                        "10m",
                        "mqtt.port",
                        port,
                        "mqtt.websocket.port",
                        0))) {
            awaitOutput(edge, "Kafka at 127.0.0.1:1 does not answer");

            assertThatThrownBy(() -> MqttTestClient.connected(port, "early"))
                    .hasMessageContaining("Connection refused");
            assertThat(edge.terminate(Duration.ofSeconds(30))).isEqualTo(ChildProcess.SIGTERM_EXIT_CODE);
        }
    }

    private ChildProcess edge(String container, Map<String, ?> overrides) throws IOException {
        Map<String, Object> settings = new HashMap<>(addresses);
        settings.putAll(overrides);
        return Launcher.command(command("edge"))
                .wrapper(entrypoint(container))
                .workingDirectory(volume)
                .arguments(options(settings).toArray())
                .start();
    }

    /** Returns the edge's environment and wrapper script as a command prefix. Each container has its own /tmp. */
    private List<String> entrypoint(String container) throws IOException {
        List<String> words =
                new ArrayList<>(List.of("env", "TMPDIR=" + Files.createDirectories(directory.resolve(container))));
        environment("edge").forEach((name, value) -> words.add(name + "=" + value));
        words.add(services.at("/edge/entrypoint/0").asText().replace("/opt/hereabouts", ROOT + "/deploy/docker"));
        return words;
    }

    private String shellPrefix(String container) throws IOException {
        return "\"" + String.join("\" \"", entrypoint(container)) + "\" ";
    }

    /** Replaces each variable by its value or its default, and {@code $$} by {@code $}, as Compose does. */
    private static String interpolate(String text, Map<String, String> variables) {
        return VARIABLE.matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(
                        found.group(1) == null ? "$" : variables.getOrDefault(found.group(1), found.group(2))));
    }

    private String command(String service) {
        return services.path(service).path("command").asText();
    }

    /** Returns a service's environment with two partitions, and the defaults of Compose's other variables. */
    private Map<String, String> environment(String service) {
        return environment(service, Map.of());
    }

    private Map<String, String> environment(String service, Map<String, String> given) {
        Map<String, String> variables = new HashMap<>(given);
        variables.put("HEREABOUTS_PARTITIONS", "2");
        return services.path(service)
                .path("environment")
                .propertyStream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey,
                        variable -> interpolate(variable.getValue().asText(), variables)));
    }

    private String cli(String... arguments) {
        Map<String, String> settings = new HashMap<>(addresses);
        settings.putAll(Map.of("world.kind", "postgis", "topics.partitions", "2"));
        CommandResult result = CommandResult.of(arguments, options(settings).toArray(String[]::new));
        assertThat(result.code()).as("%s", result).isZero();
        return result.out();
    }

    private int haproxy(int backend) throws InterruptedException {
        return started.add(HaProxy.start(HaProxy.Header.PROXY_V2, List.of(HaProxy.Backend.unchecked(backend))))
                .port();
    }

    private static Stream<String> options(Map<String, ?> settings) {
        return settings.entrySet().stream().map(setting -> "--set=" + setting.getKey() + "=" + setting.getValue());
    }

    private static void awaitOutput(ChildProcess process, String text) {
        await().atMost(TIMEOUT).until(() -> process.output().contains(text) || !process.isAlive());
        assertThat(process.output()).contains(text);
    }
}
