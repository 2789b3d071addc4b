package io.hereabouts.tracker.geofence;

import static io.hereabouts.tracker.message.TrackerEvent.concat;
import static io.hereabouts.tracker.message.TrackerEvent.ofEach;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.schemas.avro.CollectionTrack;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.tracker.message.ReplayedSpans;
import io.hereabouts.tracker.message.TrackerEvent;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replayed fixes of one entity, as {@link Trip}s that cover separate {@link ReplayedSpans} of event time.
 *
 * <p>An instance is a working copy that belongs to an {@code EntityTrack}. Not thread-safe.
 */
public final class ReplayedTrips {

    public static final ReplayedSpans<ReplayedTrip> SPANS = new ReplayedSpans<>(
            ReplayedTrip::getSince,
            trip -> trip.getFix().getTime(),
            ReplayedTrip::getReplay,
            (trip, since) -> new ReplayedTrip(
                    since, trip.getFix(), trip.getFixTopic(), trip.getTracks(), trip.getRecorded(), trip.getReplay()));

    private final CollectionRules rules;
    private final GeofenceVisits visits;
    private final List<ReplayedTrip> trips;
    private boolean changed;

    public ReplayedTrips(CollectionRules rules, GeofenceVisits visits, List<ReplayedTrip> stored) {
        this.rules = rules;
        this.visits = visits;
        this.trips = new ArrayList<>(stored);
    }

    /** Makes room for a fix whose time other replays may have covered; see {@link ReplayedSpans#vacate}. */
    public void vacate(long time, String replay) {
        changed |= SPANS.vacate(trips, time, replay);
    }

    /**
     * Applies a replayed fix to its trip. A fix whose time has already been replayed is ignored, like a late fix.
     *
     * @throws TooComplexException if testing the location against a geofence collection takes too much work
     */
    public Trip.Move apply(Fix reported, String topic, String replay) {
        StateFix fix = GeofenceVisits.stateAfter(null, reported);
        int index = SPANS.indexAt(trips, fix.getTime());
        ReplayedTrip before = index < 0 ? null : trips.get(index);
        if (before != null && (fix.getTime() < before.getFix().getTime() || isLastFix(before, fix, topic))) {
            return new Trip.Move(/* isLatest= */ false, List.of());
        }
        // The history needs each replay's own part of a visit, because it can undo or replace any of them.
        List<TrackerEvent> exits =
                before == null || before.getReplay().equals(replay) ? List.of() : exitsInHistory(before);
        Trip trip = before == null ? new Trip(rules, visits, null, null, List.of()) : open(before);
        List<TrackerEvent> events =
                concat(trip.exitRemoved(), trip.apply(reported, topic).events());
        if (before != null) {
            // The open visits continue in the new trip, so the earlier trip must no longer end them in the history.
            trips.set(index, recorded(before));
        }
        SPANS.add(
                trips,
                index,
                new ReplayedTrip(fix.getTime(), fix, topic, trip.tracks(), /* recorded= */ false, replay),
                visits.stateBudget());
        changed = true;
        return new Trip.Move(/* isLatest= */ true, concat(exits, events));
    }

    private static boolean isLastFix(ReplayedTrip trip, StateFix fix, String topic) {
        return trip.getFix().equals(fix) && trip.getFixTopic().equals(topic);
    }

    private Trip open(ReplayedTrip stored) {
        return new Trip(rules, visits, stored.getFix(), stored.getFixTopic(), stored.getTracks());
    }

    /** Returns the last trip that begins at or before a time; null if there is none. */
    public @Nullable ReplayedTrip tripAt(long time) {
        int index = SPANS.indexAt(trips, time);
        return index < 0 ? null : trips.get(index);
    }

    /** Tests the last fix of the newest trip against the current geofences; see {@link Trip#reconcile}. */
    public List<TrackerEvent> reconcileNewest() {
        ReplayedTrip newest = newest();
        if (newest == null) {
            return List.of();
        }
        Trip trip = open(newest);
        List<TrackerEvent> events = concat(trip.exitRemoved(), trip.reconcile());
        trips.set(trips.size() - 1, with(newest, trip.tracks(), newest.getRecorded() && !trip.hasChanged()));
        changed |= trip.hasChanged();
        return events;
    }

    /**
     * Tells the history that the open visits last until the last fix of their trip, because a replay can end anywhere.
     * A later fix or exit extends such a visit.
     */
    public List<TrackerEvent> recordOpenVisits() {
        List<TrackerEvent> exits = ofEach(trips, this::exitsInHistory);
        trips.replaceAll(ReplayedTrips::recorded);
        return exits;
    }

    private List<TrackerEvent> exitsInHistory(ReplayedTrip trip) {
        if (trip.getRecorded()) {
            return List.of();
        }
        // The history extends an open visit to the next replay, which is right only for the last trip of a replay.
        boolean isOpen = trips.stream()
                .noneMatch(other -> other.getReplay().equals(trip.getReplay()) && other.getSince() > trip.getSince());
        return ofEach(trip.getTracks(), track -> visits.exitsInHistory(track, trip.getFix(), isOpen));
    }

    private static ReplayedTrip recorded(ReplayedTrip trip) {
        return trip.getRecorded() ? trip : with(trip, trip.getTracks(), /* isRecorded= */ true);
    }

    private static ReplayedTrip with(ReplayedTrip trip, List<CollectionTrack> tracks, boolean isRecorded) {
        return new ReplayedTrip(
                trip.getSince(), trip.getFix(), trip.getFixTopic(), tracks, isRecorded, trip.getReplay());
    }

    /** Returns the trip with the latest event times; null if no fix of the entity was replayed. */
    public @Nullable ReplayedTrip newest() {
        return trips.isEmpty() ? null : trips.getLast();
    }

    public boolean hasChanged() {
        return changed;
    }

    public List<ReplayedTrip> toRecords() {
        return trips;
    }
}
