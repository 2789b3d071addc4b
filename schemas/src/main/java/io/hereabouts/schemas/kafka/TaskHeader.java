package io.hereabouts.schemas.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;

/**
 * The Kafka header {@code task}, which names the partition of {@code publications} from which a tracker has passed on a
 * request to erase history. Each task passes on a request by prefix at its own pace, so each copy must erase only the
 * events of that task's entities. Immutable.
 */
public record TaskHeader(int partition, int partitions) {

    private static final String HEADER = "task";
    private static final int BYTES = 2 * Integer.BYTES;

    public TaskHeader {
        if (partition < 0 || partition >= partitions) {
            throw new IllegalArgumentException("Invalid task header: partition " + partition + " of " + partitions);
        }
    }

    /**
     * Reads this header from the headers of a record.
     *
     * @throws IllegalArgumentException if the header is absent or malformed
     */
    public static TaskHeader of(Headers headers) {
        Header header = headers.lastHeader(HEADER);
        if (header == null || header.value() == null || header.value().length != BYTES) {
            throw new IllegalArgumentException("expected the header " + HEADER + " with " + BYTES + " bytes");
        }
        ByteBuffer value = ByteBuffer.wrap(header.value());
        return new TaskHeader(value.getInt(), value.getInt());
    }

    public Headers toHeaders() {
        return new RecordHeaders()
                .add(
                        HEADER,
                        ByteBuffer.allocate(BYTES)
                                .putInt(partition)
                                .putInt(partitions)
                                .array());
    }

    public boolean tracks(String entity) {
        return Partitions.partitionOf(entity.getBytes(UTF_8), partitions) == partition;
    }
}
