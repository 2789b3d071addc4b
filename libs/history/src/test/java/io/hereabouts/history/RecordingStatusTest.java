package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RecordingStatusTest {

    @Test
    void shouldWarnOnlyIfTheRecorderLagsOrHasNotBegun() {
        assertThat(warnings(Instant.EPOCH.minusSeconds(3))).isEmpty();
        assertThat(warnings(Instant.EPOCH.minusSeconds(90)))
                .singleElement()
                .asString()
                .contains("90 s behind");
        assertThat(warnings(null)).singleElement().asString().contains("has not begun");
    }

    @Test
    void shouldAskForARuleOnlyIfMessagesWithoutAPositionMatter() {
        RecordingStatus late = new RecordingStatus(Instant.EPOCH, 90.0, List.of(), /* positions= */ true, List.of());

        assertThat(late.warnings(/* needsRule= */ false))
                .singleElement()
                .asString()
                .contains("90 s behind");
        assertThat(late.warnings(/* needsRule= */ true).toString())
                .contains("only those with a position count", "90 s behind");
    }

    private static List<String> warnings(@Nullable Instant until) {
        return RecordingStatus.of(
                        new Coverage(Instant.EPOCH, until, List.of("fleet"), /* positions= */ false, List.of()),
                        Instant.EPOCH)
                .warnings(/* needsRule= */ true);
    }
}
