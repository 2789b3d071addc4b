package io.hereabouts.tracker.alarm;

import static io.hereabouts.tracker.message.TrackerEvent.ofEach;

import com.google.common.primitives.Longs;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.AlarmTopic;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.ReplayedAlarms;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.ReplayPeriod.TestedAlarm;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.tracker.alarm.Whereabouts.Place;
import io.hereabouts.tracker.message.EventKind;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.ReplayedSpans;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Tests the replayed messages of one entity against the alarms. The results are kept in {@link ReplayedSpans}, apart
 * from the live alarms, and start no timer. Not thread-safe.
 */
public final class ReplayedAlarmSpans {

    public static final ReplayedSpans<ReplayedAlarms> SPANS = new ReplayedSpans<>(
            ReplayedAlarms::getSince,
            ReplayedAlarms::getTime,
            ReplayedAlarms::getReplay,
            (span, since) ->
                    new ReplayedAlarms(since, span.getTime(), span.getAlarms(), span.getTopics(), span.getReplay()));

    private final EntityAlarms alarms;
    private final String replay;
    private final AlarmCondition.Budget budget = new AlarmCondition.Budget();

    /** @param replay the id of the replay whose messages are tested */
    public ReplayedAlarmSpans(EntityAlarms alarms, String replay) {
        this.replay = replay;
        this.alarms = alarms;
    }

    /**
     * Applies a replayed message, after its fix has been applied to the replayed trips.
     *
     * @param values the replayed values, including those of the message
     */
    public List<TrackerEvent> apply(MessageContent message, Values values) {
        return ofEach(alarms.all(), alarm -> apply(alarm, message, values));
    }

    /**
     * Returns how the replay has tested the alarms, by their names.
     *
     * @param since the start of the replay's period
     */
    public Map<String, TestedAlarm> tested(long since) {
        Map<String, TestedAlarm> tested = new TreeMap<>();
        for (Alarm alarm : alarms.all()) {
            AlarmRule rule = alarm.rule();
            List<ReplayedAlarms> spans = alarms.trackOf(alarm).getReplayed();
            for (ReplayedAlarms span : spans) {
                if (span.getReplay().equals(replay)) {
                    long first = Math.max(since, span.getSince());
                    boolean isContinued = spans.getFirst().getSince() < first;
                    tested.put(
                            rule.name(), new TestedAlarm(first, rule.forMillis(), rule.clear() != null, isContinued));
                    break;
                }
            }
        }
        return tested;
    }

    /** Tests the alarms on the state at the end of the newest replay, because their rules may have changed since. */
    public List<TrackerEvent> testNewest(Values values) {
        ReplayedTrip trip = alarms.where().replayed().newest();
        return ofEach(alarms.onState(), alarm -> {
            AlarmRule rule = alarm.rule();
            AlarmTrack track = alarms.trackOf(alarm);
            int index = track.getReplayed().size() - 1;
            long time = Longs.max(
                    index < 0 ? 0 : track.getReplayed().get(index).getTime(),
                    values.onTopics(rule.topic()::matches).newestTime().orElse(0),
                    trip != null && rule.readsPlace() ? trip.getFix().getTime() : 0);
            TestedState state = new TestedState(values, rule, alarms.where(), time, budget);
            if (state.isEmpty()) {
                return List.of();
            }
            ReplayedAlarms before = spanAt(track, index, time);
            Place place = alarms.where().replayedAt(rule, time, null);
            OpenAlarms open = alarms.openReplayed(rule.name(), before, time, place);
            open.test(alarm, state, OptionalLong.of(time));
            if (open.hasChanged()) {
                addSpan(
                        track,
                        index,
                        new ReplayedAlarms(time, time, open.toRecords(), before.getTopics(), before.getReplay()));
            }
            return open.takeEvents();
        });
    }

    private ReplayedAlarms spanAt(AlarmTrack track, int index, long time) {
        return index < 0
                ? new ReplayedAlarms(time, time, List.of(), List.of(), replay)
                : track.getReplayed().get(index);
    }

    private void addSpan(AlarmTrack track, int before, ReplayedAlarms span) {
        List<ReplayedAlarms> spans = new ArrayList<>(track.getReplayed());
        SPANS.add(spans, before, span, alarms.budget());
        alarms.put(withSpans(track, spans));
    }

    private static AlarmTrack withSpans(AlarmTrack track, List<ReplayedAlarms> spans) {
        return new AlarmTrack(
                track.getRule(), track.getTime(), track.getAlarms(), track.getTopics(), track.getGaps(), spans);
    }

    /** Returns the track without the spans that a message displaces. Only a tested message stores it. */
    private AlarmTrack vacated(AlarmTrack track, Report report, long time) {
        List<ReplayedAlarms> spans = new ArrayList<>(track.getReplayed());
        if (report.isResult()
                && !spans.isEmpty()
                && topicsAfter(spans.getLast(), report, time).isLate()) {
            // A result has no replay id, and is never late. Its time goes back after an undo, or for an earlier file.
            return withSpans(track, List.of());
        }
        return SPANS.vacate(spans, time, replay) ? withSpans(track, spans) : track;
    }

    private static AlarmTopics topicsAfter(ReplayedAlarms span, Report report, long time) {
        return new AlarmTopics(span.getTopics(), AlarmTopics.hashOf(report.topic()), time, /* hasDeviceTime= */ true);
    }

    private List<TrackerEvent> apply(Alarm alarm, MessageContent message, Values values) {
        Report report = message.report();
        StateFix fix = Whereabouts.fixOf(report);
        long time = fix == null ? report.reading().time() : fix.getTime();
        AlarmTrack track = vacated(alarms.trackOf(alarm), report, time);
        int index = SPANS.indexAt(track.getReplayed(), time);
        ReplayedAlarms before = spanAt(track, index, time);
        boolean matches = alarm.rule().topic().matches(report.topic());
        TestedState state = stateAt(time, alarm.rule(), report, values);
        boolean isConcerned =
                matches || (state != null && fix != null && alarm.rule().readsPlace());
        if (time < before.getTime() || (!isConcerned && before.getAlarms().isEmpty())) {
            return List.of();
        }
        Place place = alarms.where().replayedAt(alarm.rule(), time, fix);
        OpenAlarms open = alarms.openReplayed(track.getRule(), before, time, place);
        AlarmTopics topics = topicsAfter(before, report, time);
        open.closeObsolete(alarm.rule(), OpenAlarms.LEFT, matches ? message.payload() : null);
        boolean isTested = state != null || (matches && open.test(alarm, message, topics, /* isLatestFix= */ true));
        if (state != null) {
            open.test(alarm, state, OptionalLong.of(time));
        }
        if (isTested || open.hasChanged()) {
            List<AlarmTopic> recent = isTested ? topics.after() : before.getTopics();
            addSpan(track, index, new ReplayedAlarms(time, time, open.toRecords(), recent, replay));
        }
        List<TrackerEvent> events = open.takeEvents();
        for (TrackerEvent event : events) {
            if (event.kind() == EventKind.CLEARED) {
                event.payload().put(ReplayPeriod.HELD, Timestamps.format(before.getTime()));
            }
        }
        return events;
    }

    /**
     * Returns the replayed state for a rule that tests the state. Returns null if the message must be tested by itself:
     * it is the complete result of an aggregate, or the values of a newer replay hide those of its time.
     */
    private @Nullable TestedState stateAt(long time, AlarmRule rule, Report report, Values values) {
        if (!rule.testsState() || report.isResult()) {
            return null;
        }
        TestedState state = new TestedState(values, rule, alarms.where(), time, budget);
        return state.isEmpty() || state.newestTime() > time ? null : state;
    }
}
