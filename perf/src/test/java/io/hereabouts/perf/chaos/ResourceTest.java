package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ResourceTest {

    @Test
    void shouldAcceptWhatFillsAtFirstAndWhatComesAndGoes() {
        assertThat(levelsOff(Resource.HEAP, minute -> 20 + Math.min(minute, 20)))
                .isTrue();
        assertThat(levelsOff(Resource.DISK, minute -> 100 + 10 * (minute % 5))).isTrue();
        assertThat(levelsOff(Resource.THREADS, minute -> minute == 59 ? 90 : 40))
                .isTrue();
    }

    @Test
    void shouldFindASlowLeak() {
        assertThat(levelsOff(Resource.HEAP, minute -> 38 + 0.02 * minute)).isFalse();
        assertThat(levelsOff(Resource.THREADS, minute -> 50 + 0.2 * minute)).isFalse();
        assertThat(levelsOff(Resource.FILES, minute -> 300 + 2 * minute)).isFalse();
        assertThat(levelsOff(Resource.DISK, minute -> minute)).isFalse();
    }

    private static boolean levelsOff(Resource resource, IntToDoubleFunction byMinute) {
        return resource.growth(
                        "edge",
                        IntStream.range(0, 60).mapToDouble(byMinute).boxed().toList())
                .met();
    }
}
