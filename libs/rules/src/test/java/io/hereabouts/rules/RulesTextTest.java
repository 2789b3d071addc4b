package io.hereabouts.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RulesTextTest {

    private static final String GPS = """
            - topic: 'gps/{id}'
              entity:   "van/{id}"
              location:
                lon: /lon
                lat: |
                  payload.lat
            """;

    private static final String VANS = "    vans:  {after: 60,\n            topic: 'fleet/#'}  # a minute\n";

    private static final String DOCUMENT = "# Our rules 🚐\npublish:\n" + GPS + "# The rest:\n- {topic: '#'}\n\n"
            + "silence:\n" + VANS + "    # Meters sleep.\n    meters:\n        after: 900\n\n# The end\n";

    @Test
    void shouldReplaceOnlyTheLinesOfTheRule() throws Exception {
        RulesText text = RulesText.of(DOCUMENT);

        assertThat(text.with("silence", "vans", rule("{\"after\": 5}")))
                .isEqualTo(DOCUMENT.replace(VANS, "    vans: {after: 5}\n"));
        assertThat(text.with("publish", "gps/{id}", rule("entity: bus")))
                .isEqualTo(DOCUMENT.replace(GPS, "- {topic: 'gps/{id}', entity: bus}\n"));
        assertThat(text.with("publish", "gps/{id}", rule("topic: renamed")))
                .isEqualTo(DOCUMENT.replace(GPS, "- {topic: renamed}\n"));
        assertThat(text.without("silence", "vans")).isEqualTo(DOCUMENT.replace(VANS, ""));
        assertThat(text.without("publish", "gps/{id}")).isEqualTo(DOCUMENT.replace(GPS, ""));
        assertThat(text.lineOf("silence", "meters")).isEqualTo(16);
    }

    @Test
    void shouldPutAPublishRuleBeforeTheFirstRuleThatWouldHideIt() throws Exception {
        String wide = "publish:\n- {topic: gps/#}\n";
        RulesText text = RulesText.of(wide + "- {topic: b} # Buses\n");
        String first = "publish:\n- {topic: gps/7}\n- {topic: gps/#}\n";

        assertThat(text.with("publish", "gps/7", rule("{}"))).isEqualTo(first + "- {topic: b} # Buses\n");
        assertThat(text.with("publish", "b", rule("topic: gps/7"))).isEqualTo(first);
        assertThat(text.with("publish", "c", rule("{}"))).isEqualTo(wide + "- {topic: b} # Buses\n- {topic: c}\n");
    }

    @Test
    void shouldReportASyntaxErrorInItsOwnLine() {
        String valid = "silence:\n  a: {topic: a}\n\n  # Comment\n";
        for (String wrong :
                List.of("\tb: {}\n", " b: {}\n", "  b: 'open\n\n", "  b\n  c: {}\n", "  b: {after: 9\n\n")) {
            assertThatThrownBy(() -> RulesText.of(valid + wrong)).hasMessageContaining("line 5:");
        }
    }

    @Test
    void shouldAppendANewRuleToItsKeyAndANewKeyToTheDocument() throws Exception {
        RulesText text = RulesText.of(DOCUMENT);

        assertThat(text.with("silence", "7", rule("after: 5")))
                .isEqualTo(DOCUMENT.replace("900\n", "900\n    '7': {after: 5}\n"));
        assertThat(text.with("publish", "a", rule("{}"))).isEqualTo(DOCUMENT.replace(GPS, GPS + "- {topic: a}\n"));
        assertThat(text.with("subscriptions", "fast", rule("content-filter: payload.speed > 50")))
                .isEqualTo(DOCUMENT + "subscriptions:\n  fast: {content-filter: payload.speed > 50}\n");
    }

    @Test
    void shouldAddADocumentAndKeepAllOtherLines() throws Exception {
        RulesText added = RulesText.of("""
                history: {all: {}}
                alarms:
                silence: {new: {after: 1}, meters: {after: 900}, vans: {after: 5}}
                publish: [{topic: a}, {topic: 'gps/{id}', entity: bus}, {topic: b}]
                """);

        String merged = RulesText.of(DOCUMENT).withAll(added);

        assertThat(merged)
                .isEqualTo(DOCUMENT.replace(GPS, "- {topic: 'gps/{id}', entity: bus}\n- {topic: a}\n- {topic: b}\n")
                                .replace(VANS, "    vans: {after: 5}\n")
                                .replace("900\n", "900\n    new: {after: 1}\n")
                        + "history:\n  all: {}\n");
        assertThat(RulesText.of(merged).withAll(added)).isEqualTo(merged);
        assertThat(RulesText.of("").withAll(RulesText.of(DOCUMENT))).isEqualTo(DOCUMENT);
    }

    @Test
    void shouldAddAnExceptionBeforeTheRuleThatWouldCoverIt() throws Exception {
        RulesText added = RulesText.of("publish: [{topic: c}, {topic: a/b}, {topic: a/+, entity: e}]");

        assertThat(RulesText.of("# Ours\npublish:\n- {topic: a/+}\n").withAll(added))
                .isEqualTo("# Ours\npublish:\n- {topic: a/b}\n- {topic: a/+, entity: e}\n- {topic: c}\n");
    }

    @Test
    void shouldAddToTheLastKeyBeforeANewKey() throws Exception {
        RulesText added = RulesText.of("{history: {all: {}}, silence: {b: {}}}");

        assertThat(RulesText.of("# Ours\nsilence:\n  a: {}").withAll(added))
                .isEqualTo("# Ours\nsilence:\n  a: {}\n  b: {}\nhistory:\n  all: {}\n");
    }

    @Test
    void shouldNotHideTheMistakesOfAnAddedDocument() throws Exception {
        RulesText text = RulesText.of(DOCUMENT);
        RulesText twice = RulesText.of("publish: [{topic: '#', entity: a}, {topic: '#', entity: b}]");

        assertThat(rule(text.withAll(twice)).path("publish")).hasSize(3);
        assertThatThrownBy(() -> text.withAll(RulesText.of("publish: {topic: a}")))
                .hasMessage("publish: expected a list of rules");
        assertThatThrownBy(() -> text.withAll(RulesText.of("silence: [{after: 5}]")))
                .hasMessageStartingWith("silence: expected");
    }

    @Test
    void shouldListTheRulesThatAnotherDocumentLacks() throws Exception {
        RulesText other =
                RulesText.of("{publish: [{topic: '#', entity: a}], silence: {vans: {}}, alarms: {meters: {}}}");

        assertThat(RulesText.of(DOCUMENT).missingFrom(other)).containsExactly("publish.gps/{id}", "silence.meters");
    }

    @Test
    void shouldKeepTheCommentsWhenTheLastRuleGoesAndAnotherComes() throws Exception {
        String empty = RulesText.of("# Ours\r\nsilence:\r\n  vans: {after: 5}").without("silence", "vans");

        assertThat(empty).isEqualTo("# Ours\r\nsilence: {}\r\n");
        assertThat(RulesText.of(empty).with("silence", "a", rule("after: 1")))
                .isEqualTo("# Ours\r\nsilence:\r\n  a: {after: 1}\r\n");
    }

    @Test
    void shouldGiveEachKeyOfALongRuleALine() throws Exception {
        String entity = "e".repeat(110);

        assertThat(RulesText.of("").with("publish", "a/#", rule("entity: " + entity)))
                .isEqualTo("publish:\n  - topic: a/#\n    entity: " + entity + "\n");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"publish\": [{\"topic\": \"a\"}, {\"topic\": \"b\\/c\"}]}",
                "publish:\n  -\n    topic: a\n  -\n    topic: b/c\n",
                "  publish: [{topic: a},\n    {topic: b/c}]\n...\n"
            })
    void shouldEditAnyLayout(String document) throws Exception {
        String edited =
                RulesText.of(RulesText.of(document).without("publish", "a")).with("silence", "s", rule("{}"));

        assertThat(RulesText.of(edited).json()).isEqualTo(rule("{publish: [{topic: b/c}], silence: {s: {}}}"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"true", "1e3", "010", "null", "a: b", "x #y", "*z", "'\"", "two\nlines\n", " \u0001é🚐", "-"})
    void shouldWriteEveryTextSoThatItIsReadAgain(String value) throws Exception {
        ObjectNode rule = JsonNodeFactory.instance.objectNode().put("topic", value);

        String edited = RulesText.of(DOCUMENT).with("silence", value, rule);

        assertThat(edited).contains("# The end");
        assertThat(RulesText.of(edited).json().path("silence").path(value)).isEqualTo(rule);
    }

    private static ObjectNode rule(String text) throws InvalidDocumentException {
        return RulesText.of(text).json();
    }
}
