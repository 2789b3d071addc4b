package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.RecordRef;
import org.jspecify.annotations.Nullable;

/**
 * One publication that is queued for one client, with the state of its transmission. Owned by that client's
 * {@link Outbox}.
 */
final class Copy {

    /**
     * The value of {@link #round} for a copy that could not be found again by reading the deliveries from the edge's
     * checkpoint. Examples are a copy from a stored queue, and a copy that was read while catching up. A session with
     * such a copy is lagging, and so stores its own cursor.
     */
    static final int RESTORED = -1;

    enum State {
        WAITING,
        /** The copy has a packet id, but its PUBLISH has not been sent on any connection. */
        ADMITTED,
        SENT,
        /** The client has answered with a PUBREC. The PUBREL and the client's PUBCOMP remain. */
        RECEIVED,
        DONE
    }

    /** The record of the message. It changes when the message is {@linkplain Parking parked}. */
    RecordRef ref;

    /** Changes only when a restored copy {@linkplain Outbox#presumeCauses gets its causes}. */
    Recipient recipient;

    /** The {@linkplain Outboxes#nextRound round} (interval between checkpoints) in which the copy was queued. */
    final int round;

    State state = State.WAITING;
    char packetId;

    /** The message with its payload; null while only {@link #ref} is kept in memory. */
    @Nullable
    Message message;

    /** True if the message could not be loaded, because Kafka no longer has its record. */
    boolean missing;

    /** True if the copy's next packet (PUBLISH or PUBREL) has yet to be written on the current connection. */
    boolean due;

    /** True while the copy's next packet must wait until the session is stored, for example at QoS 2. */
    boolean storing;

    /** The value of {@code messages-lost} that was sent with this copy. Reset to 0 when the client acknowledges it. */
    long reportedLost;

    Copy(RecordRef ref, Recipient recipient, int round) {
        this.ref = ref;
        this.recipient = recipient;
        this.round = round;
    }

    boolean needsLoading() {
        return message == null && !missing && state != State.RECEIVED && state != State.DONE;
    }
}
