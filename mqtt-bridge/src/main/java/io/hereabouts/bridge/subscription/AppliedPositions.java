package io.hereabouts.bridge.subscription;

import io.hereabouts.schemas.kafka.OwnerEpochs;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks the offset up to which routers have applied each partition of the Kafka topic {@code filters}, in each
 * generation. An interest is active once these offsets have reached its records.
 *
 * <p>A partition belongs to the router task with the highest ownership epoch, and records from a task with a lower
 * epoch are ignored. The epoch is the position of the task's owner record in {@code filters}. The task has applied all
 * earlier records, so the offset of that record counts as applied. Confined to the edge loop.
 */
public final class AppliedPositions {

    private static final class Position {
        long owner = -1;
        long applied = -1;
    }

    record Partition(int generation, int number) {}

    /** The number of times that an applied offset was looked up. Only tests read it. */
    long lookups;

    private final Map<Partition, Position> partitions = new HashMap<>();

    /**
     * Checks that a delivery or a control record comes from the router task that currently owns the partition of
     * {@code publications} and {@code filters}, and remembers that owner.
     *
     * @param owner the ownership epoch of the router task that wrote the record
     * @return false if the partition has a newer owner, in which case the record must be dropped
     */
    public boolean accept(int generation, int partition, long owner) {
        Position position = position(generation, partition);
        if (owner < position.owner) {
            return false;
        }
        if (owner > position.owner) {
            position.owner = owner;
            position.applied = OwnerEpochs.offsetOf(owner);
        }
        return true;
    }

    /**
     * Records that a router task has applied a partition of {@code filters} up to and including the offset.
     *
     * @param owner the ownership epoch of that task
     * @return false if the partition has a newer owner, in which case the offset is ignored
     */
    public boolean applied(int generation, int partition, long owner, long offset) {
        if (!accept(generation, partition, owner)) {
            return false;
        }
        Position position = position(generation, partition);
        position.applied = Math.max(position.applied, offset);
        return true;
    }

    /** Returns the last offset of the partition that a router has applied; -1 if it is unknown. */
    long offset(int generation, int partition) {
        lookups++;
        Position position = partitions.get(new Partition(generation, partition));
        return position == null ? -1 : position.applied;
    }

    /** Returns whether a router has applied the partition up to and including the offset. */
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
