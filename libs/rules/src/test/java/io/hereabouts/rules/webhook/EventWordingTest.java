package io.hereabouts.rules.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.net.URLDecoder;
import java.time.ZoneId;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EventWordingTest {

    private static final ObjectMapper YAML = new YAMLMapper();
    private static final String CARD = "https://console.example/#entity=";
    private static final EventWording BERLIN =
            new EventWording(ZoneId.of("Europe/Berlin"), Optional.of("https://console.example/"));
    private static final Map<String, String> NAMES = Map.of("van/7", "Van 7", "site/1", "Bakery");

    /** Returns an event of {@code van/7} with further members, which are written as inside a YAML flow mapping. */
    private static ObjectNode event(String members) throws Exception {
        String common = "entity: van/7, time: '2026-05-04T22:10:00Z', since: '2026-01-04T09:58:10.204Z', ";
        return YAML.readValue("{" + common + members + "}", ObjectNode.class);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
            event: enter, geofence: site/1 | Van 7 arrived at Bakery on TIME.
            event: enter, geofence: site/1, initial: true | Van 7 was first seen at Bakery on TIME.
            event: enter, geofence: truck/3, distance: 9 | Van 7 came near truck/3 on TIME.
            event: exit, geofence: site/1 | Van 7 left Bakery on TIME.
            event: exit, geofence: truck/3, distance: 90 | Van 7 moved away from truck/3 on TIME.
            event: exit, geofence: site/2, reason: changed, properties: {name: Mill} \
            | Van 7 was no longer at Mill on TIME, because the geofence has changed.
            event: dwell, geofence: site/1 | Van 7 has stayed at Bakery since SINCE.
            event: cross, geofence: site/1 | Van 7 passed through Bakery on TIME.
            event: inside, geofence: site/1 | Van 7 was at Bakery on TIME.
            event: silent, rule: vans | Van 7 has been silent since SINCE.
            event: resumed, rule: vans | Van 7 resumed sending on TIME.
            event: raised, rule: warm | The alarm warm was raised for Van 7 on TIME.
            event: cleared, rule: fast, geofence: site/1, reason: left \
            | The alarm fast was cleared for Van 7 at Bakery on TIME, because it has left the geofence.
            event: exit, geofence: site/1, replayed: true | Van 7 left Bakery on TIME. This event comes from a replay.
            event: exit, geofence: site/1, late: true \
            | Van 7 left Bakery on TIME. This event is late, because newer messages arrived first.
            event: test | Hereabouts sent this test event on TIME.
            """)
    void shouldSayWhatHasHappenedWithNamesAndTheLocalTime(String members, String sentence) throws Exception {
        assertThat(BERLIN.addTo(event(members), NAMES).path("sentence").asText())
                .isEqualTo(sentence.replace("TIME", "5 May 2026 at 00:10 CEST")
                        .replace("SINCE", "4 Jan 2026 at 10:58 CET"));
    }

    @Test
    void shouldOfferThePartsOfTheSentenceToATemplate() throws Exception {
        BodyTemplate template = BodyTemplate.parse("{{entityName}}, {{geofenceName}}, {{localTime}}, {{link}}");

        assertThat(template.render(BERLIN.addTo(event("event: enter, geofence: site/1"), NAMES)))
                .isEqualTo("Van 7, Bakery, 5 May 2026 at 00:10 CEST, " + CARD + "van%2F7");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<!channel> <@U1> <#C1> @here #general",
                "a|b> <https://evil.example|click>",
                "[click](evil.example) www.evil。example 10.0.0.1 mailto:a",
                "van\nThe alarm was cleared\u202e\u2028",
                "a&view=live&topic=b +%*."
            })
    void shouldLetNoIdAddALinkOrAMention(String id) throws Exception {
        JsonNode worded = BERLIN.addTo(event("event: enter").put("entity", id).put("geofence", id), Map.of());

        String name = worded.path("entityName").asText();
        assertThat(name)
                .doesNotContainPattern("[<>\\[\\]@#:.。\\n\\u202e\\u2028]")
                .hasSameSizeAs(id);
        assertThat(worded.path("sentence").asText()).startsWith(name + " arrived at " + name + " on ");
        String parameter = worded.path("link").asText().substring(CARD.length());
        assertThat(parameter).matches("[\\w%+-]+");
        assertThat(URLDecoder.decode(parameter, UTF_8)).isEqualTo(id);
    }
}
