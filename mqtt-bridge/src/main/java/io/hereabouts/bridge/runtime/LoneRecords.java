package io.hereabouts.bridge.runtime;

/**
 * Finds the records for which a producer should not linger, because no other record is likely to join them. A record
 * is lone if nothing else is unacknowledged, and the previous record was alone until its acknowledgement too. That is
 * the case on a quiet edge, and for a single client that waits for each PUBACK. Thread-safe.
 */
final class LoneRecords {

    private int unacknowledged;
    private boolean overlapped;

    /** Counts a record that is being sent, and returns whether it is lone. */
    synchronized boolean begin() {
        boolean previousOverlapped = overlapped;
        overlapped = unacknowledged++ > 0;
        return !overlapped && !previousOverlapped;
    }

    /** Counts the acknowledgement or the failure of a record. */
    synchronized void end() {
        unacknowledged--;
    }
}
