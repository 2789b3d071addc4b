package io.hereabouts.bridge.runtime;

import io.hereabouts.runtime.ops.DaemonThreads;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that owns an edge's state: tasks submitted to {@link #execute} run there sequentially. Nothing that runs
 * there may block. A task that throws may have left the state half changed, so the owner of the loop is notified before
 * the next task runs.
 */
public final class EdgeLoop implements Executor, AutoCloseable {

    /** The interval of timers that check deadlines. */
    public static final Duration TICK = Duration.ofMillis(100);

    /** The interval of timers that go through all clients or neighborhoods. */
    public static final Duration SWEEP = Duration.ofSeconds(2);

    private static final long POLL_MILLIS = 10;
    private static final Logger LOG = LoggerFactory.getLogger(EdgeLoop.class);

    private final Clock clock;
    private final CompletableFuture<Void> timersStarted = new CompletableFuture<>();
    private final ExecutorService thread;
    private final ScheduledExecutorService timer;
    private final AtomicReference<@Nullable Runnable> probe = new AtomicReference<>();

    /** Tasks with the same interval share a timer, so that an idle loop wakes up once for all of them. */
    private final Map<Duration, List<Runnable>> periodic = new ConcurrentHashMap<>();

    private volatile @Nullable Thread current;

    /**
     * Starts a thread of this name.
     *
     * @param onFailure called on that thread with each unexpected exception; it must keep the state from being stored
     */
    public EdgeLoop(String name, Clock clock, Consumer<Throwable> onFailure) {
        this.clock = clock;
        thread = Executors.newSingleThreadExecutor(worker -> {
            Thread created = DaemonThreads.named(name).newThread(worker);
            created.setUncaughtExceptionHandler((failed, error) -> onFailure.accept(error));
            current = created;
            return created;
        });
        timer = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(name + "-timer"));
    }

    public Clock clock() {
        return clock;
    }

    /** The current time in milliseconds since 1970. */
    public long now() {
        return clock.millis();
    }

    /** @throws IllegalStateException unless the calling thread is this loop */
    public void assertInLoop() {
        if (!Thread.currentThread().equals(current)) {
            throw new IllegalStateException("Must run on the edge loop, but runs on thread "
                    + Thread.currentThread().getName());
        }
    }

    /** Runs the task at this interval after {@link #startTimers}. A run is skipped while the previous one is queued. */
    public void every(Duration interval, Runnable task) {
        periodic.compute(interval, (same, known) -> {
            List<Runnable> tasks = known == null ? startTimer(interval) : known;
            tasks.add(task);
            return tasks;
        });
    }

    /** Returns the list of tasks that the new timer runs. */
    private List<Runnable> startTimer(Duration interval) {
        List<Runnable> tasks = new CopyOnWriteArrayList<>();
        AtomicBoolean queued = new AtomicBoolean();
        Runnable tick = () -> {
            if (queued.compareAndSet(false, true)) {
                execute(() -> {
                    queued.set(false);
                    tasks.forEach(this::guarded);
                });
            }
        };
        long millis = interval.toMillis();
        var unused = timersStarted.thenRun(() -> {
            var unusedTimer = timer.scheduleAtFixedRate(tick, millis, millis, TimeUnit.MILLISECONDS);
        });
        return tasks;
    }

    /** Starts the timers that {@link #every} has registered. Later ones start at once. */
    public void startTimers() {
        timersStarted.complete(null);
    }

    /**
     * Blocks until a condition holds. The condition is evaluated on the loop, so the loop must not call this method.
     *
     * @return false after the timeout or an interrupt
     */
    public boolean await(BooleanSupplier condition, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            while (!submit(condition::getAsBoolean).join()) {
                if (System.nanoTime() - deadline >= 0) {
                    return false;
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    @Override
    public void execute(Runnable task) {
        try {
            thread.execute(() -> guarded(task));
        } catch (RejectedExecutionException e) {
            LOG.debug("Skipping a task: the edge is closed");
        }
    }

    /** As {@link #execute}, for a task with a result. Never completes once the loop is closed. */
    public <T> CompletableFuture<T> submit(Supplier<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        watch(result);
        return result.completeAsync(task, this);
    }

    /** As {@link #submit}, for a task that returns a future. That future may fail without stopping the edge. */
    @SuppressWarnings("FutureReturnValueIgnored") // the nested future is flattened
    public <T> CompletableFuture<T> compose(Supplier<CompletableFuture<T>> task) {
        return submit(task).thenCompose(result -> result);
    }

    /** As {@link #submit}, for a task that changes no state. An exception therefore only fails the result. */
    public <T> CompletableFuture<T> query(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, this);
    }

    /** Runs a {@link LoopWatchdog}'s task ahead of the queue, because a loop with a long queue is not stuck. */
    void probe(Runnable task) {
        probe.set(task);
        execute(() -> {});
    }

    /** False once the edge is closed. */
    boolean isAlive() {
        return !thread.isShutdown();
    }

    /**
     * Treats the failure of a stage like an exception of a task, since a future would otherwise hide it. The stage must
     * complete on a loop, and must fail only because of a bug.
     */
    public static void watch(CompletionStage<?> stage) {
        var unused = stage.whenComplete((value, failure) -> {
            if (failure != null) {
                report(
                        failure instanceof CompletionException
                                ? Objects.requireNonNullElse(failure.getCause(), failure)
                                : failure);
            }
        });
    }

    private void guarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException | Error e) {
            report(e);
        }
        if (probe.get() != null) {
            Objects.requireNonNull(probe.getAndSet(null)).run();
        }
    }

    private static void report(Throwable error) {
        Thread failed = Thread.currentThread();
        failed.getUncaughtExceptionHandler().uncaughtException(failed, error);
    }

    @Override
    public void close() {
        timer.shutdownNow();
        thread.shutdown();
        try {
            if (!thread.awaitTermination(5, TimeUnit.SECONDS)) {
                thread.shutdownNow();
            }
        } catch (InterruptedException e) {
            thread.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
