package io.hereabouts.rules.device;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import io.hereabouts.schemas.expression.DeviceExpression;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A PUBLISH or a will as input for the publish rules. The payload is parsed only when a rule first needs
 * it. Not thread-safe.
 */
public final class DeviceMessage {

    /**
     * The JSON parser for payloads. Clients choose the field names, so Jackson must not cache them in its shared table.
     */
    private static final ObjectMapper JSON = new ObjectMapper(JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build());

    final String topic;
    final String client;
    final String user;
    final long arrival;
    private final ByteBuffer payload;
    private @Nullable JsonNode json;
    private DeviceExpression.@Nullable Input variables;

    /**
     * Creates the input for a message, without parsing its payload.
     *
     * @param client the publisher's client id
     * @param user the publisher's user name; empty if it has none
     * @param arrival when the message was received, in milliseconds since 1970
     */
    public DeviceMessage(String topic, ByteBuffer payload, String client, String user, long arrival) {
        this.topic = topic;
        this.payload = payload;
        this.client = client;
        this.user = user;
        this.arrival = arrival;
    }

    Object evaluate(DeviceExpression expression) throws MissingValueException {
        if (variables == null) {
            variables = new DeviceExpression.Input(topic, payload, client, user);
        }
        try {
            return expression.evaluate(variables);
        } catch (DeviceExpression.FailedException e) {
            throw new MissingValueException(expression + " failed: " + e.getMessage());
        }
    }

    /**
     * Returns the JSON value at the pointer in the payload. Returns a missing node if there is no such value, or if the
     * payload is not JSON.
     */
    JsonNode at(JsonPointer pointer) {
        if (json == null) {
            try {
                json = JSON.readTree(new ByteBufferBackedInputStream(payload.duplicate()));
            } catch (IOException e) {
                json = MissingNode.getInstance();
            }
        }
        return json.at(pointer);
    }
}
