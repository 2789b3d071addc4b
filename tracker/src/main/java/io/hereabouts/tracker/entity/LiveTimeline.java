package io.hereabouts.tracker.entity;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.schemas.avro.StoredWaitingFix;
import io.hereabouts.schemas.mqtt.Reading;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.alarm.LiveAlarms;
import io.hereabouts.tracker.alarm.StateAlarms;
import io.hereabouts.tracker.entity.WaitingFix.Admission;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.geofence.GeofenceVisits;
import io.hereabouts.tracker.geofence.LateFixes;
import io.hereabouts.tracker.geofence.ReplayedTrips;
import io.hereabouts.tracker.geofence.Trip;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.silence.SilenceTimers;
import io.hereabouts.tracker.time.Uptime;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What live messages and timers do to one entity. An instance is a working copy that belongs to an {@link EntityTrack}.
 * Not thread-safe.
 */
final class LiveTimeline implements WaitingFix.Timeline {

    private final EntityValues values;
    private final SilenceTimers silence;
    private final EntityAlarms alarms;
    private final LateTimeline late;
    private final CollectionRules rules;
    private final Trip trip;
    private final LiveAlarms liveAlarms;
    private final StateAlarms stateAlarms;
    private final WaitingFix waiting;
    private final Consumer<List<TrackerEvent>> emit;

    LiveTimeline(
            EntityValues values,
            SilenceTimers silence,
            EntityAlarms alarms,
            LateTimeline late,
            @Nullable StoredWaitingFix waitingFix,
            Consumer<List<TrackerEvent>> emit) {
        this.values = values;
        this.silence = silence;
        this.alarms = alarms;
        this.late = late;
        this.emit = emit;
        this.rules = alarms.where().rules();
        this.trip = alarms.where().live();
        this.liveAlarms = new LiveAlarms(alarms);
        this.stateAlarms = new StateAlarms(alarms, values::live);
        this.waiting = new WaitingFix(waitingFix, alarms, /* isLive= */ true, this);
    }

    /**
     * Applies a live message. This method lists, in order, what the tracker does with it.
     *
     * @throws TooComplexException if testing the location against a geofence collection takes too much work
     */
    Outcome apply(MessageContent message) {
        Report report = message.report();

        // 1. The location decides about a fix that waits. It waits itself if it could be a stray fix.
        Admission admission = waiting.admit(report);
        Fix fix = admission == Admission.COUNTS ? report.fix() : null;

        // 2. Any message is a sign of life, whatever its event time. A parked device may repeat its last reading.
        emit.accept(silence.onLivePublication(report.topic(), report.appendedAt(), trip.fixAfter(fix)));
        if (isDuplicate(report, fix)) {
            return Outcome.DUPLICATE;
        }

        // 3. The payload changes the values.
        values.store(report);

        // 4. The location begins and ends visits to geofences.
        boolean isLatestFix = fix != null && move(fix, message);

        // 5. A message that is late for the visits or for an alarm waits for the rest of its device's buffer.
        LateTimeline.Reservation reservation = late.reserveGaps(report, /* hasLateFix= */ fix != null && !isLatestFix);

        // 6. The alarms come after the location, because an alarm can depend on a visit.
        if (report.isForAlarms()) {
            LiveAlarms selected =
                    admission == Admission.WAITS ? new LiveAlarms(alarms.selectByPlace(false)) : liveAlarms;
            emit.accept(selected.apply(message, isLatestFix));
        }
        emit.accept(stateAlarms.afterMessage(report));
        emit.accept(late.hold(report, reservation));
        return fix == null || isLatestFix ? Outcome.APPLIED : Outcome.LATE;
    }

    @Override
    public WaitingFix.Origin originAt(long time) {
        return new WaitingFix.Origin(trip.fix(), trip.tracks());
    }

    @Override
    public void conclude(Report report) {
        MessageContent message = new MessageContent(report, alarms.where()::properties, values::live);
        Fix fix = report.fix();
        Runnable rollback = trip.savepoint();
        boolean isLatestFix;
        try {
            isLatestFix = fix != null && move(fix, message);
        } catch (TooComplexException e) {
            rollback.run();
            throw e;
        }
        // A message without a fix can have overtaken this one.
        LateTimeline.Reservation reservation = late.reserveGaps(report, /* hasLateFix= */ false);
        if (report.isForAlarms()) {
            emit.accept(new LiveAlarms(alarms.selectByPlace(true)).apply(message, isLatestFix));
        }
        if (isLatestFix) {
            emit.accept(stateAlarms.afterMessage(report));
        }
        emit.accept(late.hold(report, reservation));
    }

    WaitingFix waiting() {
        return waiting;
    }

    /** Applies a will. It is no sign of life, and its location is ignored, which dates from the client's CONNECT. */
    void applyWill(MessageContent will) {
        values.store(will.report());
        emit.accept(liveAlarms.apply(will, /* isLatestFix= */ false));
        emit.accept(stateAlarms.afterMessage(will.report()));
    }

    /** Applies the message that removes the result of an aggregate from a place. */
    void clearResult(Report report) {
        values.store(report);
        emit.accept(alarms.removeTopics(report.topic()::equals));
        emit.accept(stateAlarms.afterMessage(report));
    }

    /** Returns whether a live publication is the same {@link Reading} as the last one on its topic name. */
    private boolean isDuplicate(Report report, @Nullable Fix fix) {
        Reading reading = report.reading();
        if (!reading.hasDeviceTime()) {
            return false;
        }
        ByteBuffer payload = report.publication().getPayload();
        // A message that no rule has seen yet is applied again.
        return values.live().endsWith(report.topic(), payload, reading.time())
                && (fix == null
                        ? alarms.hasTestedAt(report.topic(), reading.time())
                        : GeofenceVisits.stateAfter(null, fix).equals(trip.fix()));
    }

    /** Applies a fix to the trip. Returns false if the fix is late. */
    private boolean move(Fix fix, MessageContent message) {
        LateFixes gaps = alarms.where().late();
        LateFixes.GapStart start = gaps.gapStart();
        Trip.Move move = trip.apply(fix, message.report().topic());
        rules.addPayloadFields(move.events(), message);
        if (move.isLatest()) {
            gaps.addGap(start, move.events());
        }
        emit.accept(move.events());
        return move.isLatest();
    }

    /** Fires the timers that were due before a message, so that dwell precedes exit during a backlog. */
    void fireTimersBefore(Report report, Uptime uptime) {
        Uptime before = uptime.before(report.appendedAt());
        // Whether an alarm is raised must not depend on whether a heartbeat came between its time and this publication.
        Uptime proven = uptime.provenAt(report.appendedAt());
        waiting.fire(proven);
        if (late.nextDue(proven) <= proven.until()) {
            emit.accept(late.endUpload(proven));
        }
        if (trip.nextDue(before) <= before.until()) {
            reconcileVisits();
            emit.accept(trip.fireDwellTimers(before));
        }
        emit.accept(stateAlarms.beforeMessage(report));
        if (liveAlarms.nextDue(proven) <= proven.until()) {
            reconcileVisits();
            emit.accept(liveAlarms.fireTimers(proven, report.reading().time()));
        }
    }

    /** Tests the fix that the latest state shows against the current geofences. */
    void reconcileVisits() {
        ReplayedTrips replayed = alarms.where().replayed();
        emit.accept(trip.fix() != null ? trip.reconcile() : replayed.reconcileNewest());
        emit.accept(alarms.reconcile(TrackerEvent.CHANGED));
    }

    /** Fires the timers that have elapsed by the end of the uptime. */
    void fireTimers(Uptime uptime) {
        waiting.fire(uptime);
        emit.accept(late.endUpload(uptime));
        emit.accept(trip.fireDwellTimers(uptime));
        emit.accept(liveAlarms.fireTimers(uptime, Uptime.NEVER));
        exitStale(uptime.before(rules.moving().completeUntil()));
        emit.accept(silence.reconcile(trip.fix()));
        emit.accept(silence.fire(uptime, trip.fix()));
    }

    /** Ends the visits to moving geofences that no longer report, so that the entity can now be outside all of them. */
    private void exitStale(Uptime uptime) {
        boolean isDue = trip.nextStale(uptime) <= uptime.until();
        emit.accept(trip.exitStale(uptime));
        emit.accept(alarms.reconcile(TrackerEvent.STALE));
        if (isDue) {
            emit.accept(stateAlarms.testAllAgain());
        }
    }

    /** See {@link StateAlarms#testAll}. */
    void testState(long present) {
        emit.accept(stateAlarms.testAll(present));
    }

    boolean hasSkippedTests() {
        return stateAlarms.hasSkippedTests();
    }

    /** Returns when the next timer is due; {@link Uptime#NEVER} if none is running. */
    long nextDue(Uptime uptime) {
        long ofVisits = Math.min(Math.min(trip.nextDue(uptime), trip.nextStale(uptime)), late.nextDue(uptime));
        long ofAlarms = Math.min(liveAlarms.nextDue(uptime), stateAlarms.nextDue());
        return Math.min(Math.min(ofVisits, ofAlarms), Math.min(silence.nextDue(uptime), waiting.nextDue(uptime)));
    }
}
