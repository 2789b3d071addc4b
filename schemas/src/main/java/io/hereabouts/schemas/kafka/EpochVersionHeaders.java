package io.hereabouts.schemas.kafka;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka headers that carry the ownership epoch and the version of a tombstone in the Kafka topic {@code filters}.
 * Other records have these numbers as fields of their value. With the headers, readers can order removals and writes in
 * the same way. Each header is 8 bytes, big-endian. Stateless.
 */
public final class EpochVersionHeaders {

    public static final String EPOCH = "epoch";

    public static final String VERSION = "version";

    private EpochVersionHeaders() {}

    /** Returns the headers for a tombstone with this ownership epoch and version. */
    public static List<Header> headers(long epoch, long version) {
        return List.of(header(EPOCH, epoch), header(VERSION, version));
    }

    /** Returns the ownership epoch of a tombstone; empty if the header is missing or is not 8 bytes long. */
    public static OptionalLong epoch(Headers headers) {
        return number(headers.lastHeader(EPOCH));
    }

    /** Returns the version of a tombstone; empty if the header is missing or is not 8 bytes long. */
    public static OptionalLong version(Headers headers) {
        return number(headers.lastHeader(VERSION));
    }

    private static Header header(String name, long value) {
        return new RecordHeader(
                name, ByteBuffer.allocate(Long.BYTES).putLong(value).array());
    }

    private static OptionalLong number(@Nullable Header header) {
        byte[] value = header == null ? null : header.value();
        return value == null || value.length != Long.BYTES
                ? OptionalLong.empty()
                : OptionalLong.of(ByteBuffer.wrap(value).getLong());
    }
}
