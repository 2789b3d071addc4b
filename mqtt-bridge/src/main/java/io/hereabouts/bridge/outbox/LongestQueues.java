package io.hereabouts.bridge.outbox;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds a user's longest queue, from which copies are dropped first when the user's share of memory runs out.
 *
 * <p>Lengths are rounded down to six significant bits, or about 3 %, so that a growing queue seldom has to be sorted
 * again. Each operation is at most logarithmic in the number of the user's queues. Owned by the edge loop.
 */
final class LongestQueues {

    private static final int SIGNIFICANT_BITS = 6;

    /** Shorter queues count as empty, because their entries here would take more memory than their copies. */
    private static final int MIN_LENGTH = 8;

    private static final Comparator<Outbox> BY_LENGTH =
            Comparator.<Outbox>comparingInt(outbox -> outbox.roundedLength).thenComparing(outbox -> outbox.client);

    /**
     * The outboxes with at least {@link #MIN_LENGTH} queued copies, by user and sorted by length. The user is null
     * without a security file.
     */
    private final Map<@Nullable String, NavigableSet<Outbox>> byUser = new HashMap<>();

    /** Updates the outbox's place in the order, after the length of its queue has changed. */
    void update(Outbox outbox) {
        int length = outbox.waiting.size();
        int ignoredBits = Math.max(0, Integer.SIZE - Integer.numberOfLeadingZeros(length) - SIGNIFICANT_BITS);
        sort(outbox, length < MIN_LENGTH ? 0 : length >> ignoredBits << ignoredBits);
    }

    /** Forgets the outbox until its next {@link #update}. */
    void remove(Outbox outbox) {
        sort(outbox, 0);
    }

    private void sort(Outbox outbox, int rounded) {
        if (rounded == outbox.roundedLength) {
            return;
        }
        NavigableSet<Outbox> queues = byUser.computeIfAbsent(outbox.user, user -> new TreeSet<>(BY_LENGTH));
        queues.remove(outbox);
        outbox.roundedLength = rounded;
        if (rounded > 0) {
            queues.add(outbox);
        } else if (queues.isEmpty()) {
            byUser.remove(outbox.user);
        }
    }

    /**
     * Returns the outbox with the longest queue among those of the same user, or null if no queue is longer than that
     * of the given outbox.
     */
    @Nullable
    Outbox longerThan(Outbox outbox) {
        NavigableSet<Outbox> queues = byUser.get(outbox.user);
        return queues != null && queues.last().roundedLength > outbox.roundedLength ? queues.last() : null;
    }
}
