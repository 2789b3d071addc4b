package io.hereabouts.tracker.geofence;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.event.EventRule;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.MessageTime;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.PackedFenceIndex;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.status.TrackerLimit;
import io.hereabouts.tracker.geofence.GeofenceCollection.Member;
import io.hereabouts.tracker.geofence.GeofenceVisits.Step;
import io.hereabouts.tracker.geofence.MovingGeofences.Part;
import io.hereabouts.tracker.geofence.Trail.Position;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Updates the visits of one entity to the {@link MovingGeofences} of one collection. It freezes the few geofences that
 * matter into a {@link GeofenceCollection}, and leaves the decisions to {@link GeofenceVisits}, so the rules are those
 * of fixed geofences. There are three differences:
 *
 * <ul>
 *   <li>A geofence that moves causes no event by itself. Only a fix of the entity begins a visit.
 *   <li>A visit whose geofence has no recent position rests, until that position is renewed or a timer ends the visit.
 *   <li>The entity and a geofence are compared at the same time, whichever of their fixes has arrived first.
 * </ul>
 *
 * <p>A fix or a timer uses the positions as of its own time. An instance serves one call. Times are epoch milliseconds.
 */
final class MovingVisits {

    /**
     * The maximum number of its own owner's geofences that one fix can be in or cross. Without a limit, the events and
     * the stored visits would grow with the square of a crowd.
     */
    static final int MAX_VISITS = 100;

    /** The same limit for the geofences of all other owners, who share it. One owner can use {@link #MAX_VISITS}. */
    private static final int MAX_FOREIGN_VISITS = 125;

    /** The {@link WorkBudget} for searching the geofences of one owner, which suffices for about 2,000 candidates. */
    private static final long SEARCH_STEPS = 60_000;

    /** The budget for searching the geofences of all owners that have few. */
    private static final long SHARED_SEARCH_STEPS = 5 * SEARCH_STEPS;

    private static final long STEPS_PER_CANDIDATE = 20;

    /** The part of its last leg by which an entity is taken back. It exceeds 1 because reporting intervals vary. */
    private static final double MAX_LEG_FRACTION = 1.25;

    /** The meters by which a geofence must have moved to count as moving, and not as standing with a noisy position. */
    private static final double MIN_MOVEMENT = 20;

    /** The owner of a geofence that has not reported since this tracker has started. */
    private static final String UNKNOWN_OWNER = "?";

    private static final String CROWDED = "events, because one fix can be in or cross only " + MAX_VISITS
            + " geofences of a user, and be tested against about 2,000; reduce 'distance'";

    /** The way of the entity from its previous fix, which can be {@link LastFix#NONE}, to its newest fix. */
    private record Leg(LastFix from, LastFix to) {

        /**
         * Returns the center with which the newest fix must be compared, so that both are of the same time. A geofence
         * with a newer position is taken back to the time of the fix. If the fix is newer, the geofence is moved along
         * with the entity, which keeps the distance that they had at the time of the geofence's position.
         *
         * @param isVisited whether the entity is inside. A standing geofence is entered at once, but it is left only if
         *     it cannot have followed.
         */
        Position align(Position center, boolean isVisited) {
            if (center.time() > to.time()) {
                return center.backAt(to.time());
            }
            double fraction = (to.time() - center.time()) / (double) (to.time() - from.time());
            boolean mayFollow = !from.equals(LastFix.NONE)
                    && fraction > 0
                    && ((isVisited && fraction <= 1)
                            || (fraction <= MAX_LEG_FRACTION && center.hasMoved(MIN_MOVEMENT)));
            return mayFollow ? center.shifted(fraction, from, to) : center;
        }
    }

    private final MovingEntities entities;
    private final MovingGeofences geofences;
    private final GeofenceVisits visits;

    /** The positions that this call uses, by entity id. */
    private final Map<String, Position> frozen = new HashMap<>();

    private final SharedBudget foreignVisits = new SharedBudget(MAX_FOREIGN_VISITS);
    private int ownVisits;

    private MovingVisits(MovingEntities entities, MovingGeofences geofences, GeofenceVisits visits) {
        this.entities = entities;
        this.geofences = geofences;
        this.visits = visits;
    }

    /** Returns the rules for a collection; null unless it has moving geofences. */
    static @Nullable MovingVisits of(MovingEntities entities, String collection, GeofenceVisits visits) {
        MovingGeofences geofences = entities.collection(collection);
        return geofences == null ? null : new MovingVisits(entities, geofences, visits);
    }

    /**
     * Returns whether the collection tests the entity's newest fix. A fix that is replayed, or is too old to be a
     * position itself, says nothing about who is near now.
     *
     * @param latest the stored form of the fix
     */
    boolean takesPart(Fix fix, String topic, long appendedAt, StateFix latest) {
        if (!fix.isLive()
                || latest.getTime() + entities.maxAge() < appendedAt
                || !geofences.rule().topic().matches(topic)) {
            return false;
        }
        boolean isKnown = entities.awaitPositions(appendedAt);
        if (!isKnown) {
            geofences.omit("events, because the positions at the time of some fixes were unknown: a backlog had more"
                    + " than " + entities.limits().positions() + " positions, or Kafka did not deliver them");
        }
        return isKnown;
    }

    /**
     * Applies a fix that {@link #takesPart}.
     *
     * @param track the previous track, or null before the first fix
     */
    Step afterFix(@Nullable CollectionTrack track, Fix fix, String topic, long appendedAt, StateFix latest) {
        List<CollectionVisit> resting = new ArrayList<>();
        Leg leg =
                new Leg(GeofenceVisits.lastFix(track == null ? null : track.getFix()), GeofenceVisits.lastFix(latest));
        CollectionTrack tested = track == null ? null : freezeVisited(track, leg, appendedAt, resting);
        Location origin = track != null && geofences.rule().detection().events().contains(Event.CROSS)
                ? GeofenceVisits.lastFix(track.getFix()).origin(fix)
                : null;
        freezeMet(fix, leg, origin, resting);
        Step after = withDistances(visits.afterFix(frozenCollection(), tested, fix, topic, appendedAt, latest));
        if (track != null) {
            // The earlier fix was outside when it was tested, even if the geofence has moved over it since.
            after.events().forEach(event -> event.payload().remove("initial"));
        }
        return plus(after, resting);
    }

    /**
     * Fires the dwell timers that are due.
     *
     * @param latest the entity's last fix, which is newer than that of the track if it has not been tested
     */
    Step fireDwellTimers(CollectionTrack track, StateFix latest, Uptime uptime) {
        List<CollectionVisit> due = new ArrayList<>();
        List<CollectionVisit> others = new ArrayList<>();
        for (CollectionVisit visit : track.getVisits()) {
            (dwellDue(track, visit, latest, uptime) <= uptime.until() ? due : others).add(visit);
        }
        if (due.isEmpty()) {
            return new Step(track, List.of());
        }
        Step after = visits.fireDwellTimers(geofences.rule(), GeofenceVisits.withVisits(track, due), uptime);
        return plus(withDistances(after), others);
    }

    /** Returns when the next dwell timer is due; {@link Uptime#NEVER} if none is running. */
    long nextDwell(CollectionTrack track, StateFix latest, Uptime uptime) {
        long next = Uptime.NEVER;
        for (CollectionVisit visit : track.getVisits()) {
            next = Math.min(next, dwellDue(track, visit, latest, uptime));
        }
        return next;
    }

    private long dwellDue(CollectionTrack track, CollectionVisit visit, StateFix latest, Uptime uptime) {
        long due = GeofenceVisits.due(geofences.rule(), track, visit, uptime);
        return due > uptime.until() || isAt(track, visit.getGeofence(), latest, due, uptime) ? due : Uptime.NEVER;
    }

    /**
     * Returns whether a geofence was around a fix at the given time, and was not stale. A visit can outlast both,
     * because it ends only with the entity's next fix, or with a timer. A timer that fires very late is decided by the
     * oldest positions that are still known, so that it is not lost.
     */
    boolean isAt(@Nullable CollectionTrack track, String geofence, StateFix fix, long time, Uptime uptime) {
        boolean isTested = track != null && track.getFix().equals(fix);
        long known = Math.max(time, entities.horizon());
        return entities.awaitPositions(known)
                && freeze(
                        geofence,
                        known,
                        position -> !position.isForgotten()
                                && time <= entities.staleAt(position, uptime)
                                && ((isTested && position.time() < fix.getTime()) || isNear(fix, position)));
    }

    private boolean isNear(StateFix fix, Position position) {
        Member geofence = new Member(geofences.rule(), "", geofences.circleAround(position));
        Location location = GeofenceVisits.locationOf(fix);
        return geofence.area().covers(location)
                || EventRule.isWithinTolerance(geofence, location, fix.getAccuracy(), WorkBudget.UNLIMITED);
    }

    /** Ends the visits to the geofences whose positions were stale or forgotten by the end of the uptime. */
    Step exitStale(CollectionTrack track, Uptime uptime, StateFix latest) {
        Set<String> ended = new HashSet<>();
        for (CollectionVisit visit : track.getVisits()) {
            if (endOf(visit.getGeofence(), uptime) <= uptime.until()) {
                ended.add(visit.getGeofence());
                var _ = freeze(visit.getGeofence(), uptime.until(), position -> !position.isForgotten());
            }
        }
        Step stale = withDistances(
                visits.exit(track, id -> ended.contains(id) && !geofences.isRemoved(id), latest, TrackerEvent.STALE));
        Step removed = visits.exitRemoved(stale.track(), ended::contains, latest);
        return new Step(removed.track(), TrackerEvent.concat(stale.events(), removed.events()));
    }

    /**
     * Returns when the first visit ends unless its geofence reports again; {@link Uptime#NEVER} without visits.
     */
    long nextStale(CollectionTrack track, Uptime uptime) {
        long next = Uptime.NEVER;
        for (CollectionVisit visit : track.getVisits()) {
            next = Math.min(next, endOf(visit.getGeofence(), uptime));
        }
        return next;
    }

    private long endOf(String geofence, Uptime uptime) {
        Trail trail = geofences.trailOf(geofence);
        return geofences.includes(geofence) ? entities.staleAt(trail == null ? null : trail.newest(), uptime) : 0;
    }

    /**
     * Freezes the geofences of the visits that have a recent position, and returns the track with only these visits.
     *
     * @param resting receives the other visits
     */
    private CollectionTrack freezeVisited(CollectionTrack track, Leg leg, long time, List<CollectionVisit> resting) {
        List<CollectionVisit> passed = new ArrayList<>();
        for (CollectionVisit visit : track.getVisits()) {
            boolean isRecent = freeze(visit.getGeofence(), time, position -> entities.isRecent(position, time));
            frozen.computeIfPresent(visit.getGeofence(), (id, position) -> leg.align(position, /* isVisited= */ true));
            (isRecent ? passed : resting).add(visit);
            Trail trail = geofences.trailOf(visit.getGeofence());
            count(trail == null ? UNKNOWN_OWNER : trail.owner());
        }
        return resting.isEmpty() ? track : GeofenceVisits.withVisits(track, passed);
    }

    /**
     * Freezes the further geofences that cover a fix, and then those that the line to the fix crosses.
     *
     * @param origin the start of that line; null if crossings are not detected
     */
    private void freezeMet(Fix fix, Leg leg, @Nullable Location origin, List<CollectionVisit> resting) {
        Set<String> skipped = new HashSet<>(Set.of(fix.thing()));
        resting.forEach(visit -> skipped.add(visit.getGeofence()));
        MovingGeofences.Index index = geofences.indexAt(fix.appendedAt());
        // A shorter delay may be only the error of a working clock.
        if (fix.appendedAt() - leg.to.time() > Math.max(MessageTime.MAX_AHEAD, index.maxDelay())) {
            visits.stateBudget().reach(TrackerLimit.DELAYED_FIX);
        }
        for (Part part : index.parts()) {
            try {
                search(part, fix, leg, origin, skipped);
            } catch (TooComplexException e) {
                geofences.omit(CROWDED);
            }
        }
    }

    /** @throws TooComplexException if the search has ended early, because it has reached a limit */
    private void search(Part part, Fix fix, Leg leg, @Nullable Location origin, Set<String> skipped) {
        long time = fix.appendedAt();
        WorkBudget budget =
                WorkBudget.UNLIMITED.limitedTo(part.isShared() ? SHARED_SEARCH_STEPS : SEARCH_STEPS, CROWDED);
        Function<Predicate<Circle>, Consumer<Trail>> freezeIf = isMet -> trail -> {
            budget.spend(STEPS_PER_CANDIDATE);
            boolean isNew = !skipped.contains(trail.entity()) && !frozen.containsKey(trail.entity());
            Position reported = isNew ? trail.at(time) : null;
            Position position = reported == null ? null : leg.align(reported, /* isVisited= */ false);
            if (position == null
                    || !entities.isRecent(position, time)
                    || !isMet.test(geofences.circleAround(position))) {
                return;
            }
            if (hasRoomFor(trail.owner())) {
                count(trail.owner());
                frozen.put(trail.entity(), position);
            } else if (part.isShared()) {
                geofences.omit(CROWDED);
            } else {
                throw new TooComplexException(CROWDED);
            }
        };
        Location location = fix.location();
        PackedFenceIndex<Trail> index = part.trails();
        Consumer<Trail> freezeIfCovering = freezeIf.apply(circle -> circle.covers(location, budget));
        index.forEachCandidate(location, freezeIfCovering);
        Location previous = leg.from.origin(fix);
        if (previous != null && previous.distance(location) > MIN_MOVEMENT) {
            // A geofence that moves along, and has not reported yet, was last seen on the entity's way.
            index.forEachCandidate(previous, location, freezeIfCovering);
        }
        if (origin != null) {
            index.forEachCandidate(
                    origin,
                    location,
                    freezeIf.apply(
                            circle -> !circle.covers(origin, budget) && circle.isCrossedBy(origin, location, budget)));
        }
    }

    private boolean hasRoomFor(String owner) {
        return owner.equals(visits.owner()) ? ownVisits < MAX_VISITS : foreignVisits.available(owner) > 0;
    }

    private void count(String owner) {
        if (owner.equals(visits.owner())) {
            ownVisits++;
        } else {
            foreignVisits.add(owner, 1);
        }
    }

    /** Freezes a geofence as of a time, if it had a position then that passes a test. */
    private boolean freeze(String id, long time, Predicate<Position> test) {
        Trail trail = geofences.trailOf(id);
        Position position = trail == null ? null : trail.at(time);
        if (position == null || !test.test(position)) {
            return false;
        }
        frozen.put(id, position);
        return true;
    }

    private GeofenceCollection frozenCollection() {
        List<Member> members = new ArrayList<>(frozen.size());
        frozen.forEach(
                (id, position) -> members.add(new Member(geofences.rule(), id, geofences.circleAround(position))));
        return new GeofenceCollection(geofences.rule(), members);
    }

    /** Adds the distance in meters between the entity and the geofence's center to the new events, if it is known. */
    private Step withDistances(Step step) {
        for (TrackerEvent event : step.events()) {
            Position center = frozen.get(event.geofence());
            if (center != null) {
                double metres =
                        center.location().distance(GeofenceVisits.locationOf(Objects.requireNonNull(event.fix())));
                event.payload().put("distance", Math.round(metres * 100) / 100.0);
            }
        }
        return step;
    }

    private static Step plus(Step step, List<CollectionVisit> resting) {
        if (resting.isEmpty()) {
            return step;
        }
        List<CollectionVisit> all = new ArrayList<>(step.track().getVisits());
        all.addAll(resting);
        return new Step(GeofenceVisits.withVisits(step.track(), all), step.events());
    }
}
