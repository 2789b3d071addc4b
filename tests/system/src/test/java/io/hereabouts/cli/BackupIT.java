package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.history.Recorder;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands of the backup guide, and starts a system from what they have restored. */
final class BackupIT {
    private static final String GUIDE = "docs/guides/operations.md";
    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final int VANS = 5;
    private static final String RULES = """
            publish: [{topic: 'fleet/{id}', entity: 'van/{id}'}]
            history: {vans: {topic: 'fleet/#'}}
            alarms: {speeding: {topic: 'fleet/#', raise: payload.speed > 50}}
            """;

    @TempDir
    Path directory;

    private final Map<String, String> settings =
            new HashMap<>(Map.of("kafka.port", "0", "mqtt.port", "0", "console.port", "0", "topics.partitions", "1"));

    @Test
    void shouldRestoreAllThatUpHadAcknowledgedBeforeABackupUnderLoad() throws Exception {
        Path data = directory.resolve("data");
        Path restored = directory.resolve("another place/data");
        Path archive = directory.resolve("backup.tar.zst");
        Path rules = Files.writeString(directory.resolve("rules.yaml"), RULES);
        AtomicInteger acknowledged = new AtomicInteger();
        int beforeBackup;
        String storedRules;
        try (ChildProcess up = Launcher.up(data)
                        .settings(Map.of("rules.file", rules, "topics.partitions", 3))
                        .start()
                        .awaitReady();
                MqttTestClient van = MqttTestClient.connected(up.port("mqtt"), "van")) {
            try (MqttTestClient office =
                    MqttTestClient.create(up.port("mqtt"), "office").startSession(3_600)) {
                office.subscribe("fleet/#", MqttQos.EXACTLY_ONCE);
            }
            String kafka = "--kafka=127.0.0.1:" + up.port("kafka");
            assertThat(CommandResult.of(new String[] {"world", "generate", kafka})
                            .code())
                    .isZero();
            Files.writeString(Files.createDirectories(data.resolve("secrets")).resolve("token"), "secret");
            storedRules = new Http(up.port("console")).get("/api/rules").body();
            AtomicBoolean isDone = new AtomicBoolean();
            CompletableFuture<Void> load = CompletableFuture.runAsync(() -> {
                while (!isDone.get()) {
                    IntStream.range(acknowledged.get(), acknowledged.get() + VANS)
                            .mapToObj(number -> van.publishAsync(message(number)))
                            .toList()
                            .forEach(ack -> assertThat(ack.join()).isEqualTo(Ack.SUCCESS));
                    acknowledged.addAndGet(VANS);
                }
            });
            await().atMost(Duration.ofMinutes(1)).until(() -> recorded(up) > 0 && acknowledged.get() > 0);
            beforeBackup = acknowledged.get();

            assertThat(run("hereabouts backup - >backup.tar.zst"))
                    .isEqualToIgnoringNewLines("not in the backup: your settings, security file and keys");

            isDone.set(true);
            load.join();
            assertThat(acknowledged.get()).as("publishers go on").isGreaterThan(beforeBackup);
            up.kill();
        }
        Directories.delete(data);

        run("hereabouts restore - --set 'data=" + restored + "' <" + archive);

        assertThat(run("find 'another place/data' -perm -004 ! -name .lock"))
                .as("readable by all users")
                .isEmpty();
        assertThat(restored.resolve("secrets/token")).hasContent("secret");
        try (ChildProcess up = Launcher.up(restored).start().awaitReady();
                MqttTestClient office = MqttTestClient.create(up.port("mqtt"), "office");
                MqttTestClient newcomer = MqttTestClient.connected(up.port("mqtt"), "newcomer")) {
            assertThat(office.resumeSession(3_600)).isTrue();
            // One more message of each van follows all of its restored messages, and raises no alarm.
            List<String> last = IntStream.range(0, VANS)
                    .mapToObj(van -> "{\"speed\":0,\"van\":" + van + "}")
                    .toList();
            for (int van = 0; van < VANS; van++) {
                newcomer.publish("fleet/" + van, MqttQos.EXACTLY_ONCE, last.get(van));
            }
            await().atMost(Duration.ofMinutes(2)).until(() -> office.payloads().containsAll(last));
            List<String> queued = office.payloads().stream()
                    .filter(each -> !last.contains(each))
                    .toList();
            assertThat(queued).doesNotHaveDuplicates();
            assertThat(new HashSet<>(queued)
                            .containsAll(IntStream.range(0, beforeBackup)
                                    .mapToObj(BackupIT::payload)
                                    .toList()))
                    .as("%d queued messages have the first %d", queued.size(), beforeBackup)
                    .isTrue();

            newcomer.subscribe("fleet/#", MqttQos.AT_LEAST_ONCE);
            Http console = new Http(up.port("console"));
            assertThat(console.get("/api/rules").body()).contains("speeding").isEqualTo(storedRules);
            assertThat(console.get("/api/entities/detector/1").statusCode()).isEqualTo(200);
            for (int van = 0; van < VANS; van++) {
                int id = van;
                List<Integer> numbers = queued.stream()
                        .map(each -> Integer.valueOf(each.replaceAll("\\{\"n\":(\\d+).*", "$1")))
                        .filter(number -> number % VANS == id)
                        .toList();
                long raised = numbers.stream().filter(BackupIT::isSpeeding).count();
                await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                    // The van's last message may be unacknowledged, and then need not be retained yet.
                    assertThat(newcomer.payloads())
                            .as("retained")
                            .containsAnyOf(
                                    payload(numbers.getLast()),
                                    payload(Math.max(numbers.getLast(), beforeBackup + id) - VANS));
                    JsonNode state = json(console, "/api/state/van/" + id);
                    assertThat(state.findValuesAsText("n")).contains("" + numbers.getLast());
                    assertThat(recorded(console, id)).as("history").isEqualTo(numbers.size());
                    assertThat(json(console, "/api/events?limit=10000&entity=van/" + id)
                                    .findValuesAsText("event"))
                            .filteredOn("raised"::equals)
                            .hasSize((int) raised);
                });
            }
            assertThat(up.output()).doesNotContain("WARN", "ERROR");
        }
    }

    private String run(String command) throws Exception {
        return ShellCommand.run(
                command,
                directory,
                Map.of(
                        "PATH",
                        Launcher.home().resolve("bin") + ":" + System.getenv("PATH"),
                        "HEREABOUTS_JAVA_OPTS",
                        Launcher.JAVA_OPTIONS));
    }

    private static Mqtt5Publish message(int number) {
        return MqttPackets.message("fleet/" + number % VANS, MqttQos.EXACTLY_ONCE, payload(number))
                .extend()
                .retain(true)
                .build();
    }

    private static String payload(int number) {
        return "{\"n\":" + number + ",\"speed\":" + (isSpeeding(number) ? 100 : 0) + "}";
    }

    /** Each alarm is one more transaction of the tracker. */
    private static boolean isSpeeding(int number) {
        return number / VANS % 4 == 1;
    }

    private static int recorded(ChildProcess up) throws Exception {
        return recorded(new Http(up.port("console")), 0);
    }

    private static int recorded(Http console, int van) throws Exception {
        return json(console, "/api/history/series?field=n&step=3600&entity=van/" + van)
                .path("series")
                .findValues("count")
                .stream()
                .mapToInt(JsonNode::asInt)
                .sum();
    }

    private static JsonNode json(Http console, String path) throws Exception {
        return new ObjectMapper().readTree(console.get(path).body());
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
