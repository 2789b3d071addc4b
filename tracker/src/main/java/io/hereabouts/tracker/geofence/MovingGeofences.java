package io.hereabouts.tracker.geofence;

import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.PackedFenceIndex;
import io.hereabouts.model.geometry.NearBoxes;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.Distance;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.tracker.geofence.Trail.Position;
import io.hereabouts.tracker.time.ClockSetBack;
import io.hereabouts.tracker.time.Uptime;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;

/**
 * The geofences of one collection that follow {@link MovingEntities}: a {@link Trail} for each entity, and spatial
 * indexes of the circles around its positions. An index is immutable, and covers a few seconds. The first task that
 * needs it builds it, which takes about a millisecond for 1,000 geofences.
 *
 * <p>Times are Kafka's append times in epoch milliseconds. Only one thread may call {@link #move}, {@link #forget} and
 * {@link #trim}; the other methods are thread-safe.
 */
public final class MovingGeofences {

    /** The time that an index covers during a backlog. */
    private static final long BACKLOG_SPAN = 10_000;

    /** The time for which an index serves later fixes, although it lacks the positions that were read meanwhile. */
    private static final long REUSE = 1_000;

    /** The number of geofences up to which an index is so cheap that it is built again for each new position. */
    private static final int FEW = 500;

    /** The indexes that are kept, because the tasks can be at different times. */
    private static final int MAX_INDEXES = 64;

    private static final int INDEX_ENTRY_BYTES = 100;

    /** The number of geofences from which an owner gets an index of its own. */
    private static final int MANY = 500;

    /**
     * Some of the geofences. An owner with many geofences has a part of its own, so that a search can give up on that
     * owner's crowd, and still find the geofences of all others.
     *
     * @param isShared whether the geofences belong to all owners that have few
     */
    record Part(PackedFenceIndex<Trail> trails, boolean isShared) {}

    /**
     * An index for the fixes from one time until another.
     *
     * @param completeUntil the time after which positions may be missing
     * @param moves the number of positions that had been read
     * @param maxDelay the milliseconds by which a fix may be older than its arrival; see {@link #maxDelayAt}
     */
    record Index(long from, long until, long completeUntil, long moves, long maxDelay, List<Part> parts) {}

    /** A warning about omitted events, and how far the positions were complete when it last applied. */
    private record Omission(String reason, long time) {}

    private final CollectionRule rule;
    private final EntityPattern pattern;
    private final double metres;
    private final StrayRule strays;
    private final MovingEntities entities;
    private final Map<String, Trail> trails = new ConcurrentHashMap<>();
    private final AtomicLong moves = new AtomicLong();

    /** The indexes, the newest first. */
    private volatile List<Index> indexes = List.of();

    private volatile @Nullable Omission omission;

    MovingGeofences(CollectionRule rule, EntityPattern pattern, MovingEntities entities) {
        this.rule = rule;
        this.pattern = pattern;
        this.metres = ((Distance.Fixed) rule.distance()).meters();
        this.strays = StrayRule.of(rule.detection());
        this.entities = entities;
    }

    public CollectionRule rule() {
        return rule;
    }

    public int size() {
        return trails.size();
    }

    boolean includes(String entity) {
        return pattern.matches(entity);
    }

    /** Returns the positions of a geofence; null if the entity has none, or is no such geofence. */
    @Nullable
    Trail trailOf(String entity) {
        return trails.get(entity);
    }

    /** Returns whether an entity is no geofence of this collection any more, or has been forgotten. */
    boolean isRemoved(String entity) {
        Trail trail = trails.get(entity);
        return trail == null ? !includes(entity) : trail.last().isForgotten();
    }

    Circle circleAround(Position position) {
        return new Circle(position.location(), metres);
    }

    /**
     * Moves or adds the geofence of an entity, unless its fix is late. A jump follows the {@link StrayRule}. Returns
     * whether there is one more position.
     */
    boolean move(Fix fix, String sender, long appendedAt) {
        Trail trail = trails.get(fix.thing());
        if (trail != null && ClockSetBack.isBetween(trail.last().since(), appendedAt)) {
            remove(trail);
            trail = null;
        }
        if (trail != null && !decideWaiting(trail, fix, appendedAt)) {
            return false;
        }
        Position before = trail == null ? null : trail.last();
        LastFix last = before == null ? LastFix.NONE : before.toFix();
        if (last.isNewerThan(fix)) {
            return false;
        }
        LastFix next = last.advance(fix);
        LastFix previous = null;
        if (before != null && before.time() == next.time()) {
            previous = before.previous();
        } else if (before != null && before.time() < next.time() && entities.isRecent(before, next.time())) {
            previous = last;
        }
        if (previous != null && previous.isJumpTo(fix.location())) {
            previous = null;
        }
        Position position = new Position(next.lon(), next.lat(), next.time(), appendedAt, previous);
        boolean isAdded = true;
        if (trail == null) {
            isAdded = add(new Trail(fix.thing(), sender.intern(), position));
        } else if (strays.isJump(last, next)) {
            trail.setWaiting(position.withSince(appendedAt + StrayRule.waitMillis(last, next)));
        } else {
            isAdded = trail.add(position);
        }
        moves.incrementAndGet();
        return isAdded;
    }

    /** Lets a fix decide about the waiting position of its trail. Returns false if that position keeps waiting. */
    private static boolean decideWaiting(Trail trail, Fix fix, long appendedAt) {
        Position waiting = trail.waiting();
        if (waiting == null) {
            return true;
        }
        LastFix before = trail.last().toFix();
        StrayRule.Verdict verdict = appendedAt >= waiting.since()
                ? StrayRule.Verdict.CONFIRMS
                : StrayRule.judge(before, waiting.toFix(), before.advance(fix));
        if (verdict == StrayRule.Verdict.CONFIRMS) {
            trail.confirmWaiting(appendedAt);
        } else if (verdict == StrayRule.Verdict.REFUTES) {
            trail.setWaiting(null);
        }
        return trail.waiting() == null;
    }

    private boolean add(Trail trail) {
        if (!entities.admit(trail)) {
            omit("entities such as " + trail.entity()
                    + ", because their publisher has filled its share of the tracker's memory");
            return false;
        }
        trails.put(trail.entity(), trail);
        return true;
    }

    private void remove(Trail trail) {
        trails.remove(trail.entity());
        entities.release(trail);
    }

    /** Ends the geofence of one entity. */
    void forget(String entity, long appendedAt) {
        Trail trail = trails.get(entity);
        if (trail != null && !trail.last().isForgotten()) {
            trail.sources = FixSources.NONE;
            trail.setWaiting(null);
            var _ = trail.add(Position.forgotten(appendedAt));
            entities.onForgotten(appendedAt);
        }
    }

    /** Notes the {@linkplain FixSources#of source} of the fix that was just passed to {@link #move}. */
    void addSource(String entity, long source) {
        Trail trail = trails.get(entity);
        if (trail != null) {
            trail.sources = FixSources.with(trail.sources, source);
        }
    }

    /** Ends the geofence of an entity with the last item that has given its positions. */
    void removeItem(String entity, ItemRemoval item, long appendedAt) {
        Trail trail = trails.get(entity);
        if (trail != null) {
            trail.sources = FixSources.without(trail.sources, item);
            if (item.last() && trail.sources == FixSources.NONE) {
                forget(entity, appendedAt);
            }
        }
    }

    /** Ends the geofence of an entity that a tracker has deleted, unless the entity has returned since. */
    void forgetUnlessMoved(String entity, long deletedAt, long appendedAt) {
        Trail trail = trails.get(entity);
        if (trail != null && trail.newest().since() <= deletedAt) {
            forget(entity, appendedAt);
        }
    }

    /** Ends the geofences of all entities whose ids pass a test. */
    void forget(Predicate<String> test, long appendedAt) {
        trails.keySet().stream().filter(test).forEach(entity -> forget(entity, appendedAt));
    }

    /** Removes what matters only before the horizon, and returns the number of remaining positions. */
    long trim(long horizon, Uptime uptime) {
        trails.values().stream()
                .filter(trail -> entities.staleAt(trail.newest(), uptime) < horizon)
                .forEach(this::remove);
        synchronized (this) {
            indexes = indexes.stream().filter(index -> index.until >= horizon).toList();
        }
        return trails.values().stream().mapToLong(trail -> trail.trim(horizon)).sum();
    }

    /** Adds the number of positions of each owner to the counts. */
    void countPositions(Map<String, Long> byOwner) {
        trails.values().forEach(trail -> byOwner.merge(trail.owner(), (long) trail.size(), Long::sum));
    }

    /** Removes the positions of one owner that were already replaced at a time, and returns their number. */
    long trimOwner(String owner, long time) {
        omit("events, because a backlog had too many positions of one user");
        return trails.values().stream()
                .filter(trail -> trail.owner().equals(owner))
                .mapToLong(trail -> trail.size() - trail.trim(time))
                .sum();
    }

    /** Returns an index of the geofences at a time for which {@link MovingEntities#awaitPositions} has succeeded. */
    Index indexAt(long time) {
        Index index = find(time);
        return index == null ? build(time) : index;
    }

    private @Nullable Index find(long time) {
        for (Index index : indexes) {
            if (index.from <= time
                    && time <= index.until
                    && (time <= index.completeUntil || size() > FEW || index.moves == moves.get())) {
                return index;
            }
        }
        return null;
    }

    private synchronized Index build(long time) {
        Index found = find(time);
        if (found != null) {
            return found;
        }
        long complete = entities.completeUntil();
        long from = time - REUSE;
        long until = Math.max(time + REUSE, Math.min(time + BACKLOG_SPAN, complete));
        Index index = new Index(
                from, until, complete, moves.get(), maxDelayAt(time), partsOf(trail -> boxes(trail, from, until)));
        indexes = Stream.concat(Stream.of(index), indexes.stream())
                .limit(Math.min(
                        MAX_INDEXES,
                        1 + entities.limits().geofenceBytes() / INDEX_ENTRY_BYTES / Math.max(1, entities.size())))
                .toList();
        return index;
    }

    /**
     * Returns the delay up to which a fix can be compared with all geofences. A geofence is taken back only to its
     * previous position, which is a fair estimate until the geofence may have moved by its radius.
     */
    private long maxDelayAt(long time) {
        long shortest = Long.MAX_VALUE;
        for (Trail trail : trails.values()) {
            Position position = trail.at(time);
            if (position != null && entities.isRecent(position, time)) {
                shortest = Math.min(shortest, position.millisKnownBefore(time, metres));
            }
        }
        return shortest;
    }

    private List<Part> partsOf(Function<Trail, List<Envelope>> boxes) {
        List<Part> parts = new ArrayList<>();
        List<Trail> shared = new ArrayList<>();
        for (List<Trail> owned : trails.values().stream()
                .collect(Collectors.groupingBy(Trail::owner))
                .values()) {
            if (owned.size() < MANY) {
                shared.addAll(owned);
            } else {
                parts.add(new Part(new PackedFenceIndex<>(owned, boxes), /* isShared= */ false));
            }
        }
        parts.add(0, new Part(new PackedFenceIndex<>(shared, boxes), /* isShared= */ true));
        return parts;
    }

    /** Returns boxes that cover a geofence for a span of time. Consecutive boxes that overlap are merged. */
    private List<Envelope> boxes(Trail trail, long from, long until) {
        List<Envelope> boxes = new ArrayList<>(2);
        for (Position position : trail.during(from, until)) {
            if (!entities.isRecent(position, from)) {
                continue;
            }
            Envelope center = new Envelope(position.lon(), position.lon(), position.lat(), position.lat());
            LastFix previous = position.previous();
            // A fix can be tested against any point since the previous position, unless the antimeridian is between.
            if (previous != null && Math.abs(previous.lon() - position.lon()) < 180) {
                center.expandToInclude(previous.lon(), previous.lat());
            }
            for (Envelope box : NearBoxes.around(center, metres)) {
                if (!boxes.isEmpty() && boxes.getLast().intersects(box)) {
                    boxes.getLast().expandToInclude(box);
                } else {
                    boxes.add(box);
                }
            }
        }
        return boxes;
    }

    /**
     * Notes that a limit was reached, which {@link #warning} then reports for the maximum age of a position.
     *
     * @param reason what is omitted and why, to follow the word "omits"
     */
    void omit(String reason) {
        omission = new Omission(reason, entities.completeUntil());
    }

    /** Returns what the author of the rule should know, to follow the collection's name; empty if there is nothing. */
    public String warning() {
        Omission last = omission;
        if (last != null && last.time + entities.maxAge() >= entities.completeUntil()) {
            return "omits " + last.reason;
        }
        return moves.get() > 0
                ? ""
                : "has no geofences yet: no entity that matches '" + pattern + "' has a recent live location";
    }
}
