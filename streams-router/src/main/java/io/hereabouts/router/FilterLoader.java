package io.hereabouts.router;

import io.hereabouts.schemas.kafka.OwnerEpochs;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Reads one partition of the Kafka topic {@code filters} for a stream task that is starting. Loading has two steps.
 * {@link #read} does nearly all of the work and has no side effects, so any thread may run it in advance.
 * {@link #takeOver} then makes the task the owner of the partition.
 *
 * <p>Both methods throw a {@link org.apache.kafka.common.errors.TimeoutException} if Kafka does not answer in time, and
 * may then be called again. Thread-safe.
 */
interface FilterLoader {

    /**
     * Passes all records of a partition to the sink, from the beginning to the current end.
     *
     * @return the offset at which to continue reading
     */
    long read(int partition, RecordSink sink);

    /**
     * Writes an Owner record to the partition, which fences the previous owner, and reads up to and including that
     * record. When this method returns, the sink has received every record that precedes the Owner record.
     *
     * @param owner the unique id of the state store that takes over the partition
     * @param from the offset that {@link #read} returned
     * @return the task's {@linkplain OwnerEpochs ownership epoch}
     */
    long takeOver(int partition, String owner, long from, RecordSink sink);

    /**
     * Receives the records of a partition in offset order. It may also receive some records beyond the offset that the
     * loader had to reach.
     */
    @FunctionalInterface
    interface RecordSink {
        void accept(byte @Nullable [] key, byte @Nullable [] value, Headers headers);
    }
}
