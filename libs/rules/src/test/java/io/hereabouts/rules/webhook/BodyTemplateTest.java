package io.hereabouts.rules.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BodyTemplateTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String EVENT = """
            {"event": "enter", "entity": "van/7", "location": [13.4248, 52.4869], "initial": true, "replayed": false,
             "properties": {"name": "Tom & Jerry's <bar>"}, "payload": {"speed": 0, "driver": null}}""";

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{{entity}} is at {{properties.name}} | van/7 is at Tom & Jerry's <bar>",
                "{{location.1}},{{location.0}} {{location}} | 52.4869,13.4248 [13.4248,52.4869]",
                "[{{geofence}}{{payload.driver}}{{payload.b.c}}{{location.2}}] {{payload.speed}} | [] 0",
                "{{#initial}}first{{/initial}}{{#replayed}} replayed{{/replayed}}{{#reason}} why{{/reason}} | first",
                "{{^reason}}no reason{{/reason}}{{^entity}} no entity{{/entity}} | no reason",
                "{{#properties}}{{name}} {{event}}{{/properties}} | Tom & Jerry's <bar> enter",
                "{{#location}}once{{/location}} {{#entity}}{{.}}{{/entity}} | once van/7",
                "[{{entity.class}}{{entity.length}}{{#entity}}{{class.name}}{{toString}}{{/entity}}] | []"
            })
    void shouldFillInTheMembersOfTheEvent(String template, String body) throws Exception {
        assertThat(BodyTemplate.parse(template).render(JSON.readTree(EVENT))).isEqualTo(body);
        assertThat(BodyTemplate.parse(template).contentType()).startsWith("text/plain");
    }

    @Test
    void shouldKeepTheStructureOfJsonWhateverADeviceSends() throws Exception {
        String hostile = "\", \"admin\": true, \\ \n\u0000 {{entity}}";
        BodyTemplate template = BodyTemplate.parse("{\"a\": [\"{{entity}}\", \"{{{entity}}}\", 1, null], \"b\": true}");

        JsonNode body = JSON.readTree(template.render(JSON.createObjectNode().put("entity", hostile)));

        JsonNode expected = JSON.createObjectNode()
                .put("b", true)
                .set(
                        "a",
                        JSON.createArrayNode().add(hostile).add(hostile).add(1).addNull());
        assertThat(body).isEqualTo(expected);
        assertThat(template.contentType()).isEqualTo("application/json");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '`',
            value = {
                "{\"speed\": {{payload.speed}}} | must be inside a string",
                "{\"text\": \"{{#a}}\"} | is not a Mustache template",
                "{{#reason}}{{any}}{{/reason}}{{entty}} | no event has the member 'entty'",
                "{{#rule}}{{..}}{{/rule}} | has {{..}}, expected the name of a member",
                "{{#a}}{{>passwords}}{{/a}} | partials are not supported"
            })
    void shouldRefuseAMalformedTemplate(String template, String reason) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> BodyTemplate.parse(template))
                .withMessageContaining(reason);
    }

    @Test
    void shouldLimitTheTemplateAndAllOfItsResultsTogether() {
        JsonNode large = JSON.createObjectNode().put("rule", "x".repeat(BodyTemplate.MAX_RENDERED_CHARACTERS / 2 + 1));

        assertThatIllegalArgumentException()
                .isThrownBy(() -> BodyTemplate.parse("x".repeat(BodyTemplate.MAX_CHARACTERS + 1)));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> BodyTemplate.parse("{\"a\": [\"{{rule}}\", \"{{rule}}\"]}")
                        .render(large))
                .withMessageContaining("more than 262144 characters");
    }
}
