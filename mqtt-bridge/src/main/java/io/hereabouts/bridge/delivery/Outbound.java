package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Constraint;
import java.util.OptionalLong;
import java.util.function.BiConsumer;

/** A packet that an {@code Outbox} sends to its client. */
public sealed interface Outbound {

    /** Returns the Packet Identifier, which is 0 for a PUBLISH of QoS 0. */
    int packetId();

    /**
     * A PUBLISH packet to a subscriber.
     *
     * @param duplicate the DUP flag
     * @param expiresAt when the message expires, in milliseconds since 1970; {@link Long#MAX_VALUE} for never
     * @param lost the value of the user property {@code messages-lost}; 0 omits the property
     */
    record Publish(
            Recipient recipient,
            Message message,
            int packetId,
            boolean duplicate,
            long expiresAt,
            UserPropertyNames names,
            long lost)
            implements Outbound {

        /** Creates a PUBLISH that reports no lost messages. */
        public Publish(
                Recipient recipient,
                Message message,
                int packetId,
                boolean duplicate,
                long expiresAt,
                UserPropertyNames names) {
            this(recipient, message, packetId, duplicate, expiresAt, names, 0);
        }

        public Publish withLost(long count) {
            return new Publish(recipient, message, packetId, duplicate, expiresAt, names, count);
        }

        /** Returns the packet's RETAIN flag (MQTT 5.0 §3.3.1.3). */
        public boolean retain() {
            return recipient.retain() == RetainFlag.RETAINED
                    || (recipient.retain() == RetainFlag.AS_PUBLISHED
                            && message.publication().getRetain());
        }

        /** Returns the remaining Message Expiry Interval in seconds; empty if the message never expires. */
        public OptionalLong expiryInterval(long now) {
            return expiresAt == Long.MAX_VALUE
                    ? OptionalLong.empty()
                    : OptionalLong.of(Expiry.interval(message.publication(), expiresAt, now));
        }

        /**
         * Passes the name and value of each user property to {@code each}: first the publisher's user properties, then
         * those that the edge adds.
         */
        public void forEachUserProperty(BiConsumer<String, String> each) {
            Publication publication = message.publication();
            for (UserProperty property : publication.getUserProperties()) {
                // A publisher must not be able to forge messages-lost. Edges strip that name from a PUBLISH, but a
                // publication may have been written straight to Kafka.
                if (!property.getName().equals(names.messagesLost())
                        && !UserPropertyNames.isInternal(property.getName())) {
                    each.accept(property.getName(), property.getValue());
                }
            }
            if (lost > 0) {
                each.accept(names.messagesLost(), Long.toString(lost));
            }
            if (message.hasEntity()) {
                each.accept(names.entity(), message.key());
            }
            // A location that is not marked as shown is either private or already among the publisher's properties.
            if (message.location() != null && publication.getLocation().getShown()) {
                each.accept(names.location(), message.location().toString());
            }
            String eventTime = EventTimeProperty.added(publication, names);
            if (eventTime != null) {
                each.accept(names.eventTime(), eventTime);
            }
            for (Constraint.Name name : recipient.names()) {
                each.accept(
                        name.kind() == NameKind.GEOFENCE_ID ? names.geofenceId() : names.neighborhoodId(),
                        name.value());
            }
            for (CopyForm.NamedEvent event : recipient.form().events()) {
                each.accept(names.detect(), event.text());
            }
            if (message.isSpatial() || recipient.form().redacted()) {
                each.accept(names.publicationId(), publication.getPublicationId());
            }
        }
    }

    /** A PUBREL packet, the edge's answer to the PUBREC of a QoS 2 message. */
    record Release(int packetId) implements Outbound {}
}
