package io.hereabouts.bridge.delivery;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the longest queue of a user, which loses first when memory runs out. Lengths are rounded down to six
 * significant bits, or about 3 %, so that a growing queue is seldom sorted again. Each operation is at most logarithmic
 * in the number of the user's queues. Owned by the edge loop.
 */
final class LongestQueues {

    private static final int SIGNIFICANT_BITS = 6;
    private static final Comparator<Outbox> BY_LENGTH =
            Comparator.<Outbox>comparingInt(outbox -> outbox.roundedLength).thenComparing(outbox -> outbox.client);

    /** The outboxes in which copies wait. The user is null without a security file. */
    private final Map<@Nullable String, NavigableSet<Outbox>> byUser = new HashMap<>();

    /** Records the present length of the outbox's queue. */
    void update(Outbox outbox) {
        int length = outbox.waiting.size();
        int ignoredBits = Math.max(0, Integer.SIZE - Integer.numberOfLeadingZeros(length) - SIGNIFICANT_BITS);
        int rounded = length >> ignoredBits << ignoredBits;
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

    /** Returns the outbox with the longest queue of the same user; null if no queue is longer than the given one's. */
    @Nullable
    Outbox longerThan(Outbox outbox) {
        NavigableSet<Outbox> queues = byUser.get(outbox.user);
        return queues != null && queues.last().roundedLength > outbox.roundedLength ? queues.last() : null;
    }
}
