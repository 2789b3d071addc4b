package io.hereabouts.bridge.location;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RecentEntitiesTest {

    private static final long NOW = 1_800_000_000_000L;

    private final RecentEntities recent = new RecentEntities(Duration.ofMinutes(1));

    @Test
    void shouldKeepAnEntityUntilItExpiresOrIsRemoved() {
        recent.add("bus/1", NOW);
        recent.add("bus/2", NOW);
        recent.add("bus/2", NOW + 30_000);

        assertThat(recent.contains("bus/1", NOW + 60_000)).isTrue();
        assertThat(recent.contains("bus/1", NOW + 61_000)).isFalse();
        assertThat(recent.contains("bus/2", NOW + 61_000)).isTrue();
        recent.remove("bus/2");
        assertThat(recent.contains("bus/2", NOW + 61_000)).isFalse();
    }

    @Test
    void shouldReplaceTheOldestEntitiesAndInventNone() {
        IntStream.range(0, 200_000).forEach(number -> recent.add("old/" + number, NOW));
        IntStream.range(0, 2_000).forEach(number -> recent.add("new/" + number, NOW + 1_000));

        assertThat(IntStream.range(0, 2_000))
                .allMatch(number -> recent.contains("new/" + number, NOW + 1_000))
                .noneMatch(number -> recent.contains("other/" + number, NOW + 1_000));
    }
}
