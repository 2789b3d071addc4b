package io.hereabouts.tracker.entity;

import io.hereabouts.model.event.Fix;
import io.hereabouts.schemas.avro.LateMessage;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.alarm.LateAlarms;
import io.hereabouts.tracker.alarm.Whereabouts;
import io.hereabouts.tracker.geofence.LateFixes;
import io.hereabouts.tracker.message.Gaps;
import io.hereabouts.tracker.message.LateBuffer;
import io.hereabouts.tracker.message.LateEvents;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StoredMessages;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.time.Uptime;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What late messages do to one entity. They wait in a {@link LateBuffer}, and are then tested in their {@link Gaps}. An
 * instance is a working copy that belongs to an {@link EntityTrack}. Not thread-safe.
 */
final class LateTimeline {

    /** The number of events after which the remaining late messages wait for the next working copy. */
    private static final int MAX_EVENTS = 10_000;

    /**
     * The gaps in which a message lies.
     *
     * @param fix the location of the message if it is late; otherwise null
     */
    record Reservation(@Nullable StateFix fix, boolean isForVisits, boolean isForAlarms) {}

    private final Whereabouts where;
    private final LateEvents batch = new LateEvents();
    private final LateFixes fixes;
    private final LateAlarms alarms;
    private final LateBuffer buffer;
    private boolean changed;

    LateTimeline(List<LateMessage> stored, EntityAlarms alarms) {
        this.where = alarms.where();
        this.fixes = where.late();
        this.alarms = new LateAlarms(alarms, batch);
        this.buffer = new LateBuffer(where.entity(), stored, alarms.budget());
    }

    /** Keeps the gaps in which a live message lies. Call it after the fix is applied, and before the alarms are. */
    Reservation reserveGaps(Report report, boolean hasLateFix) {
        StateFix fix = hasLateFix ? Whereabouts.fixOf(report) : null;
        if (fix != null) {
            fixes.noteLimit(fix.getTime());
        }
        return new Reservation(
                fix,
                fix != null && fixes.reserveGap(fix.getTime(), report.appendedAt()),
                report.isForAlarms() && alarms.reserveGaps(report));
    }

    /** Adds a message to the buffer if it lies in a gap. Returns the events of a buffer that cannot wait. */
    List<TrackerEvent> hold(Report report, Reservation gaps) {
        if (!gaps.isForVisits && !gaps.isForAlarms) {
            return List.of();
        }
        if (fixes.hasCrowdedGaps() || alarms.hasCrowdedGaps()) {
            applyBuffer();
        }
        boolean copiesFields = where.rules().document().collections().stream()
                .anyMatch(rule -> !rule.payload().isEmpty());
        buffer.add(report, gaps.fix, gaps.isForAlarms, copiesFields);
        if (buffer.isFull()) {
            applyBuffer();
        }
        return batch.end();
    }

    /** Tests the waiting messages in their gaps, oldest first. */
    private void applyBuffer() {
        changed = true;
        buffer.drain(late -> {
            Fix fix = late.fix();
            boolean isStray = fix != null && fixes.isStray(fix, late.topic(), buffer.fixes());
            Report report = isStray ? StoredMessages.withoutFix(late) : late;
            MessageContent message = new MessageContent(report, where::properties, () -> Values.NONE);
            if (report.fix() != null) {
                List<TrackerEvent> caused = fixes.applyLate(report.fix(), report.topic(), batch);
                where.rules().addPayloadFields(caused, message);
                batch.addAll(caused);
            }
            alarms.apply(message);
            return batch.count() < MAX_EVENTS;
        });
        fixes.endLateBatch(batch);
        alarms.endBatch();
    }

    /** Applies the messages and settles their gaps, if the device has ended its upload by the end of the uptime. */
    List<TrackerEvent> endUpload(Uptime uptime) {
        if (buffer.nextDue(uptime) <= uptime.until()) {
            applyBuffer();
        }
        if (buffer.isEmpty()) {
            batch.addAll(fixes.settleGaps(uptime, batch));
            alarms.settleGaps(uptime);
        }
        return batch.end();
    }

    /** Applies the messages and settles their gaps, without waiting for the end of the upload. */
    List<TrackerEvent> endUploadEarly() {
        return endUpload(new Uptime(List.of(), Uptime.NEVER - 1));
    }

    /** Returns when {@link #endUpload} has work to do; {@link Uptime#NEVER} if no upload is running. */
    long nextDue(Uptime uptime) {
        return buffer.isEmpty()
                ? Math.min(fixes.nextSettling(uptime), alarms.nextSettling(uptime))
                : buffer.nextDue(uptime);
    }

    boolean hasChanged() {
        return changed || fixes.hasChanged();
    }

    List<LateMessage> toRecords() {
        return buffer.toRecords();
    }
}
