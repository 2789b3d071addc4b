package io.hereabouts.security;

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
 * Runs the checks of credentials on a small thread pool, because hashing a password is slow. Each IP address may use
 * only a small part of the queue, so a flood of CONNECTs from one address does not lock out other clients. Thread-safe.
 */
final class AuthenticationExecutor implements AutoCloseable {

    /** The number of checks from one IP address that may run or wait at the same time. */
    static final int MAX_PER_ADDRESS = 32;

    private static final int QUEUE_CAPACITY = 512;

    private record Task(Runnable check, boolean isLowPriority) implements Runnable {
        @Override
        public void run() {
            check.run();
        }
    }

    private final Map<String, Integer> inFlight = new HashMap<>();
    private final ThreadPoolExecutor threads;

    AuthenticationExecutor() {
        int count = Math.max(1, Runtime.getRuntime().availableProcessors() / 2);
        this.threads = new ThreadPoolExecutor(
                count, count, 0, TimeUnit.SECONDS, newestFirst(), DaemonThreads.named("hereabouts-access"));
    }

    /**
     * Creates a LIFO queue for the checks of credentials. When many clients connect at once, working through the queue
     * can take longer than the clients wait. In FIFO order every check would then finish too late, and no client could
     * connect.
     */
    private static BlockingQueue<Runnable> newestFirst() {
        return new LinkedBlockingDeque<>(QUEUE_CAPACITY) {
            @Override
            public boolean offer(Runnable check) {
                return ((Task) check).isLowPriority()
                        ? size() < QUEUE_CAPACITY / 2 && offerLast(check)
                        : offerFirst(check);
            }
        };
    }

    /**
     * Runs a check on another thread. Returns false if the queue, or the address's share of it, is full.
     *
     * @param isLowPriority whether the check runs after all others, and may use only half of the queue and of the share
     */
    boolean submit(String address, boolean isLowPriority, Runnable check) {
        if (!tryAcquireSlot(address, isLowPriority ? MAX_PER_ADDRESS / 2 : MAX_PER_ADDRESS)) {
            return false;
        }
        Runnable releasing = () -> {
            try {
                check.run();
            } finally {
                releaseSlot(address);
            }
        };
        try {
            threads.execute(new Task(releasing, isLowPriority));
            return true;
        } catch (RejectedExecutionException e) {
            releaseSlot(address);
            return false;
        }
    }

    private boolean tryAcquireSlot(String address, int limit) {
        synchronized (inFlight) {
            int now = inFlight.getOrDefault(address, 0);
            if (now >= limit) {
                return false;
            }
            inFlight.put(address, now + 1);
            return true;
        }
    }

    private void releaseSlot(String address) {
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
