package io.hereabouts.field;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * The thread that owns the journal, the uplink and the overlay. It commits in groups: after the tasks that wait, one
 * sync serves them all. Nothing that depends on a change leaves the thread before that sync.
 */
final class JournalThread implements Executor, AutoCloseable {
    private final EdgeLoop loop;
    private final JournalStore store;
    private final List<Runnable> beforeSync = new CopyOnWriteArrayList<>();
    private final Deque<Runnable> afterSync = new ArrayDeque<>();
    private boolean scheduled;
    private boolean failed;
    private volatile boolean closed;

    /** Closes the store when it is closed. */
    JournalThread(EdgeLifecycle lifecycle, EdgeConfig config, JournalStore store) {
        this.loop = new EdgeLoop(config.clientId("journal"), lifecycle.loop().clock(), error -> {
            failed = true;
            lifecycle.fail(error);
        });
        loop.startTimers();
        this.store = store;
    }

    /** Thread-safe. */
    @Override
    public void execute(Runnable task) {
        loop.execute(() -> run(task));
    }

    /** Computes a value on the thread. Thread-safe. */
    <T> CompletableFuture<T> submit(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, this);
    }

    /** Thread-safe. */
    void every(Duration interval, Runnable task) {
        loop.every(interval, () -> run(task));
    }

    /** Runs the task in each commit, before the sync. Thread-safe. */
    void inEachCommit(Runnable task) {
        beforeSync.add(task);
    }

    /** Runs the task when all that was written so far is durable, after those that were given earlier. */
    void afterSync(Runnable task) {
        afterSync.add(task);
    }

    private void run(Runnable task) {
        if (closed) {
            return;
        }
        if (!scheduled) {
            scheduled = true;
            loop.execute(this::commit);
        }
        task.run();
    }

    private void commit() {
        scheduled = false;
        if (closed || failed) {
            return;
        }
        beforeSync.forEach(Runnable::run);
        if (store.sync()) {
            for (int left = afterSync.size(); left > 0; left--) {
                afterSync.remove().run();
            }
        }
    }

    /** Milliseconds of a monotonic clock. */
    static long ticks() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    @Override
    public void close() {
        // RocksDB must not be closed under a running task
        loop.submit(() -> {
                    closed = true;
                    store.close();
                    return true;
                })
                .join();
        loop.close();
    }
}
