package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cluster.state.StateFollower;
import io.hereabouts.connectors.UserTopic;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.kafka.KafkaSourceConfig;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Measure;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.Recorder;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.kafka.LogFiles;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.WebhookReceiver;
import io.hereabouts.tracker.Tracker;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Cuts the ends of the Kafka topics that a source, a tracker, a webhook and a recorder read. Before they can reach
 * Kafka again, new records have overrun their offsets.
 */
class TrackerTruncationIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final String READINGS = "readings";
    private static final String HOT = "{\"celsius\": 20}";

    private final Started started = new Started();
    private final int port = Ports.free();
    private final Set<String> expected = new HashSet<>();
    private EmbeddedKafka broker;
    private Wiring wiring;
    private WebhookReceiver receiver;
    private HistoryDatabase history;
    private MeterRegistry metrics;

    @TempDir
    Path directory;

    @BeforeEach
    void start() throws Exception {
        broker = EmbeddedKafka.launch(directory.resolve("kafka"), port);
        started.add(() -> broker.close());
        wiring = Wiring.of(Settings.load(
                Optional.empty(),
                Map.of(
                        "kafka.bootstrap-servers",
                        broker.bootstrapServers(),
                        "topics.partitions",
                        "1",
                        "data",
                        directory.toString()),
                Map.of()));
        try (TopicAdmin topics = new TopicAdmin(wiring.kafka(), wiring.topics());
                Admin admin = Admin.create(wiring.kafka().base("test"))) {
            topics.create(wiring.topics().fixed());
            topics.create(List.of(wiring.topics().trackerChangelog()));
            admin.createTopics(List.of(new NewTopic(READINGS, 1, (short) 1)))
                    .all()
                    .get();
        }
        receiver = started.add(new WebhookReceiver(0));
        history = started.add(wiring.history());
        wiring.applyRules("""
                alarms: {hot: {topic: cargo, raise: 'payload.celsius > 8'}}
                history: {all: {topic: cargo}}
                webhooks: {all: {events: '#', url: '%s', body: '{{entity}}'}}
                """.formatted(receiver.url("/")));
    }

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    void shouldContinueAtTheDivergentOffsetsWhenStartedAfterward() throws Exception {
        Started services = launch();
        LogFiles flushed = processKeptAndLostRecords();
        services.close();

        cutAndOverrun(flushed, "readings-0|__transaction_state-0|.*(publications|events|changelog)-0");
        launch();

        assertOnlyNewRecordsAreProcessed();
        assertThat(metrics.get("hereabouts.tracker.entities").gauge().value())
                .as("the store has the same entities as its changelog")
                .isEqualTo((double) keys(wiring.topics().trackerChangelog().name()).stream()
                        .filter(entity -> !entity.equals("deleted"))
                        .distinct()
                        .count());
    }

    @Test
    void shouldContinueAtTheDivergentOffsetsWhileRunning() throws Exception {
        launch();
        Set<String> state = followState();

        cutAndOverrun(processKeptAndLostRecords(), "readings-0|.*[.](publications|events|state)-0");

        assertOnlyNewRecordsAreProcessed();
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(state)
                        .contains("kept/reading/0", "new/reading/0")
                        .doesNotContain("lost/reading/0"));
    }

    @Test
    void shouldReplaceTheTransactionalIdWhileRunning() throws Exception {
        launch();

        cutAndOverrun(processKeptAndLostRecords(), "__transaction_state-0");

        await().atMost(TIMEOUT.multipliedBy(2))
                .untilAsserted(() -> assertThat(posted()).containsAll(expected));
    }

    private Started launch() throws Exception {
        Started services = started.add(new Started());
        metrics = new SimpleMeterRegistry();
        services.add(Tracker.launch(wiring.tracker(), new InMemoryWorld(ResolutionLimits.DEFAULT), metrics));
        services.add(Recorder.launch(wiring.recorder(), history, metrics));
        RowMapping mapping = RowMapping.parseForRecords("{\"entity\": \"{kafka.key}\", \"to\": \"cargo\"}");
        services.add(new KafkaSourceConfig("test", new UserTopic(READINGS, false, null), mapping, null, 0, false, null)
                .launch(wiring.settings(), wiring.topics(), metrics));
        return services;
    }

    private Set<String> followState() {
        Set<String> entities = ConcurrentHashMap.newKeySet();
        StateFollower.Table table = new StateFollower.Table() {
            @Override
            public void apply(EntityId id, byte @Nullable [] value, @Nullable String owner) {
                entities.add(id.value());
            }

            @Override
            public void clear() {
                entities.clear();
            }
        };
        started.add(new StateFollower(wiring.kafka(), wiring.topics(), "test-state", table, metrics.counter("bad")))
                .start();
        return entities;
    }

    private LogFiles processKeptAndLostRecords() throws Exception {
        try (var producer = new KafkaProducer<byte[], byte[]>(wiring.kafka().producer("test"))) {
            // The tracker and the recorder each write a dead letter whenever they read this record.
            send(producer, wiring.topics().publications(), "undecodable", new byte[1]);
        }
        write("kept", 1);
        awaitProcessed();
        LogFiles flushed = LogFiles.measure(directory.resolve("kafka"));
        for (String batch : List.of("lost", "also-lost")) {
            write(batch, 1);
            awaitProcessed();
        }
        return flushed;
    }

    private void cutAndOverrun(LogFiles flushed, String partitions) throws Exception {
        broker.close();
        assertThat(flushed.cutBack(partitions)).isPositive();
        // Running services do not find the broker on another port.
        broker = EmbeddedKafka.launch(directory.resolve("kafka"), 0);
        write("new", 20);
        broker.close();
        broker = EmbeddedKafka.launch(directory.resolve("kafka"), port);
    }

    /** Writes to the inputs of all services. Each record has its own entity, and results in one event. */
    private void write(String batch, int count) throws Exception {
        try (var producer = new KafkaProducer<byte[], byte[]>(
                KafkaConnection.to(broker.bootstrapServers()).producer("test"))) {
            for (int i = 0; i < count; i++) {
                String reading = batch + "/reading/" + i;
                String message = batch + "/message/" + i;
                String event = batch + "/event/" + i;
                String json = "{\"event\": \"raised\", \"rule\": \"hot\", \"entity\": \"%s\", \"time\": \"%s\"}"
                        .formatted(event, Instant.now());
                send(producer, READINGS, reading, HOT.getBytes(UTF_8));
                send(producer, wiring.topics().publications(), message, publication("cargo", HOT));
                send(producer, wiring.topics().events(), event, publication(TrackerTopics.EVENTS + "hot/raised", json));
                // This imitates another tracker, which deletes an entity.
                send(producer, wiring.topics().trackerChangelog().name(), "deleted", null);
                expected.addAll(List.of(reading, message, event));
            }
        }
    }

    private static void send(KafkaProducer<byte[], byte[]> producer, String topic, String key, byte @Nullable [] value)
            throws Exception {
        producer.send(new ProducerRecord<>(topic, key.getBytes(UTF_8), value)).get();
    }

    private static byte[] publication(String topic, String payload) {
        return Framing.encode(Publication.newBuilder()
                .setTopic(topic)
                .setPublicationId(UUID.randomUUID().toString().replace("-", ""))
                .setPublisher("test")
                .setEdge("")
                .setQos(1)
                .setRetain(false)
                .setEventTime(System.currentTimeMillis())
                .setUserProperties(List.of())
                .setPayload(UTF_8.encode(payload))
                .build());
    }

    private void awaitProcessed() {
        HistoryQueries queries = new HistoryQueries(history);
        try (Admin admin = Admin.create(wiring.kafka().base("test"))) {
            await().atMost(TIMEOUT).ignoreExceptions().untilAsserted(() -> {
                assertThat(posted()).containsAll(expected);
                for (String entity : expected) {
                    assertThat(queries.series(
                                            new MessageSelection(
                                                    TimeRange.ALL, List.of(EntityId.of(entity)), null, null),
                                            Measure.of("celsius"),
                                            new Steps(Duration.ofDays(1), ZoneOffset.UTC),
                                            Instant.now())
                                    .steps())
                            .as(entity)
                            .hasSize(entity.contains("event") ? 0 : 1);
                }
                for (var group : admin.listGroups().all().get()) {
                    for (var commit : admin.listConsumerGroupOffsets(group.groupId())
                            .partitionsToOffsetAndMetadata()
                            .get()
                            .keySet()) {
                        assertThat(new ConsumerGroups(admin).lag(group.groupId(), commit.topic()))
                                .as(group.groupId())
                                .isZero();
                    }
                }
            });
        }
    }

    private void assertOnlyNewRecordsAreProcessed() throws Exception {
        Instant restart = Instant.now();
        awaitProcessed();
        assertThat(posted()).filteredOn(entity -> !entity.startsWith("new")).doesNotHaveDuplicates();
        assertThat(keys(wiring.topics().deadLetters())).hasSize(2);
        List<String> published = keys(wiring.topics().publications());
        assertThat(published).contains("new/event/0").containsOnlyOnce("kept/event/0");
        assertThat(published)
                .as("a reading and its event")
                .filteredOn("kept/reading/0"::equals)
                .hasSize(2);
        HistoryQueries queries = new HistoryQueries(history);
        assertThat(List.of(
                        queries.eventCoverage(TimeRange.ALL, restart),
                        queries.messageCoverage(null, List.of(), TimeRange.ALL, restart)))
                .allSatisfy(coverage -> assertThat(coverage.notRecorded())
                        .as("the time before the recording, and the gap")
                        .hasSize(2));
    }

    private List<String> posted() {
        return receiver.posts().stream().map(WebhookReceiver.Post::body).toList();
    }

    private List<String> keys(String topic) {
        List<String> keys = new ArrayList<>();
        TopicReader.readAll(wiring.kafka(), topic, record -> keys.add(new String(record.key(), UTF_8)));
        return keys;
    }
}
