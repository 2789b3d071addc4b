package io.hereabouts.bridge.publish;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class BufferLimitTest {

    private final BufferLimit room = new BufferLimit(100);
    private final List<CompletableFuture<Void>> writes = new ArrayList<>();

    @Test
    void shouldNotWriteWhatFindsNoCapacityAndHaveCapacityAgainWhenAWriteEnds() {
        assertThat(in(60)).isNotDone();
        assertThat(in(60)).isCompletedExceptionally();
        assertThat(in(40)).isNotDone();
        assertThat(writes).as("what finds no room is not written").hasSize(2);

        writes.get(0).completeExceptionally(new IllegalStateException("Kafka is away"));
        assertThat(in(60)).isNotDone();
        writes.get(1).complete(null);
        assertThat(in(41)).isCompletedExceptionally();
        assertThat(in(40)).isNotDone();
    }

    @Test
    void shouldLeaveCapacityToOtherUsers() {
        for (int i = 0; i < 10; i++) {
            writes.add(room.reserve("flooder", 10, CompletableFuture::new));
        }
        assertThat(writes)
                .filteredOn(CompletableFuture::isCompletedExceptionally)
                .hasSize(2);
        assertThat(room.reserve("other", 10, CompletableFuture::new)).isNotDone();
    }

    private CompletableFuture<Void> in(int size) {
        return room.reserve(null, size, () -> {
            CompletableFuture<Void> write = new CompletableFuture<>();
            writes.add(write);
            return write;
        });
    }
}
