package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a replay turns rows into publications. */
class ReplayTest extends InMemoryReplay {

    @Test
    void shouldMakePublicationsOfRowsInOrderOfEventTime() throws Exception {
        Path file = file("mq;tag;stunde;q;v;ort;unused", "B;01.03.2024;1;7;48,5;;x", "A;01.03.2024;0;12;-1;\"A;B\";x");
        ReplayReport report = run(config(file, MAPPING));

        assertThat(sink.sent).hasSize(2);
        Publication first = sink.sent.get(0).publication();
        assertThat(sink.sent.get(0).entity()).isEqualTo(EntityId.of("mq/A"));
        assertThat(first.getTopic()).isEqualTo("sensors/A/traffic");
        assertThat(first.getEventTime())
                .isEqualTo(Instant.parse("2024-02-29T23:00:00Z").toEpochMilli());
        assertThat(text(first)).isEqualTo("{\"time\":\"2024-02-29T23:00:00Z\",\"q\":12,\"v\":-1,\"ort\":\"A;B\"}");
        assertThat(first.getContentType()).isEqualTo("application/json");
        assertThat(first.getPayloadFormatIndicator()).isEqualTo(1);
        assertThat(first.getPublisher()).isEqualTo("hereabouts-replay");
        assertThat(first.getQos()).isEqualTo(1);
        assertThat(first.getPublicationId()).matches("[0-9a-f]{32}");
        assertThat(text(sink.sent.get(1).publication()))
                .isEqualTo("{\"time\":\"2024-03-01T00:00:00Z\",\"q\":7,\"v\":48.5,\"ort\":null}");
        assertThat(report.lines()).isEqualTo(3);
        assertThat(report.sent()).isEqualTo(2);
        assertThat(report.acknowledged()).isEqualTo(2);
        assertThat(report.bad()).isZero();
        assertThat(report.firstEvent()).isEqualTo(Instant.parse("2024-02-29T23:00:00Z"));
        assertThat(report.lastEvent()).isEqualTo(Instant.parse("2024-03-01T00:00:00Z"));
        assertThat(sink.flushed).isTrue();
    }

    @Test
    void shouldLocateRowsByTheirColumns() throws Exception {
        Path file = file(
                "mq;tag;stunde;q;v;ort;x;y",
                "A;01.03.2024;0;1;1;x;13,4;52,5",
                "A;01.03.2024;1;1;1;x;;",
                "A;01.03.2024;2;1;1;x;13,4;",
                "A;01.03.2024;3;1;1;x;52,5;113,4",
                "A;01.03.2024;4;1;1;x;0,0;-0",
                "A;01.03.2024;5;1;1;x;0;51,5");

        ReplayReport report =
                run(config(file, MAPPING.replaceFirst("\\{", "{\"location\": {\"lon\": \"/x\", \"lat\": \"/y\"},")));

        assertThat(sink.sent)
                .extracting(sent -> sent.publication().getLocation())
                .containsExactly(
                        new LonLat(13.4, 52.5, 0f, true, null), null, null, new LonLat(0.0, 51.5, 0f, true, null));
        assertThat(report.warnings()).isEqualTo(Map.of("no_fix", 1L));
        assertThat(bad)
                .satisfiesExactly(
                        line -> assertThat(line).contains(":4 ", "/y has no value"),
                        line -> assertThat(line).contains(":5 ", "latitude 113.4 are not degrees"));
    }

    @Test
    void shouldGiveARowTheSamePublicationIdEachTimeAndNoOtherRow() throws Exception {
        String header = "mq;tag;stunde;q;v;ort";
        String row = "A;01.03.2024;0;1;1;x";
        run(config(file(header, row, row), MAPPING));
        List<String> first = sink.ids();
        assertThat(first).doesNotHaveDuplicates();

        sink.sent.clear();
        run(config(file(header, row, row), MAPPING));
        assertThat(sink.ids()).isEqualTo(first);

        sink.sent.clear();
        run(config(file(header, row, "A;01.03.2024;0;2;1;x"), MAPPING));
        assertThat(sink.ids()).first().isEqualTo(first.get(0));
        assertThat(sink.ids()).last().isNotEqualTo(first.get(1));
    }

    @Test
    void shouldKeepThePublicationIdsOfARenamedFile() throws Exception {
        Path file = file("mq;tag;stunde;q;v;ort", "A;01.03.2024;0;1;1;x");

        run(config(file, MAPPING));
        run(config(Files.move(file, directory.resolve("renamed.csv")), MAPPING));

        assertThat(sink.ids()).hasSize(2).containsOnly(sink.ids().get(0));
    }

    @Test
    void shouldGiveEqualLinesOtherPublicationIdsIfTheHeaderOrTheFileNameChangesTheirMeaning() throws Exception {
        String mapping = """
                {"entity": "gate", "to": "gate", "time": "{/day} {/hour}", "time-format": "yyyy-MM-dd H",
                 "time-zone": "UTC", "fields": {"in": "/in"}, "file": {"name": "(?<day>.{10}).*"}}""";

        run(config(file("2024-03-01-a.csv", "hour,in,out", "8,1,2"), mapping));
        run(config(file("2024-03-01-b.csv", "hour,out,in", "8,1,2"), mapping));
        run(config(file("2024-03-02-a.csv", "hour,in,out", "8,1,2"), mapping));

        assertThat(sink.ids()).hasSize(3).doesNotHaveDuplicates();
    }

    @Test
    void shouldReadNdjsonWithFieldsPointersAndTheNameOfTheFile() throws Exception {
        Path file = directory.resolve("sensors-42.ndjson.gz");
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file))) {
            out.write("""
                    {"at": 1700000001, "data": {"speed": 57.10, "unit": "km/h", "tags": [1, 2]}, "n": 1}
                    {"at": 1700000000.5, "data": {"speed": null}, "id": "of the line"}
                    {"at": 1700000002, "data": {"speed": "57"}}
                    {"data": {}}
                    [1]
                    {"at": 1, "at": 2}
                    {"at": {"t": 1}}
                    {"at": 170000000
                    """.getBytes(StandardCharsets.UTF_8));
        }
        ReplayReport report = run(config(file, """
                {"entity": "s/{/id}", "to": "t/{/id}", "time": "/at", "time-format": "epoch-seconds",
                 "fields": {"time": "event_time", "id": "/id", "speed": "/data/speed",
                            "unit": "/data/unit", "tags": "/data/tags"},
                 "file": {"name": "sensors-(?<id>\\\\d+)\\\\..*"}}"""));

        assertThat(sink.sent)
                .extracting(s -> s.entity() + " " + text(s.publication()))
                .containsExactly(
                        "s/42 {\"time\":\"2023-11-14T22:13:20.500Z\",\"id\":\"42\",\"speed\":null}",
                        "s/42 {\"time\":\"2023-11-14T22:13:21Z\",\"id\":\"42\",\"speed\":57.10,\"unit\":\"km/h\",\"tags\":[1,2]}",
                        "s/42 {\"time\":\"2023-11-14T22:13:22Z\",\"id\":\"42\",\"speed\":\"57\"}");
        assertThat(bad).hasSize(5);
        assertThat(bad.subList(0, 2))
                .containsExactly(
                        "sensors-42.ndjson.gz:4 time: /at has no value", "sensors-42.ndjson.gz:5 is not a JSON object");
        assertThat(bad.get(2)).startsWith("sensors-42.ndjson.gz:6 malformed JSON at column ");
        assertThat(bad.get(3)).isEqualTo("sensors-42.ndjson.gz:7 time: /at has no value");
        assertThat(bad.get(4)).startsWith("sensors-42.ndjson.gz:8 malformed JSON at column ");
        assertThat(report.badLines()).isEqualTo(Map.of("time", 2L, "json", 3L));
    }

    @Test
    void shouldReadOtherEncodingsAndHeaders() throws Exception {
        Path file = directory.resolve("latin.csv");
        Files.writeString(file, "Köln\t1700000000\t5\n", Charset.forName("ISO-8859-1"));
        run(config(file, """
                {"entity": "{/ort}", "to": "t", "time": "/at", "time-format": "epoch-seconds",
                 "fields": {"ort": "/ort", "n": "/n"}, "qos": 0,
                 "file": {"separator": "\\t", "encoding": "ISO-8859-1", "header": ["ort", "at", "n"]}}"""));
        Publication p = sink.sent.get(0).publication();
        assertThat(sink.sent.get(0).entity().value()).isEqualTo("Köln");
        assertThat(text(p)).isEqualTo("{\"ort\":\"Köln\",\"n\":5}");
        assertThat(p.getQos()).isZero();
    }

    @ParameterizedTest
    @ValueSource(strings = {"007", "1.50", "1e3", "-0", "0.0000001", "9007199254740993001"})
    void shouldKeepAnIdAsItIsWritten(String id) throws Exception {
        run(config(file("a.csv", "id,at", id + ",1700000000"), "{entity: '{/id}', to: '{payload.id}', time: /at}"));

        assertThat(sink.sent.get(0).entity().value()).isEqualTo(id);
        assertThat(sink.sent.get(0).publication().getTopic()).isEqualTo(id);
    }

    @ParameterizedTest
    @CsvSource({
        "payload.a, epoch-nanos, '1700000000123999999,', 2023-11-14T22:13:20.123Z",
        "/a, yyyyMMddHHmmssSSS, '20240301080000001,', 2024-03-01T08:00:00.001Z",
        "{/a} {/b}, yyyyMMdd HHmm, '20240301,0830', 2024-03-01T08:30:00Z",
        "{/a} {/b}, dd.MM.yyyy H.mm, '01.03.2024 , 8.30', 2024-03-01T08:30:00Z"
    })
    void shouldReadTimesFromColumnsOfDigits(String time, String format, String row, Instant expected) throws Exception {
        String keys = format.startsWith("epoch") ? format : format + ", time-zone: UTC";
        run(config(file("a.csv", "a,b", row), "{entity: e, to: t, time: '%s', time-format: %s}".formatted(time, keys)));

        assertThat(sink.sent.get(0).publication().getEventTime()).isEqualTo(expected.toEpochMilli());
    }

    @ParameterizedTest
    @ValueSource(strings = {"2024-03-01 08:00,", "1709280000,2999-03-01 08:00"})
    void shouldSendNothingIfAFileHasLocalTimesAndTheMappingNoZone(String row) throws Exception {
        List<Path> files = List.of(file("a.csv", "at,end", "1,"), file("b.csv", "at,end", "", "never,", row));
        RowMapping mapping = RowMapping.parse("{entity: e, to: t, time: /at, expires: /end}");

        assertThatThrownBy(() -> run(ReplayConfig.of(files, mapping).withTemporary(directory)))
                .isInstanceOf(InvalidFileException.class)
                .hasMessageContainingAll("b.csv: line 4", "03-01T08:00 has no offset from UTC; add time-zone");
        assertThat(sink.sent).isEmpty();
    }

    @Test
    void shouldSkipALocalTimeAmongTimesWithAnOffsetIfTheMappingHasNoZone() throws Exception {
        run(config(
                file("a.csv", "at", "2024-03-01T08:00:00Z", "2024-03-01T09:00:00"), "{entity: e, to: t, time: /at}"));

        assertThat(sink.sent).hasSize(1);
        assertThat(bad).singleElement().asString().startsWith("a.csv:3 time: 2024-03-01T09:00 has no offset");
    }

    @Test
    void shouldEvaluateExpressionsAccuracyAndWhen() throws Exception {
        String mapping = """
                entity: 'van/{/id}'
                to: vans
                time: /at
                location: {lon: /x, lat: /y, accuracy: payload.hdop * 5, when: payload.fix > 0}
                fields: {kmh: payload.knots * 2}""";
        Path file = file("a.csv", "id,at,x,y,hdop,fix,knots", "a,1,13,52,2,1,4", "a,2,999,0,2,0,", ",3,13,52,2,1,4");

        ReplayReport report = run(config(file, mapping));

        assertThat(sink.sent)
                .extracting(sent -> sent.publication().getLocation(), sent -> text(sent.publication()))
                .containsExactly(tuple(new LonLat(13.0, 52.0, 10f, true, null), "{\"kmh\":8}"), tuple(null, "{}"));
        assertThat(report.warnings()).isEqualTo(Map.of("no_fix", 1L));
        assertThat(bad).containsExactly("a.csv:4 entity: /id has no value");
    }

    @Test
    void shouldPublishTheGoodItemsOfALineInTheOrderOfTheirTimes() throws Exception {
        Path file = file("a.ndjson", "[{\"t\": 3}, {}, {\"t\": 1}, {\"t\": 1}]", "[{\"t\": 2}]");

        run(config(file, "{each: payload, entity: e, to: t, time: item.t}"));

        assertThat(sink.sent)
                .extracting(sent -> text(sent.publication()))
                .containsExactly("{\"t\":1}", "{\"t\":1}", "{\"t\":2}", "{\"t\":3}");
        assertThat(sink.ids()).doesNotHaveDuplicates();
        assertThat(bad).singleElement().asString().startsWith("a.ndjson:1 item 1: time: ");
    }

    @Test
    void shouldMakeTheAreaOfARowAndADistanceItsGeofence() throws Exception {
        Path file = file(
                "a.ndjson",
                "{\"t\": 1, \"m\": 1000, \"area\": {\"type\": \"LineString\", \"coordinates\": [[1, 1], [2, 1]]}}",
                "{\"t\": 2, \"m\": 1000, \"area\": null}");

        run(config(file, "{entity: e, to: t, time: /t, geofence: {geometry: /area, distance: /m}}"));

        assertThat(sink.sent).hasSize(1);
        Area area = (Area) GeofenceCodec.read(sink.sent.get(0).publication().getGeofence());
        assertThat(area.covers(new Location(1.5, 1.009))).as("995 m away").isTrue();
        assertThat(area.covers(new Location(1.5, 1.0093))).as("1,028 m away").isFalse();
        assertThat(bad).singleElement().asString().startsWith("a.ndjson:2 geofence: /area has no value");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "fields: {row: payload}"})
    void shouldSendColumnsThatTheMappingDoesNotName(String fields) throws Exception {
        run(config(file("a.csv", "at,speed,note", "1,2.50,"), "{entity: e, to: t, time: /at, " + fields + "}"));

        assertThat(text(sink.sent.get(0).publication())).contains("{\"at\":1,\"speed\":2.50,\"note\":null}");
    }

    @Test
    void shouldRefuseAFileThatLacksAColumnOfAnExpression() throws Exception {
        ReplayConfig config = config(
                file("a.csv", "at,speed", "1,2"), "{entity: e, to: t, time: /at, fields: {v: payload.sped * 2}}");

        assertThatThrownBy(() -> run(config)).hasMessageContaining("has no column sped; its columns are at, speed");
    }

    @Test
    void shouldPassOverAByteOrderMark() throws Exception {
        Path file = file("\ufeffmq;tag;stunde;q;v;ort", "A;01.03.2024;1;1;1;x");
        assertThat(run(config(file, MAPPING)).sent()).isEqualTo(1);
    }
}
