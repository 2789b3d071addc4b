package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.retained.RetainedTable.Change;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the records of the Kafka topic {@code retained} to the {@link RetainedTable}, and detects keys for which an
 * older record follows a newer one. Confined to the thread of the {@link RetainedReader}.
 */
final class RetainedLog {

    private static final Logger LOG = LoggerFactory.getLogger(RetainedLog.class);

    private final RetainedTable table;
    private final Consumer<String> ignored;
    private final Set<RetainedKey> outOfOrder = new LinkedHashSet<>();
    private boolean hasWarned;

    /**
     * @param ignored receives the reason for each record that is skipped
     */
    RetainedLog(RetainedTable table, Consumer<String> ignored) {
        this.table = table;
        this.ignored = ignored;
    }

    /** Applies a record to the table, and notifies the feed. Returns the message that the record newly retains. */
    Optional<Retained> apply(ConsumerRecord<byte[], byte[]> record, RetainedFeed feed) {
        try {
            RetainedKey key = RetainedKey.parse(record.key());
            Change change = apply(key, record, feed);
            if (change == Change.OLDER) {
                outOfOrder.add(key);
            } else {
                outOfOrder.remove(key);
            }
            return change == Change.APPLIED ? Optional.ofNullable(table.get(key)) : Optional.empty();
        } catch (UndecodableException e) {
            ignored.accept("undecodable");
            LOG.warn(
                    "Skipping the retained publication in {}-{} at offset {}: {}",
                    record.topic(),
                    record.partition(),
                    record.offset(),
                    e.getMessage());
            return Optional.empty();
        }
    }

    private Change apply(RetainedKey key, ConsumerRecord<byte[], byte[]> record, RetainedFeed feed)
            throws UndecodableException {
        RetainedVersion version = RetainedVersion.of(record);
        boolean isUnknown = version.position().equals(SourcePosition.UNKNOWN);
        if (record.value() == null && isUnknown) {
            feed.forgotten(key);
            table.forget(key);
            return Change.APPLIED;
        }
        if (record.value() == null) {
            feed.cleared(key, version);
            return table.clear(key, version);
        }
        if (isUnknown) {
            throw new UndecodableException("the record lacks its position in the Kafka topic of the publications");
        }
        Retained next = Retained.of(key, version, record);
        if (next.isFromSource() && table.exceedsLimitOfSources(next)) {
            // The key gets no tombstone, because a rewrite would then delete the message in Kafka.
            onFull(key);
            feed.forgotten(key);
            table.forget(key);
            return Change.SAME;
        }
        Change change = table.put(next);
        if (change == Change.APPLIED) {
            feed.changed(next);
        }
        return change;
    }

    private void onFull(RetainedKey key) {
        ignored.accept("retained_full");
        if (!hasWarned) {
            hasWarned = true;
            LOG.warn(
                    "Not retaining messages of replays and sources, such as {}, while three quarters of"
                            + " edge.retained-bytes are used; raise that setting, and restart the edge",
                    key.topic());
        }
    }

    /**
     * Writes the newest record of a key again if an older record follows it in Kafka. That happens when two edges write
     * the same key. Without the rewrite, compaction would keep only the older record.
     */
    void rewrite(RetainedWriter writer) {
        for (RetainedKey key : outOfOrder) {
            RetainedVersion version = table.version(key);
            if (version != null) {
                writer.rewrite(key, version, table.get(key));
            }
        }
        outOfOrder.clear();
    }
}
