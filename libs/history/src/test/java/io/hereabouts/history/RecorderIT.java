package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.event.StrayRule;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.world.postgis.PostgisConnection;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests two recorders on one Kafka and one PostGIS. */
class RecorderIT {

    private static final int VANS = 8;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final Started started = new Started();
    private final TestKafka shared = started.add(TestKafka.shared());
    private final KafkaConnection kafka = new KafkaConnection(shared.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    private final TopicCatalogue topics = new TopicCatalogue(shared.prefix(), 2, (short) 1, Duration.ofDays(1));
    private final KafkaProducer<byte[], byte[]> producer = started.add(new KafkaProducer<>(kafka.producer("test")));
    private final TestPostgis.Database postgis = TestPostgis.shared().newDatabase();

    @AfterEach
    void stop() {
        started.close();
    }

    @Test
    void shouldBackfillANewRuleShareThePartitionsAndStoreEachMessageOnceThroughAnOutage() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            Set<String> needed = Set.of(
                    topics.publications(), topics.events(), topics.rules(), topics.generations(), topics.deadLetters());
            admin.create(topics.fixed().stream()
                    .filter(topic -> needed.contains(topic.name()))
                    .toList());
        }
        FaultProxy network = started.add(FaultProxy.to(postgis.host(), postgis.port()));
        String url = "jdbc:postgresql://127.0.0.1:" + network.port() + "/" + postgis.name();
        HistoryDatabase database =
                started.add(HistoryDatabase.postgis(PostgisConnection.of(url, postgis.user(), postgis.password())));
        RecorderConfig config = new RecorderConfig(
                kafka, topics, DescriptorLimits.DEFAULT, Publications.NAMES, 30, 90, Optional.empty());
        List<MeterRegistry> metrics = List.of(new SimpleMeterRegistry(), new SimpleMeterRegistry());
        for (MeterRegistry each : metrics) {
            started.add(Recorder.launch(config, database, each));
        }
        publish(1);
        awaitRecorded(database);
        assertThat(postgis.sql("SELECT count(*) FROM history.messages"))
                .as("positions need no rule")
                .isEqualTo("" + VANS);
        started.add(new RulesStore(kafka, topics)).set("""
                history: {fleet: {topic: 'fleet/#'}}
                collections: {sites: {geofences: {stages: [{categories: [site]}]}, max-speed: off}}
                """, "");
        await().atMost(TIMEOUT).until(() -> !coverage(database).rules().isEmpty());
        await().atMost(TIMEOUT)
                .until(() -> database.read(MaxSpeeds::load).ruleFor("fleet/1").equals(StrayRule.OFF));
        awaitRecorded(database);
        assertThat(postgis.sql("SELECT count(*) FROM history.messages")).isEqualTo("" + VANS);

        ConsumerGroups groups = new ConsumerGroups(started.add(Admin.create(kafka.base("test"))));
        await().atMost(TIMEOUT)
                .until(() -> groups.members(topics.recorderGroup()).orElse(0) == 2
                        && groups.isStable(topics.recorderGroup()));
        postgis.sql("ALTER TABLE history_data.messages ADD CHECK (entity <> 'van/0' OR lon <> 2)");
        Instant outage = Instant.now();
        await().atMost(TIMEOUT).until(() -> !groups.isBehind(topics.recorderGroup(), topics.publications(), outage));
        network.cut();
        publish(2);
        await().atMost(TIMEOUT).until(() -> metrics.stream().allMatch(each -> metric(each, "failing") == 1));
        assertThat(List.of(outage, Instant.now().plusSeconds(1)))
                .map(time -> groups.isBehind(topics.recorderGroup(), topics.publications(), time))
                .containsExactly(false, true);
        network.restore();
        awaitRecorded(database);

        assertThat(postgis.sql("SELECT count(*) FROM history.messages")).isEqualTo("" + (2 * VANS - 1));
        await().atMost(TIMEOUT).until(() -> metrics.stream().allMatch(each -> metric(each, "failing") == 0));
        assertThat(metrics).allMatch(each -> metric(each, "rows") > 0);
        assertThat(metrics.stream().mapToDouble(each -> metric(each, "rows")).sum())
                .as("the rule has taken over the first positions")
                .isEqualTo(3 * VANS - 1);
        List<String> deadLetters = new ArrayList<>();
        TopicReader.readAll(kafka, topics.deadLetters(), record -> deadLetters.add(new String(record.key(), UTF_8)));
        assertThat(deadLetters).containsExactly("van/0");
    }

    private void publish(double lon) throws Exception {
        for (int van = 0; van < VANS; van++) {
            byte[] value = Framing.encode(Publications.fix("fleet/" + van, Instant.now(), lon, "{}"));
            producer.send(new ProducerRecord<>(topics.publications(), van % 2, ("van/" + van).getBytes(UTF_8), value))
                    .get();
        }
    }

    private static void awaitRecorded(HistoryDatabase database) {
        Instant now = Instant.now();
        await().atMost(TIMEOUT).ignoreException(HistoryException.class).until(() -> {
            Instant until = coverage(database).until();
            return until != null && until.isAfter(now);
        });
    }

    private static Coverage coverage(HistoryDatabase database) throws HistoryException {
        return new HistoryQueries(database).messageCoverage(null, List.of(), TimeRange.ALL, Instant.now());
    }

    private static double metric(MeterRegistry metrics, String name) {
        return metrics.get("hereabouts.history." + name)
                .tag("table", "messages")
                .meter()
                .measure()
                .iterator()
                .next()
                .getValue();
    }
}
