package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.schemas.avro.StoredPlaceholder;
import io.hereabouts.schemas.avro.UnsentRetained;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * A position in the queues of an {@link Outbox} that is reserved for the retained messages of one SUBSCRIBE. Copies
 * that are offered later wait behind the placeholder, whatever their QoS, so that the retained messages arrive first.
 *
 * <p>The retained messages are inserted in batches, as fast as the client receives them, so their number is not limited
 * by the queue's size. Nothing is inserted while the client is offline or its session is catching up. A placeholder is
 * stored with the session, together with the progress of its {@link Sender}. Owned by the edge loop.
 */
public final class Placeholder {

    /** A retained message and its recipient, to be inserted before a placeholder. */
    public record Insertion(Recipient recipient, RecordRef ref, Message message) {}

    /** The source of the retained messages for one placeholder. */
    public interface Sender {
        /** Returns, for each subscription, the messages that have yet to be inserted. */
        List<UnsentRetained> unsent();

        /** Frees the lists of messages, because the client is offline. Must not call the outbox. */
        void unload();
    }

    private static final long MAX_BATCH_BYTES = 1L << 20;
    private static final long OVERHEAD_BYTES = 500;
    private static final long MESSAGE_BYTES = 8;

    /**
     * The placeholder's position in the queue for QoS 1 and 2. The placeholder is at the head once
     * {@link CopyQueue#headIndex} has reached this value.
     */
    long waitingIndex;

    /** The placeholder's position in the queue for QoS 0, counted like {@link #waitingIndex}. */
    long qos0Index;

    private final Outboxes outboxes;
    private final Outbox outbox;
    private final CopyQueue waiting;
    private final Payloads payloads;
    private final Sender sender;
    private @Nullable Runnable task;
    private long chargedBytes;
    private boolean open = true;

    private Placeholder(Outboxes outboxes, Outbox outbox, Sender sender) {
        this.outboxes = outboxes;
        this.outbox = outbox;
        this.waiting = outbox.waiting;
        this.payloads = outbox.payloads();
        this.sender = sender;
        this.waitingIndex = waiting.headIndex + waiting.size();
        this.qos0Index = outbox.qos0().headIndex + outbox.qos0().size();
    }

    /** Appends a placeholder to the client's queues. Returns null if the client has no session. */
    public static @Nullable Placeholder append(Outboxes outboxes, String client, Sender sender) {
        Outbox outbox = outboxes.of(client);
        if (outbox == null) {
            return null;
        }
        var placeholder = new Placeholder(outboxes, outbox, sender);
        outbox.add(placeholder);
        return placeholder;
    }

    /**
     * Returns the placeholders that were stored with a session which has just been restored. The caller must pass each
     * of them to {@link #restore}, in order, in the same task of the edge loop.
     */
    public static List<StoredPlaceholder> takeStored(Outboxes outboxes, String client) {
        Outbox outbox = Objects.requireNonNull(outboxes.of(client));
        List<StoredPlaceholder> stored = outbox.storedPlaceholders;
        outbox.storedPlaceholders = List.of();
        return stored;
    }

    /** Puts a placeholder back at its stored position in the client's queue. */
    public static Placeholder restore(Outboxes outboxes, String client, StoredPlaceholder stored, Sender sender) {
        Placeholder placeholder = Objects.requireNonNull(append(outboxes, client, sender));
        placeholder.waitingIndex =
                Math.min(placeholder.waitingIndex, placeholder.waiting.headIndex + stored.getAhead());
        placeholder.charge(OVERHEAD_BYTES * stored.getUnsent().size());
        return placeholder;
    }

    /** Returns the form in which the placeholder is stored; empty if all its messages have been inserted. */
    Optional<StoredPlaceholder> toRecord() {
        List<UnsentRetained> unsent = sender.unsent();
        return unsent.isEmpty()
                ? Optional.empty()
                : Optional.of(new StoredPlaceholder(Math.max(0, waitingIndex - waiting.headIndex), unsent));
    }

    /** Frees the sender's lists of messages and the memory that is reserved for them. The client must be offline. */
    public void unload() {
        sender.unload();
        charge(OVERHEAD_BYTES * sender.unsent().size() - chargedBytes);
    }

    /** Returns when the client's current connection began, in milliseconds since 1970; empty if it is offline. */
    public OptionalLong connectedAt() {
        return outbox.connectedAt();
    }

    /**
     * Reserves memory for a list of this many retained messages, until the placeholder is closed or unloaded. If the
     * share of the client's user has too little memory left, counts the messages as dropped and returns false. The
     * first list of a client always fits if it has at most {@link CopyQueue#PAGE_SIZE} messages.
     */
    public boolean reserve(int messages, int qos) {
        long bytes = OVERHEAD_BYTES + MESSAGE_BYTES * messages;
        boolean isFirstAndShort =
                outbox.placeholders().size() == 1 && chargedBytes == 0 && messages <= CopyQueue.PAGE_SIZE;
        if (!isFirstAndShort && bytes > payloads.available()) {
            for (int i = 0; i < messages; i++) {
                outboxes.dropped(outbox.client, qos, DropReason.CLIENT_QUEUE_FULL);
            }
            return false;
        }
        charge(bytes);
        return true;
    }

    private void charge(long bytes) {
        payloads.charge(bytes);
        chargedBytes += bytes;
    }

    /**
     * Runs the task once, as soon as the client is connected and all copies before the placeholder are sent. The task
     * runs while the outbox is sending, so it must not call the outbox directly.
     */
    public void whenAtHead(Runnable next) {
        task = next;
        outbox.resume();
    }

    void reachedHead() {
        Runnable next = task;
        task = null;
        if (next != null) {
            next.run();
        }
    }

    /** Returns how many bytes of messages the caller should collect for the next {@link #insert}; at least 1. */
    public long batchBytes() {
        return Math.clamp(payloads.available(), 1, MAX_BATCH_BYTES);
    }

    /**
     * Inserts copies before the placeholder, which must be at the head of the queues. The client must be connected.
     * Does nothing if the placeholder is closed.
     */
    public void insert(List<Insertion> batch) {
        if (open) {
            // The placeholder is moved to the head of both queues. A full queue may have dropped copies behind the
            // placeholder, and the index of its head is then beyond the placeholder's index.
            waitingIndex = waiting.headIndex;
            qos0Index = outbox.qos0().headIndex;
            outbox.insertAtHead(batch);
        }
    }

    /** Removes the placeholder, so that the copies behind it can be sent. */
    public void close() {
        release();
        outbox.markChanged();
        outbox.resume();
    }

    void release() {
        open = false;
        outbox.placeholders().remove(this);
        charge(-chargedBytes);
    }
}
