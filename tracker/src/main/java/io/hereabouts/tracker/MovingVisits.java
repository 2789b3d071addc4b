package io.hereabouts.tracker;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.event.EventRule;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.state.Position;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.GeofenceCollection.Member;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Updates the visits of one entity to the {@link MovingGeofences} of one collection. It freezes the few geofences that
 * matter into a {@link GeofenceCollection}, and leaves the decisions to {@link GeofenceVisits}, so the rules are those
 * of fixed geofences. There are two differences:
 *
 * <ul>
 *   <li>A geofence that moves causes no event by itself. Only a fix of the entity begins a visit.
 *   <li>A visit whose geofence has no recent position rests, until that position is renewed or a timer ends the visit.
 * </ul>
 *
 * <p>An instance serves one call. Times are epoch milliseconds.
 */
final class MovingVisits {

    private final MovingEntities entities;
    private final MovingGeofences geofences;
    private final GeofenceVisits visits;

    /** The positions that this call uses, by entity id. Another thread changes those of {@link #geofences}. */
    private final Map<String, Position> frozen = new HashMap<>();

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
        return fix.isLive()
                && latest.getTime() + entities.maxAge() >= appendedAt
                && geofences.rule().topic().matches(topic);
    }

    /**
     * Applies a fix that {@link #takesPart}, emits its events, and returns the new track.
     *
     * @param track the previous track, or null before the first fix
     */
    CollectionTrack afterFix(@Nullable CollectionTrack track, Fix fix, String topic, long appendedAt, StateFix latest) {
        // During a backlog, the positions can also be far ahead of the fix.
        Predicate<Position> isRecent = position -> position.time() + entities.maxAge() >= appendedAt
                && position.heardAt() - entities.maxAge() <= appendedAt;
        List<CollectionVisit> resting = new ArrayList<>();
        CollectionTrack tested = track == null ? null : freeze(track, isRecent, resting);
        int limit = MovingGeofences.MAX_VISITS - resting.size();
        Location location = fix.location();
        if (frozen.size() < limit) {
            Predicate<Position> covers =
                    position -> geofences.circleAround(position).covers(location);
            freeze(geofences.candidates(location), isRecent.and(covers), fix.thing(), resting, limit);
        }
        if (frozen.size() >= limit) {
            geofences.onCrowded(appendedAt);
        } else if (track != null && geofences.rule().detection().events().contains(Event.CROSS)) {
            Location origin = GeofenceVisits.lastFix(track.getFix()).origin(fix);
            if (origin != null) {
                freeze(geofences.candidates(origin, location), isRecent, fix.thing(), resting, limit);
            }
        }
        int firstEvent = visits.events().size();
        CollectionTrack after = visits.afterFix(frozenCollection(), tested, fix, topic, appendedAt, latest);
        addDistances(firstEvent);
        if (track != null) {
            // The earlier fix was outside when it was tested, even if the geofence has moved over it since.
            eventsFrom(firstEvent).forEach(event -> event.payload().remove("initial"));
        }
        return plus(after, resting);
    }

    /** Emits the {@code dwell} events that are due. */
    CollectionTrack fireDwellTimers(CollectionTrack track, Uptime uptime) {
        List<CollectionVisit> due = new ArrayList<>();
        List<CollectionVisit> others = new ArrayList<>();
        for (CollectionVisit visit : track.getVisits()) {
            (dwellDue(track, visit, uptime) <= uptime.until() ? due : others).add(visit);
        }
        if (due.isEmpty()) {
            return track;
        }
        int firstEvent = visits.events().size();
        CollectionTrack after = visits.fireDwellTimers(geofences.rule(), GeofenceVisits.withVisits(track, due), uptime);
        addDistances(firstEvent);
        return plus(after, others);
    }

    /** Returns when the next dwell timer is due; {@link EntityTrack#NEVER} if none is running. */
    long nextDwell(CollectionTrack track, Uptime uptime) {
        long next = EntityTrack.NEVER;
        for (CollectionVisit visit : track.getVisits()) {
            next = Math.min(next, dwellDue(track, visit, uptime));
        }
        return next;
    }

    private long dwellDue(CollectionTrack track, CollectionVisit visit, Uptime uptime) {
        long due = GeofenceVisits.due(geofences.rule(), track, visit, uptime);
        return due > uptime.until() || isAt(visit.getGeofence(), track.getFix(), due, uptime) ? due : EntityTrack.NEVER;
    }

    /**
     * Returns whether a geofence is still around a fix, and is not stale at the given time. A visit can outlast both,
     * because it ends only with the entity's next fix, or with a timer that waits for all partitions.
     */
    boolean isAt(String geofence, StateFix fix, long time, Uptime uptime) {
        return freeze(geofence, position -> time <= staleAt(position, uptime) && isNear(fix, position));
    }

    private boolean isNear(StateFix fix, Position position) {
        Member geofence = new Member(geofences.rule(), "", geofences.circleAround(position));
        Location location = GeofenceVisits.locationOf(fix);
        return geofence.area().covers(location)
                || EventRule.isWithinTolerance(geofence, location, fix.getAccuracy(), WorkBudget.UNLIMITED);
    }

    /** Ends the visits to the geofences whose positions were stale or forgotten by the end of the uptime. */
    CollectionTrack exitStale(CollectionTrack track, Uptime uptime, StateFix latest) {
        List<String> removed = new ArrayList<>();
        for (CollectionVisit visit : track.getVisits()) {
            Position position = geofences.positionOf(visit.getGeofence());
            if (endOf(visit, position, uptime) > uptime.until()) {
                continue;
            }
            if (position == null) {
                removed.add(visit.getGeofence());
            } else {
                frozen.put(visit.getGeofence(), position);
            }
        }
        int firstEvent = visits.events().size();
        CollectionTrack after = visits.exit(track, frozen::containsKey, latest, TrackerEvent.STALE);
        addDistances(firstEvent);
        return visits.exitRemoved(after, removed::contains, latest);
    }

    /**
     * Returns when the first visit ends unless its geofence reports again; {@link EntityTrack#NEVER} without visits.
     */
    long nextStale(CollectionTrack track, Uptime uptime) {
        long next = EntityTrack.NEVER;
        for (CollectionVisit visit : track.getVisits()) {
            next = Math.min(next, endOf(visit, geofences.positionOf(visit.getGeofence()), uptime));
        }
        return next;
    }

    private long endOf(CollectionVisit visit, @Nullable Position position, Uptime uptime) {
        // Another tracker may have begun the visit, with a position that this tracker has not read yet.
        return position == null ? visit.getSince() : staleAt(position, uptime);
    }

    private long staleAt(Position position, Uptime uptime) {
        return uptime.due(position.heardAt(), Math.max(0, position.time() + entities.maxAge() - position.heardAt()));
    }

    /**
     * Freezes the geofences of the visits whose positions pass a test, and returns the track with only these visits.
     *
     * @param resting receives the other visits
     */
    private CollectionTrack freeze(CollectionTrack track, Predicate<Position> test, List<CollectionVisit> resting) {
        List<CollectionVisit> passed = new ArrayList<>();
        for (CollectionVisit visit : track.getVisits()) {
            (freeze(visit.getGeofence(), test) ? passed : resting).add(visit);
        }
        return resting.isEmpty() ? track : GeofenceVisits.withVisits(track, passed);
    }

    /** Freezes the candidates whose positions pass a test, until {@code limit} geofences are frozen. */
    private void freeze(
            List<String> candidates, Predicate<Position> test, String self, List<CollectionVisit> resting, int limit) {
        for (String id : candidates) {
            if (frozen.size() >= limit) {
                return;
            }
            if (!id.equals(self)
                    && !frozen.containsKey(id)
                    && resting.stream().noneMatch(visit -> visit.getGeofence().equals(id))) {
                var unused = freeze(id, test);
            }
        }
    }

    private boolean freeze(String id, Predicate<Position> test) {
        Position position = geofences.positionOf(id);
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

    /** Adds the distance in meters between the entity and the geofence's center to the new events. */
    private void addDistances(int firstEvent) {
        for (TrackerEvent event : eventsFrom(firstEvent)) {
            Position center = Objects.requireNonNull(
                    frozen.get(event.payload().path("geofence").asText()));
            double metres = center.location().distance(GeofenceVisits.locationOf(Objects.requireNonNull(event.fix())));
            event.payload().put("distance", Math.round(metres * 100) / 100.0);
        }
    }

    private List<TrackerEvent> eventsFrom(int index) {
        return visits.events().subList(index, visits.events().size());
    }

    private static CollectionTrack plus(CollectionTrack track, List<CollectionVisit> resting) {
        if (resting.isEmpty()) {
            return track;
        }
        List<CollectionVisit> all = new ArrayList<>(track.getVisits());
        all.addAll(resting);
        return GeofenceVisits.withVisits(track, all);
    }
}
