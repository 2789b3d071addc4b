package io.hereabouts.router;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.Barrier;
import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.streams.errors.TaskCorruptedException;
import org.apache.kafka.streams.processor.Cancellable;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies new records of the Kafka topic {@code filters} to the task's {@link FilterStore}. For each interest that
 * becomes active, it sends an Applied record to the edge, which guarantees that all later publications in this
 * partition are matched against the interest.
 *
 * <p>If another task has taken over the partition, the store is <i>fenced</i>: records are still applied, but no
 * Applied is sent. If this task nevertheless keeps the partition, it loads the partition again. Confined to one stream
 * thread.
 */
final class FilterProcessor implements Processor<byte[], byte[], byte[], Object> {

    private static final Logger LOG = LoggerFactory.getLogger(FilterProcessor.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    /**
     * The number of minutes for which the index remembers a tombstone, so that it can ignore a late write of a zombie
     * resolver. This equals the compaction lag of {@code filters}. Remembering longer would not help: after compaction,
     * a router that loads the partition may see only the late write, until the owning resolver deletes it again.
     */
    private static final int TOMBSTONE_MINUTES = 10;

    private final int generation;
    private final InterestFeed feed;
    private final EdgeTopics edges;
    private final RouterMetrics metrics;
    private ProcessorContext<byte[], Object> context;
    private FilterStore store;
    private long lastOffset = -1;

    private Cancellable aging;

    /**
     * The punctuation that measures the index and detects a zombie. It is scheduled only after a record, because Kafka
     * Streams commits a task's offsets after each punctuation, even if they have not changed.
     */
    private @Nullable Cancellable check;

    @SuppressWarnings("NullAway.Init") // Kafka Streams calls init first
    FilterProcessor(int generation, InterestFeed feed, EdgeTopics edges, RouterMetrics metrics) {
        this.generation = generation;
        this.feed = feed;
        this.edges = edges;
        this.metrics = metrics;
    }

    @Override
    public void init(ProcessorContext<byte[], Object> toContext) {
        context = toContext;
        store = toContext.getStateStore(RouterTopology.STORE);
        aging = toContext.schedule(Duration.ofMinutes(1), PunctuationType.WALL_CLOCK_TIME, now -> ageTombstones());
    }

    /** Cancels the punctuations, which a task would otherwise keep when it is initialized again. */
    @Override
    public void close() {
        aging.cancel();
        cancelCheck();
    }

    /**
     * Ages the tombstones in the index by one minute, unless the task is still before its Owner record. After a load,
     * Kafka Streams delivers the records since the committed offset again, and the tombstones are needed to reject the
     * outdated ones.
     */
    private void ageTombstones() {
        if (lastOffset >= store.ownerOffset()) {
            store.index().ageTombstones(TOMBSTONE_MINUTES);
            store.measure();
        }
    }

    private void check(long now) {
        store.measure();
        if (store.isFencedByZombie(now)) {
            // This exception makes Kafka Streams close the task and initialize it again, which reloads the partition.
            throw new TaskCorruptedException(Set.of(context.taskId()));
        }
        if (!store.isFenced()) {
            cancelCheck();
        }
    }

    private void cancelCheck() {
        if (check != null) {
            check.cancel();
            check = null;
        }
    }

    @Override
    public void process(Record<byte[], byte[]> record) {
        byte[] key = record.key();
        if (Keys.isProbe(key)) {
            return;
        }
        RecordMetadata source = context.recordMetadata().orElseThrow();
        lastOffset = source.offset();
        if (check == null) {
            check = context.schedule(CHECK_INTERVAL, PunctuationType.WALL_CLOCK_TIME, this::check);
        }
        try {
            if (key == null) {
                throw new UndecodableException("no key");
            }
            if (Keys.isOwner(key)) {
                if (record.value() != null) {
                    store.onOwnerRecord(
                            Framing.decode(record.value(), Owner.class).getOwner(), source.offset());
                }
                return;
            }
            if (Keys.isBarrier(key)) {
                if (record.value() != null) {
                    onBarrier(Framing.decode(record.value(), Barrier.class), source, record.timestamp());
                }
                return;
            }
            FilterApplier.ActiveInterest active =
                    FilterApplier.apply(store.index(), key, record.value(), record.headers());
            if (active != null) {
                sendApplied(active.interest().edge(), active.requestId(), source, record.timestamp());
            }
        } catch (UnknownSchemaException e) {
            throw e.stop("offset " + source.offset() + " of " + source.topic() + "-" + source.partition());
        } catch (UndecodableException e) {
            metrics.deadLetter(DeadLetters.UNDECODABLE);
            Record<byte[], byte[]> dead = DeadLetter.of(record, source, DeadLetters.UNDECODABLE, e.getMessage());
            context.forward(dead.withValue((Object) dead.value()), RouterTopology.DEAD_LETTERS);
        }
    }

    /**
     * Handles a barrier, which is a record that represents a batch of direct interests. Waits until the router has read
     * that batch from the Kafka topic {@code interests}, and then sends an Applied record to each edge that the barrier
     * names. Waiting is rare, because the router reads {@code interests} at the same time as the resolver.
     */
    private void onBarrier(Barrier barrier, RecordMetadata source, long timestamp) throws UndecodableException {
        List<EdgeId> waiting;
        try {
            waiting = barrier.getEdges().stream().map(EdgeId::of).toList();
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("barrier: " + e.getMessage());
        }
        // A barrier before the Owner record needs no wait, because the load read the interests to their end.
        if (source.offset() > store.ownerOffset()) {
            try {
                barrier.getPositions()
                        .forEach(position -> feed.await(position.getPartition(), position.getEndOffset()));
            } catch (TimeoutException e) {
                // The task must not skip the barrier. Its next Applied record would confirm all earlier offsets of
                // "filters", and edges would take the barrier's interests for active.
                LOG.warn("Reloading partition {}: {}", source.partition(), e.getMessage());
                throw new TaskCorruptedException(Set.of(context.taskId()));
            }
        }
        waiting.forEach(edge -> sendApplied(edge, /* requestId= */ 0, source, timestamp));
    }

    private void sendApplied(EdgeId edge, long requestId, RecordMetadata source, long timestamp) {
        if (store.isFenced()) {
            return;
        }
        EdgeTopic topic = edges.of(edge);
        if (!topic.exists() && !edges.checkExists(topic)) {
            metrics.edgeGone();
            return;
        }
        byte[] value = Framing.encode(Applied.newBuilder()
                .setGeneration(generation)
                .setPartition(source.partition())
                .setOwner(store.owner())
                .setOffset(source.offset())
                .build());
        byte[] key = ByteBuffer.allocate(Long.BYTES).putLong(requestId).array();
        context.forward(new Record<>(key, new AddressedValue(topic.name(), value), timestamp), RouterTopology.APPLIED);
        metrics.applied();
    }
}
