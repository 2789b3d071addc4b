package io.hereabouts.tracker;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.CorrectionRequest;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.tracker.entity.EntityStore;
import io.hereabouts.tracker.entity.EntityTrack;
import io.hereabouts.tracker.message.ForgetRequest;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.time.Uptime;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.apache.kafka.streams.processor.api.Record;

/**
 * Deletes entities: on request, by their id or by a prefix of it, with the last item of a feed, and after
 * {@code tracker.retention} without a publication. Confined to the task's stream thread.
 */
final class Forgetting {

    /**
     * The number of scans for expired entities within one {@code tracker.retention}. An entity is therefore deleted at
     * most a hundredth of the retention late.
     */
    private static final int SWEEPS_PER_RETENTION = 100;

    private final Tracks tracks;
    private final EntityStore store;
    private final TaskOutput output;
    private final long retentionMillis;

    Forgetting(Tracks tracks, TaskOutput output, Duration retention) {
        this.tracks = tracks;
        this.store = tracks.store();
        this.output = output;
        this.retentionMillis = retention.toMillis();
    }

    Outcome forget(Report request) throws UndecodableException {
        if (ItemRemoval.isIn(request.publication())) {
            return removeItem(request, ItemRemoval.of(request.publication()));
        }
        String entity = request.entity();
        store.delete(entity, store.getIfReadable(entity), request.erasesHistory());
        if (request.erasesHistory()) {
            output.erasure(entity, request.publication(), request.appendedAt());
        }
        return Outcome.FORGOTTEN;
    }

    /** Removes what a feed has given, and deletes the entity if nobody else has published about it. */
    private Outcome removeItem(Report request, ItemRemoval item) {
        String entity = request.entity();
        TrackedEntity stored = store.getIfReadable(entity);
        if (stored != null) {
            EntityTrack track = tracks.load(entity, stored.getOwner(), stored);
            if (track.removeItem(item, request)) {
                tracks.save(entity, stored, track);
                // The history ends the fix of an item with its report, so a fix that stays must not be reported.
                if (track.hasSourceForFix()) {
                    output.itemRemoval(entity, request.publication(), request.appendedAt());
                }
                return Outcome.APPLIED;
            }
        }
        if (!item.last()) {
            return Outcome.SKIPPED;
        }
        store.delete(entity, stored, /* isErased= */ false);
        output.expiry(entity, request.appendedAt());
        return Outcome.FORGOTTEN;
    }

    /** Begins to delete the entities with a prefix, or to undo a replay. {@link #resume} does the rest. */
    Outcome forgetPrefix(Record<byte[], byte[]> record) throws UndecodableException {
        ForgetRequest request = ForgetRequest.decode(record.value(), record.timestamp());
        Publication publication = Framing.decode(record.value(), Publication.class);
        CorrectionRequest correction = CorrectionRequest.of(publication);
        if (correction == null) {
            store.forget(request);
        } else if (correction.replay() != null) {
            store.forget(ForgetRequest.undo(correction.replay(), record.timestamp()));
        }
        if (request.erasesHistory()) {
            String key = new String(record.key(), StandardCharsets.UTF_8);
            output.erasure(key, publication, record.timestamp());
        }
        return Outcome.FORGOTTEN;
    }

    /**
     * Deletes the entities of requests with a prefix, until none is left or the deadline has passed.
     *
     * @param deadline a value of {@link System#nanoTime}
     */
    void resume(long deadline) {
        store.continueForgetting(deadline);
    }

    /** Returns the milliseconds after which all entities must be passed to {@link #expire} again. */
    long expiryInterval() {
        return retentionMillis / SWEEPS_PER_RETENTION;
    }

    /** Deletes an entity if it has expired by the end of the uptime, and returns whether it has. */
    boolean expire(String entity, TrackedEntity stored, Uptime processed) {
        boolean hasExpired = processed.until() - stored.getLastHeard() >= retentionMillis
                && tracks.load(entity, stored.getOwner(), stored).mayExpire();
        if (hasExpired) {
            store.delete(entity, stored, /* isErased= */ false);
            output.expiry(entity, processed.until());
        }
        return hasExpired;
    }
}
