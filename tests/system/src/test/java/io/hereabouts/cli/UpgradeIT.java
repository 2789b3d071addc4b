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
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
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
    void shouldUpgradeOneProcessWithItsEmbeddedKafka() throws Exception {
        upgrade("One process", "kafka.port=" + Ports.free());
    }

    @Test
    void shouldUpgradeToSeparateProcessesWithPostgis() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        Path password = Files.writeString(home.resolve("password"), database.password());
        try (TestKafka kafka = TestKafka.shared()) {
            upgrade(
                    "Separate processes",
                    """
                    kafka.bootstrap-servers=%s
                    topics.prefix=%s
                    world.kind=postgis
                    world.postgis.url=%s
                    world.postgis.user=%s
                    world.postgis.password-file=%s
                    """
                            .formatted(
                                    kafka.bootstrapServers(),
                                    kafka.prefix(),
                                    database.url(),
                                    database.user(),
                                    password));
        }
    }

    private void upgrade(String section, String storageSettings) throws Exception {
        writeOldConfiguration(storageSettings);
        install(OLD_JARS + "/*");
        assertThat(ShellCommand.run("hereabouts --version", home, environment()))
                .contains("hereabouts 3.0.0");
        try (var old = new ShellCommand(
                "hereabouts up --config hereabouts.properties --set rules.file=rules.yaml", home, environment())) {
            await().atMost(TIMEOUT).until(() -> !old.isAlive() || old.output().contains("console: "));
            assertThat(old.isAlive()).as("%s", old).isTrue();
            createState();
            assertThat(old.terminate()).as("%s", old).isIn(0, ChildProcess.SIGTERM_EXIT_CODE);
        }

        install(System.getProperty("java.class.path"));
        Files.writeString(home.resolve("steps.md"), section("Stop and back up") + section(section) + "## End");
        try (Walkthrough reader = new Walkthrough(home, "steps.md", environment())) {
            reader.followUntil("## End");
            assertStateContinues();
        }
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
                """);
    }

    /** Leaves a van inside site 12, its visit, a retained message, and two offline sessions with queued messages. */
    private void createState() throws Exception {
        Files.copy(ROOT.resolve("docs/examples/sites.csv"), home.resolve("sites.csv"));
        ShellCommand.run(
                "hereabouts world import sites.csv --category site --config hereabouts.properties",
                home,
                environment());
        try (MqttTestClient office = MqttTestClient.create(mqttPort, "office").startSession(SESSION_SECONDS);
                MqttTestClient dispatcher =
                        MqttTestClient.create(mqttPort, "dispatcher").startSession(SESSION_SECONDS);
                MqttTestClient device = MqttTestClient.connected(mqttPort, "device")) {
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
    }

    private void assertStateContinues() {
        awaitAnswer("/api/entities/site/13", "Treptow warehouse");
        awaitAnswer("/api/state?prefix=van", "van/7", "site/12");
        try (MqttTestClient office = MqttTestClient.create(mqttPort, "office");
                MqttTestClient dispatcher = MqttTestClient.create(mqttPort, "dispatcher");
                MqttTestClient device = MqttTestClient.connected(mqttPort, "device")) {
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
        awaitAnswer("/api/history/visits?entity=van/7", "site/12", "site/13");
    }

    private void awaitAnswer(String request, String... parts) {
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(new Http(consolePort).get(request).body()).contains(parts));
    }

    /** Makes the command {@code hereabouts} run the version that is on this class path. */
    private void install(String classPath) throws IOException {
        Path script = Files.writeString(
                home.resolve("hereabouts"),
                """
                #!/bin/sh
                exec "$JAVA_HOME/bin/java" -Xmx1g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:MetaspaceSize=256m \\
                    -Dlogback.configurationFile=hereabouts-logback.xml -cp '%s' io.hereabouts.cli.Hereabouts "$@"
                """
                        .formatted(classPath));
        assertThat(script.toFile().setExecutable(true)).isTrue();
    }

    private Map<String, String> environment() {
        return Map.of("PATH", home + ":" + System.getenv("PATH"));
    }

    private static String section(String heading) throws IOException {
        String page = Files.readString(ROOT.resolve("docs/guides/upgrading.md"));
        assertThat(page).contains("## " + heading);
        int start = page.indexOf("## " + heading);
        return page.substring(start, page.indexOf("\n## ", start) + 1);
    }
}
