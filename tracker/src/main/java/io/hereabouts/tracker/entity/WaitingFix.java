package io.hereabouts.tracker.entity;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.LateMessage;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StoredWaitingFix;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.geofence.GeofenceVisits;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.message.StateBudget.Part;
import io.hereabouts.tracker.message.StoredMessages;
import io.hereabouts.tracker.time.Uptime;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the {@link StrayRule} to the live or the replayed fixes of one entity. A jump waits here with its message,
 * before it reaches the trip, so the position, the visits and the alarms that depend on a place all wait together.
 *
 * <p>An instance is a working copy that belongs to an {@link EntityTrack}. Times are epoch milliseconds. Not
 * thread-safe.
 */
final class WaitingFix {

    private static final Logger LOG = LoggerFactory.getLogger(WaitingFix.class);

    /** How many messages with the same fix can wait, such as one for each sensor of a device. */
    private static final int MAX_MESSAGES = 16;

    /** The last fix of a trip, which is null before the first fix, and the tracks after it. */
    record Origin(@Nullable StateFix fix, List<CollectionTrack> tracks) {}

    /** The timeline whose fixes wait. */
    interface Timeline {

        /** Returns the end of the trip that a fix with this time continues. */
        Origin originAt(long time);

        /**
         * Applies the fix of a message that has waited, and the alarms that depend on a place.
         *
         * @param report has no fix if that was a stray fix
         * @throws TooComplexException if testing the fix takes too much work. The trip is then unchanged.
         */
        void conclude(Report report);
    }

    /** What the timeline must do with the fix of a message. */
    enum Admission {
        COUNTS,
        /** The fix and the alarms that depend on a place are left to {@link Timeline#conclude}. */
        WAITS,
        /** The message is applied as if it had no fix. */
        IGNORED
    }

    private final EntityAlarms alarms;
    private final boolean isLive;
    private final Timeline timeline;
    private @Nullable StoredWaitingFix waiting;
    private boolean changed;

    WaitingFix(@Nullable StoredWaitingFix stored, EntityAlarms alarms, boolean isLive, Timeline timeline) {
        this.waiting = stored;
        this.alarms = alarms;
        this.isLive = isLive;
        this.timeline = timeline;
    }

    /** Lets the fix of a message decide about the waiting fix, and then decides about that fix itself. */
    Admission admit(Report report) {
        Fix fix = report.fix();
        if (fix == null) {
            return Admission.IGNORED;
        }
        if (waiting != null) {
            LastFix jump =
                    GeofenceVisits.lastFix(waiting.getMessages().getFirst().getFix());
            Origin origin = timeline.originAt(jump.time());
            LastFix before = GeofenceVisits.lastFix(origin.fix);
            if (before.isNewerThan(fix)) {
                return Admission.COUNTS;
            }
            LastFix next = before.advance(fix);
            // Another replay of the entity can have continued from a later trip.
            StrayRule.Verdict verdict = origin.equals(timeline.originAt(next.time()))
                    ? StrayRule.judge(before, jump, next)
                    : StrayRule.Verdict.CONFIRMS;
            switch (verdict) {
                case REPEATS -> {
                    return join(waiting, report);
                }
                case PRECEDES -> {
                    return ruleFor(report, origin).isStray(before, next, jump) ? Admission.IGNORED : Admission.COUNTS;
                }
                case CONFIRMS -> end(/* counts= */ true, report.appendedAt());
                case REFUTES -> end(/* counts= */ false, report.appendedAt());
            }
        }
        return holdIfJump(report, fix);
    }

    private Admission holdIfJump(Report report, Fix fix) {
        Origin origin = timeline.originAt(fix.time());
        LastFix before = GeofenceVisits.lastFix(origin.fix);
        LastFix next = before.advance(fix);
        if (next.time() < before.time() || !ruleFor(report, origin).isJump(before, next)) {
            return Admission.COUNTS;
        }
        StateFix jump = GeofenceVisits.stateAfter(origin.fix, fix);
        return hold(List.of(), report, jump, StrayRule.waitMillis(before, next)) ? Admission.WAITS : Admission.COUNTS;
    }

    /** Lets a further message with the waiting fix wait too, unless it is a duplicate. */
    private Admission join(StoredWaitingFix held, Report report) {
        List<LateMessage> messages = held.getMessages();
        boolean isDuplicate = messages.stream()
                .anyMatch(each -> each.getTopic().equals(report.topic())
                        && each.getPayload().equals(report.publication().getPayload()));
        StateFix jump = messages.getFirst().getFix();
        return isDuplicate || (messages.size() < MAX_MESSAGES && hold(messages, report, jump, held.getMillis()))
                ? Admission.WAITS
                : Admission.IGNORED;
    }

    /** Adds a message to those that wait. Returns false if the entity's state has no room for it. */
    private boolean hold(List<LateMessage> earlier, Report report, StateFix jump, long millis) {
        LateMessage message = StoredMessages.of(report, jump, report.isForAlarms(), /* keepsPayload= */ true);
        if (!alarms.budget().grow(Part.PAST, StateBudget.bytesOf(message))) {
            return false;
        }
        waiting = new StoredWaitingFix(
                Stream.concat(earlier.stream(), Stream.of(message)).toList(), millis);
        changed = true;
        return true;
    }

    private StrayRule ruleFor(Report report, Origin origin) {
        return alarms.where().rules().strayRule(report.topic(), origin.tracks);
    }

    /** Lets the waiting fix count if its wait has elapsed by the end of the uptime. */
    void fire(Uptime uptime) {
        long due = nextDue(uptime);
        if (due <= uptime.until()) {
            end(/* counts= */ true, due);
        }
    }

    /** Lets the waiting fix count at once, because no further fix of its replay will decide about it. */
    void release(long now) {
        if (waiting != null) {
            end(/* counts= */ true, now);
        }
    }

    /** Returns when the waiting fix counts; {@link Uptime#NEVER} if there is none. */
    long nextDue(Uptime uptime) {
        return waiting == null
                ? Uptime.NEVER
                : uptime.due(waiting.getMessages().getFirst().getAppendedAt(), waiting.getMillis());
    }

    /** Discards the waiting fix if it has come on a topic name that has ended. */
    void endTopic(String topic) {
        if (waiting != null && waiting.getMessages().getFirst().getTopic().equals(topic)) {
            waiting = null;
            changed = true;
        }
    }

    private void end(boolean counts, long now) {
        StoredWaitingFix ended = Objects.requireNonNull(waiting);
        waiting = null;
        changed = true;
        for (LateMessage message : ended.getMessages()) {
            alarms.budget().release(StateBudget.bytesOf(message));
            Report report = StoredMessages.toReport(alarms.where().entity(), message, isLive, now);
            conclude(counts ? report : StoredMessages.withoutFix(report));
        }
    }

    private void conclude(Report report) {
        try {
            timeline.conclude(report);
        } catch (TooComplexException e) {
            LOG.warn("Ignoring a fix of {} that has waited: {}", report.entity(), e.getMessage());
        }
    }

    boolean hasChanged() {
        return changed;
    }

    @Nullable
    StoredWaitingFix toRecord() {
        return waiting;
    }
}
