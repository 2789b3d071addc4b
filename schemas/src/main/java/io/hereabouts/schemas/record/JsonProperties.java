package io.hereabouts.schemas.record;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.model.entity.EntityProperties;
import java.math.BigDecimal;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Properties of physical entities as a JSON object. No state. */
public final class JsonProperties {

    /** What separates the texts of a list. */
    public static final String LIST = "\n";

    private static final ObjectMapper JSON = new ObjectMapper();

    private JsonProperties() {}

    /** An object of texts, in the order of names. */
    public static String write(EntityProperties properties) {
        try {
            return JSON.writeValueAsString(properties.sorted());
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("texts are JSON", e);
        }
    }

    /** @throws IllegalArgumentException if it is not JSON */
    public static EntityProperties read(String json) {
        try {
            return new EntityProperties(texts(JSON.readTree(json)));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("properties are not JSON: " + e.getOriginalMessage(), e);
        }
    }

    /**
     * The members of an object as texts: numbers and truth values in plain text, a list of all these as one text.
     * Anything else is left out: null, objects, lists of lists.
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

    /** A text, number or truth value as text. A number has no exponent: {@code 1e7} is {@code 10000000.0}. */
    public static String text(JsonNode value) {
        if (!value.isFloatingPointNumber() || !Double.isFinite(value.doubleValue())) {
            return value.asText();
        }
        BigDecimal number = value.decimalValue().stripTrailingZeros();
        return number.setScale(Math.max(1, number.scale())).toPlainString();
    }

    private static boolean isText(JsonNode value) {
        return value.isValueNode() && !value.isNull();
    }

    private static Stream<JsonNode> elements(JsonNode array) {
        return StreamSupport.stream(array.spliterator(), false);
    }
}
