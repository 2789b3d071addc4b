package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static io.hereabouts.cli.ConnectStack.TIMEOUT;
import static io.hereabouts.cli.ConnectStack.awaitMetric;
import static io.hereabouts.cli.ConnectStack.bytes;
import static io.hereabouts.cli.ConnectStack.header;
import static io.hereabouts.cli.ConnectStack.http;
import static io.hereabouts.cli.ConnectStack.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.FaultProxy;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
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
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests sink and source processes that connect a user's Kafka topics with a running stack. Each process takes seconds
 * to start, so these tests cover the wiring, and the unit tests of the module {@code connectors} cover the rules.
 */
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

    /** The backlog is 20 times the number of unacknowledged messages that an edge sends to a client. */
    @Test
    void shouldWriteWhatCameWhileTheSinkWasStoppedAndReportWhatKafkaHasDeleted() throws Exception {
        int count = 20_000;
        ChildProcess stopped = stack.start("sink", "-t", "backlog", "--to", "backlog", "--create");
        assertThat(stopped.output()).contains("Kafka topic backlog did not exist; created it");
        stopped.terminate(TIMEOUT);
        try (MqttTestClient witness = MqttTestClient.connected(stack.mqttPort(), "witness")) {
            witness.subscribe("backlog", AT_LEAST_ONCE);
            publisher.publish("backlog", AT_LEAST_ONCE, "too old");
            await().atMost(TIMEOUT).until(() -> witness.received().size() == 1);
        }
        stack.deleteDeliveriesUpTo("too old");
        stack.publishNumbers("backlog", count);
        await().atMost(TIMEOUT).until(() -> stack.queued() >= count);

        ChildProcess sink = stack.restart(stopped);

        awaitMetric(sink, "hereabouts_sink_written_total", count);
        assertThat(values("backlog", count))
                .isEqualTo(IntStream.range(0, count).mapToObj(String::valueOf).toList());
        assertThat(http(sink).metrics()).containsEntry("hereabouts_sink_messages_lost_total", 1.0);
        assertThat(sink.output()).contains("has lost 1 so far");
    }

    @Test
    @Tag("real-data")
    void shouldWriteTheShareOfANeighborhoodFromKcatToKcat() throws Exception {
        Path data = PublishedData.require("world");
        Files.createSymbolicLink(
                Path.of(stack.path("world")), data.resolve("world").toAbsolutePath());
        Files.createSymbolicLink(
                Path.of(stack.path("sensors")), data.resolve("sensors").toAbsolutePath());
        stack.succeed(
                "world",
                "import",
                "--manifest",
                stack.file("berlin.world.json", RealCity.manifest()),
                "--allow-refused");
        String x = stack.file("x.json", RealCity.DETECTORS_AT_MAIN_ROADS);
        List<ObjectNode> rows = rows(data.resolve(RealCity.READINGS)).stream()
                .filter(row -> row.path("tag").asText().matches("0[1-3]\\.03\\.2024"))
                .toList();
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
        stack.run("resolve", x, "--json", "--set=console.port=0")
                .json()
                .path("selected")
                .forEach(id -> detectors.add(id.asText()));
        assertThat(detectors).hasSize(20);
        detectors.forEach(id -> publisher.publish("sensors/" + id + "/traffic", AT_LEAST_ONCE, "last", "entity", id));
        List<String> expected = rows.stream()
                .filter(row -> detectors.contains(row.path("mq_name").asText()))
                .map(row -> row.path("mq_name").asText() + " " + row.path("q_kfz_mq_hr"))
                .toList();
        assertThat(expected).isNotEmpty();
        awaitMetric(sink, "hereabouts_sink_written_total", expected.size() + detectors.size());

        List<String> read = new ArrayList<>();
        for (String line :
                stack.kcat("-C", "-e", "-t", "berlin.x", "-K", "|").lines().toList()) {
            String[] parts = line.split("\\|", 2);
            if (!parts[1].equals("last")) {
                read.add(parts[0] + " " + JSON.readTree(parts[1]).path("q_kfz_mq_hr"));
            }
        }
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
    void shouldSendBadRecordsToDeadLettersAndRefuseALoop() throws Exception {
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
        assertThat(stack.deadLetters("bad.out"))
                .singleElement()
                .satisfies(letter -> assertThat(letter.value()).hasSizeGreaterThan(3_000));
        assertThat(http(sink).status("/health/ready")).isEqualTo(200);
        assertThat(http(source).status("/health/ready")).isEqualTo(200);
        assertFails("is the input of a running source", "sink", "-t", "#", "--to", "bad.in");
        assertFails("with another mapping", "source", "--from", "bad.in", "--mapping", mapping("other"));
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
        assertThat(text(events.get(0).key())).isEqualTo("bus/1");
        assertThat(header(events.get(0), "line")).isEqualTo("M41");
        assertThat(header(events.get(0), "publication-id"))
                .isEqualTo(enter.path("publicationId").asText());
    }

    @Test
    void shouldTakeOverTheSessionOfARunningSinkAndReplaceItsSubscription() throws Exception {
        ChildProcess wide = sink("changing", "--to", "changing", "--create", "--content-filter", "payload.n > 0");

        ChildProcess narrow = sink("changing", "--to", "changing", "--content-filter", "payload.n > 5");

        assertThat(wide.awaitExit(TIMEOUT)).isEqualTo(1);
        assertThat(wide.output()).contains("Another sink has taken over");
        assertThat(narrow.output()).contains("resumed session");
        publisher.publish("changing/a", AT_LEAST_ONCE, "{\"n\":1}", "entity", "d1");
        publisher.publish("changing/a", AT_LEAST_ONCE, "{\"n\":6}", "entity", "d1");
        assertThat(values("changing", 1)).containsExactly("{\"n\":6}");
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
    void shouldPublishHistorySinceATimeOnceAndWarnOfUnknownIds() throws Exception {
        stack.create("history", 1, Map.of("retention.ms", "-1"));
        stack.produce(List.of(recordOfDay(1), recordOfDay(2)));
        try (MqttTestClient subscriber = MqttTestClient.connected(stack.mqttPort(), "historian")) {
            subscriber.subscribe("history/#", AT_LEAST_ONCE);

            ChildProcess first =
                    source("history", "--from", "history", "--since", "2024-03-02T00:00Z", "--rate", "2", "--replayed");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(first.output())
                            .contains(
                                    "none of the first published entities is in the world model",
                                    "'sensor/d1'",
                                    "'d1'"));
            first.terminate(TIMEOUT);
            stack.produce(List.of(recordOfDay(3)));
            awaitMetric(stack.restart(first), "hereabouts_source_published_total", 1);

            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(subscriber.payloads()).containsExactly("{\"day\":2}", "{\"day\":3}"));
            Mqtt5Publish message = subscriber.received().element();
            assertThat(MqttPackets.propertyValues(message, "event-time")).containsExactly("2024-03-02T12:00:00Z");
            assertThat(MqttPackets.propertyValues(message, "replayed")).containsExactly("true");
        }
    }

    private static ProducerRecord<byte[], byte[]> recordOfDay(int day) {
        long noon = Instant.parse("2024-03-0" + day + "T12:00:00Z").toEpochMilli();
        return record("history", noon, "sensor/d1", "{\"day\":" + day + "}");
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

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(
                                    values("chaos.out", 0).stream().distinct().count())
                            .isEqualTo(produced.get()));
        }
        Map<String, String> ids = new HashMap<>();
        Map<String, Integer> last = new HashMap<>();
        for (ConsumerRecord<byte[], byte[]> record : stack.records("chaos.out")) {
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
    }

    private static void awaitProgress(ChildProcess sink) throws Exception {
        String written = "hereabouts_sink_written_total";
        double before = http(sink).metrics().getOrDefault(written, 0.0);
        await().atMost(TIMEOUT).until(() -> http(sink).metrics().getOrDefault(written, 0.0) > before + 100);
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
    private ChildProcess sink(String level, String... more) throws InterruptedException {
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
        return stack.file(level + ".json", "{\"entity\": \"{kafka.key}\", \"to\": \"" + level + "/{kafka.key}\"}");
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
