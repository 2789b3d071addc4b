package io.hereabouts.console.ogc;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.DoubleNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.POJONode;
import com.fasterxml.jackson.databind.node.TextNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.hereabouts.model.text.Excerpt;
import io.hereabouts.schemas.json.JsonMappers;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Flattens the latest state of an entity into one row of a table: first the values that the tracker maintains, such as
 * {@code lastHeard}, and then the fields of the last payloads. Stateless.
 *
 * <ul>
 *   <li>The names of nested fields are joined by dots, as in {@code engine.rpm}. An array becomes its JSON text.
 *   <li>A payload that is not a JSON object becomes one column, named after its topic name; see {@link #label}.
 *   <li>If several payloads have the same field, the column has the newest value. Each value also gets a
 *       column with the label of its topic name, as in {@code humidity.value} and {@code temperature.value}.
 *   <li>A field gets a prefix, as in {@code payload.accuracy}, if its name is that of one of the tracker's values, or
 *       is reserved by GIS tools.
 * </ul>
 */
final class FlatState {

    /** The columns for the values that the tracker maintains for every entity, independent of its payloads. */
    static final Map<String, Fields.Type> FIXED = fixed();

    /**
     * The maximum length of the dotted name of an object that is flattened. An object with a longer name stays JSON
     * text. Otherwise the column names, which all repeat that name, could be far larger than the payload.
     */
    private static final int MAX_PREFIX_LENGTH = 100;

    /** The maximum length of a {@link #label}, which can be repeated in the name of each field. */
    private static final int MAX_LABEL_LENGTH = 64;

    /** The bound below which a double represents every integer exactly. */
    private static final double MAX_EXACT = 0x1p53;

    private record Value(String label, JsonNode value, Instant time) {}

    private FlatState() {}

    private static Map<String, Fields.Type> fixed() {
        Map<String, Fields.Type> fixed = new LinkedHashMap<>();
        // This column is not called "name", because many payloads have a field with that name.
        fixed.put("entityName", Fields.Type.TEXT);
        fixed.put("eventTime", Fields.Type.TIME);
        // The other times are declared as text, because GDAL turns a condition on any field of type TIME into the
        // parameter datetime, which tests eventTime.
        fixed.put("lastHeard", Fields.Type.TEXT);
        fixed.put("fixTime", Fields.Type.TEXT);
        fixed.put("accuracy", Fields.Type.NUMBER);
        Stream.of("categories", "geofences", "silent", "alarms", "topics")
                .forEach(name -> fixed.put(name, Fields.Type.TEXT));
        return Collections.unmodifiableMap(fixed);
    }

    /**
     * Returns the row for an entity, by column name.
     *
     * @param feature the entity's GeoJSON Feature, as {@code /api/state} returns it
     */
    static Map<String, JsonNode> of(JsonNode feature) {
        JsonNode state = feature.path("properties");
        Map<String, JsonNode> row = new LinkedHashMap<>();
        if (state.hasNonNull("name")) {
            row.put("entityName", state.get("name"));
        }
        Stream.of("eventTime", "lastHeard", "fixTime", "accuracy")
                .filter(state::hasNonNull)
                .forEach(name -> row.put(name, state.get(name)));
        join(row, "categories", state.path("categories").valueStream());
        join(row, "geofences", state.path("geofences").findValues("geofence").stream());
        join(row, "silent", state.path("silent").valueStream());
        join(row, "alarms", state.path("alarms").findValues("rule").stream());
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
        Map<String, List<Value>> byName = new LinkedHashMap<>();
        for (JsonNode last : payloads) {
            String label = label(last.path("topic").asText(), entity);
            JsonNode payload = parse(last.path("payload"));
            BiConsumer<String, JsonNode> add = (field, value) -> {
                Instant time = Instant.parse(last.path("fieldTimes")
                        .path(field)
                        .asText(last.path("time").asText()));
                Map<String, JsonNode> flat = new HashMap<>();
                flatten(field, value, flat);
                flat.forEach((name, each) -> byName.computeIfAbsent(name, absent -> new ArrayList<>())
                        .add(new Value(label, each, time)));
            };
            if (payload.isObject()) {
                payload.forEachEntry(add);
                last.path("fieldTimes")
                        .propertyStream()
                        .filter(field -> !payload.has(field.getKey()))
                        .forEach(removed -> add.accept(removed.getKey(), NullNode.getInstance()));
            } else if (!last.path("encoding").asText().equals("omitted")) {
                add.accept(label, payload);
            }
        }
        Map<String, JsonNode> fields = new LinkedHashMap<>();
        byName.forEach((name, values) -> {
            values.sort(Comparator.comparing(Value::time));
            fields.put(name, values.getLast().value());
            if (values.size() > 1) {
                values.forEach(each -> fields.put(each.label() + "." + name, each.value()));
            }
        });
        fields.values().removeIf(JsonNode::isNull);
        return fields;
    }

    /**
     * Returns a column name for a topic name: its last level that is neither a number nor a level of the entity id, or
     * else {@code value}. Many entities thus share the same column. For the entity {@code room/a}, the label of
     * {@code home/a/co2} is {@code co2}.
     */
    private static String label(String topic, String entity) {
        List<String> ofEntity = List.of(entity.split("/", -1));
        String label = Stream.of(topic.split("/", -1))
                .filter(level -> !ofEntity.contains(level) && !level.chars().allMatch(Character::isDigit))
                .reduce("value", (earlier, later) -> later);
        return Excerpt.of(label, MAX_LABEL_LENGTH);
    }

    private static JsonNode parse(JsonNode payload) {
        if (!(payload instanceof POJONode node && node.getPojo() instanceof RawValue raw)) {
            return payload;
        }
        String text = raw.rawValue().toString();
        try {
            return JsonMappers.WITH_PAYLOADS.readTree(text);
        } catch (JsonProcessingException e) {
            return TextNode.valueOf(text);
        }
    }

    private static void flatten(String name, JsonNode value, Map<String, JsonNode> flat) {
        if (value.isObject() && name.length() <= MAX_PREFIX_LENGTH) {
            value.forEachEntry((field, inner) -> flatten(name.isEmpty() ? field : name + "." + field, inner, flat));
        } else {
            flat.put(name.isEmpty() ? "value" : name, scalar(value));
        }
    }

    /**
     * Converts a JSON value into the value of a column. Arrays, objects, and numbers that do not fit into a double
     * become text. Other numbers become doubles, because a GIS tool that first sees {@code 57} would truncate a later
     * {@code 57.5}.
     */
    private static JsonNode scalar(JsonNode value) {
        if (!value.isNumber()) {
            return value.isContainerNode() ? TextNode.valueOf(value.toString()) : value;
        }
        double number = value.asDouble();
        boolean fits = value.isIntegralNumber() ? Math.abs(number) < MAX_EXACT : Double.isFinite(number);
        return fits ? DoubleNode.valueOf(number) : TextNode.valueOf(value.asText());
    }
}
