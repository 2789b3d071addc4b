package io.hereabouts.bridge.security;

import io.hereabouts.runtime.ops.DaemonThreads;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the checks of credentials, which are slow on purpose. There are few threads and a bounded queue in which one
 * address may have a few slots only: whoever floods the edge with CONNECTs finds it busy, and the others do not.
 * Thread-safe.
 */
final class AuthenticationExecutor implements AutoCloseable {

    /** Checks of one address that may run or wait at a time. */
    static final int MAX_PER_ADDRESS = 32;

    private static final int QUEUE_CAPACITY = 512;

    private final Map<String, Integer> inFlight = new HashMap<>();
    private final ThreadPoolExecutor threads;

    AuthenticationExecutor() {
        int count = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        this.threads = new ThreadPoolExecutor(
                count, count, 0, TimeUnit.SECONDS, newestFirst(), DaemonThreads.named("hereabouts-access"));
    }

    /**
     * After a rush of clients the queue is longer than they wait. In FIFO order, each would be checked too late, and
     * nobody admitted.
     */
    private static BlockingQueue<Runnable> newestFirst() {
        return new LinkedBlockingDeque<>(QUEUE_CAPACITY) {
            @Override
            public boolean offer(Runnable check) {
                return offerFirst(check);
            }
        };
    }

    /** Runs a check on another thread; false if the queue is full. */
    boolean submit(String address, Runnable check) {
        if (!enter(address)) {
            return false;
        }
        try {
            threads.execute(() -> {
                try {
                    check.run();
                } finally {
                    leave(address);
                }
            });
            return true;
        } catch (RejectedExecutionException e) {
            leave(address);
            return false;
        }
    }

    private boolean enter(String address) {
        synchronized (inFlight) {
            int now = inFlight.getOrDefault(address, 0);
            if (now >= MAX_PER_ADDRESS) {
                return false;
            }
            inFlight.put(address, now + 1);
            return true;
        }
    }

    private void leave(String address) {
        synchronized (inFlight) {
            inFlight.computeIfPresent(address, (a, now) -> now == 1 ? null : now - 1);
        }
    }

    @Override
    public void close() {
        threads.shutdownNow();
        try {
            threads.awaitTermination(Duration.ofSeconds(5).toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
