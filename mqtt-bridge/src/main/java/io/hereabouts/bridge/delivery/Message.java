package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.event.Gone;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.ClearedContent;
import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.MqttStrings;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A publication that is known to fit into an MQTT PUBLISH packet, with its location and geofence parsed.
 *
 * @param key the key in the Kafka topic {@code publications}: the entity id, or {@link Keys#ofPublisher}
 * @param hops how often edges have rerouted the publication to another member of a shared subscription
 * @param location where the message was published; null if unknown
 * @param geofence the area in which subscribers must be; null for none
 */
public record Message(
        String key,
        Publication publication,
        int hops,
        @Nullable Location location,
        @Nullable Area geofence) {

    private static final int MAX_QOS = 2;
    static final int MAX_FIELD_BYTES = 65_535;

    /**
     * Creates a message from a publication. The publication is validated, because any Kafka producer may have written
     * it.
     *
     * @throws UndecodableException if no PUBLISH packet can carry the publication
     */
    public static Message of(String key, Publication publication, int hops) throws UndecodableException {
        try {
            MqttStrings.requireValid(TopicName.parse(publication.getTopic()).value());
            if (publication.getResponseTopic() != null) {
                MqttStrings.requireValid(
                        TopicName.parse(publication.getResponseTopic()).value());
            }
            require(!key.isEmpty(), "no key");
            MqttStrings.requireValid(Keys.isEntity(key) ? key : null);
            MqttStrings.requireValid(publication.getPublicationId());
            MqttStrings.requireValid(publication.getContentType());
            for (UserProperty property : publication.getUserProperties()) {
                MqttStrings.requireValid(property.getName());
                MqttStrings.requireValid(property.getValue());
            }
            ByteBuffer correlation = publication.getCorrelationData();
            require(
                    correlation == null || correlation.remaining() <= MAX_FIELD_BYTES,
                    "Correlation Data that is too long");
            require(publication.getQos() >= 0 && publication.getQos() <= MAX_QOS, "a QoS other than 0, 1 and 2");
            LonLat at = publication.getLocation();
            Location location = at == null ? null : new Location(at.getLon(), at.getLat());
            // The correlation data of a replayed result is for the history, and has the times of the members' rows.
            Publication sent = correlation != null && TrackerTopics.isAggregate(publication.getTopic())
                    ? Publication.newBuilder(publication)
                            .setCorrelationData(null)
                            .build()
                    : publication;
            return new Message(key, sent, hops, location, area(publication.getGeofence(), location));
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("publication " + publication.getPublicationId() + ": " + e.getMessage());
        }
    }

    /** @throws IllegalArgumentException if the geofence is invalid, or needs a location */
    static @Nullable Area area(@Nullable String geofence, @Nullable Location location) {
        Geofence fence = geofence == null ? null : MessageFences.readStored(geofence);
        if (fence instanceof Geofence.Around around) {
            require(location != null, "AROUND and no location");
            return around.at(Objects.requireNonNull(location));
        }
        return (Area) fence;
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException("has " + otherwise);
        }
    }

    /** Returns whether the message only confirms an unchanged item of a feed, which subscribers already have. */
    public boolean isRefresh() {
        return FeedMark.isRepetition(publication);
    }

    public boolean hasEntity() {
        return Keys.isEntity(key);
    }

    /** Returns whether the message has an entity, a location or a geofence. */
    boolean isSpatial() {
        return hasEntity() || location != null || geofence != null;
    }

    /** Returns a copy of this message that is sent with the user property {@code event-time}. */
    public Message withEventTime(UserPropertyNames names) {
        return new Message(key, EventTimeProperty.ensured(publication, names), hops, location, geofence);
    }

    /**
     * Returns the message that a request to forget stands for at one entity. The message has its own publication id,
     * and its content is unknown.
     */
    Message about(Gone gone) {
        Publication exit = Publication.newBuilder(publication)
                .setTopic(gone.topic())
                .setPublicationId(Sha256.shortHex(publication.getPublicationId() + gone))
                .setUserProperties(ClearedContent.UNKNOWN.addTo(List.of()))
                .setPayload(ByteBuffer.allocate(0))
                .build();
        return new Message(gone.entity(), exit, hops, null, null);
    }

    /** Returns what content filters test, which for a message that clears a retained message is the cleared one. */
    public ContentFilter.Input content() {
        ClearedContent cleared = ClearedContent.in(publication);
        return new ContentFilter.Input(
                publication.getTopic(),
                hasEntity() ? key : "",
                cleared == null ? publication.getUserProperties() : cleared.properties(),
                cleared == null ? publication.getPayload() : cleared.payload());
    }
}
