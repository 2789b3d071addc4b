package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.hereabouts.history.Timeline.Point;
import io.hereabouts.model.event.StrayRule;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The tracks begin where the equator meets the antimeridian, so that their longitudes change their sign. */
class OdometerTest {

    private static final int NIGHT_SECONDS = 12 * 3_600;

    private final List<Point> fixes = new ArrayList<>();
    private StrayRule rule = StrayRule.DEFAULT;

    @ParameterizedTest
    @ValueSource(ints = {1, 10, 120, 3_600})
    void shouldAddNothingForANightOfJitter(int seconds) {
        for (int seed = 0; seed < 20; seed++) {
            Random random = new Random(seed);
            fixes.clear();
            for (int time = 0; time < NIGHT_SECONDS; time += seconds) {
                add(time, random.nextDouble(-10, 10), random.nextDouble(-10, 10));
            }
            assertThat(metres()).as("at most 10 m, seed %d", seed).isZero();

            fixes.clear();
            for (int time = 0; time < NIGHT_SECONDS; time += seconds) {
                add(time, random.nextGaussian(0, 10), random.nextGaussian(0, 10));
            }
            assertThat(metres()).as("a deviation of 10 m, seed %d", seed).isLessThan(100);
        }
    }

    @ParameterizedTest
    @CsvSource({"0.1, 1", "0.1, 600", "1.4, 1", "14, 0.1", "14, 30", "250, 1", "250, 10"})
    void shouldMeasureACircleAtAnySpeedAndRateDespiteJitter(double metresPerSecond, double seconds) {
        Random random = new Random(1);
        double length = 2 * Math.PI * 3_000;
        for (double time = 0; time * metresPerSecond < length; time += seconds) {
            double angle = time * metresPerSecond / 3_000;
            add(time, 3_000 * Math.cos(angle) + random.nextDouble(-5, 5), 3_000 * Math.sin(angle));
        }
        add(length / metresPerSecond, 3_000, 0);

        assertThat(metres()).isCloseTo(length, withinPercentage(3));
    }

    @ParameterizedTest
    @CsvSource({"0, 70, 5", "0, 300, 5", "0, 50000, 0", "0, 50000, 10", "10, 5000, 5", "10, 5000, 1", "10, 5000, 9"})
    void shouldIgnoreOneStrayFixThatTwoMessagesCarry(double metresPerSecond, double aside, int stray) {
        for (int i = 0; i <= 10; i++) {
            add(60 * i, 60 * i * metresPerSecond, i == stray ? aside : 0);
            add(60 * i, 60 * i * metresPerSecond, i == stray ? aside : 0);
        }

        assertThat(metres()).isCloseTo(600 * metresPerSecond, within(0.01));
    }

    @Test
    void shouldCountAnErrandOfTwoFixes() {
        int time = 0;
        for (int east : List.of(0, 0, 500, 500, 0, 0)) {
            add(time += 120, east, 0);
        }

        assertThat(metres()).isCloseTo(1_000, within(0.01));
    }

    @ParameterizedTest
    @CsvSource({"40000, 160000", "300, 0"})
    void shouldCountTheTripsOfAVanThatReportsOnlyAtItsStops(double east, double expected) {
        for (int hour = 0; hour <= 4; hour++) {
            add(3_600 * hour, hour % 2 * east, 0);
        }

        assertThat(metres()).isCloseTo(expected, within(1.0));
    }

    @Test
    void shouldOmitTheStrayFixThatTheEventsOmit() {
        add(0, 0, 0);
        add(2, -600, 0);
        add(4.5, 10, 0);
        add(600, 5_000, 0);

        assertThat(StrayFixes.without(fixes)).hasSize(3).doesNotContain(fixes.get(1));
        assertThat(metres()).isCloseTo(5_000, within(1.0));
    }

    @Test
    void shouldKeepAJumpWhoseWaitHadEndedBeforeTheNextFix() {
        add(0, 0, 0);
        add(2, 600, 0);
        add(5, 0, 0);

        assertThat(StrayFixes.without(fixes)).isEqualTo(fixes);
    }

    @ParameterizedTest
    @CsvSource({"300, false", "900, true", "Infinity, true"})
    void shouldCountTheTurnOfAnAircraftOnlyWithinItsMaxSpeed(double maxSpeed, boolean counts) {
        rule = new StrayRule(maxSpeed);
        int time = 0;
        for (int east : List.of(0, 12_000, 24_000, 36_000, 24_000, 12_000, 0)) {
            add(time += 60, east, 0);
        }

        assertThat(metres()).isCloseTo(counts ? 72_000 : 48_000, within(1.0));
    }

    private void add(double seconds, double east, double north) {
        long time = Math.round(seconds * 1_000);
        double lon = Math.IEEEremainder(180 + Math.toDegrees(east / 6_378_137), 360);
        fixes.add(new Point(time, time, fixes.size(), false, false, 1, null, lon, north / 110_574, rule));
    }

    private double metres() {
        StepTotals totals = new StepTotals(new Steps(Duration.ofHours(1), ZoneOffset.UTC), TimeRange.ALL);
        Odometer.addDistances(fixes, totals);
        Series series = new Series(SeriesKind.DISTANCE, totals.toSteps(SeriesKind.DISTANCE), Optional.empty());
        return 1_000 * HistoryContract.kilometres(series);
    }
}
