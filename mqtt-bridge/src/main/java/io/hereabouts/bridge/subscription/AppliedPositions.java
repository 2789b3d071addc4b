package io.hereabouts.bridge.subscription;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the offset up to which routers have applied each partition of the Kafka topic {@code filters}, in each
 * generation. A partition belongs to the router task with the highest ownership epoch, and records from a fenced task
 * are ignored. The epoch is the offset of the task's owner record, and the task has applied all records before it.
 * Confined to the edge loop.
 */
public final class AppliedPositions {

    private static final class Position {
        long owner = -1;
        long applied = -1;
    }

    record Partition(int generation, int number) {}

    /** How often an applied offset was looked up; visible to tests. */
    long lookups;

    private final Map<Partition, Position> partitions = new HashMap<>();

    /**
     * Records the ownership epoch of a record from a router.
     *
     * @return false if the partition has a newer owner: the record must be dropped
     */
    public boolean accept(int generation, int partition, long owner) {
        Position position = position(generation, partition);
        if (owner < position.owner) {
            return false;
        }
        position.owner = owner;
        position.applied = Math.max(position.applied, owner);
        return true;
    }

    /**
     * Records that the owner has applied everything up to the offset.
     *
     * @return false if the partition has a newer owner
     */
    public boolean applied(int generation, int partition, long owner, long offset) {
        if (!accept(generation, partition, owner)) {
            return false;
        }
        Position position = position(generation, partition);
        position.applied = Math.max(position.applied, offset);
        return true;
    }

    /** The last offset of the partition that has been applied; -1 if that is unknown. */
    long offset(int generation, int partition) {
        lookups++;
        Position position = partitions.get(new Partition(generation, partition));
        return position == null ? -1 : position.applied;
    }

    /** True if the partition has been applied up to the offset. */
    public boolean covers(int generation, int partition, long offset) {
        return offset(generation, partition) >= offset;
    }

    /** Discards the positions of all generations except the given ones. */
    public void retain(Collection<Integer> generations) {
        partitions.keySet().removeIf(partition -> !generations.contains(partition.generation));
    }

    private Position position(int generation, int partition) {
        return partitions.computeIfAbsent(new Partition(generation, partition), p -> new Position());
    }
}
