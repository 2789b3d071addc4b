package io.hereabouts.connectors.sink;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.runtime.mqtt.UserPropertyLookup;
import io.hereabouts.schemas.avro.DetectedEvent;
import io.hereabouts.schemas.avro.Envelope;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts received MQTT messages to envelopes. An {@link Envelope} is one value that contains the payload and the
 * metadata of a message. The user properties that Hereabouts defines, such as {@code entity}, become its fields.
 */
public final class Envelopes {

    private Envelopes() {}

    /** Returns the envelope of a message. User properties for which the envelope has no field are listed unchanged. */
    public static Envelope of(Mqtt5Publish publish, UserPropertyNames names) {
        String entity = null;
        String eventTime = null;
        String publicationId = null;
        List<String> neighborhoods = new ArrayList<>();
        List<String> geofences = new ArrayList<>();
        List<DetectedEvent> events = new ArrayList<>();
        List<UserProperty> others = new ArrayList<>();
        for (Mqtt5UserProperty property : publish.getUserProperties().asList()) {
            String name = property.getName().toString();
            String value = property.getValue().toString();
            if (name.equals(names.entity())) {
                entity = value;
            } else if (name.equals(names.eventTime())) {
                eventTime = value;
            } else if (name.equals(names.publicationId())) {
                publicationId = value;
            } else if (name.equals(names.neighborhoodId())) {
                neighborhoods.add(value);
            } else if (name.equals(names.geofenceId())) {
                geofences.add(value);
            } else if (name.equals(names.detect()) && value.contains(" ")) {
                String[] parts = value.split(" ", 2);
                events.add(new DetectedEvent(parts[0], parts[1]));
            } else {
                others.add(new UserProperty(name, value));
            }
        }
        return new Envelope(
                publish.getTopic().toString(),
                publish.getQos().getCode(),
                publish.isRetain(),
                entity,
                eventTime,
                publicationId,
                neighborhoods,
                geofences,
                events,
                others,
                publish.getContentType().map(Object::toString).orElse(null),
                ByteBuffer.wrap(publish.getPayloadAsBytes()));
    }

    /**
     * Returns the value of the user property {@code messages-lost}, with which an edge reports how many messages the
     * session has lost. Returns 0 if the property is absent.
     */
    public static long messagesLost(Mqtt5Publish publish, UserPropertyNames names) {
        return UserPropertyLookup.values(publish.getUserProperties(), names.messagesLost()).stream()
                // The value may not be a number, because a broker other than Hereabouts forwards a publisher's
                // properties.
                .filter(value -> value.matches("\\d{1,18}"))
                .mapToLong(Long::parseLong)
                .sum();
    }

    /**
     * Returns the envelope as one line of JSON. Absent fields are omitted. A payload that is not valid UTF-8 is written
     * in Base64 as {@code payloadBase64}, in place of {@code payload}.
     */
    public static String json(Envelope envelope) {
        ObjectNode node = JsonNodeFactory.instance
                .objectNode()
                .put("topic", envelope.getTopic())
                .put("qos", envelope.getQos())
                .put("retain", envelope.getRetain());
        putIfPresent(node, "entity", envelope.getEntity());
        putIfPresent(node, "eventTime", envelope.getEventTime());
        putIfPresent(node, "publicationId", envelope.getPublicationId());
        envelope.getNeighborhoodIds().forEach(node.putArray("neighborhoodIds")::add);
        envelope.getGeofenceIds()
                .forEach(id -> node.withArrayProperty("geofenceIds").add(id));
        for (DetectedEvent event : envelope.getEvents()) {
            node.withArrayProperty("events")
                    .addObject()
                    .put("event", event.getEvent())
                    .put("name", event.getName());
        }
        ArrayNode others = node.putArray("userProperties");
        for (UserProperty property : envelope.getUserProperties()) {
            others.addObject().put("name", property.getName()).put("value", property.getValue());
        }
        putIfPresent(node, "contentType", envelope.getContentType());
        ByteBuffer payload = envelope.getPayload();
        try {
            node.put(
                    "payload",
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(payload.duplicate())
                            .toString());
        } catch (CharacterCodingException e) {
            node.put(
                    "payloadBase64",
                    StandardCharsets.US_ASCII
                            .decode(Base64.getEncoder().encode(payload.duplicate()))
                            .toString());
        }
        return node.toString();
    }

    private static void putIfPresent(ObjectNode node, String name, @Nullable String value) {
        if (value != null) {
            node.put(name, value);
        }
    }
}
