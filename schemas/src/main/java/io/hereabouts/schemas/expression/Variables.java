package io.hereabouts.schemas.expression;

import static io.hereabouts.schemas.expression.Language.MAX_SIZE;
import static io.hereabouts.schemas.expression.Language.MAX_VALUES;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import dev.cel.common.types.CelType;
import dev.cel.common.types.SimpleType;
import dev.cel.runtime.CelVariableResolver;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.json.NonFiniteNumbers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The variables of expressions about one message, each computed at most once. Not thread-safe. */
final class Variables implements CelVariableResolver {

    /** The MQTT user properties of the message. */
    static final String USER_PROPERTIES = "user_properties";

    /** The properties of the message's entity in the world model, as in an {@link EntityExpression}. */
    static final String PROPERTIES = "properties";

    /** Returns the types of the variables that every expression about a message has, and of these further ones. */
    static Map<String, CelType> typesWith(Map<String, CelType> further) {
        Map<String, CelType> types = new HashMap<>(further);
        types.putAll(Map.of("topic", SimpleType.STRING, "entity", SimpleType.STRING, "payload", SimpleType.DYN));
        return types;
    }

    /** Reading is not metered, because the size of the whole payload is limited. */
    static final JsonValues VALUES = new JsonValues(characters -> {});

    private final String topic;
    private final String entity;
    private final List<UserProperty> properties;
    private final ByteBuffer payload;
    private final Supplier<Map<String, String>> entityProperties;
    private final int propertyCharacters;
    private final Map<String, Optional<Object>> known = new HashMap<>(4);
    private int payloadValues;
    private @Nullable JsonNode tree;

    Variables(String topic, String entity, List<UserProperty> properties, ByteBuffer payload) {
        this(topic, entity, properties, payload, Map::of);
    }

    Variables(
            String topic,
            String entity,
            List<UserProperty> properties,
            ByteBuffer payload,
            Supplier<Map<String, String>> entityProperties) {
        this.entityProperties = entityProperties;
        this.topic = topic;
        this.entity = entity;
        this.properties = properties;
        this.payload = payload;
        this.propertyCharacters = properties.stream()
                .mapToInt(property ->
                        property.getName().length() + property.getValue().length())
                .sum();
    }

    /** Returns the variables of another message about the same entity, which has no user properties. */
    Variables ofSameEntity(String otherTopic, ByteBuffer otherPayload) {
        return new Variables(otherTopic, entity, List.of(), otherPayload, entityProperties);
    }

    /** Returns the size of the largest variable in bytes, as {@link ContentFilter.Input#size} specifies. */
    int size() {
        int bytes = Math.max(topic.length(), Math.max(propertyCharacters, payload.remaining()));
        int values = Math.max(properties.size(), payloadValues);
        return Math.min(MAX_SIZE, Math.max(bytes, values * (MAX_SIZE / MAX_VALUES)));
    }

    @Override
    public Optional<Object> find(String name) {
        return switch (name) {
            case "topic" -> Optional.of(topic);
            case "entity" -> Optional.of(entity);
            case USER_PROPERTIES -> known.computeIfAbsent(name, absent -> firstValues());
            case PROPERTIES -> known.computeIfAbsent(name, absent -> boundedEntityProperties());
            case "payload" -> known.computeIfAbsent(name, absent -> json());
            case "text" -> known.computeIfAbsent(name, absent -> text());
            default -> Optional.empty();
        };
    }

    Map<String, String> entityProperties() {
        return entityProperties.get();
    }

    /** Makes the payload unknown, so that an expression fails if its result depends on {@code text}. */
    Variables withoutText() {
        known.put("text", Optional.empty());
        return this;
    }

    /** Returns the payload as it was parsed for the variable {@code payload}; empty if that variable has no value. */
    Optional<JsonNode> payloadTree() {
        return find("payload").map(parsed -> tree);
    }

    /** Returns whether the whole payload is a word such as {@code nan}. */
    boolean isNonFinite() {
        return NonFiniteNumbers.isWord(payload);
    }

    /** Returns the reason why the variable {@code payload} has no value, such as "the payload is not JSON". */
    String payloadProblem() {
        if (payload.remaining() > MAX_SIZE || payloadValues > MAX_VALUES) {
            return "the payload has more than " + MAX_SIZE + " bytes or " + MAX_VALUES + " JSON values";
        }
        return payload.hasRemaining() ? "the payload is not JSON" : "the payload is empty";
    }

    private Optional<Object> boundedEntityProperties() {
        Map<String, String> all = entityProperties.get();
        return EntityExpression.size(all) > MAX_SIZE ? Optional.empty() : Optional.of(all);
    }

    private Optional<Object> firstValues() {
        if (propertyCharacters > MAX_SIZE || properties.size() > MAX_VALUES) {
            return Optional.empty();
        }
        Map<String, String> first = new HashMap<>();
        properties.forEach(property -> first.putIfAbsent(property.getName(), property.getValue()));
        return Optional.of(first);
    }

    private Optional<Object> text() {
        return payload.remaining() > MAX_SIZE
                ? Optional.empty()
                : Optional.of(StandardCharsets.UTF_8.decode(payload.duplicate()).toString());
    }

    private Optional<Object> json() {
        if (payload.remaining() > MAX_SIZE) {
            return Optional.empty();
        }
        ByteBuffer json = NonFiniteNumbers.asNulls(payload);
        try {
            // Jackson allocates a buffer of 8 KiB for each stream, but not for a small array.
            JsonNode root = json.hasArray()
                    ? JsonMappers.PAYLOADS.readTree(
                            json.array(), json.arrayOffset() + json.position(), json.remaining())
                    : JsonMappers.PAYLOADS.readTree(new ByteBufferBackedInputStream(json.duplicate()));
            tree = root;
            payloadValues = countValues(root);
            return root.isMissingNode() || payloadValues > MAX_VALUES
                    ? Optional.empty()
                    : Optional.of(VALUES.toCel(root));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static int countValues(JsonNode node) {
        int count = 1;
        for (JsonNode child : node) {
            count += countValues(child);
        }
        return count;
    }
}
