package io.hereabouts.tracker.geofence;

import static io.hereabouts.tracker.message.TrackerEvent.ofEach;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.Visit;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.geofence.GeofenceVisits.Step;
import io.hereabouts.tracker.message.EventKind;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.message.StateBudget.Part;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One sequence of fixes of an entity, with its last fix and its visits to the geofences of all collections. An entity
 * has one trip for its live fixes, and separate {@link ReplayedTrips}, so that a replay never moves a live vehicle.
 * Within a trip, the enter and exit events at a geofence alternate.
 *
 * <p>An instance is a working copy that belongs to an {@code EntityTrack}. Times are epoch milliseconds. Not
 * thread-safe.
 */
public final class Trip {

    private static final Logger LOG = LoggerFactory.getLogger(Trip.class);

    /** The order of the events of each fix, so that an entity leaves one place before it enters another. */
    private static final Comparator<TrackerEvent> EXITS_FIRST = Comparator.<TrackerEvent>comparingLong(
                    event -> Objects.requireNonNull(event.fix()).getTime())
            .thenComparing(TrackerEvent::kind);

    /** The events of a fix, and whether it has become the last fix of the trip, which a late fix does not. */
    public record Move(boolean isLatest, List<TrackerEvent> events) {}

    private final CollectionRules rules;
    private final GeofenceVisits visits;
    private final List<CollectionTrack> tracks;
    private @Nullable StateFix fix;
    private @Nullable String fixTopic;
    private boolean changed;

    /**
     * Creates a working copy of a stored trip. Call {@link #exitRemoved} before any other step.
     *
     * @param fix the last fix; null if there is none yet
     * @param fixTopic the topic name of that fix; null if it is unknown
     */
    public Trip(
            CollectionRules rules,
            GeofenceVisits visits,
            @Nullable StateFix fix,
            @Nullable String fixTopic,
            List<CollectionTrack> tracks) {
        this.rules = rules;
        this.visits = visits;
        this.fix = fix;
        this.fixTopic = fixTopic;
        this.tracks = new ArrayList<>(tracks);
    }

    /** Ends the visits that the current rules no longer define. */
    public List<TrackerEvent> exitRemoved() {
        return fix == null ? List.of() : ofEach(List.copyOf(tracks), this::exitRemoved);
    }

    private List<TrackerEvent> exitRemoved(CollectionTrack track) {
        GeofenceCollection collection = rules.collections().get(track.getCollection());
        if (collection != null && collection.rule().topic().matches(track.getTopic())) {
            return put(visits.exitRemoved(track, id -> collection.member(id) == null, Objects.requireNonNull(fix)));
        }
        boolean hasEnded = collection != null || rules.hasRemoved(track.getCollection()) || hasLeftMoving(track);
        return hasEnded ? remove(track) : List.of();
    }

    private List<TrackerEvent> remove(CollectionTrack track) {
        tracks.remove(track);
        changed = true;
        return visits.exitRemoved(track, id -> true, Objects.requireNonNull(fix))
                .events();
    }

    /** Ends all visits at the present time, and leaves the entity without a fix. */
    public List<TrackerEvent> removeFix() {
        List<TrackerEvent> exits = fix == null ? List.of() : ofEach(List.copyOf(tracks), this::remove);
        tracks.clear();
        fix = null;
        fixTopic = null;
        changed = true;
        return exits;
    }

    /**
     * Ends the visits of the collections that have followed the entity only on a topic name that has ended.
     *
     * @param remaining the entity's other topic names
     */
    public List<TrackerEvent> endTopic(String topic, List<String> remaining) {
        if (fix == null) {
            return List.of();
        }
        // Otherwise the next reconciliation would begin these visits again.
        fixTopic = topic.equals(fixTopic) ? null : fixTopic;
        changed = true;
        return ofEach(List.copyOf(tracks), track -> {
            CollectionRule rule = rules.collectionRule(track.getCollection());
            boolean hasEnded = rule != null
                    && rule.topic().matches(topic)
                    && remaining.stream().noneMatch(rule.topic()::matches);
            return hasEnded ? remove(track) : List.of();
        });
    }

    /** Returns whether a track belongs to a collection with moving geofences that no longer follows this trip. */
    private boolean hasLeftMoving(CollectionTrack track) {
        MovingGeofences moving = rules.moving().collection(track.getCollection());
        return moving != null && (visits.isReplayed() || !moving.rule().topic().matches(track.getTopic()));
    }

    private @Nullable MovingVisits movingVisits(String collection) {
        return MovingVisits.of(rules.moving(), collection, visits);
    }

    /**
     * Applies a fix. A collection whose topic filter does not match only checks that the entity has not left its
     * geofences.
     *
     * @throws TooComplexException if testing the location against a geofence collection takes too much work, or if
     *     the new visits exceed the {@link StateBudget}
     */
    public Move apply(Fix reported, String topic) {
        StateFix latest = GeofenceVisits.stateAfter(fix, reported);
        boolean isLate = isLate(latest);
        if (!isLate) {
            fix = latest;
            fixTopic = topic;
        }
        StateFix last = Objects.requireNonNull(fix);
        changed = true;
        List<TrackerEvent> events = ofEach(
                rules.document().collections(),
                rule -> isPending(rule) ? List.of() : test(rule, reported, topic, last, isLate));
        return new Move(!isLate, exitsFirst(events));
    }

    /** Returns a task that gives this trip its present fix and visits again, after {@link #apply} has thrown. */
    public Runnable savepoint() {
        StateFix savedFix = fix;
        String savedTopic = fixTopic;
        List<CollectionTrack> savedTracks = List.copyOf(tracks);
        return () -> {
            fix = savedFix;
            fixTopic = savedTopic;
            tracks.clear();
            tracks.addAll(savedTracks);
        };
    }

    /** Returns the last fix that the trip will have after a message with this fix or none, and changes nothing. */
    public @Nullable StateFix fixAfter(@Nullable Fix reported) {
        StateFix next = reported == null ? null : GeofenceVisits.stateAfter(fix, reported);
        return next == null || isLate(next) ? fix : next;
    }

    private boolean isPending(CollectionRule rule) {
        return rules.pending().contains(rule.name()) && trackOf(rule.name()) == null;
    }

    private boolean isLate(StateFix next) {
        return fix != null && next.getTime() < fix.getTime();
    }

    private List<TrackerEvent> test(CollectionRule rule, Fix reported, String topic, StateFix latest, boolean isLate) {
        CollectionTrack track = trackOf(rule.name());
        MovingVisits moving = movingVisits(rule.name());
        if (moving != null && !isLate && moving.takesPart(reported, topic, reported.appendedAt(), latest)) {
            return grow(moving.afterFix(track, reported, topic, reported.appendedAt(), latest));
        }
        GeofenceCollection collection = rules.collections().get(rule.name());
        if (collection != null && collection.rule().topic().matches(topic)) {
            return grow(visits.afterFix(collection, track, reported, topic, reported.appendedAt(), latest));
        }
        return collection == null || track == null || isLate
                ? List.of()
                : put(visits.afterFixOnOtherTopic(collection, track, latest));
    }

    /** Returns whether a collection has tested a fix of this trip that is not older than the given time. */
    boolean hasReached(String collection, long time) {
        CollectionTrack track = trackOf(collection);
        return track != null && track.getFix().getTime() >= time;
    }

    /**
     * Corrects the start of an open visit after a late event, as the history does. No visit begins or ends.
     *
     * @param until the time of the next fix after the event
     */
    void correct(TrackerEvent late, long until) {
        CollectionTrack track = Objects.requireNonNull(trackOf(late.collection()));
        List<CollectionVisit> corrected = new ArrayList<>(track.getVisits());
        corrected.replaceAll(
                visit -> visit.getGeofence().equals(late.geofence()) ? corrected(visit, late, until) : visit);
        put(GeofenceVisits.withVisits(track, corrected));
    }

    private static CollectionVisit corrected(CollectionVisit visit, TrackerEvent late, long until) {
        boolean includesEvent = visit.getSince() <= late.time();
        CollectionVisit.Builder copy = CollectionVisit.newBuilder(visit);
        if (late.kind() == EventKind.ENTER && visit.getSince() == until) {
            copy.setSince(late.time());
        } else if (late.kind() == EventKind.EXIT && includesEvent) {
            copy.setSince(until).setMillis(0);
        } else if (late.kind() == EventKind.DWELL && includesEvent) {
            copy.setMillis(Visit.DWELT);
        }
        return copy.build();
    }

    /**
     * Tests the last fix against the current geofences, and returns the events that their changes cause. A collection
     * for which that takes too much work or memory keeps its visits.
     */
    public List<TrackerEvent> reconcile() {
        return exitsFirst(ofEach(rules.document().collections(), rule -> {
            GeofenceCollection collection = rules.collections().get(rule.name());
            try {
                return fix == null || collection == null || isPending(rule) ? List.of() : reconcile(collection, fix);
            } catch (TooComplexException e) {
                LOG.debug("Cannot test a last fix against collection {}: {}", rule.name(), e.getMessage());
                return List.of();
            }
        }));
    }

    private List<TrackerEvent> reconcile(GeofenceCollection collection, StateFix last) {
        CollectionTrack stored = trackOf(collection.rule().name());
        CollectionTrack track = stored;
        if (fixTopic != null && collection.rule().topic().matches(fixTopic)) {
            track = visits.withFix(collection, stored, last, fixTopic);
        }
        Step after = track == null ? null : visits.afterChange(collection, track, last);
        // A new track without visits is not stored, so that a new collection does not rewrite every entity.
        return after == null || (stored == null && after.track().getVisits().isEmpty()) ? List.of() : grow(after);
    }

    private static List<TrackerEvent> exitsFirst(List<TrackerEvent> events) {
        return events.size() < 2 ? events : events.stream().sorted(EXITS_FIRST).toList();
    }

    /** Returns a {@code dwell} event for each visit whose dwell time has elapsed by the end of the uptime. */
    public List<TrackerEvent> fireDwellTimers(Uptime uptime) {
        return ofEach(List.copyOf(tracks), track -> {
            GeofenceCollection collection = rules.collections().get(track.getCollection());
            MovingVisits moving = movingVisits(track.getCollection());
            if (collection != null) {
                return put(visits.fireDwellTimers(collection.rule(), track, uptime));
            }
            return moving == null || fix == null ? List.of() : put(moving.fireDwellTimers(track, fix, uptime));
        });
    }

    /**
     * Returns whether the entity is known to be at the geofence of one of its visits at the given time. That is not
     * known before a collection has been resolved, nor if a moving geofence has left or is stale.
     */
    public boolean isAt(String collection, String geofence, long time, Uptime uptime) {
        MovingVisits moving = movingVisits(collection);
        return moving == null
                ? rules.collections().containsKey(collection)
                : fix != null && moving.isAt(trackOf(collection), geofence, fix, time, uptime);
    }

    /** Ends the visits to moving geofences whose positions were stale by the end of the uptime. */
    public List<TrackerEvent> exitStale(Uptime uptime) {
        return ofEach(List.copyOf(tracks), track -> {
            MovingVisits moving = movingVisits(track.getCollection());
            return moving == null || fix == null ? List.of() : put(moving.exitStale(track, uptime, fix));
        });
    }

    /** Returns when {@link #exitStale} may next end a visit; {@link Uptime#NEVER} if there is no such visit. */
    public long nextStale(Uptime uptime) {
        long next = Uptime.NEVER;
        for (CollectionTrack track : tracks) {
            MovingVisits moving = movingVisits(track.getCollection());
            if (moving != null) {
                next = Math.min(next, moving.nextStale(track, uptime));
            }
        }
        return next;
    }

    /** Returns when the next dwell timer is due; {@link Uptime#NEVER} if none is running. */
    public long nextDue(Uptime uptime) {
        long next = Uptime.NEVER;
        for (CollectionTrack track : tracks) {
            GeofenceCollection collection = rules.collections().get(track.getCollection());
            MovingVisits moving = movingVisits(track.getCollection());
            if (collection != null) {
                next = Math.min(next, GeofenceVisits.nextDue(collection.rule(), track, uptime));
            } else if (moving != null && fix != null) {
                next = Math.min(next, moving.nextDwell(track, fix, uptime));
            }
        }
        return next;
    }

    private @Nullable CollectionTrack trackOf(String collection) {
        for (CollectionTrack track : tracks) {
            if (track.getCollection().equals(collection)) {
                return track;
            }
        }
        return null;
    }

    /** Stores a track that can have new visits. Throws {@link TooComplexException} if they do not fit. */
    private List<TrackerEvent> grow(Step step) {
        CollectionTrack track = step.track();
        CollectionTrack before = trackOf(track.getCollection());
        if (before == null || !hasSameTexts(before, track)) {
            long bytes = StateBudget.bytesOfTrack(track) - StateBudget.bytesOfTrack(before);
            if (!visits.stateBudget().grow(Part.PLACES, bytes)) {
                throw new TooComplexException(StateBudget.EXCEEDED);
            }
        }
        return put(step);
    }

    /** Returns whether two tracks differ at most in their numbers, as they do after most fixes. */
    private static boolean hasSameTexts(CollectionTrack first, CollectionTrack second) {
        int size = first.getVisits().size();
        boolean isSame = size == second.getVisits().size() && first.getTopic().equals(second.getTopic());
        for (int index = 0; isSame && index < size; index++) {
            CollectionVisit visit = first.getVisits().get(index);
            CollectionVisit other = second.getVisits().get(index);
            isSame = visit.getGeofence().equals(other.getGeofence())
                    && visit.getProperties().equals(other.getProperties());
        }
        return isSame;
    }

    private List<TrackerEvent> put(Step step) {
        put(step.track());
        return step.events();
    }

    private void put(CollectionTrack track) {
        for (int index = 0; index < tracks.size(); index++) {
            if (tracks.get(index).getCollection().equals(track.getCollection())) {
                CollectionTrack before = tracks.set(index, track);
                changed = changed || !before.equals(track);
                return;
            }
        }
        tracks.add(track);
        changed = true;
    }

    public boolean hasChanged() {
        return changed;
    }

    public @Nullable StateFix fix() {
        return fix;
    }

    public @Nullable String fixTopic() {
        return fixTopic;
    }

    public List<CollectionTrack> tracks() {
        return tracks;
    }
}
