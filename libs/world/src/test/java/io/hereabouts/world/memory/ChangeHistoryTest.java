package io.hereabouts.world.memory;

import static io.hereabouts.world.memory.ChangeHistory.MAX_VERSIONS;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.world.WorldChange;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChangeHistoryTest {

    private static final int NEWEST = 3 * MAX_VERSIONS;

    @Test
    void shouldKeepOnlyTheNewestVersionsEvenIfNobodyReads() throws Exception {
        ChangeHistory history = new ChangeHistory(2 * NEWEST);
        for (int version = 1; version <= NEWEST; version++) {
            history.add(WorldChange.of(version, List.of()));
        }

        assertThat(history.await(NEWEST - MAX_VERSIONS - 1, Duration.ZERO))
                .singleElement()
                .matches(WorldChange::isEverything);
        assertThat(history.await(NEWEST - MAX_VERSIONS, Duration.ZERO)).hasSize(MAX_VERSIONS);
        assertThat(history.await(NEWEST - 1, Duration.ZERO)).hasSize(1);
    }
}
