package io.hereabouts.world.feed;

import io.hereabouts.schemas.kafka.ChangeSetHeader;
import io.hereabouts.world.ChangeSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A buffer that reassembles change sets from their records in several partitions of the Kafka topic {@code entities}.
 * It returns whole change sets in the order of their versions. Not thread-safe.
 *
 * <p>A writer starts a change set only after all earlier change sets are committed in all partitions. A reader that has
 * seen a change set can therefore fetch the end offsets and read up to them, and then has all records of the earlier
 * change sets. Any record that is still missing was replaced by a later change set and removed by log compaction.
 */
final class ChangeSetAssembler {

    private final TreeMap<Long, Part> parts = new TreeMap<>();

    /**
     * Adds a record to the change set that its header identifies.
     *
     * @param change applies the record's upsert or delete to the change set
     */
    void add(ChangeSetHeader header, Consumer<ChangeSet.Builder> change) {
        Part part = parts.computeIfAbsent(header.version(), version -> new Part(header.records()));
        part.missing--;
        change.accept(part.changes);
    }

    /**
     * Counts a record that the caller has applied itself, and discards all change sets but the last. Only the last
     * change set decides when the records so far are whole change sets. Must not be called after {@link #add}.
     */
    void count(ChangeSetHeader header) {
        add(header, changes -> {});
        if (parts.size() > 1) {
            parts.pollFirstEntry();
        }
    }

    /** Returns the highest version of the buffered change sets, or 0 if the buffer is empty. */
    long last() {
        return parts.isEmpty() ? 0 : parts.lastKey();
    }

    /**
     * Removes and returns the oldest buffered change set, if no more records of it can arrive.
     *
     * @param known the value that {@link #last} had before the caller fetched the end offsets; the caller must have
     *     read up to those offsets since
     * @return the change set, or null if the buffer has no change set older than {@code known}, and {@code known}
     *     itself is incomplete or absent
     */
    @Nullable
    Numbered next(long known) {
        Map.Entry<Long, Part> first = parts.firstEntry();
        if (first == null || first.getKey() > known || (first.getKey() == known && first.getValue().missing > 0)) {
            return null;
        }
        return take(first);
    }

    /**
     * Removes and returns the oldest buffered change set even if it is incomplete, or returns null if the buffer is
     * empty. The caller must know that log compaction has removed the missing records.
     */
    @Nullable
    Numbered force() {
        return parts.isEmpty() ? null : take(parts.firstEntry());
    }

    private Numbered take(Map.Entry<Long, Part> part) {
        parts.remove(part.getKey());
        return new Numbered(part.getKey(), part.getValue().changes.build());
    }

    /** A change set and the world version that it creates. */
    record Numbered(long version, ChangeSet changes) {}

    private static final class Part {
        private final ChangeSet.Builder changes = ChangeSet.builder();
        private int missing;

        Part(int records) {
            this.missing = records;
        }
    }
}
