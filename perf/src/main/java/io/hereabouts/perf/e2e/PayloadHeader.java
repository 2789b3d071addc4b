package io.hereabouts.perf.e2e;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The header of a benchmark message; the rest of its payload is padding.
 *
 * @param run the measurement
 * @param round of it
 * @param sequence number in the round, from 0
 * @param intendedNanos when it was due, as {@link System#nanoTime} of this process
 */
record PayloadHeader(long run, int round, int sequence, long intendedNanos) {

    /** The smallest payload. */
    static final int BYTES = Long.BYTES + Integer.BYTES + Integer.BYTES + Long.BYTES;

    byte[] payload(int bytes) {
        return ByteBuffer.allocate(Math.max(bytes, BYTES))
                .putLong(run)
                .putInt(round)
                .putInt(sequence)
                .putLong(intendedNanos)
                .array();
    }

    /** What a payload says; empty if it is too short to be ours. */
    static Optional<PayloadHeader> of(ByteBuffer from) {
        if (from.remaining() < BYTES) {
            return Optional.empty();
        }
        return Optional.of(new PayloadHeader(from.getLong(), from.getInt(), from.getInt(), from.getLong()));
    }
}
