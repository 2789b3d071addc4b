package io.hereabouts.rules.guess;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.hereabouts.edgeapi.Unrecognized;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.json.NonFiniteNumbers;
import io.hereabouts.table.JsonColumns;
import io.hereabouts.table.Names;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A list of things in a payload, such as the stations of a feed, which must not become one entity. Immutable.
 *
 * @param each the value of the key {@code each} that gives the list
 * @param isKeyed whether the list is an object whose keys are the ids
 * @param item the first item, as if it were a message
 */
record ListGuess(Example example, String each, boolean isKeyed, Example item) {

    /** From this size on, a list outweighs a position of the whole payload, such as the center of a feed's city. */
    private static final int MANY_ITEMS = 20;

    /** The lists in which one device names the gateways, access points and cells around it. */
    private static final Pattern RADIOS = Pattern.compile("(?i)rx_?(metadata|info)|hotspots|wi-?fi.*|cell_?towers");

    private static final Pattern FIELD_OF_CEL =
            Pattern.compile("(?!(as|break|const|continue|else|false|for|function|if|import|in|let|loop|namespace|null"
                    + "|package|return|true|var|void|while)$)[A-Za-z]\\w*");

    private static final JsonMapper JSON = JsonMappers.PAYLOADS
            .rebuild()
            .disable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    /** @param values the number of values in the list, at any depth */
    private record Found(String pointer, JsonNode list, long values) {}

    /** Examines the largest list of a payload. Returns empty if it only describes a device, such as its errors. */
    static Optional<ListGuess> of(Example example) {
        JsonNode payload;
        try {
            payload = JSON.readTree(NonFiniteNumbers.asNulls(example.message().payload()));
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
        Found found = largest(payload);
        boolean isCollection = payload.path("type").asText().equals("FeatureCollection");
        if (found == null && !isCollection) {
            return Optional.empty();
        }
        found = found == null ? new Found("/features", JSON.createArrayNode(), 0) : found;
        String first = found.list.valueStream().findFirst().map(String::valueOf).orElse("");
        Example item = Example.of(new Unrecognized(example.message().withText(first), 1, null));
        String each = Example.USABLE.matcher(found.pointer).matches() ? found.pointer : "payload";
        return isCollection || payload.isArray() || listsThings(found, item, example, count(payload))
                ? Optional.of(new ListGuess(example, each, found.list.isObject(), item))
                : Optional.empty();
    }

    private static boolean listsThings(Found found, Example item, Example whole, long allValues) {
        boolean hasPosition = PositionGuess.of(item).isPresent();
        if (PositionGuess.of(whole)
                .filter(own -> !own.lon().startsWith(found.pointer + "/"))
                .isPresent()) {
            return hasPosition && found.list.size() >= MANY_ITEMS;
        }
        // Measurements look like {"name": "pm10", "value": 41}, or like {"accel": {…}, "gyro": {…}}.
        boolean areMeasurements = found.list.isObject()
                ? found.list.size() < MANY_ITEMS
                        && !found.list.propertyStream().allMatch(member -> hasDigit(member.getKey()))
                : item.json().has("value") || item.json().has("v");
        boolean hasId = item.idColumn().filter(column -> !column.equals("name")).isPresent();
        return hasPosition || hasId || (!areMeasurements && 2 * found.values > allValues);
    }

    private static boolean hasDigit(String text) {
        return text.chars().anyMatch(Character::isDigit);
    }

    private static @Nullable Found largest(JsonNode value) {
        if (isList(value)) {
            return new Found("", value, count(value));
        }
        Found largest = null;
        for (Map.Entry<String, JsonNode> member : value.properties()) {
            Found found = RADIOS.matcher(member.getKey()).matches() ? null : largest(member.getValue());
            if (found != null && (largest == null || found.values > largest.values)) {
                largest = new Found(JsonColumns.pointer("", member.getKey()) + found.pointer, found.list, found.values);
            }
        }
        return largest;
    }

    /** Tests for an array of records, or for an object whose members mostly have the same fields. */
    private static boolean isList(JsonNode value) {
        if (value.isArray()) {
            return value.path(0).isObject() || value.path(0).valueStream().anyMatch(JsonNode::isTextual);
        }
        if (value.size() < 2 || !value.valueStream().allMatch(JsonNode::isContainerNode)) {
            return false;
        }
        List<String> fields = value.elements()
                .next()
                .propertyStream()
                .limit(3)
                .map(Map.Entry::getKey)
                .toList();
        long records = value.propertyStream()
                .filter(member -> fields.isEmpty()
                        ? hasDigit(member.getKey())
                        : fields.stream().allMatch(member.getValue()::has))
                .count();
        return 2 * records > value.size();
    }

    private static long count(JsonNode value) {
        long values = 1;
        for (JsonNode part : value) {
            values += count(part);
        }
        return values;
    }

    String refusal() {
        return "The payload " + (each.equals("payload") ? "is a list" : "has a list at " + each)
                + ", and a rule without \"each\" would make all its items one entity. Edit this draft, which splits"
                + " the list, so that \"entity\" and \"to\" contain the id of an item's device.";
    }

    /** Returns the keys of a rule that splits the list. Its id may be wrong, because only one item was examined. */
    Map<String, Object> draft(String pattern) {
        String id = isKeyed
                ? "key"
                : item.idColumn().map(JsonColumns::pointer).map(this::ofItem).orElse("item.id");
        String entity = (each.equals("payload") ? "item" : Names.nounOfFile(each)) + "/{" + id + "}";
        Map<String, Object> rule = new LinkedHashMap<>(Map.of("topic", pattern));
        rule.put("each", each);
        rule.put("to", "readings/" + entity);
        rule.put("entity", entity);
        PositionGuess.of(item).filter(PositionGuess::isFix).ifPresent(position -> {
            Map<String, String> location = new LinkedHashMap<>(Map.of("lon", ofItem(position.lon())));
            location.put("lat", ofItem(position.lat()));
            rule.put("location", location);
        });
        return rule;
    }

    /** Converts a JSON Pointer or an expression that reads a payload to an expression that reads an item. */
    private String ofItem(String value) {
        if (!value.startsWith("/")) {
            return value.replaceFirst("^(payload|text)", "item");
        }
        StringBuilder expression = new StringBuilder("item");
        JsonNode parent = item.json();
        for (String segment : value.substring(1).split("/", -1)) {
            String name = segment.replace("~1", "/").replace("~0", "~");
            String field = FIELD_OF_CEL.matcher(name).matches() ? "." + name : "['" + name + "']";
            expression.append(parent.isArray() ? "[" + name + "]" : field);
            parent = parent.path(name);
        }
        return expression.toString();
    }
}
