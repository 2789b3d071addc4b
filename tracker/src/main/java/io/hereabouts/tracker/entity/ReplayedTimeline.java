package io.hereabouts.tracker.entity;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.alarm.ReplayedAlarmSpans;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import java.util.List;

/**
 * What replayed messages do to one entity. They start no timer, and replace no live data. An instance belongs to an
 * {@link EntityTrack}. Not thread-safe.
 */
record ReplayedTimeline(EntityValues values, EntityAlarms alarms) {

    /** @throws TooComplexException if testing the location against a geofence collection takes too much work */
    Outcome apply(MessageContent message) {
        Report report = message.report();
        values.store(report);
        Fix fix = report.fix();
        boolean isNew = fix == null || move(fix, message);
        if (report.isForAlarms()) {
            new ReplayedAlarmSpans(alarms).apply(message, values.replayed());
        }
        return isNew ? Outcome.REPLAYED : Outcome.LATE;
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
