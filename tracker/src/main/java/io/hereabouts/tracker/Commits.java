package io.hereabouts.tracker;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.streams.processor.Cancellable;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.ProcessingContext;
import org.jspecify.annotations.Nullable;

/**
 * Decides when the transaction of a stream thread commits, and flushes the caches of the thread's tasks before it does.
 *
 * <p>A commit costs as much CPU time as hundreds of publications, but nobody sees a record until its transaction has
 * committed. A record that was read is therefore committed after {@link #REGULAR_INTERVAL}, and a task that has
 * written something can ask for an earlier commit. An event is thus committed after 45 ms instead of the 100 ms of
 * Kafka Streams, whose fixed interval would also apply while nobody waits for a commit.
 *
 * <p>One transaction covers all tasks of a stream thread, so these tasks share one instance. Confined to that thread.
 */
final class Commits {

    /** The time after which a commit is requested for any record or change. */
    static final Duration REGULAR_INTERVAL = Duration.ofSeconds(1);

    /**
     * The interval at which Kafka Streams commits by itself, which it does even if no offset has changed. It must stay
     * well below the transaction timeout of 10 s.
     */
    static final Duration IDLE_INTERVAL = Duration.ofSeconds(5);

    /**
     * The time without records after which the tasks count as idle. It must be longer than the second for which
     * {@link Tracks} delays a write to {@code state}, or long polls would delay that write further.
     */
    private static final long IDLE_AFTER_MILLIS = 2_000;

    /**
     * The punctuation that will request the next commit, and the task in which it is scheduled.
     *
     * @param due in milliseconds since 1970-01-01T00:00Z
     */
    private record Pending(ProcessingContext task, Cancellable punctuation, long due) {}

    private final Map<ProcessingContext, Runnable> flushes = new HashMap<>();
    private @Nullable Pending pending;
    private long activeAt;

    /**
     * Adds a task that has started.
     *
     * @param flush writes the changes that the task has cached to its state store
     */
    void add(ProcessingContext task, Runnable flush) {
        flushes.put(task, flush);
    }

    /** Removes a task that is closing, and cancels the commit that is scheduled in it, if any. */
    void remove(ProcessingContext task) {
        flushes.remove(task);
        if (pending != null && pending.task().equals(task)) {
            cancel();
        }
    }

    /** Schedules a commit in this task, unless an earlier commit is scheduled in any task. */
    void scheduleWithin(ProcessingContext task, Duration delay) {
        activeAt = task.currentSystemTimeMs();
        long due = activeAt + delay.toMillis();
        if (pending == null || due < pending.due()) {
            cancel();
            Cancellable punctuation = task.schedule(delay, PunctuationType.WALL_CLOCK_TIME, now -> task.commit());
            pending = new Pending(task, punctuation, due);
        }
    }

    /**
     * Returns whether the tasks have neither read nor written a record for two seconds.
     *
     * @param now in milliseconds since 1970-01-01T00:00Z
     */
    boolean isIdle(long now) {
        return pending == null && Math.abs(now - activeAt) >= IDLE_AFTER_MILLIS;
    }

    /**
     * Flushes the caches of all tasks, because one of them is about to commit. Kafka Streams prepares one task after
     * the other, and waits each time until Kafka has stored the task's records. If each task flushed only its own
     * cache, a commit would thus take a request and an update of the transaction's log for every partition.
     */
    void prepare() {
        cancel();
        flushes.values().forEach(Runnable::run);
    }

    private void cancel() {
        if (pending != null) {
            pending.punctuation().cancel();
            pending = null;
        }
    }
}
