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
 * Builds the records of the Kafka topic {@code dead-letters}. A dead letter is a copy of a record that could not be
 * processed, with added headers in UTF-8 that say why it failed and where it came from.
 *
 * <p>If the failed record was itself a dead letter, each added header appears twice, and the last occurrence applies.
 * If the copy would exceed the size limit, which is possible if the original was compressed, the dead letter contains
 * only the added headers.
 */
public final class DeadLetters {

    /** The name of the header that contains the kind of failure as one word, such as {@code undecodable}. */
    public static final String REASON = "reason";

    /** The name of the header that contains a human-readable description of the failure. */
    public static final String DETAIL = "detail";

    /** The name of the header that contains the Kafka topic of the failed record. */
    public static final String SOURCE_TOPIC = "source-topic";

    /** The name of the header that contains the partition of the failed record, as a decimal number. */
    public static final String SOURCE_PARTITION = "source-partition";

    /** The name of the header that contains the offset of the failed record, as a decimal number. */
    public static final String SOURCE_OFFSET = "source-offset";

    /**
     * The name of the header that says why a dead letter does not contain the failed record. It is absent otherwise.
     */
    public static final String OMITTED = "omitted";

    /** The reason for a dead letter whose record does not have the format that its Kafka topic requires. */
    public static final String UNDECODABLE = "undecodable";

    /** The reason for a dead letter whose record was written to a different partition than its key is assigned to. */
    public static final String MISROUTED = "misrouted";

    private static final int MAX_DETAIL = 1_000;

    private DeadLetters() {}

    /**
     * Returns whether a dead letter that contains the whole failed record is within the size limit. If it is not, write
     * the headers of {@link #omitted} instead of the failed record.
     */
    public static boolean fits(byte @Nullable [] key, byte @Nullable [] value, Headers headers) {
        long bytes = (key == null ? 0 : key.length) + (value == null ? 0L : value.length);
        for (Header header : headers) {
            // A char needs at most 3 bytes in UTF-8. The 10 bytes are for the lengths of the key and the value.
            bytes += 3L * header.key().length() + (header.value() == null ? 0 : header.value().length) + 10;
        }
        return bytes <= TopicCatalogue.MAX_VALUE_BYTES;
    }

    /**
     * Returns the headers that replace the key, the value and the headers of a failed record that is too large to copy.
     */
    public static Iterable<Header> omitted() {
        return List.of(header(OMITTED, "too large"));
    }

    /** Returns the headers that a dead letter adds to the headers of the failed record. */
    public static List<Header> headers(
            String reason, @Nullable String detail, String sourceTopic, int sourcePartition, long sourceOffset) {
        return List.of(
                header(REASON, reason),
                header(DETAIL, shortened(String.valueOf(detail))),
                header(SOURCE_TOPIC, sourceTopic),
                header(SOURCE_PARTITION, String.valueOf(sourcePartition)),
                header(SOURCE_OFFSET, String.valueOf(sourceOffset)));
    }

    /**
     * Returns the dead letter for a failed record.
     *
     * @param deadLetters the name of the Kafka topic for dead letters, which has one partition
     */
    public static ProducerRecord<byte[], byte[]> record(
            String deadLetters, ConsumerRecord<byte[], byte[]> failed, String reason, @Nullable String detail) {
        boolean whole = fits(failed.key(), failed.value(), failed.headers());
        Headers headers = new RecordHeaders(whole ? failed.headers() : omitted());
        headers(reason, detail, failed.topic(), failed.partition(), failed.offset())
                .forEach(headers::add);
        return new ProducerRecord<>(
                deadLetters, 0, whole ? failed.key() : null, whole ? failed.value() : null, headers);
    }

    /** Truncates the description of a failure, because it may quote a record key of any size. */
    private static String shortened(String detail) {
        return detail.length() <= MAX_DETAIL ? detail : detail.substring(0, MAX_DETAIL) + "…";
    }

    private static Header header(String name, String value) {
        return new RecordHeader(name, value.getBytes(StandardCharsets.UTF_8));
    }
}
