package io.hereabouts.history;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Lists;
import io.hereabouts.history.HistoryException.Reason;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.schemas.record.UndecodableException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the records of some partitions of one Kafka topic to the tables, together with their {@link Checkpoint}s.
 * After an exception, discard the writer, and resume from the stored checkpoints with a new one. Not thread-safe.
 */
final class BatchWriter {

    /** The reason in the dead letter of a record that the database does not accept. */
    static final String REFUSED = "refused";

    private static final Logger LOG = LoggerFactory.getLogger(BatchWriter.class);

    /**
     * The records that Kafka has in a partition.
     *
     * @param leaderEpoch the current leader epoch
     * @param validated the offset to continue at for each checkpoint's position, which is lower after a log truncation
     * @param completeSince the time since which Kafka has deleted no record
     */
    record Available(long start, int leaderEpoch, Map<OffsetAndMetadata, Long> validated, Instant completeSince) {}

    /** A point in a partition: all records that Kafka stored before the time are before the offset. */
    record Progress(long offset, Instant time) {}

    /** Receives the outcomes of records. */
    interface Listener {
        void onStored(int rows);

        /** Stores a dead letter durably, because the checkpoint will then pass the record. */
        void onDeadLetter(ConsumerRecord<byte[], byte[]> record, String reason, @Nullable String detail)
                throws InterruptedException;
    }

    private record Decoded(ConsumerRecord<byte[], byte[]> record, List<Change> changes) {}

    private final HistoryDatabase database;
    private final RecordedTopic topic;
    private final Changes changes;
    private final Listener listener;
    private List<Checkpoint> checkpoints;

    /** Loads the checkpoints of some partitions. A new topic filter begins with the oldest available record. */
    BatchWriter(
            HistoryDatabase database,
            RecordedTopic topic,
            Map<Integer, Available> partitions,
            Changes changes,
            Listener listener)
            throws HistoryException {
        this.database = database;
        this.topic = topic;
        this.changes = changes;
        this.listener = listener;
        this.checkpoints = database.writeAndGet(sql -> resume(sql, topic, partitions));
    }

    private static List<Checkpoint> resume(Sql sql, RecordedTopic topic, Map<Integer, Available> partitions)
            throws SQLException {
        List<TopicFilter> filters =
                topic.rules().stream().map(HistoryRule::topic).toList();
        List<Checkpoint> initial = new ArrayList<>();
        partitions.forEach((partition, log) -> filters.forEach(filter -> initial.add(
                new Checkpoint(partition, filter, log.start(), /* leaderEpoch= */ -1, log.completeSince()))));
        Recording.addMissing(sql, topic.rules());
        Checkpoint.addMissing(sql, topic, initial);
        List<Checkpoint> resumed = new ArrayList<>();
        for (Checkpoint stored : Checkpoint.load(sql, topic)) {
            Available log = partitions.get(stored.partition());
            if (log != null && filters.contains(stored.filter())) {
                resumed.add(moveInto(log, sql, topic, stored));
            }
        }
        return resumed;
    }

    /** Moves a checkpoint to the current leader epoch, and notes a gap if Kafka no longer has its offset. */
    private static Checkpoint moveInto(Available log, Sql sql, RecordedTopic topic, Checkpoint stored)
            throws SQLException {
        long offset = log.validated().getOrDefault(stored.position(), stored.offset());
        Instant watermark = stored.watermark();
        if (offset < stored.offset()) {
            LOG.error(
                    "Kafka has lost the end of {}, so the history of {} may have a gap after {}",
                    topic.partition(stored.partition()),
                    stored.filter(),
                    watermark);
            stored.storeGap(sql, Instant.now());
        } else if (stored.offset() < log.start()) {
            LOG.error(
                    "Kafka has deleted {} records of {} before they were recorded for {},"
                            + " so the history has a gap after {}",
                    log.start() - stored.offset(),
                    topic.partition(stored.partition()),
                    stored.filter(),
                    stored.watermark());
            stored.storeGap(sql, log.completeSince());
            watermark = log.completeSince();
        }
        Checkpoint moved = new Checkpoint(
                stored.partition(), stored.filter(), Math.max(offset, log.start()), log.leaderEpoch(), watermark);
        return Checkpoint.replace(sql, topic, List.of(stored), old -> moved).get(0);
    }

    /** Returns the offset in each partition from which records are needed. */
    Map<TopicPartition, Long> offsets() {
        return checkpoints.stream()
                .collect(Collectors.toMap(each -> topic.partition(each.partition()), Checkpoint::offset, Math::min));
    }

    /** Returns whether the checkpoints of a partition were validated before the given leader epoch began. */
    boolean predates(int partition, int leaderEpoch) {
        return checkpoints.stream()
                .anyMatch(each ->
                        each.partition() == partition && each.leaderEpoch() >= 0 && each.leaderEpoch() < leaderEpoch);
    }

    /** Returns the oldest watermark, or empty if the writer has no partition. */
    Optional<Instant> watermark() {
        return checkpoints.stream().map(Checkpoint::watermark).min(Comparator.naturalOrder());
    }

    /**
     * Writes the next records, which must be in order for each partition.
     *
     * @param reached the point after the records, by partition
     */
    void write(List<ConsumerRecord<byte[], byte[]>> records, Map<Integer, Progress> reached)
            throws HistoryException, InterruptedException {
        Map<Integer, Map<TopicFilter, Long>> offsets = Checkpoint.offsetsOf(checkpoints);
        List<Decoded> decoded = new ArrayList<>(records.size());
        for (ConsumerRecord<byte[], byte[]> record : records) {
            Map<TopicFilter, Long> next = requireNonNull(offsets.get(record.partition()));
            try {
                List<Change> effects =
                        changes.of(record, topic, rule -> record.offset() >= requireNonNull(next.get(rule.topic())));
                if (!effects.isEmpty()) {
                    decoded.add(new Decoded(record, effects));
                }
            } catch (UndecodableException e) {
                listener.onDeadLetter(record, DeadLetters.UNDECODABLE, e.getMessage());
            }
        }
        store(decoded, reached);
    }

    /** Stores changes in one transaction. If the database refuses one of them, that change is found by bisection. */
    private void store(List<Decoded> batch, Map<Integer, Progress> reached)
            throws HistoryException, InterruptedException {
        try {
            checkpoints = database.writeAndGet(sql -> {
                List<Checkpoint> advanced = Checkpoint.replace(sql, topic, checkpoints, old -> {
                    Progress progress = reached.get(old.partition());
                    return progress == null ? old : old.advancedTo(progress.offset(), progress.time());
                });
                apply(
                        sql,
                        batch.stream()
                                .<Change>mapMulti((each, all) -> each.changes().forEach(all))
                                .toList());
                return advanced;
            });
            listener.onStored(batch.size());
        } catch (HistoryException e) {
            if (e.reason() != Reason.REFUSED || batch.isEmpty()) {
                throw e;
            }
            List<Decoded> head = batch.subList(0, Math.max(1, batch.size() / 2));
            if (batch.size() == 1) {
                listener.onDeadLetter(batch.get(0).record(), REFUSED, e.getMessage());
            } else {
                store(head, progressAfter(Lists.transform(head, Decoded::record)));
            }
            store(batch.subList(head.size(), batch.size()), reached);
        }
    }

    /** Returns the point after the last of these records in each of their partitions. */
    static Map<Integer, Progress> progressAfter(List<ConsumerRecord<byte[], byte[]>> records) {
        Map<Integer, Progress> reached = new HashMap<>();
        records.forEach(record -> reached.put(
                record.partition(), new Progress(record.offset() + 1, Instant.ofEpochMilli(record.timestamp()))));
        return reached;
    }

    /** Applies changes in their order. Each run of changes of the same kind is applied in bulk. */
    private static void apply(Sql sql, List<Change> all) throws SQLException {
        int start = 0;
        for (int end = 1; end <= all.size(); end++) {
            if (end == all.size() || kindOf(all.get(end)) != kindOf(all.get(start))) {
                applyRun(sql, all.subList(start, end));
                start = end;
            }
        }
    }

    /** The periods of replays alternate with their events, so both are in one run. */
    private static Class<?> kindOf(Change change) {
        return change instanceof Change.Period ? Change.Event.class : change.getClass();
    }

    private static void applyRun(Sql sql, List<Change> run) throws SQLException {
        switch (run.getFirst()) {
            case Change.Message _ -> MessageTables.insert(sql, Lists.transform(run, change -> (Change.Message) change));
            case Change.Removal _ -> Removals.insert(sql, Lists.transform(run, change -> (Change.Removal) change));
            case Change.Event _, Change.Period _ -> ReplayedEvents.apply(sql, run);
            case Change.Correction _ -> {
                for (Change change : run) {
                    HistoryCorrections.apply(sql, (Change.Correction) change);
                }
            }
            case Change.Erasure _ -> Erasures.apply(sql, Lists.transform(run, change -> (Change.Erasure) change));
        }
    }
}
