package io.hereabouts.router;

import io.hereabouts.runtime.kafka.DeadLetters;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Builds the Kafka Streams record for {@code dead-letters} from a record that the router cannot process. The result is
 * a copy with added headers that give the reason. If the copy would be too large, it has only these headers.
 */
final class DeadLetter {

    private DeadLetter() {}

    static Record<byte[], byte[]> of(
            Record<byte[], byte[]> record, RecordMetadata source, String reason, @Nullable String detail) {
        boolean whole = DeadLetters.fits(record.key(), record.value(), record.headers());
        RecordHeaders headers = new RecordHeaders(whole ? record.headers() : DeadLetters.omitted());
        LeaderEpochHeader.removeFrom(headers);
        DeadLetters.headers(reason, detail, source.topic(), source.partition(), source.offset())
                .forEach(headers::add);
        return new Record<>(whole ? record.key() : null, whole ? record.value() : null, record.timestamp(), headers);
    }
}
