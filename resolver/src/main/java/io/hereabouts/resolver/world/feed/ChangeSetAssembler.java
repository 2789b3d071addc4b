package io.hereabouts.resolver.world.feed;

import io.hereabouts.resolver.world.ChangeSet;
import io.hereabouts.schemas.kafka.ChangeSetHeader;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reassembles change sets, whose records come from several partitions, and hands them out in the order of their
 * versions, each as a whole. For one thread.
 *
 * <p>A change set is begun only when all earlier ones are committed in all partitions. So a reader that knows of a
 * change set, asks for the ends of all partitions and reads up to them, has all records of the earlier ones. What is
 * missing of these has been compacted away, replaced by later change sets.
 */
final class ChangeSetAssembler {

    private final TreeMap<Long, Part> parts = new TreeMap<>();

    /** A record of this change set was read; {@code change} adds it. */
    void add(ChangeSetHeader header, Consumer<ChangeSet.Builder> change) {
        Part part = parts.computeIfAbsent(header.version(), version -> new Part(header.records()));
        part.missing--;
        change.accept(part.changes);
    }

    /** The version of the last change set that is known of and not yet handed out; 0 if there is none. */
    long last() {
        return parts.isEmpty() ? 0 : parts.lastKey();
    }

    /**
     * The next change set, if it may be handed out.
     *
     * @param known the last change set that was known when somebody asked for the ends that have been reached since
     * @return null if there is none before {@code known}, and {@code known} itself is incomplete
     */
    @Nullable
    Numbered next(long known) {
        Map.Entry<Long, Part> first = parts.firstEntry();
        if (first == null || first.getKey() > known || (first.getKey() == known && first.getValue().missing > 0)) {
            return null;
        }
        return take(first);
    }

    /** The next change set; what is missing of it has been compacted away. Null if there is none. */
    @Nullable
    Numbered force() {
        return parts.isEmpty() ? null : take(parts.firstEntry());
    }

    private Numbered take(Map.Entry<Long, Part> part) {
        parts.remove(part.getKey());
        return new Numbered(part.getKey(), part.getValue().changes.build());
    }

    /** A change set and the version that it makes. */
    record Numbered(long version, ChangeSet changes) {}

    private static final class Part {
        private final ChangeSet.Builder changes = ChangeSet.builder();
        private int missing;

        Part(int records) {
            this.missing = records;
        }
    }
}
