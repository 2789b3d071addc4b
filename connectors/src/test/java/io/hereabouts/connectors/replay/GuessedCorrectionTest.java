package io.hereabouts.connectors.replay;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.AppliedReplay;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.table.TableDialect;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares a file that has rows of TE1 for the 10th to the 25th of March with the earlier replays of that entity. */
class GuessedCorrectionTest {

    private final List<AppliedReplay> replays = new ArrayList<>();
    private final TrackedEntity.Builder state = TrackedEntity.newBuilder()
            .setLastHeard(0)
            .setPayloads(List.of())
            .setTracks(List.of())
            .setSilenceTimers(List.of())
            .setWrittenAt(0)
            .setWritten(true);
    private Values merged = Values.NONE;

    @TempDir
    Path directory;

    @Test
    void shouldRefuseACorrectionThatWasSavedUnderAnotherName() throws IOException {
        replayed("march", 1, 15, "'cars':381");
        replayed("later", 26, 31, "'cars':5");

        assertThat(problem("corrected.csv", "cars"))
                .containsSubsequence(
                        "TE1 at 2024-03-10T00:00:00Z the topic name corrected/TE1",
                        "the replay march-1 has covered that time with the topic name march/TE1",
                        "If these are other readings",
                        "--mapping FILE",
                        "If this file corrects",
                        "'hereabouts history undo march-1'");
    }

    @Test
    void shouldRefuseAFileThatOverlapsOnlyAtItsEnd() throws IOException {
        replayed("march", 25, 31, "'cars':381");

        assertThat(problem("corrected.csv", "cars")).contains("2024-03-25");
    }

    @ParameterizedTest
    @CsvSource({"cars;speed;remarks", "Cars;speed", "cars;kmh", "cars"})
    void shouldRefuseACorrectionWhoseColumnsHaveChanged(String columns) throws IOException {
        replayed("march", 1, 31, "'cars':381,'speed':7");

        assertThat(problem("march.csv", columns)).contains("the fields time, " + columns.replace(";", ", ") + ", but");
    }

    @Test
    void shouldAcceptRowsThatReplaceEarlierRows() throws IOException {
        replayed("march", 1, 31, "'cars':381,'vans':null");
        replayed("other", 1, 31, "'cars':3,'vans':1");

        assertThat(problem("march.csv", "cars;vans")).isEmpty();
    }

    @Test
    void shouldAcceptACorrectionWhoseRowsHaveDifferentFields() throws IOException {
        replayed("march", 1, 31, "'cars':381,'vans':1");

        assertThat(problem("march.ndjson", List.of("""
                        {"id": "TE1", "time": "2024-03-01T00:00Z", "cars": 281}
                        {"id": "TE1", "time": "2024-03-02T00:00Z", "vans": 1}"""))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"rain", "rain;quality"})
    void shouldAcceptOtherReadingsOfTheSameTime(String columns) throws IOException {
        replayed("temperature", 1, 31, "'temp':7,'quality':1");

        assertThat(problem("weather.csv", columns)).isEmpty();
    }

    @Test
    void shouldAcceptAnotherPeriodUnderAnotherName() throws IOException {
        replayed("before", 1, 9, "'cars':3");
        replayed("after", 26, 31, "'cars':3");

        assertThat(problem("march.csv", "cars")).isEmpty();
    }

    @Test
    void shouldAcceptRowsBesideLiveValues() throws IOException {
        state.setPayloads(values("live", 20, "'cars':3").payloads());

        assertThat(problem("march.csv", "cars")).isEmpty();
    }

    @Test
    void shouldTakeTheValuesOfAnOnlyReplayFromTheEntity() throws IOException {
        replayed("march", 1, 31, "'cars':381");
        replays.set(0, applied("march-1", day(1), day(31), Values.NONE));

        assertThat(problem("corrected.csv", "cars")).contains("undo march-1");
    }

    @Test
    void shouldRefuseATimeThatAnUnlistedReplayMayHaveCovered() throws IOException {
        replayed("daily", 30, 31, "'cars':3");
        replayed("daily", 30, 31, "'rain':3");
        state.setUnlistedSince(day(26));
        assertThat(problem("corrected.csv", "cars")).isEmpty();

        state.setUnlistedSince(day(25));

        assertThat(problem("corrected.csv", "cars"))
                .contains(
                        "an earlier replay may have", "daily/TE1", "from 2024-03-25T00:00:00Z to 2024-03-31T00:00:00Z")
                .doesNotContain("4.2.0");
        assertThat(problem("daily.csv", "cars")).isEmpty();
    }

    @Test
    void shouldRefuseATimeThatAReplayWithoutAnIdMayHaveCovered() throws IOException {
        merged = values("march", 15, "'cars':381");
        assertThat(problem("corrected.csv", "cars")).contains("an earlier replay may have");

        replays.add(applied(ReplayId.NONE, 0, 0, merged));
        replayed("corrected", 26, 31, "'rain':1");

        assertThat(problem("corrected.csv", "cars")).contains("an earlier replay may have");
        assertThat(problem("march.csv", "cars")).isEmpty();
    }

    @Test
    void shouldSayWhyAnyMonthBeforeTheLastRowOfAnOlderVersionIsUncertain() throws IOException {
        merged = values("march", 15, "'cars':381");

        assertThat(problem("january.csv", List.of("id;time;cars", "TE1;2024-01-10T00:00Z;281")))
                .containsSubsequence(
                        "Version 4.2.0 and earlier",
                        "any time until 2024-03-15T00:00:00Z",
                        "If these are other readings or another period",
                        "--mapping FILE");
        assertThat(problem("april.csv", List.of("id;time;cars", "TE1;2024-04-10T00:00Z;281")))
                .isEmpty();
    }

    private static long day(int ofMarch) {
        return Instant.parse("2024-03-%02dT00:00:00Z".formatted(ofMarch)).toEpochMilli();
    }

    private static Values values(String file, int day, String fields) {
        String payload = ("{'time':'x'," + fields + "}").replace('\'', '"');
        return Values.NONE.after(file + "/TE1", UTF_8.encode(payload), new Measured(day(day), day(31)));
    }

    private static AppliedReplay applied(String id, long since, long until, Values own) {
        return new AppliedReplay(id, since, until, List.of(), 0L, 0L, 1L, null, true, own.payloads(), Map.of(), null);
    }

    private void replayed(String file, int firstDay, int lastDay, String fields) {
        Values own = values(file, lastDay, fields);
        merged = merged.mergedWith(own);
        replays.add(applied(file + "-" + (replays.size() + 1), day(firstDay), day(lastDay), own));
    }

    /** The correction has added an entity in its first row. */
    private String problem(String name, String columns) throws IOException {
        String cells = columns.replaceAll("\\w+", "281");
        List<String> lines = new ArrayList<>(List.of("id;time;" + columns, "TE0;2024-03-10T00:00Z;" + cells));
        IntStream.rangeClosed(10, 25).forEach(day -> lines.add("TE1;2024-03-%dT00:00Z;%s".formatted(day, cells)));
        return problem(name, lines);
    }

    private String problem(String name, List<String> lines) throws IOException {
        List<Path> files = List.of(Files.write(directory.resolve(name), lines));
        var choices = new GuessChoices("{/id}", List.of(), null, null, null, TableDialect.DETECT);
        RowMapping mapping =
                MappingGuess.of(files, choices, ZoneOffset.UTC, Set::of).mapping();
        TrackedEntity tracked =
                state.setReplays(replays).setReplayedPayloads(merged.payloads()).build();
        return EarlierReplays.problem(ReplayConfig.of(files, mapping), _ -> Map.of(new EntityId("TE1"), tracked))
                .orElse("");
    }
}
