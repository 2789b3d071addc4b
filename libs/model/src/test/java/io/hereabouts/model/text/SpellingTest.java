package io.hereabouts.model.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpellingTest {

    @ParameterizedTest
    @CsvSource({
        "detectors, 1, detector",
        "DETECTOR, 0, detector",
        "detecor, 1, detector",
        "ditictor, 2, detector",
        "ditictor, 1,",
        "road, 2, road",
        "roof, 2, room",
        "'', 2,"
    })
    void shouldFindTheNearestCandidateWithinTheEdits(String word, int maxEdits, String nearest) {
        assertThat(Spelling.nearest(word, List.of("detector", "road", "room"), maxEdits)
                        .orElse(null))
                .isEqualTo(nearest);
    }
}
