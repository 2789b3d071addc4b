package io.hereabouts.perf.e2e;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The first bytes of a benchmark message's payload, by which a subscriber identifies the message and computes its
 * latency. The rest of the payload is padding.
 *
 * @param run the {@link BenchmarkRunId} value of the benchmark run
 * @param round the number of the round within the run
 * @param sequence the number of the message within the round, from 0
 * @param intendedNanos the {@link System#nanoTime} of this process at which the message was due to be sent
 */
record PayloadHeader(long run, int round, int sequence, long intendedNanos) {

    /** The size of the header, which is also the smallest possible payload. */
    static final int BYTES = Long.BYTES + Integer.BYTES + Integer.BYTES + Long.BYTES;

    byte[] payload(int bytes) {
        return ByteBuffer.allocate(Math.max(bytes, BYTES))
                .putLong(run)
                .putInt(round)
                .putInt(sequence)
                .putLong(intendedNanos)
                .array();
    }

    /** Reads the header from a payload. Returns empty if the payload is too short to be a benchmark message. */
    static Optional<PayloadHeader> of(ByteBuffer from) {
        if (from.remaining() < BYTES) {
            return Optional.empty();
        }
        return Optional.of(new PayloadHeader(from.getLong(), from.getInt(), from.getInt(), from.getLong()));
    }
}
