package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.text.Sha256;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.avro.SchemaText;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;

/**
 * The protocol between a field edge and its uplink, the ordinary edge through which it reaches Kafka. Stateless.
 *
 * <p>The field edge connects as an MQTT client whose id begins with {@link #CLIENT_PREFIX}. Both sides publish framed
 * Avro records on {@link #TOPIC}. The field edge sends its publications as {@link RelayedPublication}, and its status
 * as {@link FieldReport}. The uplink sends the publications that match the field edge's subscriptions as
 * {@link RelayedPublication}, and the entities of their neighborhoods as {@link Members}. A field edge that
 * meets a schema id of a later release asks for it with a {@link SchemaText}, and the uplink answers with another.
 */
public final class UplinkProtocol {
    public static final String CLIENT_PREFIX = "$field/";
    public static final String TOPIC = "$hereabouts/uplink";

    private UplinkProtocol() {}

    public static boolean isFieldEdge(String client) {
        return client.startsWith(CLIENT_PREFIX);
    }

    /** Returns whether the client is the field edge that originally received the publication from its publisher. */
    public static boolean isOrigin(String client, Publication publication) {
        return isFieldEdge(client) && client.substring(CLIENT_PREFIX.length()).equals(publication.getEdge());
    }

    /** Returns true if the record came from an uplink, and false if a client of a field edge has published it. */
    public static boolean isFromUplink(RelayedPublication relayed) {
        return relayed.getEpoch() == 0;
    }

    /**
     * Returns the {@code publication-id} that subscribers see, and by which field edges deduplicate.
     *
     * <p>The id that a field edge writes into its record is a secret, and the public id is the hash of that secret. A
     * relaying field edge therefore cannot give its upload the id of another publication, even if it knows that public
     * id.
     *
     * @param publication the publication that was decoded from {@code relayed}
     */
    public static String publicationId(RelayedPublication relayed, Publication publication) {
        String id = publication.getPublicationId();
        return isFromUplink(relayed) ? id : publicId(id);
    }

    /** Returns the {@linkplain #publicationId public id} for the secret id that a field edge gives a publication. */
    public static String publicId(String secretId) {
        return Sha256.shortHex("relayed:" + secretId);
    }

    /**
     * Decodes a relayed publication and prepares it for delivery. The result has its {@linkplain #publicationId public
     * id}, has no forged user properties, and has the {@link EventTimeProperty} if it is late.
     *
     * <p>The Message Expiry Interval is recomputed so that the publication expires at the right time by the clock of
     * this process. The interval counts from the event time, so it is negative if the clock of the origin is far ahead.
     *
     * @param receivedAt the time from which the record's {@code expiresIn} counts, in milliseconds since 1970. A log
     *     that stores the publication must use this time as the record's timestamp.
     * @throws UndecodableException if the record does not contain a valid publication
     */
    public static Publication unwrap(RelayedPublication relayed, long receivedAt, UserPropertyNames names)
            throws UndecodableException {
        Publication publication = Framing.decode(relayed.getPublication(), Publication.class);
        Long remaining = relayed.getExpiresIn();
        long age = publication.getEdge().isEmpty() ? 0 : receivedAt - publication.getEventTime();
        // The fields are changed in place, because Avro's builder would copy the payload.
        publication.put("publicationId", publicationId(relayed, publication));
        publication.put("userProperties", RelayedProperties.withoutForged(publication, isFromUplink(relayed), names));
        publication.put("messageExpiryInterval", remaining == null ? null : toSeconds(age + remaining, publication));
        return EventTimeProperty.ifLate(publication, receivedAt, names);
    }

    /**
     * Rounds a recomputed Message Expiry Interval down, so that subscribers never get more than the publisher has sent.
     * The publication keeps its interval if that differs by less than a second.
     */
    private static long toSeconds(long millis, Publication publication) {
        Long sent = publication.getMessageExpiryInterval();
        return sent != null && Math.abs(millis - sent * 1_000) < 1_000 ? sent : Math.floorDiv(millis, 1_000L);
    }
}
