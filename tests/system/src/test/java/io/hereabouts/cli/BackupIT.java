package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.LatestEntity;
import io.hereabouts.console.Console;
import io.hereabouts.history.Recorder;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.Http;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the backup guide, and starts a system from what they have restored. */
final class BackupIT {
    private static final String GUIDE = "docs/guides/operations.md";
    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);

    @TempDir
    Path directory;

    private final Map<String, String> settings =
            new HashMap<>(Map.of("kafka.port", "0", "mqtt.port", "0", "console.port", "0", "topics.partitions", "1"));

    @Test
    void shouldRestoreTheDataDirectoryOfUpAndKeepItPrivate() throws Exception {
        Path data = directory.resolve("data");
        try (EmbeddedStack stack = launch(CITY.entities())) {
            try (MqttTestClient offline =
                    MqttTestClient.create(stack.mqttPort(), "offline").startSession(3_600)) {
                offline.subscribe("fleet/#", MqttQos.AT_LEAST_ONCE);
            }
            Console console = stack.startConsole(new SimpleMeterRegistry());
            stack.wiring().applyRules("history: {all: {}}");
            publish(stack, 1);
            awaitHistory(console, 1);
            backUp("### History", Map.of());
        }
        assertThat(ShellCommand.run(
                        "find data data/kafka data/history data/history/history.db -prune -perm -004",
                        directory,
                        Map.of()))
                .as("readable by all users")
                .isEmpty();
        backUp("### The data directory of `up`", Map.of());
        Files.move(data, directory.resolve("lost"));

        restore("### The data directory of `up`", Map.of());
        restore("### History", Map.of());

        try (EmbeddedStack stack = launch(List.of());
                MqttTestClient offline = MqttTestClient.create(stack.mqttPort(), "offline")) {
            assertThat(offline.resumeSession(3_600)).isTrue();
            publish(stack, 2);
            await().untilAsserted(() -> assertThat(offline.payloads()).containsExactly("{\"n\":1}", "{\"n\":2}"));
            awaitHistory(stack.startConsole(new SimpleMeterRegistry()), 2);
            assertThat(LatestEntity.find(stack.wiring().kafka(), stack.wiring().topics()))
                    .isPresent();
        }
    }

    @Test
    void shouldRestorePostgisWithoutBeingASuperuser() throws Exception {
        TestPostgis.Database original = TestPostgis.shared().newDatabase();
        TestPostgis.Database restored = TestPostgis.shared().newDatabase();
        String owner = original.name() + "_owner";
        original.sql("CREATE USER " + owner + " PASSWORD 'secret'");
        try (TestKafka kafka = TestKafka.shared()) {
            settings.putAll(
                    Map.of("kafka.bootstrap-servers", kafka.bootstrapServers(), "topics.prefix", kafka.prefix()));
            Map<String, String> environment = use(original, owner);
            recordIn(original, CITY.entities(), 1);
            backUp("### PostGIS", environment);

            restore("### PostGIS", use(restored, owner));

            for (String query : List.of(
                    "SELECT * FROM hereabouts.entity ORDER BY id",
                    "SELECT * FROM history.messages",
                    "SELECT tgname, tgenabled FROM pg_trigger WHERE NOT tgisinternal ORDER BY 1")) {
                assertThat(restored.sql(query)).isNotBlank().isEqualTo(original.sql(query));
            }
            recordIn(restored, CITY.entities().subList(0, 1), 2);
        }
    }

    /** Gives the database to the user, selects it in the settings, and returns the variables for PostgreSQL's tools. */
    private Map<String, String> use(TestPostgis.Database database, String owner) {
        database.sql("ALTER DATABASE " + database.name() + " OWNER TO " + owner);
        settings.putAll(Map.of(
                "world.kind",
                "postgis",
                "world.postgis.url",
                database.url(),
                "world.postgis.user",
                owner,
                "world.postgis.password",
                "secret"));
        return Map.of(
                "PGHOST",
                database.host(),
                "PGPORT",
                String.valueOf(database.port()),
                "PGUSER",
                owner,
                "PGPASSWORD",
                "secret",
                "PGDATABASE",
                database.name());
    }

    private void recordIn(TestPostgis.Database database, List<PhysicalEntity> entities, int number) throws Exception {
        try (Started started = new Started()) {
            EmbeddedStack stack = started.add(launch(entities));
            stack.wiring().applyRules("history: {all: {}}");
            started.add(Recorder.launch(
                    stack.wiring().recorder(), started.add(stack.wiring().history()), new SimpleMeterRegistry()));
            publish(stack, number);
            await().ignoreExceptions()
                    .untilAsserted(() -> assertThat(database.sql("SELECT count(*) FROM history.messages"))
                            .isEqualTo("" + number));
        }
    }

    private EmbeddedStack launch(List<PhysicalEntity> entities) throws Exception {
        settings.put("data", directory.resolve("data").toString());
        return EmbeddedStack.launch(
                Settings.load(Optional.empty(), settings, Map.of()), new SimpleMeterRegistry(), entities);
    }

    private static void publish(EmbeddedStack stack, int number) {
        try (MqttTestClient van = MqttTestClient.connected(stack.mqttPort(), "van")) {
            assertThat(van.publishAsync("fleet/7", 1, "{\"n\":" + number + "}", "van")
                            .join())
                    .isEqualTo(Ack.SUCCESS);
        }
    }

    private static void awaitHistory(Console console, int messages) {
        Http http = new Http(console.url().getPort());
        await().untilAsserted(() -> assertThat(new ObjectMapper()
                                .readTree(http.get("/api/history/series?entity=van&field=n&step=3600")
                                        .body())
                                .path("series")
                                .findValues("count")
                                .stream()
                                .mapToInt(JsonNode::asInt)
                                .sum())
                .isEqualTo(messages));
    }

    private void backUp(String heading, Map<String, String> environment) throws Exception {
        ShellCommand.run(commandsAfter(heading).get(0), directory, environment);
    }

    private void restore(String heading, Map<String, String> environment) throws Exception {
        ShellCommand.run(commandsAfter(heading).get(1), directory, environment);
    }

    private static List<String> commandsAfter(String heading) throws IOException {
        String guide = Files.readString(Path.of("../..", GUIDE));
        return Pattern.compile("(?s)```sh\n(.*?)```")
                .matcher(guide.substring(guide.indexOf(heading)))
                .results()
                .map(block -> block.group(1))
                .toList();
    }
}
