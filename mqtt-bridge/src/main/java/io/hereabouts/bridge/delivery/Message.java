package io.hereabouts.bridge.delivery;

import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A publication that MQTT can express.
 *
 * @param key in {@code publications}: the entity, or {@link Keys#withoutEntity}
 * @param hops how often edges have rerouted it to another member of a shared subscription
 */
public record Message(String key, Publication publication, int hops) {

    private static final int MAX_QOS = 2;
    private static final int MAX_FIELD_BYTES = 65_535;

    /** @throws UndecodableException if no PUBLISH can carry it: others can write to Kafka, too */
    public static Message of(String key, Publication publication, int hops) throws UndecodableException {
        try {
            requireText(TopicName.parse(publication.getTopic()).value());
            if (publication.getResponseTopic() != null) {
                requireText(TopicName.parse(publication.getResponseTopic()).value());
            }
            require(!key.isEmpty(), "no key");
            requireText(Keys.isEntity(key) ? key : null);
            requireText(publication.getPublicationId());
            requireText(publication.getContentType());
            for (UserProperty property : publication.getUserProperties()) {
                requireText(property.getName());
                requireText(property.getValue());
            }
            ByteBuffer correlation = publication.getCorrelationData();
            require(correlation == null || correlation.remaining() <= MAX_FIELD_BYTES, "long correlation data");
            require(publication.getQos() >= 0 && publication.getQos() <= MAX_QOS, "a QoS other than 0, 1 and 2");
            return new Message(key, publication, hops);
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("publication " + publication.getPublicationId() + ": " + e.getMessage());
        }
    }

    /** MQTT 5.0 §1.5.4; clients may close the connection at a control character. */
    private static void requireText(@Nullable String text) {
        if (text == null) {
            return;
        }
        for (int i = 0; i < text.length(); i++) {
            require(!Character.isISOControl(text.charAt(i)), "a control character");
        }
        require(text.length() <= MAX_FIELD_BYTES / 3 || PacketSize.utf8(text) <= MAX_FIELD_BYTES, "a long string");
    }

    private static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new IllegalArgumentException("has " + otherwise);
        }
    }

    /** False for a message on a topic of {@code bridge.topics}. */
    public boolean hasEntity() {
        return Keys.isEntity(key);
    }
}
