package io.hereabouts.bridge.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class EventLoopBarrierTest {
    @Test
    void shouldWaitForTheBusiestEventLoopOnceEnoughWasDispatched() {
        Deque<Runnable> busy = new ArrayDeque<>();
        var barrier = new EventLoopBarrier(List.of(busy::add, Runnable::run));
        assertThat(barrier.afterBatch(10_000)).isDone();

        CompletableFuture<Void> next = barrier.afterBatch(10_000);

        assertThat(next).isNotDone();
        assertThat(barrier.hasWaitedSinceLastCall()).isFalse();
        assertThat(barrier.hasWaitedSinceLastCall()).isTrue();
        busy.remove().run();
        assertThat(next).isDone();
        assertThat(barrier.hasWaitedSinceLastCall()).isFalse();
    }
}
