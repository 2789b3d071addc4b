package io.hereabouts.resolver.filters;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;

/**
 * A thread pool that no single user can occupy. Each user may have {@code threadsPerUser} tasks in the pool, and the
 * pool has one more thread than that. Further tasks of a user wait outside the pool, so users take turns. Thread-safe.
 */
final class FairWorkers implements AutoCloseable {

    private static final class Tasks {
        final Queue<Runnable> waiting = new ArrayDeque<>();
        int inPool;
    }

    private final int threadsPerUser;
    private final ExecutorService pool;
    private final Map<String, Tasks> byUser = new HashMap<>();

    FairWorkers(int threadsPerUser, ThreadFactory threads) {
        this.threadsPerUser = threadsPerUser;
        this.pool = Executors.newFixedThreadPool(threadsPerUser + 1, threads);
    }

    /**
     * Submits a task to the pool, or queues it if the user already has the maximum number of tasks in the pool.
     *
     * @throws RejectedExecutionException if the pool is closed
     */
    void execute(String user, Runnable task) {
        execute(user, threadsPerUser, task);
    }

    /** Does the same for a user that may have only {@code limit} tasks in the pool, at every call. */
    synchronized void execute(String user, int limit, Runnable task) {
        Tasks tasks = byUser.computeIfAbsent(user, absent -> new Tasks());
        if (tasks.inPool == limit) {
            tasks.waiting.add(task);
            return;
        }
        pool.execute(() -> {
            try {
                task.run();
            } finally {
                finished(user, limit, tasks);
            }
        });
        tasks.inPool++;
    }

    private synchronized void finished(String user, int limit, Tasks tasks) {
        tasks.inPool--;
        if (!tasks.waiting.isEmpty() && !pool.isShutdown()) {
            execute(user, limit, tasks.waiting.remove());
        } else if (tasks.inPool == 0) {
            byUser.remove(user);
        }
    }

    @Override
    public synchronized void close() {
        byUser.clear();
        pool.shutdownNow();
    }
}
