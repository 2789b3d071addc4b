package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.FixOrder;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import org.jspecify.annotations.Nullable;

/** Converts publications to fixes, the input of geofence event detection. Edges and trackers both use it. Stateless. */
public final class Fixes {

    private Fixes() {}

    /**
     * Returns the fix that a publication reports, or null if the publication has no location.
     *
     * <p>For a publication that came over MQTT, the fix's arrival is the time at which its edge received it. A later
     * delay in a field edge or in Kafka therefore does not affect a fix that has no usable time of its own. There is
     * one exception: if the fix's time is ahead of the edge's clock but not of Kafka's, the edge's clock is assumed to
     * be behind. The Kafka timestamp is then the arrival, so that the fix keeps its time.
     *
     * @param thing see {@link Fix#thing}
     * @param appendedAt the timestamp of the Kafka record, in milliseconds since 1970
     * @param offset the offset of the Kafka record
     * @throws IllegalArgumentException if the coordinates of the location are out of range
     */
    public static @Nullable Fix of(
            String thing, Publication publication, UserPropertyNames names, long appendedAt, long offset) {
        LonLat at = publication.getLocation();
        if (at == null) {
            return null;
        }
        long time = timeOf(publication, names);
        boolean cameOverMqtt = !publication.getEdge().isEmpty();
        return new Fix(
                thing,
                new Location(at.getLon(), at.getLat()),
                at.getAccuracy(),
                time,
                cameOverMqtt ? arrivalOverMqtt(publication, time, appendedAt) : appendedAt,
                !ReplayedProperty.isIn(publication, names),
                offset,
                appendedAt);
    }

    private static long arrivalOverMqtt(Publication publication, long time, long appendedAt) {
        long receivedAt = Math.min(publication.getEventTime(), appendedAt);
        boolean isEdgeBehind = FixOrder.isAhead(time, receivedAt) && !FixOrder.isAhead(time, appendedAt);
        return isEdgeBehind ? appendedAt : receivedAt;
    }

    /** Returns the time of the publication's location, or else its event time, in milliseconds since 1970. */
    public static long timeOf(Publication publication, UserPropertyNames names) {
        LonLat at = publication.getLocation();
        return at == null || at.getTime() == null ? EventTimeProperty.timeOf(publication, names) : at.getTime();
    }
}
