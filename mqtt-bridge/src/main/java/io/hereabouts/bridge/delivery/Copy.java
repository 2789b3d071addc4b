package io.hereabouts.bridge.delivery;

import org.jspecify.annotations.Nullable;

/** A publication on its way to one client. Owned by that client's {@link Outbox}. */
final class Copy {

    /** The round of a copy that was read from a cursor or a page, or while catching up. */
    static final int RESTORED = -1;

    enum State {
        WAITING,
        /** It has a packet id, and no connection was sent it. */
        ADMITTED,
        SENT,
        /** At QoS 2, the client has it: only the PUBREL is left. */
        RECEIVED,
        DONE
    }

    final RecordRef ref;
    final Recipient recipient;

    /** The {@linkplain Outboxes#nextRound round} in which it was queued. */
    final int round;

    State state = State.WAITING;
    char packetId;

    /** Null while it is only in the log. */
    @Nullable
    Message message;

    /** Whether the log turned out not to have it. */
    boolean missing;

    /** Whether its next packet has yet to be written on the present connection. */
    boolean due;

    /** Whether that packet waits until the session is stored. */
    boolean storing;

    /** The number of lost messages that this copy's PUBLISH reports, until the client acknowledges that packet. */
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
