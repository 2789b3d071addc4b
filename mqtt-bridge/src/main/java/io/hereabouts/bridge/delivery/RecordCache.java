package io.hereabouts.bridge.delivery;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;

/**
 * Keeps the records that Kafka has returned together with a requested record. Commands for a fleet are neighbors in the
 * deliveries, so other devices will soon ask for these records. The records of one fetch share one array.
 *
 * <p>A full cache accepts nothing until it is cleared. Devices wake in random order, so evicting would not
 * raise the hit rate, but would move every fetched byte through the old generation of the heap.  Thread-safe.
 */
final class RecordCache {

    /** Each record begins with its offset, its timestamp, and the lengths of its key and its value. */
    private static final int PREFIX_BYTES = 2 * Long.BYTES + 2 * Integer.BYTES;

    private static final int BLOCK_OVERHEAD_BYTES = 80;

    private final long maxBytes;

    /** The blocks of records, by log and first offset. */
    private final Map<TopicPartition, NavigableMap<Long, byte[]>> logs = new HashMap<>();

    private long bytes;

    RecordCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Adds the records of a batch, up to the next cached block. Skips tombstones and the rare records with headers. */
    synchronized void add(TopicPartition log, DeliveryLog.Batch batch) {
        if (bytes >= maxBytes) {
            return;
        }
        NavigableMap<Long, byte[]> blocks = logs.computeIfAbsent(log, absent -> new TreeMap<>());
        Long nextBlock = blocks.higherKey(batch.from());
        List<ConsumerRecord<byte[], byte[]>> records = batch.records().stream()
                .takeWhile(record -> nextBlock == null || record.offset() < nextBlock)
                .filter(record ->
                        record.value() != null && !record.headers().iterator().hasNext())
                .toList();
        ByteBuffer block = ByteBuffer.allocate(records.stream()
                .mapToInt(record -> PREFIX_BYTES + record.key().length + record.value().length)
                .sum());
        for (ConsumerRecord<byte[], byte[]> record : records) {
            block.putLong(record.offset()).putLong(record.timestamp());
            block.putInt(record.key().length).putInt(record.value().length);
            block.put(record.key()).put(record.value());
        }
        blocks.put(batch.from(), block.array());
        bytes += BLOCK_OVERHEAD_BYTES + block.capacity();
    }

    /** Returns a batch with only this record. The timestamp must match, because a truncated log reuses offsets. */
    synchronized Optional<DeliveryLog.Batch> find(RecordRef ref) {
        NavigableMap<Long, byte[]> blocks = logs.get(ref.log());
        Map.Entry<Long, byte[]> nearest = blocks == null ? null : blocks.floorEntry(ref.offset());
        if (nearest == null) {
            return Optional.empty();
        }
        ByteBuffer block = ByteBuffer.wrap(nearest.getValue());
        while (block.hasRemaining()) {
            long offset = block.getLong();
            long timestamp = block.getLong();
            int keyLength = block.getInt();
            int valueLength = block.getInt();
            if (offset == ref.offset() && timestamp == ref.appendedAt()) {
                byte[] key = new byte[keyLength];
                byte[] value = new byte[valueLength];
                block.get(key).get(value);
                return Optional.of(new DeliveryLog.Batch(offset, offset + 1, List.of(record(ref, key, value))));
            }
            block.position(block.position() + keyLength + valueLength);
        }
        return Optional.empty();
    }

    private static ConsumerRecord<byte[], byte[]> record(RecordRef ref, byte[] key, byte[] value) {
        return new ConsumerRecord<>(
                ref.log().topic(),
                ref.log().partition(),
                ref.offset(),
                ref.appendedAt(),
                TimestampType.LOG_APPEND_TIME,
                key.length,
                value.length,
                key,
                value,
                new RecordHeaders(),
                Optional.empty());
    }

    synchronized void clear() {
        logs.clear();
        bytes = 0;
    }
}
