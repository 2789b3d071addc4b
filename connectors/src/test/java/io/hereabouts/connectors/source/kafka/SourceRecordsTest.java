package io.hereabouts.connectors.source.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.RegistryClient;
import io.hereabouts.connectors.TopicNaming;
import io.hereabouts.connectors.UserTopic;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.kafka.SourceRecords.Bad;
import io.hereabouts.connectors.source.kafka.SourceRecords.Good;
import io.hereabouts.connectors.source.kafka.SourceRecords.Tombstone;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SourceRecordsTest {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;

    private final SourceRecords live = records(false, null, NAMES);

    SourceRecordsTest() throws InvalidDocumentException {}

    @Test
    void shouldStopWithoutAZoneIfTheRecordsBeginWithALocalTime() throws Exception {
        String mapping = "{entity: e, to: t, time: /at}";
        var local = record(1, "{\"at\": \"2024-03-01 08:00\"}");
        SourceRecords running = records(mapping, false, null, NAMES);

        assertThatThrownBy(() -> records(mapping, false, null, NAMES).convert(local))
                .isInstanceOf(ConnectorException.class)
                .hasMessageContaining("add time-zone");
        assertThat(running.convert(record(0, "{\"at\": 1709280000}"))).isInstanceOf(Good.class);
        assertThat(running.convert(local)).isInstanceOf(Bad.class);
    }

    @Test
    void shouldNotLetARecordForgeUserProperties() throws Exception {
        var forged = record(
                0,
                "{\"replayed\": true}",
                "entity",
                "other",
                "publication-id",
                "1",
                "event-time",
                "2024-03-01T00:00:00Z",
                "detect",
                "enter depot",
                "messages-lost",
                "7",
                "line",
                "M41");

        assertThat(publication(live, forged)).isEqualTo(publication(live, record(0, "{\"replayed\": true}")));
        assertThat(properties(live, forged)).containsExactly("kafka-topic=readings");
    }

    @Test
    void shouldMarkARecordAsReplayedOnlyByTheOptionOrByTheHeaderThatASinkWrites() throws Exception {
        assertThat(properties(live, record(0, "{}", "replayed", "true")))
                .containsExactly("kafka-topic=readings", "replayed=true");
        for (String other : List.of("false", "TRUE", "1", "")) {
            var record = record(0, "{}", "replayed", other);
            assertThat(properties(live, record)).containsExactly("kafka-topic=readings");
            assertThat(properties(records(true, null, NAMES), record))
                    .containsExactly("kafka-topic=readings", "replayed=true");
        }
    }

    @Test
    void shouldReadOnlyTheHeadersThatHaveThePropertyPrefix() throws Exception {
        SourceRecords prefixed = records(false, null, new UserPropertyNames("h-"));

        assertThat(properties(prefixed, record(0, "{}", "replayed", "true", "kafka-topic", "readings")))
                .containsExactly("h-kafka-topic=readings");
        assertThat(properties(prefixed, record(0, "{}", "h-replayed", "true")))
                .containsExactly("h-kafka-topic=readings", "h-replayed=true");
    }

    /** A sink checks only the last origin, so a forged header cannot hide the record from the sink of that topic. */
    @Test
    void shouldListItsOwnKafkaTopicAfterTheValidEarlierOrigins() throws Exception {
        var record = record(0, "{}", "kafka-topic", "audit", "kafka-topic", "not a topic");
        record.headers().add("kafka-topic", null);

        assertThat(properties(live, record)).containsExactly("kafka-topic=audit", "kafka-topic=readings");
    }

    @Test
    void shouldEndALoopAtARecordThatHasPassedThroughThisKafkaTopic() throws Exception {
        assertThat(reason(record(0, "{}", "kafka-topic", "readings", "kafka-topic", "other")))
                .isEqualTo("loop");
    }

    @Test
    void shouldDistinguishEqualTopicsAndOffsetsOfTwoClusters() throws Exception {
        SourceRecords other = records(
                "{entity: '{kafka.key}', to: traffic}",
                false,
                null,
                UserPropertyNames.DEFAULT,
                new TopicNaming("a", "b"));

        assertThat(publication(other, record(0, "{}")).getPublicationId())
                .isNotEqualTo(publication(live, record(0, "{}")).getPublicationId());
        assertThat(properties(other, record(0, "{}", "kafka-topic", "readings@a", "kafka-topic", "audit")))
                .containsExactly("kafka-topic=readings", "kafka-topic=audit@b", "kafka-topic=readings@b");
        assertThat(properties(live, record(0, "{}", "kafka-topic", "readings@b")))
                .containsExactly("kafka-topic=readings@b", "kafka-topic=readings");
        Bad loop = (Bad) other.convert(record(0, "{}", "kafka-topic", "readings"));
        assertThat(loop.reason() + " " + loop.record().topic()).isEqualTo("loop readings@b");
    }

    @Test
    void shouldEndALoopThroughAHundredKafkaTopics() throws Exception {
        var record = record(0, "{}");
        IntStream.range(0, 99).forEach(i -> record.headers().add("kafka-topic", ("t" + i).getBytes(UTF_8)));
        assertThat(properties(live, record)).hasSize(100);

        record.headers().add("kafka-topic", "t99".getBytes(UTF_8));
        assertThat(reason(record)).isEqualTo("loop");
    }

    @Test
    void shouldNameTheReasonWhyARecordIsBad() throws Exception {
        assertThat(reason(record(0, "{oops"))).isEqualTo("json");
        assertThat(reason(record(0, "[1]"))).isEqualTo("json");
        assertThat(reason(record(0, "\0\0\0\0\1x"))).isEqualTo("undecodable");
        assertThat(reason(record(0, "{\"a\": \"" + "x".repeat(1 << 20) + "\"}")))
                .isEqualTo("too_long");
    }

    @Test
    void shouldSkipATombstone() throws Exception {
        assertThat(live.convert(record(0, null))).isInstanceOf(Tombstone.class);
    }

    private String reason(ConsumerRecord<byte[], byte[]> record) throws Exception {
        return ((Bad) live.convert(record)).reason();
    }

    private static Publication publication(SourceRecords records, ConsumerRecord<byte[], byte[]> record)
            throws Exception {
        return ((Good) records.convert(record)).mapped().get(0).publication();
    }

    private static List<String> properties(SourceRecords records, ConsumerRecord<byte[], byte[]> record)
            throws Exception {
        return publication(records, record).getUserProperties().stream()
                .map(property -> property.getName() + "=" + property.getValue())
                .toList();
    }

    static SourceRecords records(boolean isReplayed, @Nullable RegistryClient registry, UserPropertyNames names)
            throws InvalidDocumentException {
        return records("{entity: '{kafka.key}', to: traffic}", isReplayed, registry, names);
    }

    static SourceRecords records(
            String text, boolean isReplayed, @Nullable RegistryClient registry, UserPropertyNames names)
            throws InvalidDocumentException {
        return records(text, isReplayed, registry, names, TopicNaming.ONE_CLUSTER);
    }

    private static SourceRecords records(
            String text,
            boolean isReplayed,
            @Nullable RegistryClient registry,
            UserPropertyNames names,
            TopicNaming naming)
            throws InvalidDocumentException {
        RowMapping mapping = RowMapping.parseForRecords(text);
        UserTopic topic = new UserTopic("readings", false, null);
        return new SourceRecords(
                new KafkaSourceConfig("default", topic, mapping, null, 0, isReplayed, registry), names, naming);
    }

    /** Returns a record of partition 0 of the Kafka topic {@code readings}. The headers are name, value, and so on. */
    static ConsumerRecord<byte[], byte[]> record(long offset, @Nullable String value, String... headers) {
        var record = new ConsumerRecord<>(
                "readings",
                0,
                offset,
                1_234,
                TimestampType.CREATE_TIME,
                -1,
                -1,
                "d1".getBytes(UTF_8),
                value == null ? null : value.getBytes(UTF_8),
                new RecordHeaders(),
                Optional.empty());
        for (int i = 0; i < headers.length; i += 2) {
            record.headers().add(headers[i], headers[i + 1].getBytes(UTF_8));
        }
        return record;
    }
}
