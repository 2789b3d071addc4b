package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static com.hivemq.client.mqtt.datatypes.MqttQos.EXACTLY_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets the real version 3.0.0 store some state, runs the commands of the guide to upgrading, and checks that this
 * version continues from that state. The old version is built from the Git history, and kept in {@code target}.
 */
@Tag("slow")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class UpgradeIT {

    /** The last commit whose version is 3.0.0. */
    private static final String OLD_COMMIT = "fb13c1ccf25686f8a1c44e54c5f0803b9880978e";

    private static final Path OLD_JARS = Path.of("target", "hereabouts-3.0.0").toAbsolutePath();
    private static final Path ROOT = Path.of("../..").toAbsolutePath();
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final long SESSION_SECONDS = 3_600;
    private static final String EVENTS = "$hereabouts/events/customers/";
    private static final String AT_SITE_12 = "{\"lon\": 13.4247, \"lat\": 52.4868}";
    private static final String AT_SITE_13 = "{\"lon\": 13.4610, \"lat\": 52.4937}";

    private final int mqttPort = Ports.free();
    private final int consolePort = Ports.free();
    private final int kafkaPort = Ports.free();

    /** Whether the system has a security file, so that clients and commands must log in. */
    private boolean secured;

    @TempDir
    Path home;

    @BeforeAll
    @Timeout(value = 15, unit = TimeUnit.MINUTES)
    static void buildOldVersion(@TempDir Path sources) throws Exception {
        if (!Files.exists(OLD_JARS)) {
            ShellCommand.run(
                    """
                    set -e
                    git -c safe.directory='*' -C "$ROOT" archive "$COMMIT" | tar -x \\
                        || { echo "This test needs the Git history; run 'git fetch --unshallow'"; exit 1; }
                    mvn -B -q -Dquick package
                    rm -rf "$JARS.part"
                    mv cli/target/quick/hereabouts/lib "$JARS.part"
                    mv "$JARS.part" "$JARS"
                    """,
                    sources,
                    Map.of("ROOT", ROOT.toString(), "COMMIT", OLD_COMMIT, "JARS", OLD_JARS.toString()));
        }
    }

    @Test
    void shouldRefuseTheOldKafkaDirectoryAndKeepEverythingUnderAnOwnKafka() throws Exception {
        runOldVersion("kafka.port=" + kafkaPort);
        Map<Path, String> before = describeData();

        try (var up = new ShellCommand("hereabouts up --config hereabouts.properties", home, environment())) {
            assertThat(up.awaitExit()).as("%s", up).isOne();
            assertThat(up.output()).contains("was written by a newer Kafka", "upgrading.md");
        }
        assertThat(describeData()).isEqualTo(before);

        Files.writeString(
                home.resolve("kafka-logback.xml"),
                """
                <configuration>
                  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
                    <encoder><pattern>%msg%n</pattern></encoder>
                  </appender>
                  <logger name="kafka.server.KafkaRaftServer" level="INFO"/>
                  <root level="WARN"><appender-ref ref="out"/></root>
                </configuration>
                """);
        install("kafka-server-start.sh", OLD_JARS + "/*", "kafka.Kafka");
        follow("Keep everything under your own Kafka", this::assertStateContinues);
    }

    @Test
    void shouldCarryOverTheWorldModelTheRulesAndTheHistory() throws Exception {
        runOldVersion("kafka.port=" + kafkaPort);

        follow("Carry over the world model, the rules and the history", () -> {
            awaitAnswer("/api/entities/site/13", "Treptow warehouse");
            try (MqttTestClient device = client("device").connect()) {
                device.publish("fleet/7", AT_LEAST_ONCE, AT_SITE_13);
            }
            assertHistoryContinues();
        });
    }

    @Test
    void shouldUpgradeToSeparateProcessesWithPostgisAndASecurityFile() throws Exception {
        secured = true;
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        Path password = Files.writeString(home.resolve("password"), database.password());
        try (TestKafka kafka = TestKafka.shared()) {
            runOldVersion(
                    """
                    kafka.bootstrap-servers=%s
                    topics.prefix=%s
                    world.kind=postgis
                    world.postgis.url=%s
                    world.postgis.user=%s
                    world.postgis.password-file=%s
                    security.file=security.yaml
                    """
                            .formatted(
                                    kafka.bootstrapServers(),
                                    kafka.prefix(),
                                    database.url(),
                                    database.user(),
                                    password));
            follow("Separate processes", this::assertStateContinues);
        }
    }

    private void runOldVersion(String storageSettings) throws Exception {
        writeOldConfiguration(storageSettings);
        install("hereabouts", OLD_JARS + "/*", Hereabouts.class.getName());
        assertThat(ShellCommand.run("hereabouts --version", home, environment()))
                .contains("hereabouts 3.0.0");
        if (secured) {
            writeOldSecurityFile();
        }
        try (var old = new ShellCommand(
                "hereabouts up --config hereabouts.properties --set rules.file=rules.yaml", home, environment())) {
            await().atMost(TIMEOUT).until(() -> !old.isAlive() || old.output().contains("console: "));
            assertThat(old.isAlive()).as("%s", old).isTrue();
            createState();
            follow("Export", () -> {});
            assertThat(old.terminate()).as("%s", old).isIn(0, ChildProcess.SIGTERM_EXIT_CODE);
        }

        install("hereabouts", System.getProperty("java.class.path"), Hereabouts.class.getName());
        follow("Stop and back up", () -> {});
    }

    /** Runs the commands of a section with free ports for Kafka, and then the check while their servers still run. */
    private void follow(String heading, Runnable check) throws Exception {
        String steps = section(heading).replace(":9092", ":" + kafkaPort).replace(":9093", ":" + Ports.free());
        Files.writeString(home.resolve("steps.md"), steps + "## End");
        try (Walkthrough reader = new Walkthrough(home, "steps.md", environment())) {
            reader.followUntil("## End");
            check.run();
        }
    }

    /** Returns the permissions, the modification time and a checksum of everything in the data directory. */
    private Map<Path, String> describeData() throws IOException {
        Map<Path, String> described = new TreeMap<>();
        try (Stream<Path> files = Files.walk(home.resolve("data"))) {
            for (Path file : files.toList()) {
                int checksum = Files.isDirectory(file) ? 0 : Arrays.hashCode(Files.readAllBytes(file));
                described.put(
                        file,
                        PosixFilePermissions.toString(Files.getPosixFilePermissions(file)) + " "
                                + Files.getLastModifiedTime(file) + " " + checksum);
            }
        }
        return described;
    }

    private void writeOldConfiguration(String storageSettings) throws IOException {
        Files.writeString(
                home.resolve("hereabouts.properties"),
                """
                topics.partitions=2
                http.port=0
                mqtt.port=%s
                console.port=%s
                %s
                """
                        .formatted(mqttPort, consolePort, storageSettings));
        Files.writeString(
                home.resolve("rules.yaml"),
                """
                publish: [{topic: 'fleet/{id}', entity: 'van/{id}', location: {lon: /lon, lat: /lat}}]
                collections: {customers: {topic: 'fleet/#', geofences: {stages: [{categories: [site]}]}, distance: 50}}
                history: {fleet: {topic: 'fleet/#'}}
                """);
    }

    private void writeOldSecurityFile() throws Exception {
        ShellCommand.run(
                """
                cat >security.yaml <<END
                users:
                  ann: {password: '$(echo secret | hereabouts password)', roles: [operator, reader]}
                anonymous: {roles: [reader]}
                roles:
                  reader: {permissions: [read-world, read-state, read-history]}
                  operator:
                    publish: [{topics: '#', about: anything}]
                    subscribe: [{topics: ['#', '\\$hereabouts/events/#']}]
                    permissions: [administer]
                END
                """,
                home,
                environment());
    }

    private MqttTestClient client(String id) {
        var builder = MqttTestClient.builder(mqttPort, id);
        return (secured ? builder.credentials("ann", "secret") : builder).build();
    }

    /** Leaves a van inside site 12, its visit, a retained message, and two offline sessions with queued messages. */
    private void createState() throws Exception {
        Files.copy(ROOT.resolve("docs/examples/sites.csv"), home.resolve("sites.csv"));
        ShellCommand.run(
                "hereabouts world import sites.csv --category site --config hereabouts.properties",
                home,
                environment());
        try (MqttTestClient office = client("office").startSession(SESSION_SECONDS);
                MqttTestClient dispatcher = client("dispatcher").startSession(SESSION_SECONDS);
                MqttTestClient device = client("device").connect()) {
            office.subscribe(
                    "doors/#",
                    EXACTLY_ONCE,
                    "neighborhood",
                    "{\"stages\": [{\"categories\": [\"site\"], \"filter\": \"properties.tier == 'gold'\"}]}");
            office.disconnect();
            dispatcher.subscribe(EVENTS + "#", AT_LEAST_ONCE);
            dispatcher.disconnect();

            device.publish("doors/12", EXACTLY_ONCE, "first", "entity", "site/12");
            device.publish("doors/12", EXACTLY_ONCE, "second", "entity", "site/12");
            device.blocking()
                    .publish(MqttPackets.message("notice", AT_LEAST_ONCE, "kept")
                            .extend()
                            .retain(true)
                            .build());
            device.subscribe(EVENTS + "#", AT_LEAST_ONCE);
            // The fix is repeated, because the tracker may not have the imported sites yet.
            await().atMost(TIMEOUT).until(() -> {
                device.publish("fleet/7", AT_LEAST_ONCE, AT_SITE_12);
                return !device.received().isEmpty();
            });
        }
        awaitAnswer("/api/history/visits?entity=van/7", "site/12");
        awaitAnswer("/api/history/track/van/7", "52.4868");
    }

    private void assertStateContinues() {
        awaitAnswer("/api/entities/site/13", "Treptow warehouse");
        awaitAnswer("/api/state?prefix=van", "van/7", "site/12");
        try (MqttTestClient office = client("office");
                MqttTestClient dispatcher = client("dispatcher");
                MqttTestClient device = client("device").connect()) {
            assertThat(office.resumeSession(SESSION_SECONDS)).isTrue();
            assertThat(dispatcher.resumeSession(SESSION_SECONDS)).isTrue();

            device.subscribe("notice", AT_LEAST_ONCE);
            device.publish("doors/13", EXACTLY_ONCE, "outside the neighborhood", "entity", "site/13");
            device.publish("doors/12", EXACTLY_ONCE, "third", "entity", "site/12");
            device.publish("fleet/7", AT_LEAST_ONCE, AT_SITE_12);
            device.publish("fleet/7", AT_LEAST_ONCE, AT_SITE_13);

            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(device.payloads()).containsExactly("kept");
                assertThat(office.payloads()).containsExactly("first", "second", "third");
                assertThat(List.copyOf(dispatcher.received()))
                        .extracting(event -> event.getTopic().toString())
                        .containsExactly(EVENTS + "enter/site/12", EVENTS + "exit/site/12", EVENTS + "enter/site/13");
            });
        }
        assertHistoryContinues();
    }

    private void assertHistoryContinues() {
        awaitAnswer("/api/history/visits?entity=van/7", "site/12", "site/13");
        awaitAnswer("/api/history/track/van/7", "52.4868", "52.4937");
    }

    private void awaitAnswer(String request, String... parts) {
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(new Http(consolePort).get(request).body()).contains(parts));
    }

    /** Puts a command on the path. The first word of its name selects the configuration of Logback. */
    private void install(String command, String classPath, String mainClass) throws IOException {
        Path script = Files.writeString(
                home.resolve(command),
                """
                #!/bin/sh
                exec "$JAVA_HOME/bin/java" -Xmx1g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m \\
                    -Dlogback.configurationFile=%s-logback.xml -cp '%s' %s "$@"
                """
                        .formatted(command.replaceFirst("-.*", ""), classPath, mainClass));
        assertThat(script.toFile().setExecutable(true)).isTrue();
    }

    private Map<String, String> environment() {
        String path = home + ":" + System.getenv("PATH");
        return secured
                ? Map.of("PATH", path, "HEREABOUTS_MQTT_USERNAME", "ann", "HEREABOUTS_MQTT_PASSWORD", "secret")
                : Map.of("PATH", path);
    }

    private static String section(String heading) throws IOException {
        String page = Files.readString(ROOT.resolve("docs/guides/upgrading.md"));
        assertThat(page).contains("## " + heading);
        int start = page.indexOf("## " + heading);
        return page.substring(start, page.indexOf("\n##", start) + 1);
    }
}
