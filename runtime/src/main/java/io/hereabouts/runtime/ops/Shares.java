package io.hereabouts.runtime.ops;

import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A semaphore for HTTP requests whose permits are shared among owners, such as users or IP addresses. An owner gets a
 * permit only while it holds fewer than are free. So of 32 permits a first owner can take 16, a second one 8 and a
 * third one 4. Owners that wait take turns, however many requests each of them has. Thread-safe.
 */
public final class Shares {

    /** A permit, to be closed exactly once. */
    public interface Permit extends AutoCloseable {
        @Override
        void close();
    }

    /** Work that needs a permit. */
    public interface Work<T, E extends Exception> {
        T run() throws E;
    }

    private final String what;
    private final Duration timeout;
    private final Map<String, Integer> held = new HashMap<>();

    /** The number of waiting requests by owner, in the order of the owners' turns. */
    private final Map<String, Integer> waiting = new LinkedHashMap<>();

    private int free;

    /**
     * @param what names the limited things in errors, such as "live streams"
     * @param timeout how long a request waits for a permit; zero refuses it at once
     */
    public Shares(String what, int permits, Duration timeout) {
        this.what = what;
        this.free = permits;
        this.timeout = timeout;
    }

    /**
     * Takes a permit for the owner.
     *
     * @throws HttpStatusException 429 if the owner gets none within the timeout, 503 if the thread is interrupted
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
                            "too many " + what + " at once, of which you have " + held.getOrDefault(owner, 0)
                                    + "; try again when one has ended");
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

    /** Does the work while the owner holds a permit; refuses as {@link #acquire} does. */
    public <T, E extends Exception> T call(String owner, Work<T, E> work) throws E {
        Permit permit = acquire(owner);
        try (permit) {
            return work.run();
        }
    }

    /** The number of permits that all owners hold together. */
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
