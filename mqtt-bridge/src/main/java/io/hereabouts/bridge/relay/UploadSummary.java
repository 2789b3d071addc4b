package io.hereabouts.bridge.relay;

import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The parts of an uploaded publication that its authorization depends on. Reading them takes time linear in the size of
 * the record, and parses no geometry. Immutable.
 *
 * @param geofence the unchecked text of the geofence; null if there is none
 */
public record UploadSummary(PublishRules.Facts facts, boolean retain, boolean hasLocation, @Nullable String geofence) {

    private static final int MAX_CLIENT_ID_CHARACTERS = 65_535;

    /** How many bytes more a user property can take in a PUBLISH than in a record. */
    private static final long PROPERTY_OVERHEAD_BYTES = 3;

    /** The longest Message Expiry Interval of MQTT. */
    private static final long MAX_EXPIRY_MILLIS = 0xFFFF_FFFFL * 1_000;

    /** @throws UndecodableException if the record has a value that no field edge writes; the message names the field */
    public static UploadSummary of(RelayedPublication relayed) throws UndecodableException {
        Publication publication = Framing.decode(relayed.getPublication(), Publication.class);
        try {
            checkEnvelope(relayed);
            checkFields(publication);
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("Invalid upload: " + e.getMessage());
        }
        int payloadBytes = publication.getPayload().remaining();
        long propertyBytes =
                PROPERTY_OVERHEAD_BYTES * publication.getUserProperties().size();
        var facts = new PublishRules.Facts(
                publication.getTopic(),
                publication.getQos(),
                payloadBytes,
                propertyBytes + relayed.getPublication().remaining() - payloadBytes,
                Keys.isEntity(relayed.getKey()) ? List.of(relayed.getKey()) : List.of());
        return new UploadSummary(
                facts, publication.getRetain(), publication.getLocation() != null, publication.getGeofence());
    }

    private static void checkEnvelope(RelayedPublication relayed) {
        Long expiresIn = relayed.getExpiresIn();
        // With epoch 0, the record would keep the id and the kafka-topic that the relay has chosen.
        expect(!UplinkProtocol.isFromUplink(relayed), "an epoch other than 0");
        expect(!relayed.getKey().isEmpty(), "a key");
        expect(
                expiresIn == null || (expiresIn >= -MAX_EXPIRY_MILLIS && expiresIn <= MAX_EXPIRY_MILLIS),
                "an expiry within 2^32 seconds");
    }

    private static void checkFields(Publication publication) {
        TopicName.parse(publication.getTopic());
        EdgeId.of(publication.getEdge());
        Integer format = publication.getPayloadFormatIndicator();
        expect(publication.getQos() >= 0 && publication.getQos() <= 2, "a QoS of 0, 1 or 2");
        expect(format == null || format == 0 || format == 1, "a payload format indicator of 0 or 1");
        expect(publication.getPublisher().length() <= MAX_CLIENT_ID_CHARACTERS, "a client id as the publisher");
        expect(Timestamps.inRange(publication.getEventTime()).isPresent(), "an event time in the years 0 to 9999");
        LonLat location = publication.getLocation();
        expect(
                location == null || (location.getAccuracy() >= 0 && Float.isFinite(location.getAccuracy())),
                "a finite accuracy of at least 0");
    }

    private static void expect(boolean holds, String expected) {
        if (!holds) {
            throw new IllegalArgumentException("expected " + expected);
        }
    }
}
