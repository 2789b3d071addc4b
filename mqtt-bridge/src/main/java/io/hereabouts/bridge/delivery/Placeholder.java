package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.mqtt.DropReason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A place in the queues of an {@link Outbox} that is kept for the retained messages of one SUBSCRIBE. Copies that are
 * offered later wait behind the placeholder, whatever their QoS. The retained messages are inserted in batches as the
 * client takes them, so that any number of them fits. A placeholder is not stored with the session, but inserted copies
 * are. Owned by the edge loop.
 */
public final class Placeholder {

    /** A copy to be inserted. */
    public record Insertion(Recipient recipient, RecordRef ref, Message message) {}

    private static final long MAX_BATCH_BYTES = 1L << 20;
    private static final long OVERHEAD_BYTES = 500;
    private static final long MESSAGE_BYTES = 8;

    /** The placeholder is at the head of the QoS 1 and 2 queue when this many copies have left that queue. */
    long waitingIndex;

    /** As {@link #waitingIndex}, for the QoS 0 queue. */
    long qos0Index;

    private final Outboxes outboxes;
    private final Outbox outbox;
    private @Nullable Runnable task;
    private long chargedBytes;
    private boolean open = true;

    private Placeholder(Outboxes outboxes, Outbox outbox) {
        this.outboxes = outboxes;
        this.outbox = outbox;
    }

    /** Appends a placeholder to the client's queues. Returns null if the client has no session. */
    public static @Nullable Placeholder append(Outboxes outboxes, String client) {
        Outbox outbox = outboxes.of(client);
        if (outbox == null) {
            return null;
        }
        var placeholder = new Placeholder(outboxes, outbox);
        outbox.append(placeholder);
        return placeholder;
    }

    /**
     * Charges the memory of a list of messages until the placeholder is closed. If the client's user has no memory
     * left, counts the messages as dropped and returns false. A client's first short list always fits.
     */
    public boolean reserve(int messages, int qos) {
        long bytes = OVERHEAD_BYTES + MESSAGE_BYTES * messages;
        boolean isFirstAndShort =
                outbox.placeholders.size() == 1 && chargedBytes == 0 && messages <= CopyQueue.PAGE_SIZE;
        if (!isFirstAndShort && bytes > outboxes.payloads.available(outbox.user)) {
            for (int i = 0; i < messages; i++) {
                outboxes.dropped(outbox.client, qos, DropReason.CLIENT_QUEUE_FULL);
            }
            return false;
        }
        outboxes.payloads.add(outbox.user, bytes);
        chargedBytes += bytes;
        return true;
    }

    /** Runs the task once, when no copy waits before the placeholder. The task must not call the outbox directly. */
    public void whenAtHead(Runnable next) {
        task = next;
        outbox.pumpAndFlush(outboxes.clock.millis());
    }

    void reachedHead() {
        Runnable next = task;
        task = null;
        if (next != null) {
            next.run();
        }
    }

    /** The size in bytes at which a batch is complete; at least 1. */
    public long batchBytes() {
        return Math.max(1, Math.min(MAX_BATCH_BYTES, outboxes.payloads.available(outbox.user)));
    }

    /** Inserts copies before the placeholder, which must be at the head. Does nothing if the session is gone. */
    public void insert(List<Insertion> batch) {
        if (open) {
            outbox.insertBefore(this, batch);
        }
    }

    /** Lets the copies behind the placeholder pass. */
    public void close() {
        release();
        outbox.pumpAndFlush(outboxes.clock.millis());
    }

    void release() {
        open = false;
        outbox.placeholders.remove(this);
        outboxes.payloads.add(outbox.user, -chargedBytes);
        chargedBytes = 0;
    }
}
