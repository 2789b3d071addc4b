package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.text.Sha256;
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

    /** Whether an uplink has sent the record. Otherwise a client of a field edge has published it. */
    public static boolean isFromUplink(RelayedPublication relayed) {
        return relayed.getEpoch() == 0;
    }

    /**
     * The {@code publication-id} that subscribers see, and by which field edges deduplicate. The id that a field edge
     * writes into its record is a secret, and the public id is the hash of that secret. So a relay cannot give an
     * upload the id of somebody else's publication, even if it knows that id.
     *
     * @param publication decoded from the record
     */
    public static String publicationId(RelayedPublication relayed, Publication publication) {
        String id = publication.getPublicationId();
        return isFromUplink(relayed) ? id : Sha256.shortHex("relayed:" + id);
    }

    /**
     * Decodes a relayed publication as it is to be delivered: with its {@linkplain #publicationId public id}, without
     * forged user properties, and with the {@link EventTimeProperty} if it is late. Its Message Expiry Interval makes
     * it expire in time by the clock of this process. That interval counts from the event time, so it is negative if
     * the clock of the origin is far ahead.
     *
     * @param receivedAt when {@code expiresIn} was right, milliseconds since 1970; a log must have it at that time
     * @throws UndecodableException if the record holds no publication
     */
    public static Publication unwrap(RelayedPublication relayed, long receivedAt, UserPropertyNames names)
            throws UndecodableException {
        Publication publication = Framing.decode(relayed.getPublication(), Publication.class);
        Long remaining = relayed.getExpiresIn();
        long age = publication.getEdge().isEmpty() ? 0 : receivedAt - publication.getEventTime();
        // Avro's builder would copy the payload.
        publication.put("publicationId", publicationId(relayed, publication));
        publication.put("userProperties", RelayedProperties.withoutForged(publication, isFromUplink(relayed), names));
        publication.put(
                "messageExpiryInterval", remaining == null ? null : Math.floorDiv(age + remaining + 999, 1_000L));
        return EventTimeProperty.ifLate(publication, receivedAt, names);
    }
}
