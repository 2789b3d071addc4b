package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Header;

/**
 * The format of the records that {@code Parking} writes. Such a record is a delivery without handles, so it matches no
 * subscription. Its header {@code parked} holds the log append time of the original delivery.
 */
public final class ParkedRecords {

    private static final String HEADER = "parked";

    private ParkedRecords() {}

    public static ProducerRecord<byte[], byte[]> of(TopicPartition log, Message message, long appendedAt) {
        var delivery = new Delivery(0, 0, 0L, 0, 0L, List.of(), ByteBuffer.wrap(Framing.encode(message.publication())));
        byte[] key = message.key().getBytes(StandardCharsets.UTF_8);
        var record = new ProducerRecord<>(log.topic(), log.partition(), key, Framing.encode(delivery));
        record.headers()
                .add(HEADER, ByteBuffer.allocate(Long.BYTES).putLong(appendedAt).array());
        if (message.hops() > 0) {
            record.headers().add(RerouteHeader.HEADER, new byte[] {(byte) message.hops()});
        }
        return record;
    }

    /** Returns whether the record is a parked message, which must not be dispatched again. */
    public static boolean isParked(ConsumerRecord<?, ?> record) {
        Header header = record.headers().lastHeader(HEADER);
        return header != null && header.value() != null && header.value().length == Long.BYTES;
    }

    /** Returns the log append time of the record, or of the original delivery if the record is a parked message. */
    public static long firstAppendedAt(ConsumerRecord<?, ?> record) {
        return isParked(record)
                ? ByteBuffer.wrap(record.headers().lastHeader(HEADER).value()).getLong()
                : record.timestamp();
    }
}
