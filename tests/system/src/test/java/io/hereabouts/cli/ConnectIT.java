package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static io.hereabouts.cli.ConnectStack.TIMEOUT;
import static io.hereabouts.cli.ConnectStack.awaitMetric;
import static io.hereabouts.cli.ConnectStack.bytes;
import static io.hereabouts.cli.ConnectStack.header;
import static io.hereabouts.cli.ConnectStack.http;
import static io.hereabouts.cli.ConnectStack.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.schemas.avro.Envelope;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Http;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests sink and source processes that connect a user's Kafka topics with a running stack. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class ConnectIT {

    private static final ObjectMapper JSON = new ObjectMapper();

    private ConnectStack stack;
    private MqttTestClient publisher;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        stack = new ConnectStack(directory);
        publisher = MqttTestClient.connected(stack.mqttPort(), "publisher");
    }

    @AfterEach
    void kill() {
        stack.killAll();
    }

    @AfterAll
    void stop() {
        publisher.close();
        stack.close();
    }

    @Test
    void shouldWriteWhatCameWhileTheSinkWasStoppedAndReportWhatKafkaHasDeleted() throws Exception {
        ChildProcess sink = stack.start("sink", "-t", "stopped/#", "--to", "stopped", "--create");
        sink.terminate(TIMEOUT);
        try (MqttTestClient witness = MqttTestClient.connected(stack.mqttPort(), "witness")) {
            witness.subscribe("stopped/#", AT_LEAST_ONCE);
            publisher.publish("stopped/a", AT_LEAST_ONCE, "too old");
            await().atMost(TIMEOUT).until(() -> witness.received().size() == 1);
            stack.deleteDeliveriesUpTo("too old");
            publisher.publish("stopped/a", AT_LEAST_ONCE, "QoS 1", "entity", "d1");
            publisher.publish("stopped/a", MqttQos.AT_MOST_ONCE, "QoS 0");
            await().atMost(TIMEOUT).until(() -> witness.received().size() == 3);
        }

        sink = stack.restart(sink);

        assertThat(values("stopped", 2)).containsExactlyInAnyOrder("QoS 1", "QoS 0");
        awaitMetric(sink, "hereabouts_sink_messages_lost_total", 1);
        assertThat(sink.output()).contains("has lost 1 so far");
    }

    @Test
    void shouldPublishTheRecordsOfASource() throws Exception {
        stack.create("readings", 1, Map.of());
        stack.produce(List.of(record("readings", null, "d1", "{\"n\": 1}")));
        try (MqttTestClient subscriber = MqttTestClient.connected(stack.mqttPort(), "subscriber")) {
            subscriber.subscribe("readings/d1", AT_LEAST_ONCE);

            source("readings", "--from", "readings");

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(subscriber.payloads()).containsExactly("{\"n\": 1}"));
        }
    }

    @Test
    void shouldWarnOfASourceWhoseIdsTheWorldDoesNotKnow() throws Exception {
        stack.create("unknown-ids", 1, Map.of());
        stack.produce(List.of(record("unknown-ids", null, "sensor/d1", "{}")));

        ChildProcess source = source("unknown-ids", "--from", "unknown-ids");

        awaitMetric(source, "hereabouts_source_published_total", 1);
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(source.output())
                .contains("none of the first published entities is in the world model", "'sensor/d1'", "'d1'"));
    }

    /** The system property {@code sink.backlog} sets another number of publications. */
    @Test
    @Timeout(value = 20, unit = TimeUnit.MINUTES)
    void shouldWriteTwoMillionPublicationsThatCameWhileTheSinkWasStopped() throws Exception {
        int count = Integer.getInteger("sink.backlog", 2_000_000);
        Duration timeout = Duration.ofMinutes(8);
        ChildProcess stopped = stack.start("sink", "-t", "backlog", "--to", "backlog", "--create");
        stopped.terminate(TIMEOUT);
        stack.publishNumbers("backlog", count);
        await().atMost(timeout).until(() -> stack.queued() >= count);

        Http sink = http(stack.restart(stopped));

        await().atMost(timeout)
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> sink.metrics().getOrDefault("hereabouts_sink_written_total", 0.0) >= count);
        BitSet written = new BitSet(count);
        stack.read("backlog", record -> written.set(Integer.parseInt(text(record.value()))));
        assertThat(written.cardinality()).isEqualTo(count);
        assertThat(sink.metrics()).containsEntry("hereabouts_sink_messages_lost_total", 0.0);
    }

    @Test
    @Tag("real-data")
    void shouldWriteTheShareOfANeighborhoodFromKcatToKcat() throws Exception {
        Path data = PublishedData.require("world");
        Files.createSymbolicLink(
                Path.of(stack.path("world")), data.resolve("world").toAbsolutePath());
        Files.createSymbolicLink(
                Path.of(stack.path("sensors")), data.resolve("sensors").toAbsolutePath());
        stack.succeed("world", "import", "--manifest", stack.file("berlin.world.json", RealCity.manifest()));
        String x = stack.file("x.json", RealCity.DETECTORS_AT_MAIN_ROADS);
        List<ObjectNode> rows = rows(data.resolve(RealCity.READINGS));
        stack.create("berlin.raw", 4, Map.of());
        String lines = rows.stream()
                .map(row -> row.path("mq_name").asText() + "|" + row + "\n")
                .collect(Collectors.joining());
        stack.kcat("-P", "-t", "berlin.raw", "-K", "|", "-l", stack.file("berlin.ndjson", lines));

        ChildProcess sink =
                stack.start("sink", "-t", "sensors/+/traffic", "--neighborhood", x, "--to", "berlin.x", "--create");
        ChildProcess source = stack.start(
                "source",
                "--from",
                "berlin.raw",
                "--mapping",
                Path.of("../../docs/examples/berlin-verkehrsdetektion.json").toString());
        awaitMetric(source, "hereabouts_source_published_total", rows.size());
        // One more publication about each detector marks the end, because any unexpected message would arrive before
        // it.
        List<String> detectors = new ArrayList<>();
        stack.run("resolve", x, "--json").json().path("selected").forEach(id -> detectors.add(id.asText()));
        assertThat(detectors).hasSize(20);
        detectors.forEach(id -> publisher.publish("sensors/" + id + "/traffic", AT_LEAST_ONCE, "last", "entity", id));
        awaitMetric(sink, "hereabouts_sink_written_total", 8_361);

        List<String> read = new ArrayList<>();
        for (String line :
                stack.kcat("-C", "-e", "-t", "berlin.x", "-K", "|").lines().toList()) {
            String[] parts = line.split("\\|", 2);
            if (!parts[1].equals("last")) {
                read.add(parts[0] + " " + JSON.readTree(parts[1]).path("q_kfz_mq_hr"));
            }
        }
        List<String> expected = rows.stream()
                .filter(row -> detectors.contains(row.path("mq_name").asText()))
                .map(row -> row.path("mq_name").asText() + " " + row.path("q_kfz_mq_hr"))
                .toList();
        assertThat(read).hasSize(8_361 - 20);
        assertThat(byDetector(read)).isEqualTo(byDetector(expected));
        assertThat(stack.records("berlin.x").get(0).timestamp())
                .isLessThan(Instant.parse("2024-04-01T00:00:00Z").toEpochMilli());
    }

    private static Map<String, List<String>> byDetector(List<String> lines) {
        return lines.stream().collect(Collectors.groupingBy(line -> line.substring(0, line.indexOf(' '))));
    }

    private static List<ObjectNode> rows(Path csv) throws Exception {
        List<String[]> lines;
        try (GZIPInputStream in = new GZIPInputStream(Files.newInputStream(csv))) {
            lines = text(in.readAllBytes())
                    .lines()
                    .map(line -> line.split(";", -1))
                    .toList();
        }
        List<ObjectNode> rows = new ArrayList<>();
        for (String[] cells : lines.subList(1, lines.size())) {
            ObjectNode row = JSON.createObjectNode().put("mq_name", cells[0]).put("tag", cells[1]);
            for (int i = 2; i < cells.length; i++) {
                row.put(lines.get(0)[i], new BigDecimal(cells[i]));
            }
            rows.add(row);
        }
        return rows;
    }

    @Test
    void shouldSendBadRecordsToDeadLettersAndGoOn() throws Exception {
        stack.create("bad.in", 1, Map.of());
        stack.create("bad.out", 1, Map.of("max.message.bytes", "2000"));
        stack.produce(Stream.of(
                        "{\"n\": 1}",
                        "{oops",
                        "[1]",
                        "\0\0\0\0\1x",
                        null,
                        "{\"long\": \"" + "x".repeat(3_000) + "\"}",
                        "{\"n\": 2}")
                .map(value -> record("bad.in", null, "d1", value))
                .toList());
        ChildProcess sink = sink("bad", "--to", "bad.out");
        ChildProcess source = source("bad", "--from", "bad.in");

        assertThat(values("bad.out", 2)).containsExactly("{\"n\": 1}", "{\"n\": 2}");
        awaitMetric(source, "hereabouts_source_dead_letters_total{reason=\"undecodable\"}", 1);
        awaitMetric(source, "hereabouts_source_tombstones_total", 1);
        awaitMetric(source, "hereabouts_source_lag", 0);
        assertThat(stack.deadLetters("bad.in"))
                .map(letter -> header(letter, "source-offset") + " " + header(letter, "reason"))
                .containsExactly("1 json", "2 json", "3 undecodable");
        awaitMetric(sink, "hereabouts_sink_dead_letters_total{reason=\"too_long\"}", 1);
        assertThat(stack.deadLetters("bad.out")).singleElement().satisfies(letter -> assertThat(letter.value())
                .hasSizeGreaterThan(3_000));
        assertThat(http(sink).status("/health/ready")).isEqualTo(200);
        assertThat(http(source).status("/health/ready")).isEqualTo(200);
    }

    @Test
    void shouldEndCyclesButLetNoHeaderHideARecordFromASink() throws Exception {
        stack.create("audit.in", 1, Map.of());
        stack.create("audit.out", 1, Map.of());
        sink("audit", "--to", "audit.out");
        ChildProcess source = source("audit", "--from", "audit.in");
        var returned = record("audit.in", null, "d1", "{\"n\": 1}");
        returned.headers().add("kafka-topic", "audit.in".getBytes(UTF_8));
        var forged = record("audit.in", null, "d1", "{\"n\": 2}");
        forged.headers().add("kafka-topic", "audit.out".getBytes(UTF_8));

        stack.produce(List.of(returned, forged));

        assertThat(values("audit.out", 1)).containsExactly("{\"n\": 2}");
        awaitMetric(source, "hereabouts_source_dead_letters_total{reason=\"loop\"}", 1);
    }

    @Test
    void shouldNotWriteToItsOwnInput() throws Exception {
        stack.create("loop", 1, Map.of());
        ChildProcess sink = sink("loop", "--to", "loop");
        source("loop", "--from", "loop");
        stack.produce(List.of(record("loop", null, "d1", "{}")));

        awaitMetric(sink, "hereabouts_sink_dead_letters_total{reason=\"loop\"}", 1);
        assertThat(stack.records("loop")).hasSize(1);
        CommandResult second = stack.run("sink", "-t", "#", "--to", "loop");
        assertThat(second.code()).isEqualTo(1);
        assertThat(second.err()).contains("is the input of a running source");
    }

    @Test
    void shouldWriteEnvelopesAndKeepTheEventTimeOfWhatWasQueued() throws Exception {
        ChildProcess json = stack.start(
                "sink",
                "-t",
                "bus/#",
                "--geofence",
                "CIRCLE (13.5 52.5, 100)",
                "--detect",
                "enter,exit",
                "--to",
                "depot",
                "--create",
                "--format",
                "json");
        stack.start("sink", "-t", "bus/#", "--to", "buses", "--create", "--format", "avro");
        publisher.publish(
                "bus/1", AT_LEAST_ONCE, "in", "entity", "bus/1", "location", "POINT (13.5 52.5)", "line", "M41");
        JsonNode enter = JSON.readTree(values("depot", 1).get(0));
        assertThat(enter.path("events").toString()).isEqualTo("[{\"event\":\"enter\",\"name\":\"depot\"}]");
        assertThat(enter.path("payload").asText()).isEqualTo("in");
        assertThat(json.terminate(TIMEOUT)).isEqualTo(ChildProcess.SIGTERM_EXIT_CODE);

        long before = System.currentTimeMillis();
        publisher.publish("bus/1", AT_LEAST_ONCE, "still", "entity", "bus/1", "location", "POINT (13.5 52.5)");
        publisher.publish("bus/1", AT_LEAST_ONCE, "out", "entity", "bus/1", "location", "POINT (14 52.5)");
        long after = System.currentTimeMillis();
        assertThat(stack.restart(json).output()).contains("resumed session");
        publisher.publish("bus/1", AT_LEAST_ONCE, "back", "entity", "bus/1", "location", "POINT (13.5 52.5)");

        List<ConsumerRecord<byte[], byte[]>> events = stack.awaitRecords("depot", 3);
        assertThat(events)
                .map(record -> header(record, "detect"))
                .containsExactly("enter depot", "exit depot", "enter depot");
        assertThat(events.get(1).timestamp()).isBetween(before, after);
        ConsumerRecord<byte[], byte[]> avro = stack.awaitRecords("buses", 4).get(0);
        Envelope envelope = Framing.decode(avro.value(), Envelope.class);
        assertThat(envelope.getEntity())
                .isEqualTo("bus/1")
                .isEqualTo(text(avro.key()))
                .isEqualTo(header(avro, "mqtt-topic"));
        assertThat(envelope.getEventTime())
                .isEqualTo(Instant.ofEpochMilli(avro.timestamp()).toString());
        assertThat(envelope.getPublicationId()).isEqualTo(header(avro, "publication-id"));
        assertThat(header(avro, "line")).isEqualTo("M41");
    }

    @Test
    void shouldWriteOnlyTheSubscriptionThatItWasLastStartedWith() throws Exception {
        String[] sink = {"sink", "--to", "changing", "--create", "-t", "old/#", "--content-filter", "payload.n > 0"};
        ChildProcess first = stack.start(sink);
        assertThat(first.output()).contains("Kafka topic changing did not exist; created it");
        first.terminate(TIMEOUT);
        sink[7] = "payload.n > 5";
        ChildProcess narrowed = stack.start(sink);
        publishNumbers("old/a", 1, 6);
        assertThat(values("changing", 1)).containsExactly("{\"n\":6}");

        ChildProcess twin = stack.start(sink);
        assertThat(narrowed.awaitExit(TIMEOUT)).isEqualTo(1);
        assertThat(narrowed.output()).contains("Another sink has taken over");
        twin.terminate(TIMEOUT);

        sink[5] = "new/#";
        assertThat(stack.start(sink).output()).contains("new session");
        publishNumbers("old/a", 7);
        publishNumbers("new/a", 8);
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(values("changing", 2).stream().distinct())
                        .containsExactly("{\"n\":6}", "{\"n\":8}"));
    }

    private void publishNumbers(String topic, int... numbers) {
        for (int n : numbers) {
            publisher.publish(topic, AT_LEAST_ONCE, "{\"n\":" + n + "}", "entity", "d1");
        }
    }

    @Test
    void shouldSubscribeAgainWhenTheEdgeHasLostItsSession() throws Exception {
        try (FaultProxy proxy = FaultProxy.to("127.0.0.1", stack.mqttPort())) {
            ChildProcess sink = sink("lost", "--to", "lost", "--create", "-p", String.valueOf(proxy.port()));
            proxy.cut();
            await().atMost(TIMEOUT).until(() -> sink.output().contains("Lost the edge at"));
            assertThat(http(sink).status("/health/ready")).isEqualTo(503);
            String clientId = sink.output().replaceAll("(?s).*new session (\\S+) .*", "$1");
            MqttTestClient.connected(stack.mqttPort(), clientId).close();
            proxy.restore();

            awaitMetric(sink, "hereabouts_sink_sessions_lost_total", 1);
            await().atMost(TIMEOUT).until(() -> http(sink).status("/health/ready") == 200);
            publisher.publish("lost/a", AT_LEAST_ONCE, "outside", "entity", "d2");
            publisher.publish("lost/a", AT_LEAST_ONCE, "inside", "entity", "d1");
            assertThat(values("lost", 1)).containsExactly("inside");
        }
    }

    @Test
    void shouldMarkOnlyTheRecordsThatASinkHasWrittenAsReplayed() throws Exception {
        stack.create("mixed", 1, Map.of("retention.ms", "-1"));
        var marked = record("mixed", 1_000L, "d1", "{}");
        marked.headers().add("replayed", "true".getBytes(StandardCharsets.UTF_8));
        stack.produce(List.of(record("mixed", 1_000L, "d1", "{}"), marked));
        sink("mixed", "--to", "marks", "--create");

        source("mixed", "--from", "mixed");

        assertThat(values("marks", 2)).hasSize(2);
        assertThat(stack.records("marks"))
                .map(each -> each.headers().lastHeader("replayed") != null)
                .containsExactly(false, true);
    }

    @Test
    void shouldRewindOnceForEachSince() throws Exception {
        stack.create("history", 1, Map.of("retention.ms", "-1"));
        stack.produce(IntStream.of(1, 2, 3)
                .mapToObj(day -> record(
                        "history",
                        Instant.parse("2024-03-0" + day + "T12:00:00Z").toEpochMilli(),
                        "d1",
                        "{\"day\":" + day + "}"))
                .toList());
        sink("history", "--to", "replayed", "--create");

        ChildProcess source = source("history", "--from", "history", "--since", "2024-03-03T00:00Z");
        assertThat(values("replayed", 1)).containsExactly("{\"day\":3}");
        awaitMetric(source, "hereabouts_source_published_total", 1);
        source.terminate(TIMEOUT);
        stack.produce(List.of(record("history", null, "d1", "{\"day\":4}")));
        source = stack.restart(source);
        awaitMetric(source, "hereabouts_source_published_total", 1);
        source.terminate(TIMEOUT);
        source("history", "--from", "history", "--since", "2024-03-02T00:00Z", "--rate", "2");

        assertThat(values("replayed", 5))
                .map(value -> value.replaceAll("\\D", ""))
                .containsExactly("3", "4", "2", "3", "4");
        assertThat(stack.records("replayed").get(0).timestamp())
                .isEqualTo(Instant.parse("2024-03-03T12:00:00Z").toEpochMilli());
    }

    @Test
    @Tag("chaos")
    void shouldLoseNothingThroughKillsAndAPartitionExpansion() throws Exception {
        stack.create("chaos.in", 3, Map.of());
        try (FaultProxy proxy = FaultProxy.to("127.0.0.1", stack.mqttPort())) {
            ChildProcess sink = stack.start(
                    "sink", "-t", "chaos/#", "--to", "chaos.out", "--create", "-p", String.valueOf(proxy.port()));
            ChildProcess source = source("chaos", "--from", "chaos.in");
            AtomicBoolean done = new AtomicBoolean();
            AtomicInteger produced = new AtomicInteger();
            ExecutorService thread = Executors.newSingleThreadExecutor();
            Future<?> producing = thread.submit(() -> {
                while (!done.get()) {
                    int n = produced.get();
                    stack.produce(List.of(record("chaos.in", null, "e" + n % 20, "{\"n\":" + n + "}")));
                    produced.incrementAndGet();
                }
                return null;
            });
            try {
                awaitProgress(sink);
                sink.kill();
                source.kill();
                source = stack.restart(source);
                sink = stack.restart(sink);
                awaitProgress(sink);
                proxy.cut();
                proxy.restore();
                stack.succeed("topics", "expand", "--partitions", "15");
                awaitProgress(sink);
                // The source is paused during an expansion, so it resumes on a generation that has been sealed.
                source.pause();
                stack.succeed("topics", "expand", "--partitions", "16");
                source.resume();
                awaitProgress(sink);
            } finally {
                done.set(true);
                thread.shutdown();
            }
            producing.get();

            await().atMost(TIMEOUT).untilAsserted(() -> assertThat(
                            values("chaos.out", 0).stream().distinct().count())
                    .isEqualTo(produced.get()));
        }
        Map<String, String> ids = new HashMap<>();
        Map<String, Integer> last = new HashMap<>();
        List<ConsumerRecord<byte[], byte[]>> records = stack.records("chaos.out");
        for (ConsumerRecord<byte[], byte[]> record : records) {
            String id = header(record, "publication-id");
            String before = ids.put(text(record.value()), id);
            if (before == null) {
                int n = JSON.readTree(record.value()).path("n").asInt();
                assertThat(n).as("order of an entity").isGreaterThan(last.getOrDefault(text(record.key()), -1));
                last.put(text(record.key()), n);
            } else {
                assertThat(id).as("id of a duplicate").isEqualTo(before);
            }
        }
        System.out.println("connect: " + ids.size() + " records, " + (records.size() - ids.size()) + " duplicates");
    }

    private static void awaitProgress(ChildProcess sink) throws Exception {
        String written = "hereabouts_sink_written_total";
        double before = http(sink).metrics().getOrDefault(written, 0.0);
        await().atMost(TIMEOUT).until(() -> http(sink).metrics().getOrDefault(written, 0.0) > before + 500);
    }

    @Test
    void shouldSayWhyItCannotStart() throws Exception {
        String mapping = mapping("any");
        assertFails(
                "Kafka topic missing does not exist; create it, or add --create", "sink", "-t", "#", "--to", "missing");
        assertFails("Kafka topic missing does not exist", "source", "--from", "missing", "--mapping", mapping);
        assertFails(
                "refused the subscription",
                "sink",
                "-t",
                "#",
                "--neighborhood",
                stack.path("unknown.json"),
                "--to",
                "unknown",
                "--create");
        assertFails(
                "Schema registry at http://127.0.0.1:1 does not answer",
                "source",
                "--from",
                "unknown",
                "--mapping",
                mapping,
                "--registry",
                "http://me:secret@127.0.0.1:1");
    }

    private void assertFails(String why, String... args) {
        CommandResult result = stack.run(args);
        assertThat(result.code()).as(result.err()).isEqualTo(1);
        assertThat(result.err()).contains(why).doesNotContain("secret");
    }

    /** Starts a sink for {@code <level>/#} in the neighborhood that contains detector d1 but not d2. */
    private ChildProcess sink(String level, String... more) {
        return stack.start(Stream.concat(
                        Stream.of("sink", "-t", level + "/#", "--neighborhood", stack.path("near.json")),
                        Stream.of(more))
                .toArray(String[]::new));
    }

    private ChildProcess source(String level, String... more) throws Exception {
        return stack.start(Stream.concat(Stream.of("source", "--mapping", mapping(level)), Stream.of(more))
                .toArray(String[]::new));
    }

    private String mapping(String level) throws Exception {
        return stack.file(level + ".json", "{\"entity\": \"{kafka.key}\", \"topic\": \"" + level + "/{kafka.key}\"}");
    }

    private List<String> values(String topic, int count) {
        return stack.awaitRecords(topic, count).stream()
                .map(record -> text(record.value()))
                .toList();
    }

    private static ProducerRecord<byte[], byte[]> record(
            String topic, @Nullable Long time, String key, @Nullable String value) {
        return new ProducerRecord<>(topic, null, time, bytes(key), value == null ? null : bytes(value));
    }
}
