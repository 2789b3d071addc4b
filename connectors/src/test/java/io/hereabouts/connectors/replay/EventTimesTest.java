package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.hereabouts.connectors.replay.BadLineException.Kind;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.TimeFormat;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EventTimesTest {

    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");
    private static final EntityId A = EntityId.of("a");
    private static final EntityId B = EntityId.of("b");

    @ParameterizedTest
    @CsvSource({
        "dd.MM.yyyy H, 01.03.2024 0, 2024-02-29T23:00:00Z",
        "dd.MM.yyyy H, 01.07.2024 23, 2024-07-01T21:00:00Z",
        "iso, 2014-08-25T07:45:00, 2014-08-25T05:45:00Z",
        "epoch-millis, 1700000000123, 2023-11-14T22:13:20.123Z",
    })
    void shouldReadTimes(String format, String text, String instant) throws Exception {
        assertThat(time(format, text))
                .isEqualTo(new EventTimes.EventTime(Instant.parse(instant).toEpochMilli(), null));
    }

    @ParameterizedTest
    @CsvSource({
        "dd.MM.yyyy H, 31.02.2024 1",
        "epoch-seconds, NaN",
    })
    void shouldRefuseWhatIsNoTime(String format, String text) {
        BadLineException e = catchThrowableOfType(BadLineException.class, () -> time(format, text));
        assertThat(e).isNotNull().hasMessageContaining(format).hasMessageContaining(text);
        assertThat(e.kind()).isEqualTo(Kind.TIME);
    }

    @Test
    void shouldRefuseAnHourThatDaylightSavingLeavesOut() {
        BadLineException e = catchThrowableOfType(BadLineException.class, () -> time("dd.MM.yyyy H", "31.03.2024 2"));
        assertThat(e).hasMessageContaining("2024-03-31T02:00 does not exist in Europe/Berlin");
        assertThat(e.kind()).isEqualTo(Kind.TIME_GAP);
    }

    @Test
    void shouldShiftSuchAnHourWhereTheMappingSaysSo() throws Exception {
        EventTimes times = new EventTimes(List.of("x"), TimeFormat.of("dd.MM.yyyy H"), BERLIN, true, Overlap.ORDER);
        assertThat(of(times, A, new OverlapOrder(), "31.03.2024 2"))
                .isEqualTo(new EventTimes.EventTime(
                        Instant.parse("2024-03-31T01:00:00Z").toEpochMilli(), RowWarning.GAP_SHIFTED));
        assertThat(of(times, A, new OverlapOrder(), "31.03.2024 3").warning()).isNull();
    }

    @ParameterizedTest
    @CsvSource({"EARLIER, 2024-10-27T00:00:00Z, OVERLAP_EARLIER", "LATER, 2024-10-27T01:00:00Z, OVERLAP_LATER"})
    void shouldTakeAnHourThatComesTwiceAsTheMappingSays(Overlap overlap, String instant, RowWarning warning)
            throws Exception {
        EventTimes times = new EventTimes(List.of("x"), TimeFormat.of("dd.MM.yyyy H"), BERLIN, false, overlap);
        for (int i = 0; i < 2; i++) {
            assertThat(of(times, A, new OverlapOrder(), "27.10.2024 2"))
                    .isEqualTo(new EventTimes.EventTime(Instant.parse(instant).toEpochMilli(), warning));
        }
        assertThat(of(times, A, new OverlapOrder(), "27.10.2024 3"))
                .isEqualTo(new EventTimes.EventTime(
                        Instant.parse("2024-10-27T02:00:00Z").toEpochMilli(), null));
    }

    @Test
    void shouldDistinguishTheTwoPassesThroughAnHourByTheOrderOfAnEntitysRows() throws Exception {
        EventTimes times =
                new EventTimes(List.of("x"), TimeFormat.of("dd.MM.yyyy HH:mm"), BERLIN, false, Overlap.ORDER);
        OverlapOrder order = new OverlapOrder();
        // Sensor A has no row for 2:30 in the first pass through the repeated hour. Its rows must not affect sensor B.
        List<String> found = new ArrayList<>();
        for (String minute : List.of("00", "15", "45", "00", "30", "45")) {
            found.add(instant(of(times, A, order, "27.10.2024 02:" + minute)));
        }
        assertThat(instant(of(times, B, order, "27.10.2024 02:30"))).isEqualTo("2024-10-27T00:30:00Z");
        assertThat(instant(of(times, B, order, "27.10.2024 02:30"))).isEqualTo("2024-10-27T01:30:00Z");
        assertThat(found)
                .containsExactly(
                        "2024-10-27T00:00:00Z",
                        "2024-10-27T00:15:00Z",
                        "2024-10-27T00:45:00Z",
                        "2024-10-27T01:00:00Z",
                        "2024-10-27T01:30:00Z",
                        "2024-10-27T01:45:00Z");
        assertThat(instant(of(times, A, order, "29.10.2023 02:00")))
                .as("another year")
                .isEqualTo("2023-10-29T00:00:00Z");
    }

    private static String instant(EventTimes.EventTime time) {
        return Instant.ofEpochMilli(time.millis()).toString();
    }

    @Test
    void shouldJoinColumnsByASpace() throws Exception {
        EventTimes times =
                new EventTimes(List.of("day", "hour"), TimeFormat.of("dd.MM.yyyy H"), BERLIN, false, Overlap.ORDER);
        CsvRow row = new CsvRow(Map.of("hour", 0, "day", 1), List.of(" 5 ", "01.03.2024"), false);
        assertThat(times.of(row, A, new OverlapOrder()).millis())
                .isEqualTo(Instant.parse("2024-03-01T04:00:00Z").toEpochMilli());
    }

    private static EventTimes.EventTime time(String format, String text) throws BadLineException {
        EventTimes times = new EventTimes(List.of("x"), TimeFormat.of(format), BERLIN, false, Overlap.ORDER);
        return of(times, A, new OverlapOrder(), text);
    }

    private static EventTimes.EventTime of(EventTimes times, EntityId entity, OverlapOrder order, String text)
            throws BadLineException {
        return times.of(new CsvRow(Map.of("x", 0), List.of(text), false), entity, order);
    }
}
