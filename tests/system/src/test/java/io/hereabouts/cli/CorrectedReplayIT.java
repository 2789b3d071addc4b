package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Sets;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.world.ChangeSet;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.InputStream;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A traffic department replays its counts with errors, corrects them, exports them as one table, moves to PostGIS, and
 * undoes both replays. The test has a stack of its own, because the move needs a restart.
 */
final class CorrectedReplayIT {

    private static final String MAPPING = "../../docs/examples/berlin-verkehrsdetektion.json";
    private static final String FIELDS = "q_kfz_mq_hr,v_kfz_mq_hr";
    private static final String ALL_TIMES = " --from 2024-01-01 --to 2100-01-01";
    private static final DateTimeFormatter DAY = DateTimeFormatter.ofPattern("dd.MM.yyyy");
    private static final String RULES = """
            history: {counts: {topic: 'sensors/#'}, results: {topic: '$hereabouts/aggregates/#'}}
            alarms:
              typo: {topic: 'sensors/#', raise: 'payload.q_kfz_mq_hr > 90000'}
              jam: {topic: '$hereabouts/aggregates/flow/#', raise: 'has(payload.cars) && payload.cars > 100'}
            aggregates:
              flow:
                for: {stages: [{categories: [district]}]}
                members: {stages: [{references: ['{id}'], categories: [detector]}]}
                every: 0
                fields: {cars: {max: payload.q_kfz_mq_hr}}
            """;

    private final Map<String, String> settings = new HashMap<>(Map.of(
            "kafka.port", "0", "mqtt.port", "0", "http.port", "0", "console.port", "0", "topics.partitions", "2"));
    private int consolePort;

    @TempDir
    Path directory;

    @Test
    void shouldCorrectExportMoveAndUndoAFewDays() throws Exception {
        Random random = new Random(1);
        List<String> lines = new ArrayList<>(
                List.of(
                        "mq_name;tag;stunde;qualitaet;q_kfz_mq_hr;v_kfz_mq_hr;q_pkw_mq_hr;v_pkw_mq_hr;q_lkw_mq_hr;v_lkw_mq_hr"));
        for (int row = 0; row < 5 * 48; row++) {
            lines.add("TE00%d;%d.03.2024;%d;1.0;%d;%d;1;1;1;1"
                    .formatted(row / 48, 30 + row % 48 / 24, row % 24, random.nextInt(900), random.nextInt(90)));
        }
        correctExportMoveAndUndo(lines, /* overMqtt= */ true);
    }

    @Test
    @Tag("real-data")
    void shouldCorrectExportMoveAndUndoTheMonthOfBerlin() throws Exception {
        try (InputStream in = new GZIPInputStream(
                Files.newInputStream(PublishedData.require("sensors").resolve(RealCity.READINGS)))) {
            correctExportMoveAndUndo(
                    new String(in.readAllBytes(), UTF_8).lines().toList(), /* overMqtt= */ false);
        }
    }

    private void correctExportMoveAndUndo(List<String> correct, boolean overMqtt) throws Exception {
        settings.put("data", directory.resolve("data").toString());
        settings.put(
                "rules.file",
                Files.writeString(directory.resolve("rules.yaml"), RULES).toString());
        List<String> wrong = withErrors(correct);
        String first;
        String second;
        String live;
        try (EmbeddedStack stack = launch();
                MqttTestClient sensor = MqttTestClient.connected(stack.mqttPort(), "sensor")) {
            String now = "{\"q_kfz_mq_hr\": 99999, \"v_kfz_mq_hr\": 1}";
            sensor.publish("sensors/TE001/traffic", AT_LEAST_ONCE, now, "entity", "TE001");
            await().atMost(Duration.ofMinutes(1)).until(() -> raised() == 1 && table().size() == 1);
            live = table().getFirst();
            sensor.publishAsync(Mqtt5Publish.builder()
                            .topic("signs/1")
                            .qos(AT_LEAST_ONCE)
                            .retain(true)
                            .payload("on".getBytes(UTF_8))
                            .build())
                    .join();

            String kafka = "--kafka=" + stack.kafkaServers();
            first = replay("wrong.csv", wrong, kafka);
            awaitTable(wrong, live);
            await().atMost(Duration.ofMinutes(1)).until(() -> raised() > 1);

            second = replay("corrected.csv", correct, overMqtt ? "--mqtt=127.0.0.1:" + stack.mqttPort() : kafka);
            awaitTable(correct, live);
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(replays())
                            .containsExactly(second + " " + (correct.size() - 1), first + " " + (wrong.size() - 1)));
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(raised()).isEqualTo(1));
        }

        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        settings.putAll(Map.of(
                "world.kind", "postgis",
                "world.postgis.url", database.url(),
                "world.postgis.user", database.user(),
                "world.postgis.password", database.password()));
        try (OpsEndpoint endpoint = OpsEndpoint.open(
                        Settings.opsAddress(Settings.load(Optional.empty(), settings, Map.of())),
                        new ProcessHealth(List.of()));
                EmbeddedStack stack = launch()) {
            stack.serve(endpoint);
            assertTable(correct, live);
            assertThat(run("history undo " + second).err()).contains("needs --yes");
            assertThat(history("undo --dry-run " + second)).contains("would undo", "come back");
            assertTable(correct, live);

            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(
                            () -> assertThat(retained()).contains("signs/1").hasSizeGreaterThan(1));

            history("undo --yes " + second);
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(retained()).containsExactly("signs/1"));
            awaitTable(wrong, live);
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(raised()).isGreaterThan(1));

            assertThat(history("erase TE002 --from 2024-03-30T00:00+01:00 --to 2024-03-31T00:00+01:00 --yes"))
                    .contains("the history of 1 entity (TE002)");
            awaitTable(
                    wrong.stream()
                            .filter(line -> !line.startsWith("TE002;30.03."))
                            .toList(),
                    live);

            assertThat(run("history erase TE0O2 --day 2024-03-30 --dry-run").err())
                    .contains("nothing is recorded");

            history("undo --yes " + first);
            awaitTable(correct.subList(0, 1), live);
            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                assertThat(raised()).isEqualTo(1);
                assertThat(replays()).isEmpty();
            });
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(get("state")
                                    .path("features")
                                    .valueStream()
                                    .map(each -> each.path("id").asText()))
                            .containsExactly("TE001"));
            assertThat(run("history undo --yes " + first).err()).contains("there is no replay");
            assertUndoClearsLeftovers(stack, first);
            assertRenamedCorrectionIsRefused(stack);
            correctAndUndoAnAggregate(stack, correct.getFirst());
        }
    }

    /** The replays know no console, their entity is live, and the corrected month is not the last one. */
    private void assertRenamedCorrectionIsRefused(EmbeddedStack stack) throws Exception {
        assertThat(guess(stack, "march.csv", "03").code()).isZero();
        assertThat(guess(stack, "april.csv", "04").code()).isZero();
        await().atMost(Duration.ofMinutes(1)).until(() -> replays().size() == 2);

        CommandResult renamed = guess(stack, "corrected.csv", "03");

        assertThat(renamed.code()).as(renamed.err()).isEqualTo(2);
        assertThat(renamed.err()).contains("nothing was published", "history undo march-", "corrected/TE001");
        assertThat(guess(stack, "march.csv", "03").code()).isZero();
        assertThat(guess(stack, "may.csv", "05").code()).isZero();
    }

    private CommandResult guess(EmbeddedStack stack, String name, String month) throws Exception {
        String rows = "id,time,cars,vans\nTE001,2024-MM-01T08:00Z,381,\nTE001,2024-MM-01T09:00Z,5,\n";
        Path file = Files.writeString(directory.resolve(name), rows.replace("MM", month));
        return CommandResult.of(
                new String[] {"replay", file.toString(), "--entity={/id}", "--kafka=" + stack.kafkaServers()});
    }

    /** The correction of March has one row from January, and must leave February as it is. */
    private void correctAndUndoAnAggregate(EmbeddedStack stack, String header) throws Exception {
        try (var world = stack.wiring().worldTarget()) {
            world.apply(ChangeSet.upsert(List.of(
                    site("district/1", "district", "POLYGON ((0 1, 1 1, 1 2, 0 2, 0 1))"),
                    site("TE900", "detector", "POINT (0.5 1.5)"))));
        }
        await().atMost(Duration.ofMinutes(1))
                .until(() -> !get("retained?filter=%24hereabouts/aggregates/%23")
                        .path("messages")
                        .isEmpty());
        String kafka = "--kafka=" + stack.kafkaServers();
        List<String> february = List.of("02-10 200", "raised 02-10");
        List<String> wrong =
                List.of("02-10 200", "03-01 5", "03-02 381", "raised 02-10", "cleared 03-01", "raised 03-02");
        replay("february.csv", countsOf(header, "10.02", 200), kafka);
        awaitDistrict(february);
        replay("march-1.csv", countsOf(header, "01.03", 5), kafka);
        awaitDistrict(List.of("02-10 200", "03-01 5", "raised 02-10", "cleared 03-01"));
        replay("march-2.csv", countsOf(header, "02.03", 381), kafka);
        awaitDistrict(wrong);

        List<String> march = new ArrayList<>(countsOf(header, "15.01", 1));
        march.add(countsOf(header, "01.03", 6).getLast());
        march.add(countsOf(header, "02.03", 81).getLast());
        String correction = replay("march.csv", march, kafka);
        // Whether the first two rows have results of their own depends on the speed of the replay.
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(district())
                        .filteredOn(each ->
                                !each.equals("01-15 1") && !each.equals("03-01 6") && !each.startsWith("cleared"))
                        .containsExactly("02-10 200", "03-02 81", "raised 02-10"));

        history("undo --yes " + correction);
        awaitDistrict(wrong);
    }

    private static PhysicalEntity site(String id, String category, String wkt) {
        return new PhysicalEntity(
                EntityId.of(id), GeometryCodec.readWkt(wkt), new TreeSet<>(Set.of(Category.of(category))));
    }

    private static List<String> countsOf(String header, String day, int cars) {
        return List.of(header, "TE900;%s.2024;12;1.0;%d;1;1;1;1;1".formatted(day, cars));
    }

    private void awaitDistrict(List<String> expected) {
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(district()).isEqualTo(expected));
    }

    /** Returns the days and values of the district's replayed results, followed by its events and their days. */
    private List<String> district() {
        String selection = " district/1 --format csv --from 2024-01-01 --to 2025-01-01";
        Stream<String> results = history("messages" + selection + " --fields cars")
                .lines()
                .skip(1)
                .map(line -> dayIn(line) + " " + line.substring(line.lastIndexOf(',') + 1));
        Stream<String> events = history("events" + selection)
                .lines()
                .skip(1)
                .map(line -> (line.contains("raised") ? "raised " : "cleared ") + dayIn(line));
        return Stream.concat(results, events.toList().reversed().stream()).toList();
    }

    private static String dayIn(String line) {
        return line.substring(line.indexOf("2024-") + "2024-".length()).substring(0, "01-15".length());
    }

    /** The retained message stands for one that an undo has left, because no edge was running. */
    private void assertUndoClearsLeftovers(EmbeddedStack stack, String undone) throws Exception {
        try (MqttTestClient sign = MqttTestClient.connected(stack.mqttPort(), "sign")) {
            sign.publishAsync(Mqtt5Publish.builder()
                            .topic("signs/2")
                            .qos(AT_LEAST_ONCE)
                            .retain(true)
                            .payload("on".getBytes(UTF_8))
                            .userProperties()
                            .add("replay-id", undone)
                            .applyUserProperties()
                            .build())
                    .join();
        }
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(retained()).contains("signs/2"));

        assertThat(history("undo --dry-run " + undone)).contains("would undo");
        assertThat(retained()).contains("signs/2");
        assertThat(history("undo --yes " + undone)).contains("undid");
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(retained()).containsExactly("signs/1"));
    }

    /** Puts a digit too many into about one count in twenty. */
    private static List<String> withErrors(List<String> lines) {
        Random random = new Random(2);
        List<String> wrong = new ArrayList<>(lines.subList(0, 1));
        for (String line : lines.subList(1, lines.size())) {
            String[] cells = line.split(";", -1);
            cells[4] = random.nextInt(20) == 0 ? "1" + "0".repeat(5 - cells[4].length()) + cells[4] : cells[4];
            wrong.add(String.join(";", cells));
        }
        return wrong;
    }

    private EmbeddedStack launch() throws Exception {
        EmbeddedStack stack = EmbeddedStack.launchWithTracker(
                Settings.load(Optional.empty(), settings, Map.of()),
                new SimpleMeterRegistry(),
                List.of(),
                EmbeddedStack.healthWithTrackerAndConsole(),
                line -> {});
        consolePort = stack.startConsole(new SimpleMeterRegistry()).url().getPort();
        stack.awaitTracker();
        return stack;
    }

    /** Replays lines, and returns the id that the command prints. */
    private String replay(String name, List<String> lines, String destination) throws Exception {
        Path file = Files.write(directory.resolve(name), lines);
        Path mapping = Files.writeString(
                directory.resolve("mapping.json"),
                Files.readString(Path.of(MAPPING)).replaceFirst("\\{", "{\"retain\": true,"));
        CommandResult result = CommandResult.of(
                new String[] {"replay", file.toString(), "--mapping", mapping.toString(), "--json", destination});
        assertThat(result.code()).as(result.err()).isZero();
        return new ObjectMapper().readTree(result.out()).path("id").asText();
    }

    private CommandResult run(String command) {
        return CommandResult.of(command.split(" "), "--console=http://127.0.0.1:" + consolePort);
    }

    private String history(String arguments) {
        CommandResult result = run("history " + arguments);
        assertThat(result.code()).as(result.err()).isZero();
        return result.out();
    }

    /** Returns the exported table as lines of entity, time, count and speed. */
    private List<String> table() {
        return history("messages --format csv --fields " + FIELDS + ALL_TIMES)
                .lines()
                .skip(1)
                .map(line -> line.split(",", -1))
                .map(cells -> row(cells[0], cells[2], cells[cells.length - 2], cells[cells.length - 1]))
                .toList();
    }

    private static String row(String entity, Object time, String count, String speed) {
        return entity + " " + time + " " + number(count) + " " + number(speed);
    }

    private static String number(String cell) {
        return cell.isEmpty() ? "-" : new BigDecimal(cell).stripTrailingZeros().toPlainString();
    }

    private void awaitTable(List<String> file, String live) {
        await().atMost(Duration.ofMinutes(5))
                .pollInterval(Duration.ofMillis(200 + file.size() / 20))
                .untilAsserted(() -> assertTable(file, live));
    }

    private void assertTable(List<String> file, String live) {
        // The hour that the start of daylight saving time skips moves forward, as the mapping says.
        Set<String> expected = Stream.concat(
                        Stream.of(live),
                        file.stream()
                                .skip(1)
                                .map(line -> line.split(";", -1))
                                .map(cells -> row(
                                        cells[0],
                                        LocalDate.parse(cells[1], DAY)
                                                .atTime(Integer.parseInt(cells[2]), 0)
                                                .atZone(ZoneId.of("Europe/Berlin"))
                                                .toInstant(),
                                        cells[4],
                                        cells[5])))
                .collect(Collectors.toSet());
        long readings = file.stream()
                .skip(1)
                .map(line -> line.replace(";31.03.2024;2;", ";31.03.2024;3;"))
                .distinct()
                .count();
        List<String> table = table();
        assertThat(Sets.symmetricDifference(expected, Set.copyOf(table)).stream()
                        .limit(5))
                .isEmpty();
        assertThat(table.size()).isEqualTo(readings + 1);
    }

    private long raised() throws Exception {
        return history("events --format csv" + ALL_TIMES)
                .lines()
                .filter(line -> line.contains("raised"))
                .count();
    }

    private List<String> retained() throws Exception {
        return get("retained?filter=%23&limit=1000").path("messages").findValuesAsText("topic");
    }

    private List<String> replays() throws Exception {
        return new ObjectMapper()
                .readTree(history("replays --json"))
                .path("replays")
                .valueStream()
                .map(replay -> replay.path("id").asText() + " " + replay.path("messages"))
                .toList();
    }

    private JsonNode get(String request) throws Exception {
        return new ObjectMapper()
                .readTree(new Http(consolePort).get("/api/" + request).body());
    }
}
