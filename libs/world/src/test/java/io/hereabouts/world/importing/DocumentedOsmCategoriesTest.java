package io.hereabouts.world.importing;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.hereabouts.testkit.docs.GeneratedSection;
import java.io.IOException;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;

/** Renders the table of OpenStreetMap's default categories from the rules that the import uses. */
class DocumentedOsmCategoriesTest {

    @Test
    void shouldListEveryDefaultRule() throws IOException {
        StringBuilder table = new StringBuilder("| key | value | category |\n|---|---|---|\n");
        for (JsonNode rule :
                new JsonMapper().readTree(OsmCategories.standardText()).path("rules")) {
            String values = rule.has("values") ? join(rule.path("values"), ", ") : "any";
            String shapes = rule.has("on") ? ", on a " + join(rule.path("on"), " or ") : "";
            // GitHub and MkDocs have no common way to escape a vertical bar inside code in a table.
            String categories = join(rule.path("category"), "` and `").replace("|", " or ");
            table.append("| %s | %s | `%s` |\n".formatted(join(rule.path("keys"), ", "), values + shapes, categories));
        }

        GeneratedSection.verify("docs/reference/importing.md", "osm-categories", table.toString());
    }

    private static String join(JsonNode textOrArray, String separator) {
        StringJoiner joined = new StringJoiner(separator).setEmptyValue(textOrArray.asText());
        textOrArray.forEach(element -> joined.add(element.asText()));
        return joined.toString();
    }
}
