package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.CopyAuthorizer;
import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Turns the copies of all clients into PUBLISH packets, and counts these packets. A copy may have waited for a long
 * time, so its expiry, its message's geofence and its authorization are tested again. Owned by the edge loop.
 */
final class PublishPackets {

    private final FanOut fanOut;
    private final CopyAuthorizer authorizer;
    private final UserPropertyNames names;
    private final EdgeMetrics metrics;

    PublishPackets(FanOut fanOut, UserPropertyNames names, EdgeMetrics metrics) {
        this.fanOut = fanOut;
        this.authorizer = fanOut.newAuthorizer();
        this.names = names;
        this.metrics = metrics;
    }

    /** Returns null if the copy can be sent now. The copy must not {@linkplain Copy#needsLoading need loading}. */
    @Nullable
    DropReason whyUnsendable(Copy copy, long now) {
        boolean duplicate = copy.state == Copy.State.SENT;
        if (Expiry.isTooLate(copy.ref.expiresAt(), copy.recipient.qos(), duplicate, now)) {
            return DropReason.EXPIRED;
        }
        if (copy.message == null) {
            return DropReason.RETENTION;
        }
        // A client is owed a retained message for having been at its place, even if it has only passed through.
        boolean isOwed = duplicate || copy.recipient.retain() == RetainFlag.RETAINED;
        if (!isOwed && !fanOut.isInside(copy.recipient.client(), copy.message)) {
            return DropReason.OUTSIDE_GEOFENCE;
        }
        return copy.recipient.form().fits(copy.message) ? null : DropReason.PACKET_TOO_LARGE;
    }

    /** Returns the packet for a copy that {@link #whyUnsendable} has passed; null if the client may not read it. */
    Outbound.@Nullable Publish of(Copy copy, Link.Options options) {
        Message whole = Objects.requireNonNull(copy.message);
        Recipient recipient =
                authorizer.authorize(copy.recipient, copy.recipient.form().topicOf(whole));
        if (recipient == null) {
            return null;
        }
        Message message = recipient.form().apply(whole, names);
        return new Outbound.Publish(
                recipient,
                options.wantsEventTimes() ? message.withEventTime(names) : message,
                copy.packetId,
                copy.state == Copy.State.SENT,
                copy.ref.expiresAt(),
                names);
    }

    /**
     * Updates the metrics for a PUBLISH that was sent. Latency is recorded only for live MQTT publications, because it
     * has no meaning for replayed or retained ones.
     */
    void sent(Outbound.Publish packet, long now) {
        Publication publication = packet.message().publication();
        if (packet.duplicate()) {
            return;
        }
        if (packet.recipient().retain() == RetainFlag.RETAINED) {
            metrics.retainedDelivered(packet.recipient().qos());
        } else if (!publication.getEdge().isEmpty()) {
            metrics.latency(packet.recipient().qos(), now - publication.getEventTime());
        }
    }

    /** Counts a copy of QoS 0 that was sent, or a copy of QoS 1 or 2 that the client has acknowledged. */
    void delivered(Copy copy) {
        metrics.delivered(copy.recipient.qos());
    }
}
