package io.hereabouts.schemas.mqtt;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;

/**
 * How a field edge and the ordinary edge that is its uplink use MQTT. The field edge is a client whose id begins with
 * {@link #CLIENT_PREFIX}. Both send framed records on {@link #TOPIC}: it sends {@link RelayedPublication} and
 * {@link FieldReport}, and gets {@link RelayedPublication} for its subscriptions and {@link Members}. Stateless.
 */
public final class UplinkProtocol {
    public static final String CLIENT_PREFIX = "$field/";
    public static final String TOPIC = "$hereabouts/uplink";

    private UplinkProtocol() {}

    /** Whether the client id is that of a field edge. */
    public static boolean isFieldEdge(String client) {
        return client.startsWith(CLIENT_PREFIX);
    }

    /** Whether the client is the field edge that took the publication from its publisher. */
    public static boolean isOrigin(String client, Publication publication) {
        return isFieldEdge(client) && client.substring(CLIENT_PREFIX.length()).equals(publication.getEdge());
    }

    /**
     * The publication, with the Message Expiry Interval that makes it expire in time by this process' clock. That
     * interval counts from the event time, so it is negative if the clock of the origin is far ahead. One that is
     * late gets the {@link EventTimeProperty}.
     *
     * @param receivedAt when {@code expiresIn} was right, milliseconds since 1970; a log must have it at that time
     */
    public static Publication unwrap(RelayedPublication relayed, long receivedAt, UserPropertyNames names)
            throws UndecodableException {
        Publication publication = EventTimeProperty.ifLate(
                Framing.decode(relayed.getPublication(), Publication.class), receivedAt, names);
        Long remaining = relayed.getExpiresIn();
        if (remaining == null && publication.getMessageExpiryInterval() == null) {
            return publication;
        }
        long age = publication.getEdge().isEmpty() ? 0 : receivedAt - publication.getEventTime();
        return Publication.newBuilder(publication)
                .setMessageExpiryInterval(remaining == null ? null : Math.floorDiv(age + remaining + 999, 1_000L))
                .build();
    }
}
