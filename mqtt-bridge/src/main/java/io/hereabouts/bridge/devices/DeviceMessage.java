package io.hereabouts.bridge.devices;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonPointer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import io.hereabouts.model.text.Decimals;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A PUBLISH or a will as device rules see it. Its payload is parsed when a rule first asks. Not thread-safe. */
public final class DeviceMessage {

    /** Clients choose the field names, so Jackson must not keep them in its shared table. */
    private static final ObjectMapper JSON = new ObjectMapper(JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build());

    final String topic;
    final String client;
    final String user;
    private final ByteBuffer payload;
    private @Nullable JsonNode json;

    /** @param user empty if the client has none */
    public DeviceMessage(String topic, ByteBuffer payload, String client, String user) {
        this.topic = topic;
        this.payload = payload;
        this.client = client;
        this.user = user;
    }

    /** Returns the string or number at the pointer as text; an empty string if the payload has neither there. */
    String text(JsonPointer pointer) {
        JsonNode found = at(pointer);
        return found.isTextual() || found.isNumber() ? found.asText() : "";
    }

    /** Returns the number at the pointer, which may be written as a string; NaN if the payload has none there. */
    double number(JsonPointer pointer) {
        JsonNode found = at(pointer);
        if (found.isNumber()) {
            return found.doubleValue();
        }
        return found.isTextual() && Decimals.isDecimal(found.textValue())
                ? Double.parseDouble(found.textValue())
                : Double.NaN;
    }

    private JsonNode at(JsonPointer pointer) {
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
