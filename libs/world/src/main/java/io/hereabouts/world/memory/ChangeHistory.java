package io.hereabouts.world.memory;

import io.hereabouts.world.WorldChange;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** A bounded log of the most recent changes of an in-memory world model. Thread-safe. */
final class ChangeHistory {

    /**
     * The number of versions that are kept. A reader that is further behind is told that any entity may have changed.
     * The number is small because even a small change takes about a kilobyte, and each {@link #await} scans all
     * changes.
     */
    static final int MAX_VERSIONS = 1_000;

    private final int maxTouched;
    private final Deque<WorldChange> changes = new ArrayDeque<>();
    private long touched;
    private long newest;
    /** The version after which the log is complete: it contains the changes of all later versions. */
    private long known;

    /**
     * Creates an empty log.
     *
     * @param maxTouched the size limit of the log, in which each version and each changed entity counts as one entry
     */
    ChangeHistory(int maxTouched) {
        this.maxTouched = maxTouched;
    }

    /**
     * Clears the log and continues at the given version. A reader at an earlier version is told that any entity may
     * have changed.
     */
    synchronized void begin(long version) {
        changes.clear();
        touched = 0;
        newest = version;
        known = version;
        notifyAll();
    }

    synchronized void add(WorldChange change) {
        newest = change.version();
        changes.addLast(change);
        touched += 1 + change.size();
        while (touched > maxTouched || changes.size() > MAX_VERSIONS) {
            WorldChange oldest = changes.removeFirst();
            touched -= 1 + oldest.size();
            known = oldest.version();
        }
        notifyAll();
    }

    /**
     * Returns the changes after the version {@code since}, and waits up to {@code atMost} if there are none yet.
     * Implements {@link io.hereabouts.world.WorldModel#awaitChanges}.
     */
    synchronized List<WorldChange> await(long since, Duration atMost) throws InterruptedException {
        long deadline = System.nanoTime() + atMost.toNanos();
        while (newest == since) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                return List.of();
            }
            TimeUnit.NANOSECONDS.timedWait(this, left);
        }
        if (since < known || since > newest) {
            return List.of(WorldChange.everything(newest));
        }
        return changes.stream().filter(change -> change.version() > since).toList();
    }
}
