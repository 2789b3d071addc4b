package io.hereabouts.tracker.entity;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StoredWaitingFix;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.alarm.ReplayedAlarmSpans;
import io.hereabouts.tracker.entity.WaitingFix.Admission;
import io.hereabouts.tracker.geofence.Trip;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What replayed messages do to one entity. They replace no live data, and start no timer except that of a
 * {@link WaitingFix}. An instance belongs to an {@link EntityTrack}. Not thread-safe.
 */
final class ReplayedTimeline implements WaitingFix.Timeline {

    private final EntityValues values;
    private final EntityAlarms alarms;
    private final EntityReplays replays;
    private final WaitingFix waiting;
    private final Consumer<List<TrackerEvent>> emit;

    ReplayedTimeline(
            EntityValues values,
            EntityAlarms alarms,
            EntityReplays replays,
            @Nullable StoredWaitingFix waitingFix,
            Consumer<List<TrackerEvent>> emit) {
        this.values = values;
        this.alarms = alarms;
        this.replays = replays;
        this.emit = emit;
        this.waiting = new WaitingFix(waitingFix, alarms, /* isLive= */ false, this);
    }

    /** @throws TooComplexException if testing the location against a geofence collection takes too much work */
    Outcome apply(MessageContent message) {
        Report report = message.report();
        String replay = report.replay();
        if (belongsToReplay(report)) {
            if (!replays.isActive(replay)) {
                waiting.release(report.appendedAt());
            }
            replays.add(replay, report);
        }
        if (report.fix() != null && replays.reachesBackTo(report.fix().time())) {
            alarms.where().replayed().vacate(report.fix().time(), replay);
        }
        Admission admission = waiting.admit(report);
        values.store(report);
        Fix fix = admission == Admission.COUNTS ? report.fix() : null;
        boolean isNew = fix == null || move(fix, message, replay);
        if (report.isForAlarms()) {
            EntityAlarms selected = admission == Admission.WAITS ? alarms.selectByPlace(false) : alarms;
            emitFor(report, new ReplayedAlarmSpans(selected, replay).apply(message, valuesFor(report)));
        }
        return isNew ? Outcome.REPLAYED : Outcome.LATE;
    }

    /** Returns the replayed values that the rules see with a message. */
    Values valuesFor(Report report) {
        return report.isResult() || !alarms.hasAlarmsOnState() ? values.replayed() : replays.valuesOfActive();
    }

    /** A result without an id cannot be undone, and so has nothing to be listed for. */
    private static boolean belongsToReplay(Report report) {
        return !report.isResult() || !report.replay().equals(ReplayId.NONE);
    }

    @Override
    public WaitingFix.Origin originAt(long time) {
        ReplayedTrip trip = alarms.where().replayed().tripAt(time);
        return trip == null
                ? new WaitingFix.Origin(null, List.of())
                : new WaitingFix.Origin(trip.getFix(), trip.getTracks());
    }

    @Override
    public void conclude(Report report) {
        MessageContent message = new MessageContent(report, alarms.where()::properties, () -> valuesFor(report));
        String replay = replays.idAt(report.reading().time());
        Fix fix = report.fix();
        if (fix != null) {
            var _ = move(fix, message, replay);
        }
        if (report.isForAlarms()) {
            emitFor(
                    report,
                    new ReplayedAlarmSpans(alarms.selectByPlace(true), replay).apply(message, valuesFor(report)));
        }
    }

    WaitingFix waiting() {
        return waiting;
    }

    /** Tests the alarms on the state against the newest replayed values. */
    List<TrackerEvent> testState() {
        return new ReplayedAlarmSpans(
                        alarms, replays.idAt(values.replayed().newestTime().orElse(0)))
                .testNewest(values.replayed());
    }

    /** Applies a fix to its trip. Returns false if its time has already been replayed. */
    private boolean move(Fix fix, MessageContent message, String replay) {
        Trip.Move move = alarms.where().replayed().apply(fix, message.report().topic(), replay);
        alarms.where().rules().addPayloadFields(move.events(), message);
        emitFor(message.report(), move.events());
        move.events().forEach(event -> replays.includeInTrip(event.time()));
        return move.isLatest();
    }

    private void emitFor(Report report, List<TrackerEvent> caused) {
        if (belongsToReplay(report)) {
            caused.forEach(event -> replays.include(event.time()));
        }
        emit.accept(caused);
    }
}
