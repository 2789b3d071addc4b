package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.HeapPlan;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the queues of all outboxes within their limits, by choosing the copies to drop.
 *
 * <p>A queue for QoS 1 and 2 is limited by {@code edge.queue-messages}, and all such queues of one user by that user's
 * share of {@code edge.buffer-bytes}. A queue for QoS 0 is limited by {@code edge.queue-bytes}, and by the user's
 * memory for {@link Payloads}. An empty queue always takes a copy. Owned by the edge loop.
 */
final class QueueLimits {

    /** The number of copies that each send window may have without being charged for them. */
    private static final int OWN_IN_FLIGHT = 4;

    private static final int MIN_UNPACKED = 32;

    /** The memory for unacknowledged copies, which a session keeps even while it is offline. */
    private final SharedBudget windows = new SharedBudget(HeapPlan.SEND_WINDOWS.bytes());

    private final SharedBudget budget;
    private final int maxMessages;
    private final long maxQos0Bytes;
    private final DeliveryLog logs;
    private final boolean discardsOldest;
    private final LongestQueues longestQueues = new LongestQueues();

    /**
     * @param budget the memory for the queues of QoS 1 and 2, without their payloads
     */
    QueueLimits(EdgeConfig config, SharedBudget budget, DeliveryLog logs) {
        StackSettings.Edge settings = config.edgeSettings();
        this.budget = budget;
        this.maxMessages = settings.queueMessages().orElse(Integer.MAX_VALUE);
        this.maxQos0Bytes = settings.queueBytes();
        this.logs = logs;
        this.discardsOldest = settings.queueStrategy() == StackSettings.QueueStrategy.DISCARD_OLDEST;
    }

    /** Charges the current size of the outbox's queue for QoS 1 and 2, and of its send window, to its user. */
    void charge(Outbox outbox) {
        long bytes = outbox.waiting.bytes();
        if (bytes != outbox.chargedQueueBytes) {
            budget.add(outbox.user, bytes - outbox.chargedQueueBytes);
            outbox.chargedQueueBytes = bytes;
        }
        int inFlight = Math.max(0, outbox.window.size() - OWN_IN_FLIGHT);
        if (inFlight != outbox.chargedInFlight) {
            windows.add(outbox.user, (long) CopyQueue.COPY_BYTES * (inFlight - outbox.chargedInFlight));
            outbox.chargedInFlight = inFlight;
        }
        longestQueues.update(outbox);
    }

    /** Undoes all that {@link #charge} has done for the outbox. */
    void refund(Outbox outbox) {
        budget.add(outbox.user, -outbox.chargedQueueBytes);
        outbox.chargedQueueBytes = 0;
        windows.add(outbox.user, -(long) CopyQueue.COPY_BYTES * outbox.chargedInFlight);
        outbox.chargedInFlight = 0;
        longestQueues.remove(outbox);
    }

    /** Returns whether there is memory for one more copy in the outbox's send window. */
    boolean mayWidenWindow(Outbox outbox) {
        return outbox.window.size() < OWN_IN_FLIGHT || windows.available(outbox.user) > 0;
    }

    /** Returns how many queued copies may become objects. They take at most half of the memory that is left. */
    long copiesToUnpack(Outbox outbox) {
        return Math.max(MIN_UNPACKED, budget.available(outbox.user) / 2 / CopyQueue.COPY_BYTES);
    }

    /** Makes space for a new copy of QoS 0, like {@link #makeSpace}. */
    boolean makeSpaceAtQos0(Outbox outbox, Copy copy) {
        while (outbox.qos0().overflowsWith(copy, maxQos0Bytes)) {
            if (!discardsOldest) {
                outbox.overflowed(copy);
                return false;
            }
            outbox.overflowed(outbox.qos0().remove());
        }
        return true;
    }

    /**
     * Makes space for a new copy of QoS 1 or 2 if the session's queue is at its limit of length or memory, by dropping
     * either older copies or the new copy. Returns false if the new copy was dropped.
     */
    boolean makeSpace(Outbox outbox, Copy copy, long now) {
        if (outbox.waiting.size() == 0 || (outbox.size() < maxMessages && findMemory(outbox, now))) {
            return true;
        }
        if (discardsOldest || whyUndeliverable(Objects.requireNonNull(outbox.waiting.peek()), now) != null) {
            dropOldest(outbox, now);
            return true;
        }
        outbox.overflowed(copy);
        return false;
    }

    /**
     * Tries to find memory for one more copy in the user's share. If the share is used up, drops the oldest copies of
     * the user's longest queue until enough is free, which takes at most about one page of copies. Returns false if the
     * share is used up and no other queue is longer than that of the outbox.
     */
    private boolean findMemory(Outbox outbox, long now) {
        charge(outbox);
        long goal = Math.min(0, budget.available(outbox.user)) + CopyQueue.COPY_BYTES;
        while (budget.available(outbox.user) < goal) {
            Outbox longest = longestQueues.longerThan(outbox);
            if (longest == null) {
                return false;
            }
            dropOldest(longest, now);
            // The peek decodes the queue's next page now. Decoded copies take more memory than a page, and this loop
            // must free that memory too.
            longest.waiting.peek();
            longest.account();
        }
        return true;
    }

    private void dropOldest(Outbox outbox, long now) {
        Copy oldest = Objects.requireNonNull(outbox.waiting.peek());
        outbox.waiting.remove();
        DropReason reason = whyUndeliverable(oldest, now);
        if (reason == null) {
            outbox.finish(oldest);
            outbox.overflowed(oldest);
        } else {
            outbox.drop(oldest, reason);
        }
    }

    private @Nullable DropReason whyUndeliverable(Copy copy, long now) {
        if (copy.ref.expiresAt() <= now) {
            return DropReason.EXPIRED;
        }
        return logs.hasDeleted(copy.ref) ? DropReason.RETENTION : null;
    }
}
