package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import io.hereabouts.history.BatchWriter.Available;
import io.hereabouts.history.BatchWriter.Progress;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads one Kafka topic in batches for a {@link BatchWriter}. After a rebalance or any failure, it discards the batch,
 * and resumes from the checkpoints in the database. It also commits these offsets to Kafka, with the current failure as
 * their metadata, but only so that other programs can see the lag. Confined to the thread of its follower.
 */
final class TopicRecorder implements TopicFollower.Task, ConsumerRebalanceListener {
    private static final Logger LOG = LoggerFactory.getLogger(TopicRecorder.class);

    /** A larger batch writes fewer pages of the indexes, but the garbage collector spends more on copying it. */
    private static final int MAX_BATCH_RECORDS = 20_000;

    private static final int MAX_BATCH_BYTES = 16 << 20;

    /** The interval at which the watermark advances while no records arrive. */
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(2);

    private static final Duration MESSAGE_LINGER = Duration.ofSeconds(1);
    private static final Duration EVENT_LINGER = Duration.ofMillis(200);
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

    private final RecorderConfig config;
    private final HistoryDatabase database;
    private final Admin admin;
    private final RecordedTopic topic;
    private final BooleanSupplier isSuperseded;
    private final RecorderMonitor monitor;
    private final TopicReader reader;
    private final KafkaConsumer<byte[], byte[]> consumer;

    /** Null whenever the consumer's positions may differ from the checkpoints. */
    private @Nullable BatchWriter writer;

    private Map<TopicPartition, OffsetAndMetadata> committed = Map.of();

    /**
     * Creates the consumer, without contacting Kafka.
     *
     * @param isSuperseded tells whether publishers have moved on to the Kafka topic of a newer generation
     */
    TopicRecorder(
            RecorderConfig config,
            HistoryDatabase database,
            Admin admin,
            RecordedTopic topic,
            BooleanSupplier isSuperseded,
            RecorderMonitor monitor) {
        this.config = config;
        this.database = database;
        this.admin = admin;
        this.topic = topic;
        this.isSuperseded = isSuperseded;
        this.monitor = monitor;
        Map<String, Object> settings = config.kafka().groupConsumer(monitor.clientId(), topic.group());
        settings.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, MAX_BATCH_BYTES);
        // Few large fetches take less CPU time away from deliveries than many small fetches.
        settings.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, topic.isEvents() ? 1 : 1 << 20);
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, topic.isEvents() ? 1_000 : 500);
        this.reader = TopicReader.open(settings);
        this.consumer = reader.consumer();
    }

    /** Starts recording on a background thread, which runs until the returned follower is closed. */
    TopicFollower start() {
        if (database.isShared()) {
            consumer.subscribe(List.of(topic.name()), this);
        } else {
            reader.assign(IntStream.range(0, topic.partitions())
                    .mapToObj(topic::partition)
                    .toList());
        }
        TopicFollower follower = new TopicFollower(reader, this);
        follower.start();
        return follower;
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        writer = null;
        reader.seekToBeginning(partitions);
        consumer.pause(partitions);
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        writer = null;
    }

    @Override
    public void onError(RuntimeException error) {
        writer = null;
        // Outages of Kafka are logged by the process, and the Kafka topic of an old generation may be deleted.
        if (!(error instanceof RetriableException)) {
            monitor.onFailure(error.toString());
        }
    }

    @Override
    public void poll() throws InterruptedException {
        try {
            if (writer == null) {
                resume();
            } else {
                recordBatch(writer);
            }
        } catch (OffsetOutOfRangeException e) {
            writer = null;
        } catch (HistoryException e) {
            writer = null;
            if (Thread.interrupted()) {
                throw new InterruptedException("The recorder is closing");
            }
            if (e.reason() != HistoryException.Reason.CONFLICT) {
                monitor.onFailure(String.valueOf(e.getMessage()));
                commit(lastCommittedOffsets());
            }
            // The consumer keeps polling, so that it stays in its group.
            consumer.pause(consumer.assignment());
            reader.seekToBeginning(consumer.assignment());
            var _ = reader.poll(RETRY_BACKOFF);
        } catch (KafkaException e) {
            throw e;
        } catch (RuntimeException e) {
            // The history must not stop the process. No record is skipped, because the next writer resumes at the
            // offsets in the database.
            if (monitor.failure().isEmpty()) {
                LOG.error("Unexpected error while recording {}", topic.name(), e);
            }
            onError(e);
            TimeUnit.MILLISECONDS.sleep(RETRY_BACKOFF.toMillis());
        }
    }

    private void resume() throws HistoryException, InterruptedException {
        BatchWriter resumed = new BatchWriter(database, topic, available(), new Changes(config.names()), monitor);
        resumed.offsets().forEach(consumer::seek);
        consumer.resume(consumer.assignment());
        writer = resumed;
        commit(resumed.offsets());
    }

    private Map<Integer, Available> available() throws HistoryException, InterruptedException {
        // Only the checkpoints are to be validated, and not the consumer's old positions.
        consumer.assignment().forEach(partition -> reader.seek(partition, new OffsetAndMetadata(0)));
        List<Checkpoint> stored = database.writeAndGet(sql -> Checkpoint.load(sql, topic));
        long now = System.currentTimeMillis();
        Map<TopicPartition, ListOffsetsResultInfo> firsts = list(OffsetSpec.forTimestamp(0));
        Map<TopicPartition, ListOffsetsResultInfo> starts = list(OffsetSpec.earliest());
        // Beyond its retention, Kafka keeps the records of some partitions longer than those of others.
        boolean hasDeleted = starts.values().stream().anyMatch(start -> start.offset() > 0);
        long guaranteed = hasDeleted
                ? now
                        - TopicAdmin.retentionOf(
                                        admin, topic.name(), config.topics().retention())
                                .toMillis()
                : 0;
        Map<Integer, Available> available = new HashMap<>();
        list(OffsetSpec.latest()).forEach((partition, end) -> {
            long first = requireNonNull(firsts.get(partition)).timestamp();
            long start = requireNonNull(starts.get(partition)).offset();
            Instant completeSince = Instant.ofEpochMilli(first < 0 ? now : Math.max(first, guaranteed));
            Map<OffsetAndMetadata, Long> validated = stored.stream()
                    .filter(each -> each.partition() == partition.partition())
                    .map(Checkpoint::position)
                    .distinct()
                    .collect(Collectors.toMap(each -> each, each -> reader.validate(partition, each, end)));
            available.put(
                    partition.partition(),
                    new Available(start, end.leaderEpoch().orElse(-1), validated, completeSince));
        });
        return available;
    }

    private void recordBatch(BatchWriter current) throws HistoryException, InterruptedException {
        Instant before = Instant.now().truncatedTo(ChronoUnit.MILLIS);
        Map<TopicPartition, ListOffsetsResultInfo> ends = list(OffsetSpec.latest());
        List<ConsumerRecord<byte[], byte[]>> records = readBatch();
        if (writer == null) {
            return;
        }
        Map<Integer, Progress> reached = BatchWriter.progressAfter(records);
        boolean isAtEnd = true;
        for (TopicPartition partition : consumer.assignment()) {
            // Unlike the offset of the last record, the position also advances past transaction markers.
            long position = consumer.position(partition);
            ListOffsetsResultInfo end = requireNonNull(ends.get(partition));
            int epoch = Math.max(
                    end.leaderEpoch().orElse(-1), reader.leaderEpoch(partition).orElse(-1));
            if (current.predates(partition.partition(), epoch)) {
                // A new leader may lack records. The consumer checks its position, but a checkpoint can be ahead of it.
                writer = null;
                return;
            }
            boolean isComplete = position >= end.offset();
            Progress read = reached.getOrDefault(partition.partition(), new Progress(position, Instant.EPOCH));
            Instant time = isComplete && !isSuperseded.getAsBoolean() ? before : read.time();
            reached.put(partition.partition(), new Progress(position, time));
            isAtEnd &= isComplete;
        }
        current.write(records, reached);
        // An empty batch succeeds even on a full disk, so it proves a recovery only if no records are waiting.
        if (isAtEnd || !records.isEmpty()) {
            monitor.onProgress(current.watermark());
        }
        commit(current.offsets());
    }

    /** Collects records until the batch is full, its first record has waited long enough, or a rebalance occurs. */
    private List<ConsumerRecord<byte[], byte[]>> readBatch() {
        List<ConsumerRecord<byte[], byte[]>> batch = new ArrayList<>();
        long deadline = System.nanoTime() + IDLE_INTERVAL.toNanos();
        long bytes = 0;
        while (writer != null
                && batch.size() < MAX_BATCH_RECORDS
                && bytes < MAX_BATCH_BYTES
                && System.nanoTime() - deadline < 0) {
            for (ConsumerRecord<byte[], byte[]> record : reader.poll()) {
                if (batch.isEmpty()) {
                    deadline = System.nanoTime() + (topic.isEvents() ? EVENT_LINGER : MESSAGE_LINGER).toNanos();
                }
                batch.add(record);
                bytes += record.serializedValueSize();
            }
        }
        return batch;
    }

    /** Lists offsets with the admin client. The consumer's end offsets would omit open transactions. */
    private Map<TopicPartition, ListOffsetsResultInfo> list(OffsetSpec spec) throws InterruptedException {
        try {
            return admin.listOffsets(
                            consumer.assignment().stream().collect(Collectors.toMap(each -> each, each -> spec)))
                    .all()
                    .get();
        } catch (ExecutionException e) {
            throw e.getCause() instanceof KafkaException cause ? cause : new KafkaException(e);
        }
    }

    private Map<TopicPartition, Long> lastCommittedOffsets() {
        Map<TopicPartition, Long> offsets = new HashMap<>();
        consumer.committed(consumer.assignment())
                .forEach((partition, last) -> offsets.put(partition, last == null ? 0 : last.offset()));
        return offsets;
    }

    private void commit(Map<TopicPartition, Long> offsets) {
        Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
        offsets.forEach((partition, offset) -> next.put(partition, new OffsetAndMetadata(offset, monitor.failure())));
        if (!next.equals(committed)) {
            consumer.commitAsync(next, (_, failure) -> committed = failure == null ? next : Map.of());
        }
    }
}
