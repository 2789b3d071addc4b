package io.hereabouts.field.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.field.overlay.Entry;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class JournalStoreTest {
    private static final int OWN = 2;
    private static final int OTHER = 3;

    @TempDir
    Path directory;

    private JournalStore store;

    @BeforeEach
    void open() {
        store = new JournalStore(directory);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void append(int run, long version, String id, String pin) {
        Entry entry = new Entry(run, store.versions().get(run) + 1, "t", version, new byte[100]);
        assertThat(store.append(new JournalStore.Row(store.end(), entry, 0, id, pin), !pin.isEmpty()))
                .isTrue();
    }

    private List<Long> trimmed() {
        while (store.trim(Long.MAX_VALUE)) {
            assertThat(store.failure()).isEmpty();
        }
        return offsets();
    }

    private List<Long> offsets() {
        return store.read(0, Long.MAX_VALUE).stream()
                .map(JournalStore.Row::offset)
                .toList();
    }

    @Test
    void shouldNeverDeleteTheBacklogAndKnowItAfterARestart() {
        append(OWN, 0, "a", "");
        append(OWN, 0, "b", "");
        append(OTHER, 0, "c", "");
        long both = store.backlogBytes();
        store.uploaded(OWN, 1);
        close();
        open();

        assertThat(store.backlog()).isEqualTo(1);
        assertThat(store.backlogBytes()).isEqualTo(both / 2);
        assertThat(trimmed()).containsExactly(1L);
        assertThat(store.offsetOf("a")).isEmpty();
        assertThat(store.offsetOf("b")).hasValue(1);
        assertThat(store.bytes()).isEqualTo(store.backlogBytes());
    }

    @Test
    void shouldHaveNoBacklogOfWhatAGatewayUploadedBeforeItCame() {
        store.uploaded(OWN, 2);
        append(OWN, 0, "a", "");
        append(OWN, 0, "b", "");

        assertThat(List.of(store.backlog(), store.backlogBytes())).containsOnly(0L);
    }

    @Test
    void shouldKeepWhatIsPinnedUntilItIsReplaced() {
        append(OTHER, 0, "a", "retained");
        append(OTHER, 1, "", "state");
        append(OTHER, 2, "", "state");
        assertThat(offsets()).containsExactly(0L, 2L);
        assertThat(trimmed()).containsExactly(0L, 2L);

        append(OTHER, 0, "b", "retained");

        assertThat(offsets()).containsExactly(2L, 3L);
        assertThat(store.next(OTHER, 0)).extracting(JournalStore.Row::offset).isEqualTo(2L);
    }

    @Test
    void shouldKeepWhatIsNotDeliveredYet() {
        append(OTHER, 0, "a", "");
        append(OTHER, 0, "b", "");

        assertThat(store.trim(1)).isTrue();
        assertThat(store.trim(1)).isFalse();
        assertThat(offsets()).containsExactly(1L);
    }

    @Test
    void shouldSayThatAnotherProcessHasIt() {
        assertThatThrownBy(() -> new JournalStore(directory)).hasMessageContaining("'data' directory of its own");
    }
}
