package io.hereabouts.console.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.cost.TooComplexException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StepWindowsTest {

    private static final TimeRange YEAR =
            new TimeRange(Instant.parse("2024-01-01T10:17:00Z"), Instant.parse("2025-01-01T10:17:00Z"));

    @ParameterizedTest
    @CsvSource({"1, 10000, 25", "1, 7, 999", "6, 10000, 7", "24, 10000, 25", "24, 1, 25", "168, 10, 400"})
    void shouldCoverTheRangeWithWholeStepsThatFitIntoAQuery(int stepHours, int maxSteps, int fittingHours)
            throws Exception {
        Steps steps = new Steps(Duration.ofHours(stepHours), ZoneId.of("Europe/Berlin"));

        Instant reached = YEAR.from();
        for (TimeRange window : readAll(new StepWindows(YEAR, steps, maxSteps), fittingHours)) {
            assertThat(window.from()).isEqualTo(reached).isIn(YEAR.from(), steps.startOf(reached));
            reached = window.to();
        }
        assertThat(reached).isEqualTo(YEAR.to());
    }

    @Test
    void shouldGiveUpIfOneStepIsTooLarge() {
        StepWindows days = new StepWindows(YEAR, new Steps(Duration.ofDays(1), ZoneId.of("UTC")), 10_000);

        assertThatThrownBy(() -> readAll(days, 1)).hasMessageContaining("choose shorter steps");
    }

    private static List<TimeRange> readAll(StepWindows windows, int fittingHours) throws Exception {
        List<TimeRange> read = new ArrayList<>();
        String position = null;
        do {
            position = windows.read(position, window -> {
                        if (Duration.between(window.from(), window.to()).toHours() > fittingHours) {
                            throw new TooComplexException("too many values");
                        }
                        read.add(window);
                        return List.of();
                    })
                    .next();
        } while (position != null);
        return read;
    }
}
