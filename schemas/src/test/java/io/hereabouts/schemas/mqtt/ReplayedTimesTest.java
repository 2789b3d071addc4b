package io.hereabouts.schemas.mqtt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReplayedTimesTest {

    private static final long DAY = 86_400_000;

    private static ReplayedTimes rowsOn(int... days) {
        return Arrays.stream(days)
                .mapToObj(day -> ReplayedTimes.at(day * DAY))
                .reduce(ReplayedTimes::union)
                .orElseThrow();
    }

    private static List<Long> daysOf(ReplayedTimes times) {
        return times.bounds().stream().map(time -> time / DAY).toList();
    }

    @Test
    void shouldBeginARunAfterMoreThanADayWithoutARow() {
        ReplayedTimes times = rowsOn(31, -5, 30, 33, 29);

        assertThat(daysOf(times)).containsExactly(-5L, -5L, 29L, 31L, 33L, 33L);
        assertThat(times.contains(30 * DAY + 1)).isTrue();
        assertThat(times.contains(31 * DAY + 1)).isFalse();
        assertThat(daysOf(times.upTo(30 * DAY))).containsExactly(-5L, -5L, 29L, 30L);
        assertThat(ReplayedTimes.parse(times.toString())).isEqualTo(times);
    }

    @Test
    void shouldKeepTheLongestPausesOfWeeklyRows() {
        ReplayedTimes times = rowsOn(-900, 0, 7, 14, 21, 28, 35, 42, 49, 56, 63, 70);

        assertThat(times.runs()).hasSize(8);
        assertThat(daysOf(times)).startsWith(-900L, -900L, 0L).endsWith(70L);
        assertThat(times.union(rowsOn(0, 7, 14, 21, 28, 35, 42, 49, 56, 63, 70)))
                .isEqualTo(times);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "1", "2 1", "a b"})
    void shouldRefuseATextWithoutAscendingPairs(String text) {
        assertThatIllegalArgumentException().isThrownBy(() -> ReplayedTimes.parse(text));
    }
}
