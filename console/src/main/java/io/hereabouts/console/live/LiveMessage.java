package io.hereabouts.console.live;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.console.http.Request;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.runtime.http.AnswerBudget;
import io.hereabouts.runtime.mqtt.PayloadText;
import io.hereabouts.runtime.mqtt.UserPropertyLookup;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A PUBLISH as the live view lists it. Long values are truncated to bound its size.
 *
 * @param at the time when the console received the message
 * @param time the event time, which is earlier than {@code at} for a retained or replayed message
 * @param payload the beginning of the payload as text, or in Base64 if {@code binary} is true
 * @param bytes the size of the whole payload
 * @param correlationData the Correlation Data in Base64
 * @param expiryInterval the Message Expiry Interval in seconds
 */
record LiveMessage(
        Instant at,
        Instant time,
        String topic,
        int qos,
        boolean retain,
        @Nullable String entity,
        List<String> events,
        String payload,
        boolean binary,
        int bytes,
        List<List<String>> userProperties,
        @Nullable String contentType,
        @Nullable String responseTopic,
        @Nullable String correlationData,
        @Nullable Long expiryInterval) {

    private static final int MAX_LENGTH = 4_096;
    private static final int MAX_PROPERTIES = 64;

    /** The budget for the user properties of a message, and also for its events. */
    private static final int LIST_BYTES = 16 << 10;

    static LiveMessage of(Mqtt5Publish publish, UserPropertyNames names, Instant at) {
        ByteBuffer payload = publish.getPayload().orElse(ByteBuffer.allocate(0));
        PayloadText text = PayloadText.of(head(payload), payload.remaining() > MAX_LENGTH);
        OptionalLong expiry = publish.getMessageExpiryInterval();
        return new LiveMessage(
                at,
                eventTime(publish, names, at),
                cut(publish.getTopic()),
                publish.getQos().getCode(),
                publish.isRetain(),
                values(publish, names.entity())
                        .findFirst()
                        .map(LiveMessage::cut)
                        .orElse(null),
                first(values(publish, names.detect()).map(LiveMessage::cut)),
                text.text(),
                text.isBinary(),
                payload.remaining(),
                first(publish.getUserProperties().asList().stream()
                        .map(each -> List.of(cut(each.getName()), cut(each.getValue())))),
                publish.getContentType().map(LiveMessage::cut).orElse(null),
                publish.getResponseTopic().map(LiveMessage::cut).orElse(null),
                publish.getCorrelationData().map(LiveMessage::base64).orElse(null),
                expiry.isPresent() ? expiry.getAsLong() : null);
    }

    private static <T> List<T> first(Stream<T> items) {
        return new AnswerBudget(Request.JSON, LIST_BYTES).take(items.limit(MAX_PROPERTIES));
    }

    /** Returns the time in the user property {@code event-time}, or {@code arrival} if there is no valid one. */
    static Instant eventTime(Mqtt5Publish publish, UserPropertyNames names, Instant arrival) {
        return values(publish, names.eventTime())
                .flatMap(text -> Timestamps.parse(text).stream().mapToObj(Instant::ofEpochMilli))
                .findFirst()
                .orElse(arrival);
    }

    static Stream<String> values(Mqtt5Publish publish, String name) {
        return UserPropertyLookup.values(publish.getUserProperties(), name).stream();
    }

    private static String base64(ByteBuffer bytes) {
        return UTF_8.decode(Base64.getEncoder().encode(head(bytes))).toString();
    }

    private static ByteBuffer head(ByteBuffer bytes) {
        return bytes.slice(bytes.position(), Math.min(bytes.remaining(), MAX_LENGTH));
    }

    private static String cut(Object string) {
        String text = string.toString();
        return text.substring(0, Math.min(text.length(), MAX_LENGTH));
    }
}
