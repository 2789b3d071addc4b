package io.hereabouts.tracker;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.tracker.entity.EntityStore;
import io.hereabouts.tracker.entity.EntityTrack;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.time.ClockSetBack;
import io.hereabouts.tracker.time.TimerClock;
import java.util.Optional;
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

    Updates(Tracks tracks, TimerClock clock, TaskDeadLetters deadLetters) {
        this.tracks = tracks;
        this.store = tracks.store();
        this.clock = clock;
        this.deadLetters = deadLetters;
    }

    /** Applies a report. Its record becomes a dead letter if only a part of the report can be applied. */
    Outcome apply(Report report, Record<byte[], byte[]> record) {
        TrackedEntity stored = store.get(report.entity());
        if (report.clearsResult()) {
            return stored == null ? Outcome.SKIPPED : clearResult(report, stored);
        }
        if (report.isWill()) {
            return stored == null || stored.getLastHeard() == EntityTrack.NOT_HEARD
                    ? Outcome.SKIPPED
                    : applyAndSave(report, stored, stored.getOwner()).orElse(Outcome.SKIPPED);
        }
        String owner = stored == null ? report.sender() : stored.getOwner();
        if (stored == null && !store.admits(report.entity(), owner, /* isReplayed= */ !report.isLive())) {
            return Outcome.OVER_LIMIT;
        }
        String problem = Tracks.TOO_LARGE;
        try {
            Optional<Outcome> outcome = applyAndSave(report, stored, owner);
            if (outcome.isPresent()) {
                return outcome.get() == Outcome.DEAD_LETTER
                        ? deadLetters.write(record, TOO_COMPLEX, TOO_MANY_TESTS)
                        : outcome.get();
            }
        } catch (TooComplexException e) {
            problem = e.getMessage();
        }
        // The publication is applied without its location and its alarms, because the entity did publish, and must not
        // be reported with the event "silent".
        var unused = applyAndSave(report.withoutFixAndAlarms(), stored, owner);
        return deadLetters.write(record, TOO_COMPLEX, problem);
    }

    /** Removes the result of an aggregate from a place, and deletes the place's state if nothing else is left. */
    private Outcome clearResult(Report report, TrackedEntity stored) {
        Outcome outcome = applyAndSave(report, stored, stored.getOwner()).orElse(Outcome.SKIPPED);
        TrackedEntity rest = store.get(report.entity());
        if (rest != null
                && rest.getFix() == null
                && rest.getPayloads().isEmpty()
                && rest.getReplayedPayloads().isEmpty()) {
            store.delete(report.entity(), rest, /* isErased= */ false);
        }
        return outcome;
    }

    /** Loads an entity, applies a publication, and saves the result. Returns empty if the new state is too large. */
    private Optional<Outcome> applyAndSave(Report report, @Nullable TrackedEntity stored, String owner) {
        EntityTrack track = tracks.load(
                report.entity(), owner, stored == null ? null : ClockSetBack.stateBefore(report.appendedAt(), stored));
        Outcome outcome = track.apply(report, clock.latest());
        return tracks.save(report.entity(), stored, track) ? Optional.of(outcome) : Optional.empty();
    }
}
