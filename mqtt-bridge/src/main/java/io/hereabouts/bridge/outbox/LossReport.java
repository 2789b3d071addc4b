package io.hereabouts.bridge.outbox;

/**
 * Counts the messages that one session has lost, and assigns this count to the PUBLISH packets that report it in the
 * user property {@code messages-lost}.
 *
 * <p>A reported number is subtracted only when the PUBLISH is acknowledged, so a report survives a lost connection.
 * Until then no other PUBLISH reports the same losses. Owned by the edge loop.
 */
final class LossReport {

    private long lost;

    /** The part of {@link #lost} that unacknowledged packets report: the sum of their {@link Copy#reportedLost}. */
    private long inFlight;

    /** Returns the number of lost messages whose report the client has not acknowledged. */
    long count() {
        return lost;
    }

    boolean hasUnreported() {
        return lost > inFlight;
    }

    void add(long count) {
        lost += count;
    }

    /** Returns the number that the copy's next PUBLISH should report. */
    long toReportWith(Copy copy) {
        // A client may discard a QoS 2 duplicate unread, so such a packet must not report any new loss.
        boolean mayBeDiscarded = copy.state == Copy.State.SENT && copy.recipient.qos() == 2;
        return copy.reportedLost + (mayBeDiscarded ? 0 : lost - inFlight);
    }

    /** Records the number that the copy's PUBLISH reports, in place of any earlier number. 0 withdraws the report. */
    void reportedWith(Copy copy, long count) {
        inFlight += count - copy.reportedLost;
        copy.reportedLost = count;
    }

    /** Subtracts the number that the client has received with the copy. Returns whether there was such a number. */
    boolean confirm(Copy copy) {
        long confirmed = copy.reportedLost;
        lost -= confirmed;
        reportedWith(copy, 0);
        return confirmed > 0;
    }
}
