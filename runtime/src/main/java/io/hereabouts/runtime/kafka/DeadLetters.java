package io.hereabouts.runtime.kafka;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/**
 * Makes the records of {@code dead-letters}: the failed record as it came, with added headers, UTF-8 text, that say why
 * it failed and where it was. A record that was a dead letter before has each header twice; the last one counts. Of a
 * record that Kafka would not take again, because it was compressed when it came, only the added headers are kept. No
 * state.
 */
public final class DeadLetters {

    /** Header: what kind of failure, one word. */
    public static final String REASON = "reason";

    /** Header: what exactly, for people. */
    public static final String DETAIL = "detail";

    /** Header: the Kafka topic of the failed record. */
    public static final String SOURCE_TOPIC = "source-topic";

    /** Header: its partition, decimal. */
    public static final String SOURCE_PARTITION = "source-partition";

    /** Header: its offset, decimal. */
    public static final String SOURCE_OFFSET = "source-offset";

    /** Header, only where the failed record is omitted: why. */
    public static final String OMITTED = "omitted";

    /** The reason for a record that is not what its Kafka topic should hold. */
    public static final String UNDECODABLE = "undecodable";

    /** The reason for a record that is in another partition than its key belongs to. */
    public static final String MISROUTED = "misrouted";

    private static final int MAX_DETAIL = 1_000;

    private DeadLetters() {}

    /** Whether a dead letter with the whole failed record fits the size limit; if not, use {@link #omitted} instead. */
    public static boolean fits(byte @Nullable [] key, byte @Nullable [] value, Headers headers) {
        long bytes = (key == null ? 0 : key.length) + (value == null ? 0L : value.length);
        for (Header header : headers) {
            // a char takes at most 3 bytes of UTF-8; 10 bytes are for the two lengths that are written, too
            bytes += 3L * header.key().length() + (header.value() == null ? 0 : header.value().length) + 10;
        }
        return bytes <= TopicCatalogue.MAX_FILTER_RECORD_BYTES;
    }

    /** What a dead letter has in the place of key, value and headers of the failed record. */
    public static Iterable<Header> omitted() {
        return List.of(header(OMITTED, "too large"));
    }

    /** The headers that a dead letter has beyond those of the failed record. */
    public static List<Header> headers(
            String reason, @Nullable String detail, String sourceTopic, int sourcePartition, long sourceOffset) {
        return List.of(
                header(REASON, reason),
                header(DETAIL, shortened(String.valueOf(detail))),
                header(SOURCE_TOPIC, sourceTopic),
                header(SOURCE_PARTITION, String.valueOf(sourcePartition)),
                header(SOURCE_OFFSET, String.valueOf(sourceOffset)));
    }

    /** The dead letter of a failed record, for the only partition of {@code deadLetters}. */
    public static ProducerRecord<byte[], byte[]> record(
            String deadLetters, ConsumerRecord<byte[], byte[]> failed, String reason, @Nullable String detail) {
        boolean whole = fits(failed.key(), failed.value(), failed.headers());
        Headers headers = new RecordHeaders(whole ? failed.headers() : omitted());
        headers(reason, detail, failed.topic(), failed.partition(), failed.offset())
                .forEach(headers::add);
        return new ProducerRecord<>(
                deadLetters, 0, whole ? failed.key() : null, whole ? failed.value() : null, headers);
    }

    /** Shortens a detail, which may quote a key of any size. */
    private static String shortened(String detail) {
        return detail.length() <= MAX_DETAIL ? detail : detail.substring(0, MAX_DETAIL) + "…";
    }

    private static Header header(String name, String value) {
        return new RecordHeader(name, value.getBytes(StandardCharsets.UTF_8));
    }
}
