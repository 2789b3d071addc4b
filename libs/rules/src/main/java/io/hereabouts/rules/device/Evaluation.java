package io.hereabouts.rules.device;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.schemas.expression.DeviceExpression;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The state of applying a mapping to one input. The payload is decoded when it is first needed. Not thread-safe. */
final class Evaluation {

    final MappingInput input;

    /** The values of the named wildcards in the rule's topic pattern. */
    final List<String> levels;

    final DeviceExpression.Budget budget;

    /** What the user is told if the {@link #budget} is used up. */
    String whyExhausted = DeviceExpression.Budget.EXHAUSTED;

    /** The current element of {@code each}. */
    JsonNode item = MissingNode.getInstance();

    /** The position of the current item, from 0. */
    int index;

    /** The key of the current item, if {@code each} gives an object. */
    JsonNode key = MissingNode.getInstance();

    /** The event time of the current item, in milliseconds since 1970. */
    OptionalLong time = OptionalLong.empty();

    /** Whether {@link #time} comes from the current item alone. */
    boolean hasOwnTime;

    /** Whether the last time that was read is a local time, for which the mapping has no zone or only an offset. */
    boolean isZoneInDoubt;

    /** Whether a value has been read from outside the current item, since this field was last reset. */
    boolean hasReadPayload;

    /** The {@code geometry} of {@code location}, once it has turned an area into a point. */
    @Nullable
    String areaAsPoint;

    /** The bytes that each derived publication will get in addition, such as the user properties of the original. */
    final int addedBytes;

    private final PayloadFormat format;

    /** The results of the expressions that are the same for all items. */
    private final Map<DeviceExpression, JsonNode> constants = new HashMap<>(0);

    private @Nullable JsonNode payload;
    private @Nullable JsonNode text;
    private @Nullable MissingValueException undecodable;

    Evaluation(
            MappingInput input,
            List<String> levels,
            PayloadFormat format,
            DeviceExpression.Budget budget,
            int addedBytes) {
        this.budget = budget;
        this.input = input;
        this.levels = levels;
        this.format = format;
        this.addedBytes = addedBytes;
    }

    /** Returns the decoded payload, or a missing node if it cannot be decoded. */
    JsonNode payload() {
        hasReadPayload = true;
        if (payload == null) {
            JsonNode given = input.variable("payload");
            payload = given.isMissingNode() ? decode(input.payload()) : given;
        }
        return payload;
    }

    private JsonNode decode(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        try {
            JsonNode decoded = format.decode(bytes);
            if (decoded.isMissingNode()) {
                throw new MissingValueException("the payload is empty");
            }
            return decoded;
        } catch (MissingValueException e) {
            undecodable = e;
            return MissingNode.getInstance();
        }
    }

    /** Throws if the mapping has needed the decoded payload, and the payload could not be decoded. */
    void checkDecoded() throws MissingValueException {
        if (undecodable != null) {
            throw undecodable;
        }
    }

    JsonNode evaluate(DeviceExpression expression) throws MissingValueException {
        try {
            if (item.isMissingNode() || expression.dependsOnItem()) {
                return expression.evaluate(this::variable, budget);
            }
            hasReadPayload = true;
            JsonNode known = constants.get(expression);
            if (known == null) {
                known = expression.evaluate(this::variable, budget);
                constants.put(expression, known);
            }
            return known;
        } catch (DeviceExpression.FailedException e) {
            Exception cause = undecodable != null && expression.variables().contains("payload") ? undecodable : e;
            throw new MissingValueException(expression + " failed: " + cause.getMessage());
        }
    }

    private JsonNode variable(String name) {
        return switch (name) {
            case "payload" -> payload();
            case "item" -> item;
            case "key" -> key;
            case "text" -> text();
            case "event_time" ->
                time.isEmpty()
                        ? MissingNode.getInstance()
                        : TextNode.valueOf(
                                Instant.ofEpochMilli(time.getAsLong()).toString());
            default -> input.variable(name);
        };
    }

    private JsonNode text() {
        if (text == null) {
            text = TextNode.valueOf(
                    StandardCharsets.UTF_8.decode(input.payload().duplicate()).toString());
        }
        return text;
    }
}
