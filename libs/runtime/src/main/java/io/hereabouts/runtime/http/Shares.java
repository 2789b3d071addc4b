package io.hereabouts.runtime.http;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A semaphore for HTTP requests that divides its permits among owners, such as users or IP addresses, so that no owner
 * can take all of them.
 *
 * <p>An owner gets a permit only while it holds fewer permits than are free. For example, of 32 permits the first owner
 * can take 16, the second 8 and the third 4. Waiting owners are served in turn, regardless of how many requests each of
 * them has waiting. Thread-safe.
 */
public final class Shares {

    /** An acquired permit. The caller must close it exactly once to release it. */
    public interface Permit extends AutoCloseable {
        @Override
        void close();
    }

    /** A task that runs while its caller holds a permit. */
    public interface Work<T, E extends Exception> {
        T run() throws E;
    }

    private final String what;
    private final Duration timeout;
    private final Map<String, Integer> held = new HashMap<>();

    /** The number of waiting requests of each owner, in the order in which the owners are served. */
    private final Map<String, Integer> waiting = new LinkedHashMap<>();

    private int free;

    /**
     * Creates a semaphore in which all permits are free.
     *
     * @param what a plural noun for the limited requests in error messages, such as "live streams"
     * @param timeout the maximum time that a request waits for a permit; with zero, a request never waits
     */
    public Shares(String what, int permits, Duration timeout) {
        this.what = what;
        this.free = permits;
        this.timeout = timeout;
    }

    /**
     * Acquires a permit for an owner, and waits up to the timeout if none is available to that owner.
     *
     * @throws HttpStatusException with status 429 if the timeout elapses, or 503 if the thread is interrupted
     */
    public synchronized Permit acquire(String owner) {
        add(waiting, owner, 1);
        try {
            long deadline = System.nanoTime() + timeout.toNanos();
            while (!hasTurn(owner)) {
                long left = deadline - System.nanoTime();
                if (left <= 0) {
                    throw new HttpStatusException(
                            429,
                            "too many " + what + " at once (" + held.getOrDefault(owner, 0)
                                    + " of them yours); try again when one has ended");
                }
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
            waiting.put(owner, waiting.remove(owner));
            add(held, owner, 1);
            free--;
            return () -> release(owner);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HttpStatusException(503, "the process is stopping");
        } finally {
            add(waiting, owner, -1);
            notifyAll();
        }
    }

    /**
     * Acquires a permit for an owner, runs the work, and releases the permit. Throws the same exceptions as
     * {@link #acquire} if no permit is available.
     */
    public <T, E extends Exception> T call(String owner, Work<T, E> work) throws E {
        Permit permit = acquire(owner);
        try (permit) {
            return work.run();
        }
    }

    public synchronized int inUse() {
        return held.values().stream().mapToInt(Integer::intValue).sum();
    }

    private boolean hasTurn(String owner) {
        return waiting.keySet().stream()
                .filter(each -> held.getOrDefault(each, 0) < free)
                .limit(1)
                .anyMatch(owner::equals);
    }

    private synchronized void release(String owner) {
        add(held, owner, -1);
        free++;
        notifyAll();
    }

    private static void add(Map<String, Integer> counts, String owner, int change) {
        counts.merge(owner, change, (a, b) -> a + b == 0 ? null : a + b);
    }
}
