package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.connectors.replay.LocalTimes.Overlap;
import io.hereabouts.model.entity.EntityId;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalTimesTest {

    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");
    private static final EntityId A = EntityId.of("a");
    private static final EntityId B = EntityId.of("b");

    @ParameterizedTest
    @CsvSource({
        "ORDER, 2024-03-01T00:00, 2024-02-29T23:00:00Z,",
        "ORDER, 2024-03-31T02:00, 2024-03-31T01:00:00Z, GAP_SHIFTED",
        "ORDER, 2024-03-31T03:00, 2024-03-31T01:00:00Z,",
        "EARLIER, 2024-10-27T02:00, 2024-10-27T00:00:00Z, OVERLAP_EARLIER",
        "LATER, 2024-10-27T02:00, 2024-10-27T01:00:00Z, OVERLAP_LATER",
        "LATER, 2024-10-27T03:00, 2024-10-27T02:00:00Z,"
    })
    void shouldConvertEqualTimesAlike(Overlap overlap, LocalDateTime local, Instant instant, RowWarning warning) {
        LocalTimes times = new LocalTimes(overlap);

        assertThat(List.of(times.of(local, BERLIN, A), times.of(local, BERLIN, A)))
                .containsOnly(new LocalTimes.EventTime(instant.toEpochMilli(), warning));
    }

    @Test
    void shouldDistinguishTheTwoPassesThroughAnHourByTheOrderOfAnEntitysRows() {
        LocalTimes times = new LocalTimes(Overlap.ORDER);
        // Sensor A has no row for 2:30 in the first pass through the repeated hour. Its rows must not affect sensor B.
        List<String> found = new ArrayList<>();
        for (String minute : List.of("00", "15", "45", "00", "30", "45")) {
            found.add(instant(times, A, "2024-10-27T02:" + minute));
        }
        assertThat(instant(times, B, "2024-10-27T02:30")).isEqualTo("2024-10-27T00:30:00Z");
        assertThat(instant(times, B, "2024-10-27T02:30")).isEqualTo("2024-10-27T01:30:00Z");
        assertThat(found)
                .containsExactly(
                        "2024-10-27T00:00:00Z",
                        "2024-10-27T00:15:00Z",
                        "2024-10-27T00:45:00Z",
                        "2024-10-27T01:00:00Z",
                        "2024-10-27T01:30:00Z",
                        "2024-10-27T01:45:00Z");
        assertThat(instant(times, A, "2023-10-29T02:00")).as("another year").isEqualTo("2023-10-29T00:00:00Z");
    }

    private static String instant(LocalTimes times, EntityId entity, String local) {
        return Instant.ofEpochMilli(
                        times.of(LocalDateTime.parse(local), BERLIN, entity).millis())
                .toString();
    }
}
