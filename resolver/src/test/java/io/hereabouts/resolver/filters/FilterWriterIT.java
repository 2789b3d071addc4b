package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.resolver.TestCity;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.resolver.ownership.OffsetTracker;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.FailedWrite;
import io.hereabouts.testkit.kafka.KafkaProxy;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class FilterWriterIT {
    private static final EpochVersion VERSION = new EpochVersion(1, 1);

    private final OffsetTracker offsets = new OffsetTracker();
    private final List<Exception> failures = new CopyOnWriteArrayList<>();

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private final KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
    private final TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 1, (short) 1, Duration.ofHours(1));
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

    @BeforeEach
    void createTopics() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
    }

    /** A later interest or answer would cause a SUBACK, although routers lack the slice that has failed. */
    @Test
    void shouldNeitherWriteNorAnswerAfterAFailedWriteUntilTheNextEpoch() throws Exception {
        InputOffset request = new InputOffset(0, 0);
        offsets.begin(0, 0);
        offsets.started(request);
        try (KafkaProxy proxy = KafkaProxy.before(broker, new FailedWrite("given-up"));
                FilterWriter writer = new FilterWriter(
                        new KafkaConnection(proxy.bootstrapServers(), FailedWrite.SETTINGS),
                        topics,
                        new FilterMetrics(meters))) {
            perform(writer, List.of(put("given-up")), List.of());
            perform(writer, List.of(), List.of(request));
            perform(writer, List.of(put("overtaking")), List.of());

            assertThat(failures).isNotEmpty();
            assertThat(storedKeys()).isEmpty();
            assertThat(offsets.unfinished()).isOne();

            writer.beginEpoch();
            perform(writer, List.of(put("repeated")), List.of(request));

            assertThat(storedKeys()).singleElement().asString().contains("repeated");
            assertThat(offsets.unfinished()).isZero();
        }
    }

    private static Write put(String filter) {
        return new Write.PutInterest(
                0, TestCity.interest(TestCity.sensorsIn("zone/0"), filter, EdgeId.of("e")), VERSION, 0);
    }

    private void perform(FilterWriter writer, List<Write> writes, List<InputOffset> done) {
        writer.perform(
                new Decision(writes, List.of(), done, List.of(), List.of()), offsets, failures::add, unsent -> {});
        writer.flush();
    }

    private List<String> storedKeys() {
        List<String> keys = new ArrayList<>();
        TopicReader.readAll(
                kafka, topics.filters(), record -> keys.add(new String(record.key(), StandardCharsets.UTF_8)));
        return keys;
    }
}
