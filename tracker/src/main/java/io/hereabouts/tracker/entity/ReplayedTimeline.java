package io.hereabouts.tracker.entity;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StoredWaitingFix;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.alarm.ReplayedAlarmSpans;
import io.hereabouts.tracker.entity.WaitingFix.Admission;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What replayed messages do to one entity. They replace no live data, and start no timer except that of a
 * {@link WaitingFix}. An instance belongs to an {@link EntityTrack}. Not thread-safe.
 */
final class ReplayedTimeline implements WaitingFix.Timeline {

    private final EntityValues values;
    private final EntityAlarms alarms;
    private final WaitingFix waiting;

    ReplayedTimeline(EntityValues values, EntityAlarms alarms, @Nullable StoredWaitingFix waitingFix) {
        this.values = values;
        this.alarms = alarms;
        this.waiting = new WaitingFix(waitingFix, alarms, /* isLive= */ false, this);
    }

    /** @throws TooComplexException if testing the location against a geofence collection takes too much work */
    Outcome apply(MessageContent message) {
        Report report = message.report();
        Admission admission = waiting.admit(report);
        values.store(report);
        Fix fix = admission == Admission.COUNTS ? report.fix() : null;
        boolean isNew = fix == null || move(fix, message);
        if (report.isForAlarms()) {
            new ReplayedAlarmSpans(admission == Admission.WAITS ? alarms.selectByPlace(false) : alarms)
                    .apply(message, values.replayed());
        }
        return isNew ? Outcome.REPLAYED : Outcome.LATE;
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
        MessageContent message = new MessageContent(report, alarms.where()::properties, values::replayed);
        Fix fix = report.fix();
        if (fix != null) {
            var _ = move(fix, message);
        }
        if (report.isForAlarms()) {
            new ReplayedAlarmSpans(alarms.selectByPlace(true)).apply(message, values.replayed());
        }
    }

    WaitingFix waiting() {
        return waiting;
    }

    /** Tests the alarms on the state against the newest replayed values. */
    void testState() {
        new ReplayedAlarmSpans(alarms).testNewest(values.replayed());
    }

    /** Applies a fix to its trip. Returns false if its time has already been replayed. */
    private boolean move(Fix fix, MessageContent message) {
        List<TrackerEvent> events = alarms.events();
        int firstEvent = events.size();
        boolean isNew = alarms.where().replayed().apply(fix, message.report().topic());
        alarms.where().rules().addPayloadFields(events.subList(firstEvent, events.size()), message);
        return isNew;
    }
}
