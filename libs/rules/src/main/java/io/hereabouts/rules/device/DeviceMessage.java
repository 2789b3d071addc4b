package io.hereabouts.rules.device;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.model.entity.EntityId;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;

/**
 * A PUBLISH or a will as the input of a publish rule. Immutable, if nobody changes the payload.
 *
 * @param client the publisher's client id
 * @param user the publisher's user name; empty if it has none
 * @param arrival when the message was received, in milliseconds since 1970
 * @param isArrivalReliable false if the receiver's clock can be as wrong as a device's, as that of a field edge can
 */
public record DeviceMessage(
        String topic, ByteBuffer payload, String client, String user, long arrival, boolean isArrivalReliable)
        implements MappingInput {

    public DeviceMessage(String topic, ByteBuffer payload, String client, String user, long arrival) {
        this(topic, payload, client, user, arrival, /* isArrivalReliable= */ true);
    }

    /** Converts a sample. Throws an {@link IllegalArgumentException} if its binary payload is not in Base64. */
    public static DeviceMessage of(SampleMessage sample) {
        long arrival = Instant.parse(sample.at()).toEpochMilli();
        return new DeviceMessage(sample.topic(), sample.bytes(), sample.client(), sample.user(), arrival);
    }

    @Override
    public JsonNode variable(String name) {
        return switch (name) {
            case "topic" -> TextNode.valueOf(topic);
            case "clientid" -> TextNode.valueOf(client);
            case "username" -> TextNode.valueOf(user);
            case "arrival" -> DoubleNode.valueOf(arrival / 1000.0);
            default -> MissingNode.getInstance();
        };
    }

    /**
     * When daylight saving time ends, a local time occurs twice, and the occurrence nearer to the message's arrival is
     * chosen. With a fixed choice, the fixes of one of the two hours would be wrong by an hour.
     */
    @Override
    public long toMillis(LocalDateTime time, ZoneId zone, @Nullable EntityId entity) {
        return MappingInput.nearest(time, zone, arrival);
    }
}
