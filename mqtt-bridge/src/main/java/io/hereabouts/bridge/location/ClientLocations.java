package io.hereabouts.bridge.location;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.LocationIndex;
import io.hereabouts.model.index.Deadlines;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The locations of an edge's clients, indexed both by client id and spatially. Locations are never logged. Confined to
 * the edge loop.
 */
public final class ClientLocations {

    private final Map<String, LastLocation> last = new HashMap<>();

    /** The spatial index of the clients. It contains only the locations that are not older than {@link #maxAge}. */
    private final LocationIndex<String> index = new LocationIndex<>();

    private final Deadlines<String> byReceivedAt = new Deadlines<>();
    private final Optional<Duration> maxAge;

    /**
     * Creates an empty table of locations.
     *
     * @param maxAge the setting {@code edge.location-max-age}; empty if locations never expire
     */
    public ClientLocations(Optional<Duration> maxAge) {
        this.maxAge = maxAge;
    }

    /** Sets the client's location; null clears it. */
    public void put(String client, @Nullable LastLocation next, long now) {
        last.compute(client, (same, before) -> next);
        byReceivedAt.remove(client);
        if (next == null || !next.isFresh(maxAge, now)) {
            index.remove(client);
            return;
        }
        index.put(client, next.location());
        if (maxAge.isPresent()) {
            byReceivedAt.put(client, next.receivedAt());
        }
    }

    /** Removes the locations that have become too old from the spatial index, and returns their clients. */
    public List<String> expire(long now) {
        List<String> expired = new ArrayList<>();
        maxAge.ifPresent(age -> byReceivedAt.takeDue(now - age.toMillis() - 1, expired::add));
        expired.forEach(index::remove);
        return expired;
    }

    /** Returns the client's last location however old it is, for storing it with the session. */
    public @Nullable LastLocation last(String client) {
        return last.get(client);
    }

    /** Returns the client's location; null if it has none, or if the location is too old. */
    public @Nullable Location of(String client) {
        return index.get(client);
    }

    /**
     * Returns the same location as {@link #of} for the client's will, with its accuracy and time, or null. For a will
     * about an entity, a location that the client has reported for itself is no fix, so that {@code detect} ignores it
     * as trackers and recorders do.
     *
     * @param key the key of the message that needs the location. The result is null if the location is that of another
     *     entity, or if the message is about an entity and the client publishes for several entities.
     */
    public @Nullable ReportedLocation reportedBy(String client, String key) {
        LastLocation found = of(client) == null ? null : last.get(client);
        if (found == null || !found.appliesTo(key) || (Keys.isEntity(key) && found.isGateway())) {
            return null;
        }
        return Keys.isEntity(key) && found.entity() == null ? found.reported().asNoFix() : found.reported();
    }

    /**
     * Returns the clients that may be inside the area, or empty if the search exceeds the limit; see
     * {@link LocationIndex#candidates}.
     */
    public Optional<Set<String>> candidates(Area area, int limit) {
        return index.candidates(area, limit);
    }

    public int size() {
        return last.size();
    }
}
