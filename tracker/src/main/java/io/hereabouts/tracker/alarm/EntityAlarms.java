package io.hereabouts.tracker.alarm;

import static io.hereabouts.tracker.message.TrackerEvent.concat;
import static io.hereabouts.tracker.message.TrackerEvent.ofEach;

import com.google.common.collect.Collections2;
import com.google.common.collect.Maps;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.AlarmGap;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.OpenAlarm;
import io.hereabouts.schemas.avro.ReplayedAlarms;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.tracker.alarm.OpenAlarms.Occasion;
import io.hereabouts.tracker.alarm.Whereabouts.Place;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.message.TrackerEvent;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The stored alarms of one entity, with one track for each rule. {@link LiveAlarms}, {@link StateAlarms},
 * {@link LateAlarms} and {@link ReplayedAlarmSpans} choose what a rule tests, and {@link OpenAlarms} decides the
 * events. This class holds their results, and applies changes of rules and geofences to them.
 *
 * <p>An instance is a working copy that belongs to an {@code EntityTrack}. Times are epoch milliseconds. Not
 * thread-safe.
 */
public final class EntityAlarms {

    private final Map<String, Alarm> byName;
    private final Whereabouts where;
    private final long now;
    private final StateBudget budget;
    private final Map<String, AlarmTrack> tracks;
    private boolean changed;

    /**
     * Creates a working copy of the stored alarms. Call {@link #clearRemoved} before any other step.
     *
     * @param now the time of the live events that changes of rules and geofences cause
     */
    public EntityAlarms(
            List<AlarmTrack> stored, Map<String, Alarm> byName, Whereabouts where, long now, StateBudget budget) {
        this.byName = byName;
        this.where = where;
        this.now = now;
        this.budget = budget;
        this.tracks = new LinkedHashMap<>();
        stored.forEach(track -> tracks.put(track.getRule(), track));
    }

    private EntityAlarms(EntityAlarms all, Predicate<AlarmRule> isSelected) {
        this.byName = Maps.filterValues(all.byName, alarm -> isSelected.test(alarm.rule()));
        this.where = all.where;
        this.now = all.now;
        this.budget = all.budget;
        this.tracks = all.tracks;
    }

    /**
     * Returns a view for testing a message only against the rules that depend on a place, or only against the others.
     * The changes go to this working copy, but {@link #hasChanged} does not report them.
     */
    public EntityAlarms selectByPlace(boolean readsPlace) {
        return new EntityAlarms(this, rule -> rule.readsPlace() == readsPlace);
    }

    /** Like {@link #selectByPlace}, but for the rules that have a raised or pending live alarm. */
    public EntityAlarms selectOpen() {
        return new EntityAlarms(this, rule -> {
            AlarmTrack track = tracks.get(rule.name());
            return track != null && !track.getAlarms().isEmpty();
        });
    }

    /** Clears the alarms whose rule or geofence has been removed. */
    public List<TrackerEvent> clearRemoved() {
        List<TrackerEvent> events = reconcile(where.isFixed() ? TrackerEvent.CHANGED : TrackerEvent.REMOVED);
        if (where.rules().areStored()) {
            changed |= tracks.keySet().retainAll(byName.keySet());
        }
        return events;
    }

    /** Clears the alarms whose visits have just ended without a message, for the given reason. */
    public List<TrackerEvent> reconcile(String reason) {
        return changeAll((rule, open) -> open.closeObsolete(rule, reason, null));
    }

    /** Clears the alarms that messages on some topic names have raised, and drops those that are pending. */
    public List<TrackerEvent> removeTopics(Predicate<String> isRemoved) {
        return changeAll((rule, open) -> open.closeTopics(isRemoved));
    }

    private interface Change {
        /** @param rule null if the rule has been removed */
        void apply(@Nullable AlarmRule rule, OpenAlarms open);
    }

    /** Applies a change to the live alarms of each rule, and to the alarms after its newest replayed messages. */
    private List<TrackerEvent> changeAll(Change change) {
        // Replacing the value of a key does not disturb the iteration.
        return ofEach(
                tracks.values(),
                track -> track.getAlarms().isEmpty() && newestReplayed(track).isEmpty()
                        ? List.of()
                        : change(track, change));
    }

    private List<TrackerEvent> change(AlarmTrack track, Change change) {
        String name = track.getRule();
        AlarmRule rule = ruleOf(track);
        OpenAlarms open = open(track, Math.max(now, track.getTime()), where.now(rule));
        change.apply(rule, open);
        changed |= open.hasChanged();
        List<TrackerEvent> events = open.takeEvents();
        List<ReplayedAlarms> spans = new ArrayList<>(track.getReplayed());
        if (!spans.isEmpty()) {
            ReplayedAlarms newest = spans.removeLast();
            Place place = where.replayedAt(rule, newest.getTime(), null);
            OpenAlarms ofSpan = openReplayed(name, newest, newest.getTime(), place);
            change.apply(rule, ofSpan);
            changed |= ofSpan.hasChanged();
            events = concat(events, ofSpan.takeEvents());
            spans.add(new ReplayedAlarms(
                    newest.getSince(), newest.getTime(), ofSpan.toRecords(), newest.getTopics(), newest.getReplay()));
        }
        tracks.put(
                name,
                new AlarmTrack(name, track.getTime(), open.toRecords(), track.getTopics(), track.getGaps(), spans));
        return events;
    }

    /** Returns a working copy of the live alarms of a track, for events at this time and place. */
    OpenAlarms open(AlarmTrack track, long time, Place place) {
        Occasion occasion = new Occasion(where, time, place, /* isReplayed= */ false, budget);
        return new OpenAlarms(track.getRule(), track.getAlarms(), occasion);
    }

    /** Returns a working copy of the alarms at the end of a replayed span, for events at this time and place. */
    OpenAlarms openReplayed(String rule, ReplayedAlarms span, long time, Place place) {
        return new OpenAlarms(rule, span.getAlarms(), new Occasion(where, time, place, /* isReplayed= */ true, budget));
    }

    /** Returns the alarms of the current rules, in the order of their document. */
    Collection<Alarm> all() {
        return byName.values();
    }

    Collection<Alarm> onMessages() {
        return Collections2.filter(all(), alarm -> !alarm.rule().testsState());
    }

    Collection<Alarm> onState() {
        return Collections2.filter(all(), alarm -> alarm.rule().testsState());
    }

    public boolean hasAlarmsOnState() {
        return !onState().isEmpty();
    }

    /** Returns the names of the current alarms whose tracks pass a test. */
    public List<String> namesOfAlarms(Predicate<AlarmTrack> test) {
        return all().stream()
                .map(this::trackOf)
                .filter(test)
                .map(AlarmTrack::getRule)
                .toList();
    }

    private @Nullable AlarmRule ruleOf(AlarmTrack track) {
        Alarm alarm = byName.get(track.getRule());
        return alarm == null ? null : alarm.rule();
    }

    public Whereabouts where() {
        return where;
    }

    public StateBudget budget() {
        return budget;
    }

    long now() {
        return now;
    }

    /** Returns whether the last live message that a rule has tested on a topic name had this device time. */
    public boolean hasTestedAt(String topic, long time) {
        int hash = AlarmTopics.hashOf(topic);
        return tracks.values().stream()
                .flatMap(track -> track.getTopics().stream())
                .anyMatch(tested -> tested.getHash() == hash && tested.getDeviceTime() == time);
    }

    AlarmTrack trackOf(Alarm alarm) {
        AlarmTrack track = tracks.get(alarm.rule().name());
        return track == null
                ? new AlarmTrack(alarm.rule().name(), 0L, List.of(), List.of(), List.of(), List.of())
                : track;
    }

    /** Stores the live alarms and the gaps of a rule, if they have changed. Returns the events of these alarms. */
    List<TrackerEvent> update(AlarmTrack track, OpenAlarms open, List<AlarmGap> gaps) {
        if (open.hasChanged() || !gaps.equals(track.getGaps())) {
            put(new AlarmTrack(
                    track.getRule(), track.getTime(), open.toRecords(), track.getTopics(), gaps, track.getReplayed()));
        }
        return open.takeEvents();
    }

    void put(AlarmTrack track) {
        tracks.put(track.getRule(), track);
        changed = true;
    }

    private static List<OpenAlarm> newestReplayed(AlarmTrack track) {
        List<ReplayedAlarms> spans = track.getReplayed();
        return spans.isEmpty() ? List.of() : spans.getLast().getAlarms();
    }

    /**
     * Returns the raised alarms of the current rules.
     *
     * @param withReplayed whether a rule without a live alarm has the alarms after the newest replayed messages
     * @param showsReplay tests whether the latest state shows replayed values for a topic filter. A rule on that state
     *     then has its replayed alarms in the place of its live ones, so that the alarms agree with the values.
     */
    public List<StateAlarm> raised(boolean withReplayed, Predicate<TopicFilter> showsReplay) {
        List<StateAlarm> raised = new ArrayList<>();
        for (AlarmTrack track : tracks.values()) {
            AlarmRule rule = ruleOf(track);
            if (rule == null) {
                continue;
            }
            boolean isReplayed = (rule.testsState() && showsReplay.test(rule.topic()))
                    || (withReplayed && track.getAlarms().stream().allMatch(open -> open.getPending() != null));
            for (OpenAlarm open : isReplayed ? newestReplayed(track) : track.getAlarms()) {
                if (open.getPending() == null) {
                    String geofence = open.getGeofence().equals(OpenAlarms.NONE) ? null : open.getGeofence();
                    raised.add(new StateAlarm(track.getRule(), geofence, open.getSince()));
                }
            }
        }
        return raised;
    }

    public boolean hasChanged() {
        return changed;
    }

    public List<AlarmTrack> toRecords() {
        return tracks.isEmpty() ? List.of() : new ArrayList<>(tracks.values());
    }
}
