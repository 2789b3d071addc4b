package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StepsTest {

    @ParameterizedTest
    @CsvSource({
        "Europe/Berlin,    2024-10-27, P1D,   1,   00:00+02:00",
        "Europe/Berlin,    2024-03-31, P1D,   1,   00:00+01:00",
        "Europe/Berlin,    2024-10-27, PT12H, 2,   00:00+02:00 12:00+01:00",
        "Europe/Berlin,    2024-10-27, PT6H,  4,   00:00+02:00 06:00+01:00 12:00+01:00",
        "Europe/Berlin,    2024-10-27, PT2H,  12,  00:00+02:00 02:00+02:00 04:00+01:00",
        "Europe/Berlin,    2024-03-31, PT2H,  12,  00:00+01:00 03:00+02:00 04:00+02:00",
        "Europe/Berlin,    2024-10-27, PT1H,  25,  00:00+02:00 01:00+02:00 02:00+02:00 02:00+01:00 03:00+01:00",
        "Europe/Berlin,    2024-03-31, PT1H,  23,  00:00+01:00 01:00+01:00 03:00+02:00",
        "Europe/Berlin,    2024-10-27, PT15M, 100, 00:00+02:00 00:15+02:00",
        "Asia/Kolkata,     2024-10-27, PT1H,  24,  00:00+05:30 01:00+05:30",
        "America/Havana,   2024-11-03, P1D,   1,   00:00-04:00",
        "America/Santiago, 2024-09-08, P1D,   1,   01:00-03:00",
        "UTC,              1969-12-31, PT6H,  4,   00:00Z 06:00Z"
    })
    void shouldFollowTheLocalClock(ZoneId zone, LocalDate day, Duration length, int count, String firstStarts) {
        Instant end = day.plusDays(1).atStartOfDay(zone).toInstant();

        assertThat(minutes(day.atStartOfDay(zone).toInstant(), end).stream()
                        .map(new Steps(length, zone)::startOf)
                        .distinct()
                        .map(start -> start.atZone(zone)
                                .toOffsetDateTime()
                                .toOffsetTime()
                                .toString()))
                .hasSize(count)
                .startsWith(firstStarts.split(" "));
    }

    @Test
    void shouldBeginEachDayAtItsFirstInstantInEveryTimeZone() {
        for (String name : ZoneId.getAvailableZoneIds()) {
            ZoneId zone = ZoneId.of(name);
            Steps days = new Steps(Duration.ofDays(1), zone);
            LocalDate.of(2024, 1, 1).datesUntil(LocalDate.of(2025, 1, 1)).forEach(day -> {
                Instant first = day.atStartOfDay(zone).toInstant();
                Instant last = day.plusDays(1).atStartOfDay(zone).toInstant().minusMillis(1);
                assertThat(List.of(days.startOf(first), days.startOf(last)))
                        .as(name)
                        .isEqualTo(List.of(first, first));
            });
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"Europe/Berlin", "America/Havana", "Australia/Lord_Howe", "Antarctica/Troll"})
    void shouldLeaveNoGapAndNoOverlapWhenTheClockIsChanged(ZoneId zone) {
        ZoneOffsetTransition first = zone.getRules().nextTransition(Instant.parse("2024-01-01T00:00:00Z"));
        ZoneOffsetTransition second = zone.getRules().nextTransition(first.getInstant());
        Duration margin = Duration.ofHours(6);
        for (Instant change : List.of(first.getInstant(), second.getInstant())) {
            for (int length : List.of(1, 7, 45, 60, 75, 300, 1_440, 400 * 1_440)) {
                Steps steps = new Steps(Duration.ofMinutes(length), zone);
                for (Instant time : minutes(change.minus(margin), change.plus(margin))) {
                    assertThat(steps.startOf(time))
                            .as("%d minutes at %s", length, time)
                            .isIn(time, steps.startOf(time.minusMillis(1)));
                }
            }
        }
    }

    private static List<Instant> minutes(Instant from, Instant to) {
        return Stream.iterate(from, to::isAfter, time -> time.plusSeconds(60)).toList();
    }
}
