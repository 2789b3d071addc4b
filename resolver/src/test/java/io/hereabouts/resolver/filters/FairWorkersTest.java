package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.ops.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class FairWorkersTest {

    @Test
    void shouldServeAnotherUserWhileOneHasManySlowTasks() {
        CompletableFuture<Void> released = new CompletableFuture<>();
        CompletableFuture<Void> served = new CompletableFuture<>();
        AtomicInteger started = new AtomicInteger();
        try (FairWorkers workers = new FairWorkers(2, DaemonThreads.named("worker"))) {
            for (int i = 0; i < 10; i++) {
                workers.execute("greedy", () -> {
                    started.incrementAndGet();
                    released.join();
                });
            }
            workers.execute("other", () -> served.complete(null));

            assertThat(served).succeedsWithin(Duration.ofSeconds(10));
            await().until(() -> started.get() == 2);
            released.complete(null);
            await().until(() -> started.get() == 10);
        }
    }
}
