package io.hereabouts.cli.client;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Formats a received publication. */
final class PublishFormat {

    private static final ObjectMapper JSON = new ObjectMapper();

    private PublishFormat() {}

    /** Events are always verbose: an exit has no payload. */
    static String text(Mqtt5Publish publish, boolean verbose, UserPropertyNames names) {
        String payload = new String(publish.getPayloadAsBytes(), StandardCharsets.UTF_8);
        List<String> events =
                values(publish.getUserProperties(), names.detect()).toList();
        if (!verbose && events.isEmpty()) {
            return payload;
        }
        String entity = property(publish.getUserProperties(), names.entity())
                .map(id -> " [" + id + "]")
                .orElse("");
        if (events.isEmpty()) {
            return publish.getTopic() + entity + " " + payload;
        }
        String time = property(publish.getUserProperties(), names.eventTime())
                .map(at -> " at " + at)
                .orElse("");
        return String.join(", ", events) + time + ": " + publish.getTopic() + entity
                + (payload.isEmpty() ? "" : " " + payload);
    }

    /** The value of the first user property with this name. */
    static Optional<String> property(Mqtt5UserProperties properties, String name) {
        return values(properties, name).findFirst();
    }

    private static Stream<String> values(Mqtt5UserProperties properties, String name) {
        return properties.asList().stream()
                .filter(property -> property.getName().toString().equals(name))
                .map(property -> property.getValue().toString());
    }

    /** One line of JSON; a payload that is not UTF-8 goes to {@code payloadBase64}. */
    static String json(Mqtt5Publish publish, UserPropertyNames names) {
        ObjectNode node = JSON.createObjectNode();
        node.put("topic", publish.getTopic().toString());
        node.put("qos", publish.getQos().getCode());
        node.put("retain", publish.isRetain());
        ArrayNode ids = JSON.createArrayNode();
        ArrayNode others = JSON.createArrayNode();
        for (Mqtt5UserProperty property : publish.getUserProperties().asList()) {
            String name = property.getName().toString();
            String value = property.getValue().toString();
            if (name.equals(names.neighborhoodId())) {
                ids.add(value);
            } else if (name.equals(names.geofenceId())) {
                node.withArrayProperty("geofenceIds").add(value);
            } else if (name.equals(names.detect()) && value.contains(" ")) {
                String[] parts = value.split(" ", 2);
                node.withArrayProperty("events")
                        .addObject()
                        .put("event", parts[0])
                        .put("name", parts[1]);
            } else if (name.equals(names.eventTime())) {
                node.put("eventTime", value);
            } else if (name.equals(names.entity())) {
                node.put("entity", value);
            } else if (name.equals(names.publicationId())) {
                node.put("publicationId", value);
            } else {
                others.add(JSON.createObjectNode().put("name", name).put("value", value));
            }
        }
        node.set("neighborhoodIds", ids);
        node.set("userProperties", others);
        byte[] payload = publish.getPayloadAsBytes();
        try {
            node.put(
                    "payload",
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(ByteBuffer.wrap(payload))
                            .toString());
        } catch (CharacterCodingException e) {
            node.put("payloadBase64", Base64.getEncoder().encodeToString(payload));
        }
        try {
            return JSON.writeValueAsString(node);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("a tree of strings is always JSON", e);
        }
    }
}
