package io.hereabouts.bridge.runtime;

import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Combines the liveness checks and the readiness checks of an edge's features. Thread-safe. */
public final class EdgeHealth implements HealthCheck {

    private final Fencing fencing;
    private final EdgeLoop loop;
    private final LoopWatchdog watchdog = new LoopWatchdog();
    private final List<HealthCheck> checks = new CopyOnWriteArrayList<>();
    private final List<Supplier<Optional<String>>> readiness = new CopyOnWriteArrayList<>();

    EdgeHealth(Fencing fencing, EdgeLoop loop) {
        this.fencing = fencing;
        this.loop = loop;
        watchdog.watch("the edge loop", loop::probe);
        checks.add(watchdog);
    }

    public void watch(HealthCheck check) {
        checks.add(check);
    }

    public void unwatch(HealthCheck check) {
        checks.remove(check);
    }

    /**
     * Makes the liveness check fail while a thread that must never block is stuck.
     *
     * @param name the thread's name in the message of the check, such as {@code an MQTT event loop}
     */
    public void watchThread(String name, Executor thread) {
        watchdog.watch(name, thread);
    }

    /**
     * Adds a readiness check. The edge is not ready while the check returns a reason. The check may block for a few
     * seconds.
     */
    public void checkReadiness(Supplier<Optional<String>> check) {
        readiness.add(check);
    }

    /** Probes each watched thread once; see {@link LoopWatchdog#tick}. */
    public void probeThreads() {
        watchdog.tick();
    }

    /** Starts a thread that calls {@link #probeThreads} once a second. Closing the result stops that thread. */
    AutoCloseable startProbing() {
        ScheduledExecutorService timer =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-edge-watchdog"));
        CriticalThreads.repeat(timer, Duration.ofSeconds(1), this::probeThreads);
        return timer::shutdownNow;
    }

    @Override
    public Optional<String> dead() {
        if (fencing.isFenced()) {
            return fencing.reason();
        }
        if (!loop.isAlive()) {
            return Optional.of("the edge loop has ended");
        }
        return checks.stream().flatMap(check -> check.dead().stream()).findFirst();
    }

    @Override
    public List<String> notReady() {
        return Stream.concat(
                        readiness.stream().flatMap(check -> check.get().stream()),
                        checks.stream().flatMap(check -> check.notReady().stream()))
                .toList();
    }
}
