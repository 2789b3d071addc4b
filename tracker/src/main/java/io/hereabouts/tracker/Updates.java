package io.hereabouts.tracker;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.record.UnknownSchemaException;
import io.hereabouts.schemas.status.TrackerLimit;
import io.hereabouts.tracker.entity.EntityStore;
import io.hereabouts.tracker.entity.EntityTrack;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.time.ClockSetBack;
import io.hereabouts.tracker.time.TimerClock;
import org.apache.kafka.streams.processor.api.Record;
import org.jspecify.annotations.Nullable;

/** Applies publications to the state of their entities. Confined to the task's stream thread. */
final class Updates {

    /**
     * The reason in the dead letter for a message that takes too much work to test, or that would make the entity's
     * state too large.
     */
    private static final String TOO_COMPLEX = "too_complex";

    private static final String TOO_MANY_TESTS =
            "the publication was applied, but some alarms have not tested it, because it is too large for their cost";

    private final Tracks tracks;
    private final EntityStore store;
    private final TimerClock clock;
    private final TaskDeadLetters deadLetters;
    private final ReachedLimits limits;

    Updates(Tracks tracks, TimerClock clock, TaskDeadLetters deadLetters, ReachedLimits limits) {
        this.tracks = tracks;
        this.store = tracks.store();
        this.clock = clock;
        this.deadLetters = deadLetters;
        this.limits = limits;
    }

    /** Applies a report. Its record becomes a dead letter if only a part of the report can be applied. */
    Outcome apply(Report report, Record<byte[], byte[]> record) {
        String entity = report.entity();
        TrackedEntity stored;
        try {
            stored = store.get(entity);
        } catch (UnknownSchemaException e) {
            return deadLetters.write(
                    record, DeadLetters.UNDECODABLE, "the entity's state cannot be read: " + e.getMessage());
        }
        if (isPointless(report, stored)) {
            return Outcome.SKIPPED;
        }
        if (stored == null && !store.admits(entity, report.sender(), /* isReplayed= */ !report.isLive())) {
            return Outcome.OVER_LIMIT;
        }
        if (stored != null && report.isLive()) {
            stored = tracks.startNewRules(entity, stored);
        }
        EntityTrack track = load(report, stored);
        Outcome outcome;
        try {
            outcome = track.apply(report, clock.latest());
        } catch (TooComplexException e) {
            // The publication is applied without its location and its alarms, because the entity did publish, and must
            // not be reported with the event "silent".
            track = load(report, stored);
            var _ = track.apply(report.withoutFixAndAlarms(), clock.latest());
            tracks.save(entity, stored, track);
            return deadLetters.write(record, TOO_COMPLEX, e.getMessage());
        }
        for (TrackerLimit limit : track.reachedLimits()) {
            limits.note(limit, entity);
        }
        boolean isSaved = tracks.saveAfter(report, stored, track);
        if (report.clearsResult()) {
            deleteIfEmpty(entity);
        }
        if (!isSaved || track.hasExceededBudget()) {
            return deadLetters.write(record, TOO_COMPLEX, StateBudget.EXCEEDED);
        }
        return outcome == Outcome.DEAD_LETTER ? deadLetters.write(record, TOO_COMPLEX, TOO_MANY_TESTS) : outcome;
    }

    /** Returns whether a report ends something that the tracker does not know: a result, or a client's connection. */
    private static boolean isPointless(Report report, @Nullable TrackedEntity stored) {
        return stored == null
                ? report.clearsResult() || report.isWill()
                : report.isWill() && stored.getLastHeard() == EntityTrack.NOT_HEARD;
    }

    private EntityTrack load(Report report, @Nullable TrackedEntity stored) {
        return stored == null
                ? tracks.load(report.entity(), report.sender(), null)
                : tracks.load(
                        report.entity(), stored.getOwner(), ClockSetBack.stateBefore(report.appendedAt(), stored));
    }

    /** Deletes the state of a place that has had nothing but the results of aggregates. */
    private void deleteIfEmpty(String place) {
        TrackedEntity rest = store.getIfReadable(place);
        if (rest != null
                && rest.getFix() == null
                && rest.getPayloads().isEmpty()
                && rest.getReplayedPayloads().isEmpty()) {
            store.delete(place, rest, /* isErased= */ false);
        }
    }
}
