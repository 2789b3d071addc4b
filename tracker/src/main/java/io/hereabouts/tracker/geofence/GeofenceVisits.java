package io.hereabouts.tracker.geofence;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.event.EventRule;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.Visit;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.geofence.GeofenceCollection.Member;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Updates the visits of one entity to the geofences of a collection, and emits their events. A visit lasts from enter
 * to exit. The {@link EventRule} decides which events a fix causes, and this class adds the dwell timer and the changes
 * of geofences.
 *
 * <p>A visit needs two fixes inside the geofence: the last fix on the collection's topic filter, and the entity's
 * latest fix on any topic name. Usually these are the same fix. A fix on another topic name therefore ends a visit, but
 * does not reveal a visit to any other geofence.
 *
 * <p>A {@link CollectionTrack} holds the entity's visits for one collection. The methods do not modify it, but return a
 * new track, or the same track if nothing has changed. Times are epoch milliseconds.
 */
public final class GeofenceVisits {

    /** The start time that means that no dwell timer is running, as in a replayed trip. */
    private static final long NO_TIMER = 0;

    private static final Comparator<EventRule.Occurrence<Member>> EXITS_FIRST =
            Comparator.<EventRule.Occurrence<Member>, Event>comparing(EventRule.Occurrence::event)
                    .thenComparing(occurrence -> occurrence.fence().id());

    private final String entity;
    private final String owner;
    private final boolean isReplayed;
    private final long now;
    private final List<TrackerEvent> events;
    private final StateBudget stateBudget;

    private GeofenceVisits(
            String entity,
            String owner,
            boolean isReplayed,
            long now,
            List<TrackerEvent> events,
            StateBudget stateBudget) {
        this.entity = entity;
        this.owner = owner;
        this.isReplayed = isReplayed;
        this.now = now;
        this.events = events;
        this.stateBudget = stateBudget;
    }

    /**
     * Returns the rules for the live fixes of an entity.
     *
     * @param now the time of the events that changes of geofences cause
     * @param events receives the events
     */
    public static GeofenceVisits live(
            String entity, String owner, long now, List<TrackerEvent> events, StateBudget stateBudget) {
        return new GeofenceVisits(entity, owner, /* isReplayed= */ false, now, events, stateBudget);
    }

    /**
     * Returns the rules for the replayed fixes of an entity. These fixes start no timer, and all of their events have
     * the time of a fix and are marked as replayed.
     */
    public static GeofenceVisits replayed(
            String entity, String owner, List<TrackerEvent> events, StateBudget stateBudget) {
        return new GeofenceVisits(
                entity, owner, /* isReplayed= */ true, /* now= */ Long.MIN_VALUE, events, stateBudget);
    }

    /** Returns the same rules with an empty list of events, for a trial that counts for no stored state. */
    GeofenceVisits withOwnEvents() {
        return new GeofenceVisits(entity, owner, isReplayed, now, new ArrayList<>(), new StateBudget(null));
    }

    Fix fixAt(StateFix stored, long appendedAt) {
        return Report.fixOf(entity, stored, !isReplayed, appendedAt);
    }

    StateBudget stateBudget() {
        return stateBudget;
    }

    String owner() {
        return owner;
    }

    boolean isReplayed() {
        return isReplayed;
    }

    public List<TrackerEvent> events() {
        return events;
    }

    /**
     * Converts a fix to its stored form. The stored time is the fix's own time or, if the device's clock is wrong, the
     * time of its arrival; see {@link LastFix#advance}.
     */
    public static StateFix stateAfter(@Nullable StateFix last, Fix fix) {
        LastFix next = lastFix(last).advance(fix);
        return new StateFix(next.lon(), next.lat(), (float) fix.accuracy(), next.time());
    }

    public static LastFix lastFix(@Nullable StateFix fix) {
        return fix == null ? LastFix.NONE : new LastFix(fix.getLon(), fix.getLat(), fix.getTime());
    }

    /**
     * Applies a fix to the entity's visits in one collection, emits the resulting events, and returns the new track.
     *
     * @param track the previous track, or null before the first fix. All of its visits must be to current members of
     *     the collection.
     * @param appendedAt the time at which Kafka stored the fix
     * @param latest the entity's latest fix on any topic name, which may be the given fix
     */
    CollectionTrack afterFix(
            GeofenceCollection collection,
            @Nullable CollectionTrack track,
            Fix fix,
            String topic,
            long appendedAt,
            StateFix latest) {
        StateFix previous = track == null ? null : track.getFix();
        LastFix last = lastFix(previous);
        if (track != null && last.isNewerThan(fix)) {
            return track;
        }
        Map<String, Long> entered = new HashMap<>();
        List<Visit<Member>> visits = new ArrayList<>();
        for (CollectionVisit visit : track == null ? List.<CollectionVisit>of() : track.getVisits()) {
            entered.put(visit.getGeofence(), visit.getSince());
            visits.add(new Visit<>(memberOf(collection, visit), millisAt(last, visit, last.millisUntil(fix))));
        }
        StateFix next = stateAfter(previous, fix);
        List<Member> candidates = collection.candidates(last.origin(fix), fix.location());
        if (!isSamePlace(next, latest)) {
            WorkBudget budget = WorkBudget.forOneLocation();
            candidates.removeIf(member -> member.area().covers(fix.location(), budget)
                    && !member.area().covers(locationOf(latest), budget));
        }
        EventRule.Result<Member> result = EventRule.apply(last, visits, fix, candidates);
        String name = collection.rule().name();
        result.events().sort(EXITS_FIRST);
        for (EventRule.Occurrence<Member> occurrence : result.events()) {
            Member member = occurrence.fence();
            CollectionVisit visit = stored(new Visit<>(member, 0), entered, next);
            ObjectNode payload = emit(
                    occurrence.event(), detects(collection, occurrence.event()), name, visit, next.getTime(), next);
            if (occurrence.event() == Event.ENTER && !isOutside(previous, member)) {
                payload.put("initial", true);
            }
        }
        List<CollectionVisit> after = new ArrayList<>(result.visits().size());
        result.visits().forEach(visit -> after.add(stored(visit, entered, next)));
        // A parked device may repeat its last fix. That adds no time to its visits, so the dwell timer must keep
        // running instead of being restarted.
        long running = track != null && last.advance(fix).equals(last) ? track.getTimerStart() : NO_TIMER;
        long timerStart = running == NO_TIMER && !isReplayed ? appendedAt : running;
        return new CollectionTrack(name, next, topic, timerStart, detects(collection, Event.EXIT), after);
    }

    /**
     * Returns how long a visit had lasted at the last fix. The result is negative if a change of the geofence has begun
     * the visit after that fix, so that the time before the change does not count toward the dwell event.
     *
     * @param elapsed the milliseconds from the last fix to the next one
     */
    private static long millisAt(LastFix last, CollectionVisit visit, long elapsed) {
        long millis = -Math.min(visit.getSince() - last.time(), elapsed);
        return visit.getMillis() == 0 && millis < Visit.DWELT ? millis : visit.getMillis();
    }

    /**
     * Converts a visit to its stored form. A new visit begins at the time of the fix.
     *
     * @param entered the start time of each visit that was already in progress, keyed by geofence id
     */
    private static CollectionVisit stored(Visit<Member> visit, Map<String, Long> entered, StateFix fix) {
        Member member = visit.fence();
        long millis = visit.millis() < Visit.DWELT ? 0 : visit.millis();
        return new CollectionVisit(
                member.id(), entered.getOrDefault(member.id(), fix.getTime()), millis, member.properties());
    }

    /**
     * Returns whether there is a fix and it lies outside a geofence. The fix before an enter event is not always
     * outside, because the geofence may have been added or moved after that fix.
     */
    private static boolean isOutside(@Nullable StateFix fix, Member member) {
        return fix != null && !member.area().covers(locationOf(fix));
    }

    /**
     * Returns a track whose fix is the entity's latest fix. The given track has another fix, or is null, only if the
     * collection's topic filter did not match when the latest fix arrived.
     */
    CollectionTrack withFix(
            GeofenceCollection collection, @Nullable CollectionTrack track, StateFix latest, String topic) {
        if (track != null && isSamePlace(track.getFix(), latest)) {
            return track;
        }
        return new CollectionTrack(
                collection.rule().name(),
                latest,
                topic,
                isReplayed ? NO_TIMER : now,
                detects(collection, Event.EXIT),
                track == null ? List.of() : track.getVisits());
    }

    /** Applies the entity's latest fix, which does not match the collection's topic filter, and emits its events. */
    CollectionTrack afterFixOnOtherTopic(GeofenceCollection collection, CollectionTrack track, StateFix latest) {
        return testAgain(collection, track, latest, latest.getTime(), (event, payload) -> {});
    }

    /**
     * Tests the last fixes against the current geofences of a collection, and emits an event for each geofence that has
     * moved away from the entity, or has appeared around it.
     *
     * @param latest the entity's latest fix on any topic name
     * @throws TooComplexException if the tests take too much work. No event was emitted then.
     */
    CollectionTrack afterChange(GeofenceCollection collection, CollectionTrack track, StateFix latest) {
        return testAgain(collection, track, latest, timeOfChange(latest), (event, payload) -> {
            if (event == Event.ENTER) {
                payload.put("initial", true);
            }
            payload.put(TrackerEvent.REASON, TrackerEvent.CHANGED);
        });
    }

    private CollectionTrack testAgain(
            GeofenceCollection collection,
            CollectionTrack track,
            StateFix latest,
            long time,
            BiConsumer<Event, ObjectNode> annotate) {
        Map<Member, CollectionVisit> before = new LinkedHashMap<>();
        track.getVisits().forEach(visit -> before.put(memberOf(collection, visit), visit));
        Set<Member> inside = new HashSet<>(before.keySet());
        inside.addAll(collection.candidates(null, locationOf(track.getFix())));
        WorkBudget budget = WorkBudget.forOneLocation();
        for (StateFix fix : isSamePlace(track.getFix(), latest) ? List.of(latest) : List.of(track.getFix(), latest)) {
            Location location = locationOf(fix);
            inside.removeIf(member -> !member.area().covers(location, budget)
                    && !(before.containsKey(member)
                            && EventRule.isWithinTolerance(member, location, fix.getAccuracy(), budget)));
        }
        if (inside.equals(before.keySet())) {
            return track;
        }
        BiConsumer<Event, CollectionVisit> report = (event, visit) -> annotate.accept(
                event, emit(event, detects(collection, event), track.getCollection(), visit, time, latest));
        List<CollectionVisit> after = new ArrayList<>();
        before.forEach((member, visit) -> {
            if (inside.remove(member)) {
                after.add(visit);
            } else {
                report.accept(Event.EXIT, visit);
            }
        });
        for (Member member :
                inside.stream().sorted(Comparator.comparing(Member::id)).toList()) {
            CollectionVisit visit = new CollectionVisit(member.id(), time, 0L, member.properties());
            after.add(visit);
            report.accept(Event.ENTER, visit);
        }
        return withVisits(track, after);
    }

    /**
     * Ends the visits to removed geofences, and emits an exit event for each.
     *
     * @param isRemoved tests the entity id of a geofence
     * @param latest the entity's latest fix on any topic name
     */
    CollectionTrack exitRemoved(CollectionTrack track, Predicate<String> isRemoved, StateFix latest) {
        return exit(track, isRemoved, latest, TrackerEvent.REMOVED);
    }

    /** Like {@link #exitRemoved}, but the events have the given reason. */
    CollectionTrack exit(CollectionTrack track, Predicate<String> isRemoved, StateFix latest, String reason) {
        List<CollectionVisit> remaining = new ArrayList<>();
        for (CollectionVisit visit : track.getVisits()) {
            if (!isRemoved.test(visit.getGeofence())) {
                remaining.add(visit);
            } else {
                emit(
                                Event.EXIT,
                                track.getDetectsExit(),
                                track.getCollection(),
                                visit,
                                timeOfChange(latest),
                                track.getFix())
                        .put(TrackerEvent.REASON, reason);
            }
        }
        return remaining.size() == track.getVisits().size() ? track : withVisits(track, remaining);
    }

    /** Emits an enter or an exit that a fix would have caused, if the hysteresis had not hidden it. */
    void report(Event event, GeofenceCollection collection, CollectionVisit visit, StateFix fix) {
        var _ = emit(event, detects(collection, event), collection.rule().name(), visit, fix.getTime(), fix);
    }

    /** Ends the visits of a track only in the history, at the time of the entity's latest fix. */
    public void exitInHistory(CollectionTrack track, StateFix latest) {
        for (CollectionVisit visit : track.getVisits()) {
            var _ = emit(
                    Event.EXIT,
                    /* isDetected= */ false,
                    track.getCollection(),
                    visit,
                    latest.getTime(),
                    track.getFix());
        }
    }

    private long timeOfChange(StateFix latest) {
        return Math.max(now, latest.getTime());
    }

    /**
     * Emits a {@code dwell} event for each visit whose dwell time has elapsed by the end of the uptime, although no new
     * fix has arrived. Returns the track in which these visits are marked as reported.
     */
    CollectionTrack fireDwellTimers(CollectionRule rule, CollectionTrack track, Uptime uptime) {
        if (nextDue(rule, track, uptime) > uptime.until()) {
            return track;
        }
        List<CollectionVisit> after = new ArrayList<>();
        for (CollectionVisit visit : track.getVisits()) {
            long due = due(rule, track, visit, uptime);
            if (due > uptime.until()) {
                after.add(visit);
                continue;
            }
            // The event time is extrapolated from the device's own clock, so that it is consistent with the times of
            // the enter and exit events. An outage delays the event, but does not change its time.
            long time = Math.max(track.getFix().getTime(), visit.getSince()) + remainingDwell(rule, visit);
            var _ = emit(Event.DWELL, /* isDetected= */ true, track.getCollection(), visit, time, track.getFix());
            after.add(new CollectionVisit(visit.getGeofence(), visit.getSince(), Visit.DWELT, visit.getProperties()));
        }
        return withVisits(track, after);
    }

    /** Returns when the next dwell timer of a track is due; {@link Uptime#NEVER} if none is running. */
    static long nextDue(CollectionRule rule, CollectionTrack track, Uptime uptime) {
        long next = Uptime.NEVER;
        for (CollectionVisit visit : track.getVisits()) {
            next = Math.min(next, due(rule, track, visit, uptime));
        }
        return next;
    }

    /** Returns when the dwell timer of a visit is due; {@link Uptime#NEVER} if it is not running. */
    static long due(CollectionRule rule, CollectionTrack track, CollectionVisit visit, Uptime uptime) {
        if (track.getTimerStart() == NO_TIMER
                || visit.getMillis() == Visit.DWELT
                || !rule.detection().events().contains(Event.DWELL)) {
            return Uptime.NEVER;
        }
        // A visit begins after the last fix if its geofence was created or moved then.
        long start = visit.getSince() > track.getFix().getTime() ? visit.getSince() : track.getTimerStart();
        return uptime.due(start, remainingDwell(rule, visit));
    }

    private static long remainingDwell(CollectionRule rule, CollectionVisit visit) {
        return Math.max(0, rule.detection().dwellMillis() - visit.getMillis());
    }

    /**
     * Emits an event, and returns its payload so that the caller can add members. An event is never dated before the
     * start of its visit, although its fix may have been measured before the geofence was created.
     *
     * @param isDetected false if the collection does not detect the event, so that only the history gets it
     */
    private ObjectNode emit(
            Event event, boolean isDetected, String collection, CollectionVisit visit, long time, StateFix fix) {
        TrackerEvent emitted =
                TrackerEvent.atGeofence(event, entity, collection, visit, Math.max(time, visit.getSince()), fix);
        if (isReplayed) {
            emitted.payload().put(TrackerEvent.REPLAYED, true);
        }
        events.add(isDetected ? emitted : emitted.onlyForHistory());
        return emitted.payload();
    }

    private static boolean detects(GeofenceCollection collection, Event event) {
        return collection.rule().detection().events().contains(event);
    }

    private static Member memberOf(GeofenceCollection collection, CollectionVisit visit) {
        return Objects.requireNonNull(collection.member(visit.getGeofence()));
    }

    static Location locationOf(StateFix fix) {
        return new Location(fix.getLon(), fix.getLat());
    }

    private static boolean isSamePlace(StateFix one, StateFix other) {
        return one.getLon() == other.getLon() && one.getLat() == other.getLat();
    }

    static CollectionTrack withVisits(CollectionTrack track, List<CollectionVisit> visits) {
        return new CollectionTrack(
                track.getCollection(),
                track.getFix(),
                track.getTopic(),
                track.getTimerStart(),
                track.getDetectsExit(),
                visits);
    }
}
