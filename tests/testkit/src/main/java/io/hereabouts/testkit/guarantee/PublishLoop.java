package io.hereabouts.testkit.guarantee;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;

/**
 * Publishes at a steady rate on its own thread, regardless of faults, and monitors whether deliveries are late. A
 * delivery is late if it is still missing one second after its publication. All times are values of
 * {@link System#nanoTime}. Thread-safe.
 */
public final class PublishLoop implements AutoCloseable {
    private static final long LATE_NANOS = Duration.ofSeconds(1).toNanos();
    private static final long STEADY_NANOS = Duration.ofMillis(2_500).toNanos();
    private static final long SAMPLE_NANOS = Duration.ofMillis(20).toNanos();

    private final long begin = System.nanoTime();
    private final AtomicInteger sent = new AtomicInteger();
    private final PendingDeliveries pending;
    private final FutureTask<Double> task;
    private volatile int limit = Integer.MAX_VALUE;
    private long lateSince;
    private volatile long lastLate = begin;
    private volatile long longestLate;
    private volatile long sampled = begin;

    private PublishLoop(int perSecond, IntSupplier publish, PendingDeliveries pending) {
        this.pending = pending;
        this.task = new FutureTask<>(() -> run(perSecond, publish));
    }

    /**
     * Starts publishing.
     *
     * @param perSecond publications per second, at least 1
     * @param publish sends one or more publications without waiting for an answer, and returns how many it sent
     * @param pending tracks the copies of these publications that have not arrived yet
     */
    public static PublishLoop start(int perSecond, IntSupplier publish, PendingDeliveries pending) {
        PublishLoop loop = new PublishLoop(perSecond, publish, pending);
        Thread thread = new Thread(loop.task, "publish-loop");
        thread.setDaemon(true);
        thread.start();
        return loop;
    }

    private double run(int perSecond, IntSupplier publish) {
        long interval = TimeUnit.SECONDS.toNanos(1) / perSecond;
        while (sent.get() < limit) {
            LockSupport.parkNanos(begin + sent.get() * interval - System.nanoTime());
            sent.addAndGet(publish.getAsInt());
            long now = System.nanoTime();
            if (now - sampled >= SAMPLE_NANOS) {
                sample(now);
            }
        }
        return sent.get() / ((System.nanoTime() - begin) / 1e9);
    }

    private void sample(long now) {
        if (pending.hasAnyOlderThan(now - LATE_NANOS)) {
            if (longestLate == 0 || now - lastLate > LATE_NANOS) {
                lateSince = now - LATE_NANOS;
            }
            lastLate = now;
            longestLate = Math.max(longestLate, now - lateSince);
        }
        sampled = now;
    }

    public int sent() {
        return sent.get();
    }

    /**
     * Returns whether at least 2.5 s have passed both since {@code time} and since the last late delivery. A test uses
     * this to detect that the system has recovered from a fault.
     *
     * @param time a value of {@link System#nanoTime}, such as the time of the fault
     * @throws IllegalStateException if publishing has failed
     */
    public boolean isSteadySince(long time) throws InterruptedException {
        if (task.isDone()) {
            finish(0, Duration.ZERO);
        }
        return sampled - Math.max(lastLate, time) > STEADY_NANOS;
    }

    /**
     * Returns the last {@link System#nanoTime} at which a delivery was late, or the start of this loop if none was
     * late.
     */
    public long lastLate() {
        return lastLate;
    }

    /**
     * Returns the longest disruption: the time from the publication of a late delivery until no delivery was late
     * anymore.
     */
    public Duration longestLate() {
        return Duration.ofNanos(longestLate);
    }

    /**
     * Stops publishing once {@code atLeast} publications have been sent, and waits for that.
     *
     * @return the achieved publications per second
     * @throws IllegalStateException if publishing has failed, or does not stop in time
     */
    public double finish(int atLeast, Duration timeout) throws InterruptedException {
        limit = atLeast;
        try {
            return task.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (ExecutionException e) {
            throw new IllegalStateException("Publishing failed after " + sent + " publications", e);
        } catch (TimeoutException e) {
            throw new IllegalStateException(
                    "Timed out after " + timeout.toSeconds() + " s waiting for publishing to stop, after " + sent
                            + " publications",
                    e);
        }
    }

    /** Stops publishing without waiting. */
    @Override
    public void close() {
        limit = 0;
        task.cancel(true);
    }
}
