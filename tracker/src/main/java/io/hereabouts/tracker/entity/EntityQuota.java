package io.hereabouts.tracker.entity;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.UserHeader;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

/**
 * Enforces {@code tracker.max-entities} for the tasks of one process. A process that owns a third of the partitions may
 * keep a third of the entities, so the trackers need no coordination. Thread-safe.
 *
 * <p>An entity counts for its <em>owner</em>, who has sent its first publication. An owner may use nine tenths of what
 * the other owners leave, so no owner can exhaust the limit. A replay stops at eight tenths, so that it also leaves
 * room for the live entities of its own user. No stored entity is ever evicted.
 */
public final class EntityQuota {

    /** The owner for all clients of edges without a security file. Their live entities may use the whole limit. */
    public static final String NO_OWNER = "";

    private static final String USER = "user:";
    private static final String TOOL = "tool:";

    /** The owner of the entities that a silence rule watches before their first publication. */
    public static final String SILENCE_RULES = TOOL + "silence rules";

    private static final int LIVE_TENTHS = 9;
    private static final int REPLAY_TENTHS = 8;

    /**
     * The entities of one owner.
     *
     * @param example the id of the entity that was counted last
     */
    private record Owned(long entities, String example) {}

    private final int maxEntities;
    private final int partitions;
    private final Map<String, Owned> byOwner = new HashMap<>();

    /** Volatile, because each task reads it for each message. */
    private volatile int tasks;

    private long entities;

    /**
     * The number of entities by which owners exceed the largest possible share, as they can after partitions have moved
     * or the limit was lowered. These entities do not reduce the shares of other owners.
     */
    private long excess;

    /** The owner of the last replay that was refused, until that owner's replays fit again. */
    private @Nullable String refusedReplay;

    public EntityQuota(int maxEntities, int partitions) {
        this.maxEntities = maxEntities;
        this.partitions = partitions;
    }

    /**
     * Returns the owner of an entity that this publication creates: the user, or else the tool that has written the
     * record directly to Kafka, such as a source.
     */
    public static String ownerOf(Publication publication, Headers headers) {
        String user = UserHeader.read(headers);
        if (user != null) {
            return USER + user;
        }
        return publication.getEdge().isEmpty() ? TOOL + publication.getPublisher() : NO_OWNER;
    }

    /** Counts a task that has opened (1) or closed (-1). Takes time in proportion to the number of owners. */
    synchronized void addTasks(int number) {
        tasks += number;
        excess = byOwner.keySet().stream().mapToLong(this::excessOf).sum();
    }

    /**
     * Counts entities that a task has stored or, if the number is negative, no longer has.
     *
     * @param example the id of one of the stored entities; ignored if the number is negative
     */
    synchronized void add(String owner, long number, String example) {
        excess -= excessOf(owner);
        entities += number;
        byOwner.merge(owner, new Owned(number, example), (before, added) -> {
            long sum = before.entities + number;
            return sum == 0 ? null : new Owned(sum, number > 0 ? example : before.example);
        });
        excess += excessOf(owner);
    }

    /** Returns whether another entity of this owner may be stored. */
    synchronized boolean admits(String owner, boolean isReplayed) {
        boolean admits = fits(owner, isReplayed);
        if (isReplayed && !admits) {
            refusedReplay = owner;
        }
        return admits;
    }

    private boolean fits(String owner, boolean isReplayed) {
        long own = entitiesOf(owner);
        long leftByOthers = free() + own - excessOf(owner);
        if (isReplayed) {
            return own < share(leftByOthers, REPLAY_TENTHS);
        }
        return own < (owner.equals(NO_OWNER) ? leftByOthers : share(leftByOthers, LIVE_TENTHS));
    }

    /** Returns tenths of a number of entities, rounded down, but not from 1 to 0. */
    private static long share(long number, int tenths) {
        return number == 1 ? 1 : number * tenths / 10;
    }

    private long limit() {
        return ((long) maxEntities * tasks + partitions - 1) / partitions;
    }

    private long free() {
        return limit() - (entities - excess);
    }

    private long entitiesOf(String owner) {
        Owned owned = byOwner.get(owner);
        return owned == null ? 0 : owned.entities;
    }

    private long excessOf(String owner) {
        return owner.equals(NO_OWNER) ? 0 : Math.max(0, entitiesOf(owner) - share(limit(), LIVE_TENTHS));
    }

    /**
     * Returns a message for the operator that says whose new entities are ignored, or empty if nobody's are. Takes time
     * in proportion to the number of owners.
     */
    public synchronized Optional<String> refusal() {
        if (refusedReplay != null && fits(refusedReplay, /* isReplayed= */ true)) {
            refusedReplay = null;
        }
        if (free() <= 0) {
            return byOwner.keySet().stream()
                    .max(Comparator.comparingLong(this::entitiesOf))
                    .map(largest -> message("all new entities, because it has reached", largest));
        }
        return byOwner.keySet().stream()
                .filter(owner -> !fits(owner, /* isReplayed= */ false))
                .max(Comparator.comparingLong(this::entitiesOf))
                .map(owner -> message("new entities of " + name(owner) + ", which have used their share of", owner))
                .or(() -> Optional.ofNullable(refusedReplay)
                        .map(owner -> message("new entities of replays, which have used their share of", owner)));
    }

    private String message(String whatAndWhy, String owner) {
        Owned owned = byOwner.get(owner);
        return "The tracker ignores " + whatAndWhy + " tracker.max-entities (" + maxEntities + "); raise that limit, or"
                + " forget entities" + (owned == null ? "" : " such as " + owned.example)
                + " with 'hereabouts state --forget --prefix TEXT'";
    }

    private static String name(String owner) {
        if (owner.equals(USER)) {
            return "anonymous clients";
        }
        return owner.startsWith(USER) ? "user " + owner.substring(USER.length()) : owner.substring(TOOL.length());
    }

    public synchronized long entities() {
        return entities;
    }

    public int tasks() {
        return tasks;
    }
}
