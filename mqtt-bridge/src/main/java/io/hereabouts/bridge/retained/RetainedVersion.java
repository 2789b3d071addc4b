package io.hereabouts.bridge.retained;

import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/**
 * Decides which of two records with the same key in the Kafka topic {@code retained} is newer.
 *
 * @param position of the publication in {@code publications}
 * @param firstOffset the record's offset in {@code retained}. A record that is written again keeps its first offset in
 *     a header, so that it cannot replace a value that another publisher has retained in the meantime.
 */
record RetainedVersion(SourcePosition position, long firstOffset) {

    private static final String FIRST_OFFSET = "first-offset";

    static RetainedVersion of(ConsumerRecord<byte[], byte[]> record) {
        return new RetainedVersion(
                SourcePosition.of(record.headers()),
                SourcePosition.number(record.headers(), FIRST_OFFSET, record.offset()));
    }

    /** The headers for writing the record again. */
    List<Header> headers() {
        List<Header> headers = new ArrayList<>(position.headers());
        headers.add(SourcePosition.header(FIRST_OFFSET, firstOffset));
        return headers;
    }

    /**
     * Returns a negative number if this version is the older one. Publications about an entity are ordered by their
     * positions. Messages without entity are partitioned by publisher, so across partitions the later record wins.
     */
    int compare(RetainedVersion other, RetainedKey key) {
        if (!Keys.isEntity(key.entity()) && !position.isInPartitionOf(other.position)) {
            return Long.compare(firstOffset, other.firstOffset);
        }
        int generations = Integer.compare(position.generation(), other.position.generation());
        return generations != 0 ? generations : Long.compare(position.offset(), other.position.offset());
    }
}
