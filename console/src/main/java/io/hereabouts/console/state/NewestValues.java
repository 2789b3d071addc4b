package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.schemas.avro.StatePayload;
import java.nio.charset.StandardCharsets;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** Merges the last payloads of an entity, so that a newer value hides an older value of the same field. Stateless. */
final class NewestValues {

    private NewestValues() {}

    /**
     * Returns one payload for each JSON type that occurs. All objects are merged at every depth into one, which has the
     * topic name of the newest object. A plain value has no field name, so only the newest of each type remains.
     *
     * @param oldestFirst the payloads, sorted by time
     */
    static List<StatePayload> of(List<StatePayload> oldestFirst) {
        if (oldestFirst.size() < 2) {
            return oldestFirst;
        }
        Map<JsonNodeType, StatePayload> newest = new EnumMap<>(JsonNodeType.class);
        ObjectNode merged = null;
        for (StatePayload each : oldestFirst) {
            JsonNode value = PayloadJson.parse(each);
            newest.put(value.getNodeType(), each);
            if (value instanceof ObjectNode object) {
                merged = merged == null ? object : merge(merged, object);
            }
        }
        StatePayload object = newest.get(JsonNodeType.OBJECT);
        if (object != null && merged != null) {
            newest.put(
                    JsonNodeType.OBJECT,
                    new StatePayload(
                            object.getTopic(), object.getTime(), StandardCharsets.UTF_8.encode(merged.toString())));
        }
        return List.copyOf(newest.values());
    }

    private static ObjectNode merge(ObjectNode older, ObjectNode newer) {
        newer.forEachEntry((name, value) -> older.set(
                name,
                older.get(name) instanceof ObjectNode before && value instanceof ObjectNode after
                        ? merge(before, after)
                        : value));
        return older;
    }
}
