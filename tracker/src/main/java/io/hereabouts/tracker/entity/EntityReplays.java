package io.hereabouts.tracker.entity;

import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.AppliedReplay;
import io.hereabouts.schemas.avro.ReplayedAlarms;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.tracker.alarm.EntityAlarms;
import io.hereabouts.tracker.alarm.ReplayedAlarmSpans;
import io.hereabouts.tracker.geofence.ReplayedTrips;
import io.hereabouts.tracker.message.Report;
import io.hereabouts.tracker.message.StateBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The replays that have left something in the state of one entity, the most recently active one last. They tell which
 * replay has caused an event, what the history must replace, and what a {@link ReplayUndo} removes. Each keeps its own
 * values, and its newest trip and alarms, so that an undo can restore the state from the replays that are left.
 *
 * <p>An instance is a working copy that belongs to an {@link EntityTrack}. Times are epoch milliseconds. Not
 * thread-safe.
 */
final class EntityReplays {

    /** Limits the state if each message has another id. An undo misses the values of older replays. */
    private static final int MAX_REPLAYS = 32;

    /** The number of recent replays that stay even if all of their state is replaced. Each message writes them. */
    private static final int RESTORABLE_REPLAYS = 8;

    /** The limit for the values, trips and alarms of the replays that are not active. */
    private static final int MAX_KEPT_BYTES = 48 << 10;

    /** A parked device repeats an old fix, which must not stretch the period over the days before. */
    private static final long MAX_FIX_AGE = Duration.ofHours(1).toMillis();

    private final EntityValues values;
    private final EntityAlarms alarms;
    private List<AppliedReplay> replays;
    private @Nullable Long unlistedSince;

    /** @param stored the stored state, or null for a new entity */
    EntityReplays(@Nullable TrackedEntity stored, EntityValues values, EntityAlarms alarms) {
        this.replays = stored == null ? List.of() : stored.getReplays();
        this.unlistedSince = stored == null ? null : stored.getUnlistedSince();
        this.values = values;
        this.alarms = alarms;
    }

    /** Returns whether the entity's last replayed message was from this replay. */
    boolean isActive(String id) {
        return !replays.isEmpty() && replays.getLast().getId().equals(id);
    }

    /** Returns whether the period of the active replay begins at or before a time. */
    boolean reachesBackTo(long time) {
        return !replays.isEmpty() && replays.getLast().getSince() <= time;
    }

    /** Adds a message to the period of its replay. Call it before the message changes the values or the trips. */
    void add(String id, Report report) {
        long time = report.reading().time();
        long fixTime = report.fix() == null ? time : report.fix().time();
        replays = new ArrayList<>(replays);
        if (!isActive(id)) {
            suspendActive(report.appendedAt());
        }
        AppliedReplay before = remove(id);
        if (before == null) {
            makeRoom();
            before = begin(id, time, report.appendedAt());
        }
        Values own = new Values(before.getOwnPayloads());
        // All values are from an entity's only replay, so that case needs no copy.
        if (!report.isResult() && (!replays.isEmpty() || !own.payloads().isEmpty())) {
            var measured = new Measured(Math.min(time, report.appendedAt()), report.appendedAt());
            own = own.after(report.topic(), report.publication().getPayload(), measured);
        }
        long first = time - fixTime > MAX_FIX_AGE ? time : Math.min(time, fixTime);
        long last = Math.max(time, fixTime);
        ReplayedTimes rows = null;
        if (report.isResult()) {
            rows = timesOf(before).union(ReplayedTimes.ofResult(report.publication(), time));
        } else if (!continuesLastRun(before, first, last)) {
            rows = timesOf(before).union(ReplayedTimes.of(first, List.of(), last));
        }
        Long firstFix = before.getFirstFix();
        if (report.fix() != null && (firstFix == null || first < firstFix)) {
            firstFix = first;
        }
        replays.add(new AppliedReplay(
                id,
                rows == null ? before.getSince() : rows.first(),
                Math.max(before.getUntil(), last),
                rows == null ? before.getGaps() : rows.gaps(),
                before.getFirstArrival(),
                report.appendedAt(),
                before.getMessages() + (report.isResult() ? 0 : 1),
                firstFix,
                /* reported= */ false,
                own.payloads(),
                before.getOwnAlarms(),
                before.getOwnTrip()));
    }

    private static boolean continuesLastRun(AppliedReplay replay, long first, long last) {
        return first
                        >= (replay.getGaps().isEmpty()
                                ? replay.getSince()
                                : replay.getGaps().getLast())
                && last - replay.getUntil() <= ReplayedTimes.MAX_PAUSE.toMillis();
    }

    private static ReplayedTimes timesOf(AppliedReplay replay) {
        return ReplayedTimes.of(replay.getSince(), replay.getGaps(), replay.getUntil());
    }

    private @Nullable AppliedReplay remove(String id) {
        for (int index = replays.size() - 1; index >= 0; index--) {
            if (replays.get(index).getId().equals(id)) {
                return replays.remove(index);
            }
        }
        return null;
    }

    /** Saves the values, the trip and the alarms of the active replay, before another replay displaces them. */
    private void suspendActive(long arrival) {
        Values all = values.replayed().onTopics(topic -> !TrackerTopics.isAggregate(topic));
        if (replays.isEmpty()) {
            if (all.payloads().isEmpty() && alarms.where().replayed().newest() == null) {
                return;
            }
            // Version 4.2.0 has not listed its replays.
            replays.add(AppliedReplay.newBuilder(begin(ReplayId.NONE, 0, 0))
                    .setLastArrival(arrival - 1)
                    .build());
        }
        AppliedReplay active = replays.removeLast();
        AppliedReplay.Builder saved = AppliedReplay.newBuilder(active);
        if (replays.isEmpty() && active.getOwnPayloads().isEmpty()) {
            saved.setOwnPayloads(all.payloads());
        }
        saved.setOwnTrip(ReplayedTrips.SPANS.newestOf(
                active.getId(), alarms.where().replayed().toRecords(), active.getOwnTrip()));
        Map<String, ReplayedAlarms> ownAlarms = new HashMap<>();
        for (AlarmTrack track : alarms.toRecords()) {
            ownAlarms.compute(
                    track.getRule(),
                    (rule, _) -> ReplayedAlarmSpans.SPANS.newestOf(
                            active.getId(),
                            track.getReplayed(),
                            active.getOwnAlarms().get(rule)));
        }
        replays.add(saved.setOwnAlarms(ownAlarms).build());
        long bytes = 0;
        for (int index = replays.size() - 1; index >= 0; index--) {
            AppliedReplay replay = replays.get(index);
            bytes += StateBudget.bytesOf(replay);
            if (bytes > MAX_KEPT_BYTES) {
                replays.set(
                        index,
                        AppliedReplay.newBuilder(replay)
                                .setOwnPayloads(List.of())
                                .setOwnAlarms(Map.of())
                                .setOwnTrip(null)
                                .build());
            }
        }
    }

    private void makeRoom() {
        replays.subList(0, Math.max(0, replays.size() + 1 - RESTORABLE_REPLAYS)).stream()
                .filter(replay -> replay.getReported() && !hasLeftState(replay))
                .toList()
                .forEach(this::unlist);
        if (replays.size() == MAX_REPLAYS) {
            unlist(replays.getFirst());
        }
    }

    private void unlist(AppliedReplay replay) {
        remove(replay.getId());
        unlistedSince = unlistedSince == null ? replay.getSince() : Math.min(unlistedSince, replay.getSince());
    }

    private static AppliedReplay begin(String id, long time, long arrival) {
        return new AppliedReplay(
                id,
                time,
                time,
                /* gaps= */ List.of(),
                arrival,
                arrival,
                /* messages= */ 0L,
                /* firstFix= */ null,
                /* reported= */ false,
                List.of(),
                Map.of(),
                /* ownTrip= */ null);
    }

    private boolean hasLeftState(AppliedReplay replay) {
        return values.replayed().times().anyMatch(measured -> hasSet(replay, measured))
                || alarms.where().replayed().toRecords().stream()
                        .map(ReplayedTrip::getReplay)
                        .anyMatch(replay.getId()::equals)
                || alarms.toRecords().stream().anyMatch(track -> hasTested(replay, track));
    }

    /** Returns whether a replayed value has arrived during a replay. */
    static boolean hasSet(AppliedReplay replay, Measured value) {
        return value.arrival() >= replay.getFirstArrival() && value.arrival() <= replay.getLastArrival();
    }

    private static boolean hasTested(AppliedReplay replay, AlarmTrack track) {
        return track.getReplayed().stream().anyMatch(span -> span.getReplay().equals(replay.getId()));
    }

    /** Returns the values at the last replayed message. The newer values of other replays do not hide them. */
    Values valuesOfActive() {
        AppliedReplay active = replays.isEmpty() ? null : replays.getLast();
        return active != null && isHidden(active) ? new Values(active.getOwnPayloads()) : values.replayed();
    }

    /** Returns the trip at the end of the active replay's period, or the newest trip if that replay has no id. */
    @Nullable
    ReplayedTrip tripOfActive() {
        boolean hasNoId = replays.isEmpty() || isActive(ReplayId.NONE);
        return alarms.where()
                .replayed()
                .tripAt(hasNoId ? Long.MAX_VALUE : replays.getLast().getUntil());
    }

    /** Returns the id of the replay that has set a replayed value. */
    String idOf(Measured value) {
        return replayOf(value).map(AppliedReplay::getId).orElse(ReplayId.NONE);
    }

    /** Returns the {@linkplain ReplayedTimes#bounds bounds} of that replay's rows; empty if it has no id. */
    List<Long> boundsOf(Measured value) {
        return replayOf(value)
                .filter(replay -> !replay.getId().equals(ReplayId.NONE))
                .map(replay -> timesOf(replay).bounds())
                .orElse(List.of());
    }

    private Optional<AppliedReplay> replayOf(Measured value) {
        return replays.reversed().stream()
                .filter(replay -> hasSet(replay, value))
                .findFirst();
    }

    private boolean isHidden(AppliedReplay replay) {
        return !replay.getId().equals(ReplayId.NONE)
                && !replay.getOwnPayloads().isEmpty()
                && values.replayed().newestTime().orElse(Long.MIN_VALUE) > replay.getUntil();
    }

    /** Returns the id of the replay to which a replayed event or fix with this time belongs. */
    String idAt(long time) {
        for (AppliedReplay replay : replays.reversed()) {
            if (time >= replay.getSince() && time <= replay.getUntil()) {
                return replay.getId();
            }
        }
        return replays.isEmpty() ? ReplayId.NONE : replays.getLast().getId();
    }

    /** Extends the period of the active replay to an event on the way from the trip that it continues. */
    void include(long time) {
        AppliedReplay active = replays.isEmpty() ? null : replays.getLast();
        if (active != null && time < active.getSince() && idAt(time).equals(active.getId())) {
            replays = new ArrayList<>(replays);
            replays.set(
                    replays.size() - 1,
                    AppliedReplay.newBuilder(active).setSince(time).build());
        }
    }

    /** Lets the positions of the active replay begin with such an event at a geofence. */
    void includeInTrip(long time) {
        AppliedReplay active = replays.isEmpty() ? null : replays.getLast();
        if (active != null
                && active.getFirstFix() != null
                && time < active.getFirstFix()
                && time >= active.getSince()) {
            replays = new ArrayList<>(replays);
            replays.set(
                    replays.size() - 1,
                    AppliedReplay.newBuilder(active).setFirstFix(time).build());
        }
    }

    /**
     * Returns whether the replay before the active one has an unreported period. That period must be reported at once,
     * because further replays can displace the replay, and what it knows of its alarms.
     */
    boolean hasUnreportedPredecessor() {
        return replays.size() > 1 && !replays.get(replays.size() - 2).getReported();
    }

    /** Returns the periods that have changed since the last call. */
    List<ReplayPeriod> report() {
        if (replays.stream().allMatch(AppliedReplay::getReported)) {
            return List.of();
        }
        List<ReplayPeriod> periods = replays.stream()
                .filter(replay -> !replay.getReported() && !replay.getId().equals(ReplayId.NONE))
                .map(this::periodOf)
                .toList();
        replays = new ArrayList<>(replays);
        replays.replaceAll(
                replay -> AppliedReplay.newBuilder(replay).setReported(true).build());
        return periods;
    }

    private ReplayPeriod periodOf(AppliedReplay replay) {
        return new ReplayPeriod(
                replay.getId(),
                replay.getSince(),
                replay.getUntil(),
                replay.getGaps(),
                replay.getFirstArrival(),
                replay.getMessages(),
                replay.getFirstFix(),
                alarms.namesOfAlarms(track -> !hasTested(replay, track)),
                new ReplayedAlarmSpans(alarms, replay.getId()).tested(replay.getSince()),
                alarms.where().rules().undetectedEdges());
    }

    /** Returns the first event time of the replays that have had to make room; null if there are none. */
    @Nullable
    Long unlistedSince() {
        return unlistedSince;
    }

    List<AppliedReplay> toRecords() {
        return replays;
    }
}
