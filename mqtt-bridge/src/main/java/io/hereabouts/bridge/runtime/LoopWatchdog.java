package io.hereabouts.bridge.runtime;

import io.hereabouts.runtime.ops.HealthCheck;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Fails the liveness check while a thread that must never block is stuck. The watchdog submits an empty task to each
 * watched thread, and counts its own ticks until the task has run. It counts ticks and not time, so that a pause of the
 * whole process does not look like a stuck thread. Thread-safe.
 */
final class LoopWatchdog implements HealthCheck {

    private static final int MAX_TICKS = 30;

    private record Watched(String name, Executor thread, AtomicInteger unansweredTicks) {}

    private final List<Watched> watched = new CopyOnWriteArrayList<>();

    void watch(String name, Executor thread) {
        watched.add(new Watched(name, thread, new AtomicInteger()));
    }

    /** Probes each watched thread. Must be called once a second, by a thread that is not watched. */
    void tick() {
        for (Watched each : watched) {
            if (each.unansweredTicks.getAndIncrement() == 0) {
                try {
                    each.thread.execute(() -> each.unansweredTicks.set(0));
                } catch (RejectedExecutionException e) {
                    // The thread has ended. Its probe never runs, so the thread is reported as stuck.
                }
            }
        }
    }

    @Override
    public Optional<String> dead() {
        return watched.stream()
                .filter(each -> each.unansweredTicks.get() > MAX_TICKS)
                .map(each -> each.name + " is stuck: it has not responded for " + MAX_TICKS + " s")
                .findFirst();
    }

    @Override
    public List<String> notReady() {
        return List.of();
    }
}
