package io.hereabouts.bridge.delivery;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits checkpoints to Kafka: the offset up to which the broker has stored an edge's deliveries, the deduplication
 * watermarks at that offset, and the lagging clients. It commits at most once in {@link #INTERVAL}: after a crash,
 * records after the last checkpoint are redelivered. Owned by the reader's thread.
 */
final class CheckpointWriter {

    /** How much may be redelivered after a crash. */
    static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Logger LOG = LoggerFactory.getLogger(CheckpointWriter.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** So many batches may be under way before the next is read. */
    private static final int MAX_STEPS = 16;

    /** About how far apart, in offsets, the positions are that are remembered while a client is behind. */
    private static final long SPACING = 500;

    private record Step(Map<TopicPartition, Long> positions, BatchResult result) {
        long at() {
            return positions.values().stream().mapToLong(Long::longValue).sum();
        }
    }

    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Set<TopicPartition> partitions;
    private final Supplier<UncommittedOffsets> uncommitted;
    private final Deque<Step> inFlight = new ArrayDeque<>();
    private final Deque<Step> done = new ArrayDeque<>();
    private ConsumerCheckpoint resumed = new ConsumerCheckpoint(0, "");
    private @Nullable Map<TopicPartition, OffsetAndMetadata> committed;
    private long committedAt = System.nanoTime();

    /**
     * @param consumer with a group of its own, and these partitions assigned
     * @param uncommitted what the broker does not have yet of all that was dispatched; used for topics with one
     *     partition only
     */
    CheckpointWriter(
            KafkaConsumer<byte[], byte[]> consumer,
            Collection<TopicPartition> partitions,
            Supplier<UncommittedOffsets> uncommitted) {
        this.consumer = consumer;
        this.partitions = Set.copyOf(partitions);
        this.uncommitted = uncommitted;
    }

    /**
     * Seeks to the checkpoint of an earlier run.
     *
     * @param from receives the checkpoint of the earlier run
     * @return false if there was no earlier run, or the topic had other partitions
     */
    boolean resume(Consumer<ConsumerCheckpoint> from) {
        Map<TopicPartition, OffsetAndMetadata> before = new HashMap<>(consumer.committed(partitions));
        before.values().removeIf(at -> at == null);
        if (!before.keySet().equals(partitions)) {
            return false;
        }
        Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
        before.forEach((partition, at) -> {
            consumer.seek(partition, at);
            resumed = ConsumerCheckpoint.parse(at.offset(), at.metadata())
                    .before(ends.getOrDefault(partition, at.offset()));
            from.accept(resumed);
        });
        return true;
    }

    /** Records where reading begins, so that a run that is killed at once can be continued from there. */
    void begin() {
        CompletableFuture<Void> completed = CompletableFuture.completedFuture(null);
        done.add(new Step(positions(), new BatchResult(completed, completed, resumed.watermarks())));
        consumer.commitSync(offsets(positions(), resumed));
    }

    /** Records are missing: the offsets of the earlier run say nothing. */
    void gap() {
        resumed = new ConsumerCheckpoint(0, "");
    }

    /** The records before the consumer's position have been dispatched. */
    void dispatched(BatchResult result) {
        inFlight.add(new Step(positions(), result));
    }

    /**
     * Records how far the broker has everything, if that has changed and it is time to. Waits if the broker has too
     * much to catch up with.
     *
     * @param timeout how long to wait
     * @return false if the broker has to catch up before more is read
     */
    boolean mayPoll(Duration timeout) {
        Step first = inFlight.peek();
        if (first != null && inFlight.size() >= MAX_STEPS) {
            await(first.result().done(), timeout);
        }
        advance();
        if (System.nanoTime() - committedAt >= INTERVAL.toNanos()) {
            committedAt = System.nanoTime();
            Map<TopicPartition, OffsetAndMetadata> offsets = checkpoint();
            if (!offsets.isEmpty() && !offsets.equals(committed)) {
                committed = offsets;
                consumer.commitAsync(offsets, (all, failure) -> {
                    if (failure != null) {
                        LOG.debug("Failed to commit the checkpoint: {}", failure.toString());
                        committed = null;
                    }
                });
            }
        }
        return inFlight.size() < MAX_STEPS;
    }

    /**
     * Waits a while for the broker, then commits the final checkpoint.
     *
     * @param last completes when the broker has stored all that it will get
     */
    void end(CompletableFuture<Void> last) {
        long deadline = System.nanoTime() + CLOSE_TIMEOUT.toNanos();
        await(last, CLOSE_TIMEOUT);
        for (Step first = inFlight.peek(); first != null && System.nanoTime() < deadline; first = inFlight.peek()) {
            await(first.result().done(), CLOSE_TIMEOUT);
            advance();
        }
        try {
            commitNow(checkpoint());
        } catch (KafkaException e) {
            LOG.warn("Failed to commit the final checkpoint; the last deliveries will be duplicated: {}", e.toString());
        }
    }

    private void commitNow(Map<TopicPartition, OffsetAndMetadata> offsets) {
        if (offsets.isEmpty()) {
            return;
        }
        try {
            consumer.commitSync(offsets, CLOSE_TIMEOUT);
        } catch (WakeupException e) {
            // the wake-up that was meant to end the reading came late
            consumer.commitSync(offsets, CLOSE_TIMEOUT);
        }
    }

    /** Returns when it is done or has failed, or when the time is over. */
    static void await(CompletableFuture<Void> future, Duration timeout) {
        try {
            future.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("Stopped waiting for the broker to store deliveries: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Moves processed batches from {@code inFlight} to {@code done}. That includes what the broker could not
     * accept, which was counted as dropped.
     */
    private void advance() {
        for (Step step = inFlight.peek(); step != null && step.result().done().isDone(); step = inFlight.peek()) {
            done.add(inFlight.remove());
            compact();
        }
    }

    /** Keeps the last position, and some of those before it. */
    private void compact() {
        if (done.size() >= 3) {
            Step last = done.removeLast();
            Step middle = done.removeLast();
            if (last.at() - done.getLast().at() >= SPACING) {
                done.add(middle);
            }
            done.add(last);
        }
    }

    /**
     * The offsets to be committed; empty if there are none. While an earlier run had come further than this one, its
     * record stays.
     */
    private Map<TopicPartition, OffsetAndMetadata> checkpoint() {
        Step last = done.peekLast();
        if (last == null || last.at() < resumed.read()) {
            return Map.of();
        }
        UncommittedOffsets now = uncommitted.get();
        long lowest = now.lowest();
        Step upTo = null;
        while (!done.isEmpty() && done.getFirst().at() <= lowest) {
            upTo = done.removeFirst();
        }
        if (upTo == null) {
            return Map.of();
        }
        done.addFirst(upTo);
        // also while no client lags: what is being rerouted may hold the offset back
        ConsumerCheckpoint checkpoint =
                new ConsumerCheckpoint(upTo.at(), upTo.result().watermarks()).with(last.at(), now.clients());
        return offsets(upTo.positions(), checkpoint);
    }

    private Map<TopicPartition, Long> positions() {
        Map<TopicPartition, Long> positions = new HashMap<>();
        partitions.forEach(partition -> positions.put(partition, consumer.position(partition)));
        return positions;
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsets(
            Map<TopicPartition, Long> positions, ConsumerCheckpoint checkpoint) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        positions.forEach(
                (partition, position) -> offsets.put(partition, new OffsetAndMetadata(position, checkpoint.text())));
        return offsets;
    }
}
