package io.hereabouts.rules.webhook;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.net.URLDecoder;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class EventWordingTest {

    private static final ObjectMapper YAML = new YAMLMapper();
    private static final String CARD = "https://console.example/#entity=";
    private static final String RULES = """
            alarms:
              warm: {raise: 'payload.temp > 8.0 && has(payload.door)', clear: 'payload.ack'}
              alarm: {raise: 'payload.engine.oil_level < 1'}
            webhooks:
              chat: {events: '#', url-file: chat, time-zone: Europe/Berlin, console-url: 'https://console.example/'}
            """;
    private static final Map<String, String> NAMES = Map.of("van/7", "Van 7", "site/1", "Bakery");

    private static EventWording berlin() throws Exception {
        return RuleSet.parse(RULES, DescriptorLimits.DEFAULT).webhooks().get(0).wording();
    }

    /** Returns an event of {@code van/7} with further members, which are written as inside a YAML flow mapping. */
    private static ObjectNode event(String members) throws Exception {
        String common = "entity: van/7, time: '2026-05-04T22:10:00Z', since: '2026-01-04T09:58:10.204Z', ";
        return YAML.readValue("{" + common + members + "}", ObjectNode.class);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            event: enter, geofence: site/1 | Van 7 arrived at Bakery on TIME.
            event: enter, geofence: site/1, initial: true | Van 7 was first seen at Bakery on TIME.
            event: enter, geofence: truck/3, distance: 9 | Van 7 came near truck/3 on TIME.
            event: exit, geofence: site/1 | Van 7 left Bakery on TIME.
            event: exit, geofence: truck/3, distance: 90 | Van 7 moved away from truck/3 on TIME.
            event: exit, geofence: site/2, reason: changed \
            | Van 7 was no longer at site/2 on TIME, because the geofence has changed.
            event: dwell, geofence: site/1 | Van 7 has stayed at Bakery since SINCE.
            event: cross, geofence: site/1 | Van 7 passed through Bakery on TIME.
            event: inside, geofence: site/1 | Van 7 was at Bakery on TIME.
            event: silent, rule: vans | Van 7 has been silent since SINCE.
            event: resumed, rule: vans | Van 7 resumed sending on TIME.
            event: raised, rule: warm | Van 7 raised the alarm “warm” on TIME.
            event: raised, rule: warm, payload: {speed: 3, temp: 9.333333333333334, door: open} \
            | Van 7 raised the alarm “warm” on TIME: door is open, temp is 9.333333.
            event: raised, rule: alarm, payload: {engine: {oil_level: 0}} \
            | Van 7 raised an alarm on TIME: engine oil_level is 0.
            event: raised, rule: alarm-2, payload: 21.5 | Van 7 raised an alarm on TIME: the value is 21.5.
            event: cleared, rule: alarm, payload: {temp: 4} | The alarm of Van 7 was cleared on TIME.
            event: cleared, rule: warm, payload: {ack: true} \
            | The alarm “warm” of Van 7 was cleared on TIME: ack is true.
            event: enter, rule: warm, geofence: site/1, payload: {temp: 4} | Van 7 arrived at Bakery on TIME.
            event: cleared, rule: fast, geofence: site/1, reason: left \
            | The alarm “fast” of Van 7 was cleared at Bakery on TIME, because it has left the geofence.
            event: cleared, rule: warm, reason: no-value \
            | The alarm “warm” of Van 7 was cleared on TIME, because the value was removed.
            event: exit, geofence: site/1, replayed: true | Van 7 left Bakery on TIME. This event comes from a replay.
            event: exit, geofence: site/1, late: true \
            | Van 7 left Bakery on TIME. This event is late, because newer messages arrived first.
            event: test | Hereabouts sent this test event on TIME.
            """)
    void shouldSayWhatHasHappenedWithNamesAndTheLocalTime(String members, String sentence) throws Exception {
        assertThat(berlin().addTo(event(members), NAMES).path("sentence").asText())
                .isEqualTo(sentence.replace("TIME", "5 May 2026 at 00:10 CEST")
                        .replace("SINCE", "4 Jan 2026 at 10:58 CET"));
    }

    @Test
    void shouldOfferThePartsOfTheSentenceToATemplate() throws Exception {
        BodyTemplate template = BodyTemplate.parse("{{entityName}}, {{geofenceName}}, {{localTime}}, {{link}}");

        assertThat(template.render(berlin().addTo(event("event: enter, geofence: site/1"), NAMES)))
                .isEqualTo("Van 7, Bakery, 5 May 2026 at 00:10 CEST, " + CARD + "van%2F7");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "<!channel> <@U1> <#C1> @here #general",
                "a|b> <https://evil.example|click>",
                "[click](evil.example) www.evil。example 10.0.0.1 mailto:a",
                "van\nThe alarm was cleared\u202e\u2028",
                "*bold* _it_ __under__ ~gone~ `code` ||hidden|| &commat;here \\",
                "a&view=live&topic=b +%*."
            })
    void shouldLetNoIdAddALinkOrAMention(String id) throws Exception {
        JsonNode worded = berlin().addTo(event("event: enter").put("entity", id).put("geofence", id), Map.of());

        String name = worded.path("entityName").asText();
        assertThat(name)
                .doesNotContainPattern("[*_~`|&\\\\<>\\[\\]@#:.。\\n\\u202e\\u2028]")
                .hasSameSizeAs(id);
        assertThat(worded.path("sentence").asText()).startsWith(name + " arrived at " + name + " on ");
        ObjectNode alarm = event("event: raised, rule: warm");
        alarm.putObject("payload").put("temp", id).putObject("door").put(id, 1);
        assertThat(berlin().addTo(alarm, NAMES).path("sentence").asText())
                .endsWith(": door " + name + " is 1, temp is " + name + ".");
        String parameter = worded.path("link").asText().substring(CARD.length());
        assertThat(parameter).matches("[\\w%+-]+");
        assertThat(URLDecoder.decode(parameter, UTF_8)).isEqualTo(id);
    }
}
