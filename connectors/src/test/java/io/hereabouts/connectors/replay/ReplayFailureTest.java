package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.junit.jupiter.api.Test;

/** Tests a replay with malformed lines, unreadable files and failing sinks. */
class ReplayFailureTest extends InMemoryReplay {

    @Test
    void shouldReportAndCountBadLinesAndGoOn() throws Exception {
        Path file = directory.resolve("bad.csv");
        Files.write(
                file,
                List.of(
                        "mq;tag;stunde;q;v;ort",
                        "A;01.03.2024;0;1;1;Köln",
                        "too;short",
                        "",
                        "A;31.02.2024;0;1;1;x",
                        "A;31.03.2024;2;1;1;x",
                        "A".repeat(2_000) + ";01.03.2024;3;1;1;x",
                        "A\u0001B;01.03.2024;3;1;1;x",
                        "A;01.03.2024;4;\"1;1;x",
                        "A;27.10.2024;2;1;1;x"),
                StandardCharsets.UTF_8);
        Files.write(
                file,
                "B;01.03.2024;5;1;1;K\u00f6ln\n".getBytes(StandardCharsets.ISO_8859_1),
                StandardOpenOption.APPEND);
        Files.writeString(
                file,
                "B;01.03.2024;6;1;1;" + "x".repeat(ByteLines.MAX_BYTES) + "\nB;01.03.2024;7;1;1;ok",
                StandardOpenOption.APPEND);

        ReplayReport report = run(config(file, MAPPING));

        assertThat(bad)
                .containsExactly(
                        "bad.csv:3 has 2 columns, expected 6",
                        "bad.csv:5 time: {/tag} {/stunde} is '31.02.2024 0', expected dd.MM.yyyy H",
                        "bad.csv:6 time: 2024-03-31T02:00 does not exist in Europe/Berlin; to publish the row,"
                                + " set file.gap to shift",
                        "bad.csv:7 entity: entity id has 2003 bytes, the limit is 256",
                        "bad.csv:8 to: the topic name has the control character or noncharacter U+0001 at index 9",
                        "bad.csv:9 quote of column 4 is not closed",
                        "bad.csv:11 is not UTF-8",
                        "bad.csv:12 is longer than 1 MiB, the rest is cut off");
        assertThat(report.badLines())
                .isEqualTo(Map.of(
                        "columns",
                        2L,
                        "time",
                        1L,
                        "time_gap",
                        1L,
                        "entity",
                        1L,
                        "topic",
                        1L,
                        "encoding",
                        1L,
                        "too_long",
                        1L));
        assertThat(report.sent()).isEqualTo(3);
        assertThat(report.warnings()).isEqualTo(Map.of("overlap_earlier", 1L));
        assertThat(report.lines()).isEqualTo(13);
        assertThat(report.sent() + report.bad() + 2).as("header and empty line").isEqualTo(report.lines());
    }

    @Test
    void shouldKeepRejectedLinesInAFileThatAToolCanRead() throws Exception {
        Path file = directory.resolve("bad.csv");
        byte[] latin = "K\u00f6ln;\"01.03.2024\";x\r y".getBytes(StandardCharsets.ISO_8859_1);
        Files.writeString(file, "mq;tag;stunde;q;v;ort\r\n" + "A;01.03.2024;1;1;1;Köln\r\n".repeat(4));
        Files.write(file, latin, StandardOpenOption.APPEND);
        Files.writeString(file, "\r\nA,01.03.2024\r\n\"A\";01.03.2024;1;1", StandardOpenOption.APPEND);
        Path rejects = Files.writeString(directory.resolve("rejects.csv"), "what was there before");

        assertThat(run(config(file, MAPPING).withRejects(rejects)).sent()).isEqualTo(4);

        try (CSVParser parser = CSVParser.parse(
                Files.readString(rejects).substring(1),
                CSVFormat.RFC4180
                        .builder()
                        .setHeader()
                        .setSkipHeaderRecord(true)
                        .get())) {
            List<CSVRecord> records = parser.getRecords();
            assertThat(parser.getHeaderNames()).containsExactly("file", "line", "reason", "detail", "text");
            assertThat(records).extracting(r -> r.get("file")).containsOnly(file.toString());
            assertThat(records).extracting(r -> r.get("line")).containsExactly("6", "7", "8");
            assertThat(records).extracting(r -> r.get("reason")).containsExactly("encoding", "columns", "columns");
            assertThat(records.get(1).get("detail")).isEqualTo("has 1 columns, expected 6");
            assertThat(records.get(0).get("text")).endsWith("ln;\"01.03.2024\";x\r y");
            assertThat(records.get(2).get("text")).isEqualTo("\"A\";01.03.2024;1;1");
        }
    }

    @Test
    void shouldLeaveNoSortFileWhenItIsInterrupted() throws Exception {
        StringBuilder csv = new StringBuilder("mq;tag;stunde;q;v;ort\n");
        for (int i = 0; i < 30_000; i++) {
            csv.append("A;01.03.2024;5;1;1;").append(i).append('\n');
        }
        Path file = Files.writeString(directory.resolve("long.csv"), csv);
        sink.interruptAt = 100;
        ReplayFailedException e = catchThrowableOfType(
                ReplayFailedException.class, () -> run(config(file, MAPPING).withSortMemory(1 << 20)));
        assertThat(e).hasMessageContaining("interrupted");
        assertThat(e.report().sent()).isEqualTo(100);
        try (var left = Files.list(directory)) {
            assertThat(left).containsExactly(file);
        }
    }

    @Test
    void shouldStopWhenItIsInterruptedAmongRowsThatItDoesNotSend() throws Exception {
        ReplayConfig nothing = config(file("mq;tag;stunde;q;v;ort", "A;01.03.2024;1;1;1;x"), MAPPING)
                .withWindow(EventWindow.ALL.from("2025-01-01", RowMapping.parse(MAPPING)));
        for (boolean sorted : List.of(false, true)) {
            Thread.currentThread().interrupt();
            assertThatThrownBy(() -> run(nothing.withSorted(sorted)))
                    .isInstanceOf(ReplayFailedException.class)
                    .hasMessageStartingWith("replay stopped: interrupted");
            assertThat(Thread.interrupted()).isFalse();
        }
    }

    @Test
    void shouldFailWithCountsWhenTheSinkFails() throws Exception {
        Path file =
                file("mq;tag;stunde;q;v;ort", "A;01.03.2024;1;1;1;x", "A;01.03.2024;2;2;1;x", "B;01.03.2024;3;1;1;x");
        sink.failAt = 2;
        ReplayFailedException e = catchThrowableOfType(ReplayFailedException.class, () -> run(config(file, MAPPING)));
        assertThat(e).hasMessageContaining("broken pipe").hasMessageContaining("sent 2");
        assertThat(e.report().sent()).isEqualTo(2);
        assertThat(e.report().acknowledged()).isEqualTo(2);
    }

    @Test
    void shouldNameTheSeparatorOfAMappingIfTheFileHasAnother() throws Exception {
        Path commas = file("commas.csv", "mq,tag", "A,2024-03-01T08:00Z");
        String mapping = "{entity: '{/mq}', to: x, time: /tag, file: {separator: ';'}}";

        assertThatThrownBy(() -> run(config(commas, mapping)))
                .hasMessageEndingWith("its only column is mq,tag, because the separator is ';'");
    }

    @Test
    void shouldRefuseFilesThatTheMappingDoesNotFitBeforeItSendsAnything() throws Exception {
        Path good = file("good.csv", "mq;tag;stunde;q;v;ort", "A;01.03.2024;1;1;1;x");
        Path other = file("other.csv", "mq;tag;q", "A;01.03.2024;1");
        Path empty = Files.createFile(directory.resolve("empty.csv"));
        for (boolean sorted : List.of(false, true)) {
            assertThatThrownBy(() -> run(ReplayConfig.of(List.of(good, other), RowMapping.parse(MAPPING))
                            .withSorted(sorted)))
                    .isInstanceOf(InvalidFileException.class)
                    .hasMessage(other + ": has no column ort, stunde, v; its columns are mq, tag, q");
        }
        assertThatThrownBy(() -> run(config(empty, MAPPING))).hasMessageContaining("is empty");
        assertThat(sink.sent).isEmpty();
    }

    @Test
    void shouldContinueAfterAnEmptyFileAndOneThatBreaksOffInsideOfItsGzip() throws Exception {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write("mq;tag;stunde;q;v;ort\nA;01.03.2024;1;1;1;x\n".getBytes(StandardCharsets.UTF_8));
        }
        Path file =
                Files.write(directory.resolve("broken.csv.gz"), Arrays.copyOf(packed.toByteArray(), packed.size() - 8));
        Path whole = file("mq;tag;stunde;q;v;ort", "B;01.03.2024;2;1;1;x");

        ReplayReport report = run(ReplayConfig.of(List.of(file("empty.csv"), file, whole), RowMapping.parse(MAPPING)));

        assertThat(report.sent()).isEqualTo(2);
        assertThat(bad)
                .satisfiesExactly(
                        text -> assertThat(text).startsWith("empty.csv is empty"),
                        text -> assertThat(text).startsWith("broken.csv.gz cannot be read after line 2"));
    }

    @Test
    void shouldReadAZipArchiveOnlyIfItHasOneFile() throws Exception {
        assertThat(run(config(zip("day.csv", "__MACOSX/._day.csv"), MAPPING)).sent())
                .isEqualTo(1);
        assertThatThrownBy(() -> run(config(zip("day.csv", "night.csv"), MAPPING)))
                .isInstanceOf(InvalidFileException.class)
                .hasMessageContaining("is a ZIP archive of 2 files");
    }

    private Path zip(String... names) throws IOException {
        Path file = directory.resolve("days.zip");
        try (ZipOutputStream out = new ZipOutputStream(Files.newOutputStream(file))) {
            for (String name : names) {
                out.putNextEntry(new ZipEntry(name));
                out.write("mq;tag;stunde;q;v;ort\nA;01.03.2024;1;1;1;x\n".getBytes(StandardCharsets.UTF_8));
            }
        }
        return file;
    }

    @Test
    void shouldReportAllThatIsWrongWithTheConfigurationAtOnce() throws Exception {
        RowMapping mapping = RowMapping.parse(MAPPING);
        Path file = file("mq;tag;stunde;q;v;ort");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ReplayConfig.of(List.of(directory.resolve("none"), directory), mapping)
                        .withSortMemory(1 << 20))
                .withMessageContainingAll("none: is not a readable file", directory + ": is not a readable file");
        ReplayConfig good = config(file, MAPPING);
        assertThatIllegalArgumentException()
                .isThrownBy(() -> good.withSortMemory(5))
                .withMessageContaining("memory for sorting");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> good.withTemporary(directory.resolve("nowhere")))
                .withMessageContaining("nowhere: is not a directory");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> good.withRejects(directory.resolve(".").resolve("made.csv")))
                .withMessageContaining("is also the file for rejects");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ReplayConfig.of(List.of(), mapping))
                .withMessageContaining("at least one file");
    }
}
