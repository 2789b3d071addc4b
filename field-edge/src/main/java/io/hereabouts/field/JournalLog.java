package io.hereabouts.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EventLoopBarrier;
import io.hereabouts.field.journal.JournalSpace;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.field.journal.ParsedRow;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.record.Framing;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;

/**
 * Presents the journal as the {@link DeliveryLog} from which sessions read, in place of the Kafka topic of deliveries.
 *
 * <p>A publication is matched against the current interests each time it is read, not once when it is written. A
 * session that moves here from another edge therefore finds the publications that it has missed. For deduplication, the
 * run of an entry serves as the source partition, and its counter as the source offset. Confined to the edge loop,
 * unless a member says otherwise.
 */
final class JournalLog implements DeliveryLog {
    static final TopicPartition NAME = new TopicPartition("journal", 0);
    private static final long BATCH_BYTES = 256L << 10;
    private static final long LOOKUP_BYTES = 4 << 10;

    /**
     * The deliverable publications in a range of the journal.
     *
     * @param next the offset at which the next read begins
     */
    private record Rows(List<ParsedRow> parsed, long next) {}

    private record Waiter(long offset, CompletableFuture<Void> dispatched) {}

    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final JournalThread thread;
    private final JournalStore store;
    private final LocalRouter router;

    // The following fields are confined to the journal thread.
    private final Deque<Waiter> waiters = new ArrayDeque<>();
    private long fed;
    private boolean feeding;

    JournalLog(EdgeConfig config, EdgeLoop loop, JournalThread thread, JournalStore store, LocalRouter router) {
        this.config = config;
        this.loop = loop;
        this.thread = thread;
        this.store = store;
        this.router = router;
    }

    /**
     * Wraps a key and a value in a Kafka {@code ConsumerRecord}, the type that the code shared with ordinary edges
     * reads.
     */
    static ConsumerRecord<byte[], byte[]> record(long offset, long time, byte[] key, byte @Nullable [] value) {
        return new ConsumerRecord<>(
                NAME.topic(),
                NAME.partition(),
                offset,
                time,
                TimestampType.LOG_APPEND_TIME,
                -1,
                -1,
                key,
                value,
                new RecordHeaders(),
                Optional.empty());
    }

    /**
     * Starts to pass the journal's publications to the dispatcher, from the dispatcher's position on and including
     * future ones. One batch is in progress at a time, and it is dispatched only after it has been synced.
     */
    void feed(
            DeliveryDispatcher dispatcher, RetainedMessages retained, JournalSpace space, EventLoopBarrier eventLoops) {
        fed = dispatcher.position().offset();
        thread.inEachCommit(() -> {
            if (feeding || fed >= store.end()) {
                return;
            }
            Rows rows = rows(fed, BATCH_BYTES);
            feeding = true;
            thread.afterSync(() -> loop.execute(() -> {
                try {
                    rows.parsed.forEach(each -> dispatch(each, dispatcher, retained));
                } finally {
                    dispatcher.dispatchedUpTo(rows.next);
                    long bytes = rows.parsed.stream()
                            .mapToLong(each -> each.relayed().getPublication().remaining())
                            .sum();
                    var _ = eventLoops
                            .afterBatch(bytes)
                            .thenRun(() -> thread.execute(() -> {
                                fed = rows.next;
                                feeding = false;
                                space.dispatched(fed);
                                completeWaiters();
                            }));
                }
            }));
        });
    }

    /**
     * Returns a future that completes on the journal thread when all entries that are now in the journal have been
     * dispatched. Thread-safe.
     */
    CompletableFuture<Void> whenDispatched() {
        CompletableFuture<Void> dispatched = new CompletableFuture<>();
        thread.execute(() -> {
            waiters.add(new Waiter(store.end(), dispatched));
            completeWaiters();
        });
        return dispatched;
    }

    private void completeWaiters() {
        while (!waiters.isEmpty() && waiters.element().offset <= fed) {
            waiters.remove().dispatched.complete(null);
        }
    }

    private void dispatch(ParsedRow parsed, DeliveryDispatcher dispatcher, RetainedMessages retained) {
        String recipient = parsed.relayed().getRecipient();
        List<Long> handles = handles(parsed);
        if (!parsed.row().pin().isEmpty()) {
            retained.put(parsed, routed(parsed, handles));
        }
        if (!handles.isEmpty()) {
            dispatcher.dispatch(routed(parsed, handles), loop.now());
        } else if (!recipient.isEmpty()) {
            dispatcher.dispatchTo(recipient, router.handles(parsed), routed(parsed, handles), loop.now());
        }
    }

    private List<Long> handles(ParsedRow parsed) {
        return parsed.relayed().getRetained()
                        || !parsed.relayed().getRecipient().isEmpty()
                ? List.of()
                : router.handles(parsed);
    }

    /** Builds the delivery that a router would have written for this publication and these handles. Thread-safe. */
    static Routed routed(ParsedRow parsed, List<Long> handles) {
        Delivery delivery = delivery(parsed, handles);
        return new Routed(
                delivery, RecordRef.of(NAME, record(parsed, delivery), parsed.publication()), parsed.message());
    }

    private static Delivery delivery(ParsedRow parsed, List<Long> handles) {
        ByteBuffer publication = ByteBuffer.wrap(Framing.encode(parsed.publication()));
        return new Delivery(
                ParsedRow.GENERATION,
                parsed.row().entry().run(),
                /* owner= */ 0L,
                /* leaderEpoch= */ 0,
                parsed.row().entry().counter(),
                handles,
                publication);
    }

    private static ConsumerRecord<byte[], byte[]> record(ParsedRow parsed, Delivery delivery) {
        return record(
                parsed.row().offset(),
                parsed.row().receivedAt(),
                parsed.relayed().getKey().getBytes(UTF_8),
                Framing.encode(delivery));
    }

    private Rows rows(long offset, long maxBytes) {
        List<JournalStore.Row> rows = store.read(offset, maxBytes);
        return new Rows(
                rows.stream()
                        .flatMap(row -> ParsedRow.of(row, config.names()).stream())
                        .toList(),
                rows.isEmpty() ? Math.max(offset, store.end()) : rows.getLast().offset() + 1);
    }

    @Override
    public TopicPartition of(EdgeId edge) {
        return NAME;
    }

    @Override
    public CompletableFuture<Batch> read(TopicPartition log, long offset) {
        return read(offset, BATCH_BYTES);
    }

    @Override
    public CompletableFuture<Batch> lookUp(RecordRef ref) {
        return read(ref.offset(), LOOKUP_BYTES);
    }

    private CompletableFuture<Batch> read(long offset, long maxBytes) {
        CompletableFuture<Batch> batch = new CompletableFuture<>();
        thread.execute(() -> {
            Rows rows = rows(offset, maxBytes);
            thread.afterSync(() -> loop.execute(() -> batch.complete(new Batch(
                    offset,
                    rows.next,
                    rows.parsed.stream()
                            .map(each -> record(each, delivery(each, handles(each))))
                            .toList()))));
        });
        return batch;
    }

    /**
     * Returns offset 0, so that a restored session passes its cut at once and reads no other edge's deliveries. A field
     * edge has only its own journal. A stored session names another edge only if it was stored in this journal before
     * the edge's id was changed.
     */
    @Override
    public CompletableFuture<Long> cut(EdgeId edge) {
        return loop.submit(() -> 0L);
    }

    /**
     * Does nothing. {@link JournalSpace} trims the journal by size, because peers and roaming sessions also need the
     * entries that local sessions have consumed.
     */
    @Override
    public void deleteBefore(EdgeId edge, long offset) {}
}
