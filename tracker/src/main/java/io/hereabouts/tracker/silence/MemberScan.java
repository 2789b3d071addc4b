package io.hereabouts.tracker.silence;

import io.hereabouts.schemas.kafka.Partitions;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Visits the members of the silence rules that belong to one partition, a part at a time. A task thereby finds the
 * members that have never published, and so are not in its state store. Not thread-safe.
 */
public final class MemberScan {

    private final int partition;
    private final int partitions;
    private Iterator<Set<String>> remainingRules = Collections.emptyIterator();
    private Iterator<String> remainingMembers = Collections.emptyIterator();
    private @Nullable String postponed;
    private boolean isRequested;

    public MemberScan(int partition, int partitions) {
        this.partition = partition;
        this.partitions = partitions;
    }

    /** Requests a scan of all members. It begins when the running scan has ended. */
    public void request() {
        isRequested = true;
    }

    /**
     * Visits members until none is left, the visitor postpones one, or the deadline has passed.
     *
     * @param members the entity ids of each rule; used only if a scan begins
     * @param visitor returns false to get the same member again in the next call
     * @param deadline a value of {@link System#nanoTime}
     */
    public void resume(Collection<Set<String>> members, Predicate<String> visitor, long deadline) {
        if (postponed != null && !visitor.test(postponed)) {
            return;
        }
        postponed = null;
        while (true) {
            if (remainingMembers.hasNext()) {
                String member = remainingMembers.next();
                if (isInPartition(member) && !visitor.test(member)) {
                    postponed = member;
                }
                if (postponed != null || System.nanoTime() - deadline > 0) {
                    return;
                }
            } else if (remainingRules.hasNext()) {
                remainingMembers = remainingRules.next().iterator();
            } else if (isRequested) {
                isRequested = false;
                remainingRules = members.iterator();
            } else {
                return;
            }
        }
    }

    private boolean isInPartition(String entity) {
        return Partitions.partitionOf(entity.getBytes(StandardCharsets.UTF_8), partitions) == partition;
    }
}
