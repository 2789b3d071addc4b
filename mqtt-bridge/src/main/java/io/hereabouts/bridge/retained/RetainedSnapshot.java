package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.cluster.session.SubscriptionCodec;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.schemas.avro.UnsentRetained;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.subscription.Subscription;
import java.lang.ref.Reference;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The retained messages that a SUBSCRIBE has found for one subscription, and that are not queued yet.
 *
 * <p>Two values describe these messages, however many there are: the position of the next message, and the highest
 * position in each partition of {@code publications}. Any edge can therefore {@linkplain #load load} the rest of the
 * snapshot from its own retained messages. Not thread-safe.
 */
final class RetainedSnapshot {

    final Subscription subscription;

    private final String id;
    private final Watermarks upTo;

    /** The position of the next message of the snapshot; null after the last message. */
    private @Nullable SourcePosition next;

    /** The message that {@link #poll} returns next; null at the end, and while the snapshot is not loaded. */
    private @Nullable RetainedMessage head;

    /** The messages that follow {@link #head}; null while the snapshot is not loaded. */
    private @Nullable Iterator<Reference<RetainedMessage>> rest;

    private RetainedSnapshot(Subscription subscription, Watermarks upTo) {
        this.subscription = subscription;
        this.id = idOf(subscription);
        this.upTo = upTo;
    }

    /** Creates a loaded snapshot of these messages, which must be in {@link RetainedMessage#SENDING_ORDER}. */
    static RetainedSnapshot of(Subscription subscription, List<? extends RetainedMessage> messages) {
        RetainedSnapshot snapshot = new RetainedSnapshot(subscription, new Watermarks());
        messages.forEach(message -> snapshot.upTo.advance(message.position()));
        snapshot.begin(messages);
        return snapshot;
    }

    /** Creates a snapshot that is not loaded, from the result of {@link #toRecord}. */
    static RetainedSnapshot restore(Subscription subscription, UnsentRetained stored) {
        RetainedSnapshot snapshot = new RetainedSnapshot(subscription, Watermarks.of(stored.getUpTo()));
        snapshot.next = new SourcePosition(stored.getGeneration(), stored.getPartition(), stored.getOffset());
        return snapshot;
    }

    /** Returns the id by which a stored snapshot names its subscription. A topic filter would be too long. */
    static String idOf(Subscription subscription) {
        return Sha256.shortHex(SubscriptionCodec.part(subscription.key()));
    }

    /** Returns the form in which the snapshot is stored; empty if none of its messages is left. */
    Optional<UnsentRetained> toRecord() {
        return Optional.ofNullable(next)
                .map(at -> new UnsentRetained(id, at.generation(), at.partition(), at.offset(), upTo.toList()));
    }

    boolean isLoaded() {
        return rest != null;
    }

    /** Frees the list of messages, and keeps the progress. */
    void unload() {
        head = null;
        rest = null;
    }

    /**
     * Selects the rest of the snapshot from the messages that are retained now. The messages that were retained between
     * the SUBSCRIBE and the reconnect follow at the end, because they may have replaced a message of the snapshot.
     *
     * @param matching the messages that match the subscription, in {@link RetainedMessage#SENDING_ORDER}
     * @param connectedAt when the client reconnected, in milliseconds since 1970
     * @return the number of selected messages
     */
    int load(List<? extends RetainedMessage> matching, long connectedAt) {
        SourcePosition from = Objects.requireNonNull(next);
        List<RetainedMessage> selected = Stream.<RetainedMessage>concat(
                        matching.stream()
                                .filter(each -> covers(each)
                                        && RetainedMessage.SENDING_ORDER.compare(each.position(), from) >= 0),
                        matching.stream()
                                .filter(each -> !covers(each) && each.ref().appendedAt() < connectedAt))
                .toList();
        begin(selected);
        return selected.size();
    }

    /** Returns false if the message was retained after the SUBSCRIBE had found its messages. */
    boolean covers(RetainedMessage message) {
        SourcePosition at = message.position();
        return upTo.covers(at.generation(), at.partition(), at.offset());
    }

    /** Removes and returns the next message of a loaded snapshot; null if there is none. */
    @Nullable
    RetainedMessage poll() {
        RetainedMessage polled = head;
        advance();
        return polled;
    }

    private void begin(List<? extends RetainedMessage> messages) {
        rest = messages.stream().map(RetainedMessage::softReference).toList().iterator();
        advance();
    }

    private void advance() {
        Iterator<Reference<RetainedMessage>> references = Objects.requireNonNull(rest);
        head = null;
        while (head == null && references.hasNext()) {
            head = references.next().get();
        }
        next = head != null && covers(head) ? head.position() : null;
    }
}
