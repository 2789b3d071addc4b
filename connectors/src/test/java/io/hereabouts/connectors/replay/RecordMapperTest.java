package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.avro.Publication;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecordMapperTest {

    private static final String KEYED = "{\"entity\": \"{kafka.key}\", \"topic\": \"traffic/{kafka.key}\"}";

    @Test
    void shouldDefaultToTheTimestampAndTheValueOfARecord() throws Exception {
        Publication publication = map(KEYED, 0, 7, "d1", "{ \"speed\": 57.0 }");

        assertThat(publication.getTopic()).isEqualTo("traffic/d1");
        assertThat(publication.getEventTime()).isEqualTo(1_234);
        assertThat(publication.getContentType()).isEqualTo("application/json");
        assertThat(publication.getPayload().array())
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("{ \"speed\": 57.0 }");
    }

    @Test
    void shouldGiveTheSameIdOnlyToTheSameRecord() throws Exception {
        assertThat(map(KEYED, 0, 7, "d1", "{}").getPublicationId())
                .isEqualTo(map(KEYED, 0, 7, "d1", "{}").getPublicationId())
                .isNotEqualTo(map(KEYED, 0, 8, "d1", "{}").getPublicationId())
                .isNotEqualTo(map(KEYED, 1, 7, "d1", "{}").getPublicationId());
    }

    @Test
    void shouldRefuseARecordThatDoesNotFit() {
        assertThatThrownBy(() -> map(KEYED, 0, 0, null, "{}")).hasMessage("has no kafka.key");
        String doubling = "{\"entity\": \"e\", \"topic\": \"t\", \"payload\": {\"template\": \"{a}{a}\"}}";
        assertThatThrownBy(() -> map(doubling, 0, 0, null, "{\"a\": \"" + "x".repeat(600_000) + "\"}"))
                .hasMessage("payload has 1200000 bytes, expected at most 1048576");
    }

    @Test
    void shouldRefuseARecordThatAnEdgeWouldNotDeliver() {
        assertThatThrownBy(() -> map(KEYED, 0, 0, "d\uffff", "{}"))
                .isInstanceOf(BadLineException.class)
                .hasMessageContainingAll("entity id", "U+FFFF at index 1");
        assertThatThrownBy(() -> map("{\"entity\": \"e\", \"topic\": \"t/{kafka.key}\"}", 0, 0, "\n", "{}"))
                .isInstanceOf(BadLineException.class)
                .hasMessageContainingAll("topic name", "U+000A at index 2");
    }

    @Test
    void shouldRefuseARecordThatForgesAnEventOfTheTracker() {
        assertThatThrownBy(() -> map(
                        "{\"entity\": \"e\", \"topic\": \"{kafka.key}\"}", 0, 0, "$hereabouts/events/a/silent", "{}"))
                .isInstanceOf(BadLineException.class)
                .hasMessageContaining("begins with $");
    }

    @Test
    void shouldRefuseAMappingThatNeedsFiles() {
        assertThatThrownBy(() -> Mapping.parseForRecords("{\"format\": \"csv\", \"fileName\": \"(?<id>.*)\"}"))
                .hasMessageContainingAll(
                        "format: expected none", "fileName: is allowed only for files", "entity: is missing");
    }

    @Test
    void shouldTakeZeroZeroForNoLocation() throws Exception {
        String located = KEYED.replaceFirst("\\{", "{\"location\": {\"lon\": \"x\", \"lat\": \"y\"},");

        assertThat(map(located, 0, 0, "d1", "{\"x\": 0, \"y\": 0.0}").getLocation())
                .isNull();
        assertThat(map(located, 0, 0, "d1", "{\"x\": 0, \"y\": 51.5}").getLocation())
                .isNotNull();
    }

    private static Publication map(String mapping, int partition, long offset, @Nullable String key, String value)
            throws Exception {
        byte[] json = value.getBytes(StandardCharsets.UTF_8);
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(
                "readings",
                partition,
                offset,
                1_234,
                TimestampType.CREATE_TIME,
                -1,
                -1,
                key == null ? null : key.getBytes(StandardCharsets.UTF_8),
                json,
                new RecordHeaders(),
                Optional.empty());
        return new RecordMapper(Mapping.parseForRecords(mapping))
                .map(record, json, List.of())
                .publication();
    }
}
