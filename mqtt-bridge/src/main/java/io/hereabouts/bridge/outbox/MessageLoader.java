package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.ParkedRecords;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.apache.avro.specific.SpecificRecord;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Loads the messages of queued copies from Kafka, given their {@link RecordRef}s. One read serves all requests for the
 * records that it returns.
 *
 * <p>Long backlogs share one sweep over each log, in the order of its offsets. The messages of a short queue are
 * scattered, so they are {@linkplain DeliveryLog#lookUp looked up} in parallel. Owned by the edge loop.
 */
final class MessageLoader {

    /** The memory of the largest load that is served by lookups; about 150 small messages. */
    private static final long MAX_LOOKUP_BYTES = 64 << 10;

    private static final long WHOLE_LOG = -1;

    /**
     * A part of a log in which only one read is under way at a time.
     *
     * @param number counts ranges of {@link DeliveryLog#LOOKUP_RECORDS} offsets; {@link #WHOLE_LOG} for the sweep
     */
    private record Range(TopicPartition log, long number) {}

    private record Request(RecordRef ref, CompletableFuture<Optional<Message>> result) {}

    private final DeliveryLog logs;

    /** The unanswered requests, by range and offset. A range has an entry only while a read is under way. */
    private final Map<Range, NavigableMap<Long, List<Request>>> wanted = new HashMap<>();

    MessageLoader(DeliveryLog logs) {
        this.logs = logs;
    }

    /**
     * Starts loading the messages, and returns one future for each, in the same order. A future completes with an empty
     * value if the log no longer contains the message.
     */
    List<CompletableFuture<Optional<Message>>> load(List<RecordRef> refs) {
        List<CompletableFuture<Optional<Message>>> results = new ArrayList<>(refs.size());
        boolean isShort = refs.stream().mapToLong(RecordRef::loadedBytes).sum() <= MAX_LOOKUP_BYTES;
        for (RecordRef ref : refs) {
            Range range = new Range(ref.log(), isShort ? ref.offset() / DeliveryLog.LOOKUP_RECORDS : WHOLE_LOG);
            Request request = new Request(ref, new CompletableFuture<>());
            boolean idle = !wanted.containsKey(range);
            var requests = wanted.computeIfAbsent(range, absent -> new TreeMap<>());
            requests.computeIfAbsent(ref.offset(), offset -> new ArrayList<>(1)).add(request);
            if (idle) {
                read(range, requests, ref.offset());
            }
            results.add(request.result());
        }
        return results;
    }

    /**
     * Loads the messages of the copies from Kafka. Then passes each copy with its message to {@code each}, in order,
     * and runs {@code done}. The message is empty if Kafka no longer has it.
     */
    void load(List<Copy> copies, BiConsumer<Copy, Optional<Message>> each, Runnable done) {
        var messages = load(copies.stream().map(copy -> copy.ref).toList());
        EdgeLoop.watch(CompletableFuture.allOf(messages.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    for (int i = 0; i < copies.size(); i++) {
                        each.accept(copies.get(i), messages.get(i).join());
                    }
                    done.run();
                }));
    }

    private void read(Range range, NavigableMap<Long, List<Request>> requests, long offset) {
        RecordRef first = Objects.requireNonNull(requests.get(offset)).get(0).ref();
        var reading = range.number() == WHOLE_LOG ? logs.read(range.log(), offset) : logs.lookUp(first);
        EdgeLoop.watch(reading.thenAccept(batch -> {
            Map<Long, ConsumerRecord<byte[], byte[]>> found = new HashMap<>();
            batch.records().forEach(record -> found.put(record.offset(), record));
            var answered = requests.subMap(offset, Math.max(offset + 1, batch.next()));
            List<List<Request>> ready = List.copyOf(answered.values());
            answered.clear();
            // A lookup can return a cached record from before a log truncation. Requests for another record at
            // the same offset therefore get a read of their own.
            Predicate<Request> isOther = each -> each.ref().appendedAt() != first.appendedAt();
            List<Request> others = ready.get(0).stream().filter(isOther).toList();
            if (ready.get(0).removeIf(isOther)) {
                requests.put(offset, new ArrayList<>(others));
            }
            if (requests.isEmpty()) {
                wanted.remove(range);
            } else {
                read(range, requests, Objects.requireNonNullElse(requests.higherKey(offset), requests.firstKey()));
            }
            ready.forEach(same -> answer(same, found.get(same.get(0).ref().offset())));
        }));
    }

    private void answer(List<Request> requests, @Nullable ConsumerRecord<byte[], byte[]> record) {
        Optional<Message> message =
                record == null ? Optional.empty() : decode(requests.get(0).ref().log(), record);
        for (Request request : requests) {
            boolean isSame = record != null
                    && ParkedRecords.firstAppendedAt(record) == request.ref().appendedAt();
            request.result().complete(isSame ? message : Optional.empty());
        }
    }

    /** Decodes a delivery or a retained publication. */
    private static Optional<Message> decode(TopicPartition log, ConsumerRecord<byte[], byte[]> record) {
        try {
            SpecificRecord value = record.value() == null ? null : Framing.decode(record.value());
            return switch (value) {
                case Delivery delivery ->
                    Optional.of(Routed.of(log, record, delivery).message());
                case Publication retained ->
                    Optional.of(Message.of(RetainedKey.parse(record.key()).entity(), retained, 0));
                case null, default -> Optional.empty();
            };
        } catch (UnknownSchemaException e) {
            throw e.stop(record);
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }
}
