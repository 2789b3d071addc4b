package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ReplayOrderTest extends InMemoryReplay {

    @Test
    void shouldWaitAsEventTimeSaysDividedByTheSpeed() throws Exception {
        Path file = file(
                "mq;tag;stunde;q;v;ort",
                "A;01.03.2024;5;1;1;x",
                "A;01.03.2024;0;1;1;x",
                "B;01.03.2024;0;1;1;x",
                "A;01.03.2024;2;1;1;x");
        run(config(file, MAPPING).withPace(Pace.MAX.withSpeed(Speed.parse("3600"))));
        assertThat(sink.nanos).containsExactly(0L, 0L, 2_000_000_000L, 5_000_000_000L);
    }

    @Test
    void shouldCatchUpAfterASlowSinkInsteadOfFallingBehindForEver() throws Exception {
        Path file = file(
                "mq;tag;stunde;q;v;ort",
                "A;01.03.2024;0;1;1;x",
                "A;01.03.2024;1;1;1;x",
                "A;01.03.2024;2;1;1;x",
                "A;01.03.2024;3;1;1;x",
                "A;01.03.2024;4;1;1;x");
        sink.slowAt = 2;
        run(config(file, MAPPING).withPace(Pace.MAX.withSpeed(Speed.parse("3600"))));
        assertThat(sink.nanos).containsExactly(0L, 1_000_000_000L, 3_500_000_000L, 3_500_000_000L, 4_000_000_000L);
    }

    @Test
    void shouldCutLongPausesAndPassOverWhatIsOutsideOfTheWindow() throws Exception {
        Path file = file(
                "mq;tag;stunde;q;v;ort",
                "A;01.03.2024;0;1;1;x",
                "A;01.03.2024;1;1;1;x",
                "A;01.03.2024;23;1;1;x",
                "A;02.03.2024;0;1;1;x",
                "A;02.03.2024;1;1;1;x");
        ReplayConfig config = config(file, MAPPING);
        ReplayReport report =
                run(config.withPace(Pace.MAX.withSpeed(Speed.parse("3600")).withMaxGap(Duration.ofHours(3)))
                        .withWindow(EventWindow.ALL
                                .from("2024-03-01T01:00", config.mapping())
                                .to("2024-03-02T01:00", config.mapping())));
        assertThat(sink.nanos).containsExactly(0L, 3_000_000_000L, 4_000_000_000L);
        assertThat(report.outside()).isEqualTo(2);
        assertThat(report.pausesCut()).isEqualTo(1);
        assertThat(report.sent() + report.outside() + 1).isEqualTo(report.lines());
    }

    @Test
    void shouldReportTheTimesOutsideTheWindowAndNotRejectASkippedHourThere() throws Exception {
        Path file = file("mq;tag;stunde;q;v;ort", "A;31.03.2024;2;1;1;x", "A;01.03.2024;1;1;1;x");
        ReplayConfig config = config(file, MAPPING);

        ReplayReport report = run(config.withWindow(EventWindow.ALL.to("2023-03-05", config.mapping())));

        assertThat(bad).isEmpty();
        assertThat(report.outside()).isEqualTo(2);
        assertThat(report.firstOutside()).isEqualTo("2024-03-01T00:00:00Z");
        assertThat(report.lastOutside()).isEqualTo("2024-03-31T01:00:00Z");
    }

    @Test
    void shouldMergeSeveralFilesByEventTimeSortedOrNot() throws Exception {
        Path a = file("a.csv", "mq;tag;stunde;q;v;ort", "A;01.03.2024;1;1;1;x", "A;01.03.2024;3;1;1;x");
        Path b = file("b.csv", "v;mq;tag;stunde;q;ort", "1;B;01.03.2024;1;1;x", "1;B;01.03.2024;2;1;x");
        Path c = file("c.csv", "mq;tag;stunde;q;v;ort");
        for (boolean sorted : List.of(false, true)) {
            sink.sent.clear();
            ReplayReport report = run(ReplayConfig.of(List.of(a, c, b), RowMapping.parse(MAPPING))
                    .withTemporary(directory)
                    .withSorted(sorted));
            assertThat(sink.sent)
                    .extracting(s -> s.entity().value() + " "
                            + Instant.ofEpochMilli(s.publication().getEventTime()))
                    .containsExactly(
                            "mq/A 2024-03-01T00:00:00Z",
                            "mq/B 2024-03-01T00:00:00Z",
                            "mq/B 2024-03-01T01:00:00Z",
                            "mq/A 2024-03-01T02:00:00Z");
            assertThat(report.lines()).isEqualTo(7);
            assertThat(report.warnings()).isEmpty();
        }
    }

    @Test
    void shouldReportAndStillSendRowsOfASortedFileThatAreOutOfOrder() throws Exception {
        Path a = file(
                "a.csv",
                "mq;tag;stunde;q;v;ort",
                "A;01.03.2024;1;1;1;x",
                "A;01.03.2024;5;2;1;x",
                "B;01.03.2024;2;1;1;x",
                "B;01.03.2024;6;1;1;x");
        Path b = file("b.csv", "mq;tag;stunde;q;v;ort", "C;01.03.2024;4;1;1;x");
        ReplayReport report = run(ReplayConfig.of(List.of(a, b), RowMapping.parse(MAPPING))
                .withSorted(true)
                .withPace(Pace.MAX.withSpeed(Speed.parse("3600"))));
        assertThat(sink.nanos).containsExactly(0L, 3_000_000_000L, 4_000_000_000L, 4_000_000_000L, 5_000_000_000L);
        assertThat(sink.sent)
                .extracting(s -> s.entity().value())
                .containsExactly("mq/A", "mq/C", "mq/A", "mq/B", "mq/B");
        assertThat(report.warnings()).isEqualTo(Map.of("out_of_order", 1L));
        assertThat(warnings).containsExactly("a.csv:4 OUT_OF_ORDER");
        assertThat(report.firstEvent()).isEqualTo(Instant.parse("2024-03-01T00:00:00Z"));
        assertThat(report.lastEvent()).isEqualTo(Instant.parse("2024-03-01T05:00:00Z"));
    }
}
