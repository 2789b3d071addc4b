package io.hereabouts.tracker.alarm;

import com.google.common.collect.Iterables;
import io.hereabouts.rules.event.AlarmRule;
import io.hereabouts.schemas.avro.AlarmGap;
import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.Gap;
import io.hereabouts.schemas.avro.OpenAlarm;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.alarm.OpenAlarms.Occasion;
import io.hereabouts.tracker.alarm.Whereabouts.Place;
import io.hereabouts.tracker.message.EventKind;
import io.hereabouts.tracker.message.Gaps;
import io.hereabouts.tracker.message.LateEvents;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Tests the late messages of one entity against the alarms, in the {@link Gaps} between the messages that
 * {@link LiveAlarms} has tested. Times are epoch milliseconds. Not thread-safe.
 */
public final class LateAlarms {

    private static final Gaps<AlarmGap> GAPS = new Gaps<>(AlarmGap::getBounds);

    private final EntityAlarms alarms;
    private final LiveAlarms live;
    private final Whereabouts where;
    private final LateEvents batch;

    /** @param batch receives the events, because a later message of the batch can take them back */
    public LateAlarms(EntityAlarms alarms, LateEvents batch) {
        this.alarms = alarms;
        this.live = new LiveAlarms(alarms);
        this.where = alarms.where();
        this.batch = batch;
    }

    /**
     * Returns the gaps of a track, including the gap before a live message that has just been tested.
     *
     * @param after the alarms that are open after that message
     * @param caused the events of that message
     */
    static List<AlarmGap> gapsAfter(
            AlarmTrack track,
            AlarmTopics topics,
            List<OpenAlarm> after,
            List<TrackerEvent> caused,
            StateBudget budget) {
        if (!Gaps.isGap(topics.lastTime(), topics.time())) {
            return track.getGaps();
        }
        List<AlarmGap> gaps = new ArrayList<>(track.getGaps());
        Gap bounds = Gaps.before(topics.lastTime(), topics.time(), caused);
        GAPS.append(
                gaps,
                new AlarmGap(bounds, topics.current(), track.getAlarms(), after),
                gap -> gap.getTopic() == topics.current(),
                budget);
        return gaps;
    }

    /**
     * Keeps the gaps in which a live message lies, until they are settled. Call this method before
     * {@link LiveAlarms#apply}.
     *
     * @return whether there is such a gap, so that the caller must pass the message to {@link #apply} later
     */
    public boolean reserveGaps(Report report) {
        boolean isInGap = false;
        for (Alarm alarm : alarms.onMessages()) {
            AlarmTrack track = alarms.trackOf(alarm);
            boolean mayBeLate = !track.getGaps().isEmpty()
                    || report.reading().time() < track.getTime()
                    || where.isOutsideFixed(alarm.rule());
            if (mayBeLate && alarm.rule().topic().matches(report.topic())) {
                AlarmTopics topics = AlarmTopics.of(track, report);
                isInGap |= where.awaitsPosition(alarm.rule(), topics)
                        && where.late().reserveGap(topics.time(), report.appendedAt());
                isInGap |= topics.isLate() && reserveGap(alarm, topics, report.appendedAt());
            }
        }
        return isInGap;
    }

    private static @Nullable AlarmGap gapOf(AlarmTrack track, AlarmTopics topics) {
        return GAPS.at(track.getGaps(), topics.time(), each -> each.getTopic() == topics.current());
    }

    /** Keeps the gap of a late message until it is settled. Returns false if the message lies in no gap. */
    private boolean reserveGap(Alarm alarm, AlarmTopics topics, long appendedAt) {
        AlarmTrack track = alarms.trackOf(alarm);
        GAPS.noteLimit(track.getGaps(), topics.time(), each -> each.getTopic() == topics.current(), alarms.budget());
        AlarmGap gap = gapOf(track, topics);
        if (gap != null) {
            Gap bounds = Gaps.unsettled(gap.getBounds(), appendedAt);
            replaceGap(alarm, gap, new AlarmGap(bounds, gap.getTopic(), gap.getBefore(), gap.getAfter()));
        }
        return gap != null;
    }

    /** Tests a late message in its gaps. The messages of a buffer must be passed oldest first. */
    public void apply(MessageContent message) {
        Report report = message.report();
        StateFix fix = Whereabouts.fixOf(report);
        for (Alarm alarm : alarms.onMessages()) {
            AlarmRule rule = alarm.rule();
            if (report.isForAlarms() && rule.topic().matches(report.topic())) {
                AlarmTopics topics = AlarmTopics.of(alarms.trackOf(alarm), report);
                if (where.isOutsideFixed(rule) && topics.isNewest()) {
                    Place place = where.earlier(rule, topics.time(), fix);
                    advance(alarm, topics.time(), place);
                    if (!place.isElsewhere()) {
                        batch.addAll(live.test(alarm, message, topics, place, /* isLatestFix= */ false));
                    }
                } else {
                    applyInGap(alarm, message, topics, /* matches= */ true);
                }
            }
            if (fix != null && where.isOutsideFixed(rule)) {
                applyLateFix(alarm, message, fix);
            }
        }
    }

    /** Clears an alarm with {@code outside}, in its gap or at present, if a late fix lies in a geofence. */
    private void applyLateFix(Alarm alarm, MessageContent message, StateFix fix) {
        long time = fix.getTime();
        Place place = where.earlier(alarm.rule(), time, fix);
        AlarmTrack track = alarms.trackOf(alarm);
        AlarmGap gap = GAPS.at(
                track.getGaps(),
                time,
                each -> each.getBefore().stream()
                        .anyMatch(open -> open.getHolders().contains(each.getTopic())));
        if (gap != null && place.isElsewhere()) {
            var topics = new AlarmTopics(track.getTopics(), gap.getTopic(), time, /* hasDeviceTime= */ true);
            applyInGap(alarm, message, topics, /* matches= */ false);
        }
        advance(alarm, time, place);
    }

    /** Applies a past time and its place to the present alarm, unless a newer message has called for that alarm. */
    private void advance(Alarm alarm, long time, Place place) {
        AlarmTrack track = alarms.trackOf(alarm);
        if (time >= lastHeld(track)) {
            OpenAlarms open = alarms.open(track, time, place);
            open.raiseOverdue(alarm.rule());
            open.closeObsolete(alarm.rule(), OpenAlarms.LEFT, null);
            batch.addAll(alarms.update(track, open, track.getGaps()));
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

    /** Tests a late message against the alarms at the start of its gap. */
    private void applyInGap(Alarm alarm, MessageContent message, AlarmTopics topics, boolean matches) {
        long time = topics.time();
        settleOldestFirst(alarm, other -> other.getTopic() == topics.current() && GAPS.isFilledBefore(other, time));
        AlarmGap gap = gapOf(alarms.trackOf(alarm), topics);
        if (gap == null) {
            return;
        }
        Place place = where.earlier(alarm.rule(), time, Whereabouts.fixOf(message.report()));
        OpenAlarms open = openBefore(gap, alarm.rule(), time, place);
        open.raiseOverdue(alarm.rule());
        open.closeObsolete(alarm.rule(), OpenAlarms.LEFT, matches ? message.payload() : null);
        if (!place.isElsewhere()
                && !open.test(alarm, message, topics, /* isLatestFix= */ false)
                && !open.hasChanged()) {
            return;
        }
        // The live alarms have already reported the changes of rules and geofences.
        List<TrackerEvent> caused = open.takeEvents().stream()
                .filter(event ->
                        !event.payload().path(TrackerEvent.REASON).asText().equals(TrackerEvent.REMOVED))
                .toList();
        AlarmTrack track = alarms.trackOf(alarm);
        List<AlarmGap> gaps = new ArrayList<>(track.getGaps());
        GAPS.remove(gaps, gap, alarms.budget());
        Gap bounds = gap.getBounds();
        Gap rest = batch.add(Gaps.fill(bounds, time, message.report().appendedAt(), caused));
        List<OpenAlarm> after = open.toRecords();
        long now = track.getTime();
        GAPS.add(gaps, new AlarmGap(rest, gap.getTopic(), after, gap.getAfter()), now, alarms.budget());
        if (Gaps.isGap(bounds.getSince(), time)) {
            Gap start = Gaps.beforeLate(bounds.getSince(), time, caused);
            GAPS.add(gaps, new AlarmGap(start, gap.getTopic(), gap.getBefore(), after), now, alarms.budget());
        }
        alarms.put(
                new AlarmTrack(track.getRule(), now, track.getAlarms(), track.getTopics(), gaps, track.getReplayed()));
    }

    /** Returns a working copy of the alarms at the start of a gap. */
    private OpenAlarms openBefore(AlarmGap gap, AlarmRule rule, long time, Place place) {
        // These alarms count for the stored state only when their gap is added.
        Occasion occasion = new Occasion(where, time, place, /* isReplayed= */ false, new StateBudget(null));
        return new OpenAlarms(rule.name(), gap.getBefore(), occasion);
    }

    private interface GapChange {
        AlarmGap apply(AlarmRule rule, AlarmGap gap, OpenAlarms present);
    }

    private void replaceGaps(Alarm alarm, Predicate<AlarmGap> test, GapChange change) {
        AlarmTrack track = alarms.trackOf(alarm);
        if (track.getGaps().stream().anyMatch(test)) {
            OpenAlarms present = alarms.open(track, alarms.now(), Place.UNKNOWN);
            List<AlarmGap> gaps = new ArrayList<>(track.getGaps());
            gaps.replaceAll(gap -> test.test(gap) ? change.apply(alarm.rule(), gap, present) : gap);
            alarms.update(track, present, gaps);
        }
    }

    private void replaceGap(Alarm alarm, AlarmGap gap, AlarmGap replacement) {
        replaceGaps(alarm, gap::equals, (rule, replaced, present) -> replacement);
    }

    public boolean hasCrowdedGaps() {
        return alarms.onMessages().stream()
                .anyMatch(alarm -> GAPS.isCrowded(alarms.trackOf(alarm).getGaps()));
    }

    /** Ends a batch of calls of {@link #apply}, before its events are published. */
    public void endBatch() {
        for (Alarm alarm : alarms.onMessages()) {
            replaceGaps(alarm, gap -> !GAPS.isSettled(gap), this::join);
            long held = lastHeld(alarms.trackOf(alarm));
            if (where.isOutsideFixed(alarm.rule()) && held != Uptime.NEVER) {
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
            TrackerEvent raised = batch.lastIn(bounds, EventKind.RAISED, rule.name(), late.getGeofence());
            if (late.getPending() != null || index < 0 || raised == null) {
                continue;
            }
            if (after.get(index).getPending() == null) {
                bounds = batch.withdraw(bounds, raised);
            } else if (present.continues(late.getGeofence(), bounds.getUntil())) {
                after.set(index, late);
                if (present.adopt(late)) {
                    raised.markPresent();
                } else {
                    batch.remove(raised);
                }
            }
        }
        return new AlarmGap(bounds, gap.getTopic(), gap.getBefore(), after);
    }

    /** Settles the selected gaps, which must not be settled yet. The next gap can be selected as a result. */
    private void settleOldestFirst(Alarm alarm, Predicate<AlarmGap> isSelected) {
        AlarmGap oldest = oldestGap(alarm, isSelected);
        while (oldest != null) {
            replaceGaps(alarm, passOn(alarm, oldest)::equals, this::settle);
            oldest = oldestGap(alarm, isSelected);
        }
    }

    private @Nullable AlarmGap oldestGap(Alarm alarm, Predicate<AlarmGap> isSelected) {
        return alarms.trackOf(alarm).getGaps().stream()
                .filter(isSelected)
                .min(Comparator.comparingLong(gap -> gap.getBounds().getUntil()))
                .orElse(null);
    }

    /**
     * Lets the next gap continue the alarms that the message after a gap has left pending, because only later messages
     * decide whether and when these alarms are raised and cleared. Returns the gap without them.
     */
    private AlarmGap passOn(Alarm alarm, AlarmGap gap) {
        long end = gap.getBounds().getUntil();
        AlarmGap next = oldestGap(
                alarm,
                other -> other.getTopic() == gap.getTopic() && other.getBounds().getSince() >= end);
        if (next == null) {
            return gap;
        }
        AlarmRule rule = alarm.rule();
        OpenAlarms following = openBefore(next, rule, end, Place.UNKNOWN);
        Set<String> continued = gap.getAfter().stream()
                .filter(each -> each.getPending() != null && following.continues(each.getGeofence(), end))
                .map(OpenAlarm::getGeofence)
                .collect(Collectors.toSet());
        following.backdate(gap.getBefore(), end);
        for (OpenAlarm late : gap.getBefore()) {
            if (late.getPending() == null && continued.contains(late.getGeofence())) {
                TrackerEvent raised = batch.lastIn(gap.getBounds(), EventKind.RAISED, rule.name(), late.getGeofence());
                if (raised == null) {
                    // The event has been published, so this gap must also end the alarm.
                    continued.remove(late.getGeofence());
                } else if (following.adopt(late)) {
                    raised.markLate(next.getBounds().getUntil());
                } else {
                    batch.remove(raised);
                }
            }
        }
        AlarmGap rest = new AlarmGap(
                gap.getBounds(),
                gap.getTopic(),
                without(gap.getBefore(), continued),
                without(gap.getAfter(), continued));
        replaceGap(alarm, gap, rest);
        if (following.hasChanged()) {
            long appendedAt =
                    Math.max(gap.getBounds().getTimerStart(), next.getBounds().getTimerStart());
            Gap bounds = Gaps.unsettled(next.getBounds(), appendedAt);
            replaceGap(alarm, next, new AlarmGap(bounds, next.getTopic(), following.toRecords(), next.getAfter()));
        }
        return rest;
    }

    private static List<OpenAlarm> without(List<OpenAlarm> alarms, Set<String> geofences) {
        return alarms.stream()
                .filter(each -> !geofences.contains(each.getGeofence()))
                .toList();
    }

    /** Applies the message after a gap once more, because no further late message is expected. */
    private AlarmGap settle(AlarmRule rule, AlarmGap filled, OpenAlarms present) {
        long end = filled.getBounds().getUntil();
        OpenAlarms late = openBefore(filled, rule, end, Place.UNKNOWN);
        late.raiseOverdue(rule);
        Gap bounds = batch.add(Gaps.fill(filled.getBounds(), filled.getBounds().getSince(), end, late.takeEvents()));
        AlarmGap gap =
                join(rule, new AlarmGap(bounds, filled.getTopic(), late.toRecords(), filled.getAfter()), present);
        // A pending alarm that is no longer open will never be cleared by a live message.
        List<OpenAlarm> after = gap.getAfter().stream()
                .filter(each -> each.getPending() == null || present.continues(each.getGeofence(), end))
                .toList();
        late.endGap(after);
        present.backdate(gap.getBefore(), end);
        Gap settled = batch.add(Gaps.settle(gap.getBounds(), late.takeEvents()));
        return new AlarmGap(settled, gap.getTopic(), gap.getBefore(), after);
    }

    /** Settles the gaps into which no late message has arrived for a while by the end of the uptime. */
    public void settleGaps(Uptime uptime) {
        alarms.onMessages().forEach(alarm -> settleOldestFirst(alarm, gap -> GAPS.due(gap, uptime) <= uptime.until()));
    }

    /** Returns when the next gap must be settled; {@link Uptime#NEVER} if all are settled. */
    public long nextSettling(Uptime uptime) {
        long next = Uptime.NEVER;
        for (Alarm alarm : alarms.onMessages()) {
            next = Math.min(next, GAPS.nextDue(alarms.trackOf(alarm).getGaps(), uptime));
        }
        return next;
    }
}
