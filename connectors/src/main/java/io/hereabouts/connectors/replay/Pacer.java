package io.hereabouts.connectors.replay;

/**
 * Computes how long a replay must wait before it sends each event. The first event is sent at once. Every other event
 * is scheduled at its distance in event time from the first event, with long pauses shortened, divided by the speed.
 *
 * <p>All times are measured from the first event, so that oversleeping does not accumulate. An event whose scheduled
 * time has passed, after a stall or because it is out of order, is sent without waiting. Not thread-safe.
 */
final class Pacer {

    private final Pace pace;
    private final long startNanos;
    private final long firstEvent;
    private long latestEvent;
    private long cutMillis;
    private long pausesCut;

    /**
     * Starts the schedule at the first event.
     *
     * @param firstEvent the event time of the first event, in milliseconds since 1970-01-01T00:00Z
     * @param startNanos the time of the {@link PaceClock} at which the first event is sent
     */
    Pacer(Pace pace, long firstEvent, long startNanos) {
        this.pace = pace;
        this.firstEvent = firstEvent;
        this.latestEvent = firstEvent;
        this.startNanos = startNanos;
    }

    /**
     * Returns the nanoseconds to wait before sending an event with this event time, or 0 if its scheduled time has
     * passed.
     */
    long waitNanos(long event, long nowNanos) {
        if (pace.speed().isMax()) {
            return 0;
        }
        if (event > latestEvent) {
            long excess = event - latestEvent - pace.maxGapMillis();
            if (excess > 0) {
                cutMillis += excess;
                pausesCut++;
            }
            latestEvent = event;
        }
        return Math.max(0, dueNanos(event) - nowNanos);
    }

    private long dueNanos(long event) {
        double nanos =
                Math.max(0, event - firstEvent - cutMillis) * 1e6 / pace.speed().factor();
        return startNanos + (nanos >= Long.MAX_VALUE / 2.0 ? Long.MAX_VALUE / 2 : (long) nanos);
    }

    /** Returns the number of pauses that were shortened to the maximum gap. */
    long pausesCut() {
        return pausesCut;
    }
}
