package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.delivery.DeliveryLog.Batch;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** A Kafka consumer with a thread of its own, which serves reads at any offset one after another. Thread-safe. */
final class LogReader {
    private static final Duration IDLE = Duration.ofSeconds(1);
    private static final Duration FETCH = Duration.ofMillis(50);

    /** How long a read is retried before other logs get their turn, so that an unavailable log does not block them. */
    private static final Duration REQUEUE_AFTER = Duration.ofSeconds(3);

    /** How long an unused log stays assigned. Assigning a log again has to wait for a refresh of the metadata. */
    private static final Duration UNASSIGN_AFTER = Duration.ofSeconds(10);

    /** The number of batches that may wait for a busy edge loop. */
    private static final int MAX_UNHANDLED = 32;

    private interface Attempt {
        /** Asks Kafka once. Returns null if Kafka has not answered yet. */
        @Nullable
        Batch run() throws InterruptedException;
    }

    private record Read(TopicPartition log, Attempt attempt, CompletableFuture<Batch> result) {}

    /** Ends the wait for reads when the edge closes, which would otherwise take up to {@link #IDLE}. */
    private static final Read CLOSING = new Read(new TopicPartition("", 0), () -> null, new CompletableFuture<>());

    private final EdgeLoop loop;
    private final TopicReader reader;
    private final BiConsumer<TopicPartition, Batch> onFetched;
    private final BlockingQueue<Read> reads = new LinkedBlockingQueue<>();
    private final Semaphore unhandled = new Semaphore(MAX_UNHANDLED);

    /** The read that is being attempted. Only the reader's thread uses this field and the following ones. */
    private @Nullable Read current;

    private long currentSinceNanos;
    private final Map<TopicPartition, Long> ends = new HashMap<>();
    private final Map<TopicPartition, Long> usedAtNanos = new HashMap<>();

    /**
     * @param onFetched receives each batch that comes from Kafka, on the reader's thread
     */
    LogReader(
            EdgeLifecycle lifecycle,
            EdgeLoop loop,
            Map<String, Object> settings,
            BiConsumer<TopicPartition, Batch> onFetched) {
        // Kafka must answer each fetch at once, even without records. The consumer may prefetch after a read, and the
        // next read would have to wait until that fetch is answered.
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 0);
        settings.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1);
        this.loop = loop;
        this.onFetched = onFetched;
        this.reader = lifecycle.own(TopicReader.open(settings));
        lifecycle.follow(new TopicFollower(reader, this::poll));
        lifecycle.own(() -> reads.add(CLOSING));
    }

    /** Queues a {@linkplain DeliveryLog#read read}. */
    CompletableFuture<Batch> read(TopicPartition log, long offset) {
        return queue(log, () -> attempt(log, offset));
    }

    /** Queues a {@linkplain DeliveryLog#validate check for log truncation}. */
    CompletableFuture<Long> validate(TopicPartition log, LogPosition position, Admin admin) {
        return queue(log, () -> attemptValidation(log, position, admin)).thenApply(Batch::from);
    }

    private CompletableFuture<Batch> queue(TopicPartition log, Attempt attempt) {
        Read read = new Read(log, attempt, new CompletableFuture<>());
        reads.add(read);
        return read.result();
    }

    private void poll() throws InterruptedException {
        if (current != null && System.nanoTime() - currentSinceNanos > REQUEUE_AFTER.toNanos()) {
            postponeLogOf(current);
            current = null;
        }
        if (current == null) {
            current = reads.poll(IDLE.toMillis(), TimeUnit.MILLISECONDS);
            currentSinceNanos = System.nanoTime();
        }
        Read read = current;
        if (read == null || read.equals(CLOSING)) {
            return;
        }
        Batch batch = read.attempt().run();
        if (batch != null) {
            current = null;
            unhandled.acquire();
            loop.execute(() -> {
                unhandled.release();
                read.result().complete(batch);
            });
        }
    }

    private void postponeLogOf(Read stuck) {
        List<Read> all = new ArrayList<>(List.of(stuck));
        reads.drainTo(all);
        all.sort(Comparator.comparing(read -> read.log().equals(stuck.log())));
        reads.addAll(all);
    }

    /** Polls Kafka once for the records at the offset. Returns null if Kafka has not answered yet. */
    private @Nullable Batch attempt(TopicPartition log, long offset) {
        KafkaConsumer<byte[], byte[]> consumer = reader.consumer();
        if (consumer.partitionsFor(log.topic()).isEmpty()) {
            return new Batch(0, 0, List.of());
        }
        try {
            seek(log, offset);
            if (offset >= ends.getOrDefault(log, 0L)) {
                ends.putAll(consumer.endOffsets(List.of(log)));
            }
            if (offset == ends.getOrDefault(log, 0L)) {
                return new Batch(offset, offset, List.of());
            }
            List<ConsumerRecord<byte[], byte[]>> records = reader.poll(FETCH);
            Batch batch = new Batch(offset, consumer.position(log), records);
            if (batch.next() == offset) {
                ends.remove(log);
                return null;
            }
            onFetched.accept(log, batch);
            return batch;
        } catch (OffsetOutOfRangeException e) {
            ends.clear();
            if (e instanceof LogTruncationException || !e.partitions().contains(log)) {
                forgetPositions();
                return null;
            }
            reader.seekToBeginning(List.of(log));
            return new Batch(consumer.position(log), consumer.position(log), List.of());
        }
    }

    /** Returns an empty batch at the offset up to which the position is valid, or null to try again. */
    private @Nullable Batch attemptValidation(TopicPartition log, LogPosition position, Admin admin)
            throws InterruptedException {
        long valid = position.offset();
        if (!reader.consumer().partitionsFor(log.topic()).isEmpty()) {
            var timeout = new ListOffsetsOptions().timeoutMs((int) REQUEUE_AFTER.toMillis());
            var end = KafkaDeliveryLog.fetchEnd(admin, log, timeout);
            var stored = new OffsetAndMetadata(valid, Optional.of(position.leaderEpoch()), "");
            try {
                seek(log, valid);
                valid = reader.validate(log, stored, end);
            } catch (OffsetOutOfRangeException e) {
                forgetPositions();
                return null;
            }
        }
        return new Batch(valid, valid, List.of());
    }

    /** Recovers from an error that concerns the position of an earlier read. The next attempt seeks again. */
    private void forgetPositions() {
        reader.consumer().assign(List.of());
        usedAtNanos.clear();
    }

    /** Makes the next poll return only records of this log, from the offset on. */
    private void seek(TopicPartition log, long offset) {
        KafkaConsumer<byte[], byte[]> consumer = reader.consumer();
        long now = System.nanoTime();
        boolean isNew = usedAtNanos.put(log, now) == null;
        if (usedAtNanos.values().removeIf(at -> now - at > UNASSIGN_AFTER.toNanos()) || isNew) {
            consumer.assign(usedAtNanos.keySet());
        }
        consumer.pause(usedAtNanos.keySet());
        consumer.resume(List.of(log));
        if (isNew || consumer.position(log) != offset) {
            consumer.seek(log, offset);
        }
    }
}
