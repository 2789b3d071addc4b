package io.hereabouts.bridge.filter;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import dev.cel.common.values.NullValue;
import dev.cel.runtime.CelVariableResolver;
import io.hereabouts.schemas.avro.UserProperty;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The variables of a {@link ContentFilter} for one message. For one thread. */
final class Variables implements CelVariableResolver {

    private static final int MAX_PAYLOAD_BYTES = 64 << 10;
    private static final int MAX_DEPTH = 64;

    private static final ObjectMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(MAX_DEPTH)
                            .build())
                    // clients choose the names
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .build())
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    private final String topic;
    private final String entity;
    private final List<UserProperty> properties;
    private final ByteBuffer payload;
    private final Map<String, Optional<Object>> known = new HashMap<>(4);

    Variables(String topic, String entity, List<UserProperty> properties, ByteBuffer payload) {
        this.topic = topic;
        this.entity = entity;
        this.properties = properties;
        this.payload = payload;
    }

    @Override
    public Optional<Object> find(String name) {
        return switch (name) {
            case "topic" -> Optional.of(topic);
            case "entity" -> Optional.of(entity);
            case "properties" -> known.computeIfAbsent(name, absent -> Optional.of(firstValues()));
            case "payload" -> known.computeIfAbsent(name, absent -> json());
            default -> Optional.empty();
        };
    }

    private Map<String, String> firstValues() {
        Map<String, String> first = new HashMap<>();
        properties.forEach(property -> first.putIfAbsent(property.getName(), property.getValue()));
        return first;
    }

    private Optional<Object> json() {
        if (payload.remaining() > MAX_PAYLOAD_BYTES) {
            return Optional.empty();
        }
        try {
            JsonNode root = JSON.readTree(new ByteBufferBackedInputStream(payload.duplicate()));
            return root.isMissingNode() ? Optional.empty() : Optional.of(value(root));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** As the CEL specification maps JSON: every number is a double. */
    private static Object value(JsonNode node) {
        if (node.isObject()) {
            Map<String, Object> fields = new HashMap<>();
            node.properties().forEach(field -> fields.put(field.getKey(), value(field.getValue())));
            return fields;
        }
        if (node.isArray()) {
            return node.valueStream().map(Variables::value).toList();
        }
        if (node.isNumber()) {
            return node.doubleValue();
        }
        if (node.isBoolean()) {
            return node.booleanValue();
        }
        return node.isNull() ? NullValue.NULL_VALUE : node.textValue();
    }
}
