package io.hereabouts.router;

import io.hereabouts.schemas.kafka.SourcePosition;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;

/**
 * Passes the leader epoch of a publication from the consumer to the {@link RouteProcessor}, because Kafka Streams does
 * not show it to processors. Kafka uses offsets again after a log truncation, so without the epoch, edges would discard
 * new publications as duplicates. The header exists only in memory.
 */
final class LeaderEpochHeader {

    private static final String NAME = "hereabouts-leader-epoch";

    private LeaderEpochHeader() {}

    static void addTo(ConsumerRecord<?, ?> record) {
        record.headers().add(SourcePosition.header(NAME, record.leaderEpoch().orElse(0)));
    }

    static int read(Headers headers) {
        return (int) SourcePosition.number(headers, NAME, 0);
    }

    static void removeFrom(Headers headers) {
        headers.remove(NAME);
    }
}
