package io.hereabouts.tracker;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.event.Fix;
import io.hereabouts.schemas.avro.ReplayedTrip;
import io.hereabouts.schemas.avro.StateFix;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The replayed fixes of one entity, as {@link Trip}s that cover separate spans of event time. A fix within a span is a
 * duplicate or late, and causes no event. Any other fix continues the trip before it. Files can therefore be replayed
 * in any order, and a file that is replayed twice causes its events once.
 *
 * <p>An instance is a working copy that belongs to an {@link EntityTrack}. Not thread-safe.
 */
final class ReplayedTrips {

    /** The shortest gap between two fixes that separates two trips, so that a later replay can fill the gap. */
    private static final long MIN_GAP_MILLIS = Duration.ofHours(1).toMillis();

    private static final int MAX_TRIPS = 8;

    private final Rules rules;
    private final GeofenceVisits visits;
    private final List<ReplayedTrip> trips;
    private boolean changed;

    ReplayedTrips(Rules rules, GeofenceVisits visits, List<ReplayedTrip> stored) {
        this.rules = rules;
        this.visits = visits;
        this.trips = new ArrayList<>(stored);
    }

    /**
     * Applies a replayed fix to its trip, and emits its events.
     *
     * @param appendedAt the time at which Kafka stored the fix
     * @return false if the fix was ignored, because its time has already been replayed
     * @throws TooComplexException if testing the location against a geofence collection takes too much work
     */
    boolean apply(Fix reported, String topic, long appendedAt) {
        StateFix fix = GeofenceVisits.stateAfter(null, reported);
        int next = trips.size();
        while (next > 0 && trips.get(next - 1).getSince() > fix.getTime()) {
            next--;
        }
        ReplayedTrip before = next == 0 ? null : trips.get(next - 1);
        if (before != null && (fix.getTime() < before.getFix().getTime() || isLastFix(before, fix, topic))) {
            return false;
        }
        Trip trip = before == null ? new Trip(rules, visits, null, null, List.of()) : open(before);
        var unused = trip.apply(reported, topic, appendedAt);
        if (before != null && fix.getTime() - before.getFix().getTime() < MIN_GAP_MILLIS) {
            trips.set(next - 1, new ReplayedTrip(before.getSince(), fix, topic, trip.tracks()));
        } else {
            trips.add(next, new ReplayedTrip(fix.getTime(), fix, topic, trip.tracks()));
            if (trips.size() > MAX_TRIPS) {
                mergeClosestTrips(next);
            }
        }
        changed = true;
        return true;
    }

    private static boolean isLastFix(ReplayedTrip trip, StateFix fix, String topic) {
        return trip.getFix().equals(fix) && trip.getFixTopic().equals(topic);
    }

    private Trip open(ReplayedTrip stored) {
        return new Trip(rules, visits, stored.getFix(), stored.getFixTopic(), stored.getTracks());
    }

    /**
     * Closes the shortest gap between two trips.
     *
     * @param current the index of the trip that is being replayed. The gap after it stays open for its next fixes.
     */
    private void mergeClosestTrips(int current) {
        int closest = IntStream.range(1, trips.size())
                .filter(index -> index != current + 1)
                .boxed()
                .min(Comparator.comparingLong(this::gapBefore))
                .orElseThrow();
        ReplayedTrip later = trips.remove(closest);
        long since = trips.get(closest - 1).getSince();
        trips.set(closest - 1, new ReplayedTrip(since, later.getFix(), later.getFixTopic(), later.getTracks()));
    }

    private long gapBefore(int index) {
        return trips.get(index).getSince() - trips.get(index - 1).getFix().getTime();
    }

    /** Tests the last fix of the newest trip against the current geofences; see {@link Trip#reconcile}. */
    void reconcileNewest() {
        ReplayedTrip newest = newest();
        if (newest != null) {
            Trip trip = open(newest);
            trip.reconcile();
            trips.set(
                    trips.size() - 1,
                    new ReplayedTrip(newest.getSince(), newest.getFix(), newest.getFixTopic(), trip.tracks()));
            changed |= trip.hasChanged();
        }
    }

    /** Returns the trip with the latest event times; null if no fix of the entity was replayed. */
    @Nullable
    ReplayedTrip newest() {
        return trips.isEmpty() ? null : trips.get(trips.size() - 1);
    }

    boolean hasChanged() {
        return changed;
    }

    List<ReplayedTrip> toRecords() {
        return trips;
    }
}
