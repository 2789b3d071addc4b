package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecordMapperTest {

    private static final String KEYED = "{\"entity\": \"{kafka.key}\", \"to\": \"traffic/{kafka.key}\"}";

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
    void shouldRetainARecordWithItsGeofenceUntilItsEnd() throws Exception {
        String mapping = "{entity: e, to: t, retain: true, geofence: '{/area}', expires: /end, time-format: iso}";
        String value = "{\"area\": \"%s\", \"end\": \"%s\"}";
        Instant end = Instant.now().plusSeconds(3_600);

        Publication publication = map(mapping, 0, 0, null, value.formatted("CIRCLE (13 52, 9)", end));

        assertThat(publication.getRetain()).isTrue();
        assertThat(publication.getGeofence()).isEqualTo("CIRCLE (13 52, 9)");
        assertThat(publication.getUserProperties()).containsOnlyOnce(new UserProperty("geofence", "CIRCLE (13 52, 9)"));
        assertThat(publication.getMessageExpiryInterval()).isBetween(3_000L, 3_600L);
        assertThat(publication.getEventTime()).isEqualTo(1_234);
        assertThatThrownBy(() -> map(mapping, 0, 0, null, value.formatted("AROUND (9)", end)))
                .hasMessage("geofence: AROUND needs a location, and the row has none");
        assertThatThrownBy(() -> map(mapping, 0, 0, null, value.formatted("ENTITY (a)", end)))
                .hasMessageStartingWith("geofence: cannot name an entity");
        byte[] ended = value.formatted("CIRCLE (13 52, 9)", Instant.EPOCH).getBytes(StandardCharsets.UTF_8);
        assertThat(new RecordMapper(RowMapping.parseForRecords(mapping), UserPropertyNames.DEFAULT)
                        .map(
                                new ConsumerRecord<>(
                                        "in",
                                        0,
                                        0,
                                        1,
                                        TimestampType.CREATE_TIME,
                                        0,
                                        0,
                                        null,
                                        ended,
                                        new RecordHeaders(),
                                        Optional.empty()),
                                ended,
                                List.of()))
                .isEqualTo(new RecordMapper.Result(List.of(), null));
    }

    @ParameterizedTest
    @ValueSource(strings = {"2024-10-27T00:30:00Z", "2024-10-27T01:30:00Z"})
    void shouldDateARepeatedLocalTimeByItsRecordAfterARestartAndInADuplicate(Instant sent) throws Exception {
        RecordMapper mapper = new RecordMapper(
                RowMapping.parseForRecords("{entity: e, to: t, time: /at, time-zone: Europe/Berlin}"),
                UserPropertyNames.DEFAULT);
        byte[] value = "{\"at\": \"2024-10-27 02:30\"}".getBytes(StandardCharsets.UTF_8);
        for (int offset = 0; offset < 2; offset++) {
            ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(
                    "in",
                    0,
                    offset,
                    sent.toEpochMilli() + 2_000,
                    TimestampType.CREATE_TIME,
                    0,
                    0,
                    null,
                    value,
                    new RecordHeaders(),
                    Optional.empty());

            assertThat(mapper.map(record, value, List.of()).publications())
                    .map(each -> each.publication().getEventTime())
                    .containsExactly(sent.toEpochMilli());
        }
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
        assertThatThrownBy(() -> map(KEYED, 0, 0, null, "{}")).hasMessage("to: kafka.key has no value");
        String doubling = "{entity: e, to: t, fields: {a: /a, b: /a}}";
        assertThatThrownBy(() -> map(doubling, 0, 0, null, "{\"a\": \"" + "x".repeat(600_000) + "\"}"))
                .hasMessage("payload: has more than 1048576 bytes as JSON");
    }

    @Test
    void shouldDecodeOtherFormats() throws Exception {
        byte[] cbor = HexFormat.of().parseHex("a1616e07");

        assertThat(map("{format: cbor, entity: e, to: t}", 0, 0, null, cbor)
                        .getPayload()
                        .array())
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("{\"n\":7}");
        assertThat(map("{entity: e, to: t, fields: {state: text}}", 0, 0, null, "on")
                        .getPayload()
                        .array())
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("{\"state\":\"on\"}");
    }

    @Test
    void shouldRefuseARecordThatAnEdgeWouldNotDeliver() {
        assertThatThrownBy(() -> map("{entity: '{kafka.key}', to: t}", 0, 0, "d\uffff", "{}"))
                .isInstanceOf(BadLineException.class)
                .hasMessageContainingAll("entity id", "U+FFFF at index 1");
        assertThatThrownBy(() -> map("{\"entity\": \"e\", \"to\": \"t/{kafka.key}\"}", 0, 0, "\n", "{}"))
                .isInstanceOf(BadLineException.class)
                .hasMessageContainingAll("topic name", "U+000A at index 2");
    }

    @Test
    void shouldRefuseARecordThatForgesAnEventOfTheTracker() {
        assertThatThrownBy(() ->
                        map("{\"entity\": \"e\", \"to\": \"{kafka.key}\"}", 0, 0, "$hereabouts/events/a/silent", "{}"))
                .isInstanceOf(BadLineException.class)
                .hasMessageContaining("is reserved");
    }

    @Test
    void shouldRefuseAMappingThatNeedsFiles() {
        assertThatThrownBy(() -> RowMapping.parseForRecords("{format: csv, file: {name: '(?<id>.*)'}}"))
                .hasMessageContainingAll(
                        "format: expected json", "file.name: is allowed only for files", "entity: is missing");
    }

    @Test
    void shouldTakeZeroZeroForNoLocation() throws Exception {
        String located = KEYED.replaceFirst("\\{", "{\"location\": {\"lon\": \"/x\", \"lat\": \"/y\"},");

        assertThat(map(located, 0, 0, "d1", "{\"x\": 0, \"y\": 0.0}").getLocation())
                .isNull();
        assertThat(map(located, 0, 0, "d1", "{\"x\": 0, \"y\": 51.5}").getLocation())
                .isNotNull();
    }

    private static Publication map(String mapping, int partition, long offset, @Nullable String key, String value)
            throws Exception {
        return map(mapping, partition, offset, key, value.getBytes(StandardCharsets.UTF_8));
    }

    private static Publication map(String mapping, int partition, long offset, @Nullable String key, byte[] value)
            throws Exception {
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(
                "readings",
                partition,
                offset,
                1_234,
                TimestampType.CREATE_TIME,
                -1,
                -1,
                key == null ? null : key.getBytes(StandardCharsets.UTF_8),
                value,
                new RecordHeaders(),
                Optional.empty());
        var result = new RecordMapper(RowMapping.parseForRecords(mapping), UserPropertyNames.DEFAULT)
                .map(record, value, List.of());
        BadLineException problem = result.problem();
        if (problem != null) {
            throw problem;
        }
        return result.publications().get(0).publication();
    }
}
