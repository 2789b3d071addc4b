package io.hereabouts.tracker.alarm;

import com.google.common.collect.Iterables;
import io.hereabouts.rules.EventTopics;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.AlarmGap;
import io.hereabouts.schemas.avro.AlarmTopic;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.Gap;
import io.hereabouts.schemas.avro.OpenAlarm;
import io.hereabouts.schemas.avro.PendingAlarm;
import io.hereabouts.schemas.avro.ReplayedAlarms;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.alarm.OpenAlarms.Occasion;
import io.hereabouts.tracker.alarm.Whereabouts.Place;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.geofence.GeofenceVisits;
import io.hereabouts.tracker.message.Gaps;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.ReplayedSpans;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The alarms of one entity for all rules. This class chooses the messages that a rule tests, and the geofences for
 * which it does so, and {@link OpenAlarms} decides the events. Each rule orders the live messages of each topic name by
 * their times, and tests the late ones in their {@link Gaps}. It keeps the replayed messages apart, in
 * {@link ReplayedSpans}. Only live messages start timers.
 *
 * <p>An instance is a working copy that belongs to an {@code EntityTrack}. Times are epoch milliseconds. Not
 * thread-safe.
 */
public final class EntityAlarms {

    /** The reason of a {@code cleared} event if a fix has taken the entity out of the geofence. */
    private static final String LEFT = "left";

    /** The reason if a fix has taken the entity into a geofence, and the rule applies only outside. */
    private static final String ENTERED = "entered";

    private static final Gaps<AlarmGap> GAPS = new Gaps<>(AlarmGap::getBounds);

    private static final ReplayedSpans<ReplayedAlarms> SPANS = new ReplayedSpans<>(
            ReplayedAlarms::getSince,
            ReplayedAlarms::getTime,
            (span, since) -> new ReplayedAlarms(since, span.getTime(), span.getAlarms(), span.getTopics()));

    private static final Place UNKNOWN = new Place(null, null);

    private final Map<String, Alarm> byName;
    private final Whereabouts where;
    private final CollectionRules rules;
    private final long now;
    private final List<TrackerEvent> events;
    private final Map<String, AlarmTrack> tracks = new LinkedHashMap<>();
    private boolean changed;

    /** Selects the topic names whose alarms end, because their aggregate has no result or their entity is gone. */
    private Predicate<String> isRemovedTopic = topic -> false;

    /**
     * Creates a working copy of the stored alarms, and clears those whose rule or geofence has been removed.
     *
     * @param now the time of the live events that changes of rules and geofences cause
     * @param events receives the events
     */
    public EntityAlarms(
            List<AlarmTrack> stored,
            Map<String, Alarm> byName,
            Whereabouts where,
            long now,
            List<TrackerEvent> events) {
        this.byName = byName;
        this.where = where;
        this.rules = where.rules();
        this.now = now;
        this.events = events;
        for (AlarmTrack track : stored) {
            AlarmTrack after = afterChange(track, where.isFixed() ? TrackerEvent.CHANGED : TrackerEvent.REMOVED);
            if (byName.containsKey(track.getRule()) || !rules.areStored()) {
                tracks.put(track.getRule(), after);
            } else {
                changed = true;
            }
        }
    }

    /** Clears the alarms whose visits have just ended without a message, for the given reason. */
    public void reconcile(String reason) {
        tracks.replaceAll((rule, track) -> afterChange(track, reason));
    }

    /** Clears the alarms that messages on some topic names have raised, and drops those that are pending. */
    public void removeTopics(Predicate<String> isRemoved) {
        isRemovedTopic = isRemoved;
        reconcile(TrackerEvent.REMOVED);
    }

    /** Applies changes of rules and geofences to the live alarms of a track, and to those of its newest span. */
    private AlarmTrack afterChange(AlarmTrack track, String reason) {
        String rule = track.getRule();
        if (track.getAlarms().isEmpty() && newestReplayed(track).isEmpty()) {
            return track;
        }
        AlarmRule definition = byName.containsKey(rule) ? byName.get(rule).rule() : null;
        Place place = where.now(definition);
        OpenAlarms open = new OpenAlarms(rule, track.getAlarms(), live(Math.max(now, track.getTime()), place, events));
        closeObsolete(rule, open, place, reason, null);
        changed |= open.hasChanged();
        List<ReplayedAlarms> spans = new ArrayList<>(track.getReplayed());
        if (!spans.isEmpty()) {
            ReplayedAlarms newest = spans.remove(spans.size() - 1);
            Place then = where.replayedAt(definition, newest.getTime(), null);
            OpenAlarms ofSpan = new OpenAlarms(rule, newest.getAlarms(), replayed(newest.getTime(), then));
            closeObsolete(rule, ofSpan, then, reason, null);
            changed |= ofSpan.hasChanged();
            spans.add(new ReplayedAlarms(newest.getSince(), newest.getTime(), ofSpan.toRecords(), newest.getTopics()));
        }
        return new AlarmTrack(rule, track.getTime(), open.toRecords(), track.getTopics(), track.getGaps(), spans);
    }

    /**
     * Applies a live message, after its fix has been applied to the live trip. A will is never late, and makes no
     * message late, because it says nothing about the time of the device's other messages.
     *
     * @param isLatestFix whether the message has become the last fix of the trip
     * @return whether the message lies in a gap, so that the caller must pass it to {@link #applyLate} later
     */
    public boolean applyLive(MessageContent message, boolean isLatestFix) {
        Report report = message.report();
        boolean isInGap = false;
        for (Alarm alarm : byName.values()) {
            boolean matches = alarm.rule().topic().matches(report.topic());
            if (matches || !trackOf(alarm).getAlarms().isEmpty()) {
                AlarmTopics topics = topicsOf(trackOf(alarm), report);
                boolean isLate = matches && !report.isWill() && topics.isLate();
                boolean waits = matches && !report.isWill() && awaitsPosition(alarm.rule(), topics);
                boolean mayTest = matches && !isLate && !waits && !predatesLeaving(alarm.rule(), report, topics);
                applyCurrent(alarm, message, topics, where.now(alarm.rule()), mayTest, isLatestFix);
                isInGap |= waits && where.late().reserveGap(topics.time(), report.appendedAt());
                isInGap |= isLate && reserveGap(trackOf(alarm), topics, report.appendedAt());
            }
        }
        return isInGap;
    }

    /** Returns whether a message is the newest on its topic name, but late fixes can still change its position. */
    private boolean awaitsPosition(AlarmRule rule, AlarmTopics topics) {
        return isOutsideFixed(rule) && topics.isNewest() && where.late().awaitsFixesAt(topics.time());
    }

    private boolean isOutsideFixed(AlarmRule rule) {
        return rule.outside() != null && rules.collections().containsKey(rule.outside());
    }

    /**
     * Returns whether a rule with {@code outside} must not test a message at the present position. That concerns a
     * message that is older than the last fix, and was either measured inside a geofence or has been tested before.
     */
    private boolean predatesLeaving(AlarmRule rule, Report report, AlarmTopics topics) {
        StateFix last = where.live().fix();
        return rule.outside() != null
                && last != null
                && !report.isWill()
                && topics.time() < last.getTime()
                && (topics.time() == topics.lastTime()
                        || where.earlier(rule, topics.time(), fixOf(report)).isElsewhere());
    }

    private static AlarmTopics topicsOf(AlarmTrack track, Report report) {
        int topic = AlarmTopics.hashOf(report.topic());
        long time = report.timeAfter(track.getTime());
        boolean hasDeviceTime =
                report.reading().hasDeviceTime() && time == report.reading().time();
        // A track of version 3.0.0 has only one time for all topic names.
        List<AlarmTopic> recent = track.getTopics().isEmpty() && track.getTime() > 0
                ? List.of(new AlarmTopic(topic, track.getTime(), 0L, 0L, 0L))
                : track.getTopics();
        return new AlarmTopics(recent, topic, time, hasDeviceTime);
    }

    private static @Nullable AlarmGap gapOf(AlarmTrack track, AlarmTopics topics) {
        return GAPS.at(track.getGaps(), topics.time(), each -> each.getTopic() == topics.current());
    }

    /** Keeps the gap of a late message until it is settled. Returns false if the message lies in no gap. */
    private boolean reserveGap(AlarmTrack track, AlarmTopics topics, long appendedAt) {
        AlarmGap gap = gapOf(track, topics);
        if (gap != null) {
            List<AlarmGap> gaps = new ArrayList<>(track.getGaps());
            Gap bounds = Gaps.unsettled(gap.getBounds(), appendedAt);
            gaps.set(gaps.indexOf(gap), new AlarmGap(bounds, gap.getTopic(), gap.getBefore(), gap.getAfter()));
            put(new AlarmTrack(
                    track.getRule(), track.getTime(), track.getAlarms(), track.getTopics(), gaps, track.getReplayed()));
        }
        return gap != null;
    }

    /** Tests a late message in its gaps. The messages of a buffer must be passed oldest first. */
    public void applyLate(MessageContent message) {
        Report report = message.report();
        StateFix fix = fixOf(report);
        for (Alarm alarm : byName.values()) {
            AlarmRule rule = alarm.rule();
            if (report.isForAlarms() && rule.topic().matches(report.topic())) {
                AlarmTopics topics = topicsOf(trackOf(alarm), report);
                if (isOutsideFixed(rule) && topics.isNewest()) {
                    Place place = where.earlier(rule, topics.time(), fix);
                    advance(alarm, topics.time(), place);
                    if (!place.isElsewhere()) {
                        applyCurrent(alarm, message, topics, place, /* mayTest= */ true, /* isLatestFix= */ false);
                    }
                } else {
                    applyLate(alarm, message, topics, /* matches= */ true);
                }
            }
            if (fix != null && isOutsideFixed(rule)) {
                applyLateFix(alarm, message, fix);
            }
        }
    }

    /** Clears an alarm with {@code outside}, in its gap or at present, if a late fix lies in a geofence. */
    private void applyLateFix(Alarm alarm, MessageContent message, StateFix fix) {
        long time = fix.getTime();
        Place place = where.earlier(alarm.rule(), time, fix);
        AlarmTrack track = trackOf(alarm);
        AlarmGap gap = GAPS.at(track.getGaps(), time, each -> each.getBefore().stream()
                .anyMatch(open -> open.getHolders().contains(each.getTopic())));
        if (gap != null && place.isElsewhere()) {
            var topics = new AlarmTopics(track.getTopics(), gap.getTopic(), time, /* hasDeviceTime= */ true);
            applyLate(alarm, message, topics, /* matches= */ false);
        }
        advance(alarm, time, place);
    }

    /** Applies a past time and its place to the present alarm, unless a newer message has called for that alarm. */
    private void advance(Alarm alarm, long time, Place place) {
        AlarmTrack track = trackOf(alarm);
        if (time >= lastHeld(track)) {
            OpenAlarms open = new OpenAlarms(track.getRule(), track.getAlarms(), live(time, place, events));
            open.raiseOverdue(alarm.rule());
            closeObsolete(track.getRule(), open, place, LEFT, null);
            update(track, open, track.getGaps());
        }
    }

    /** Returns the time of the last message that has called for an open alarm; {@link Uptime#NEVER} if none has. */
    private static long lastHeld(AlarmTrack track) {
        return track.getTopics().stream()
                .filter(topic -> track.getAlarms().stream()
                        .anyMatch(open -> open.getHolders().contains(topic.getHash())))
                .mapToLong(AlarmTopics::timeOf)
                .max()
                .orElse(Uptime.NEVER);
    }

    /** Clears the alarms at the geofences that a message has left, and tests the message if {@code mayTest} is true. */
    private void applyCurrent(
            Alarm alarm,
            MessageContent message,
            AlarmTopics topics,
            Place place,
            boolean mayTest,
            boolean isLatestFix) {
        AlarmTrack track = trackOf(alarm);
        int firstEvent = events.size();
        OpenAlarms open = new OpenAlarms(track.getRule(), track.getAlarms(), live(topics.time(), place, events));
        closeObsolete(track.getRule(), open, place, LEFT, mayTest ? message : null);
        // A message from where the rule does not apply has a result too, and so can be the end of a gap.
        boolean isTested = mayTest && (place.isElsewhere() || test(alarm, open, message, topics, place, isLatestFix));
        if (!isTested || message.report().isWill()) {
            update(track, open, track.getGaps());
            return;
        }
        List<AlarmGap> gaps = track.getGaps();
        if (Gaps.isGap(topics.lastTime(), topics.time())) {
            Gap bounds = Gaps.before(topics.lastTime(), topics.time(), events.subList(firstEvent, events.size()));
            gaps = new ArrayList<>(gaps);
            GAPS.append(
                    gaps,
                    new AlarmGap(bounds, topics.current(), track.getAlarms(), open.toRecords()),
                    gap -> gap.getTopic() == topics.current());
        }
        long time = Math.max(track.getTime(), topics.time());
        put(new AlarmTrack(track.getRule(), time, open.toRecords(), topics.after(), gaps, track.getReplayed()));
    }

    /** Tests a late message against the alarms at the start of its gap. */
    private void applyLate(Alarm alarm, MessageContent message, AlarmTopics topics, boolean matches) {
        long time = topics.time();
        AlarmGap gap = gapOf(trackOf(alarm), topics);
        if (gap == null) {
            return;
        }
        Place place = where.earlier(alarm.rule(), time, fixOf(message.report()));
        List<TrackerEvent> caused = new ArrayList<>();
        OpenAlarms open = new OpenAlarms(alarm.rule().name(), gap.getBefore(), live(time, place, caused));
        open.raiseOverdue(alarm.rule());
        closeObsolete(alarm.rule().name(), open, place, LEFT, matches ? message : null);
        if (!place.isElsewhere()
                && !test(alarm, open, message, topics, place, /* isLatestFix= */ false)
                && !open.hasChanged()) {
            return;
        }
        // The live alarms have already reported the changes of rules and geofences.
        caused.removeIf(
                event -> event.payload().path(TrackerEvent.REASON).asText().equals(TrackerEvent.REMOVED));
        replaceGaps(
                alarm, other -> other.getTopic() == gap.getTopic() && GAPS.isFilledBefore(other, time), this::settle);
        AlarmTrack track = trackOf(alarm);
        List<AlarmGap> gaps = new ArrayList<>(track.getGaps());
        gaps.remove(gap);
        Gap bounds = gap.getBounds();
        Gap rest = Gaps.fill(bounds, time, message.report().appendedAt(), caused, events);
        GAPS.add(gaps, new AlarmGap(rest, gap.getTopic(), open.toRecords(), gap.getAfter()), track.getTime());
        if (Gaps.isGap(bounds.getSince(), time)) {
            Gap start = Gaps.before(bounds.getSince(), time, caused);
            GAPS.add(gaps, new AlarmGap(start, gap.getTopic(), gap.getBefore(), open.toRecords()), track.getTime());
        }
        put(new AlarmTrack(
                track.getRule(), track.getTime(), track.getAlarms(), track.getTopics(), gaps, track.getReplayed()));
    }

    private interface GapChange {
        AlarmGap apply(AlarmRule rule, AlarmGap gap, OpenAlarms present);
    }

    private void replaceGaps(Alarm alarm, Predicate<AlarmGap> test, GapChange change) {
        AlarmTrack track = trackOf(alarm);
        if (track.getGaps().stream().anyMatch(test)) {
            OpenAlarms present = new OpenAlarms(track.getRule(), track.getAlarms(), live(now, UNKNOWN, events));
            List<AlarmGap> gaps = new ArrayList<>(track.getGaps());
            gaps.replaceAll(gap -> test.test(gap) ? change.apply(alarm.rule(), gap, present) : gap);
            update(track, present, gaps);
        }
    }

    public boolean hasCrowdedGaps() {
        return tracks.values().stream().anyMatch(track -> GAPS.isCrowded(track.getGaps()));
    }

    /** Ends a batch of calls of {@link #applyLate}, before its events are published. */
    public void endLateBatch() {
        for (Alarm alarm : byName.values()) {
            replaceGaps(alarm, gap -> !GAPS.isSettled(gap), this::join);
            long held = lastHeld(trackOf(alarm));
            if (isOutsideFixed(alarm.rule()) && held != Uptime.NEVER) {
                for (long time : where.late().timesFrom(held)) {
                    advance(alarm, time, where.earlier(alarm.rule(), time, null));
                }
            }
        }
    }

    /**
     * Joins each alarm that is raised at the end of a buffer with the same alarm after the gap, so it is raised once.
     */
    private AlarmGap join(AlarmRule rule, AlarmGap gap, OpenAlarms present) {
        Gap bounds = gap.getBounds();
        List<OpenAlarm> after = new ArrayList<>(gap.getAfter());
        for (OpenAlarm late : gap.getBefore()) {
            int index = Iterables.indexOf(after, next -> next.getGeofence().equals(late.getGeofence()));
            int raised = Gaps.lastLate(
                    events,
                    bounds,
                    event -> event.name().equals(EventTopics.RAISED)
                            && event.payload().path("rule").asText().equals(rule.name())
                            && event.geofence().equals(late.getGeofence()));
            if (late.getPending() != null || index < 0 || raised < 0) {
                continue;
            }
            if (after.get(index).getPending() == null) {
                bounds = Gaps.withdraw(bounds, events, raised);
            } else if (present.continues(late.getGeofence(), bounds.getUntil())) {
                after.set(index, late);
                if (present.adopt(late)) {
                    events.get(raised).markPresent();
                } else {
                    events.remove(raised);
                }
            }
        }
        return new AlarmGap(bounds, gap.getTopic(), gap.getBefore(), after);
    }

    /** Applies the message after a gap once more, because no further late message is expected. */
    private AlarmGap settle(AlarmRule rule, AlarmGap filled, OpenAlarms present) {
        long end = filled.getBounds().getUntil();
        List<TrackerEvent> caused = new ArrayList<>();
        OpenAlarms late = new OpenAlarms(rule.name(), filled.getBefore(), live(end, UNKNOWN, caused));
        late.raiseOverdue(rule);
        Gap bounds = Gaps.fill(filled.getBounds(), filled.getBounds().getSince(), end, caused, events);
        caused.clear();
        AlarmGap gap =
                join(rule, new AlarmGap(bounds, filled.getTopic(), late.toRecords(), filled.getAfter()), present);
        // A pending alarm that is no longer open will never be cleared by a live message.
        List<OpenAlarm> after = gap.getAfter().stream()
                .filter(each -> each.getPending() == null || present.continues(each.getGeofence(), end))
                .toList();
        late.endGap(after);
        present.backdate(gap.getBefore(), end);
        return new AlarmGap(Gaps.settle(gap.getBounds(), caused, events), gap.getTopic(), gap.getBefore(), after);
    }

    /** Returns whether the last live message that a rule has tested on a topic name had this device time. */
    public boolean hasTestedAt(String topic, long time) {
        int hash = AlarmTopics.hashOf(topic);
        return tracks.values().stream()
                .flatMap(track -> track.getTopics().stream())
                .anyMatch(tested -> tested.getHash() == hash && tested.getDeviceTime() == time);
    }

    /** Applies a replayed message, after its fix has been applied to the replayed trips. */
    public void applyReplayed(MessageContent message) {
        for (Alarm alarm : byName.values()) {
            applyReplayed(alarm, message);
        }
    }

    private void applyReplayed(Alarm alarm, MessageContent message) {
        Report report = message.report();
        StateFix fix = fixOf(report);
        long time = fix == null ? report.reading().time() : fix.getTime();
        AlarmTrack track = trackOf(alarm);
        int index = SPANS.indexAt(track.getReplayed(), time);
        ReplayedAlarms before = index < 0
                ? new ReplayedAlarms(time, time, List.of(), List.of())
                : track.getReplayed().get(index);
        boolean matches = alarm.rule().topic().matches(report.topic());
        if (time < before.getTime() || (!matches && before.getAlarms().isEmpty())) {
            return;
        }
        Place place = where.replayedAt(alarm.rule(), time, fix);
        OpenAlarms open = new OpenAlarms(track.getRule(), before.getAlarms(), replayed(time, place));
        AlarmTopics topics = new AlarmTopics(
                before.getTopics(), AlarmTopics.hashOf(report.topic()), time, /* hasDeviceTime= */ true);
        closeObsolete(track.getRule(), open, place, LEFT, matches ? message : null);
        boolean isTested = matches && test(alarm, open, message, topics, place, /* isLatestFix= */ true);
        if (isTested || open.hasChanged()) {
            List<ReplayedAlarms> spans = new ArrayList<>(track.getReplayed());
            SPANS.add(
                    spans,
                    index,
                    new ReplayedAlarms(time, time, open.toRecords(), isTested ? topics.after() : before.getTopics()));
            put(new AlarmTrack(
                    track.getRule(), track.getTime(), track.getAlarms(), track.getTopics(), track.getGaps(), spans));
        }
    }

    private static @Nullable StateFix fixOf(Report report) {
        return report.fix() == null ? null : GeofenceVisits.stateAfter(null, report.fix());
    }

    /**
     * Tests a message once or, if the rule has a collection, for each geofence that the entity was in at that time.
     *
     * @return whether a test has had a result
     */
    private boolean test(
            Alarm alarm,
            OpenAlarms open,
            MessageContent message,
            AlarmTopics topics,
            Place place,
            boolean isLatestFix) {
        String name = alarm.rule().collection();
        if (name == null) {
            boolean applies = alarm.rule().outside() == null || (place.visits() != null && !place.isElsewhere());
            return applies && open.test(alarm, message, topics, null, Map.of(), /* mayRaise= */ true);
        }
        boolean isTested = false;
        for (CollectionVisit visit : Objects.requireNonNullElse(place.visits(), List.<CollectionVisit>of())) {
            Map<String, String> geofence = rules.propertiesOf(name, visit.getGeofence());
            if (geofence != null && (isLatestFix || topics.time() >= visit.getSince())) {
                boolean mayRaise = where.live()
                        .isAt(name, visit.getGeofence(), message.report().appendedAt(), Uptime.NONE);
                isTested |= open.test(alarm, message, topics, visit, geofence, mayRaise);
            }
        }
        return isTested;
    }

    /**
     * Closes the alarms that their rule no longer defines, and those at geofences that the entity is no longer in.
     *
     * @param reason why a visit has ended if its geofence still exists
     * @param message the message that has ended these visits; null if there is none, or if it does not match the rule's
     *     topic filter, so that its payload is not meant for the subscribers of the alarm
     */
    private void closeObsolete(
            String name, OpenAlarms open, Place place, String reason, @Nullable MessageContent message) {
        List<OpenAlarm> alarms = open.toRecords();
        if (alarms.isEmpty() || !rules.areStored()) {
            return;
        }
        Alarm alarm = byName.get(name);
        List<CollectionVisit> visits = place.visits();
        Set<String> inside = visits == null
                ? null
                : visits.stream().map(CollectionVisit::getGeofence).collect(Collectors.toSet());
        for (OpenAlarm each : alarms) {
            if (alarm == null || !isDefinedBy(alarm.rule(), each) || isRemovedTopic.test(each.getTopic())) {
                open.close(each, TrackerEvent.REMOVED, null);
            } else if (alarm.rule().outside() != null && place.isElsewhere()) {
                open.close(each, reason.equals(LEFT) ? ENTERED : TrackerEvent.CHANGED, message);
            } else if (inside != null && !inside.contains(each.getGeofence())) {
                boolean exists = rules.propertiesOf(each.getCollection(), each.getGeofence()) != null;
                open.close(each, exists ? reason : TrackerEvent.REMOVED, exists ? message : null);
            }
        }
    }

    /** A raised alarm outlasts a change of the conditions, so that adjusting a threshold causes no flood of events. */
    private static boolean isDefinedBy(AlarmRule rule, OpenAlarm open) {
        PendingAlarm pending = open.getPending();
        return rule.topic().matches(open.getTopic())
                && open.getCollection().equals(Objects.requireNonNullElse(rule.collection(), OpenAlarms.NONE))
                && (pending == null || pending.getCondition() == rule.raise().hashCode());
    }

    /**
     * Raises the pending alarms whose timers have elapsed by the end of the uptime.
     *
     * @param eventTime the time of the message that is applied next, or {@link Uptime#NEVER}. An alarm that is due
     *     only after that time stays pending, so that a delayed message can still prevent it.
     */
    public void fireTimers(Uptime uptime, long eventTime) {
        if (nextDue(uptime) > uptime.until()) {
            return;
        }
        for (Alarm alarm : byName.values()) {
            AlarmTrack track = trackOf(alarm);
            if (track.getAlarms().isEmpty()) {
                continue;
            }
            Place place = where.now(alarm.rule());
            OpenAlarms open = new OpenAlarms(track.getRule(), track.getAlarms(), live(now, place, events));
            for (OpenAlarm each : track.getAlarms()) {
                if (due(track, each, uptime) <= uptime.until()
                        && each.getSince() + alarm.rule().forMillis() <= eventTime) {
                    open.raiseByTimer(alarm.rule(), each);
                }
            }
            update(track, open, track.getGaps());
        }
    }

    /** Returns when the next timer is due; {@link Uptime#NEVER} if none is running. */
    public long nextDue(Uptime uptime) {
        long next = Uptime.NEVER;
        for (AlarmTrack track : tracks.values()) {
            for (OpenAlarm open : track.getAlarms()) {
                next = Math.min(next, due(track, open, uptime));
            }
        }
        return next;
    }

    /** Settles the gaps into which no late message has arrived for a while by the end of the uptime. */
    public void settleGaps(Uptime uptime) {
        byName.values()
                .forEach(alarm -> replaceGaps(alarm, gap -> GAPS.due(gap, uptime) <= uptime.until(), this::settle));
    }

    /** Returns when the next gap must be settled; {@link Uptime#NEVER} if all are settled. */
    public long nextSettling(Uptime uptime) {
        long next = Uptime.NEVER;
        for (AlarmTrack track : tracks.values()) {
            if (byName.containsKey(track.getRule())) {
                next = Math.min(next, GAPS.nextDue(track.getGaps(), uptime));
            }
        }
        return next;
    }

    private long due(AlarmTrack track, OpenAlarm open, Uptime uptime) {
        PendingAlarm pending = open.getPending();
        Alarm alarm = byName.get(track.getRule());
        if (pending == null || alarm == null) {
            return Uptime.NEVER;
        }
        long due = uptime.due(pending.getTimerStart(), Math.max(0, alarm.rule().forMillis() - pending.getMillis()));
        boolean waits = due <= uptime.until()
                && !open.getCollection().equals(OpenAlarms.NONE)
                && !where.live().isAt(open.getCollection(), open.getGeofence(), due, uptime);
        return waits ? Uptime.NEVER : due;
    }

    private Occasion live(long time, Place place, List<TrackerEvent> receiver) {
        return new Occasion(where.entity(), time, place.fix(), /* isReplayed= */ false, receiver);
    }

    private Occasion replayed(long time, Place place) {
        return new Occasion(where.entity(), time, place.fix(), /* isReplayed= */ true, events);
    }

    private AlarmTrack trackOf(Alarm alarm) {
        AlarmTrack track = tracks.get(alarm.rule().name());
        return track == null
                ? new AlarmTrack(alarm.rule().name(), 0L, List.of(), List.of(), List.of(), List.of())
                : track;
    }

    /** Stores the live alarms and the gaps of a rule, if they have changed. */
    private void update(AlarmTrack track, OpenAlarms open, List<AlarmGap> gaps) {
        if (open.hasChanged() || !gaps.equals(track.getGaps())) {
            put(new AlarmTrack(
                    track.getRule(), track.getTime(), open.toRecords(), track.getTopics(), gaps, track.getReplayed()));
        }
    }

    private void put(AlarmTrack track) {
        tracks.put(track.getRule(), track);
        changed = true;
    }

    private static List<OpenAlarm> newestReplayed(AlarmTrack track) {
        List<ReplayedAlarms> spans = track.getReplayed();
        return spans.isEmpty() ? List.of() : spans.get(spans.size() - 1).getAlarms();
    }

    /**
     * Returns the raised alarms of the current rules.
     *
     * @param withReplayed whether a rule without a live alarm has the alarms after the newest replayed messages
     */
    public List<StateAlarm> raised(boolean withReplayed) {
        List<StateAlarm> raised = new ArrayList<>();
        for (AlarmTrack track : tracks.values()) {
            boolean isLive = !withReplayed || track.getAlarms().stream().anyMatch(open -> open.getPending() == null);
            for (OpenAlarm open : isLive ? track.getAlarms() : newestReplayed(track)) {
                if (open.getPending() == null && byName.containsKey(track.getRule())) {
                    String geofence = open.getGeofence().equals(OpenAlarms.NONE) ? null : open.getGeofence();
                    raised.add(new StateAlarm(track.getRule(), geofence, open.getSince()));
                }
            }
        }
        return raised;
    }

    /** Returns an upper bound on the bytes that {@link #raised} spends on repeating the names of the rules. */
    public static long repeatedBytes(List<AlarmTrack> stored) {
        long bytes = 0;
        for (AlarmTrack track : stored) {
            long alarms =
                    Math.max(track.getAlarms().size(), newestReplayed(track).size());
            bytes += alarms == 0 ? 0 : alarms * Utils.utf8Length(track.getRule());
        }
        return bytes;
    }

    public boolean hasChanged() {
        return changed;
    }

    public List<AlarmTrack> toRecords() {
        return tracks.isEmpty() ? List.of() : new ArrayList<>(tracks.values());
    }
}
