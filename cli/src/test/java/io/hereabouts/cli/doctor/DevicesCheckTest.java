package io.hereabouts.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.edgeapi.Unrecognized;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.guess.RuleGuess;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class DevicesCheckTest {

    @Test
    void shouldPrintWhatTheGuideShows() throws Exception {
        String hint =
                DevicesCheck.describe(RuleGuess.of(List.of(message("gps/van7", "{\"lat\": 49.4, \"lon\": 8.6}"))));

        assertThat(Files.readString(Path.of("../docs/guides/devices.md")))
                .contains("```\n" + new Check("devices", Check.State.HINT, hint, 0) + "\n```");
    }

    @Test
    void shouldPrintAFewRulesThatCanBePastedWhateverTheMessagesContain() throws Exception {
        String hint = DevicesCheck.describe(RuleGuess.of(Stream.of("abcdefghijklmnopqrstu".split("", 21))
                .map(topic -> message(topic, "{\"id\": \"x\\u2028  - {topic: '#'}\\u202e\"}"))
                .toList()));

        String pasted = "publish:" + hint.substring(hint.indexOf('\n'));

        assertThat(RuleSet.parse(pasted, DescriptorLimits.DEFAULT).devices().publish())
                .hasSize(20);
        assertThat(hint).doesNotContain("\u202e").endsWith("The console lists 1 more rule.");
    }

    @Test
    void shouldPrintADraftAsAComment() throws Exception {
        String hint = DevicesCheck.describe(
                RuleGuess.of(List.of(message("feed", "{\"vans\": [{\"id\": 1}]}"), message("gps/7", "{}"))));

        assertThat(hint).contains("  # - {topic: 'feed', each: /vans", "# The payload has a list at /vans");
        assertThat(RuleSet.parse("publish:" + hint.substring(hint.indexOf('\n')), DescriptorLimits.DEFAULT)
                        .devices()
                        .publish())
                .hasSize(1);
    }

    private static Unrecognized message(String topic, String payload) {
        return new Unrecognized(
                new SampleMessage(topic, "van7", "", "2024-03-01T10:15:00Z", payload, false, false), 1, null);
    }
}
