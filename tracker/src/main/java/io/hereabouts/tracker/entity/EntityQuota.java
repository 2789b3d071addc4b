package io.hereabouts.tracker.entity;

import io.hereabouts.runtime.ops.HeapSizes;
import io.hereabouts.tracker.message.Report;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Limits the entities of one process by their number and by their memory. A process that owns a third of the partitions
 * may keep a third of {@code tracker.max-entities}, so the trackers need no coordination. Thread-safe.
 *
 * <p>An entity counts for its <em>owner</em>, who has sent its first publication. An owner may use nine tenths of what
 * the other owners leave, so no owner can exhaust a limit. A replay stops at eight tenths, so that it also leaves room
 * for the live entities of its own user. Without a security file, live entities may use the whole limit. No stored
 * entity is ever evicted.
 */
public final class EntityQuota {

    /** The owner of the entities that a silence rule watches before their first publication. */
    public static final String SILENCE_RULES = Report.TOOL + "silence rules";

    /** The heap of an entity's entry in the queue of timers, without the entity id. */
    private static final int TIMER_BYTES = 110;

    private static final int LIVE_TENTHS = 9;
    private static final int REPLAY_TENTHS = 8;

    /**
     * Some entities of one owner. The numbers are negative for entities that are removed.
     *
     * @param example the id of the entity that was counted last
     */
    record Usage(long entities, long bytes, String example) {

        private static final Usage NONE = new Usage(0, 0, "");

        static Usage of(String entity) {
            return new Usage(1, TIMER_BYTES + HeapSizes.bytesOf(entity), entity);
        }

        Usage negated() {
            return new Usage(-entities, -bytes, "");
        }

        /** Returns the sum, or null if no entity is left. */
        @Nullable
        Usage plus(Usage added) {
            long sum = entities + added.entities;
            return sum == 0 ? null : new Usage(sum, bytes + added.bytes, added.entities > 0 ? added.example : example);
        }
    }

    /** The limit on one component of {@link Usage}. */
    private final class Limit {

        private final String setting;
        private final ToLongFunction<Usage> amount;
        private long limit;
        private long used;

        /**
         * The amount by which owners exceed the largest possible share, as they can after partitions have moved or the
         * limit was lowered. It does not reduce the shares of other owners.
         */
        private long excess;

        Limit(String setting, ToLongFunction<Usage> amount) {
            this.setting = setting;
            this.amount = amount;
        }

        void resize(long newLimit) {
            limit = newLimit;
            excess = byOwner.keySet().stream().mapToLong(this::excessOf).sum();
        }

        /** Adds (1) or subtracts (-1) the present usage of an owner. */
        void count(String owner, int sign) {
            used += sign * usedBy(owner);
            excess += sign * excessOf(owner);
        }

        boolean fits(String owner, Usage added, boolean isReplayed) {
            long leftByOthers = free() + usedBy(owner) - excessOf(owner);
            long share = !isReplayed && owner.equals(Report.NO_USER)
                    ? leftByOthers
                    : share(leftByOthers, isReplayed ? REPLAY_TENTHS : LIVE_TENTHS);
            return usedBy(owner) + amount.applyAsLong(added) <= share;
        }

        long free() {
            return limit - (used - excess);
        }

        long usedBy(String owner) {
            return amount.applyAsLong(byOwner.getOrDefault(owner, Usage.NONE));
        }

        private long excessOf(String owner) {
            return owner.equals(Report.NO_USER) ? 0 : Math.max(0, usedBy(owner) - share(limit, LIVE_TENTHS));
        }

        Optional<String> refusal() {
            return byOwner.keySet().stream()
                    .filter(owner -> !fits(owner, likeLastOf(owner), /* isReplayed= */ false))
                    .max(Comparator.comparingLong(this::usedBy))
                    .map(owner -> free() < amount.applyAsLong(likeLastOf(owner))
                            ? message("all new entities, because it has reached", owner)
                            : message("new entities of " + name(owner) + ", which have used their share of", owner))
                    .or(() -> Optional.ofNullable(refusedReplay)
                            .filter(owner -> !fits(owner, likeLastOf(owner), /* isReplayed= */ true))
                            .map(owner -> message("new entities of replays, which have used their share of", owner)));
        }

        private String message(String whatAndWhy, String owner) {
            Usage usage = byOwner.get(owner);
            return "The tracker ignores " + whatAndWhy + " " + setting + "; raise that limit, or forget entities"
                    + (usage == null ? "" : " such as " + usage.example)
                    + " with 'hereabouts state --forget --prefix TEXT'";
        }
    }

    private final int maxEntities;
    private final int partitions;
    private final Map<String, Usage> byOwner = new HashMap<>();
    private final Limit number;
    private final Limit memory;

    /** Volatile, because each task reads it for each message. */
    private volatile int tasks;

    /** The owner of the last replay that was refused, until that owner's replays fit again. */
    private @Nullable String refusedReplay;

    /**
     * Creates the quota of a process that has no tasks yet.
     *
     * @param maxEntities the limit for all partitions together
     * @param maxBytes the limit for this process, however many partitions it owns
     */
    public EntityQuota(int maxEntities, long maxBytes, int partitions) {
        this.maxEntities = maxEntities;
        this.partitions = partitions;
        this.number = new Limit("tracker.max-entities (" + maxEntities + ")", Usage::entities);
        this.memory = new Limit("its memory (-Xmx, or tracker.memory-bytes)", Usage::bytes);
        memory.resize(maxBytes);
    }

    /** Counts a task that has opened (1) or closed (-1). Takes time in proportion to the number of owners. */
    synchronized void addTasks(int added) {
        tasks += added;
        number.resize(Math.ceilDiv((long) maxEntities * tasks, partitions));
    }

    /** Counts entities that a task has stored or, if the usage is negative, no longer has. */
    synchronized void add(String owner, Usage usage) {
        number.count(owner, -1);
        memory.count(owner, -1);
        byOwner.merge(owner, usage, Usage::plus);
        number.count(owner, 1);
        memory.count(owner, 1);
    }

    /** Returns whether a new entity of this owner may be stored. */
    synchronized boolean admits(String entity, String owner, boolean isReplayed) {
        boolean admits = fits(owner, Usage.of(entity), isReplayed);
        if (isReplayed && !admits) {
            refusedReplay = owner;
        }
        return admits;
    }

    private boolean fits(String owner, Usage added, boolean isReplayed) {
        return number.fits(owner, added, isReplayed) && memory.fits(owner, added, isReplayed);
    }

    /** Returns the usage of one more entity that is like the owner's last one. */
    private Usage likeLastOf(String owner) {
        return Usage.of(byOwner.getOrDefault(owner, Usage.NONE).example);
    }

    /** Returns tenths of an amount, rounded down, but not from 1 to 0. */
    private static long share(long amount, int tenths) {
        return amount == 1 ? 1 : amount * tenths / 10;
    }

    /**
     * Returns a message for the operator that says whose new entities are ignored, or empty if nobody's are. Takes time
     * in proportion to the number of owners.
     */
    public synchronized Optional<String> refusal() {
        if (refusedReplay != null && fits(refusedReplay, likeLastOf(refusedReplay), /* isReplayed= */ true)) {
            refusedReplay = null;
        }
        return number.refusal().or(memory::refusal);
    }

    private static String name(String owner) {
        if (owner.equals(Report.USER)) {
            return "anonymous clients";
        }
        return owner.startsWith(Report.USER)
                ? "user " + owner.substring(Report.USER.length())
                : owner.substring(owner.indexOf(':') + 1);
    }

    public synchronized long entities() {
        return number.used;
    }

    public int tasks() {
        return tasks;
    }
}
