package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.retained.RetainedTable.Change;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the records of the Kafka topic {@code retained} to the {@link RetainedTable}, and detects keys for which an
 * older record follows a newer one. Confined to the thread of the {@link RetainedReader}.
 */
final class RetainedLog {

    private static final Logger LOG = LoggerFactory.getLogger(RetainedLog.class);

    /** The time after which a rewrite is repeated if its record has not been read back. */
    static final long RETRY_MILLIS = 10_000;

    /** Writes a version of a key to Kafka again, as {@link RetainedWriter#rewrite} does. */
    interface Rewriter {
        void rewrite(RetainedKey key, RetainedVersion version, @Nullable Retained message);
    }

    /**
     * The change that a record has made to the table.
     *
     * @param before null if the key had no message
     * @param next null if the message has been cleared
     */
    record Update(@Nullable Retained before, @Nullable Retained next, RetainedVersion version) {
        /** Returns whether a move can find either message. */
        boolean hasPlace() {
            return (before != null && before.hasPlace()) || (next != null && next.hasPlace());
        }
    }

    /** @param dueAt when the version is to be written, in milliseconds of the monotonic clock */
    private record Rewrite(RetainedVersion version, long dueAt) {}

    private final RetainedTable table;
    private final Consumer<String> ignored;

    /** The newest version of each key whose last record in Kafka is an older one. */
    private final Map<RetainedKey, Rewrite> outOfOrder = new LinkedHashMap<>();

    private boolean hasWarned;

    /**
     * @param ignored receives the reason for each record that is skipped
     */
    RetainedLog(RetainedTable table, Consumer<String> ignored) {
        this.table = table;
        this.ignored = ignored;
    }

    /** Applies a record to the table, and notifies the feed. Returns the change, if subscribers are to know it. */
    Optional<Update> apply(ConsumerRecord<byte[], byte[]> record, RetainedFeed feed) {
        return apply(record, feed, message -> false);
    }

    /**
     * Applies a record while the edge starts. A message that the backlog takes uses no memory in the table, but still
     * replaces the older message of its key.
     */
    void load(ConsumerRecord<byte[], byte[]> record, RetainedFeed feed, ExpiredBacklog backlog) {
        var _ = apply(record, feed, backlog::takes);
    }

    private Optional<Update> apply(
            ConsumerRecord<byte[], byte[]> record, RetainedFeed feed, Predicate<Retained> isSkipped) {
        try {
            RetainedKey key = RetainedKey.parse(record.key());
            Retained before = table.get(key);
            Change change = apply(key, record, feed, isSkipped);
            if (change == Change.OLDER) {
                outOfOrder.put(key, new Rewrite(Objects.requireNonNull(table.version(key)), Long.MIN_VALUE));
            } else {
                outOfOrder.remove(key);
            }
            boolean isNews = change == Change.APPLIED && record.headers().lastHeader(RetainedWriter.REPLACED) == null;
            return Optional.ofNullable(isNews ? table.version(key) : null)
                    .map(version -> new Update(before, table.get(key), version));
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

    private Change apply(
            RetainedKey key, ConsumerRecord<byte[], byte[]> record, RetainedFeed feed, Predicate<Retained> isSkipped)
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
            if (record.headers().lastHeader(RetainedWriter.REPLACED) == null) {
                feed.announceClearing(key, version);
            }
            return table.clear(key, version);
        }
        if (isUnknown) {
            throw new UndecodableException("the record lacks its position in the Kafka topic of the publications");
        }
        Retained next;
        try {
            next = Retained.of(key, version, record);
        } catch (UnknownSchemaException e) {
            // The message that the record has replaced is outdated, and its expiry would delete the record in Kafka.
            feed.forgotten(key);
            table.forget(key);
            outOfOrder.remove(key);
            throw e;
        }
        if (isSkipped.test(next)) {
            return table.clear(key, version);
        }
        if (next.isFromSource() && table.exceedsLimitOfSources(next)) {
            // The key gets no tombstone, because a rewrite would then delete the message in Kafka.
            onFull(key);
            feed.forgotten(key);
            table.forget(key);
            return Change.SAME;
        }
        Retained before = table.get(key);
        Change change = table.put(next);
        if (change == Change.APPLIED) {
            feed.changed(next, before);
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
     * the same key, or when the tombstone of an expired message follows a new message. Without the rewrite, compaction
     * would keep only the older record. The write can fail, so it is repeated until its record has been applied.
     *
     * @param now milliseconds of the monotonic clock
     */
    void rewrite(Rewriter writer, long now) {
        outOfOrder.replaceAll((key, rewrite) -> {
            if (rewrite.dueAt() > now) {
                return rewrite;
            }
            writer.rewrite(key, rewrite.version(), table.get(key));
            return new Rewrite(rewrite.version(), now + RETRY_MILLIS);
        });
    }
}
