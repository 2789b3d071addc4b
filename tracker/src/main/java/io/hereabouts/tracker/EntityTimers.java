package io.hereabouts.tracker;

import io.hereabouts.tracker.entity.EntityTrack;
import io.hereabouts.tracker.geofence.MovingEntities;
import io.hereabouts.tracker.time.ClockSetBack;
import io.hereabouts.tracker.time.TimerClock;
import io.hereabouts.tracker.time.TimerQueue;
import io.hereabouts.tracker.time.Uptime;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Knows when each entity of a task must be checked, and up to which time its timers may fire. The queue is only in
 * memory, and the {@link Sweep} rebuilds it. Times are epoch milliseconds. Confined to the task's stream thread.
 */
final class EntityTimers {

    private final TimerClock clock;
    private final int partition;
    private final int partitions;
    private final LongSupplier systemTime;
    private final TimerQueue queue = new TimerQueue();

    /** The last timestamp that has shown that Kafka's clock was set back. */
    private long setBackTo = Long.MAX_VALUE;

    private long setBackSeenAt;

    EntityTimers(TimerClock clock, int partition, int partitions, LongSupplier systemTime) {
        this.clock = clock;
        this.partition = partition;
        this.partitions = partitions;
        this.systemTime = systemTime;
    }

    /** Notes the append time of a record that the task has read, which can show that Kafka's clock was set back. */
    void recordRead(long appendedAt) {
        if (ClockSetBack.isBetween(clock.processedUntil(partition), appendedAt)) {
            setBackTo = appendedAt;
            setBackSeenAt = systemTime.getAsLong();
        }
    }

    void schedule(String entity, EntityTrack track) {
        queue.checkBy(entity, track.nextDue(clock.latest()));
    }

    void cancel(String entity) {
        queue.remove(entity);
    }

    /** Returns the uptime whose publications this task has all processed. */
    Uptime processed() {
        return clock.latest().before(processedUntil());
    }

    /** Reports the progress of the tasks to the moving geofences, and returns the uptime in which timers may fire. */
    Uptime advance(MovingEntities moving) {
        long everywhere = IntStream.range(0, partitions)
                .mapToLong(clock::processedUntil)
                .min()
                .orElseThrow();
        moving.onProcessed(clock.latest().before(everywhere));
        // The timers also wait for the positions, because a moving geofence is stale only if it has not reported.
        return clock.latest().before(moving.request(processedUntil()));
    }

    /**
     * Passes on the entities that are due, until none is left or the deadline has passed.
     *
     * @param deadline a value of {@link System#nanoTime}
     */
    void fire(Uptime processed, Consumer<String> check, long deadline) {
        for (String entity = queue.pollDue(processed.until()); entity != null; ) {
            check.accept(entity);
            entity = System.nanoTime() - deadline < 0 ? queue.pollDue(processed.until()) : null;
        }
    }

    /**
     * If Kafka's clock is set back, the {@link TimerClock} follows only with the next heartbeat. Until then, every
     * entity that publishes would seem to be silent.
     */
    private long processedUntil() {
        long until = clock.processedUntil(partition);
        boolean awaitsHeartbeat = systemTime.getAsLong() - setBackSeenAt < 2 * Uptime.MAX_HEARTBEAT_GAP;
        return awaitsHeartbeat ? Math.min(until, setBackTo) : until;
    }
}
