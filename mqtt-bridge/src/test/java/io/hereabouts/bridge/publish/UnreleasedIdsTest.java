package io.hereabouts.bridge.publish;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnreleasedIdsTest {

    @TempDir
    Path folder;

    private int publications;

    @Test
    void shouldGiveAnIdAgainOnlyToThePublishThatIsNotReleased() throws Exception {
        try (UnreleasedIds killed = UnreleasedIds.open(folder)) {
            String open = take(killed, "a", 1, "x");
            String released = take(killed, "a", 2, "x");
            String replaced = take(killed, "a", 3, "x");
            String ended = take(killed, "b", 1, "x");
            killed.released("a", 2);
            killed.forget("b");

            try (UnreleasedIds next = UnreleasedIds.open(folder)) {
                assertThat(List.of(take(next, "a", 2, "x"), take(next, "a", 3, "y"), take(next, "b", 1, "x")))
                        .doesNotContain(open, released, replaced, ended);
                assertThat(take(next, "a", 1, "x")).isEqualTo(open);
            }
        }
    }

    @Test
    void shouldEvictWhenNobodyReleases() throws Exception {
        try (UnreleasedIds ids = UnreleasedIds.open(folder)) {
            String first = take(ids, "first", 1, "x");
            for (int i = 0; i < UnreleasedIds.SLOTS; i++) {
                take(ids, "hostile " + i / 1_000, 1 + i % 1_000, "x");
            }
            String last = take(ids, "last", 1, "x");

            assertThat(take(ids, "first", 1, "x")).isNotEqualTo(first);
            assertThat(take(ids, "last", 1, "x")).isEqualTo(last);
        }
        assertThat(folder.resolve("hereabouts-unreleased")).hasSize(UnreleasedIds.SLOTS * 64L);
    }

    @Test
    void shouldUseCapacityOnlyForWhatIsInFlight() throws Exception {
        try (UnreleasedIds ids = UnreleasedIds.open(folder)) {
            for (int packetId = 1; packetId <= 1_000; packetId++) {
                take(ids, "a", packetId, "x");
                ids.released("a", packetId - 1);
            }
        }

        assertThat(folder.resolve("hereabouts-unreleased")).hasSize(2 * 64);
    }

    private String take(UnreleasedIds ids, String client, int packetId, String payload) {
        return ids.idOf(client, packetId, payload.hashCode(), "%032x".formatted(++publications));
    }
}
