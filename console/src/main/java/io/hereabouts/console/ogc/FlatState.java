package io.hereabouts.console.ogc;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.databind.util.RawValue;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns the state of an entity into one row of a table: the tracker's own values, and then the fields of the last
 * payloads. Stateless.
 *
 * <ul>
 *   <li>The names of nested fields are joined by dots, as in {@code engine.rpm}. An array becomes its JSON text.
 *   <li>A payload that is no JSON object is named after its topic name; see {@link #label}.
 *   <li>If several payloads have a field, the newest supplies its value. All values are also kept under the labels of
 *       their topic names, as in {@code humidity.value} and {@code temperature.value}.
 *   <li>A field with the name of one of the tracker's values, or of a column that GIS tools reserve, gets a prefix,
 *       as in {@code payload.accuracy}.
 * </ul>
 */
final class FlatState {

    /** The tracker's own values. */
    static final Map<String, Fields.Type> FIXED = fixed();

    /** An object with a longer name stays JSON text, or the names of its fields could be far larger than the payload. */
    private static final int MAX_PREFIX_LENGTH = 100;

    /** A double holds whole numbers exactly up to here. */
    private static final double MAX_EXACT = 0x1p53;

    /** Devices choose the field names, so Jackson must not keep them in its shared table. */
    private static final ObjectMapper PAYLOADS = new ObjectMapper(JsonFactory.builder()
            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
            .build());

    private record Value(String label, JsonNode value) {}

    private FlatState() {}

    private static Map<String, Fields.Type> fixed() {
        Map<String, Fields.Type> fixed = new LinkedHashMap<>();
        fixed.put("lastHeard", Fields.Type.TIME);
        // GDAL turns a condition on any field of the type TIME into the parameter datetime, which tests lastHeard.
        fixed.put("fixTime", Fields.Type.TEXT);
        fixed.put("accuracy", Fields.Type.NUMBER);
        Stream.of("categories", "geofences", "silent", "topics").forEach(name -> fixed.put(name, Fields.Type.TEXT));
        return Collections.unmodifiableMap(fixed);
    }

    /** @param feature a Feature of {@code /api/state} */
    static Map<String, JsonNode> of(JsonNode feature) {
        JsonNode state = feature.path("properties");
        Map<String, JsonNode> row = new LinkedHashMap<>();
        Stream.of("lastHeard", "fixTime", "accuracy")
                .filter(state::hasNonNull)
                .forEach(name -> row.put(name, state.get(name)));
        join(row, "categories", state.path("categories").valueStream());
        join(row, "geofences", state.path("geofences").findValues("geofence").stream());
        join(row, "silent", state.path("silent").valueStream());
        join(row, "topics", state.path("payloads").valueStream().map(last -> last.path("topic")));

        Map<String, JsonNode> fields = fields(feature.path("id").asText(), state.path("payloads"));
        fields.forEach((name, value) -> {
            String column = name;
            if (Fields.isReserved(name) || FIXED.keySet().stream().anyMatch(name::equalsIgnoreCase)) {
                do {
                    column = "payload." + column;
                } while (fields.containsKey(column));
            }
            row.put(column, value);
        });
        return row;
    }

    private static void join(Map<String, JsonNode> row, String name, Stream<JsonNode> texts) {
        String joined = texts.map(JsonNode::asText).distinct().collect(Collectors.joining(", "));
        if (!joined.isEmpty()) {
            row.put(name, TextNode.valueOf(joined));
        }
    }

    private static Map<String, JsonNode> fields(String entity, JsonNode payloads) {
        Map<String, List<Value>> oldestFirst = new LinkedHashMap<>();
        payloads.valueStream()
                .sorted(Comparator.comparing(
                        last -> Instant.parse(last.path("time").asText())))
                .forEach(last -> {
                    String label = label(last.path("topic").asText(), entity);
                    JsonNode payload = parse(last.path("payload"));
                    Map<String, JsonNode> flat = new HashMap<>();
                    flatten(payload.isObject() ? "" : label, payload, flat);
                    flat.forEach((name, value) -> oldestFirst
                            .computeIfAbsent(name, absent -> new ArrayList<>())
                            .add(new Value(label, value)));
                });
        Map<String, JsonNode> fields = new LinkedHashMap<>();
        oldestFirst.forEach((name, values) -> {
            fields.put(name, values.get(values.size() - 1).value());
            if (values.size() > 1) {
                values.forEach(each -> fields.put(each.label() + "." + name, each.value()));
            }
        });
        return fields;
    }

    /**
     * Returns the last level of a topic name that is neither a number nor a part of the entity id, so that the label
     * is the same for many entities. For the entity {@code room/a}, the label of {@code home/a/co2} is {@code co2}.
     */
    private static String label(String topic, String entity) {
        List<String> ofEntity = List.of(entity.split("/", -1));
        return Stream.of(topic.split("/", -1))
                .filter(level -> !ofEntity.contains(level) && !level.chars().allMatch(Character::isDigit))
                .reduce("value", (earlier, later) -> later);
    }

    private static JsonNode parse(JsonNode payload) {
        if (!(payload instanceof POJONode node && node.getPojo() instanceof RawValue raw)) {
            return payload;
        }
        String text = raw.rawValue().toString();
        try {
            return PAYLOADS.readTree(text);
        } catch (JsonProcessingException e) {
            return TextNode.valueOf(text);
        }
    }

    private static void flatten(String name, JsonNode value, Map<String, JsonNode> flat) {
        if (value.isObject() && name.length() <= MAX_PREFIX_LENGTH) {
            value.forEachEntry((field, inner) -> flatten(name.isEmpty() ? field : name + "." + field, inner, flat));
        } else if (!value.isNull()) {
            flat.put(name.isEmpty() ? "value" : name, scalar(value));
        }
    }

    /** Numbers are written with a decimal point, because a tool that has seen only 57 would cut 57.5 to 57. */
    private static JsonNode scalar(JsonNode value) {
        if (!value.isNumber()) {
            return value.isContainerNode() ? TextNode.valueOf(value.toString()) : value;
        }
        double number = value.asDouble();
        boolean fits = value.isIntegralNumber() ? Math.abs(number) < MAX_EXACT : Double.isFinite(number);
        return fits ? DoubleNode.valueOf(number) : TextNode.valueOf(value.asText());
    }
}
