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
 * Runs the health checks of all components of a process. It knows the names of all components from the start, so a
 * process is not ready before the last of them is. Thread-safe.
 */
public final class ProcessHealth {

    private static final Logger LOG = LoggerFactory.getLogger(ProcessHealth.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    private final Duration timeout;
    private final Map<String, SingleFlight> components = new LinkedHashMap<>();
    private boolean stopping;
    private volatile boolean wasReady;

    /** @param components all that the process consists of, in the order they are shown; none of them has started */
    public ProcessHealth(List<String> components) {
        this(components, TIMEOUT);
    }

    /** @param timeout how long a component may take to answer whether it is ready */
    ProcessHealth(List<String> components, Duration timeout) {
        this.timeout = timeout;
        components.forEach(component -> starting(component, "has not started"));
    }

    /** The component is being started, and this is what it does or waits for. */
    public void starting(String component, String reason) {
        watch(component, new NotReady(reason));
    }

    /** The component has started. */
    public synchronized void watch(String component, HealthCheck check) {
        components.put(component, new SingleFlight(check));
    }

    /**
     * Says that the process is about to end: no component is ready any more, but all are live, so that nobody kills it.
     */
    public synchronized void stopping() {
        stopping = true;
    }

    /** Asks every component whether it can do its work in this process. Answers at once. */
    public List<Health> live() {
        return current().entrySet().stream()
                .map(entry -> dead(entry.getKey(), entry.getValue().check)
                        .orElseGet(() -> new Health(entry.getKey(), State.LIVE, List.of())))
                .toList();
    }

    /** Asks every component whether it does its work; one that does not answer within 5 seconds does not. */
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

    /** Whether all were ready at the last {@link #ready}, which {@link OutageLog} calls regularly. Answers at once. */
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

    /** Runs one readiness check at a time, so that a component that hangs costs only one thread. */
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
