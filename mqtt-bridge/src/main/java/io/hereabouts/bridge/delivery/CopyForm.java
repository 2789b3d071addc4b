package io.hereabouts.bridge.delivery;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.bridge.event.Gone;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.Fixes;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Constraint;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The changes that are made to a publication for one client. Immutable.
 *
 * @param topicPrefix is prepended to the topic name for a named subscription, and ends with a slash; otherwise empty
 * @param names the names that the client gave the matching subscriptions
 * @param events the events that the copy reports in its {@code detect} user properties
 * @param redacted whether the client gets only the events, because it may not see the publication itself
 * @param gone the entity whose exit the copy reports, if the publication is a request to forget. Without events, it
 *     marks a copy that clears its publication. Otherwise null.
 */
public record CopyForm(
        String topicPrefix,
        List<Constraint.Name> names,
        List<NamedEvent> events,
        boolean redacted,
        @Nullable Gone gone) {

    public CopyForm(String topicPrefix, List<Constraint.Name> names, List<NamedEvent> events, boolean redacted) {
        this(topicPrefix, names, events, redacted, null);
    }

    /** A geofence event, with the name that the client gave the subscription that detected the event. */
    public record NamedEvent(Event event, String name) {

        /** Parses the result of {@link #text}, which is how a stored queue encodes an event. */
        public static NamedEvent parse(String text) {
            int space = text.indexOf(' ');
            if (space < 0) {
                throw new IllegalArgumentException("expected an event and a name, found '" + text + "'");
            }
            return new NamedEvent(Event.parse(text.substring(0, space)), text.substring(space + 1));
        }

        /** Returns the value of the user property {@code detect}, such as {@code enter depot}. */
        public String text() {
            return event + " " + name;
        }
    }

    /** Returns whether no subscription with a constraint has caused the copy. */
    boolean isOfPlainSubscriptions() {
        return names.isEmpty() && events.isEmpty() && topicPrefix.isEmpty();
    }

    /** Returns the topic name on which the copy is authorized, which lacks the prefix. */
    public String topicOf(Message message) {
        return gone == null || events.isEmpty() ? message.publication().getTopic() : gone.topic();
    }

    /** Returns whether the topic name, with the prefix added, still fits MQTT's limit of 65,535 bytes. */
    public boolean fits(Message message) {
        return topicPrefix.isEmpty() || PacketSize.utf8(topicPrefix + topicOf(message)) <= Message.MAX_FIELD_BYTES;
    }

    /**
     * Returns whether the copy has an event that no later fix will report again, which is any event except
     * {@code inside}. Such a copy must not expire with the Message Expiry Interval of its fix.
     */
    public boolean reportsChange() {
        return !events.isEmpty() && events.stream().anyMatch(each -> each.event() != Event.INSIDE);
    }

    /** Returns the message as it is sent to the client: with the topic prefix, and redacted if necessary. */
    public Message apply(Message message, UserPropertyNames properties) {
        if (gone != null) {
            Message empty = message.about(new Gone(gone.entity(), topicOf(message)));
            return events.isEmpty() ? withPrefix(empty) : redact(empty, properties);
        }
        return redacted ? redact(message, properties) : withPrefix(message);
    }

    private Message withPrefix(Message message) {
        if (topicPrefix.isEmpty()) {
            return message;
        }
        Publication whole = message.publication();
        // The fields are copied by hand, because Avro's builder would also copy the payload.
        Publication copy = new Publication();
        copy.getSchema().getFields().forEach(field -> copy.put(field.pos(), whole.get(field.pos())));
        copy.put("topic", topicPrefix + whole.getTopic());
        return new Message(message.key(), copy, message.hops(), message.location(), message.geofence());
    }

    /**
     * Returns the message without its location, payload and user properties. The new payload is a JSON object with the
     * first event, the entity, the time and the mark of a replay, because an MQTT 3 client receives no user properties.
     */
    private Message redact(Message message, UserPropertyNames properties) {
        Publication whole = message.publication();
        String time = Timestamps.format(Fixes.timeOf(whole, properties));
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        events.stream()
                .findFirst()
                .ifPresent(first -> payload.put("event", first.event().toString()));
        if (message.hasEntity()) {
            payload.put("entity", message.key());
        }
        payload.put("time", time);
        if (gone != null) {
            payload.put("reason", "removed");
        }
        List<UserProperty> kept = new ArrayList<>(List.of(new UserProperty(properties.eventTime(), time)));
        if (ReplayedProperty.isIn(whole, properties)) {
            payload.put("replayed", true);
            kept.add(ReplayedProperty.mark(properties));
        }
        Publication copy = new Publication(
                topicPrefix + whole.getTopic(),
                /* location= */ null,
                whole.getGeofence(),
                whole.getPublicationId(),
                whole.getPublisher(),
                whole.getEdge(),
                whole.getQos(),
                /* retain= */ false,
                whole.getEventTime(),
                whole.getMessageExpiryInterval(),
                /* payloadFormatIndicator= */ 1,
                "application/json",
                /* responseTopic= */ null,
                /* correlationData= */ null,
                kept,
                ByteBuffer.wrap(payload.toString().getBytes(StandardCharsets.UTF_8)));
        return new Message(message.key(), copy, message.hops(), null, message.geofence());
    }
}
