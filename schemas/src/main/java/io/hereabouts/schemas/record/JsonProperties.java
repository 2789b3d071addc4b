package io.hereabouts.schemas.record;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.schemas.json.JsonMappers;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Converts between the properties of a physical entity and a JSON object. Stateless. */
public final class JsonProperties {

    /** The separator between the elements of a JSON array that is stored as a single property value. */
    public static final String LIST = "\n";

    /** Without this limit, a list of numbers such as {@code 1e308} would grow fifty-fold. */
    private static final int MAX_ZEROS = 30;

    private JsonProperties() {}

    /** Returns the properties as a JSON object of strings, sorted by name. */
    public static String write(EntityProperties properties) {
        try {
            return JsonMappers.PLAIN.writeValueAsString(properties.sorted());
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("texts are JSON", e);
        }
    }

    /**
     * Parses a JSON object into properties, and converts its values as {@link #texts} does.
     *
     * @throws IllegalArgumentException if the text is not JSON
     */
    public static EntityProperties read(String json) {
        try {
            return new EntityProperties(texts(JsonMappers.PLAIN.readTree(json)));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("properties are not JSON: " + e.getOriginalMessage(), e);
        }
    }

    /**
     * Converts the members of a JSON object to strings. Numbers and Booleans become their plain text. An array of
     * strings, numbers and Booleans is joined with {@link #LIST}. Other members are omitted: null, objects and nested
     * arrays.
     */
    public static Map<String, String> texts(JsonNode object) {
        Map<String, String> texts = new HashMap<>();
        object.properties().forEach(member -> {
            JsonNode value = member.getValue();
            if (isText(value)) {
                texts.put(member.getKey(), text(value));
            } else if (value.isArray() && elements(value).allMatch(JsonProperties::isText)) {
                texts.put(
                        member.getKey(),
                        elements(value).map(JsonProperties::text).collect(Collectors.joining(LIST)));
            }
        });
        return texts;
    }

    /**
     * Returns a JSON string, number or Boolean as text. A number has no exponent unless it would then have more than 30
     * zeros: {@code 1e7} becomes {@code 10000000.0}.
     */
    public static String text(JsonNode value) {
        if (!value.isFloatingPointNumber() || !Double.isFinite(value.doubleValue())) {
            return value.asText();
        }
        BigDecimal number = value.decimalValue().stripTrailingZeros();
        return number.scale() < -MAX_ZEROS || number.scale() - number.precision() > MAX_ZEROS
                ? value.asText()
                : number.setScale(Math.max(1, number.scale())).toPlainString();
    }

    private static boolean isText(JsonNode value) {
        return value.isValueNode() && !value.isNull();
    }

    private static Stream<JsonNode> elements(JsonNode array) {
        return StreamSupport.stream(array.spliterator(), false);
    }
}
