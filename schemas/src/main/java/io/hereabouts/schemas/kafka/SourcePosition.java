package io.hereabouts.schemas.kafka;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;

/**
 * The position of a publication in the Kafka topic {@code publications}. Immutable.
 *
 * <p>Each record in {@code retained}, including a tombstone, carries this position in the headers {@code generation},
 * {@code partition} and {@code offset}, each 8 bytes big-endian. Readers need the position because several edges write
 * under the same key, so the last record in {@code retained} is not always the latest publication.
 *
 * @param partition {@link #PARTITION_OF_KEY} in a record that version 1.0.0 has written
 */
public record SourcePosition(int generation, int partition, long offset) {

    /**
     * The {@link #partition} of a record in {@code retained} that lacks the header {@code partition}. Its publication
     * is in the partition of {@code publications} to which {@link RetainedKey#entity} hashes.
     */
    public static final int PARTITION_OF_KEY = -1;

    /** The position of a record that lacks the position headers. */
    public static final SourcePosition UNKNOWN = new SourcePosition(0, PARTITION_OF_KEY, -1);

    private static final String GENERATION = "generation";
    private static final String PARTITION = "partition";
    private static final String OFFSET = "offset";

    public List<Header> headers() {
        return List.of(header(GENERATION, generation), header(PARTITION, partition), header(OFFSET, offset));
    }

    /** Decodes record headers. Returns {@link #UNKNOWN} if the generation or the offset is missing or malformed. */
    public static SourcePosition of(Headers headers) {
        long generation = number(headers, GENERATION, -1);
        long partition = number(headers, PARTITION, PARTITION_OF_KEY);
        long offset = number(headers, OFFSET, -1);
        return generation < 0 || partition < PARTITION_OF_KEY || offset < 0
                ? UNKNOWN
                : new SourcePosition((int) generation, (int) partition, offset);
    }

    /** Reads a header of 8 bytes, big endian. Returns {@code absent} if it is missing or has another length. */
    public static long number(Headers headers, String name, long absent) {
        Header header = headers.lastHeader(name);
        byte[] value = header == null ? null : header.value();
        return value == null || value.length != Long.BYTES
                ? absent
                : ByteBuffer.wrap(value).getLong();
    }

    /** Creates a header whose value is a number of 8 bytes, big-endian, as {@link #number} reads it. */
    public static Header header(String name, long value) {
        return new RecordHeader(
                name, ByteBuffer.allocate(Long.BYTES).putLong(value).array());
    }

    /**
     * Returns whether both positions are in the same generation and partition, so that their offsets are comparable.
     */
    public boolean isInPartitionOf(SourcePosition other) {
        return generation == other.generation && partition == other.partition;
    }

    /**
     * Returns whether routers process this position before the other position. Returns false for different partitions
     * of the same generation, because those have no order.
     */
    public boolean isBefore(SourcePosition other) {
        return generation < other.generation || (isInPartitionOf(other) && offset < other.offset);
    }
}
