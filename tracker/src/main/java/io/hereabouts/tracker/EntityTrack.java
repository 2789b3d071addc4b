package io.hereabouts.tracker;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.FixOrder;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.SilenceTimer;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.tracker.TrackerFile.SilenceRule;
import io.hereabouts.tracker.TrackerMetrics.Outcome;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.ListIterator;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The state of one entity, with the rules by which publications and timers change it. An instance is a working copy for
 * one publication or timer check: the caller changes it, and then either stores {@link #toRecord} and publishes
 * {@link #events}, or discards both. It uses no clock and no I/O. Times are epoch milliseconds. Not thread-safe.
 */
final class EntityTrack {

    /** The value that represents the due time when no timer is running. */
    static final long NEVER = Long.MAX_VALUE;

    private static final int MAX_PAYLOADS = 8;
    private static final int MAX_PAYLOAD_BYTES = 4_096;

    /**
     * The maximum age in milliseconds of a live publication when Kafka stores it. An older publication is history, such
     * as replayed data, and starts no timer.
     */
    private static final long MAX_LIVE_AGE = Duration.ofHours(1).toMillis();

    private final String entity;
    private final Rules rules;
    private final List<StatePayload> payloads = new ArrayList<>();
    private final List<CollectionTrack> tracks = new ArrayList<>();
    private final List<SilenceTimer> silenceTimers = new ArrayList<>();
    private final List<TrackerEvent> events = new ArrayList<>();
    private final GeofenceVisits visits;
    private String owner = "";
    private long lastHeard;
    private @Nullable StateFix fix;
    private boolean changed;
    private Outcome outcome = Outcome.APPLIED;

    /**
     * Creates a working copy of the stored state, and removes the geofence visits and timers that the current rules no
     * longer define.
     *
     * @param stored the stored state, or null for a new entity
     * @param now the time to use for the exit events from removed geofences
     */
    EntityTrack(String entity, @Nullable TrackedEntity stored, Rules rules, long now) {
        this.entity = entity;
        this.rules = rules;
        this.visits = new GeofenceVisits(entity, events::add);
        if (stored != null) {
            owner = stored.getOwner();
            lastHeard = stored.getLastHeard();
            fix = stored.getFix();
            payloads.addAll(stored.getPayloads());
            tracks.addAll(stored.getTracks());
            silenceTimers.addAll(stored.getSilenceTimers());
            reconcile(now);
        }
    }

    private void reconcile(long now) {
        changed |= silenceTimers.removeIf(timer -> {
            SilenceRule rule = rules.silenceRule(timer.getRule());
            return rule == null || !rule.topic().matches(timer.getTopic());
        });
        for (ListIterator<CollectionTrack> all = tracks.listIterator(); all.hasNext(); ) {
            CollectionTrack track = all.next();
            GeofenceCollection collection = rules.collections().get(track.getCollection());
            if (collection != null && collection.rule().topic().matches(track.getTopic())) {
                replace(all, track, visits.exitRemoved(track, id -> collection.member(id) == null, now));
            } else if (collection != null || rules.hasRemoved(track.getCollection())) {
                var unused = visits.exitRemoved(track, id -> true, now);
                all.remove();
                changed = true;
            }
        }
    }

    /**
     * Applies a publication about the entity: stores its payload and location, restarts the silence timers, and detects
     * geofence events.
     *
     * @throws TooComplexException if testing the location against a geofence collection takes too much work
     */
    void apply(Report report) {
        changed = true;
        lastHeard = Math.max(lastHeard, report.appendedAt());
        Fix reported = report.fix();
        long time = storePayload(report);
        if (reported != null) {
            time = Math.max(time, storeFix(reported));
        }
        boolean isHistory = report.appendedAt() - time > MAX_LIVE_AGE;
        if (isHistory && outcome != Outcome.LATE) {
            outcome = Outcome.HISTORY;
        }
        for (SilenceRule rule : rules.file().silenceRules()) {
            if (rule.topic().matches(report.topic())) {
                restartTimer(rule, report, isHistory);
            }
        }
        if (reported == null) {
            return;
        }
        long timerStart = isHistory ? GeofenceVisits.NO_TIMER : report.appendedAt();
        for (TrackerFile.CollectionRule rule : rules.file().collections()) {
            GeofenceCollection collection = rules.collections().get(rule.name());
            if (collection != null && collection.rule().topic().matches(report.topic())) {
                int index = indexOf(tracks, track -> track.getCollection().equals(rule.name()));
                CollectionTrack before = index < 0 ? null : tracks.get(index);
                put(tracks, index, visits.afterFix(collection, before, reported, report.topic(), timerStart));
            }
        }
    }

    /**
     * Applies the will of the entity's client. The payload is stored, but the will does not restart the silence timers.
     * Its location is ignored, because that location dates from when the client connected.
     */
    void applyWill(Report will) {
        changed = true;
        var unused = storePayload(will);
    }

    /**
     * Stores the payload of a publication, unless a newer payload is stored for the same topic name. Returns the time
     * that was used for this comparison.
     */
    private long storePayload(Report report) {
        int index = indexOf(payloads, payload -> payload.getTopic().equals(report.topic()));
        long last = index < 0 ? 0 : payloads.get(index).getTime();
        long time = FixOrder.timeOf(
                report.eventTime(),
                report.appendedAt(),
                !report.publication().getEdge().isEmpty(),
                last);
        if (index < 0 || time >= last) {
            if (index >= 0 || payloads.size() == MAX_PAYLOADS) {
                payloads.remove(Math.max(0, index));
            }
            ByteBuffer payload = report.publication().getPayload();
            payloads.add(
                    new StatePayload(report.topic(), time, payload.remaining() > MAX_PAYLOAD_BYTES ? null : payload));
        }
        return time;
    }

    /**
     * Stores a fix as the entity's latest location, unless a newer fix is stored. Returns the time that was used for
     * this comparison.
     */
    private long storeFix(Fix reported) {
        StateFix next = GeofenceVisits.stateAfter(fix, reported);
        if (fix == null || next.getTime() >= fix.getTime()) {
            fix = next;
        } else {
            outcome = Outcome.LATE;
        }
        return next.getTime();
    }

    /**
     * Restarts the timer of a silence rule, and emits a {@code resumed} event if the entity was silent. A publication
     * that is history (more than an hour old) only postpones a running timer: it starts no timer and causes no event.
     */
    private void restartTimer(SilenceRule rule, Report report, boolean isHistory) {
        int index = indexOf(silenceTimers, timer -> timer.getRule().equals(rule.name()));
        boolean isSilent = index >= 0 && silenceTimers.get(index).getSilent();
        if (isHistory && (index < 0 || isSilent)) {
            return;
        }
        long now = report.appendedAt();
        if (isSilent) {
            long since = silenceTimers.get(index).getLastHeard();
            events.add(TrackerEvent.ofSilence(TrackerEvent.RESUMED, entity, rule.name(), since, now, fix));
        }
        put(silenceTimers, index, new SilenceTimer(rule.name(), now, report.topic(), /* silent= */ false));
    }

    /** Emits a {@code dwell} event for each geofence visit whose dwell time has elapsed by the end of the uptime. */
    void fireDwellTimers(Uptime uptime) {
        for (ListIterator<CollectionTrack> all = tracks.listIterator(); all.hasNext(); ) {
            CollectionTrack track = all.next();
            GeofenceCollection collection = rules.collections().get(track.getCollection());
            if (collection != null) {
                replace(all, track, visits.fireDwellTimers(collection, track, uptime));
            }
        }
    }

    /**
     * Emits a {@code silent} event for each silence timer that has elapsed by the end of the uptime. The caller must
     * already have applied all publications up to that time.
     */
    void fireSilenceTimers(Uptime uptime) {
        for (ListIterator<SilenceTimer> all = silenceTimers.listIterator(); all.hasNext(); ) {
            SilenceTimer timer = all.next();
            long due = due(timer, uptime);
            if (due <= uptime.until()) {
                events.add(TrackerEvent.ofSilence(
                        TrackerEvent.SILENT, entity, timer.getRule(), timer.getLastHeard(), due, fix));
                replace(
                        all,
                        timer,
                        new SilenceTimer(timer.getRule(), timer.getLastHeard(), timer.getTopic(), /* silent= */ true));
            }
        }
    }

    private long due(SilenceTimer timer, Uptime uptime) {
        SilenceRule rule = Objects.requireNonNull(rules.silenceRule(timer.getRule()));
        return timer.getSilent() ? NEVER : uptime.due(timer.getLastHeard(), rule.afterMillis());
    }

    /**
     * Returns the time at which the next timer elapses, assuming that no outage interrupts the uptime. Returns
     * {@link #NEVER} if no timer is running.
     */
    long nextDue(Uptime uptime) {
        long next = NEVER;
        for (SilenceTimer timer : silenceTimers) {
            next = Math.min(next, due(timer, uptime));
        }
        for (CollectionTrack track : tracks) {
            GeofenceCollection collection = rules.collections().get(track.getCollection());
            if (collection != null) {
                next = Math.min(next, GeofenceVisits.nextDue(collection, track, uptime));
            }
        }
        return next;
    }

    /** Returns whether the applied publication was current, late or history, for the metrics. */
    Outcome outcome() {
        return outcome;
    }

    /** Sets whose share of the {@link EntityQuota} a new entity uses. */
    void setOwner(String owner) {
        this.owner = owner;
    }

    boolean hasChanged() {
        return changed;
    }

    /** Returns the events that the changes to this working copy have caused, in the order in which to publish them. */
    List<TrackerEvent> events() {
        return events;
    }

    /**
     * Returns the record to save in the state store.
     *
     * @param writtenAt the time at which the entity was last written to the Kafka topic {@code state}
     * @param written whether that write includes the entity's last change
     */
    TrackedEntity toRecord(long writtenAt, boolean written) {
        return new TrackedEntity(
                lastHeard, fix, payloads, tracks, silenceTimers, writtenAt, written, null, null, List.of(), owner);
    }

    /**
     * Returns the record for the Kafka topic {@code state}, which is the part of the entity's state that applications
     * read.
     */
    EntityState toLatestState() {
        List<StateGeofence> geofences = new ArrayList<>();
        for (CollectionTrack track : tracks) {
            String collection = track.getCollection();
            if (rules.definesCollection(collection)) {
                track.getVisits()
                        .forEach(visit ->
                                geofences.add(new StateGeofence(collection, visit.getGeofence(), visit.getSince())));
            }
        }
        List<String> silent = silenceTimers.stream()
                .filter(SilenceTimer::getSilent)
                .map(SilenceTimer::getRule)
                .toList();
        return new EntityState(lastHeard, fix, payloads, geofences, silent);
    }

    private <T> void replace(ListIterator<T> position, T before, T after) {
        changed |= after != before;
        position.set(after);
    }

    private static <T> int indexOf(List<T> list, Predicate<T> wanted) {
        for (int i = 0; i < list.size(); i++) {
            if (wanted.test(list.get(i))) {
                return i;
            }
        }
        return -1;
    }

    /** Replaces the element at the index, or appends the value if the index is negative. */
    private static <T> void put(List<T> list, int index, T value) {
        if (index < 0) {
            list.add(value);
        } else {
            list.set(index, value);
        }
    }
}
