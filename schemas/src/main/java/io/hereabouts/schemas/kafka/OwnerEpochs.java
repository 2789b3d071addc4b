package io.hereabouts.schemas.kafka;

/**
 * Encodes the ownership epoch of a router task, which is the position of the task's Owner record in {@code filters}.
 * The upper 23 bits are the record's leader epoch, and the lower 40 bits are its offset. A later owner thus has a
 * higher ownership epoch even if a log truncation has given its record a lower offset.
 */
public final class OwnerEpochs {

    private static final int OFFSET_BITS = 40;

    private OwnerEpochs() {}

    public static long of(int leaderEpoch, long offset) {
        return ((long) leaderEpoch << OFFSET_BITS) | offset;
    }

    public static long offsetOf(long ownerEpoch) {
        return ownerEpoch & ((1L << OFFSET_BITS) - 1);
    }
}
