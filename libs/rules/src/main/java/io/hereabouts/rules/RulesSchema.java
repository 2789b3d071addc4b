package io.hereabouts.rules;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.json.JsonMappers;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;

/** The JSON Schema of the document of rules, for editors and other tools. {@link RuleSet} does not use it. */
public final class RulesSchema {

    private RulesSchema() {}

    /** Returns the schema with that of descriptors included, so that a tool has to load no second file. */
    public static JsonNode bundled() {
        ObjectNode rules = read(RulesSchema.class, "rules.schema.json");
        ObjectNode descriptor = read(DescriptorParser.class, "neighborhood.schema.json");
        ObjectNode definitions = rules.withObjectProperty("$defs");
        definitions.setAll(descriptor.withObjectProperty("$defs"));
        definitions.set("descriptor", descriptor.remove(List.of("$schema", "$id", "$defs")));
        return rules;
    }

    private static ObjectNode read(Class<?> owner, String name) {
        try (InputStream in = owner.getResourceAsStream(name)) {
            return (ObjectNode) JsonMappers.PLAIN.readTree(in);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
