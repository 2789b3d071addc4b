package io.hereabouts.tracker.entity;

import io.hereabouts.schemas.avro.AlarmTrack;
import io.hereabouts.schemas.avro.AppliedReplay;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.StoredWaitingFix;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.state.Values;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Removes what a replay has left in the state of an entity: values, trips and alarms. If it was the entity's last
 * replay, the values and the position from before it come back. An undo causes no event. Stateless.
 */
final class ReplayUndo {

    private ReplayUndo() {}

    /** Returns the state without a replay, or null if nothing else is left. */
    static @Nullable TrackedEntity without(AppliedReplay replay, TrackedEntity state) {
        TrackedEntity rest = TrackedEntity.newBuilder(state)
                .setWritten(false)
                .setReplayedPayloads(valuesAfter(replay, state))
                .setReplayedTrips(tripsAfter(replay, state))
                .setAlarmTracks(state.getAlarmTracks().stream()
                        .map(track -> without(replay, track))
                        .toList())
                .setWaitingReplayedFix(
                        isFrom(replay, state.getWaitingReplayedFix()) ? null : state.getWaitingReplayedFix())
                .setReplays(state.getReplays().stream()
                        .filter(other -> !other.getId().equals(replay.getId()))
                        .map(other -> without(replay, other))
                        .toList())
                .build();
        boolean isEmpty = rest.getFix() == null
                && rest.getPayloads().isEmpty()
                && (rest.getLiveTopics() == null || rest.getLiveTopics().isEmpty())
                && rest.getReplayedPayloads().isEmpty()
                && rest.getReplayedTrips().isEmpty();
        return isEmpty ? null : rest;
    }

    private static List<StatePayload> valuesAfter(AppliedReplay replay, TrackedEntity state) {
        List<StatePayload> all = Objects.requireNonNullElse(state.getReplayedPayloads(), List.of());
        Values others = new Values(without(replay, all));
        Values before = new Values(replay.getPayloadsBefore()).onTopics(topic -> !TrackerTopics.isAggregate(topic));
        List<StatePayload> payloads = new ArrayList<>(
                before.onTopics(topic -> others.on(topic) == null).payloads());
        for (StatePayload other : others.payloads()) {
            // If the replay has replaced only some older fields of a payload, these come back too.
            StatePayload earlier = before.on(other.getTopic());
            payloads.add(
                    earlier != null && earlier.getTime() == other.getTime() && earlier.getDelay() == other.getDelay()
                            ? earlier
                            : other);
        }
        payloads.sort(Comparator.comparingLong(StatePayload::getTime));
        return payloads;
    }

    private static List<StatePayload> without(AppliedReplay replay, List<StatePayload> payloads) {
        Values all = new Values(payloads);
        Values rest = all.onlyFresh(measured -> !EntityReplays.hasSet(replay, measured));
        return payloads.stream()
                .map(each -> TrackerTopics.isAggregate(each.getTopic()) ? each : rest.on(each.getTopic()))
                .filter(Objects::nonNull)
                .toList();
    }

    private static List<ReplayedTrip> tripsAfter(AppliedReplay replay, TrackedEntity state) {
        List<ReplayedTrip> trips = new ArrayList<>(state.getReplayedTrips());
        trips.removeIf(trip -> trip.getReplay().equals(replay.getId()));
        ReplayedTrip before = replay.getTripBefore();
        if (before != null && (trips.isEmpty() || trips.getLast().getFix().getTime() < before.getSince())) {
            trips.add(before);
        }
        return trips;
    }

    private static AlarmTrack without(AppliedReplay replay, AlarmTrack track) {
        return AlarmTrack.newBuilder(track)
                .setReplayed(track.getReplayed().stream()
                        .filter(span -> !span.getReplay().equals(replay.getId()))
                        .toList())
                .build();
    }

    /** Keeps the undo of a later replay from bringing an undone replay back. */
    private static AppliedReplay without(AppliedReplay replay, AppliedReplay other) {
        ReplayedTrip trip = other.getTripBefore();
        return AppliedReplay.newBuilder(other)
                .setPayloadsBefore(without(replay, other.getPayloadsBefore()))
                .setTripBefore(trip == null || trip.getReplay().equals(replay.getId()) ? null : trip)
                .build();
    }

    private static boolean isFrom(AppliedReplay replay, @Nullable StoredWaitingFix waiting) {
        if (waiting == null) {
            return false;
        }
        long arrival = waiting.getMessages().getFirst().getAppendedAt();
        return arrival >= replay.getFirstArrival() && arrival <= replay.getLastArrival();
    }
}
