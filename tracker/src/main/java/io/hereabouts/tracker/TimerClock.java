package io.hereabouts.tracker;

/** Tells the tasks of a tracker how far their timers may advance. Thread-safe; no method blocks. */
interface TimerClock {

    /** The latest period in which devices could publish. A task may not have read all publications of this period. */
    Uptime latest();

    /**
     * The latest period whose publications in this partition have all been processed. If an entity has no publication
     * in a part of this period, then the entity was really silent in that part.
     */
    Uptime processedBy(int partition);
}
