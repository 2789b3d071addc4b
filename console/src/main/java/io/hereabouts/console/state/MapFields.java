package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.state.ValuesInput;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the field that colors the map from entities, and collects the other fields that could color it. Such a field is
 * a number, a boolean or a short text, and has a path such as {@code engine.rpm}. A plain value has the path
 * {@code value}. Not thread-safe.
 */
final class MapFields {

    /** This limit and the next apply to texts. Numbers have twice the limits, so that texts cannot displace them. */
    private static final int MAX_NAMES = 500;

    /** One entity can fill only a part of the list of names. */
    private static final int MAX_NAMES_PER_ENTITY = 100;

    private static final int MAX_PATH_LENGTH = 200;

    /** A longer text is a sentence, and not a state such as {@code loaded}. */
    private static final int MAX_TEXT_LENGTH = 40;

    /** The page has colors for eight texts, so a ninth tells it that a field has too many. */
    private static final int MAX_SAMPLES = 9;

    /**
     * States up to this size are always read. In each request, the bytes beyond this size count against
     * {@link #MAX_EXCESS_BYTES}, so that large states neither take much time nor displace the small states.
     */
    private static final int SMALL_BYTES = 512;

    private static final int MAX_EXCESS_BYTES = 8 << 20;

    private final String field;
    private final Map<String, Set<JsonNode>> samples = new TreeMap<>();
    private @Nullable String aggregated;
    private int excessBytes;
    private boolean hasBoolean;
    private boolean hasOtherValue;

    MapFields(String field) {
        this.field = field;
    }

    /** Returns an entity's newest value of the field, with 0 and 1 for a boolean; null if there is none to show. */
    @Nullable
    JsonNode read(StateRow entity) {
        int excess = Math.max(0, entity.payloads().bytes() - SMALL_BYTES);
        if (excess > MAX_EXCESS_BYTES - excessBytes) {
            return null;
        }
        excessBytes += excess;
        List<StatePayload> payloads = entity.payloads().read().orElse(List.of());
        Map<String, JsonNode> values = new LinkedHashMap<>();
        for (StatePayload merged : ValuesInput.mergedPayloads(payloads)) {
            JsonNode payload = parse(merged);
            flatten(new StringBuilder(payload.isContainerNode() ? "" : "value"), payload, values);
        }
        values.forEach((path, value) -> sample(path, unquoted(value)));
        for (StatePayload each : payloads) {
            if (aggregated == null && each.getTopic().startsWith(TrackerTopics.AGGREGATES)) {
                JsonNode result = PayloadJson.parse(each);
                aggregated = result.path("reporting").asInt() > 0
                        ? result.fieldNames().next()
                        : null;
            }
        }
        JsonNode value = values.get(field);
        if (value == null) {
            return null;
        }
        hasBoolean |= value.isBoolean();
        hasOtherValue |= !value.isBoolean();
        // A quoted number stays a text, because it may be one of several names, such as a bus line.
        return value.isTextual() ? value : unquoted(value);
    }

    /** Returns whether the field has values in the entities that were read, and all of them are booleans. */
    boolean isBoolean() {
        return hasBoolean && !hasOtherValue;
    }

    /** Returns the sorted paths in the entities that were read, each with one number or some distinct texts. */
    Map<String, Set<JsonNode>> samples() {
        return samples;
    }

    /** Returns the first field of the first aggregate that was read and has members that report, or null. */
    @Nullable
    String aggregated() {
        return aggregated;
    }

    private void sample(String path, JsonNode value) {
        if (samples.size() >= limitFor(value, MAX_NAMES) && !samples.containsKey(path)) {
            return;
        }
        Set<JsonNode> known = samples.computeIfAbsent(path, _ -> new LinkedHashSet<>());
        if (!known.isEmpty() && known.iterator().next().isNumber()) {
            return;
        }
        if (value.isNumber()) {
            known.clear();
        }
        if (known.size() < MAX_SAMPLES) {
            known.add(value);
        }
    }

    /** Parses a payload as JSON, or else as a plain text such as {@code Offline}. */
    private static JsonNode parse(StatePayload payload) {
        JsonNode json = PayloadJson.parse(payload);
        ByteBuffer bytes = payload.getPayload();
        String text = json.isMissingNode() && bytes != null ? PayloadJson.text(bytes) : null;
        return text == null ? json : TextNode.valueOf(text);
    }

    /** Makes strings only of the paths that are needed, because 16 KiB can have 8,000 paths of 200 characters. */
    private void flatten(StringBuilder path, JsonNode value, Map<String, JsonNode> values) {
        int length = path.length();
        if (length > MAX_PATH_LENGTH) {
            return;
        }
        BiConsumer<String, JsonNode> descend = (name, part) -> {
            flatten(path.append(length == 0 ? "" : ".").append(name), part, values);
            path.setLength(length);
        };
        if (value.isObject()) {
            value.forEachEntry(descend);
        } else if (value.isArray() && value.valueStream().anyMatch(JsonNode::isContainerNode)) {
            for (int index = 0; index < value.size(); index++) {
                descend.accept(String.valueOf(index), value.get(index));
            }
        } else if (length > 0) {
            JsonNode shown = unquoted(value);
            boolean isNeeded = values.size() < limitFor(shown, MAX_NAMES_PER_ENTITY) || field.contentEquals(path);
            if (isNeeded
                    && (value.isTextual()
                            ? isShort(value.textValue())
                            : shown.isDouble() && Double.isFinite(shown.doubleValue()))) {
                values.put(path.toString(), value);
            }
        }
    }

    /** Returns a boolean or a quoted number as a number, and any other value unchanged. */
    static JsonNode unquoted(JsonNode value) {
        double number = PayloadJson.numberOf(value);
        return Double.isFinite(number) ? DoubleNode.valueOf(number) : value;
    }

    private static int limitFor(JsonNode value, int limitForTexts) {
        return value.isTextual() ? limitForTexts : 2 * limitForTexts;
    }

    private static boolean isShort(String text) {
        return !text.isEmpty() && text.length() <= MAX_TEXT_LENGTH;
    }
}
