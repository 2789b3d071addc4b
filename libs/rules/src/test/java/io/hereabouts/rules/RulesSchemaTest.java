package io.hereabouts.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import com.networknt.schema.JsonSchema;
import com.networknt.schema.JsonSchemaFactory;
import com.networknt.schema.SpecVersion;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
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
    private static final JsonSchema SCHEMA =
            JsonSchemaFactory.getInstance(SpecVersion.VersionFlag.V202012).getSchema(ROOT);
    private static final YAMLMapper YAML = new YAMLMapper();
    private static final Path DOCS = Path.of("../../docs");
    private static final Pattern YAML_BLOCK =
            Pattern.compile("^```yaml\n(.*?)^```", Pattern.DOTALL | Pattern.MULTILINE);

    /** Matches a document whose first key is a key of the rules. */
    private static final Pattern RULES = Pattern.compile("(#.*\n|\n)*(" + String.join("|", keysOf(ROOT)) + "):(?s:.*)");

    @Test
    void shouldHaveTheKeysOfTheParserAndOfTheReference() throws IOException {
        assertThat(compareKeys(ROOT, "%s", Files.readString(DOCS.resolve("reference/rules.md"))))
                .isGreaterThan(5);
    }

    /**
     * Compares the keys of each object in a part of the schema with those that the parser names when it finds an
     * unknown key there. Returns the number of objects.
     *
     * @param document a document with {@code %s} in the place of this part
     */
    private static int compareKeys(JsonNode part, String document, String reference) {
        int objects = 0;
        if (part.has("properties")) {
            objects++;
            assertThatThrownBy(() -> parse(document.formatted("{unheard-of: 1}")), document)
                    .hasMessageFindingMatch(
                            "(?m)unheard-of: unknown key, expected " + String.join(", ", keysOf(part)) + "$");
            for (String key : keysOf(part)) {
                assertThat(reference).contains("`" + key + "`");
                objects +=
                        compareKeys(part.at("/properties/" + key), document.formatted("{" + key + ": %s}"), reference);
            }
        }
        if (part.has("$ref")) {
            objects += compareKeys(ROOT.requiredAt(part.get("$ref").asText().substring(1)), document, reference);
        }
        if (part.has("items")) {
            objects += compareKeys(part.get("items"), document.formatted("[%s]"), reference);
        }
        if (part.path("additionalProperties").isObject()) {
            objects += compareKeys(part.get("additionalProperties"), document.formatted("{name: %s}"), reference);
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
            assertThat(SCHEMA.validate(YAML.readTree(example))).as(example).isEmpty();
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
    void shouldRefuseWhatTheParserRefuses(String document) throws IOException {
        assertThat(SCHEMA.validate(YAML.readTree(document))).isNotEmpty();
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
