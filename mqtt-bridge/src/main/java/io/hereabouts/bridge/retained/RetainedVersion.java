package io.hereabouts.bridge.retained;

import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;

/**
 * The version of a record in the Kafka topic {@code retained}. It decides which of two records with the same key is
 * newer.
 *
 * @param position the position of the publication in {@code publications}
 * @param firstOffset the offset in {@code retained} at which the record was first written. A rewritten record carries
 *     this offset in a header, so that it cannot replace a value that another publisher has retained in the meantime.
 */
record RetainedVersion(SourcePosition position, long firstOffset) {

    private static final String FIRST_OFFSET = "first-offset";

    static RetainedVersion of(ConsumerRecord<byte[], byte[]> record) {
        return new RetainedVersion(
                SourcePosition.of(record.headers()),
                SourcePosition.number(record.headers(), FIRST_OFFSET, record.offset()));
    }

    /** Returns the Kafka headers with which a rewritten record keeps this version. */
    List<Header> headers() {
        List<Header> headers = new ArrayList<>(position.headers());
        headers.add(SourcePosition.header(FIRST_OFFSET, firstOffset));
        return headers;
    }

    /**
     * Compares two versions of a key, and returns a negative number if this version is the older one. Publications
     * about an entity are ordered by their positions in {@code publications}. Publications without an entity can be in
     * different partitions, because they are partitioned by publisher. In that case the later record in
     * {@code retained} is the newer one.
     */
    int compare(RetainedVersion other, RetainedKey key) {
        if (!Keys.isEntity(key.entity()) && !position.isInPartitionOf(other.position)) {
            return Long.compare(firstOffset, other.firstOffset);
        }
        int generations = Integer.compare(position.generation(), other.position.generation());
        return generations != 0 ? generations : Long.compare(position.offset(), other.position.offset());
    }
}
