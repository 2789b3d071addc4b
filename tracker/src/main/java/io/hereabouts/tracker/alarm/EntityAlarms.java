package io.hereabouts.tracker.alarm;

import io.hereabouts.model.event.FixOrder;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.OpenAlarm;
import io.hereabouts.schemas.avro.PendingAlarm;
import io.hereabouts.schemas.avro.ReplayedAlarms;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.alarm.OpenAlarms.Occasion;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.geofence.GeofenceVisits;
import io.hereabouts.tracker.geofence.ReplayedTrips;
import io.hereabouts.tracker.geofence.Trip;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.ReplayedSpans;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The alarms of one entity for all rules. This class chooses the messages that a rule tests, and the geofences for
 * which it does so, and {@link OpenAlarms} decides the events. Each rule orders the messages by their event times, and
 * keeps the replayed messages apart from the live ones, in {@link ReplayedSpans}. Only live messages start timers.
 *
 * <p>An instance is a working copy that belongs to an {@code EntityTrack}, and reads the visits from its trips. Times
 * are epoch milliseconds. Not thread-safe.
 */
public final class EntityAlarms {

    /** The reason of a {@code cleared} event if a fix has taken the entity out of the geofence. */
    private static final String LEFT = "left";

    private static final ReplayedSpans<ReplayedAlarms> SPANS = new ReplayedSpans<>(
            ReplayedAlarms::getSince,
            ReplayedAlarms::getTime,
            (span, since) -> new ReplayedAlarms(since, span.getTime(), span.getAlarms()));

    private final String entity;
    private final Map<String, Alarm> byName;
    private final CollectionRules rules;
    private final Trip live;
    private final ReplayedTrips replayed;
    private final long now;
    private final List<TrackerEvent> events;
    private final Map<String, AlarmTrack> tracks = new LinkedHashMap<>();
    private boolean changed;

    /**
     * Creates a working copy of the stored alarms, and clears those whose rule or geofence has been removed.
     *
     * @param now the time of the live events that changes of rules and geofences cause
     * @param events receives the events
     */
    public EntityAlarms(
            String entity,
            List<AlarmTrack> stored,
            Map<String, Alarm> byName,
            CollectionRules rules,
            Trip live,
            ReplayedTrips replayed,
            long now,
            List<TrackerEvent> events) {
        this.entity = entity;
        this.byName = byName;
        this.rules = rules;
        this.live = live;
        this.replayed = replayed;
        this.now = now;
        this.events = events;
        for (AlarmTrack track : stored) {
            AlarmTrack after = afterChange(track, TrackerEvent.REMOVED);
            if (byName.containsKey(track.getRule()) || !rules.areStored()) {
                tracks.put(track.getRule(), after);
            } else {
                changed = true;
            }
        }
    }

    /** Clears the alarms whose visits have just ended without a message, for the given reason. */
    public void reconcile(String reason) {
        tracks.replaceAll((rule, track) -> afterChange(track, reason));
    }

    /** Applies changes of rules and geofences to the live alarms of a track, and to those of its newest span. */
    private AlarmTrack afterChange(AlarmTrack track, String reason) {
        String rule = track.getRule();
        List<OpenAlarm> alarms = track.getAlarms();
        List<ReplayedAlarms> spans = track.getReplayed();
        if (alarms.isEmpty() && newestReplayed(track).isEmpty()) {
            return track;
        }
        OpenAlarms open = new OpenAlarms(rule, alarms, liveOccasion(Math.max(now, track.getTime())));
        closeObsolete(rule, open, live.tracks(), reason, null);
        changed |= open.hasChanged();
        if (!spans.isEmpty()) {
            ReplayedAlarms newest = spans.get(spans.size() - 1);
            ReplayedTrip trip = replayed.tripAt(newest.getTime());
            Occasion occasion = replayedOccasion(newest.getTime(), trip == null ? null : trip.getFix());
            OpenAlarms ofSpan = new OpenAlarms(rule, newest.getAlarms(), occasion);
            closeObsolete(rule, ofSpan, trip == null ? null : trip.getTracks(), reason, null);
            changed |= ofSpan.hasChanged();
            spans = new ArrayList<>(spans);
            spans.set(spans.size() - 1, new ReplayedAlarms(newest.getSince(), newest.getTime(), ofSpan.toRecords()));
        }
        return new AlarmTrack(rule, track.getTime(), open.toRecords(), spans);
    }

    /**
     * Applies a live message, after its fix has been applied to the live trip. A message that is older than the last
     * one that a rule has tested is late for that rule. A will is never late, and makes no message late, because its
     * time is not from the device's clock.
     *
     * @param isLatestFix whether the message has become the last fix of the trip
     */
    public void applyLive(MessageContent message, boolean isLatestFix) {
        Report report = message.report();
        boolean isWill = report.isWill();
        for (Alarm alarm : byName.values()) {
            AlarmTrack track = trackOf(alarm);
            boolean matches = alarm.rule().topic().matches(report.topic());
            if (!matches && track.getAlarms().isEmpty()) {
                continue;
            }
            long last = track.getTime();
            long time = FixOrder.timeOf(report.eventTime(), report.appendedAt(), /* isLive= */ true, last);
            OpenAlarms open = new OpenAlarms(track.getRule(), track.getAlarms(), liveOccasion(time));
            closeObsolete(track.getRule(), open, live.tracks(), LEFT, matches ? message : null);
            boolean isTested =
                    matches && (isWill || time >= last) && test(alarm, open, message, live.tracks(), isLatestFix);
            if (isTested || open.hasChanged()) {
                long tested = isTested && !isWill ? time : last;
                put(new AlarmTrack(track.getRule(), tested, open.toRecords(), track.getReplayed()));
            }
        }
    }

    /** Applies a replayed message, after its fix has been applied to the replayed trips. */
    public void applyReplayed(MessageContent message) {
        if (byName.isEmpty()) {
            return;
        }
        Report report = message.report();
        StateFix fix = report.fix() == null ? null : GeofenceVisits.stateAfter(null, report.fix());
        long time = fix == null
                ? FixOrder.timeOf(report.eventTime(), report.appendedAt(), /* isLive= */ false, 0)
                : fix.getTime();
        ReplayedTrip trip = replayed.tripAt(time);
        // A trip knows the visits only at its end.
        List<CollectionTrack> visited = null;
        if (trip != null && trip.getFix().getTime() <= time) {
            visited = trip.getTracks();
            fix = trip.getFix();
        }
        for (Alarm alarm : byName.values()) {
            applyReplayed(alarm, message, replayedOccasion(time, fix), visited);
        }
    }

    private void applyReplayed(
            Alarm alarm, MessageContent message, Occasion occasion, @Nullable List<CollectionTrack> visited) {
        AlarmTrack track = trackOf(alarm);
        int index = SPANS.indexAt(track.getReplayed(), occasion.time());
        ReplayedAlarms before = index < 0 ? null : track.getReplayed().get(index);
        if (before != null && occasion.time() < before.getTime()) {
            return;
        }
        OpenAlarms open = new OpenAlarms(track.getRule(), before == null ? List.of() : before.getAlarms(), occasion);
        boolean matches = alarm.rule().topic().matches(message.report().topic());
        closeObsolete(track.getRule(), open, visited, LEFT, matches ? message : null);
        boolean isTested =
                matches && test(alarm, open, message, visited == null ? List.of() : visited, /* isLatestFix= */ true);
        if (isTested || open.hasChanged()) {
            List<ReplayedAlarms> spans = new ArrayList<>(track.getReplayed());
            SPANS.add(spans, index, new ReplayedAlarms(occasion.time(), occasion.time(), open.toRecords()));
            put(new AlarmTrack(track.getRule(), track.getTime(), track.getAlarms(), spans));
        }
    }

    /**
     * Tests a message once or, if the rule has a collection, for each geofence that the entity was in at that time.
     *
     * @return whether a test has had a result
     */
    private boolean test(
            Alarm alarm, OpenAlarms open, MessageContent message, List<CollectionTrack> visited, boolean isLatestFix) {
        String name = alarm.rule().collection();
        if (name == null) {
            return open.test(alarm, message, null, Map.of(), /* mayRaise= */ true);
        }
        boolean isTested = false;
        for (CollectionVisit visit : visitsTo(name, visited)) {
            Map<String, String> geofence = rules.propertiesOf(name, visit.getGeofence());
            if (geofence != null && (isLatestFix || open.time() >= visit.getSince())) {
                boolean mayRaise =
                        live.isAt(name, visit.getGeofence(), message.report().appendedAt(), Uptime.NONE);
                isTested |= open.test(alarm, message, visit, geofence, mayRaise);
            }
        }
        return isTested;
    }

    /**
     * Closes the alarms that their rule no longer defines, and those at geofences that the entity is no longer in.
     *
     * @param visited the entity's visits; null if they are unknown
     * @param reason why a visit has ended if its geofence still exists
     * @param message the message that has ended these visits; null if there is none, or if it does not match the rule's
     *     topic filter, so that its payload is not meant for the subscribers of the alarm
     */
    private void closeObsolete(
            String name,
            OpenAlarms open,
            @Nullable List<CollectionTrack> visited,
            String reason,
            @Nullable MessageContent message) {
        List<OpenAlarm> alarms = open.toRecords();
        if (alarms.isEmpty() || !rules.areStored()) {
            return;
        }
        Alarm alarm = byName.get(name);
        String collection = alarms.get(0).getCollection();
        Set<String> inside = visited == null || collection.equals(OpenAlarms.NONE)
                ? null
                : visitsTo(collection, visited).stream()
                        .map(CollectionVisit::getGeofence)
                        .collect(Collectors.toSet());
        for (OpenAlarm each : alarms) {
            if (alarm == null || !isDefinedBy(alarm.rule(), each)) {
                open.close(each, TrackerEvent.REMOVED, null);
            } else if (inside != null && !inside.contains(each.getGeofence())) {
                boolean exists = rules.propertiesOf(collection, each.getGeofence()) != null;
                open.close(each, exists ? reason : TrackerEvent.REMOVED, exists ? message : null);
            }
        }
    }

    /** A raised alarm outlasts a change of the conditions, so that adjusting a threshold causes no flood of events. */
    private static boolean isDefinedBy(AlarmRule rule, OpenAlarm open) {
        PendingAlarm pending = open.getPending();
        return rule.topic().matches(open.getTopic())
                && open.getCollection().equals(Objects.requireNonNullElse(rule.collection(), OpenAlarms.NONE))
                && (pending == null || pending.getCondition() == rule.raise().hashCode());
    }

    private static List<CollectionVisit> visitsTo(String collection, List<CollectionTrack> visited) {
        for (CollectionTrack track : visited) {
            if (track.getCollection().equals(collection)) {
                return track.getVisits();
            }
        }
        return List.of();
    }

    /**
     * Raises each pending alarm whose timer has elapsed by the end of the uptime.
     *
     * @param eventTime the time of the message that is applied next, or {@link Uptime#NEVER}. An alarm that is due
     *     only after that time stays pending, so that a delayed message can still prevent it.
     */
    public void fireTimers(Uptime uptime, long eventTime) {
        if (nextDue(uptime) > uptime.until()) {
            return;
        }
        for (Alarm alarm : byName.values()) {
            AlarmTrack track = trackOf(alarm);
            OpenAlarms open = new OpenAlarms(track.getRule(), track.getAlarms(), liveOccasion(now));
            for (OpenAlarm each : track.getAlarms()) {
                if (due(track, each, uptime) <= uptime.until()
                        && each.getSince() + alarm.rule().forMillis() <= eventTime) {
                    open.raiseByTimer(alarm.rule(), each);
                }
            }
            if (open.hasChanged()) {
                put(new AlarmTrack(track.getRule(), track.getTime(), open.toRecords(), track.getReplayed()));
            }
        }
    }

    /** Returns when the next timer is due; {@link Uptime#NEVER} if none is running. */
    public long nextDue(Uptime uptime) {
        long next = Uptime.NEVER;
        for (AlarmTrack track : tracks.values()) {
            for (OpenAlarm open : track.getAlarms()) {
                next = Math.min(next, due(track, open, uptime));
            }
        }
        return next;
    }

    private long due(AlarmTrack track, OpenAlarm open, Uptime uptime) {
        PendingAlarm pending = open.getPending();
        Alarm alarm = byName.get(track.getRule());
        if (pending == null || alarm == null) {
            return Uptime.NEVER;
        }
        long due = uptime.due(pending.getTimerStart(), Math.max(0, alarm.rule().forMillis() - pending.getMillis()));
        boolean waits = due <= uptime.until()
                && !open.getCollection().equals(OpenAlarms.NONE)
                && !live.isAt(open.getCollection(), open.getGeofence(), due, uptime);
        return waits ? Uptime.NEVER : due;
    }

    private Occasion liveOccasion(long time) {
        return new Occasion(entity, time, live.fix(), /* isReplayed= */ false, events);
    }

    private Occasion replayedOccasion(long time, @Nullable StateFix fix) {
        return new Occasion(entity, time, fix, /* isReplayed= */ true, events);
    }

    private AlarmTrack trackOf(Alarm alarm) {
        AlarmTrack track = tracks.get(alarm.rule().name());
        return track == null ? new AlarmTrack(alarm.rule().name(), 0L, List.of(), List.of()) : track;
    }

    private void put(AlarmTrack track) {
        tracks.put(track.getRule(), track);
        changed = true;
    }

    private static List<OpenAlarm> newestReplayed(AlarmTrack track) {
        List<ReplayedAlarms> spans = track.getReplayed();
        return spans.isEmpty() ? List.of() : spans.get(spans.size() - 1).getAlarms();
    }

    /**
     * Returns the raised alarms of the current rules.
     *
     * @param isLive false to return the alarms after the newest replayed messages
     */
    public List<StateAlarm> raised(boolean isLive) {
        List<StateAlarm> raised = new ArrayList<>();
        for (AlarmTrack track : tracks.values()) {
            for (OpenAlarm open : isLive ? track.getAlarms() : newestReplayed(track)) {
                if (open.getPending() == null && byName.containsKey(track.getRule())) {
                    String geofence = open.getGeofence().equals(OpenAlarms.NONE) ? null : open.getGeofence();
                    raised.add(new StateAlarm(track.getRule(), geofence, open.getSince()));
                }
            }
        }
        return raised;
    }

    /** Returns an upper bound on the bytes that {@link #raised} spends on repeating the names of the rules. */
    public static long repeatedBytes(List<AlarmTrack> stored) {
        long bytes = 0;
        for (AlarmTrack track : stored) {
            long alarms =
                    Math.max(track.getAlarms().size(), newestReplayed(track).size());
            bytes += alarms == 0 ? 0 : alarms * Utils.utf8Length(track.getRule());
        }
        return bytes;
    }

    public boolean hasChanged() {
        return changed;
    }

    public List<AlarmTrack> toRecords() {
        return tracks.isEmpty() ? List.of() : new ArrayList<>(tracks.values());
    }
}
