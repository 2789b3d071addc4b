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

    /** Applies a record to the table. Returns the new state of the record's key, or empty if the record is invalid. */
    Optional<RetainedOrder.Stored> apply(ConsumerRecord<byte[], byte[]> record) {
        return apply(record, message -> false);
    }

    /**
     * Applies a record while the edge starts. A message that the backlog takes uses no memory in the table, but still
     * replaces the older message of its key.
     */
    Optional<RetainedOrder.Stored> load(ConsumerRecord<byte[], byte[]> record, ExpiredBacklog backlog) {
        return apply(record, backlog::takes);
    }

    private Optional<RetainedOrder.Stored> apply(ConsumerRecord<byte[], byte[]> record, Predicate<Retained> isSkipped) {
        try {
            RetainedKey key = RetainedKey.parse(record.key());
            RetainedVersion version = RetainedVersion.of(record);
            Change change = apply(key, version, record, isSkipped);
            if (change == Change.OLDER) {
                outOfOrder.put(key, new Rewrite(Objects.requireNonNull(table.version(key)), Long.MIN_VALUE));
            } else {
                outOfOrder.remove(key);
            }
            SourcePosition position =
                    Objects.requireNonNullElse(table.version(key), version).position();
            return Optional.of(new RetainedOrder.Stored(key, position, table.get(key)));
        } catch (UndecodableException e) {
            onUndecodable(record, e);
            return Optional.empty();
        }
    }

    private void onUndecodable(ConsumerRecord<byte[], byte[]> record, UndecodableException cause) {
        ignored.accept("undecodable");
        LOG.warn(
                "Skipping the retained publication in {}-{} at offset {}: {}",
                record.topic(),
                record.partition(),
                record.offset(),
                cause.getMessage());
    }

    private Change apply(
            RetainedKey key,
            RetainedVersion version,
            ConsumerRecord<byte[], byte[]> record,
            Predicate<Retained> isSkipped)
            throws UndecodableException {
        boolean isUnknown = version.position().equals(SourcePosition.UNKNOWN);
        if (record.value() == null && isUnknown) {
            table.forget(key);
            return Change.APPLIED;
        }
        if (record.value() == null) {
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
            table.forget(key);
            onUndecodable(record, e);
            return Change.SAME;
        }
        if (isSkipped.test(next)) {
            return table.clear(key, version);
        }
        if (next.isFromSource() && table.exceedsLimitOfSources(next)) {
            // The key gets no tombstone, because a rewrite would then delete the message in Kafka.
            onFull(key);
            table.forget(key);
            return Change.SAME;
        }
        return table.put(next);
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
