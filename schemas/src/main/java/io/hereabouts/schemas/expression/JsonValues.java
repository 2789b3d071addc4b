package io.hereabouts.schemas.expression;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.cel.common.values.CelByteString;
import dev.cel.common.values.NullValue;
import java.time.Duration;
import java.time.Instant;
import java.util.AbstractList;
import java.util.AbstractMap;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.RandomAccess;
import java.util.Set;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Converts between JSON and the values of CEL. Objects and arrays become views, so only the values that CEL visits are
 * converted, and the caller can count them.
 */
final class JsonValues {

    /** The magnitude (2^53) from which a double cannot represent every integer. */
    private static final double FIRST_INEXACT = 0x1p53;

    private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

    private final IntConsumer onRead;

    /** Creates a converter that calls {@code onRead} for each value that is read, with its number of characters. */
    JsonValues(IntConsumer onRead) {
        this.onRead = onRead;
    }

    /** Converts JSON according to the CEL specification, so every number becomes a double. */
    Object toCel(JsonNode node) {
        if (node.isTextual() || node.isBinary()) {
            String text = node.asText();
            onRead.accept(text.length());
            return text;
        }
        onRead.accept(0);
        return switch (node.getNodeType()) {
            case OBJECT -> new ObjectView(node);
            case ARRAY -> new ArrayView(node);
            // Widening would turn the float 52.1 into 52.099998474121094.
            // The addition turns -0.0 into 0.0, because CEL's interpreter takes -0.0 to be less than the integer 0.
            case NUMBER -> (node.isFloat() ? Double.parseDouble(node.asText()) : node.doubleValue()) + 0.0;
            case BOOLEAN -> node.booleanValue();
            default -> NullValue.NULL_VALUE;
        };
    }

    /** Converts a result to JSON. A whole number loses its fraction, and a value that JSON lacks becomes null. */
    static JsonNode toJson(Object value) {
        return switch (value) {
            case ObjectView view -> view.node;
            case ArrayView view -> view.node;
            case Map<?, ?> map -> {
                ObjectNode object = NODES.objectNode();
                map.forEach((key, member) -> object.set(key.toString(), toJson(member)));
                yield object;
            }
            case List<?> list -> {
                ArrayNode array = NODES.arrayNode();
                list.forEach(element -> array.add(toJson(element)));
                yield array;
            }
            default -> scalarToJson(value);
        };
    }

    private static JsonNode scalarToJson(Object value) {
        return switch (value) {
            case Double number
            when number % 1 != 0 || Math.abs(number) >= FIRST_INEXACT ->
                Double.isFinite(number) ? NODES.numberNode(number) : NODES.nullNode();
            case Number number -> NODES.numberNode(number.longValue());
            case Boolean flag -> NODES.booleanNode(flag);
            case CelByteString bytes -> NODES.textNode(Base64.getEncoder().encodeToString(bytes.toByteArray()));
            case String _, Instant _, Duration _ -> NODES.textNode(value.toString());
            default -> NODES.nullNode();
        };
    }

    private final class ObjectView extends AbstractMap<String, Object> {
        private final JsonNode node;

        ObjectView(JsonNode node) {
            this.node = node;
        }

        @Override
        public @Nullable Object get(Object key) {
            return containsKey(key) ? toCel(node.get((String) key)) : null;
        }

        @Override
        public boolean containsKey(Object key) {
            return key instanceof String name && node.has(name);
        }

        @Override
        public int size() {
            return node.size();
        }

        @Override
        public Set<Entry<String, Object>> entrySet() {
            Map<String, Object> members = new LinkedHashMap<>();
            node.forEachEntry((name, member) -> members.put(name, toCel(member)));
            return members.entrySet();
        }
    }

    private final class ArrayView extends AbstractList<Object> implements RandomAccess {
        private final JsonNode node;

        ArrayView(JsonNode node) {
            this.node = node;
        }

        @Override
        public Object get(int index) {
            return toCel(node.path(index));
        }

        @Override
        public int size() {
            return node.size();
        }
    }
}
