package io.hereabouts.resolver.ownership;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Test;

class OffsetTrackerTest {

    @Test
    void shouldStopAtTheLowestUnfinishedInput() {
        OffsetTracker tracker = new OffsetTracker();
        tracker.begin(0, 10);
        tracker.begin(1, 5);
        for (long offset = 10; offset < 14; offset++) {
            tracker.started(new InputOffset(0, offset));
        }

        tracker.finished(new InputOffset(0, 10));
        tracker.finished(new InputOffset(0, 12));
        assertThat(tracker.positions()).isEqualTo(Map.of(0, 11L, 1, 5L));
        assertThat(tracker.unfinished()).isEqualTo(2);

        tracker.finished(new InputOffset(0, 13));
        tracker.finished(new InputOffset(0, 11));
        tracker.finished(new InputOffset(0, 11));
        assertThat(tracker.positions()).isEqualTo(Map.of(0, 14L, 1, 5L));
        assertThat(tracker.unfinished()).isZero();
    }
}
