package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.general.ModifiableUserProperties;
import com.hivemq.extension.sdk.api.packets.publish.PayloadFormatIndicator;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.bridge.devices.DeviceMessage;
import io.hereabouts.bridge.devices.DevicesFile;
import io.hereabouts.bridge.devices.PublishRule;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.security.Acl;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Turns a PUBLISH into the record that goes to Kafka. Thread-safe. */
final class PublicationRecords {

    /** MQTT's largest interval; HiveMQ answers with the next larger number if there is none. */
    private static final long MAX_EXPIRY_SECONDS = 0xFFFF_FFFFL;

    /** What a user property takes beyond name and value, at most: two lengths and a byte. */
    private static final int PROPERTY_BYTES = 7;

    private static final String ID_SECRET = UUID.randomUUID().toString();
    private static final AtomicLong LAST = new AtomicLong();

    private final EdgeRuntime runtime;
    private final UserPropertyNames names;

    /** See {@link UserPropertyNames#reserved}. */
    final List<String> reserved;

    PublicationRecords(EdgeRuntime runtime) {
        this.runtime = runtime;
        this.names = runtime.config().names();
        this.reserved = names.reserved();
    }

    /** What the rules need to know of a PUBLISH or a will. */
    static PublishRules.Facts facts(PublishPacket publish, List<String> entities) {
        return new PublishRules.Facts(
                publish.getTopic(),
                publish.getQos().getQosNumber(),
                publish.getPayload().map(ByteBuffer::remaining).orElse(0),
                bytesBesidesPayload(publish),
                entities);
    }

    /**
     * The device rule for a PUBLISH or a will; null if there is none. A rule parses the payload, so there is none on a
     * topic name for which the ACL has no grant.
     */
    static PublishRule.@Nullable Match rule(
            DevicesFile file, PublishPacket publish, String client, String user, Optional<Acl> acl) {
        return file.publish().isEmpty() || (acl.isPresent() && !acl.get().hasPublishGrantOn(publish.getTopic()))
                ? null
                : file.match(new DeviceMessage(
                        publish.getTopic(),
                        publish.getPayload().orElseGet(() -> ByteBuffer.allocate(0)),
                        client,
                        user));
    }

    /** The values of the {@code entity} properties, or else the rule's entity. */
    List<String> entities(PublishPacket publish, PublishRule.@Nullable Match rule) {
        List<String> sent = publish.getUserProperties().getAllForName(names.entity());
        EntityId ofRule = rule == null || !sent.isEmpty() ? null : rule.entity(this::countMissing);
        return ofRule == null ? sent : List.of(ofRule.value());
    }

    /** By the user properties, or else by the rule. */
    Placement placement(PublishPacket publish, PublishRule.@Nullable Match rule) throws RefusedException {
        return Placement.read(
                publish.getUserProperties(), names, () -> rule == null ? null : rule.location(this::countMissing));
    }

    private void countMissing(String value, String reason) {
        runtime.metrics().deviceValueMissing(value);
    }

    /** Removes and counts the user properties that only the edge may set. */
    void strip(ModifiableUserProperties properties) {
        int stripped = 0;
        for (String name : reserved) {
            stripped += properties.removeName(name).size();
        }
        if (stripped > 0) {
            runtime.metrics().stripped(stripped);
        }
    }

    /** Counts the user properties that only the edge may set; returns whether there are any. */
    boolean countReserved(PublishPacket publish) {
        int found = 0;
        for (var property : publish.getUserProperties().asList()) {
            found += reserved.contains(property.getName()) ? 1 : 0;
        }
        if (found > 0) {
            runtime.metrics().stripped(found);
        }
        return found > 0;
    }

    /** The bytes in the record that the client chooses, without the payload. */
    private static long bytesBesidesPayload(PublishPacket publish) {
        long bytes = utf8(publish.getTopic());
        bytes += publish.getContentType().map(PublicationRecords::utf8).orElse(0);
        bytes += publish.getResponseTopic().map(PublicationRecords::utf8).orElse(0);
        bytes += publish.getCorrelationData().map(ByteBuffer::remaining).orElse(0);
        for (com.hivemq.extension.sdk.api.packets.general.UserProperty property :
                publish.getUserProperties().asList()) {
            bytes += PROPERTY_BYTES + utf8(property.getName()) + utf8(property.getValue());
        }
        return bytes;
    }

    private static int utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    /** A publication-id that no other publication has, and that nobody can predict from earlier ids. */
    private static String newId() {
        return Sha256.shortHex(ID_SECRET + LAST.incrementAndGet());
    }

    /** The record, without the user properties that only the edge may set. */
    Publication of(PublishPacket publish, Placement placement, String client) {
        ReportedLocation location = placement.location();
        List<UserProperty> others = publish.getUserProperties().asList().stream()
                .filter(p -> !p.getName().equals(names.entity()) && !reserved.contains(p.getName()))
                .map(p -> new UserProperty(p.getName(), p.getValue()))
                .toList();
        return new Publication(
                publish.getTopic(),
                location == null ? null : location.toRecord(placement.byRule()),
                placement.geofence(),
                newId(),
                client,
                runtime.config().edge().value(),
                publish.getQos().getQosNumber(),
                publish.getRetain(),
                runtime.now(),
                publish.getMessageExpiryInterval()
                        .filter(seconds -> seconds <= MAX_EXPIRY_SECONDS)
                        .orElse(null),
                publish.getPayloadFormatIndicator()
                        .map(format -> format == PayloadFormatIndicator.UTF_8 ? 1 : 0)
                        .orElse(null),
                publish.getContentType().orElse(null),
                publish.getResponseTopic().orElse(null),
                publish.getCorrelationData().orElse(null),
                others,
                publish.getPayload().orElse(ByteBuffer.allocate(0)));
    }
}
