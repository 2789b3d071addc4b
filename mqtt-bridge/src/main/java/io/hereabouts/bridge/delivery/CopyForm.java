package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Fixes;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Describes how a copy differs from its publication. Immutable.
 *
 * @param topicPrefix the prefix of a named subscription, including its last slash; otherwise empty
 * @param names the names that the client gave the matching subscriptions
 * @param events the values of the copy's {@code detect} user properties
 * @param redacted whether the client gets only the events, because it may not see the publication itself
 */
public record CopyForm(String topicPrefix, List<Constraint.Name> names, List<String> events, boolean redacted) {

    /** Whether MQTT can express the topic name with the prefix. */
    boolean fits(Message message) {
        return topicPrefix.isEmpty()
                || PacketSize.utf8(topicPrefix + message.publication().getTopic()) <= Message.MAX_FIELD_BYTES;
    }

    /** The message as the client gets it. */
    Message apply(Message message, UserPropertyNames properties) {
        if (topicPrefix.isEmpty() && !redacted) {
            return message;
        }
        Publication whole = message.publication();
        // Avro's builder would copy the payload.
        Publication copy = new Publication(
                topicPrefix + whole.getTopic(),
                redacted ? null : whole.getLocation(),
                whole.getGeofence(),
                whole.getPublicationId(),
                whole.getPublisher(),
                whole.getEdge(),
                whole.getQos(),
                !redacted && whole.getRetain(),
                whole.getEventTime(),
                whole.getMessageExpiryInterval(),
                redacted ? null : whole.getPayloadFormatIndicator(),
                redacted ? null : whole.getContentType(),
                redacted ? null : whole.getResponseTopic(),
                redacted ? null : whole.getCorrelationData(),
                redacted
                        ? List.of(new UserProperty(properties.eventTime(), Timestamps.format(Fixes.timeOf(whole))))
                        : whole.getUserProperties(),
                redacted ? ByteBuffer.allocate(0) : whole.getPayload());
        return new Message(
                message.key(), copy, message.hops(), redacted ? null : message.location(), message.geofence());
    }
}
