package io.hereabouts.resolver.filters;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Test;

class ThreadWatchdogTest {

    private final ThreadWatchdog watchdog = new ThreadWatchdog(Duration.ofMillis(100));

    @Test
    void shouldFindABusyThreadUntilItMakesProgress() {
        watchdog.watch(() -> {
            await().pollInSameThread()
                    .pollInterval(Duration.ofNanos(1))
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> watchdog.stuck().isPresent());
            watchdog.progress();
            assertThat(watchdog.stuck()).isEmpty();
        });
    }

    @Test
    void shouldFindADeadlock() {
        Lock a = new ReentrantLock();
        Lock b = new ReentrantLock();
        Phaser bothLocked = new Phaser(2);
        ExecutorService threads = Executors.newCachedThreadPool();
        for (List<Lock> order : List.of(List.of(a, b), List.of(b, a))) {
            threads.execute(() -> watchdog.watch(() -> {
                try {
                    order.get(0).lockInterruptibly();
                    bothLocked.arriveAndAwaitAdvance();
                    order.get(1).lockInterruptibly();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            }));
        }
        try {
            await().until(() -> watchdog.stuck().orElse("").endsWith("is stuck in a deadlock"));
        } finally {
            threads.shutdownNow();
        }
    }
}
