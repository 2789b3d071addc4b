package io.hereabouts.console.history;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.hereabouts.console.export.CsvTable;
import io.hereabouts.console.export.Export;
import io.hereabouts.history.Cursor;
import io.hereabouts.history.RecordedMessage;
import io.hereabouts.history.TrackPoint;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.io.StringWriter;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ExportTest {

    @Test
    void shouldGiveTheFieldsOfPayloadsTheirOwnColumns() throws Exception {
        assertThat(csv("{\"speed\":-1.50e3,\n  \"engine\":{\"rpm\":900},\"list\":[{\"a\":1}],\"no\":null}", "on")
                        .lines())
                .containsExactly(
                        "time,lon,lat,topic,replayed,encoding,payload,payload.speed,payload.engine.rpm",
                        "1970-01-01T00:00:00Z,180.0,-1.0E-5,t,false,json,\"{\"\"speed\"\":-1.50e3,\"\"engine\"\":"
                                + "{\"\"rpm\"\":900},\"\"list\"\":[{\"\"a\"\":1}],\"\"no\"\":null}\",-1.50e3,900",
                        "1970-01-01T00:00:00Z,180.0,-1.0E-5,t,false,text,on,,");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "=A1",
                "+A1",
                "-1+A1",
                "@A1",
                " =A1",
                "\t=A1",
                "a;=A1",
                "a\n=A1",
                "a;\"=A1",
                "{\"a\":\"=A1\"}",
                "{\";=A1\":1}"
            })
    void shouldWriteNoFormula(String payload) throws Exception {
        assertThat(csv(payload).split("[,;\t\r\n]", -1))
                .filteredOn(cell -> cell.contains("A1"))
                .isNotEmpty()
                .noneMatch(cell -> cell.matches("[ \"]*[=+@-].*"));
    }

    @Test
    void shouldKeepTextsAsTextsAndNumbersAsNumbers() throws Exception {
        assertThat(csv("{\"phone\":\"+491700000000\",\"id\":\"007\",\"t\":-5,\"q\":\"72\",\"ns\":1711270800000000001}"))
                .endsWith(",'+491700000000,007,-5,72,1711270800000000001\r\n");
        assertThat(csv("+491700000000")).endsWith(",text,'+491700000000\r\n");
        assertThat(csv("-1e3")).endsWith(",json,-1e3\r\n");
    }

    @Test
    void shouldLimitTheColumnsThatADeviceCanCause() throws Exception {
        String wide =
                IntStream.range(0, 5_000).mapToObj(i -> "\"" + i + "\":1").collect(Collectors.joining(",", "{", "}"));

        assertThat(csv("{\"" + "x".repeat(200) + "\":" + wide + "}", wide)
                        .lines()
                        .findFirst()
                        .orElseThrow())
                .endsWith(",payload.99")
                .doesNotContain("xx");
    }

    @Test
    void shouldWriteOnlyValuesThatGpxAllows() throws Exception {
        StringWriter out = new StringWriter();
        Export gpx = new GpxExport("<a&" + (char) 0xFFFF, out);
        gpx.write(List.of(fix("")));
        gpx.finish();

        assertThat(out.toString())
                .contains("<name>&lt;a&amp;?</name>", "<trkpt lat=\"-0.00001\" lon=\"-180\">")
                .endsWith("</trkseg></trk></gpx>\n");
    }

    @Test
    void shouldKeepTheReadingsOfAStrayFixButNotItsPlace() {
        var stray =
                new RecordedMessage(new Cursor(Instant.EPOCH, 0, ""), new Location(1, 2), true, "t", "57", null, false);

        assertThat(MessageEndpoints.row(EntityId.of("van/1"), stray).toString())
                .contains("\"payload\":57,\"lon\":null,\"lat\":null");
    }

    @Test
    void shouldTellApartTheTimesThatTheClockShowsTwice() throws Exception {
        StringWriter out = new StringWriter();
        Listing.ENTITIES
                .csv(MissingNode.getInstance(), CsvTable.of("excel-csv", out, ZoneId.of("Europe/Berlin")))
                .write(List.of(
                        json("{'entity':'a','first':'2026-10-25T00:00:00Z','last':'2026-10-25T01:00:00Z','fixes':2}"),
                        json("{'entity':'b','first':'2026-10-25T01:00:00Z','last':null,'fixes':1}")));

        assertThat(out.toString().lines())
                .containsExactly(
                        "\uFEFFentity,first (Europe/Berlin),last (Europe/Berlin),fixes,first (UTC offset),"
                                + "last (UTC offset)",
                        "a,2026-10-25 02:00:00,2026-10-25 02:00:00,2,2,1",
                        "b,2026-10-25 02:00:00,,1,1,");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            America/St_Johns | 2025-12-31 20:30:00,,,-3.5,
            +02:00           | 2026-01-01 02:00:00,,
            """)
    void shouldGiveTheOffsetInHoursUnlessItIsFixed(ZoneId zone, String end) throws Exception {
        StringWriter out = new StringWriter();
        Listing.ENTITIES
                .csv(MissingNode.getInstance(), CsvTable.of("excel-csv", out, zone))
                .write(List.of(json("{'entity':'a','first':'2026-01-01T00:00:00Z'}")));

        assertThat(out.toString()).endsWith("\na," + end + "\r\n");
    }

    @Test
    void shouldTellBytesFromATextThatLooksLikeThem() throws Exception {
        assertThat(messages("[]", "\0\1\2", "AAEC").lines())
                .containsExactly(
                        "entity,entityName,time,topic,lon,lat,replayed,encoding,payload",
                        "x,,1970-01-01T00:00:00Z,t,,,false,base64,AAEC",
                        "x,,1970-01-01T00:00:00Z,t,,,false,text,AAEC");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 40_000})
    void shouldWriteAnObjectOrAnArrayThatIsAskedForAsJson(int padding) throws Exception {
        String payload = "{'é':'" + "x".repeat(padding) + "','engine': {'rpm':1.50,\n  'axles':[1,[2]]},'none':{}}";

        assertThat(messages("['engine','engine.axles','engine.rpm','none']", payload.replace('\'', '"')))
                .endsWith(",\"{\"\"rpm\"\":1.50,\"\"axles\"\":[1,[2]]}\",\"[1,[2]]\",1.50,{}\r\n");
    }

    private static String messages(String fields, String... payloads) throws Exception {
        List<JsonNode> rows = Stream.of(payloads)
                .map(payload -> new RecordedMessage(
                        new Cursor(Instant.EPOCH, 0, ""), null, false, "t", null, UTF_8.encode(payload), false))
                .<JsonNode>map(message -> MessageEndpoints.row(EntityId.of("x"), message))
                .toList();
        StringWriter out = new StringWriter();
        Listing.MESSAGES
                .csv(json("{'fields':" + fields + "}"), CsvTable.of("csv", out, ZoneOffset.UTC))
                .write(rows);
        return out.toString();
    }

    private static JsonNode json(String text) throws IOException {
        return JsonMappers.PLAIN.readTree(text.replace('\'', '"'));
    }

    private static String csv(String... payloads) throws IOException {
        StringWriter out = new StringWriter();
        Listing.TRACK
                .csv(MissingNode.getInstance(), CsvTable.of("csv", out, ZoneOffset.UTC))
                .write(Stream.of(payloads).map(ExportTest::fix).toList());
        return out.toString();
    }

    private static JsonNode fix(String payload) {
        return MessageEndpoints.feature(new TrackPoint(
                new Cursor(Instant.EPOCH, 0, ""), new Location(180, -1e-5), "t", null, UTF_8.encode(payload), false));
    }
}
