package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.avro.Publication;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GpxReplayTest extends InMemoryReplay {

    private static final String OPEN = "<gpx version='1.1' xmlns='http://www.topografix.com/GPX/1/1'><trk><trkseg>";
    private static final String CLOSE = "</trkseg></trk></gpx>";

    @Test
    void shouldReplayTheExampleWithoutMapping() throws Exception {
        assertThat(replay(Path.of("../docs/examples/walk.gpx")).sent()).isEqualTo(7);

        Publication first = sink.sent.get(0).publication();
        assertThat(sink.sent.get(0).entity().value()).isEqualTo("walk/anna");
        assertThat(first.getTopic()).isEqualTo("tracks/walk/anna");
        assertThat(first.getEventTime())
                .isEqualTo(Instant.parse("2024-05-01T08:00:00Z").toEpochMilli());
        assertThat(first.getLocation().getLon()).isEqualTo(13.391);
        assertThat(first.getLocation().getLat()).isEqualTo(52.5);
        assertThat(text(first)).isEqualTo("{\"time\":\"2024-05-01T08:00:00Z\",\"lat\":52.5,\"lon\":13.391,\"ele\":34}");
    }

    @Test
    void shouldMergeTracksAndFilesByTime() throws Exception {
        Path packed = directory.resolve("old.GPX.gz");
        try (var out = new GZIPOutputStream(Files.newOutputStream(packed))) {
            out.write(("<?xml version='1.0' encoding='ISO-8859-1'?><gpx xmlns='http://www.topografix.com/GPX/1/0'>"
                            + "<name>all</name><wpt lat='1' lon='1'><time>2024-05-01T08:00:00Z</time></wpt>"
                            + "<trk><name>Süd <![CDATA[#3]]></name><trkseg>" + point(1) + "</trkseg><trkseg>" + point(4)
                            + "</trkseg></trk><trk><trkseg>" + point(2) + CLOSE)
                    .getBytes(StandardCharsets.ISO_8859_1));
        }

        replay(packed, file("new.gpx", OPEN, point(3), CLOSE));

        assertThat(sink.sent)
                .extracting(sent -> sent.entity().value())
                .containsExactly("old/Süd _3", "old/2", "new/1", "old/Süd _3");
        assertThat(sink.ids()).doesNotHaveDuplicates();
    }

    @Test
    void shouldRecognizeTheFormatOfAZippedFile() throws Exception {
        Path packed = directory.resolve("walk.gpx.zip");
        try (var out = new ZipOutputStream(Files.newOutputStream(packed))) {
            out.putNextEntry(new ZipEntry("walk.gpx"));
            out.write((OPEN + point(1) + CLOSE).getBytes(StandardCharsets.UTF_8));
        }

        replay(packed);

        assertThat(LineFormat.of(packed)).isEqualTo(LineFormat.GPX);
        assertThat(sink.sent).extracting(sent -> sent.entity().value()).containsExactly("walk/1");
    }

    @Test
    void shouldMapExtensionsAndKeepTheOtherDefaults() throws Exception {
        Path file = file(
                "7.xml",
                OPEN,
                "<trkpt lat='1' lon='2'><time>2024-05-01T08:00:00</time>",
                "<extensions><x:all xmlns:x='urn:x'> <x:hr>91</x:hr> </x:all></extensions></trkpt>",
                CLOSE);

        run(config(file, "{file: {format: gpx}, entity: bus/7, fields: {hr: /hr}}"));

        assertThat(sink.sent.get(0).entity().value()).isEqualTo("bus/7");
        assertThat(text(sink.sent.get(0).publication())).isEqualTo("{\"hr\":91}");
    }

    @Test
    void shouldReportBadPointsByLineAndContinue() throws Exception {
        replay(file(
                "a.gpx",
                OPEN,
                "<trkpt lat='1' lon='2'/>",
                point(1).replace("52.5", "north"),
                point(2).replace("<time>", "<time>" + " ".repeat(ByteLines.MAX_BYTES)),
                point(3),
                CLOSE));

        assertThat(bad)
                .containsExactly(
                        "a.gpx:2 time: /time has no value",
                        "a.gpx:3 location: /lat is not a number",
                        "a.gpx:4 line is longer than 1048576 bytes, the rest is cut off");
        assertThat(sink.sent).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReportDamagedFilesAndReplayAllThatCanBeRead(boolean sorted) throws Exception {
        List<Path> files = List.of(
                file("empty.gpx"),
                file("cut.gpx", OPEN, point(1), point(2).substring(0, 40)),
                file("route.gpx", "<gpx><rte/></gpx>"),
                Files.write(directory.resolve("cut.gpx.gz"), new byte[] {0x1f, (byte) 0x8b, 8}),
                file("whole.gpx", OPEN, point(3), CLOSE));

        ReplayReport report = run(ReplayConfig.of(files, RowMapping.gpx()).withSorted(sorted));

        assertThat(sink.sent).extracting(sent -> sent.entity().value()).containsExactly("cut/1", "whole/1");
        assertThat(report.badLines()).isEqualTo(Map.of("file", 4L));
        assertThat(bad)
                .satisfiesExactlyInAnyOrder(
                        text -> assertThat(text).isEqualTo("empty.gpx is empty"),
                        text -> assertThat(text).startsWith("cut.gpx cannot be read after line 3: malformed XML"),
                        text -> assertThat(text).startsWith("route.gpx has no track point"),
                        text -> assertThat(text).startsWith("cut.gpx.gz is truncated"));
    }

    @Test
    void shouldRefuseFilesWithoutTracks() {
        assertThatThrownBy(() -> replay(file("a.gpx", "<kml/>"))).hasMessageContaining("<kml>, expected <gpx>");
        assertThatThrownBy(() -> replay(file("a.gpx", "<gpx><rte/></gpx>"))).hasMessageContaining("no track point");
        assertThatThrownBy(() -> replay(file("a.gpx"))).isInstanceOf(InvalidFileException.class);
    }

    @Test
    void shouldReadMoreEscapesThanTheJdkAllowsByDefault() throws Exception {
        String waypoints = "<wpt lat='1' lon='1'><desc>&lt;br&gt;</desc></wpt>".repeat(60_000);

        assertThat(replay(file("a.gpx", "<gpx>", waypoints, "<trk><trkseg>", point(1), CLOSE))
                        .sent())
                .isOne();
    }

    @Test
    void shouldNotResolveExternalEntities() throws Exception {
        Path file = file(
                "a.gpx",
                "<!DOCTYPE gpx [<!ENTITY x SYSTEM '" + file("secret", "secret").toUri() + "'>]>",
                "<gpx><trk><name>&x;</name><trkseg>",
                point(1),
                CLOSE);

        assertThatThrownBy(() -> replay(file))
                .isInstanceOf(InvalidFileException.class)
                .hasMessageContaining("line 2");
    }

    private ReplayReport replay(Path... files) throws Exception {
        return run(ReplayConfig.of(List.of(files), RowMapping.gpx()).withTemporary(directory));
    }

    private static String point(int second) {
        return "<trkpt lat='52.5' lon='13.4'><time>2024-05-01T08:00:0" + second + "Z</time></trkpt>";
    }
}
