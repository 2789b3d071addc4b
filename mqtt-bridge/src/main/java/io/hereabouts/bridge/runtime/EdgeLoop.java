package io.hereabouts.bridge.runtime;

import io.hereabouts.schemas.ops.DaemonThreads;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The thread that owns an edge's state: tasks submitted to {@link #execute} run there sequentially. Nothing that runs
 * there may block.
 */
public final class EdgeLoop implements Executor, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EdgeLoop.class);

    private final ExecutorService thread;
    private final ScheduledExecutorService timer;

    /** Starts a thread of this name. */
    public EdgeLoop(String name) {
        thread = Executors.newSingleThreadExecutor(DaemonThreads.named(name));
        timer = Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(name + "-timer"));
    }

    /** Runs the task every interval, unless the last run is still waiting for its turn. */
    @SuppressWarnings("FutureReturnValueIgnored") // guarded() lets nothing out
    public void every(Duration interval, Runnable task) {
        AtomicBoolean waiting = new AtomicBoolean();
        timer.scheduleAtFixedRate(
                () -> {
                    if (waiting.compareAndSet(false, true)) {
                        execute(() -> {
                            waiting.set(false);
                            task.run();
                        });
                    }
                },
                interval.toMillis(),
                interval.toMillis(),
                TimeUnit.MILLISECONDS);
    }

    @Override
    public void execute(Runnable task) {
        try {
            thread.execute(() -> guarded(task));
        } catch (RejectedExecutionException e) {
            LOG.debug("Skipping a task: the edge is closed");
        }
    }

    /** Computes a value on the thread. Never completes once the loop is closed. */
    public <T> CompletableFuture<T> submit(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, this);
    }

    /** False once the edge is closed. */
    boolean isAlive() {
        return !thread.isShutdown();
    }

    /** Logs if a stage fails that nobody waits for, as {@link #execute} does for a task. */
    public static void watch(CompletionStage<?> stage) {
        var unused = stage.whenComplete((value, failure) -> {
            if (failure != null) {
                LOG.error("Unexpected error on the edge's thread; continuing", failure);
            }
        });
    }

    private static void guarded(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            LOG.error("Unexpected error on the edge's thread; continuing", e);
        }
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
