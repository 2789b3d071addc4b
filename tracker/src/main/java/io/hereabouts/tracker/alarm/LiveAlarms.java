package io.hereabouts.tracker.alarm;

import static io.hereabouts.tracker.message.TrackerEvent.ofEach;

import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.AlarmGap;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.OpenAlarm;
import io.hereabouts.schemas.avro.PendingAlarm;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.alarm.Whereabouts.Place;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.List;

/**
 * Tests the live messages of one entity against the alarms on messages, and fires all timers of {@code for}. Each rule
 * orders the messages of each topic name by their times, and leaves those that are late to {@link LateAlarms}. Times
 * are epoch milliseconds. Not thread-safe.
 */
public final class LiveAlarms {

    private final EntityAlarms alarms;
    private final Whereabouts where;

    public LiveAlarms(EntityAlarms alarms) {
        this.alarms = alarms;
        this.where = alarms.where();
    }

    /**
     * Applies a live message, after its fix has been applied to the live trip.
     *
     * @param isLatestFix whether the message has become the last fix of the trip
     */
    public List<TrackerEvent> apply(MessageContent message, boolean isLatestFix) {
        Report report = message.report();
        return ofEach(alarms.onMessages(), alarm -> {
            AlarmTrack track = alarms.trackOf(alarm);
            boolean matches = alarm.rule().topic().matches(report.topic());
            if (!matches && track.getAlarms().isEmpty()) {
                return List.of();
            }
            AlarmTopics topics = AlarmTopics.of(track, report);
            Place place = where.now(alarm.rule());
            if (matches && isCurrent(alarm.rule(), report, topics)) {
                return test(alarm, message, topics, place, isLatestFix);
            }
            OpenAlarms open = alarms.open(track, topics.time(), place);
            open.closeObsolete(alarm.rule(), OpenAlarms.LEFT, null);
            return alarms.update(track, open, track.getGaps());
        });
    }

    /**
     * Returns whether a rule can test a message at the entity's present position. A will is never late, because its
     * time says nothing about the device's other messages.
     */
    private boolean isCurrent(AlarmRule rule, Report report, AlarmTopics topics) {
        return report.isWill()
                || !(topics.isLate() || where.awaitsPosition(rule, topics) || predatesLeaving(rule, report, topics));
    }

    /**
     * Returns whether a rule with {@code outside} must not test a message at the present position. That concerns a
     * message that is older than the last fix, and was either measured inside a geofence or has been tested before.
     */
    private boolean predatesLeaving(AlarmRule rule, Report report, AlarmTopics topics) {
        StateFix last = where.live().fix();
        return rule.outside() != null
                && last != null
                && topics.time() < last.getTime()
                && (topics.time() == topics.lastTime()
                        || where.earlier(rule, topics.time(), Whereabouts.fixOf(report))
                                .isElsewhere());
    }

    /** Clears the alarms at the geofences that the entity has left, and tests a message at a place. */
    List<TrackerEvent> test(Alarm alarm, MessageContent message, AlarmTopics topics, Place place, boolean isLatestFix) {
        AlarmTrack track = alarms.trackOf(alarm);
        OpenAlarms open = alarms.open(track, topics.time(), place);
        open.closeObsolete(alarm.rule(), OpenAlarms.LEFT, message.payload());
        // A message from where the rule does not apply has a result too, and so can be the end of a gap.
        boolean isTested = place.isElsewhere() || open.test(alarm, message, topics, isLatestFix);
        if (!isTested || message.report().isWill()) {
            return alarms.update(track, open, track.getGaps());
        }
        List<TrackerEvent> events = open.takeEvents();
        List<OpenAlarm> after = open.toRecords();
        List<AlarmGap> gaps = LateAlarms.gapsAfter(track, topics, after, events, alarms.budget());
        long time = Math.max(track.getTime(), topics.time());
        alarms.put(new AlarmTrack(track.getRule(), time, after, topics.after(), gaps, track.getReplayed()));
        return events;
    }

    /**
     * Raises the pending alarms whose timers have elapsed by the end of the uptime.
     *
     * @param eventTime the time of the message that is applied next, or {@link Uptime#NEVER}. An alarm that is due
     *     only after that time stays pending, so that a delayed message can still prevent it.
     */
    public List<TrackerEvent> fireTimers(Uptime uptime, long eventTime) {
        return ofEach(alarms.all(), alarm -> {
            AlarmRule rule = alarm.rule();
            AlarmTrack track = alarms.trackOf(alarm);
            List<OpenAlarm> due = track.getAlarms().stream()
                    .filter(each -> due(rule, each, uptime) <= uptime.until())
                    .filter(each -> each.getSince() + rule.forMillis() <= eventTime)
                    .toList();
            if (due.isEmpty()) {
                return List.of();
            }
            OpenAlarms open = alarms.open(track, alarms.now(), where.now(rule));
            due.forEach(each -> open.raiseByTimer(rule, each, rule.testsState() ? due(rule, each, uptime) : 0));
            return alarms.update(track, open, track.getGaps());
        });
    }

    /** Returns when the next timer is due; {@link Uptime#NEVER} if none is running. */
    public long nextDue(Uptime uptime) {
        long next = Uptime.NEVER;
        for (Alarm alarm : alarms.all()) {
            for (OpenAlarm open : alarms.trackOf(alarm).getAlarms()) {
                next = Math.min(next, due(alarm.rule(), open, uptime));
            }
        }
        return next;
    }

    private long due(AlarmRule rule, OpenAlarm open, Uptime uptime) {
        PendingAlarm pending = open.getPending();
        if (pending == null) {
            return Uptime.NEVER;
        }
        long due = uptime.due(pending.getTimerStart(), Math.max(0, rule.forMillis() - pending.getMillis()));
        boolean waits = due <= uptime.until()
                && !open.getCollection().equals(OpenAlarms.NONE)
                && !where.live().isAt(open.getCollection(), open.getGeofence(), due, uptime);
        return waits ? Uptime.NEVER : due;
    }
}
