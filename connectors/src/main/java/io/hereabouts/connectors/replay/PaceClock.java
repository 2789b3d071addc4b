package io.hereabouts.connectors.replay;

import java.util.concurrent.TimeUnit;

/** The clock by which a replay waits. Tests replace it, so that they need not sleep. */
public interface PaceClock {

    /** Returns the time of a monotonic clock in nanoseconds, with an arbitrary origin. */
    long nanoTime();

    void sleep(long nanos) throws InterruptedException;

    PaceClock SYSTEM = new PaceClock() {
        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        @Override
        public void sleep(long nanos) throws InterruptedException {
            TimeUnit.NANOSECONDS.sleep(nanos);
        }
    };
}
