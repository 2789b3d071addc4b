package io.hereabouts.tracker.time;

/** Provides the time up to which the tasks of a tracker may fire their timers. Thread-safe; no method blocks. */
public interface TimerClock {

    /** Returns the periods in which devices could publish. A task may not have read all their publications yet. */
    Uptime latest();

    /**
     * Returns the time, in epoch milliseconds, up to which all publications in a partition have been processed. If the
     * tracker has seen no publication about an entity in the uptime before that, the entity really was silent then.
     */
    long processedUntil(int partition);
}
