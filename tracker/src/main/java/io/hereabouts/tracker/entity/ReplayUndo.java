package io.hereabouts.tracker.entity;

import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.AppliedReplay;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.tracker.alarm.ReplayedAlarmSpans;
import io.hereabouts.tracker.geofence.ReplayedTrips;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Removes what a replay has left in the state of an entity: values, trips and alarms. Those of the other replays
 * come back. An undo causes no event. Stateless.
 */
final class ReplayUndo {

    private ReplayUndo() {}

    /** Returns the state without a replay, or null if nothing else is left. */
    static @Nullable TrackedEntity without(AppliedReplay replay, TrackedEntity state) {
        List<AppliedReplay> others = state.getReplays().stream()
                .filter(other -> !other.getId().equals(replay.getId()))
                .toList();
        // A fix that waits is released as soon as another replay becomes active.
        boolean isActive = state.getReplays().getLast().getId().equals(replay.getId());
        TrackedEntity rest = TrackedEntity.newBuilder(state)
                .setWritten(false)
                .setReplayedPayloads(valuesAfter(replay, others, state))
                .setReplayedTrips(ReplayedTrips.SPANS.without(
                        replay.getId(),
                        state.getReplayedTrips(),
                        others.reversed().stream().map(AppliedReplay::getOwnTrip)))
                .setAlarmTracks(state.getAlarmTracks().stream()
                        .map(track -> alarmsAfter(replay, others, track))
                        .toList())
                .setWaitingReplayedFix(isActive ? null : state.getWaitingReplayedFix())
                .setReplays(others)
                .build();
        boolean isEmpty = rest.getFix() == null
                && rest.getPayloads().isEmpty()
                && (rest.getLiveTopics() == null || rest.getLiveTopics().isEmpty())
                && rest.getReplayedPayloads().isEmpty()
                && rest.getReplayedTrips().isEmpty();
        return isEmpty ? null : rest;
    }

    /** Removes all values that have arrived during the replay, because those of simultaneous replays come back. */
    private static List<StatePayload> valuesAfter(
            AppliedReplay replay, List<AppliedReplay> others, TrackedEntity state) {
        Values all = new Values(Objects.requireNonNullElse(state.getReplayedPayloads(), List.of()));
        Values rest = all.onlyFresh(measured -> !EntityReplays.hasSet(replay, measured));
        for (AppliedReplay other : others) {
            rest = rest.mergedWith(new Values(other.getOwnPayloads()));
        }
        return rest.payloads();
    }

    private static AlarmTrack alarmsAfter(AppliedReplay replay, List<AppliedReplay> others, AlarmTrack track) {
        return AlarmTrack.newBuilder(track)
                .setReplayed(ReplayedAlarmSpans.SPANS.without(
                        replay.getId(),
                        track.getReplayed(),
                        others.reversed().stream()
                                .map(other -> other.getOwnAlarms().get(track.getRule()))))
                .build();
    }
}
