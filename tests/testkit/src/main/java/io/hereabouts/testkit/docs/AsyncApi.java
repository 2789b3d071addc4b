package io.hereabouts.testkit.docs;

import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * Checks the messages that Hereabouts sends against {@code docs/reference/asyncapi.yaml}. That document allows unknown
 * fields and user properties, so that clients keep working with later versions. This class does not allow them, so
 * that a test fails if one is undocumented. Thread-safe.
 */
public final class AsyncApi {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final JsonNode DOCUMENT = readStrictly();
    private static final Map<String, Schema> SCHEMAS = new ConcurrentHashMap<>();
    private static final List<Channel> SENT = DOCUMENT.path("operations")
            .valueStream()
            .filter(operation -> operation.path("action").asString().equals("send"))
            .map(operation -> channel(resolve(operation.path("channel"))))
            .toList();

    private record Channel(Pattern address, JsonNode message) {}

    private AsyncApi() {}

    /** Returns the schemas that list the user properties of a packet, whose name is in their {@code x-packet}. */
    public static List<JsonNode> packets() {
        return DOCUMENT.at("/components/schemas")
                .valueStream()
                .filter(schema -> schema.has("x-packet"))
                .toList();
    }

    /** Fails unless a message is valid for the first channel whose address matches its topic name. */
    public static void verify(String topic, Map<String, List<String>> userProperties, String payload) {
        JsonNode message = SENT.stream()
                .filter(channel -> channel.address().matcher(topic).matches())
                .findFirst()
                .orElseThrow(() -> new AssertionError("asyncapi.yaml has no channel for the topic name " + topic))
                .message();
        ObjectNode headers = JSON.createObjectNode();
        userProperties.forEach(
                (name, values) -> headers.set(name, JSON.valueToTree(values.size() == 1 ? values.get(0) : values)));
        validate(message.at("/headers/$ref").asString(), headers);
        if (message.has("payload")) {
            validate(message.at("/payload/$ref").asString(), parse(payload));
        }
    }

    /** Fails unless a payload is valid for the schema with this name. Use it if the topic name implies no schema. */
    public static void verifyPayload(String schema, String payload) {
        validate("#/components/schemas/" + schema, parse(payload));
    }

    private static void validate(String reference, JsonNode value) {
        var errors = SCHEMAS.computeIfAbsent(reference, AsyncApi::compile).validate(value);
        if (!errors.isEmpty()) {
            throw new AssertionError(value + " violates asyncapi.yaml" + reference + ": " + errors);
        }
    }

    private static Schema compile(String reference) {
        ObjectNode root = JSON.createObjectNode().put("$ref", reference);
        root.set("components", DOCUMENT.path("components"));
        return SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_7).getSchema(root);
    }

    private static Channel channel(JsonNode channel) {
        String address = channel.path("address").asString();
        // As with wildcards in MQTT, a leading parameter does not match the topic names that begin with "$".
        String regex = address.startsWith("$") ? "\\" + address : "(?!\\$)" + address;
        for (Map.Entry<String, JsonNode> parameter : channel.path("parameters").properties()) {
            String values = resolve(parameter.getValue())
                    .path("enum")
                    .valueStream()
                    .map(JsonNode::asString)
                    .collect(Collectors.joining("|"));
            regex = regex.replace("{" + parameter.getKey() + "}", values.isEmpty() ? ".+" : "(" + values + ")");
        }
        return new Channel(
                Pattern.compile(regex),
                resolve(channel.path("messages").iterator().next()));
    }

    private static JsonNode resolve(JsonNode node) {
        return node.has("$ref")
                ? DOCUMENT.requiredAt(node.path("$ref").asString().substring(1))
                : node;
    }

    private static JsonNode parse(String payload) {
        try {
            return JSON.readTree(payload);
        } catch (JacksonException e) {
            throw new AssertionError("Expected JSON, found " + payload, e);
        }
    }

    private static JsonNode readStrictly() {
        JsonNode document = new YAMLMapper()
                .readTree(
                        GeneratedSection.locate("docs/reference/asyncapi.yaml").toFile());
        for (JsonNode schema : document.at("/components/schemas")) {
            if (schema.has("properties")) {
                ((ObjectNode) schema).put("additionalProperties", false);
            }
        }
        return document;
    }
}
