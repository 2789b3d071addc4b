package io.hereabouts.tracker.entity;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.event.SilenceRule;
import io.hereabouts.schemas.avro.AppliedReplay;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.schemas.status.TrackerLimit;
import io.hereabouts.tracker.aggregate.Contributions;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.alarm.LiveAlarms;
import io.hereabouts.tracker.alarm.Whereabouts;
import io.hereabouts.tracker.geofence.CollectionRules;
import io.hereabouts.tracker.geofence.GeofenceVisits;
import io.hereabouts.tracker.geofence.LateFixes;
import io.hereabouts.tracker.geofence.ReplayedTrips;
import io.hereabouts.tracker.geofence.Trip;
import io.hereabouts.tracker.message.MessageContent;
import io.hereabouts.tracker.message.Outcome;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StateBudget;
import io.hereabouts.tracker.message.TrackerEvent;
import io.hereabouts.tracker.rules.PendingRules;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.silence.SilenceTimers;
import io.hereabouts.tracker.time.Uptime;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of one entity. Publications change it through a {@link LiveTimeline}, a {@link LateTimeline} or a
 * {@link ReplayedTimeline}.
 *
 * <p>An instance is a working copy for one publication or timer check: the caller changes it, and then either stores
 * {@link #toRecord} and publishes {@link #events}, or discards both. It uses no clock, but can wait for the positions
 * of moving geofences, and for the world model. Times are epoch milliseconds. Not thread-safe.
 */
public final class EntityTrack {

    /** The value of {@code lastHeard} for a member of a silence rule that has never published. */
    public static final long NOT_HEARD = 0;

    private final String owner;
    private final List<TrackerEvent> events = new ArrayList<>();
    private final StateBudget budget;
    private final Whereabouts where;
    private final SilenceTimers silence;
    private final EntityValues values;
    private final EntityAlarms alarms;
    private final LateTimeline late;
    private final LiveTimeline live;
    private final EntityReplays replays;
    private final ReplayedTimeline replayed;
    private final Contributions contributions;
    private boolean areContributionsCurrent;
    private long lastHeard;
    private boolean hasOwnPosition;
    private long fixSources;
    private boolean changed;

    /**
     * Creates a working copy of the stored state. Call {@link #endRemoved} before any other step.
     *
     * @param owner the sender of the entity's first publication, against whose shares the entity counts
     * @param stored the stored state, or null for a new entity
     * @param now the time to use for the events that changes of geofences cause
     */
    public EntityTrack(
            String entity,
            String owner,
            @Nullable TrackedEntity stored,
            ResolvedRules resolved,
            PendingRules pending,
            long now) {
        this.owner = owner;
        this.lastHeard = stored == null ? NOT_HEARD : stored.getLastHeard();
        this.hasOwnPosition = stored != null && stored.getHasOwnPosition();
        this.fixSources = stored == null || stored.getFix() == null ? FixSources.NONE : stored.getFixSources();
        this.budget = new StateBudget(stored);
        this.where = whereabouts(entity, stored, resolved, pending, now);
        RuleSet document = resolved.geofences().document();
        List<SilenceRule> silenceRules = pending.silenceRulesFor(stored, document.silenceRules());
        this.silence = new SilenceTimers(entity, stored, document, silenceRules, resolved.members(), now);
        this.values = new EntityValues(stored, silence.hasOwnLiveMessages(), budget::reach);
        this.alarms = new EntityAlarms(
                stored == null ? List.of() : stored.getAlarmTracks(),
                pending.alarmsFor(stored, resolved.alarms()),
                where,
                now,
                budget);
        this.late = new LateTimeline(stored == null ? List.of() : stored.getLateMessages(), alarms);
        this.live = new LiveTimeline(
                values, silence, alarms, late, stored == null ? null : stored.getWaitingFix(), this::emit);
        this.replays = new EntityReplays(stored, values, alarms);
        this.replayed = new ReplayedTimeline(
                values, alarms, replays, stored == null ? null : stored.getWaitingReplayedFix(), this::emit);
        this.contributions = new Contributions(
                entity,
                stored == null ? List.of() : stored.getContributions(),
                resolved.aggregates(),
                new AsMember(/* isReplayed= */ false),
                new AsMember(/* isReplayed= */ true),
                budget);
    }

    private Whereabouts whereabouts(
            String entity, @Nullable TrackedEntity stored, ResolvedRules resolved, PendingRules pending, long now) {
        CollectionRules rules = resolved.geofences().withPending(pending.collections());
        GeofenceVisits visits = GeofenceVisits.live(entity, owner, now, budget);
        Trip trip = stored == null
                ? new Trip(rules, visits, null, null, List.of())
                : new Trip(rules, visits, stored.getFix(), fixTopicOf(stored), stored.getTracks());
        LateFixes gaps = new LateFixes(rules, visits, trip, stored == null ? List.of() : stored.getTripGaps());
        ReplayedTrips trips = new ReplayedTrips(
                rules,
                GeofenceVisits.replayed(entity, owner, budget),
                stored == null ? List.of() : stored.getReplayedTrips());
        return new Whereabouts(entity, rules, resolved.world(), trip, gaps, trips);
    }

    /** Ends the geofence visits and the alarms that the current rules no longer define. */
    public void endRemoved() {
        emit(where.live().exitRemoved());
        emit(alarms.clearRemoved());
    }

    private void emit(List<TrackerEvent> caused) {
        if (!caused.isEmpty()) {
            events.addAll(caused);
        }
    }

    /** Returns the topic name of the last live fix. For a record of version 2.0.0, it is found by the fix's time. */
    private static @Nullable String fixTopicOf(TrackedEntity stored) {
        if (stored.getFixTopic() != null || stored.getFix() == null) {
            return stored.getFixTopic();
        }
        return stored.getPayloads().stream()
                .filter(payload -> payload.getTime() == stored.getFix().getTime())
                .map(StatePayload::getTopic)
                .findFirst()
                .orElse(null);
    }

    /**
     * Applies a publication about the entity, after the timers that were due before it.
     *
     * @return whether the publication was current, late or replayed, or too large for some alarms
     * @throws TooComplexException if testing the location against a geofence collection takes too much work, or if
     *     the new visits exceed the {@link StateBudget}
     */
    public Outcome apply(Report report, Uptime uptime) {
        changed = true;
        live.fireTimersBefore(report, uptime);
        replayed.waiting().fire(uptime.provenAt(report.appendedAt()));
        MessageContent message = new MessageContent(
                report, where::properties, report.isLive() ? values::live : () -> replayed.valuesFor(report));
        if (report.isWill()) {
            live.applyWill(message);
            return Outcome.APPLIED;
        }
        if (report.isResult()) {
            // A place counts as live only while its result does.
            silence.forget(report.topic());
        }
        if (report.clearsResult()) {
            live.clearResult(report);
            return Outcome.APPLIED;
        }
        boolean isFirst = !isHeard();
        hasOwnPosition |= report.isLive() && report.isOwnFix();
        if (report.isLive() && report.fix() != null) {
            fixSources = FixSources.with(fixSources, FixSources.of(report.publication()));
        }
        if (report.isLive() || report.isResult() || !silence.hasOwnLiveMessages()) {
            lastHeard = Math.max(lastHeard, report.appendedAt());
        }
        Outcome outcome = report.isLive() ? live.apply(message) : replayed.apply(message);
        if (isFirst) {
            emit(silence.reconcile(where.live().fix()));
        }
        return message.hasSkippedTests() || live.hasSkippedTests() ? Outcome.DEAD_LETTER : outcome;
    }

    /**
     * Clears all alarms, and ends the live visits, because the entity no longer exists. The caller must
     * publish the events, and delete the state.
     */
    public void remove() {
        emit(late.endUploadEarly());
        emit(alarms.removeTopics(topic -> true));
        emit(where.live().removeFix());
    }

    /**
     * Removes the values of a feed's item, and the alarms and silences that depend on them. If anybody else has given a
     * fix, the last fix stays, because it is still the best that is known. So do the visits of the collections that
     * follow other topic names.
     *
     * @return false if the entity has ended with the item. The caller must then discard this working copy.
     */
    public boolean removeItem(ItemRemoval item, Report request) {
        changed = true;
        ByteBuffer lostFields = values.remove(item);
        fixSources = FixSources.without(fixSources, item);
        if (item.last() && !values.hasOwnLiveValues()) {
            return false;
        }
        if (values.live().on(item.topic()) == null) {
            silence.stopWatching(item.topic());
        }
        if (item.last()) {
            // After a change of the item's topic name, its alarms and visits go on.
            emit(late.endUploadEarly());
            if (values.live().on(item.topic()) == null) {
                endTopic(item.topic());
            } else {
                // Somebody else uses the topic name too, so only the alarms end that need the lost values.
                Report loss = request.asWill(item.topic(), lostFields);
                emit(new LiveAlarms(alarms.selectOpen())
                        .apply(new MessageContent(loss, where::properties, values::live), /* isLatestFix= */ false));
            }
            if (fixSources == FixSources.NONE) {
                live.waiting().endTopic(item.topic());
                emit(where.live().removeFix());
                hasOwnPosition = false;
            }
            emit(alarms.reconcile(TrackerEvent.REMOVED));
        }
        live.testState(Math.max(request.appendedAt(), lastHeard));
        return true;
    }

    /** Returns whether the entity has no fix, or somebody who has given a fix still publishes about the entity. */
    public boolean hasSourceForFix() {
        return where.live().fix() == null || fixSources != FixSources.NONE;
    }

    private void endTopic(String topic) {
        emit(alarms.removeTopics(topic::equals));
        live.waiting().endTopic(topic);
        emit(where.live()
                .endTopic(
                        topic,
                        values.live().payloads().stream()
                                .map(StatePayload::getTopic)
                                .toList()));
    }

    /** Tests the fix that the latest state shows against the current geofences, and emits the resulting events. */
    public void reconcileVisits() {
        live.reconcileVisits();
    }

    /**
     * Fires the timers that have elapsed by the end of the uptime, including those of new and changed silence rules.
     * The caller must already have applied all publications up to that time.
     */
    public void fireTimers(Uptime uptime) {
        live.fireTimers(uptime);
        replayed.waiting().fire(uptime);
    }

    /**
     * Tests the alarms on the state. Call it before {@link #fireTimers}, so that no timer raises an alarm whose
     * condition has ended.
     *
     * @param processed the uptime whose publications have all been applied
     */
    public void testState(Uptime processed) {
        live.testState(processed.until() == 0 ? 0 : Math.max(processed.until(), lastHeard));
        testReplayedState();
    }

    /** Like {@link #testState}, for the replayed values alone. */
    public void testReplayedState() {
        if (showsReplay()) {
            emit(replayed.testState());
        }
    }

    /**
     * Returns the time at which the next timer elapses, assuming that no further outage interrupts the uptime. Returns
     * {@link Uptime#NEVER} if no timer is running.
     */
    public long nextDue(Uptime uptime) {
        return Math.min(
                Math.min(live.nextDue(uptime), replayed.waiting().nextDue(uptime)), contributions.nextDue(uptime));
    }

    /** Computes what the entity contributes to aggregates. Call it after all other changes to this working copy. */
    public void updateContributions(Uptime processed) {
        if (!areContributionsCurrent) {
            contributions.update(processed);
            areContributionsCurrent = true;
        }
    }

    /** Returns the records for the Kafka topic {@code contributions}, by key. A null value is a tombstone. */
    public Map<String, byte @Nullable []> contributionRecords() {
        return contributions.records();
    }

    /** The latest state, as aggregates read it. */
    private final class AsMember implements Contributions.Member {

        private final boolean isReplayed;

        /** The replay to whose values and trip the state is limited; null for none. */
        private final @Nullable AppliedReplay only;

        AsMember(boolean isReplayed) {
            this.isReplayed = isReplayed;
            this.only = null;
        }

        AsMember(AppliedReplay only) {
            this.isReplayed = true;
            this.only = only;
        }

        @Override
        public List<Contributions.Member> byReplay() {
            return isReplayed ? Lists.transform(replays.toRecords().reversed(), AsMember::new) : List.of();
        }

        @Override
        public Values values() {
            if (only != null) {
                return new Values(only.getOwnPayloads());
            }
            if (isReplayed) {
                return replays.valuesOfActive().onTopics(topic -> !TrackerTopics.isAggregate(topic));
            }
            return silence.hasOwnLiveMessages() ? values.live() : Values.NONE;
        }

        @Override
        public Measured age(Values read) {
            return isReplayed
                    ? read.times()
                            .max(Comparator.comparingLong(Measured::arrival))
                            .orElse(new Measured(0, 0))
                    : Measured.ofEntity(where.live().fix(), read, lastHeard);
        }

        @Override
        public String replayOf(Measured value) {
            return replays.idOf(value);
        }

        @Override
        public List<Long> replayedTimesOf(Measured value) {
            return replays.boundsOf(value);
        }

        /** Only the entities that have published on the collection's topic filter belong to it. */
        @Override
        public List<String> geofences(String collection) {
            CollectionRule rule = Objects.requireNonNull(where.rules().collectionRule(collection));
            return values().onTopics(rule.topic()::matches).payloads().isEmpty()
                    ? List.of()
                    : where.geofencesAround(collection, fix());
        }

        private @Nullable StateFix fix() {
            if (!isReplayed) {
                return where.live().fix();
            }
            ReplayedTrip trip = only == null || only.getOwnTrip() == null ? replays.tripOfActive() : only.getOwnTrip();
            return trip == null ? null : trip.getFix();
        }

        @Override
        public Map<String, String> properties() {
            return where.properties();
        }
    }

    /** Emits the records for the history that say how long the open visits of replays have lasted so far. */
    public void recordOpenVisits() {
        emit(where.replayed().recordOpenVisits());
    }

    /** Returns whether {@link #reportPeriods} cannot wait: for a replayed event, or because another replay has begun. */
    public boolean mustReportPeriods() {
        return replays.hasUnreportedPredecessor() || Iterables.any(events(), TrackerEvent::isReplayed);
    }

    /** Returns the periods of replays of which the history has not been told yet, and marks them as told. */
    public List<ReplayPeriod> reportPeriods() {
        return replays.report();
    }

    /** Returns the id of the replay that has caused a replayed event. */
    public String replayOf(TrackerEvent event) {
        return replays.idAt(event.time());
    }

    private boolean showsReplay() {
        return where.live().fix() == null && !silence.hasOwnLiveMessages();
    }

    private boolean isHeard() {
        return lastHeard != NOT_HEARD;
    }

    /** Returns whether the latest state has anything to say about the entity: that it has published, or is silent. */
    public boolean isWorthListing() {
        return isHeard() || !silence.silentRules().isEmpty();
    }

    /**
     * Returns whether the state may be deleted after {@code tracker.retention}. A member of a silence rule would join
     * that rule again, and be reported again. An unchanged result of an aggregate would not be published again.
     */
    public boolean mayExpire() {
        return !silence.isWatchedMember()
                && values.live().onTopics(TrackerTopics::isAggregate).payloads().isEmpty();
    }

    /** Returns whether a visit, a place or an alarm was left out, because the state would have become too large. */
    public boolean hasExceededBudget() {
        return budget.isExceeded();
    }

    /** Returns the limits that the changes to this working copy have reached. */
    public Set<TrackerLimit> reachedLimits() {
        return budget.reachedLimits();
    }

    public boolean hasChanged() {
        return changed
                || where.live().hasChanged()
                || live.waiting().hasChanged()
                || replayed.waiting().hasChanged()
                || late.hasChanged()
                || where.replayed().hasChanged()
                || silence.hasChanged()
                || contributions.hasChanged()
                || alarms.hasChanged();
    }

    /** Returns the events that the changes to this working copy have caused, in the order in which to publish them. */
    public List<TrackerEvent> events() {
        return events;
    }

    /**
     * Returns the record to save in the state store.
     *
     * @param writtenAt the time at which the entity was last written to the Kafka topic {@code state}
     * @param written whether that write includes the entity's last change
     */
    public TrackedEntity toRecord(long writtenAt, boolean written) {
        return new TrackedEntity(
                lastHeard,
                owner,
                where.live().fix(),
                values.live().payloads(),
                where.live().tracks(),
                silence.timers(),
                writtenAt,
                written,
                where.live().fixTopic(),
                silence.liveTopics(),
                where.replayed().toRecords(),
                alarms.toRecords(),
                where.live().fix() == null ? List.of() : where.late().toRecords(),
                contributions.toStored(),
                values.replayed().payloads(),
                late.toRecords(),
                hasOwnPosition,
                live.waiting().toRecord(),
                replayed.waiting().toRecord(),
                fixSources,
                replays.toRecords(),
                replays.unlistedSince());
    }

    /**
     * Returns the record for the Kafka topic {@code state}, which is the part of the entity's state that applications
     * read. Until the entity's first live message, the record shows the end of the newest replay.
     */
    public EntityState toLatestState() {
        boolean showsReplay = showsReplay();
        ReplayedTrip shown = showsReplay ? where.replayed().newest() : null;
        List<StateGeofence> geofences = new ArrayList<>();
        for (CollectionTrack track : shown == null ? where.live().tracks() : shown.getTracks()) {
            String collection = track.getCollection();
            CollectionRule rule = where.rules().collectionRule(collection);
            if (rule != null) {
                for (CollectionVisit visit : track.getVisits()) {
                    geofences.add(
                            new StateGeofence(collection, visit.getGeofence(), visit.getSince(), rule.isMoving()));
                }
            }
        }
        return new EntityState(
                lastHeard,
                shown == null ? where.live().fix() : shown.getFix(),
                shown != null,
                values.shown(showsReplay),
                geofences,
                silence.silentRules(),
                alarms.raised(/* withReplayed= */ !silence.isEntityLive(), values::showsOnlyReplayedResults));
    }
}
