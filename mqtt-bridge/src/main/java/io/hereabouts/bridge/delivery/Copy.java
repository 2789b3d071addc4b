package io.hereabouts.bridge.delivery;

import org.jspecify.annotations.Nullable;

/** A publication on its way to one client. Owned by that client's {@link Outbox}. */
final class Copy {

    /** The round of a copy that was read from a cursor or a page, or while catching up. */
    static final int RESTORED = -1;

    enum State {
        WAITING,
        /** The copy has a packet id, but has not been sent on any connection. */
        ADMITTED,
        SENT,
        /** The client has answered with a PUBREC, so only the PUBREL remains to be sent. */
        RECEIVED,
        DONE
    }

    final RecordRef ref;
    final Recipient recipient;

    /** The {@linkplain Outboxes#nextRound round} in which the copy was queued. */
    final int round;

    State state = State.WAITING;
    char packetId;

    /** Null while the message is not in memory. */
    @Nullable
    Message message;

    /** Whether loading has failed because the log no longer has the message. */
    boolean missing;

    /** Whether the copy's next packet has yet to be written on the present connection. */
    boolean due;

    /** Whether the copy's next packet waits until the session is stored. */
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
