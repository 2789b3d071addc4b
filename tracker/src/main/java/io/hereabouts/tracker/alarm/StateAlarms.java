package io.hereabouts.tracker.alarm;

import static io.hereabouts.tracker.message.TrackerEvent.ofEach;

import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.tracker.alarm.Whereabouts.Place;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Tests the present values of one entity against the alarms with {@code test: state}. Their events are dated at the
 * present, so a late message needs no gap: it matters only if it changes the values. {@link LiveAlarms} fires their
 * timers of {@code for}. Times are epoch milliseconds. Not thread-safe.
 */
public final class StateAlarms {

    /** The interval at which a condition on {@code time} is tested. All time zones differ by multiples of it. */
    private static final long QUARTER_HOUR = Duration.ofMinutes(15).toMillis();

    private final EntityAlarms alarms;
    private final Whereabouts where;
    private final Supplier<Values> values;
    private final AlarmCondition.Budget budget = new AlarmCondition.Budget();

    /** The latest present for which this working copy has tested the values; 0 if there is none. */
    private long testedAt;

    /**
     * Creates the tests for a working copy of an entity.
     *
     * @param values supplies the present values
     */
    public StateAlarms(EntityAlarms alarms, Supplier<Values> values) {
        this.alarms = alarms;
        this.where = alarms.where();
        this.values = values;
    }

    /** Tests the rules that a live message concerns, after its payload and its fix have been applied. */
    public List<TrackerEvent> afterMessage(Report report) {
        testedAt = Math.max(testedAt, report.appendedAt());
        return ofEach(alarms.onState(), alarm -> {
            AlarmRule rule = alarm.rule();
            boolean isConcerned =
                    (rule.readsPlace() && report.fix() != null) || rule.topic().matches(report.topic());
            long present = Math.max(report.appendedAt(), alarms.trackOf(alarm).getTime());
            return isConcerned ? test(alarm, present, present, /* isMessage= */ true) : List.of();
        });
    }

    /**
     * Tests the conditions on {@code time} for the last quarter of an hour before a message, if the entity's last
     * message came before it. During a backlog, the message can be applied before the timer for that time has fired.
     */
    public List<TrackerEvent> beforeMessage(Report report) {
        long quarter = quarterOf(report.appendedAt());
        return ofEach(alarms.onState(), alarm -> {
            long last = alarms.trackOf(alarm).getTime();
            boolean isDue = alarm.rule().readsTime() && last > 0 && last < quarter;
            return isDue ? test(alarm, quarter, quarter, /* isMessage= */ false) : List.of();
        });
    }

    /**
     * Tests all rules, because they, the geofences, the properties or the time may have changed.
     *
     * @param present the time up to which the entity's messages have been applied, which lags during a backlog; 0 if it
     *     is not known yet. Conditions on {@code time} then wait for {@link #nextDue}.
     */
    public List<TrackerEvent> testAll(long present) {
        testedAt = Math.max(testedAt, present);
        return ofEach(alarms.onState(), alarm -> {
            long time = Math.max(present, alarms.trackOf(alarm).getTime());
            boolean waits = present <= 0 && alarm.rule().readsTime();
            return waits ? List.of() : test(alarm, time, Math.max(time, alarms.now()), /* isMessage= */ false);
        });
    }

    /** Repeats the last {@link #testAll}, because a visit has ended since. */
    public List<TrackerEvent> testAllAgain() {
        return testAll(testedAt);
    }

    private List<TrackerEvent> test(Alarm alarm, long present, long eventTime, boolean isMessage) {
        AlarmRule rule = alarm.rule();
        AlarmTrack track = alarms.trackOf(alarm);
        TestedState state = new TestedState(values.get(), rule, where, present, budget);
        if (state.isEmpty() && track.getAlarms().isEmpty()) {
            return List.of();
        }
        Place place = where.now(rule);
        OpenAlarms open = alarms.open(track, eventTime, place);
        if (isMessage && !track.getAlarms().isEmpty()) {
            open.closeObsolete(rule, OpenAlarms.LEFT, state.payload());
        }
        open.test(alarm, state, isMessage ? OptionalLong.of(measuredAt(rule, state)) : OptionalLong.empty());
        // The stored time keeps the variable "time" from going back. Storing it without a change would rewrite every
        // entity four times an hour, even those that do not publish.
        if (open.hasChanged() || (isMessage && rule.readsTime())) {
            alarms.put(
                    new AlarmTrack(rule.name(), present, open.toRecords(), List.of(), List.of(), track.getReplayed()));
        }
        return open.takeEvents();
    }

    /** Returns the event time of the newest value or fix that a rule reads, by which its {@code for} counts. */
    private long measuredAt(AlarmRule rule, TestedState state) {
        StateFix fix = where.live().fix();
        return rule.readsPlace() && fix != null ? Math.max(state.newestTime(), fix.getTime()) : state.newestTime();
    }

    private boolean hasValuesFor(AlarmRule rule) {
        return values.get().payloads().stream().anyMatch(each -> rule.topic().matches(each.getTopic()));
    }

    /** Returns when {@link #testAll} must be called for a condition on {@code time}, or {@link Uptime#NEVER}. */
    public long nextDue() {
        for (Alarm alarm : alarms.onState()) {
            if (alarm.rule().readsTime() && hasValuesFor(alarm.rule())) {
                return quarterOf(testedAt) + QUARTER_HOUR;
            }
        }
        return Uptime.NEVER;
    }

    private static long quarterOf(long time) {
        return time - time % QUARTER_HOUR;
    }

    /** Returns whether a test has been skipped, because the values are too large for so many tests. */
    public boolean hasSkippedTests() {
        return budget.skippedTests() > 0;
    }
}
