package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The user property {@code event-time}, which a publication has if it did not happen when it arrived. Stateless. */
public final class EventTimeProperty {

    /** Its value in a CONNECT that asks for it on every publication. */
    public static final String ALWAYS = "always";

    /** More than a working uplink takes, and than synchronized clocks differ by. */
    private static final long LATE_MILLIS = 5_000;

    private EventTimeProperty() {}

    /** What the edge adds at delivery: the time of a device rule or a replay. Null if the publisher has sent one. */
    public static @Nullable String added(Publication publication, UserPropertyNames names) {
        LonLat at = publication.getLocation();
        Long time = at != null && at.getShown() ? at.getTime() : null;
        // one without publisher is an ordinary message that a field edge has from its uplink
        boolean isReplayed =
                publication.getEdge().isEmpty() && !publication.getPublisher().isEmpty();
        if ((time == null && !isReplayed) || isSent(publication, names)) {
            return null;
        }
        return Timestamps.format(time == null ? publication.getEventTime() : time);
    }

    /**
     * The publication with the property, if it has none and another edge received it long ago.
     *
     * @param arrival here, in milliseconds since 1970
     */
    public static Publication ifLate(Publication publication, long arrival, UserPropertyNames names) {
        return arrival - publication.getEventTime() <= LATE_MILLIS ? publication : ensured(publication, names);
    }

    /** The publication with the property; with the time of its arrival at an edge, if it would get none otherwise. */
    public static Publication ensured(Publication publication, UserPropertyNames names) {
        if (isSent(publication, names) || added(publication, names) != null) {
            return publication;
        }
        List<UserProperty> properties = new ArrayList<>(publication.getUserProperties());
        properties.add(new UserProperty(names.eventTime(), Timestamps.format(publication.getEventTime())));
        // not by Avro's builder, which would copy the payload for each delivery
        Publication copy = new Publication();
        copy.getSchema().getFields().forEach(field -> copy.put(field.pos(), publication.get(field.pos())));
        copy.put("userProperties", properties);
        return copy;
    }

    /**
     * Returns the event time that subscribers see, in milliseconds since 1970. That is the time which the publisher has
     * sent, or else the time from a device rule or a replay, or else the arrival at an edge. The date of a client's
     * stored location is not the time of a message that only uses that location.
     */
    public static long timeOf(Publication publication, UserPropertyNames names) {
        for (UserProperty property : publication.getUserProperties()) {
            if (property.getName().equals(names.eventTime())) {
                return Timestamps.parse(property.getValue()).orElse(publication.getEventTime());
            }
        }
        LonLat at = publication.getLocation();
        return at != null && at.getShown() && at.getTime() != null ? at.getTime() : publication.getEventTime();
    }

    private static boolean isSent(Publication publication, UserPropertyNames names) {
        return publication.getUserProperties().stream()
                .anyMatch(property -> property.getName().equals(names.eventTime()));
    }
}
