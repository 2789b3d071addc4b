package io.hereabouts.field.journal;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Fencing;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/**
 * The journal thread: the one thread that accesses the journal, the uplink and the overlay protocol.
 *
 * <p>It uses group commit. After the queued tasks have run, a <em>commit</em> syncs the writes of all of them at once.
 * Anything that depends on a write, such as a PUBACK or a message to a peer, must be sent by {@link #afterSync}.
 */
public final class JournalThread implements Executor, AutoCloseable {
    private final EdgeLoop loop;
    private final JournalStore store;
    private final List<Runnable> beforeSync = new CopyOnWriteArrayList<>();
    private final Deque<Runnable> afterSync = new ArrayDeque<>();
    private boolean scheduled;
    private boolean failed;
    private volatile boolean closed;

    /** Starts the thread. It takes ownership of the store, which {@link #close} closes. */
    public JournalThread(Fencing fencing, EdgeConfig config, Clock clock, JournalStore store) {
        this.loop = new EdgeLoop(config.clientId("journal"), clock, error -> {
            failed = true;
            fencing.fail(error);
        });
        loop.startTimers();
        this.store = store;
    }

    /** Runs a task on the journal thread, followed by a commit. Thread-safe. */
    @Override
    public void execute(Runnable task) {
        loop.execute(() -> run(task));
    }

    /** Computes a value on the journal thread. Thread-safe. */
    public <T> CompletableFuture<T> submit(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, this);
    }

    /** Runs a task periodically on the journal thread, each time followed by a commit. Thread-safe. */
    public void every(Duration interval, Runnable task) {
        loop.every(interval, () -> run(task));
    }

    /** Registers a task that runs in every commit, just before the sync. Thread-safe. */
    public void inEachCommit(Runnable task) {
        beforeSync.add(task);
    }

    /**
     * Runs a task once everything written so far is synced to disk. Such tasks run in the order of these calls. Call on
     * the journal thread.
     */
    public void afterSync(Runnable task) {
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

    @Override
    public void close() {
        // The store is closed on the journal thread, because RocksDB must not be closed while a task uses it.
        loop.submit(() -> {
                    closed = true;
                    store.close();
                    return true;
                })
                .join();
        loop.close();
    }
}
