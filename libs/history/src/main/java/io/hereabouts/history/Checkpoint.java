package io.hereabouts.history;

import io.hereabouts.model.topic.TopicFilter;
import java.sql.SQLException;
import java.sql.SQLTransactionRollbackException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;

/**
 * The progress of one topic filter in one partition. A checkpoint is stored in the same transaction as the rows before
 * it, so each record is applied once, even after the database was restored from a backup. Immutable.
 *
 * @param offset the offset of the next record
 * @param leaderEpoch the partition's leader epoch in which the offset was valid; -1 if it is unknown
 * @param watermark all records that Kafka stored before this time are recorded
 */
record Checkpoint(int partition, TopicFilter filter, long offset, int leaderEpoch, Instant watermark) {

    static List<Checkpoint> load(Sql sql, RecordedTopic topic) throws SQLException {
        return sql.list(
                new Select("topic_partition, topic_filter, next_offset, leader_epoch, watermark", "checkpoints")
                        .where("topic_id = ?", topic.id())
                        .then("ORDER BY topic_partition, topic_filter"),
                row -> new Checkpoint(
                        row.getInt(1),
                        TopicFilter.parse(row.getString(2)),
                        row.getLong(3),
                        row.getInt(4),
                        sql.time(row, 5)));
    }

    /** Returns the offsets of checkpoints, by partition and topic filter. */
    static Map<Integer, Map<TopicFilter, Long>> offsetsOf(List<Checkpoint> checkpoints) {
        return checkpoints.stream()
                .collect(Collectors.groupingBy(
                        Checkpoint::partition, Collectors.toMap(Checkpoint::filter, Checkpoint::offset)));
    }

    /** Stores those of the checkpoints whose partition and topic filter have none yet. */
    static void addMissing(Sql sql, RecordedTopic topic, List<Checkpoint> initial) throws SQLException {
        sql.batch(
                "INSERT INTO checkpoints (topic_id, topic_partition, topic_filter, partitions, next_offset, began,"
                        + " watermark) VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT DO NOTHING",
                initial,
                each -> List.of(
                        topic.id(),
                        each.partition,
                        each.filter.value(),
                        topic.partitions(),
                        each.offset,
                        each.watermark,
                        each.watermark));
    }

    /**
     * Replaces stored checkpoints, and returns the new checkpoints.
     *
     * @throws SQLTransactionRollbackException if a stored offset is no longer the expected one. This fences a recorder
     *     that has lost its partition without noticing.
     */
    static List<Checkpoint> replace(
            Sql sql, RecordedTopic topic, List<Checkpoint> expected, UnaryOperator<Checkpoint> change)
            throws SQLException {
        int replaced = sql.batch(
                "UPDATE checkpoints SET next_offset = ?, leader_epoch = ?, watermark = ?"
                        + " WHERE topic_id = ? AND topic_partition = ? AND topic_filter = ? AND next_offset = ?"
                        + " AND leader_epoch = ?",
                expected,
                old -> {
                    Checkpoint next = change.apply(old);
                    return List.of(
                            next.offset,
                            next.leaderEpoch,
                            next.watermark,
                            topic.id(),
                            old.partition,
                            old.filter.value(),
                            old.offset,
                            old.leaderEpoch);
                });
        if (replaced < expected.size()) {
            throw new SQLTransactionRollbackException("another recorder has moved a checkpoint");
        }
        return expected.stream().map(change).toList();
    }

    /**
     * Lets the recording of a generation begin where that of the generation before has ended, so that the time between
     * their records is no gap. The older Kafka topic must be recorded to its end, and the newer one from its start.
     */
    static void join(Sql sql, String olderTopicId, String newerTopicId) throws SQLException {
        String end = "(SELECT max(watermark) FROM checkpoints older"
                + " WHERE older.topic_id = ? AND older.topic_filter = checkpoints.topic_filter)";
        // A generation begins with its earliest partition, so one is enough.
        sql.update(
                "UPDATE checkpoints SET began = " + end + " WHERE topic_id = ? AND topic_partition = 0 AND began > "
                        + end,
                olderTopicId,
                newerTopicId,
                olderTopicId);
    }

    OffsetAndMetadata position() {
        return new OffsetAndMetadata(offset, leaderEpoch < 0 ? Optional.empty() : Optional.of(leaderEpoch), "");
    }

    /** Notes that the records from this checkpoint up to a time will never be recorded. */
    void storeGap(Sql sql, Instant end) throws SQLException {
        sql.update("INSERT INTO gaps VALUES (?, ?, ?)", filter.value(), watermark, end);
    }

    /** Returns this checkpoint with the greater offset and the later watermark. */
    Checkpoint advancedTo(long nextOffset, Instant time) {
        return new Checkpoint(
                partition,
                filter,
                Math.max(offset, nextOffset),
                leaderEpoch,
                time.isAfter(watermark) ? time : watermark);
    }
}
