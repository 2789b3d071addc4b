package io.hereabouts.tracker;

import io.hereabouts.schemas.record.UnknownSchemaException;
import io.hereabouts.tracker.entity.EntityQuota;
import io.hereabouts.tracker.entity.EntityStore;
import io.hereabouts.tracker.entity.EntityTrack;
import io.hereabouts.tracker.rules.PendingRules;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.silence.MemberScan;
import io.hereabouts.tracker.time.Uptime;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Visits all entities in the state store of a task, a page at a time: to find the running timers after the task has
 * started, to apply changed rules and geofences to entities that are not publishing, to end the visits to forgotten
 * moving geofences, and to delete expired entities. It then adds the members of silence rules that are not in the
 * store. Deadlines are values of {@link System#nanoTime}. Confined to the task's stream thread.
 */
final class Sweep {

    private final Tracks tracks;
    private final EntityStore store;
    private final Forgetting forgetting;
    private final MemberScan members;
    private final Supplier<ResolvedRules> rules;
    private final RuleStarts starts;

    /** The entity id at which the running sweep continues; null if none is running. */
    private @Nullable String position;

    private long sweptEpoch = -1;
    private PendingRules sweptPending = PendingRules.NONE;
    private long sweptStarts;
    private long sweptForgotten;
    private long sweptAt;

    Sweep(Tracks tracks, Forgetting forgetting, MemberScan members, Supplier<ResolvedRules> rules, RuleStarts starts) {
        this.tracks = tracks;
        this.store = tracks.store();
        this.forgetting = forgetting;
        this.members = members;
        this.rules = rules;
        this.starts = starts;
    }

    /** Begins a sweep if one is due, and visits entities until none is left or the deadline has passed. */
    void resume(Uptime processed, long deadline) {
        if (position == null) {
            beginIfDue(processed);
        }
        while (position != null) {
            position = store.scan(position, (entity, stored) -> {
                if (!forgetting.expire(entity, stored, processed)) {
                    tracks.refresh(entity, stored, processed);
                }
            });
            if (System.nanoTime() - deadline > 0) {
                return;
            }
        }
    }

    private void beginIfDue(Uptime processed) {
        long epoch = rules.get().epoch();
        long forgotten = rules.get().geofences().moving().forgottenAt();
        boolean isExpiryDue = processed.until() - sweptAt >= forgetting.expiryInterval();
        PendingRules pending = starts.pending(rules.get().times());
        if (epoch != sweptEpoch || starts.changes() != sweptStarts || forgotten != sweptForgotten || isExpiryDue) {
            position = "";
            sweptEpoch = epoch;
            sweptPending = pending;
            sweptStarts = starts.changes();
            sweptForgotten = forgotten;
            sweptAt = processed.until();
            members.request();
        }
    }

    /** Adds the members of silence rules that have no state, unless entities are still being visited or deleted. */
    void addMembers(long deadline) {
        if (position == null && !store.isForgetting()) {
            List<Set<String>> ofStartedRules = rules.get().members().entrySet().stream()
                    .filter(rule -> !sweptPending.silenceRules().contains(rule.getKey()))
                    .map(Map.Entry::getValue)
                    .toList();
            members.resume(ofStartedRules, this::watch, deadline);
        }
    }

    /** Starts the timers of a member that has no state. Returns false if the quota has no room for it yet. */
    private boolean watch(String member) {
        try {
            if (!rules.get().isMember(member) || store.get(member) != null) {
                return true;
            }
        } catch (UnknownSchemaException e) {
            return true;
        }
        if (!store.admits(member, EntityQuota.SILENCE_RULES, /* isReplayed= */ false)) {
            return false;
        }
        EntityTrack track = tracks.load(member, EntityQuota.SILENCE_RULES, null);
        track.fireTimers(Uptime.NONE);
        tracks.save(member, null, track);
        return true;
    }
}
