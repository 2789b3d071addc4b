package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;

/**
 * An in-memory log of the deliveries of all edges. Reads complete only when the test calls {@link #answer} or
 * {@link #answerWaiting}.
 */
public final class ScriptedLog implements DeliveryLog {

    private static final int BATCH_RECORDS = 100;

    private final Map<TopicPartition, NavigableMap<Long, ConsumerRecord<byte[], byte[]>>> logs = new HashMap<>();
    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final Deque<Runnable> reads = new ArrayDeque<>();

    /** Returns a publication on the topic name {@code a} that never expires. */
    public static Publication publication(String id, int qos, int payloadBytes) {
        return TestPublications.publication("a", id, qos, "")
                .setEdge("e")
                .setPayload(ByteBuffer.allocate(payloadBytes))
                .build();
    }

    /** Returns a Kafka record as a consumer would return it, with {@code appendedAt} as its log append time. */
    public static ConsumerRecord<byte[], byte[]> record(
            TopicPartition log, long offset, long appendedAt, byte[] key, byte[] value) {
        return new ConsumerRecord<>(
                log.topic(),
                log.partition(),
                offset,
                appendedAt,
                TimestampType.LOG_APPEND_TIME,
                key.length,
                value.length,
                key,
                value,
                new RecordHeaders(),
                Optional.empty());
    }

    /**
     * Appends a delivery to an edge's log. {@code source} is the publication's offset in partition 0 of
     * {@code publications}.
     */
    public Routed append(EdgeId edge, long source, Publication publication, Long... handles) {
        Delivery delivery =
                new Delivery(1, 0, 0L, 0, source, List.of(handles), ByteBuffer.wrap(Framing.encode(publication)));
        try {
            return Routed.of(
                    of(edge),
                    append(of(edge), "entity".getBytes(StandardCharsets.UTF_8), Framing.encode(delivery)),
                    delivery);
        } catch (UndecodableException e) {
            throw new IllegalArgumentException(e);
        }
    }

    public ConsumerRecord<byte[], byte[]> append(TopicPartition log, byte[] key, byte[] value) {
        long offset = ends.merge(log, 1L, Long::sum) - 1;
        ConsumerRecord<byte[], byte[]> record = record(log, offset, 0, key, value);
        records(log).put(offset, record);
        return record;
    }

    /** Completes all pending reads, including the reads that these trigger, and returns their number. */
    public int answer() {
        int answered = 0;
        for (; !reads.isEmpty(); answered++) {
            reads.remove().run();
        }
        return answered;
    }

    /** Completes only the reads and cuts that are waiting now. */
    public void answerWaiting() {
        IntStream.range(0, reads.size()).forEach(i -> reads.remove().run());
    }

    @Override
    public TopicPartition of(EdgeId edge) {
        return new TopicPartition("deliveries." + edge.value(), 0);
    }

    @Override
    public CompletableFuture<Batch> read(TopicPartition log, long offset) {
        CompletableFuture<Batch> result = new CompletableFuture<>();
        reads.add(() -> {
            long end = ends.getOrDefault(log, 0L);
            long start = records(log).isEmpty() ? end : records(log).firstKey();
            long from = offset < start || offset > end ? start : offset;
            long next = Math.min(end, from + BATCH_RECORDS);
            result.complete(new Batch(
                    from, next, List.copyOf(records(log).subMap(from, next).values())));
        });
        return result;
    }

    @Override
    public CompletableFuture<Long> cut(EdgeId edge) {
        CompletableFuture<Long> result = new CompletableFuture<>();
        reads.add(() -> result.complete(ends.getOrDefault(of(edge), 0L)));
        return result;
    }

    @Override
    public boolean hasDeleted(RecordRef ref) {
        return records(ref.log()).floorKey(ref.offset()) == null;
    }

    @Override
    public void deleteBefore(EdgeId edge, long offset) {
        records(of(edge)).headMap(offset).clear();
    }

    private NavigableMap<Long, ConsumerRecord<byte[], byte[]>> records(TopicPartition log) {
        return logs.computeIfAbsent(log, none -> new TreeMap<>());
    }
}
