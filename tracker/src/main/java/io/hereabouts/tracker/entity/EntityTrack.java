package io.hereabouts.tracker.entity;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.FixOrder;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.SilenceTimer;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.geofence.GeofenceVisits;
import io.hereabouts.tracker.geofence.ReplayedTrips;
import io.hereabouts.tracker.geofence.Trip;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.silence.SilenceTimers;
import io.hereabouts.tracker.time.Uptime;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The state of one entity, with the rules by which publications and timers change it. An instance is a working copy for
 * one publication or timer check: the caller changes it, and then either stores {@link #toRecord} and publishes
 * {@link #events}, or discards both. It uses no clock and no I/O, but can wait for the positions of
 * moving geofences. Times are epoch milliseconds. Not thread-safe.
 */
public final class EntityTrack {

    /** The value of {@code lastHeard} for a member of a silence rule that has never published. */
    public static final long NOT_HEARD = 0;

    private static final Comparator<StatePayload> BY_TIME = Comparator.comparingLong(StatePayload::getTime);

    private final String entity;
    private final CollectionRules rules;
    private final List<StatePayload> payloads = new ArrayList<>();
    private final List<TrackerEvent> events = new ArrayList<>();
    private final Trip live;
    private final ReplayedTrips replayed;
    private final SilenceTimers silence;
    private final EntityAlarms alarms;
    private String owner = "";
    private long lastHeard;
    private boolean changed;
    private Outcome outcome = Outcome.APPLIED;

    /**
     * Creates a working copy of the stored state, and removes the geofence visits, timers and alarms that the current
     * rules no longer define.
     *
     * @param stored the stored state, or null for a new entity
     * @param now the time to use for the events that changes of geofences cause
     */
    public EntityTrack(String entity, @Nullable TrackedEntity stored, ResolvedRules resolved, long now) {
        this.entity = entity;
        this.rules = resolved.geofences();
        GeofenceVisits visits = GeofenceVisits.live(entity, now, events);
        this.live = stored == null
                ? new Trip(rules, visits, null, null, List.of())
                : new Trip(rules, visits, stored.getFix(), fixTopicOf(stored), stored.getTracks());
        this.replayed = new ReplayedTrips(
                rules, GeofenceVisits.replayed(entity, events), stored == null ? List.of() : stored.getReplayedTrips());
        this.silence =
                new SilenceTimers(entity, stored, rules.document(), resolved.members(), now, this::onSilenceEvent);
        List<AlarmTrack> alarmTracks = stored == null ? List.of() : stored.getAlarmTracks();
        this.alarms = new EntityAlarms(entity, alarmTracks, resolved.alarms(), rules, live, replayed, now, events);
        if (stored != null) {
            owner = stored.getOwner();
            lastHeard = stored.getLastHeard();
            payloads.addAll(stored.getPayloads());
        }
    }

    /** Returns the topic name of the last live fix. For a record of version 2.0.0, it is found by the fix's time. */
    private static @Nullable String fixTopicOf(TrackedEntity stored) {
        if (stored.getFixTopic() != null || stored.getFix() == null) {
            return stored.getFixTopic();
        }
        return stored.getPayloads().stream()
                .filter(payload -> payload.getTime() == stored.getFix().getTime())
                .map(StatePayload::getTopic)
                .findFirst()
                .orElse(null);
    }

    /**
     * Applies a publication about the entity, and detects the events that its location and its payload cause. A live
     * publication is a sign of life, whatever its event time. A replayed publication affects no timer, and replaces no
     * live data.
     *
     * @throws TooComplexException if testing the location against a geofence collection takes too much work
     */
    public void apply(Report report) {
        changed = true;
        boolean isFirst = !isHeard();
        MessageContent content = new MessageContent(report);
        int firstEvent = events.size();
        if (report.isLive() || !silence.isEntityLive()) {
            lastHeard = Math.max(lastHeard, report.appendedAt());
            storePayload(report);
        }
        Fix fix = report.fix();
        if (report.isLive()) {
            boolean isLate = fix != null && !live.apply(fix, report.topic(), report.appendedAt());
            outcome = isLate ? Outcome.LATE : Outcome.APPLIED;
            // The event "resumed" has the new location, but precedes the events that this location causes.
            int geofenceEvents = events.size() - firstEvent;
            silence.onLivePublication(report.topic(), report.appendedAt());
            Collections.rotate(events.subList(firstEvent, events.size()), -geofenceEvents);
        } else {
            boolean isLate = fix != null && !replayed.apply(fix, report.topic(), report.appendedAt());
            outcome = isLate ? Outcome.LATE : Outcome.REPLAYED;
        }
        if (isFirst) {
            silence.reconcile();
        }
        addPayloadFields(firstEvent, content);
        if (report.isForAlarms() && report.isLive()) {
            alarms.applyLive(content, fix != null && outcome != Outcome.LATE);
        } else if (report.isForAlarms()) {
            alarms.applyReplayed(content);
        }
        if (content.hasSkippedTests()) {
            outcome = Outcome.DEAD_LETTER;
        }
    }

    /**
     * Copies the fields that each collection names from a message into the events that its fix has caused. A message
     * outside the collection's topic filter can cause an exit, but its payload is not meant for the subscribers.
     */
    private void addPayloadFields(int firstEvent, MessageContent content) {
        for (int index = firstEvent; index < events.size(); index++) {
            TrackerEvent event = events.get(index);
            CollectionRule rule =
                    rules.collectionRule(event.payload().path("collection").asText());
            if (rule != null
                    && event.isPublished()
                    && rule.topic().matches(content.report().topic())
                    && !event.payload().has(TrackerEvent.REASON)) {
                content.addFieldsTo(event, rule.payload());
            }
        }
    }

    /**
     * Applies the will of the entity's client. The payload is stored, and alarms test it, but the will does not restart
     * the silence timers. Its location is ignored, because that location dates from when the client connected.
     */
    public void applyWill(Report will) {
        changed = true;
        storePayload(will);
        alarms.applyWill(new MessageContent(will));
    }

    /**
     * Stores the payload of a publication, unless a newer payload is stored for the same topic name. The payloads stay
     * ordered by time, and the oldest is evicted if there are too many.
     */
    private void storePayload(Report report) {
        long last = 0;
        for (StatePayload stored : payloads) {
            last = stored.getTopic().equals(report.topic()) ? stored.getTime() : last;
        }
        // A replayed payload that is dated ahead would make the entity's first live payloads late.
        long time = report.isLive()
                ? FixOrder.timeOf(report.eventTime(), report.appendedAt(), /* isLive= */ true, last)
                : Math.min(report.eventTime(), report.appendedAt());
        if (last != 0 && time < last) {
            return;
        }
        ByteBuffer payload = report.publication().getPayload();
        payloads.removeIf(stored -> stored.getTopic().equals(report.topic()));
        payloads.add(new StatePayload(
                report.topic(), time, payload.remaining() > MessageContent.MAX_STORED_PAYLOAD_BYTES ? null : payload));
        payloads.sort(BY_TIME);
        if (payloads.size() > MessageContent.MAX_STORED_PAYLOADS) {
            payloads.remove(0);
        }
    }

    private void onSilenceEvent(String name, SilenceTimer timer, long time) {
        TrackerEvent event = TrackerEvent.ofRule(name, entity, timer.getRule(), timer.getLastHeard(), time, live.fix());
        if (!SilenceTimers.isHeard(timer)) {
            event.payload().put("neverHeard", true);
        }
        events.add(event);
    }

    /** Tests the fix that the latest state shows against the current geofences, and emits the resulting events. */
    public void reconcileVisits() {
        if (live.fix() != null) {
            live.reconcile();
        } else {
            replayed.reconcileNewest();
        }
        alarms.reconcile(TrackerEvent.CHANGED);
    }

    public boolean isAlarmDue(Uptime uptime) {
        return alarms.nextDue(uptime) <= uptime.until();
    }

    /** Raises the pending alarms that are due; see {@link EntityAlarms#fireTimers}. */
    public void fireAlarmTimers(Uptime uptime, long eventTime) {
        alarms.fireTimers(uptime, eventTime);
    }

    /** Ends the visits to moving geofences whose positions are known to have become stale, or to be forgotten. */
    public void exitStale(Uptime uptime) {
        live.exitStale(uptime.before(rules.moving().completeUntil()));
        alarms.reconcile(TrackerEvent.STALE);
    }

    public boolean isDwellDue(Uptime uptime) {
        return live.nextDue(uptime) <= uptime.until();
    }

    /** Emits a {@code dwell} event for each geofence visit whose dwell time has elapsed by the end of the uptime. */
    public void fireDwellTimers(Uptime uptime) {
        live.fireDwellTimers(uptime);
    }

    /**
     * Applies new and changed silence rules, and emits a {@code silent} event for each timer that has elapsed by the
     * end of the uptime. The caller must already have applied all publications up to that time.
     */
    public void fireSilenceTimers(Uptime uptime) {
        silence.reconcile();
        silence.fire(uptime);
    }

    /**
     * Returns the time at which the next timer elapses, assuming that no further outage interrupts the uptime. Returns
     * {@link Uptime#NEVER} if no timer is running.
     */
    public long nextDue(Uptime uptime) {
        return Math.min(
                Math.min(live.nextDue(uptime), live.nextStale(uptime)),
                Math.min(silence.nextDue(uptime), alarms.nextDue(uptime)));
    }

    private boolean isHeard() {
        return lastHeard != NOT_HEARD;
    }

    /** Returns whether the latest state has anything to say about the entity: that it has published, or is silent. */
    public boolean isWorthListing() {
        return isHeard() || !silence.silentRules().isEmpty();
    }

    /** Returns whether a silence rule watches the entity as one of its {@code entities}. */
    public boolean isWatchedMember() {
        return silence.isWatchedMember();
    }

    /** Returns whether the applied publication was current, late or replayed, or too large for some alarms. */
    public Outcome outcome() {
        return outcome;
    }

    /** Sets whose share of the {@link EntityQuota} a new entity uses. */
    public void setOwner(String owner) {
        this.owner = owner;
    }

    public boolean hasChanged() {
        return changed || live.hasChanged() || replayed.hasChanged() || silence.hasChanged() || alarms.hasChanged();
    }

    /** Returns the events that the changes to this working copy have caused, in the order in which to publish them. */
    public List<TrackerEvent> events() {
        return events;
    }

    /**
     * Returns the record to save in the state store.
     *
     * @param writtenAt the time at which the entity was last written to the Kafka topic {@code state}
     * @param written whether that write includes the entity's last change
     */
    public TrackedEntity toRecord(long writtenAt, boolean written) {
        return new TrackedEntity(
                lastHeard,
                owner,
                live.fix(),
                payloads,
                live.tracks(),
                silence.timers(),
                writtenAt,
                written,
                live.fixTopic(),
                silence.liveTopics(),
                replayed.toRecords(),
                alarms.toRecords());
    }

    /** Returns the tracks whose visits {@link #toLatestState} lists for a record. */
    static List<CollectionTrack> shownTracks(TrackedEntity stored) {
        List<ReplayedTrip> trips = stored.getReplayedTrips();
        return stored.getFix() != null || trips.isEmpty()
                ? stored.getTracks()
                : trips.get(trips.size() - 1).getTracks();
    }

    /**
     * Returns the record for the Kafka topic {@code state}, which is the part of the entity's state that applications
     * read. Until the entity's first live fix, the record shows the end of the newest replayed trip.
     */
    public EntityState toLatestState() {
        ReplayedTrip shown = live.fix() == null ? replayed.newest() : null;
        List<StateGeofence> geofences = new ArrayList<>();
        for (CollectionTrack track : shown == null ? live.tracks() : shown.getTracks()) {
            String collection = track.getCollection();
            if (rules.definesCollection(collection)) {
                track.getVisits()
                        .forEach(visit ->
                                geofences.add(new StateGeofence(collection, visit.getGeofence(), visit.getSince())));
            }
        }
        return new EntityState(
                lastHeard,
                shown == null ? live.fix() : shown.getFix(),
                shown != null,
                payloads,
                geofences,
                silence.silentRules(),
                alarms.raised(silence.isEntityLive()));
    }
}
