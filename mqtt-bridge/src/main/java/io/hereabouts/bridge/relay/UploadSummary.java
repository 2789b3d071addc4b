package io.hereabouts.bridge.relay;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.RetainedAge;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The fields of a field edge's upload that are needed to authorize it. Reading them takes time linear in the size of
 * the record, and parses no geometry. Immutable.
 *
 * @param entities the publication's entity id, or an empty list if it has none
 * @param geofence the text of the geofence, not validated yet; null if there is none
 * @param age the {@link RetainedAge} in milliseconds
 */
public record UploadSummary(
        String publisher,
        String topic,
        List<String> entities,
        boolean hasLocation,
        @Nullable String geofence,
        OptionalLong age) {

    /**
     * The number of bytes by which an upload can exceed the original PUBLISH. An upload also contains the client id,
     * the topic name behind a topic alias and a second copy of the geofence, each of up to 64 KiB.
     */
    public static final int ENVELOPE_BYTES = 200_000;

    private static final int MAX_BYTES = EdgeConfig.MAX_PACKET + ENVELOPE_BYTES;
    private static final int MAX_CLIENT_ID_CHARACTERS = 65_535;

    /** The number of bytes by which a user property in a PUBLISH can exceed the same property in an Avro record. */
    private static final long PROPERTY_OVERHEAD_BYTES = 3;

    /** The longest Message Expiry Interval that MQTT allows, in milliseconds. */
    private static final long MAX_EXPIRY_MILLIS = 0xFFFF_FFFFL * 1_000;

    /**
     * Decodes and validates an upload, and returns its summary.
     *
     * @throws UndecodableException if the record has a value that no field edge writes; the message names the field
     */
    public static UploadSummary of(RelayedPublication relayed) throws UndecodableException {
        Publication publication = Framing.decode(relayed.getPublication(), Publication.class);
        try {
            checkEnvelope(relayed);
            checkFields(publication);
            long bytes = relayed.getPublication().remaining()
                    + PROPERTY_OVERHEAD_BYTES * publication.getUserProperties().size();
            expect(bytes <= MAX_BYTES, "at most " + MAX_BYTES + " bytes");
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("Invalid upload: " + e.getMessage());
        }
        return new UploadSummary(
                publication.getPublisher(),
                publication.getTopic(),
                Keys.isEntity(relayed.getKey()) ? List.of(relayed.getKey()) : List.of(),
                publication.getLocation() != null,
                publication.getGeofence(),
                RetainedAge.in(publication));
    }

    private static void checkEnvelope(RelayedPublication relayed) {
        Long expiresIn = relayed.getExpiresIn();
        // Epoch 0 marks a publication that an uplink has sent to a field edge. Such a publication keeps its publication
        // id and its kafka-topic property, so an upload with epoch 0 could forge both.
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
