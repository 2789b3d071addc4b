package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Damages the files of a stopped {@code up}, and starts it again. Each test gets a copy of the same directory. */
class DamagedDataIT {

    private static final long SEED = Long.getLong("hereabouts.damage.seed", 1);
    private static final Duration STOP_TIMEOUT = Duration.ofMinutes(1);
    private static final int VANS = 24;

    /** The kinds of file whose content exists a second time, as regular expressions for paths. */
    private static final List<String> REBUILDABLE = List.of(
            "kafka/meta.properties",
            "kafka/bootstrap.checkpoint",
            "kafka/replication-offset-checkpoint",
            "kafka/recovery-point-offset-checkpoint",
            "kafka/log-start-offset-checkpoint",
            "kafka/cleaner-offset-checkpoint",
            "kafka/__cluster_metadata-0/quorum-state",
            "kafka/__cluster_metadata-0/(.*index|.*snapshot|leader-epoch-checkpoint|partition.metadata)",
            "kafka/hereabouts.sessions-0/.*\\.index",
            "kafka/hereabouts.deliveries.*/.*\\.timeindex",
            "kafka/hereabouts.state-.*/.*\\.snapshot",
            "kafka/hereabouts.publications-.*/leader-epoch-checkpoint",
            "kafka/hereabouts.retained-.*/partition.metadata",
            "tracker/.*/\\.checkpoint",
            "tracker/.*\\.sst",
            "tracker/.*/(CURRENT|MANIFEST-\\d+)",
            "tracker/.*/(IDENTITY|OPTIONS-\\d+|\\d+\\.log)",
            "tracker/.*/changelog-ends.json",
            "tracker/.*/kafka-streams-process-metadata");

    private static final List<String> OTHERS = List.of(
            "edge-id",
            "history/history.db",
            "kafka/checksums.gz",
            "kafka/.kafka_cleanshutdown",
            "kafka/__cluster_metadata-0/.*\\.log",
            "kafka/__consumer_offsets-0/.*\\.log",
            "kafka/__transaction_state-0/.*\\.log",
            segmentOf("publications"),
            segmentOf("deliveries"),
            segmentOf("sessions"),
            segmentOf("retained"),
            segmentOf("rules"),
            segmentOf("entities"),
            segmentOf("state"),
            segmentOf("tracker-entities-changelog"),
            segmentOf("edges"),
            segmentOf("log-ends"),
            segmentOf("(filters|interests|events|generations)"));

    private enum Damage {
        DELETE,
        EMPTY,
        FILL_WITH_ZEROS,
        FLIP_A_BIT
    }

    @TempDir
    static Path original;

    @TempDir
    Path data;

    @BeforeAll
    static void fillTheDataDirectory(@TempDir Path files) throws Exception {
        Path rules = Files.writeString(
                files.resolve("rules.yaml"),
                "publish: [{topic: 'gps/{id}', entity: 'van/{id}'}]\nhistory: {vans: {topic: 'gps/#'}}");
        Path depots = Files.writeString(files.resolve("depot.csv"), "id,lon,lat\nnorth,13.4,52.5\n");
        try (ChildProcess up =
                Launcher.up(original).settings(Map.of("rules.file", rules)).start()) {
            CommandResult imported = CommandResult.of(
                    new String[] {"world", "import", depots.toString(), "--kafka=127.0.0.1:" + up.port("kafka")});
            assertThat(imported.code()).as(imported.err()).isZero();
            try (MqttTestClient office =
                    MqttTestClient.create(up.port("mqtt"), "office").startSession(86_400)) {
                office.subscribe("gps/#", AT_LEAST_ONCE);
            }
            try (MqttTestClient van = MqttTestClient.connected(up.port("mqtt"), "van")) {
                for (int i = 0; i < VANS; i++) {
                    van.blocking()
                            .publish(MqttPackets.message("gps/" + i, AT_LEAST_ONCE, payload(i))
                                    .extend()
                                    .retain(true)
                                    .build());
                }
            }
            awaitStateAndHistory(up);
            assertThat(up.terminate(STOP_TIMEOUT)).isEqualTo(ChildProcess.SIGTERM_EXIT_CODE);
        }
    }

    @BeforeEach
    void copyTheDataDirectory() throws IOException {
        try (Stream<Path> files = Files.walk(original)) {
            for (Path file : files.skip(1).toList()) {
                Files.copy(file, data.resolve(original.relativize(file)));
            }
        }
    }

    @Test
    void shouldRefuseToStartWithoutKafkasMetadata() throws Exception {
        Utils.delete(data.resolve("kafka/__cluster_metadata-0").toFile());

        assertThat(refusal()).contains("__cluster_metadata-0", "'Backup' in the operations guide");
        assertThat(repair().code()).isEqualTo(1);

        Utils.delete(data.resolve("kafka").toFile());
        assertThat(refusal()).contains(data.resolve("kafka") + " is missing", "'Backup' in the operations guide");

        Files.createDirectory(data.resolve("kafka"));
        assertThat(refusal()).contains("is missing or empty", "delete " + data.resolve("tracker"));

        Utils.delete(data.resolve("tracker").toFile());
        try (ChildProcess up = Launcher.up(data).start()) {
            assertServesNewMessages(up);
        }
    }

    @Test
    void shouldRebuildEveryKindOfFileThatHoldsNoRecords() throws Exception {
        Random random = new Random(SEED);
        for (String kind : REBUILDABLE) {
            damageOneFile(kind, random);
        }
        // The history can be recorded again only because it is younger than topics.retention.
        Files.delete(data.resolve("history/history.db"));

        try (ChildProcess up = Launcher.up(data).start()) {
            assertHasAllData(up);
            assertThat(up.output()).contains("history.db is missing");
        }
    }

    @Test
    void shouldLoseOnlyTheRetainedMessageWithAWrongBitAndOnlyWhenAsked() throws Exception {
        Path segment = files("kafka/hereabouts.retained-.*\\.log").stream()
                .filter(file -> text(file).contains("gps/0\0"))
                .findAny()
                .orElseThrow();
        byte[] bytes = Files.readAllBytes(segment);
        bytes[text(segment).indexOf(payload(0)) + 2] ^= 4;
        Files.write(segment, bytes);

        assertThat(refusal())
                .contains(
                        requireNonNull(segment.getParent()).getFileName() + "/", "'gps/0 van/0'", "hereabouts repair");
        Map<Path, Integer> before = contents();
        assertThat(repair("--dry-run").code()).isEqualTo(1);
        assertThat(contents()).isEqualTo(before);
        try (ChildProcess repair =
                Launcher.command("repair", "--set", "data=" + data).start()) {
            assertThat(repair.awaitExit(STOP_TIMEOUT)).as(repair.output()).isZero();
            assertThat(repair.output()).contains("'gps/0 van/0'", "gave up these records");
        }

        try (ChildProcess up = Launcher.up(data).start();
                MqttTestClient newcomer = MqttTestClient.connected(up.port("mqtt"), "newcomer")) {
            newcomer.subscribe("gps/#", AT_LEAST_ONCE);
            await().untilAsserted(
                            () -> assertThat(newcomer.payloads()).containsExactlyInAnyOrderElementsOf(payloads(1)));
            String kafka = "--kafka=127.0.0.1:" + up.port("kafka");
            assertThat(CommandResult.of(new String[] {"doctor", kafka, "-p", "" + up.port("mqtt")})
                            .out())
                    .contains("Kafka has lost records of " + segment.getParent().getFileName());
            assertThat(repair().err()).contains("is in use by another Hereabouts process");
        }
    }

    static Stream<String> kinds() {
        return Stream.concat(REBUILDABLE.stream(), OTHERS.stream());
    }

    @Test
    void shouldRepairASegmentThatTheSeedChooses() throws Exception {
        List<String> segments =
                OTHERS.stream().filter(kind -> kind.contains("hereabouts")).toList();
        damageAndStart(segments.get(new Random(SEED).nextInt(segments.size())));
    }

    @Tag("slow")
    @ParameterizedTest
    @MethodSource("kinds")
    void shouldHaveAllDataOrNameTheDamageAndARemedyThatWorks(String kind) throws Exception {
        damageAndStart(kind);
    }

    private void damageAndStart(String kind) throws Exception {
        Random random = new Random(31 * SEED + kind.hashCode());
        Path damaged = damageOneFile(kind, random);
        if (kind.endsWith("\\.log") && random.nextBoolean()) {
            // The data of version 4.1.0 has no checksums.
            Files.delete(data.resolve("kafka/checksums.gz"));
        }

        if (kind.equals("history/history.db")) {
            try (ChildProcess up = Launcher.up(data).start().awaitReady()) {
                assertHasDataOutside("history", up);
                await().until(() -> up.output().contains("history.db") || hasHistory(up));
            }
        } else if (kind.startsWith("kafka/__cluster") && kind.endsWith("log")) {
            assertThat(refusal()).contains("__cluster_metadata-0", "'Backup' in the operations guide");
        } else if (kind.startsWith("kafka/")
                && kind.endsWith("log")
                && repair("--dry-run").code() != 0) {
            assertThat(refusal())
                    .contains(requireNonNull(damaged.getParent()).getFileName() + "/", "hereabouts repair");
            assertThat(repair().code()).isZero();
            try (ChildProcess up = Launcher.up(data).start()) {
                assertHasDataOutside(damaged.getParent().getFileName().toString(), up);
                assertServesNewMessages(up);
            }
        } else {
            if (kind.equals("edge-id")
                    && Files.exists(damaged)
                    && !text(damaged).matches("[\\w.-]+")) {
                try (ChildProcess up = Launcher.up(data).start()) {
                    assertThat(up.awaitFailure()).contains(damaged + " is damaged", "delete");
                }
                Files.delete(damaged);
            }
            try (ChildProcess up = Launcher.up(data).start()) {
                assertHasAllData(up);
            }
        }
    }

    private Path damageOneFile(String kind, Random random) throws IOException {
        // The longest files of a kind have our data. Many partitions have only the record that begins them.
        List<Path> candidates = files(kind).stream()
                .sorted(Comparator.comparingLong(file -> -file.toFile().length()))
                .limit(kind.equals(segmentOf("entities")) ? 1 : 4)
                .toList();
        Path file = candidates.get(random.nextInt(candidates.size()));
        Damage damage = Damage.values()[random.nextInt(Damage.values().length)];
        System.out.println("seed " + SEED + ": " + damage + " " + data.relativize(file));
        byte[] bytes = Files.size(file) == 0 ? new byte[1] : Files.readAllBytes(file);
        switch (damage) {
            case DELETE -> Files.delete(file);
            case EMPTY -> Files.write(file, new byte[0]);
            case FILL_WITH_ZEROS -> Files.write(file, new byte[bytes.length]);
            case FLIP_A_BIT -> {
                bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
                Files.write(file, bytes);
            }
        }
        return file;
    }

    /** Starts {@code up}, which must fail briefly and without changing a file, and returns its output. */
    private String refusal() throws Exception {
        Map<Path, Integer> before = contents();
        try (ChildProcess up = Launcher.up(data).start()) {
            up.awaitFailure();
            assertThat(up.output().lines()).hasSizeLessThan(20);
            assertThat(contents()).isEqualTo(before);
            return up.output();
        }
    }

    private CommandResult repair(String... options) {
        return CommandResult.of(new String[] {"repair", "--set", "data=" + data}, options);
    }

    private static void assertHasAllData(ChildProcess up) throws Exception {
        assertHasDataOutside("", up);
        assertThat(up.output()).doesNotContain("lost records");
        assertServesNewMessages(up);
    }

    /** Checks all data that does not depend on a directory, such as that of a partition. */
    private static void assertHasDataOutside(String damaged, ChildProcess up) throws Exception {
        try (MqttTestClient office = MqttTestClient.create(up.port("mqtt"), "office");
                MqttTestClient newcomer = MqttTestClient.connected(up.port("mqtt"), "newcomer")) {
            assertThat(office.resumeSession(86_400) || damaged.contains("sessions"))
                    .isTrue();
            if (!damaged.contains("sessions") && !damaged.contains("deliveries")) {
                await().untilAsserted(() -> assertThat(office.payloads()).containsAll(payloads(0)));
            }
            if (!damaged.contains("retained")) {
                newcomer.subscribe("gps/#", AT_LEAST_ONCE);
                await().untilAsserted(
                                () -> assertThat(newcomer.payloads()).containsExactlyInAnyOrderElementsOf(payloads(0)));
            }
        }
        Http console = new Http(up.port("console"));
        if (!damaged.contains("rules")) {
            assertThat(console.get("/api/rules").body()).contains("gps/{id}");
        }
        if (!damaged.contains("entities")) {
            assertThat(console.get("/api/entities").body()).contains("north");
        }
        if (!damaged.contains(".state") && !damaged.equals("history")) {
            awaitStateAndHistory(up);
        }
    }

    private static String segmentOf(String topic) {
        return "kafka/hereabouts." + topic + ".*/.*\\.log";
    }

    private static void awaitStateAndHistory(ChildProcess up) throws Exception {
        Http console = new Http(up.port("console"));
        await().untilAsserted(() -> assertThat(console.get("/api/state").body())
                .contains(IntStream.range(0, VANS)
                        .mapToObj(i -> "\"van/" + i + "\"")
                        .toList()));
        await().until(() -> hasHistory(up));
    }

    private static boolean hasHistory(ChildProcess up) throws Exception {
        Http console = new Http(up.port("console"));
        for (int i = 0; i < VANS; i++) {
            if (!console.get("/api/history/series?field=number&step=86400&entity=van/" + i)
                    .body()
                    .contains("\"count\":1")) {
                return false;
            }
        }
        return true;
    }

    /** Publishes about as many entities as it takes to reach the damaged partition too. */
    private static void assertServesNewMessages(ChildProcess up) throws Exception {
        List<String> entities =
                IntStream.range(0, 4 * VANS).mapToObj(i -> "bus/" + i).toList();
        try (MqttTestClient client = MqttTestClient.connected(up.port("mqtt"), "bus")) {
            client.subscribe("bus/#", AT_LEAST_ONCE);
            entities.forEach(entity -> client.publish(entity, AT_LEAST_ONCE, "{}", "entity", entity));
            Http console = new Http(up.port("console"));
            await().untilAsserted(() -> {
                assertThat(client.received().stream()
                                .map(Mqtt5Publish::getTopic)
                                .map(Object::toString))
                        .containsAll(entities);
                assertThat(console.get("/api/state?limit=1000").body())
                        .contains(entities.stream().map(id -> '"' + id + '"').toList());
            });
        }
    }

    private List<Path> files(String pattern) throws IOException {
        try (Stream<Path> files = Files.walk(data)) {
            return files.filter(file -> Files.isRegularFile(file)
                            && data.relativize(file).toString().matches(pattern))
                    .sorted()
                    .toList();
        }
    }

    private Map<Path, Integer> contents() throws IOException {
        Map<Path, Integer> hashes = new TreeMap<>();
        for (Path file : files(".*")) {
            hashes.put(file, Arrays.hashCode(Files.readAllBytes(file)));
        }
        return hashes;
    }

    private static String text(Path file) {
        try {
            return Files.readString(file, ISO_8859_1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> payloads(int firstVan) {
        return IntStream.range(firstVan, VANS).mapToObj(DamagedDataIT::payload).toList();
    }

    private static String payload(int van) {
        return "{\"number\":" + van + "}";
    }
}
