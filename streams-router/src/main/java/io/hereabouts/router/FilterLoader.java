package io.hereabouts.router;

import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Reads a partition of {@code filters} for a task that begins, in two steps. The first is nearly all of the work and
 * changes nothing, so any thread may do it ahead of time. Both throw {@link
 * org.apache.kafka.common.errors.TimeoutException} if Kafka does not answer in time, and may be called again then.
 * Thread-safe.
 */
interface FilterLoader {

    /**
     * Reads the partition from its beginning to where it ends now.
     *
     * @return the offset at which to continue
     */
    long read(int partition, RecordSink sink);

    /**
     * Writes an Owner record to the partition, then reads on until beyond that record. What others wrote before the
     * record was acknowledged has been handed over when this returns.
     *
     * @param owner names the store that takes over
     * @param from what {@link #read} returned
     * @return the offset of the Owner record
     */
    long takeOver(int partition, String owner, long from, RecordSink sink);

    /** Takes records in the order of the partition; the last ones may be beyond where the step had to get. */
    @FunctionalInterface
    interface RecordSink {
        void accept(byte @Nullable [] key, byte @Nullable [] value, Headers headers);
    }
}
