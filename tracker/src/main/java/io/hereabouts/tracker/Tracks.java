package io.hereabouts.tracker;

import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.tracker.aggregate.Contributions;
import io.hereabouts.tracker.entity.EntityQuota;
import io.hereabouts.tracker.entity.EntityStore;
import io.hereabouts.tracker.entity.EntityTrack;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.silence.MemberScan;
import io.hereabouts.tracker.time.Uptime;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the {@link EntityTrack}s of a task from its state store, and saves them. Saving or deleting an entity also
 * writes all that follows from the change: events, contributions, the latest state and timers. Confined to the task's
 * stream thread.
 */
final class Tracks {

    /**
     * The interval at which {@link #writeOverdue} must be called. Together with the wait of a fetch, the write
     * interval and the commit delay, it must stay well below the two seconds within which a position counts.
     */
    static final Duration WRITE_CHECK_INTERVAL = Duration.ofMillis(100);

    private static final Logger LOG = LoggerFactory.getLogger(Tracks.class);

    /** The minimum time between two records about the same entity in the Kafka topic {@code state}. */
    private static final long WRITE_INTERVAL_MILLIS = 1_000;

    /** The time in Kafka after which a replayed publication shows that its replay is faster than the task. */
    private static final long BACKLOG_MILLIS = 250;

    /** The longest time between two records in {@code state} about an entity whose replay is faster than the task. */
    private static final long BACKLOG_WRITE_INTERVAL_MILLIS = 5_000;

    private final ProcessorContext<byte[], byte[]> context;
    private final EntityStore store;
    private final Supplier<ResolvedRules> rules;
    private final RuleStarts starts;
    private final EntityTimers timers;
    private final MemberScan members;
    private final TaskOutput output;

    /**
     * The entities whose last change is not yet in the Kafka topic {@code state}, with the time of the first such
     * change, the oldest first. A punctuation writes an entity only a second after that time, because it is cheaper if
     * the entity's next publication writes it.
     */
    private final SequencedMap<String, Long> unwritten = new LinkedHashMap<>();

    /** The time at which the task has applied its last publication, in milliseconds since 1970. */
    private long appliedAt;

    Tracks(
            ProcessorContext<byte[], byte[]> context,
            EntityQuota quota,
            long cacheBytes,
            Supplier<ResolvedRules> rules,
            RuleStarts starts,
            EntityTimers timers,
            MemberScan members,
            TaskOutput output) {
        this.context = context;
        this.rules = rules;
        this.starts = starts;
        this.timers = timers;
        this.members = members;
        this.output = output;
        this.store = new EntityStore(
                context.getStateStore(TrackerTopology.STORE), quota, cacheBytes, this::onDelete, this::onUndo);
    }

    EntityStore store() {
        return store;
    }

    EntityTrack load(String entity, String owner, @Nullable TrackedEntity stored) {
        return load(entity, owner, stored, context.currentSystemTimeMs());
    }

    private EntityTrack load(String entity, String owner, @Nullable TrackedEntity stored, long now) {
        ResolvedRules current = rules.get();
        EntityTrack track = new EntityTrack(entity, owner, stored, current, starts.pending(current.times()), now);
        track.endRemoved();
        return track;
    }

    /**
     * Applies the rules that have started since an entity's last publication, before the next one is applied. The
     * {@link Sweep} may not have reached the entity yet, and without its visit, the next fix would cause no exit.
     *
     * @return the entity's state afterward
     */
    @Nullable
    TrackedEntity startNewRules(String entity, TrackedEntity stored) {
        long start = starts.lastStart(rules.get().times());
        if (stored.getLastHeard() >= start) {
            return stored;
        }
        long now = starts.hasBacklog() ? Math.min(start, starts.position()) : starts.position();
        refresh(entity, stored, Uptime.NONE, now);
        return store.getIfReadable(entity);
    }

    /** Returns whether replays have published about an entity, and nothing else has. */
    static boolean isOnlyReplayed(TrackedEntity state) {
        return state.getFix() == null
                && state.getPayloads().isEmpty()
                && !state.getReplays().isEmpty();
    }

    /**
     * Saves an entity after a publication, like {@link #save(String, TrackedEntity, EntityTrack)}. While a replay has a
     * backlog, its entities are written to {@code state} less often, because a write costs as much as several rows, and
     * the next rows would replace it at once. Aggregates prevent this, because a write also updates their members.
     */
    boolean saveAfter(Report report, @Nullable TrackedEntity stored, EntityTrack track) {
        long now = context.currentSystemTimeMs();
        appliedAt = now;
        boolean isPostponed = stored != null
                && !report.isLive()
                && !report.isResult()
                && isOnlyReplayed(stored)
                && now - report.appendedAt() > BACKLOG_MILLIS
                && Math.abs(now - stored.getWrittenAt()) < BACKLOG_WRITE_INTERVAL_MILLIS
                && !rules.get().hasAggregates();
        return save(report.entity(), stored, track, isPostponed);
    }

    /**
     * Saves an entity in the state store, and writes its events. The entity is also written to the Kafka topic
     * {@code state}, unless it was written there less than a second ago, or there is nothing to say about it yet.
     *
     * @return false if nothing was written, because the state is too large
     */
    boolean save(String entity, @Nullable TrackedEntity stored, EntityTrack track) {
        return save(entity, stored, track, /* isPostponed= */ false);
    }

    /** @param isPostponed whether the write to {@code state} waits for another second */
    private boolean save(String entity, @Nullable TrackedEntity stored, EntityTrack track, boolean isPostponed) {
        long now = context.currentSystemTimeMs();
        long writtenAt = stored == null ? 0 : stored.getWrittenAt();
        boolean isListed = writtenAt != 0 || track.isWorthListing();
        boolean writes = isListed && !isPostponed && hasIntervalPassed(writtenAt, now);
        if (writes) {
            track.recordOpenVisits();
            track.updateContributions(timers.processed());
        }
        List<ReplayPeriod> periods = writes || track.mustReportPeriods() ? track.reportPeriods() : List.of();
        TrackedEntity state = track.toRecord(writes ? now : writtenAt, writes || !isListed);
        if (!store.put(entity, state, stored == null)) {
            return false;
        }
        output.storeChanged();
        output.periods(entity, periods);
        output.events(entity, track.events(), track::replayOf);
        track.contributionRecords().forEach(output::contribution);
        if (writes) {
            output.state(entity, state, track.toLatestState());
            unwritten.remove(entity);
        } else if (isPostponed) {
            unwritten.putLast(entity, now);
        } else if (isListed) {
            unwritten.putIfAbsent(entity, now);
        }
        timers.schedule(entity, track);
        return true;
    }

    /** Calls {@link #refresh(String, TrackedEntity, Uptime)} if the entity has a state. */
    void refresh(String entity, Uptime processed) {
        TrackedEntity stored = store.getIfReadable(entity);
        if (stored != null) {
            refresh(entity, stored, processed);
        }
    }

    /** Applies the current rules and geofences and the due timers to an entity, without a publication. */
    void refresh(String entity, TrackedEntity stored, Uptime processed) {
        // A visit that a new rule finds must not begin after the fixes that are still waiting in the backlog.
        boolean isDatedBack = starts.hasBacklog()
                && stored.getLastHeard() < starts.lastStart(rules.get().times());
        refresh(entity, stored, processed, isDatedBack ? starts.position() : context.currentSystemTimeMs());
    }

    private void refresh(String entity, TrackedEntity stored, Uptime processed, long now) {
        EntityTrack track = load(entity, stored.getOwner(), stored, now);
        track.reconcileVisits();
        track.testState(timers.processed());
        track.fireTimers(processed);
        track.updateContributions(timers.processed());
        if (track.hasChanged() || !stored.getWritten()) {
            save(entity, stored, track);
        } else {
            timers.schedule(entity, track);
        }
        if (track.hasExceededBudget()) {
            LOG.warn("Some geofences or alarms do not apply to entity {}: {}", entity, StateBudget.EXCEEDED);
        }
    }

    /** Writes the entities to the Kafka topic {@code state} whose last change has waited for a second. */
    void writeOverdue(long now) {
        List<String> due = unwritten.entrySet().stream()
                .takeWhile(entry -> hasIntervalPassed(entry.getValue(), now))
                .map(Map.Entry::getKey)
                .toList();
        for (String entity : due) {
            unwritten.remove(entity);
            refresh(entity, Uptime.NONE);
        }
        // A replay has ended or pauses, so no larger transaction is worth waiting for.
        if (!due.isEmpty() && Math.abs(now - appliedAt) > BACKLOG_MILLIS) {
            output.commitSoon();
        }
    }

    /**
     * Returns whether the minimum time between two writes of an entity has passed. The absolute difference is used
     * because {@code since} can lie in the future if it comes from another tracker with a wrong clock.
     */
    private static boolean hasIntervalPassed(long since, long now) {
        return Math.abs(now - since) >= WRITE_INTERVAL_MILLIS;
    }

    /** Tests the restored values without events, because the history still has those of their replay. */
    private TrackedEntity onUndo(String entity, TrackedEntity rest) {
        output.storeChanged();
        unwritten.putIfAbsent(entity, context.currentSystemTimeMs());
        EntityTrack track = load(entity, rest.getOwner(), rest);
        track.testReplayedState();
        boolean isOnlyReplayed = track.events().stream().allMatch(TrackerEvent::isReplayed);
        return isOnlyReplayed ? track.toRecord(rest.getWrittenAt(), /* written= */ false) : rest;
    }

    private void onDelete(String entity, @Nullable TrackedEntity last, boolean isErased) {
        if (last != null) {
            EntityTrack track = load(entity, last.getOwner(), last);
            output.periods(entity, isErased ? List.of() : track.reportPeriods());
            output.events(entity, endEvents(track, isErased), track::replayOf);
            Contributions.keysOf(entity, last.getContributions()).forEach(key -> output.contribution(key, null));
        }
        timers.cancel(entity);
        unwritten.remove(entity);
        output.stateTombstone(entity);
        if (rules.get().isMember(entity)) {
            members.request();
        }
    }

    /**
     * Returns the events that end the live visits and alarms of a deleted entity. Replayed ones stay as they are,
     * because the deletion did not happen at their time, and the same file may be replayed again.
     */
    private static List<TrackerEvent> endEvents(EntityTrack track, boolean isErased) {
        track.remove();
        List<TrackerEvent> live =
                track.events().stream().filter(event -> !event.isReplayed()).toList();
        if (isErased) {
            live.forEach(event -> event.payload().put(TrackerTopics.ERASED, true));
        }
        return live;
    }
}
