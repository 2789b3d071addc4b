package io.hereabouts.console.state;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.hereabouts.model.text.Decimals;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.json.NonFiniteNumbers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * Converts an entity's last payload on one topic name into JSON. The OpenAPI document describes the result as the
 * schema {@code Payload}. Stateless.
 */
public final class PayloadJson {

    private PayloadJson() {}

    /** Returns a streaming parser with the limits for payloads. */
    public static JsonParser parser(String payload) throws IOException {
        return JsonMappers.PAYLOADS.createParser(payload);
    }

    /** Parses a payload. Returns a missing node if the payload was omitted or is not JSON. */
    public static JsonNode parse(StatePayload last) {
        ByteBuffer bytes = last.getPayload();
        try {
            return bytes == null
                    ? MissingNode.getInstance()
                    : JsonMappers.PAYLOADS.readTree(StandardCharsets.UTF_8
                            .decode(NonFiniteNumbers.asNulls(bytes.duplicate()))
                            .toString());
        } catch (IOException e) {
            return MissingNode.getInstance();
        }
    }

    /** Returns the number that a value counts as: a number, which may be quoted, or 0 or 1 for a boolean; else NaN. */
    public static double numberOf(JsonNode value) {
        return value.isTextual() ? Decimals.numberIn(value.textValue()) : value.asDouble(Double.NaN);
    }

    /**
     * Returns an object with {@code topic}, {@code time}, {@code encoding}, {@code payload} and perhaps
     * {@code fieldTimes}.
     */
    public static ObjectNode of(StatePayload last) {
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("topic", last.getTopic())
                .put("time", Timestamps.format(last.getTime()));
        last.getFieldTimes()
                .forEach(field ->
                        json.withObjectProperty("fieldTimes").put(field.getName(), Timestamps.format(field.getTime())));
        ByteBuffer bytes = last.getPayload();
        if (bytes == null) {
            return json.put("encoding", "omitted").putNull("payload");
        }
        String text = text(bytes);
        if (text == null) {
            ByteBuffer base64 = Base64.getEncoder().encode(bytes);
            return json.put("encoding", "base64")
                    .put("payload", StandardCharsets.US_ASCII.decode(base64).toString());
        }
        // A JSON payload is embedded verbatim, so that its numbers are not rounded or reformatted.
        String withNulls = NonFiniteNumbers.asNulls(text);
        return isJson(withNulls)
                ? json.put("encoding", "json").putRawValue("payload", new RawValue(withNulls))
                : json.put("encoding", "text").put("payload", text);
    }

    /**
     * Decodes the bytes as text. Returns null if they are not UTF-8, or contain control characters other than white
     * space.
     */
    static @Nullable String text(ByteBuffer bytes) {
        try {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(bytes.duplicate())
                    .toString();
            return text.chars().anyMatch(c -> c < ' ' && !Character.isWhitespace(c)) ? null : text;
        } catch (CharacterCodingException e) {
            return null;
        }
    }

    private static boolean isJson(String text) {
        try (JsonParser parser = JsonMappers.PAYLOADS.createParser(text)) {
            return parser.nextToken() != null && parser.skipChildren().nextToken() == null;
        } catch (IOException e) {
            return false;
        }
    }
}
