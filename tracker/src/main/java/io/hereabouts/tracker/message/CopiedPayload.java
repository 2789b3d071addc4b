package io.hereabouts.tracker.message;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.runtime.mqtt.PayloadText;
import io.hereabouts.schemas.expression.AlarmCondition;
import io.hereabouts.schemas.state.Values;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A payload, as events copy it. It is parsed at most once, and only if it is needed. The copies share a budget, because
 * one publication can cause an event at each of thousands of geofences. Not thread-safe.
 */
public final class CopiedPayload {

    /** The size of the largest payload that is copied, which is also the largest that an expression can read. */
    private static final int MAX_PAYLOAD_BYTES = 64 << 10;

    /** The total size of the copies after which no further copy is made. */
    private static final int MAX_COPIED_BYTES = 256 << 10;

    private static final String PAYLOAD = "payload";

    private final ByteBuffer payload;
    private final AlarmCondition.Input parsed;
    private int copiedBytes;
    private long storedBytes;

    public CopiedPayload(ByteBuffer payload) {
        this.payload = payload;
        this.parsed = new AlarmCondition.Input("", "", List.of(), payload, /* time= */ 0, Map::of);
    }

    /**
     * Returns the payload to store with a pending alarm; null if it is too large. The alarms of a message store no more
     * than the latest state of an entity does.
     */
    public @Nullable ByteBuffer toStore() {
        storedBytes += payload.remaining();
        return payload.remaining() <= Values.MAX_VALUE_BYTES && storedBytes <= Values.MAX_BYTES ? payload : null;
    }

    /** Adds the whole payload to an event: as JSON, or else as a string. A binary payload is omitted. */
    public void addTo(TrackerEvent event) {
        if (payload.remaining() <= MAX_PAYLOAD_BYTES && copiedBytes < MAX_COPIED_BYTES) {
            copiedBytes += payload.remaining();
            parsed.json().or(this::text).ifPresent(json -> event.payload().set(PAYLOAD, json));
        }
    }

    private Optional<JsonNode> text() {
        PayloadText text = PayloadText.of(payload, /* isCut= */ false);
        return text.isBinary() ? Optional.empty() : Optional.of(TextNode.valueOf(text.text()));
    }

    /**
     * Adds an object to an event, with those of the named fields that the payload has.
     *
     * @param fields the names of fields; a name such as {@code engine.rpm} can also denote a nested field
     */
    public void addFieldsTo(TrackerEvent event, List<String> fields) {
        if (!fields.isEmpty() && copiedBytes < MAX_COPIED_BYTES) {
            ObjectNode copy = JsonNodeFactory.instance.objectNode();
            JsonNode json = parsed.json().orElse(MissingNode.getInstance());
            fields.forEach(field -> copyField(json, field, copy));
            copiedBytes += copy.toString().length();
            event.payload().set(PAYLOAD, copy);
        }
    }

    private static void copyField(JsonNode from, String field, ObjectNode to) {
        int dot = field.indexOf('.');
        if (from.has(field)) {
            to.set(field, from.get(field));
        } else if (dot > 0 && from.path(field.substring(0, dot)).isObject()) {
            String outer = field.substring(0, dot);
            copyField(from.get(outer), field.substring(dot + 1), to.withObjectProperty(outer));
        }
    }
}
