package io.hereabouts.cluster.publish;

import io.hereabouts.cluster.state.Position;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.Fixes;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides where a message is that has no location, and whose entity is a point of the world model. Edges, replays and
 * sources share this rule.
 *
 * <p>The message is at the point, unless the entity has reported a position, like a van that was imported at its depot.
 * Then it is at the newest fix, even if the tracker holds that back as a possible stray fix. Live and replayed
 * positions count separately. The place is {@linkplain ReportedLocation#NOT_MEASURED no fix}. Thread-safe if the
 * two functions are.
 */
public final class EntityPlaces {

    private final Function<String, @Nullable Location> points;
    private final Function<String, @Nullable Position> stored;
    private final RecentFixes live;
    private final RecentFixes replayed = RecentFixes.expiring();
    private final UserPropertyNames names;

    /**
     * @param points returns the point of an entity in the world model, or null
     * @param stored returns the live position of an entity in the latest state, or null. It is asked only about points.
     * @param live receives the live fixes that are passed to {@link #noteFix}
     */
    public EntityPlaces(
            Function<String, @Nullable Location> points,
            Function<String, @Nullable Position> stored,
            RecentFixes live,
            UserPropertyNames names) {
        this.points = points;
        this.stored = stored;
        this.live = live;
        this.names = names;
    }

    /** Notes the position of an entity, if the publication has brought one of its own. Do not pass a will. */
    public void noteFix(String entity, Publication publication) {
        LonLat at = publication.getLocation();
        // The latest state ignores a message with a geofence.
        if (at == null || publication.getGeofence() != null || !Fixes.isOwn(publication, names)) {
            return;
        }
        long sent = publication.getEventTime();
        long time = at.getTime() == null ? sent : Math.min(at.getTime(), sent);
        if (time == ReportedLocation.NOT_MEASURED) {
            return;
        }
        Position fix = new Position(at.getLon(), at.getLat(), at.getAccuracy(), time);
        if (ReplayedProperty.isIn(publication, names)) {
            // A replay can begin again, so its times may go back.
            replayed.put(entity, fix);
        } else if (!isNewer(live.of(entity), fix)) {
            live.put(entity, fix);
        }
    }

    /** Returns the point of an entity in the world model, however it has moved since; null if it is not a point. */
    public @Nullable Location pointOf(String entity) {
        return points.apply(entity);
    }

    /** Returns the place of a message, or null if its entity is not a point of the world model. */
    public @Nullable ReportedLocation of(String entity, boolean isReplayed) {
        Location point = pointOf(entity);
        if (point == null) {
            return null;
        }
        Position moved = isReplayed ? replayed.of(entity) : livePositionOf(entity);
        return new ReportedLocation(moved == null ? point : moved.location()).asNoFix();
    }

    private @Nullable Position livePositionOf(String entity) {
        Position seen = live.of(entity);
        Position inState = stored.apply(entity);
        return seen == null || isNewer(inState, seen) ? inState : seen;
    }

    private static boolean isNewer(@Nullable Position one, Position other) {
        return one != null && one.time() > other.time();
    }

    /**
     * Returns a copy of the publication with its place. Returns the publication itself if it has a location, if it is a
     * command on a topic name that begins with {@code $}, or if its entity is not a point.
     */
    public Publication locate(String entity, Publication publication) {
        if (publication.getLocation() != null || publication.getTopic().startsWith("$")) {
            return publication;
        }
        ReportedLocation place = of(entity, ReplayedProperty.isIn(publication, names));
        if (place == null) {
            return publication;
        }
        // The fields are copied by hand, because Avro's builder would also copy the payload.
        Publication copy = new Publication();
        copy.getSchema().getFields().forEach(field -> copy.put(field.pos(), publication.get(field.pos())));
        copy.put("location", place.toRecord(/* shown= */ false));
        return copy;
    }
}
