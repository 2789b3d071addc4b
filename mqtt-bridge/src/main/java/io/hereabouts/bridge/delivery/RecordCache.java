package io.hereabouts.bridge.delivery;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;

/**
 * Keeps the records that Kafka has returned together with a requested record. Commands for a fleet are adjacent in the
 * deliveries, so other devices will soon ask for these records. The records of one fetch share one array.
 *
 * <p>A full cache accepts nothing until it is cleared. Devices wake in random order, so evicting would not
 * raise the hit rate, but would move every fetched byte through the old generation of the heap. Thread-safe.
 */
final class RecordCache {

    /** Each record begins with its timestamp, and the lengths of its key and its value. */
    private static final int PREFIX_BYTES = Long.BYTES + 2 * Integer.BYTES;

    private static final int BLOCK_OVERHEAD_BYTES = 144;

    /** The records of one fetch, with the offset of each record and its position in {@code data}. */
    private static final class Block {
        final long[] offsets;
        final int[] positions;
        final byte[] data;

        Block(List<ConsumerRecord<byte[], byte[]>> records) {
            offsets = new long[records.size()];
            positions = new int[records.size()];
            int size = records.stream()
                    .mapToInt(record -> PREFIX_BYTES + record.key().length + record.value().length)
                    .sum();
            data = new byte[size];
            ByteBuffer out = ByteBuffer.wrap(data);
            for (int i = 0; i < records.size(); i++) {
                ConsumerRecord<byte[], byte[]> record = records.get(i);
                offsets[i] = record.offset();
                positions[i] = out.position();
                out.putLong(record.timestamp()).putInt(record.key().length).putInt(record.value().length);
                out.put(record.key()).put(record.value());
            }
        }

        Optional<DeliveryLog.Batch> find(RecordRef ref) {
            int index = Arrays.binarySearch(offsets, ref.offset());
            ByteBuffer in = ByteBuffer.wrap(data);
            if (index < 0 || in.position(positions[index]).getLong() != ref.appendedAt()) {
                return Optional.empty();
            }
            byte[] key = new byte[in.getInt()];
            byte[] value = new byte[in.getInt()];
            in.get(key).get(value);
            return Optional.of(new DeliveryLog.Batch(ref.offset(), ref.offset() + 1, List.of(record(ref, key, value))));
        }
    }

    private final long maxBytes;

    /** The blocks of records, by log and first offset. */
    private final Map<TopicPartition, NavigableMap<Long, Block>> logs = new ConcurrentHashMap<>();

    private final AtomicLong bytes = new AtomicLong();

    RecordCache(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Adds the records of a batch, up to the next cached block. Skips tombstones and the rare records with headers. */
    void add(TopicPartition log, DeliveryLog.Batch batch) {
        if (bytes.get() >= maxBytes) {
            return;
        }
        NavigableMap<Long, Block> blocks = logs.computeIfAbsent(log, absent -> new ConcurrentSkipListMap<>());
        Long nextBlock = blocks.higherKey(batch.from());
        List<ConsumerRecord<byte[], byte[]>> records = batch.records().stream()
                .takeWhile(record -> nextBlock == null || record.offset() < nextBlock)
                .filter(record ->
                        record.value() != null && !record.headers().iterator().hasNext())
                .toList();
        Block block = new Block(records);
        blocks.put(batch.from(), block);
        bytes.addAndGet(
                BLOCK_OVERHEAD_BYTES + block.data.length + (long) records.size() * (Long.BYTES + Integer.BYTES));
    }

    /** Returns a batch with only this record. The timestamp must match, because a truncated log reuses offsets. */
    Optional<DeliveryLog.Batch> find(RecordRef ref) {
        NavigableMap<Long, Block> blocks = logs.get(ref.log());
        Map.Entry<Long, Block> nearest = blocks == null ? null : blocks.floorEntry(ref.offset());
        return nearest == null ? Optional.empty() : nearest.getValue().find(ref);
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

    void clear() {
        logs.clear();
        bytes.set(0);
    }
}
