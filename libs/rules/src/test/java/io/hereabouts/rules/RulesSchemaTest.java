package io.hereabouts.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.testkit.docs.GeneratedSection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Keeps the JSON Schema, the parser and the documentation in step. */
class RulesSchemaTest {

    private static final JsonNode ROOT = RulesSchema.bundled();
    private static final Schema SCHEMA = SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
            .getSchema(ROOT.toString());
    private static final Path DOCS = Path.of("../../docs");
    private static final Pattern YAML_BLOCK =
            Pattern.compile("^```yaml\n(.*?)^```", Pattern.DOTALL | Pattern.MULTILINE);

    /** Matches a document whose first key is a key of the rules. */
    private static final Pattern RULES = Pattern.compile("(#.*\n|\n)*(" + String.join("|", keysOf(ROOT)) + "):(?s:.*)");

    @Test
    void shouldHaveTheKeysOfTheParser() {
        assertThat(compareKeys(ROOT, "%s")).isGreaterThan(5);
    }

    @Test
    void shouldGenerateTheTablesOfTheReference() {
        verifyTable("document", ROOT);
        verifyTable("location", ROOT.at("/$defs/location"));
        verifyTable("area", ROOT.at("/$defs/area"));
        for (JsonNode rules : ROOT.get("properties")) {
            JsonNode rule = rules.get(rules.has("items") ? "items" : "additionalProperties");
            verifyTable(rule.get("$ref").asText().replace("#/$defs/", ""), referenced(rule));
        }
    }

    private static void verifyTable(String name, JsonNode object) {
        Set<String> required = new TreeSet<>();
        object.path("required").forEach(key -> required.add(key.asText()));
        StringBuilder table = new StringBuilder("| key | meaning |\n|---|---|\n");
        for (Map.Entry<String, JsonNode> key : object.get("properties").properties()) {
            JsonNode value = key.getValue();
            if (!value.has("deprecated")) {
                JsonNode described = value.has("description") ? value : referenced(value);
                table.append("| `%s`%s | %s |\n"
                        .formatted(
                                key.getKey(),
                                required.contains(key.getKey()) ? " (required)" : "",
                                described.required("description").asText()));
            }
        }
        GeneratedSection.verify("docs/reference/rules.md", name, table.toString());
    }

    private static JsonNode referenced(JsonNode part) {
        return ROOT.requiredAt(part.get("$ref").asText().substring(1));
    }

    /**
     * Compares the keys of each object in a part of the schema with those that the parser names when it finds an
     * unknown key there. Returns the number of objects.
     *
     * @param document a document with {@code %s} in the place of this part
     */
    private static int compareKeys(JsonNode part, String document) {
        int objects = 0;
        if (part.has("properties")) {
            objects++;
            assertThatThrownBy(() -> parse(document.formatted("{unheard-of: 1}")), document)
                    .hasMessageFindingMatch(
                            "(?m)unheard-of: unknown key, expected " + String.join(", ", keysOf(part)) + "$");
            for (String key : keysOf(part)) {
                objects += compareKeys(part.at("/properties/" + key), document.formatted("{" + key + ": %s}"));
            }
        }
        if (part.has("$ref")) {
            objects += compareKeys(referenced(part), document);
        }
        if (part.at("/then/$ref").asText().equals("#/$defs/area")) {
            objects += compareKeys(part.get("then"), document);
        }
        if (part.has("items")) {
            objects += compareKeys(part.get("items"), document.formatted("[%s]"));
        }
        if (part.path("additionalProperties").isObject()) {
            objects += compareKeys(part.get("additionalProperties"), document.formatted("{name: %s}"));
        }
        return objects;
    }

    @Test
    void shouldAcceptEveryExampleOfTheDocumentation() throws Exception {
        List<String> examples = new ArrayList<>();
        try (Stream<Path> files = Files.walk(DOCS)) {
            for (Path file : files.toList()) {
                if (file.toString().endsWith(".yaml")) {
                    examples.add(Files.readString(file));
                } else if (file.toString().endsWith(".md")) {
                    YAML_BLOCK.matcher(Files.readString(file)).results().forEach(block -> examples.add(block.group(1)));
                }
            }
        }
        examples.removeIf(RULES.asMatchPredicate().negate());

        assertThat(examples).hasSizeGreaterThan(10);
        for (String example : examples) {
            assertThat(SCHEMA.validate(example, InputFormat.YAML)).as(example).isEmpty();
            parse(example);
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "publish: [{entity: van}]",
                "publish: [{topic: gps, location: {lon: /lon}}]",
                "subscriptions: {depot: {detect: enter}}",
                "collections: {a/b: {geofences: {stages: [{categories: [site]}]}}}",
                "collections: {sites: {geofences: {stages: [{category: site}]}}}",
                "silence: {vans: {after: 5m}}",
                "silence: {vans: {after: 0}}",
                "webhooks: {hook: {events: '#'}}",
                "webhooks: {hook: {events: '#', url: 'ftp://example.org/'}}",
                "silence: {vans: {after: 5, topic: '$SYS/#'}}"
            })
    void shouldRefuseWhatTheParserRefuses(String document) {
        assertThat(SCHEMA.validate(document, InputFormat.YAML)).isNotEmpty();
        assertThatThrownBy(() -> parse(document)).isInstanceOf(InvalidDocumentException.class);
    }

    private static void parse(String document) throws InvalidDocumentException {
        RuleSet.parse(document, DescriptorLimits.DEFAULT);
    }

    private static Set<String> keysOf(JsonNode part) {
        Set<String> keys = new TreeSet<>();
        part.get("properties").fieldNames().forEachRemaining(keys::add);
        return keys;
    }
}
