package io.hereabouts.router;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.Barrier;
import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.streams.errors.TaskCorruptedException;
import org.apache.kafka.streams.processor.PunctuationType;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the live records of {@code filters} to the store, and notifies an edge when its interest is active:
 * publications that come after that are matched. A fenced store keeps applying records, but reports nothing; if it
 * keeps its partition all the same, it is loaded again. One stream thread.
 */
final class FilterProcessor implements Processor<byte[], byte[], byte[], Object> {

    private static final Logger LOG = LoggerFactory.getLogger(FilterProcessor.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

    /**
     * How long a tombstone makes the index ignore the late write of a zombie resolver: the compaction lag of
     * {@code filters}. After that, a router that loads may find only the late write anyway, until the owning resolver
     * has deleted it again.
     */
    private static final int TOMBSTONE_MINUTES = 10;

    private final int generation;
    private final InterestFeed feed;
    private final EdgeTopics edges;
    private final RouterMetrics metrics;
    private ProcessorContext<byte[], Object> context;
    private FilterStore store;
    private long lastOffset = -1;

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
        toContext.schedule(CHECK_INTERVAL, PunctuationType.WALL_CLOCK_TIME, this::check);
        toContext.schedule(Duration.ofMinutes(1), PunctuationType.WALL_CLOCK_TIME, now -> ageTombstones());
    }

    /** Not while records that were loaded come again from the committed offset: their tombstones outdate them. */
    private void ageTombstones() {
        if (lastOffset >= store.owner()) {
            store.index().ageTombstones(TOMBSTONE_MINUTES);
        }
    }

    private void check(long now) {
        store.measure();
        if (store.isFencedByZombie(now)) {
            // makes Kafka Streams close the task and initialise it again
            throw new TaskCorruptedException(Set.of(context.taskId()));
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
                    pass(Framing.decode(record.value(), Barrier.class), source, record.timestamp());
                }
                return;
            }
            FilterRecords.ActiveInterest active =
                    FilterRecords.apply(store.index(), key, record.value(), record.headers());
            if (active != null) {
                sendApplied(active.interest().edge(), active.requestId(), source, record.timestamp());
            }
        } catch (UndecodableException e) {
            metrics.deadLetter(DeadLetters.UNDECODABLE);
            Record<byte[], byte[]> dead = DeadLetter.of(record, source, DeadLetters.UNDECODABLE, e.getMessage());
            context.forward(dead.withValue((Object) dead.value()), RouterTopology.DEAD_LETTERS);
        }
    }

    /**
     * Waits until the router has the direct interests that a barrier stands for, then notifies their edges. There is
     * rarely a wait, because the router reads {@code interests} at the same time as the resolver.
     */
    private void pass(Barrier barrier, RecordMetadata source, long timestamp) throws UndecodableException {
        List<EdgeId> waiting;
        try {
            waiting = barrier.getEdges().stream().map(EdgeId::of).toList();
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("barrier: " + e.getMessage());
        }
        // The load has satisfied the barriers before the Owner record.
        if (source.offset() > store.owner()) {
            try {
                barrier.getPositions()
                        .forEach(position -> feed.await(position.getPartition(), position.getEndOffset()));
            } catch (TimeoutException e) {
                // The task must not go on, because its next Applied would cover this barrier too.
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
