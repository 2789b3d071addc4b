package io.hereabouts.tracker.geofence;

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
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.tracker.geofence.GeofenceCollection.Member;
import io.hereabouts.tracker.message.EventKind;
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
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Updates the visits of one entity to the geofences of a collection, and returns their events. A visit lasts from enter
 * to exit. The {@link EventRule} decides which events a fix causes, and this class adds the dwell timer and the changes
 * of geofences.
 *
 * <p>A visit needs two fixes inside the geofence: the last fix on the collection's topic filter, and the entity's
 * latest fix on any topic name. Usually these are the same fix. A fix on another topic name therefore ends a visit, but
 * does not reveal a visit to any other geofence.
 *
 * <p>A {@link CollectionTrack} holds the entity's visits for one collection. The methods do not modify it, but return a
 * {@link Step} with a new track, or with the same track if nothing has changed. Times are epoch milliseconds.
 */
public record GeofenceVisits(String entity, String owner, boolean isReplayed, long now, StateBudget stateBudget) {

    /** A track after a fix, a timer or a change, and the events on the way there. */
    record Step(CollectionTrack track, List<TrackerEvent> events) {}

    /** The start time that means that no dwell timer is running, as in a replayed trip. */
    private static final long NO_TIMER = 0;

    private static final Comparator<EventRule.Occurrence<Member>> EXITS_FIRST =
            Comparator.<EventRule.Occurrence<Member>, Event>comparing(EventRule.Occurrence::event)
                    .thenComparing(occurrence -> occurrence.fence().id());

    /**
     * Returns the rules for the live fixes of an entity.
     *
     * @param now the time of the events that changes of geofences cause
     */
    public static GeofenceVisits live(String entity, String owner, long now, StateBudget stateBudget) {
        return new GeofenceVisits(entity, owner, /* isReplayed= */ false, now, stateBudget);
    }

    /**
     * Returns the rules for the replayed fixes of an entity. These fixes start no timer, and all of their events have
     * the time of a fix and are marked as replayed.
     */
    public static GeofenceVisits replayed(String entity, String owner, StateBudget stateBudget) {
        return new GeofenceVisits(entity, owner, /* isReplayed= */ true, /* now= */ Long.MIN_VALUE, stateBudget);
    }

    /** Returns the same rules for a trial that counts for no stored state. */
    GeofenceVisits forTrial() {
        return new GeofenceVisits(entity, owner, isReplayed, now, new StateBudget(null));
    }

    Fix fixAt(StateFix stored, long appendedAt) {
        return Report.fixOf(entity, stored, !isReplayed, appendedAt);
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
     * Applies a fix to the entity's visits in one collection.
     *
     * @param track the previous track, or null before the first fix. All of its visits must be to current members of
     *     the collection.
     * @param appendedAt the time at which Kafka stored the fix
     * @param latest the entity's latest fix on any topic name, which may be the given fix
     */
    Step afterFix(
            GeofenceCollection collection,
            @Nullable CollectionTrack track,
            Fix fix,
            String topic,
            long appendedAt,
            StateFix latest) {
        StateFix previous = track == null ? null : track.getFix();
        LastFix last = lastFix(previous);
        if (track != null && last.isNewerThan(fix)) {
            return new Step(track, List.of());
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
        List<TrackerEvent> events = new ArrayList<>();
        for (EventRule.Occurrence<Member> occurrence : result.events()) {
            Member member = occurrence.fence();
            CollectionVisit visit = stored(new Visit<>(member, 0), entered, next);
            events.add(eventAt(occurrence.event(), collection, visit, next.getTime(), next));
            if (occurrence.event() == Event.ENTER && !isOutside(previous, member)) {
                events.getLast().payload().put("initial", true);
            }
        }
        List<CollectionVisit> after = new ArrayList<>(result.visits().size());
        result.visits().forEach(visit -> after.add(stored(visit, entered, next)));
        // A parked device may repeat its last fix. That adds no time to its visits, so the dwell timer must keep
        // running instead of being restarted.
        long running = track != null && last.advance(fix).equals(last) ? track.getTimerStart() : NO_TIMER;
        long timerStart = running == NO_TIMER && !isReplayed ? appendedAt : running;
        return new Step(
                new CollectionTrack(name, next, topic, timerStart, detects(collection, Event.EXIT), after), events);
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

    /** Applies the entity's latest fix, which does not match the collection's topic filter. */
    Step afterFixOnOtherTopic(GeofenceCollection collection, CollectionTrack track, StateFix latest) {
        return testAgain(collection, track, latest, latest.getTime());
    }

    /**
     * Tests the last fixes against the current geofences of a collection, with an event for each geofence that has
     * moved away from the entity, or has appeared around it.
     *
     * @param latest the entity's latest fix on any topic name
     * @throws TooComplexException if the tests take too much work
     */
    Step afterChange(GeofenceCollection collection, CollectionTrack track, StateFix latest) {
        Step step = testAgain(collection, track, latest, timeOfChange(latest));
        for (TrackerEvent event : step.events) {
            if (event.kind() == EventKind.ENTER) {
                event.payload().put("initial", true);
            }
            event.payload().put(TrackerEvent.REASON, TrackerEvent.CHANGED);
        }
        return step;
    }

    private Step testAgain(GeofenceCollection collection, CollectionTrack track, StateFix latest, long time) {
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
            return new Step(track, List.of());
        }
        List<TrackerEvent> events = new ArrayList<>();
        List<CollectionVisit> after = new ArrayList<>();
        before.forEach((member, visit) -> {
            if (inside.remove(member)) {
                after.add(visit);
            } else {
                events.add(eventAt(Event.EXIT, collection, visit, time, latest));
            }
        });
        for (Member member :
                inside.stream().sorted(Comparator.comparing(Member::id)).toList()) {
            CollectionVisit visit = new CollectionVisit(member.id(), time, 0L, member.properties());
            after.add(visit);
            events.add(eventAt(Event.ENTER, collection, visit, time, latest));
        }
        return new Step(withVisits(track, after), events);
    }

    /**
     * Ends the visits to removed geofences.
     *
     * @param isRemoved tests the entity id of a geofence
     * @param latest the entity's latest fix on any topic name
     */
    Step exitRemoved(CollectionTrack track, Predicate<String> isRemoved, StateFix latest) {
        return exit(track, isRemoved, latest, TrackerEvent.REMOVED);
    }

    /** Like {@link #exitRemoved}, but the events have the given reason. */
    Step exit(CollectionTrack track, Predicate<String> isRemoved, StateFix latest, String reason) {
        List<CollectionVisit> remaining = new ArrayList<>(track.getVisits().size());
        List<TrackerEvent> events = new ArrayList<>();
        for (CollectionVisit visit : track.getVisits()) {
            if (isRemoved.test(visit.getGeofence())) {
                events.add(eventAt(Event.EXIT, track.getDetectsExit(), track, visit, timeOfChange(latest)));
                events.getLast().payload().put(TrackerEvent.REASON, reason);
            } else {
                remaining.add(visit);
            }
        }
        return new Step(events.isEmpty() ? track : withVisits(track, remaining), events);
    }

    /** Returns the records that end the visits of a track only in the history, at the time of the latest fix. */
    List<TrackerEvent> exitsInHistory(CollectionTrack track, StateFix latest, boolean isOpen) {
        List<TrackerEvent> exits = track.getVisits().stream()
                .map(visit -> eventAt(Event.EXIT, /* isDetected= */ false, track, visit, latest.getTime()))
                .toList();
        if (isOpen) {
            exits.forEach(exit -> exit.payload().put(TrackerEvent.REASON, ReplayPeriod.OPEN_VISIT));
        }
        return exits;
    }

    private long timeOfChange(StateFix latest) {
        return Math.max(now, latest.getTime());
    }

    /**
     * Causes a {@code dwell} event for each visit whose dwell time has elapsed by the end of the uptime, although no new
     * fix has arrived. The new track marks these visits as reported.
     */
    Step fireDwellTimers(CollectionRule rule, CollectionTrack track, Uptime uptime) {
        if (nextDue(rule, track, uptime) > uptime.until()) {
            return new Step(track, List.of());
        }
        List<TrackerEvent> events = new ArrayList<>();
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
            events.add(eventAt(Event.DWELL, /* isDetected= */ true, track, visit, time));
            after.add(new CollectionVisit(visit.getGeofence(), visit.getSince(), Visit.DWELT, visit.getProperties()));
        }
        return new Step(withVisits(track, after), events);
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

    TrackerEvent eventAt(Event event, GeofenceCollection collection, CollectionVisit visit, long time, StateFix fix) {
        return eventAt(event, detects(collection, event), collection.rule().name(), visit, time, fix);
    }

    private TrackerEvent eventAt(
            Event event, boolean isDetected, CollectionTrack track, CollectionVisit visit, long time) {
        return eventAt(event, isDetected, track.getCollection(), visit, time, track.getFix());
    }

    /**
     * Creates an event. It is never dated before the start of its visit, although its fix may have been measured before
     * the geofence was created.
     *
     * @param isDetected false if the collection does not detect the event, so that only the history gets it
     */
    private TrackerEvent eventAt(
            Event event, boolean isDetected, String collection, CollectionVisit visit, long time, StateFix fix) {
        TrackerEvent created =
                TrackerEvent.atGeofence(event, entity, collection, visit, Math.max(time, visit.getSince()), fix);
        if (isReplayed) {
            created.payload().put(TrackerEvent.REPLAYED, true);
        }
        return isDetected ? created : created.onlyForHistory();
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
