package io.hereabouts.field;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EventLoopBarrier;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journal as the log that sessions are served from. A publication is routed whenever it is read, by the interests
 * of that time, so a session that comes from another edge finds what it has missed. To watermarks, each run is a
 * partition. Owned by the edge loop.
 */
final class JournalLog implements DeliveryLog {
    /** Of the filters and the publications; a field edge has no other. */
    static final int GENERATION = 1;

    static final TopicPartition NAME = new TopicPartition("journal", 0);
    private static final Logger LOG = LoggerFactory.getLogger(JournalLog.class);
    private static final long BATCH_BYTES = 256L << 10;

    /** A row that is to be delivered. */
    record Parsed(JournalStore.Row row, RelayedPublication relayed, Message message) {
        Publication publication() {
            return message.publication();
        }
    }

    /** @param next the offset after them */
    private record Rows(List<Parsed> parsed, long next) {}

    private record Waiter(long offset, CompletableFuture<Void> dispatched) {}

    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final JournalThread thread;
    private final JournalStore store;
    private final LocalRouter router;

    // of the journal's thread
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

    /** A record as Kafka would have it. */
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
     * Parses a row for delivery. Returns empty for state, for a duplicate, and for a publication that an earlier
     * version has stored under wider limits. Thread-safe.
     */
    static Optional<Parsed> parse(JournalStore.Row row, UserPropertyNames names) {
        try {
            if (row.id().isEmpty()) {
                return Optional.empty();
            }
            RelayedPublication relayed = Framing.decode(row.entry().body(), RelayedPublication.class);
            Publication publication = UplinkProtocol.unwrap(relayed, row.receivedAt(), names);
            return Optional.of(new Parsed(row, relayed, Message.of(relayed.getKey(), publication, 0)));
        } catch (UndecodableException e) {
            LOG.warn("Not delivering the journal entry at offset {}: {}", row.offset(), e.getMessage());
            return Optional.empty();
        }
    }

    /** Delivers all that is, or comes to be, in the journal from the dispatcher's position on. */
    void feed(
            DeliveryDispatcher dispatcher, RetainedMessages retained, JournalSpace space, EventLoopBarrier eventLoops) {
        fed = dispatcher.position().offset();
        thread.inEachCommit(() -> {
            if (feeding || fed >= store.end()) {
                return;
            }
            Rows rows = rows(fed);
            feeding = true;
            thread.afterSync(() -> loop.execute(() -> {
                try {
                    rows.parsed.forEach(each -> dispatch(each, dispatcher, retained));
                } finally {
                    dispatcher.dispatchedUpTo(rows.next);
                    long bytes = rows.parsed.stream()
                            .mapToLong(each -> each.relayed.getPublication().remaining())
                            .sum();
                    var unused = eventLoops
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

    /** Completes, on the journal's thread, when all that is in the journal now has been dispatched. Thread-safe. */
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

    private void dispatch(Parsed parsed, DeliveryDispatcher dispatcher, RetainedMessages retained) {
        String recipient = parsed.relayed.getRecipient();
        List<Long> handles = handles(parsed);
        if (!parsed.row.pin().isEmpty()) {
            retained.put(parsed, routed(parsed, handles));
        }
        if (!handles.isEmpty()) {
            dispatcher.dispatch(routed(parsed, handles), loop.now());
        } else if (!recipient.isEmpty()) {
            Routed routed = routed(parsed, handles);
            Outboxes outboxes = dispatcher.outboxes();
            outboxes.fanOut()
                    .expand(router.handles(parsed), routed, recipient)
                    .forEach(each -> outboxes.offer(each, routed.ref(), routed.message(), loop.now()));
        }
    }

    private List<Long> handles(Parsed parsed) {
        return parsed.relayed.getRetained() || !parsed.relayed.getRecipient().isEmpty()
                ? List.of()
                : router.handles(parsed);
    }

    /** Thread-safe. */
    static Routed routed(Parsed parsed, List<Long> handles) {
        Delivery delivery = delivery(parsed, handles);
        return new Routed(delivery, RecordRef.of(NAME, record(parsed, delivery), parsed.publication()), parsed.message);
    }

    private static Delivery delivery(Parsed parsed, List<Long> handles) {
        ByteBuffer publication = ByteBuffer.wrap(Framing.encode(parsed.publication()));
        return new Delivery(
                GENERATION, parsed.row.entry().run(), 0L, parsed.row.entry().counter(), handles, publication);
    }

    private static ConsumerRecord<byte[], byte[]> record(Parsed parsed, Delivery delivery) {
        return record(
                parsed.row.offset(),
                parsed.row.receivedAt(),
                parsed.relayed.getKey().getBytes(UTF_8),
                Framing.encode(delivery));
    }

    private Rows rows(long offset) {
        List<JournalStore.Row> rows = store.read(offset, BATCH_BYTES);
        return new Rows(
                rows.stream()
                        .flatMap(row -> parse(row, config.names()).stream())
                        .toList(),
                rows.isEmpty()
                        ? Math.max(offset, store.end())
                        : rows.get(rows.size() - 1).offset() + 1);
    }

    @Override
    public TopicPartition of(EdgeId edge) {
        return NAME;
    }

    @Override
    public CompletableFuture<Batch> read(TopicPartition log, long offset) {
        CompletableFuture<Batch> batch = new CompletableFuture<>();
        thread.execute(() -> {
            Rows rows = rows(offset);
            thread.afterSync(() -> loop.execute(() -> batch.complete(new Batch(
                    offset,
                    rows.next,
                    rows.parsed.stream()
                            .map(each -> record(each, delivery(each, handles(each))))
                            .toList()))));
        });
        return batch;
    }

    /** Sessions follow no other edge's log, but those of this journal under an earlier edge id. */
    @Override
    public CompletableFuture<Long> cut(EdgeId edge) {
        return loop.submit(() -> 0L);
    }

    /** The journal is trimmed by its size, since peers and moving sessions need it too. */
    @Override
    public void deleteBefore(EdgeId edge, long offset) {}
}
