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
 * The single thread that owns the sessions, subscriptions and queues of an edge. Tasks that are passed to
 * {@link #execute} run on that thread one after another, and must not block. A task that throws may have left the state
 * half changed, so a failure handler is called before the next task runs.
 */
public final class EdgeLoop implements Executor, AutoCloseable {

    /** The interval of timers that check deadlines. */
    public static final Duration TICK = Duration.ofMillis(100);

    /** The interval of timers that iterate over all clients or neighborhoods. */
    public static final Duration SWEEP = Duration.ofSeconds(2);

    private static final long POLL_MILLIS = 10;
    private static final Logger LOG = LoggerFactory.getLogger(EdgeLoop.class);

    private final Clock clock;
    private final CompletableFuture<Void> timersStarted = new CompletableFuture<>();
    private final ExecutorService thread;
    private final ScheduledExecutorService timer;
    private final AtomicReference<@Nullable Runnable> probe = new AtomicReference<>();

    /**
     * The periodic tasks by interval. Tasks with the same interval share a timer, so that an idle loop wakes up once
     * for all of them.
     */
    private final Map<Duration, List<Runnable>> periodic = new ConcurrentHashMap<>();

    private volatile @Nullable Thread current;

    /**
     * Creates a loop whose thread has the given name.
     *
     * @param onFailure called on that thread with each unexpected exception. It must prevent the edge from storing its
     *     state, which may now be inconsistent.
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

    /** Returns the wall clock's time in milliseconds since 1970. For a timeout, use {@code MonotonicClock}. */
    public long now() {
        return clock.millis();
    }

    /**
     * Checks that the caller runs on the edge loop.
     *
     * @throws IllegalStateException if it runs on another thread
     */
    public void assertInLoop() {
        if (!Thread.currentThread().equals(current)) {
            throw new IllegalStateException("Must run on the edge loop, but runs on thread "
                    + Thread.currentThread().getName());
        }
    }

    /**
     * Runs a task on the loop at a fixed interval, once {@link #startTimers} has been called. An execution is skipped
     * if the previous execution is still queued.
     */
    public void every(Duration interval, Runnable task) {
        periodic.compute(interval, (same, known) -> {
            List<Runnable> tasks = known == null ? startTimer(interval) : known;
            tasks.add(task);
            return tasks;
        });
    }

    /** Creates the timer for an interval, and returns the initially empty list of the tasks that it runs. */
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
        var _ = timersStarted.thenRun(() -> {
            var _ = timer.scheduleAtFixedRate(tick, millis, millis, TimeUnit.MILLISECONDS);
        });
        return tasks;
    }

    /** Starts the timers that {@link #every} has registered. Timers that are registered later start at once. */
    public void startTimers() {
        timersStarted.complete(null);
    }

    /**
     * Blocks until a condition holds. The condition is polled on the loop, so this method must not be called from the
     * loop.
     *
     * @return true if the condition holds; false after the timeout or an interrupt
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

    /**
     * Runs a task on the loop, and returns its result. An exception stops the edge, as with {@link #execute}. If the
     * loop is closed, the result never completes.
     */
    public <T> CompletableFuture<T> submit(Supplier<T> task) {
        CompletableFuture<T> result = new CompletableFuture<>();
        watch(result);
        return result.completeAsync(task, this);
    }

    /**
     * Runs a task on the loop that returns a future, and returns the result of that future. An exception in the task
     * stops the edge, but a failure of the future does not.
     */
    @SuppressWarnings("FutureReturnValueIgnored") // the nested future is flattened
    public <T> CompletableFuture<T> compose(Supplier<CompletableFuture<T>> task) {
        return submit(task).thenCompose(result -> result);
    }

    /**
     * Runs a task on the loop that changes no state, and returns its result. Unlike with {@link #submit}, an exception
     * only fails the result, and does not stop the edge.
     */
    public <T> CompletableFuture<T> query(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, this);
    }

    /**
     * Runs the {@link LoopWatchdog}'s task right after the current task, ahead of all queued tasks. A loop with many
     * queued tasks is busy and not stuck, so it must still pass the check.
     */
    void probe(Runnable task) {
        probe.set(task);
        execute(() -> {});
    }

    /** Returns false once the loop has been closed. */
    boolean isAlive() {
        return !thread.isShutdown();
    }

    /**
     * Stops the edge if the stage fails, just as if a task of the loop had thrown. Without this call, the future would
     * hide the exception. The stage must complete on an edge loop, and only a bug may make it fail.
     */
    public static void watch(CompletionStage<?> stage) {
        var _ = stage.whenComplete((value, failure) -> {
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
