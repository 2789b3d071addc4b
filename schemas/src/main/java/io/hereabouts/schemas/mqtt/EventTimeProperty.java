package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The rules for the user property {@code event-time}, which tells subscribers when something happened if that differs
 * from the time at which the publication arrived. Stateless.
 */
public final class EventTimeProperty {

    /** The value of {@code event-time} in a CONNECT with which a client requests the property on every message. */
    public static final String ALWAYS = "always";

    /**
     * The delay after which a relayed publication counts as late. It exceeds the latency of a working uplink, and the
     * difference between synchronized clocks.
     */
    private static final long LATE_MILLIS = 5_000;

    private EventTimeProperty() {}

    /**
     * Returns the value of {@code event-time} that the edge adds at delivery: the time from a publish rule, a replay or
     * a source. Returns null if there is no such time, or if the publisher has sent the property itself.
     */
    public static @Nullable String added(Publication publication, UserPropertyNames names) {
        LonLat at = publication.getLocation();
        Long time = at != null && at.getShown() ? at.getTime() : null;
        // An empty edge means a replay or a source, unless the publisher is empty too. That is the case for an ordinary
        // message that a field edge has received from its uplink.
        boolean isFromRecords =
                publication.getEdge().isEmpty() && !publication.getPublisher().isEmpty();
        if ((time == null && !isFromRecords) || isSent(publication, names)) {
            return null;
        }
        return Timestamps.format(time == null ? publication.getEventTime() : time);
    }

    /**
     * Returns the publication {@linkplain #ensured with an event time} if its first edge received it more than 5 s ago.
     * Otherwise returns the publication unchanged.
     *
     * @param arrival when the publication arrived at this edge, in milliseconds since 1970
     */
    public static Publication ifLate(Publication publication, long arrival, UserPropertyNames names) {
        return arrival - publication.getEventTime() <= LATE_MILLIS ? publication : ensured(publication, names);
    }

    /**
     * Returns a publication that subscribers will receive with {@code event-time}. If the publication already has the
     * property, or will get it {@linkplain #added at delivery}, the argument is returned. Otherwise the result is a
     * copy whose property is the time of arrival at the first edge.
     */
    public static Publication ensured(Publication publication, UserPropertyNames names) {
        if (isSent(publication, names) || added(publication, names) != null) {
            return publication;
        }
        List<UserProperty> properties = new ArrayList<>(publication.getUserProperties());
        properties.add(new UserProperty(names.eventTime(), Timestamps.format(publication.getEventTime())));
        // The fields are copied by hand, because Avro's builder would copy the payload for each delivery.
        Publication copy = new Publication();
        copy.getSchema().getFields().forEach(field -> copy.put(field.pos(), publication.get(field.pos())));
        copy.put("userProperties", properties);
        return copy;
    }

    /**
     * Returns the event time that subscribers see, in milliseconds since 1970. That is the time that the publisher has
     * sent, or else the time from a publish rule or a replay, or else the time of arrival at an edge. If a message only
     * inherits the client's stored location, the time of that location is not used.
     */
    public static long timeOf(Publication publication, UserPropertyNames names) {
        return reported(publication, names).orElse(publication.getEventTime());
    }

    /**
     * Returns the result of {@link #timeOf}, unless that is only the time of arrival at an edge.
     *
     * @param appendedAt the timestamp of the Kafka record
     */
    static OptionalLong deviceTimeOf(Publication publication, UserPropertyNames names, long appendedAt) {
        OptionalLong reported = reported(publication, names);
        long receivedAt = publication.getEventTime();
        if (publication.getEdge().isEmpty()) {
            return OptionalLong.of(reported.orElse(receivedAt));
        }
        boolean isAddedByRelay = reported.equals(OptionalLong.of(receivedAt)) && appendedAt - receivedAt > LATE_MILLIS;
        return isAddedByRelay ? OptionalLong.empty() : reported;
    }

    private static OptionalLong reported(Publication publication, UserPropertyNames names) {
        for (UserProperty property : publication.getUserProperties()) {
            if (property.getName().equals(names.eventTime())) {
                return Timestamps.parse(property.getValue());
            }
        }
        LonLat at = publication.getLocation();
        return at != null && at.getShown() && at.getTime() != null
                ? OptionalLong.of(at.getTime())
                : OptionalLong.empty();
    }

    private static boolean isSent(Publication publication, UserPropertyNames names) {
        return publication.getUserProperties().stream()
                .anyMatch(property -> property.getName().equals(names.eventTime()));
    }
}
