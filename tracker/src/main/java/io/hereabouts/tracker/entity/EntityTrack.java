package io.hereabouts.tracker.entity;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.Reading;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.tracker.aggregate.Contributions;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.alarm.Whereabouts;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.geofence.GeofenceVisits;
import io.hereabouts.tracker.geofence.LateFixes;
import io.hereabouts.tracker.geofence.ReplayedTrips;
import io.hereabouts.tracker.geofence.Trip;
import io.hereabouts.tracker.message.LateBuffer;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.silence.SilenceTimers;
import io.hereabouts.tracker.time.Uptime;
import io.hereabouts.tracker.world.WorldEntities;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of one entity, with the rules by which publications and timers change it. An instance is a working copy for
 * one publication or timer check: the caller changes it, and then either stores {@link #toRecord} and publishes
 * {@link #events}, or discards both. It uses no clock, but can wait for the positions of moving geofences, and for the
 * world model. Times are epoch milliseconds. Not thread-safe.
 */
public final class EntityTrack {

    /** The value of {@code lastHeard} for a member of a silence rule that has never published. */
    public static final long NOT_HEARD = 0;

    /** The number of events after which the remaining late messages wait for the next working copy. */
    private static final int MAX_LATE_EVENTS = 10_000;

    private final String owner;
    private final CollectionRules rules;
    private final WorldEntities world;
    private final List<TrackerEvent> events = new ArrayList<>();
    private final Trip live;
    private final LateFixes late;
    private final ReplayedTrips replayed;
    private final SilenceTimers silence;
    private final Whereabouts where;
    private final EntityAlarms alarms;
    private final LateBuffer buffer;
    private final Contributions contributions;

    /** The values of live messages, and the results of aggregates. */
    private Values values = Values.NONE;

    private Values replayedValues = Values.NONE;
    private boolean areContributionsCurrent;
    private long lastHeard;
    private boolean changed;

    /**
     * Creates a working copy of the stored state, and removes the geofence visits, timers and alarms that the current
     * rules no longer define.
     *
     * @param owner the sender of the entity's first publication, against whose shares the entity counts
     * @param stored the stored state, or null for a new entity
     * @param now the time to use for the events that changes of geofences cause
     */
    public EntityTrack(String entity, String owner, @Nullable TrackedEntity stored, ResolvedRules resolved, long now) {
        this.owner = owner;
        this.rules = resolved.geofences();
        this.world = resolved.world();
        GeofenceVisits visits = GeofenceVisits.live(entity, owner, now, events);
        this.live = stored == null
                ? new Trip(rules, visits, null, null, List.of())
                : new Trip(rules, visits, stored.getFix(), fixTopicOf(stored), stored.getTracks());
        this.late = new LateFixes(rules, visits, live, stored == null ? List.of() : stored.getTripGaps());
        this.replayed = new ReplayedTrips(
                rules,
                GeofenceVisits.replayed(entity, owner, events),
                stored == null ? List.of() : stored.getReplayedTrips());
        this.silence = new SilenceTimers(entity, stored, rules.document(), resolved.members(), now, live::fix, events);
        List<AlarmTrack> alarmTracks = stored == null ? List.of() : stored.getAlarmTracks();
        this.where = new Whereabouts(entity, rules, world, live, late, replayed);
        this.alarms = new EntityAlarms(alarmTracks, resolved.alarms(), where, now, events);
        this.buffer = new LateBuffer(entity, stored == null ? List.of() : stored.getLateMessages());
        this.contributions = new Contributions(
                entity,
                stored == null ? List.of() : stored.getContributions(),
                resolved.aggregates(),
                new AsMember(/* isReplayed= */ false),
                new AsMember(/* isReplayed= */ true));
        if (stored != null) {
            lastHeard = stored.getLastHeard();
            loadValues(stored);
        }
    }

    private void loadValues(TrackedEntity stored) {
        values = new Values(stored.getPayloads());
        if (stored.getReplayedPayloads() != null) {
            replayedValues = new Values(stored.getReplayedPayloads());
        } else if (!silence.hasOwnLiveMessages()) {
            // Version 4.0.0 kept replayed values in the place of live ones, without their time of arrival.
            for (StatePayload old :
                    values.onTopics(topic -> !TrackerTopics.isAggregate(topic)).payloads()) {
                ByteBuffer payload = Objects.requireNonNullElse(old.getPayload(), ByteBuffer.allocate(0));
                replayedValues =
                        replayedValues.replacedBy(old.getTopic(), payload, new Measured(old.getTime(), lastHeard));
            }
            values = values.onTopics(TrackerTopics::isAggregate);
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
     * Applies a publication about the entity. This method lists, in order, what the tracker does with a message. A
     * replayed publication starts no timer, and replaces no live data.
     *
     * @return whether the publication was current, late or replayed, or too large for some alarms
     * @throws TooComplexException if testing the location against a geofence collection takes too much work
     */
    public Outcome apply(Report report, Uptime uptime) {
        changed = true;
        MessageContent content = contentOf(report);
        boolean isFirst = !isHeard();

        // 1. The timers that were due before the message fire first, so that dwell precedes exit during a backlog.
        fireTimersBefore(report, uptime);

        // 2. A will ends here. It is no sign of life, and its location dates from when the client connected.
        if (report.isWill()) {
            storeValues(report);
            var unused = alarms.applyLive(content, /* isLatestFix= */ false);
            return Outcome.APPLIED;
        }

        // 3. A duplicate ends here. It is a sign of life, because a parked device may repeat its last reading.
        if (isDuplicate(report)) {
            lastHeard = Math.max(lastHeard, report.appendedAt());
            restartSilenceTimers(report, events.size());
            return Outcome.DUPLICATE;
        }

        // 4. The payload changes the values. A place counts as live only while its result does.
        if (report.isResult()) {
            silence.forget(report.topic());
        }
        if (report.clearsResult()) {
            values = values.onTopics(topic -> !topic.equals(report.topic()));
            alarms.removeTopics(report.topic()::equals);
            return Outcome.APPLIED;
        }
        if (report.isLive() || report.isResult() || !silence.hasOwnLiveMessages()) {
            lastHeard = Math.max(lastHeard, report.appendedAt());
        }
        storeValues(report);
        // 5. The location begins and ends visits to geofences.
        int firstEvent = events.size();
        Fix fix = report.fix();
        boolean isLatestFix = fix != null
                && (report.isLive() ? late.apply(fix, report.topic()) : replayed.apply(fix, report.topic()));
        addPayloadFields(firstEvent, content);

        // 6. A live message restarts the silence timers, whatever its event time.
        if (report.isLive()) {
            restartSilenceTimers(report, firstEvent);
        }
        if (isFirst) {
            silence.reconcile();
        }

        // 7. The alarms test the payload. They come last, because an alarm can depend on a visit.
        boolean isLateForAlarms = report.isForAlarms() && report.isLive() && alarms.applyLive(content, isLatestFix);
        if (report.isForAlarms() && !report.isLive()) {
            alarms.applyReplayed(content);
        }
        // 8. A late message waits for the rest of its device's buffer.
        if (report.isLive()) {
            holdIfLate(report, isLatestFix ? null : fix, isLateForAlarms);
        }
        if (content.hasSkippedTests()) {
            return Outcome.DEAD_LETTER;
        }
        if (fix != null && !isLatestFix) {
            return Outcome.LATE;
        }
        return report.isLive() ? Outcome.APPLIED : Outcome.REPLAYED;
    }

    private MessageContent contentOf(Report report) {
        return new MessageContent(report, () -> world.propertiesOf(report.entity()));
    }

    private void holdIfLate(Report report, @Nullable Fix lateFix, boolean isLateForAlarms) {
        StateFix fix = lateFix == null ? null : GeofenceVisits.stateAfter(null, lateFix);
        if ((fix != null && late.reserveGap(fix.getTime(), report.appendedAt())) || isLateForAlarms) {
            if (late.hasCrowdedGaps() || alarms.hasCrowdedGaps()) {
                applyLateMessages();
            }
            boolean copiesFields = rules.document().collections().stream()
                    .anyMatch(rule -> !rule.payload().isEmpty());
            buffer.add(report, fix, isLateForAlarms, copiesFields);
            if (buffer.isFull()) {
                applyLateMessages();
            }
        }
    }

    /** Tests the waiting late messages in their gaps, oldest first. */
    private void applyLateMessages() {
        changed = true;
        buffer.drain(report -> {
            MessageContent content = contentOf(report);
            int firstEvent = events.size();
            if (report.fix() != null) {
                late.applyLate(report.fix(), report.topic());
                addPayloadFields(Math.min(firstEvent, events.size()), content);
            }
            alarms.applyLate(content);
            return events.size() < MAX_LATE_EVENTS;
        });
        late.endLateBatch();
        alarms.endLateBatch();
    }

    /**
     * Applies the late messages and settles their gaps, if the device has ended its upload by the end of the uptime.
     */
    private void endUpload(Uptime uptime) {
        if (buffer.nextDue(uptime) <= uptime.until()) {
            applyLateMessages();
        }
        if (buffer.isEmpty()) {
            late.settleGaps(uptime);
            alarms.settleGaps(uptime);
        }
    }

    /** Applies the late messages and settles their gaps, without waiting for the end of the upload. */
    public void endUploadEarly() {
        endUpload(new Uptime(List.of(), Uptime.NEVER - 1));
    }

    private long endOfUpload(Uptime uptime) {
        return buffer.isEmpty()
                ? Math.min(late.nextSettling(uptime), alarms.nextSettling(uptime))
                : buffer.nextDue(uptime);
    }

    /** Returns whether a live publication is the same {@link Reading} as the last one on its topic name. */
    private boolean isDuplicate(Report report) {
        Reading reading = report.reading();
        Fix fix = report.fix();
        if (!reading.isLive() || !reading.hasDeviceTime()) {
            return false;
        }
        ByteBuffer payload = report.publication().getPayload();
        // A message that no rule has seen yet is applied again.
        return values.endsWith(report.topic(), payload, reading.time())
                && (fix == null
                        ? alarms.hasTestedAt(report.topic(), reading.time())
                        : GeofenceVisits.stateAfter(null, fix).equals(live.fix()));
    }

    private void fireTimersBefore(Report report, Uptime uptime) {
        Uptime before = uptime.before(report.appendedAt());
        // Whether an alarm is raised must not depend on whether a heartbeat came between its time and this publication.
        Uptime proven = uptime.provenAt(report.appendedAt());
        if (endOfUpload(proven) <= proven.until()) {
            endUpload(proven);
        }
        if (live.nextDue(before) <= before.until()) {
            reconcileVisits();
            live.fireDwellTimers(before);
        }
        if (alarms.nextDue(proven) <= proven.until()) {
            reconcileVisits();
            alarms.fireTimers(proven, report.reading().time());
        }
    }

    private void restartSilenceTimers(Report report, int firstEvent) {
        // The event "resumed" has the new location, but precedes the events that this location causes.
        int geofenceEvents = events.size() - firstEvent;
        silence.onLivePublication(report.topic(), report.appendedAt());
        Collections.rotate(events.subList(firstEvent, events.size()), -geofenceEvents);
    }

    /**
     * Copies the fields that each collection names from a message into the events that its fix has caused. A message
     * outside the collection's topic filter can cause an exit, but its payload is not meant for the subscribers.
     */
    private void addPayloadFields(int firstEvent, MessageContent content) {
        for (int index = firstEvent; index < events.size(); index++) {
            TrackerEvent event = events.get(index);
            CollectionRule rule = rules.collectionRule(event.collection());
            if (rule != null
                    && isAt(event, content.report().fix())
                    && event.isPublished()
                    && rule.topic().matches(content.report().topic())
                    && !event.payload().has(TrackerEvent.REASON)) {
                content.addFieldsTo(event, rule.payload());
            }
        }
    }

    /** Returns whether an event has the location of a fix. A fix can also release the events of an earlier fix. */
    private static boolean isAt(TrackerEvent event, @Nullable Fix fix) {
        StateFix at = event.fix();
        return fix != null && at != null && fix.location().equals(new Location(at.getLon(), at.getLat()));
    }

    private void storeValues(Report report) {
        if (report.isLive() || report.isResult()) {
            values = valuesAfter(values, report);
        } else {
            replayedValues = valuesAfter(replayedValues, report);
        }
    }

    private static Values valuesAfter(Values before, Report report) {
        ByteBuffer payload = report.publication().getPayload();
        if (report.isResult()) {
            // A result is complete, and replaces the last one whatever its time.
            return before.replacedBy(
                    report.topic(), payload, new Measured(report.reading().time(), report.appendedAt()));
        }
        StatePayload last = before.on(report.topic());
        long time = report.timeAfter(last == null ? 0 : last.getTime());
        return before.after(
                report.topic(),
                payload,
                new Measured(report.isLive() ? time : Math.min(time, report.appendedAt()), report.appendedAt()));
    }

    /**
     * Clears all alarms, and ends the live visits at the last fix, because the entity no longer exists. The caller must
     * publish the events, and delete the state.
     */
    public void remove() {
        endUploadEarly();
        alarms.removeTopics(topic -> true);
        StateFix last = live.fix();
        if (last != null) {
            GeofenceVisits visits = GeofenceVisits.live(where.entity(), owner, last.getTime(), events);
            for (CollectionTrack track : live.tracks()) {
                var unused = visits.exitRemoved(track, geofence -> true, last);
            }
        }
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

    /**
     * Fires the timers that have elapsed by the end of the uptime, including those of new and changed silence rules.
     * The caller must already have applied all publications up to that time.
     */
    public void fireTimers(Uptime uptime) {
        endUpload(uptime);
        live.fireDwellTimers(uptime);
        alarms.fireTimers(uptime, Uptime.NEVER);
        live.exitStale(uptime.before(rules.moving().completeUntil()));
        alarms.reconcile(TrackerEvent.STALE);
        silence.reconcile();
        silence.fire(uptime);
    }

    /**
     * Returns the time at which the next timer elapses, assuming that no further outage interrupts the uptime. Returns
     * {@link Uptime#NEVER} if no timer is running.
     */
    public long nextDue(Uptime uptime) {
        long ofVisits = Math.min(Math.min(live.nextDue(uptime), live.nextStale(uptime)), endOfUpload(uptime));
        long ofRules = Math.min(silence.nextDue(uptime), alarms.nextDue(uptime));
        return Math.min(Math.min(ofVisits, ofRules), contributions.nextDue(uptime));
    }

    /** Computes what the entity contributes to aggregates. Call it after all other changes to this working copy. */
    public void updateContributions(Uptime processed) {
        if (!areContributionsCurrent) {
            contributions.update(processed);
            areContributionsCurrent = true;
        }
    }

    /** Returns the records for the Kafka topic {@code contributions}, by key. A null value is a tombstone. */
    public Map<String, byte @Nullable []> contributionRecords() {
        return contributions.records();
    }

    /** The latest state, as aggregates read it. */
    private final class AsMember implements Contributions.Member {

        private final boolean isReplayed;

        AsMember(boolean isReplayed) {
            this.isReplayed = isReplayed;
        }

        @Override
        public Values values() {
            if (isReplayed) {
                return replayedValues;
            }
            return silence.hasOwnLiveMessages() ? values : Values.NONE;
        }

        @Override
        public Measured age(Values read) {
            return isReplayed
                    ? read.times()
                            .max(Comparator.comparingLong(Measured::arrival))
                            .orElse(new Measured(0, 0))
                    : Measured.ofEntity(live.fix(), read, lastHeard);
        }

        /** Only the entities that have published on the collection's topic filter belong to it. */
        @Override
        public List<String> geofences(String collection) {
            CollectionRule rule = Objects.requireNonNull(rules.collectionRule(collection));
            return values().onTopics(rule.topic()::matches).payloads().isEmpty()
                    ? List.of()
                    : where.geofencesAround(collection, isReplayed);
        }

        @Override
        public Map<String, String> properties() {
            return world.propertiesOf(where.entity());
        }
    }

    /** Emits the records for the history that say how long the open visits of replays have lasted so far. */
    public void recordOpenVisits() {
        replayed.recordOpenVisits();
    }

    private boolean isHeard() {
        return lastHeard != NOT_HEARD;
    }

    /** Returns whether the latest state has anything to say about the entity: that it has published, or is silent. */
    public boolean isWorthListing() {
        return isHeard() || !silence.silentRules().isEmpty();
    }

    /**
     * Returns whether the state may be deleted after {@code tracker.retention}. A member of a silence rule would join
     * that rule again, and be reported again. An unchanged result of an aggregate would not be published again.
     */
    public boolean mayExpire() {
        return !silence.isWatchedMember()
                && values.onTopics(TrackerTopics::isAggregate).payloads().isEmpty();
    }

    public boolean hasChanged() {
        return changed
                || live.hasChanged()
                || late.hasChanged()
                || replayed.hasChanged()
                || silence.hasChanged()
                || contributions.hasChanged()
                || alarms.hasChanged();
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
                values.payloads(),
                live.tracks(),
                silence.timers(),
                writtenAt,
                written,
                live.fixTopic(),
                silence.liveTopics(),
                replayed.toRecords(),
                alarms.toRecords(),
                late.toRecords(),
                contributions.toStored(),
                replayedValues.payloads(),
                buffer.toRecords());
    }

    /** Returns the tracks whose visits {@link #toLatestState} can list for a record. */
    static List<CollectionTrack> shownTracks(TrackedEntity stored) {
        List<ReplayedTrip> trips = stored.getReplayedTrips();
        return stored.getFix() != null || trips.isEmpty()
                ? stored.getTracks()
                : trips.get(trips.size() - 1).getTracks();
    }

    /**
     * Returns the record for the Kafka topic {@code state}, which is the part of the entity's state that applications
     * read. Until the entity's first live message, the record shows the end of the newest replay.
     */
    public EntityState toLatestState() {
        boolean showsReplay = live.fix() == null && !silence.hasOwnLiveMessages();
        ReplayedTrip shown = showsReplay ? replayed.newest() : null;
        List<StatePayload> payloads = new ArrayList<>(values.payloads());
        if (showsReplay) {
            payloads.addAll(
                    replayedValues.onTopics(topic -> values.on(topic) == null).payloads());
            payloads.sort(Comparator.comparingLong(StatePayload::getTime));
        }
        List<StateGeofence> geofences = new ArrayList<>();
        for (CollectionTrack track : shown == null ? live.tracks() : shown.getTracks()) {
            String collection = track.getCollection();
            CollectionRule rule = rules.collectionRule(collection);
            if (rule != null) {
                for (CollectionVisit visit : track.getVisits()) {
                    geofences.add(
                            new StateGeofence(collection, visit.getGeofence(), visit.getSince(), rule.isMoving()));
                }
            }
        }
        return new EntityState(
                lastHeard,
                shown == null ? live.fix() : shown.getFix(),
                shown != null,
                payloads,
                geofences,
                silence.silentRules(),
                alarms.raised(/* withReplayed= */ !silence.isEntityLive()));
    }
}
