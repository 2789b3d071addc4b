package io.hereabouts.runtime.ops;

import io.hereabouts.runtime.ops.Health.State;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the liveness and readiness checks of all components of a process. The names of all components are passed to the
 * constructor, so the process is not ready until the last component has started. Thread-safe.
 */
public final class ProcessHealth {

    private static final Logger LOG = LoggerFactory.getLogger(ProcessHealth.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Duration timeout;
    private final Map<String, SingleFlight> components = new LinkedHashMap<>();
    private boolean stopping;
    private volatile boolean wasReady;

    /**
     * Creates the health of a process in which no component has started yet.
     *
     * @param components the names of all components, in the order in which the results list them
     */
    public ProcessHealth(List<String> components) {
        this(components, TIMEOUT);
    }

    /**
     * Creates the health of a process with a custom timeout.
     *
     * @param timeout the maximum time to wait for the readiness check of a component
     */
    ProcessHealth(List<String> components, Duration timeout) {
        this.timeout = timeout;
        components.forEach(component -> starting(component, "has not started"));
    }

    /**
     * Reports a component as live but not ready, because it is still starting.
     *
     * @param reason what the component is doing or waiting for
     */
    public void starting(String component, String reason) {
        watch(component, new NotReady(reason));
    }

    /** Registers the health check of a component that has started. The check replaces any earlier check or state. */
    public synchronized void watch(String component, HealthCheck check) {
        components.put(component, new SingleFlight(check));
    }

    /**
     * Marks the process as shutting down. From now on, every component is reported as not ready, but as live, so that a
     * supervisor does not kill the process during its shutdown.
     */
    public synchronized void stopping() {
        stopping = true;
    }

    /** Returns the result of the liveness check of each component. Does not block. */
    public List<Health> live() {
        return current().entrySet().stream()
                .map(entry -> dead(entry.getKey(), entry.getValue().check)
                        .orElseGet(() -> new Health(entry.getKey(), State.LIVE, List.of())))
                .toList();
    }

    /**
     * Runs the readiness checks of all components in parallel, and returns their results. A component whose check takes
     * longer than 5 s is reported as not ready.
     */
    public List<Health> ready() {
        Map<String, SingleFlight> checks = current();
        long deadline = System.nanoTime() + timeout.toNanos();
        List<PendingCheck> pending = checks.entrySet().stream()
                .map(entry -> new PendingCheck(
                        entry.getKey(), entry.getValue().check, entry.getValue().start()))
                .toList();
        List<Health> answers = pending.stream()
                .map(q -> dead(q.component, q.check).orElseGet(() -> ready(q.component, await(q.answer, deadline))))
                .toList();
        wasReady = answers.stream().allMatch(answer -> answer.state() == State.READY);
        return answers;
    }

    /**
     * Returns whether all components were ready at the last call of {@link #ready}, without checking again. The result
     * is recent because {@link OutageLog} calls that method regularly.
     */
    boolean wasReady() {
        return wasReady;
    }

    private static Optional<Health> dead(String component, HealthCheck check) {
        return check.dead().map(reason -> new Health(component, State.DEAD, List.of(reason)));
    }

    private static Health ready(String component, List<String> reasons) {
        return new Health(component, reasons.isEmpty() ? State.READY : State.NOT_READY, reasons);
    }

    private List<String> await(CompletableFuture<List<String>> answer, long deadline) {
        try {
            return answer.get(Math.max(0, deadline - System.nanoTime()), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return List.of("health check timed out after " + timeout.toMillis() + " ms");
        } catch (ExecutionException e) {
            LOG.error("a health check failed", e.getCause());
            return List.of("health check failed: " + e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return List.of("health check interrupted: this process is stopping");
        }
    }

    private synchronized Map<String, SingleFlight> current() {
        Map<String, SingleFlight> current = new LinkedHashMap<>(components);
        if (stopping) {
            current.replaceAll((component, check) -> new SingleFlight(new NotReady("is stopping")));
        }
        return current;
    }

    private record PendingCheck(String component, HealthCheck check, CompletableFuture<List<String>> answer) {}

    private record NotReady(String reason) implements HealthCheck {
        @Override
        public Optional<String> dead() {
            return Optional.empty();
        }

        @Override
        public List<String> notReady() {
            return List.of(reason);
        }
    }

    /**
     * Runs at most one readiness check of a component at a time, and shares its result among concurrent callers. A
     * check that hangs therefore blocks only one thread.
     */
    private static final class SingleFlight {
        private final HealthCheck check;
        private @Nullable CompletableFuture<List<String>> inFlight;

        SingleFlight(HealthCheck check) {
            this.check = check;
        }

        synchronized CompletableFuture<List<String>> start() {
            if (inFlight == null || inFlight.isDone()) {
                inFlight = CompletableFuture.supplyAsync(check::notReady, task -> {
                    Thread thread = new Thread(task, "hereabouts-health");
                    thread.setDaemon(true);
                    thread.start();
                });
            }
            return inFlight;
        }
    }
}
