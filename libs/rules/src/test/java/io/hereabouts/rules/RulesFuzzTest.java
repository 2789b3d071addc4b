package io.hereabouts.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithUtf8Length;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.time.Duration;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the document of rules. It is parsed or refused in bounded time and memory, and adding a rule to a valid
 * document changes no other rule.
 */
class RulesFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(10), 2L << 30);

    static Stream<Arguments> seeds() {
        String key = "k".repeat(250);
        return Stream.of(
                        "# a\nsilence:\n  vans: {after: 5} # b\ncollections:\n  c:\n    geofences: |\n      "
                                + "{\"stages\": [{\"categories\": [\"site\"]}]}\n",
                        "{\"subscriptions\": {\"a\": {\"geofence\": \"CIRCLE (1 2, 3)\", \"detect\": \"enter\"}}}",
                        "collections: {near: {geofences: {moving: 'truck/*'}, distance: 50}}",
                        "publish: !!binary AAAA\nsilence: {? [a] : .nan, <<: {after: 0x10}}",
                        "a: &a [x, x]\nb: &b [*a, *a]\nc: [*b, *b]",
                        """
                        collections: {c: {geofences: {stages: [{categories: [a]}]}, distance: size(id), payload: a.b}}
                        silence: {s: {after: 1, entities: {stages: [{categories: [a]}]}}}
                        alarms: {a: {collection: c, raise: has(geofence.x), clear: payload.y, for: 0.5}}
                        """,
                        "[".repeat(500_000),
                        ("{" + key + ": ").repeat(60) + "[" + "1,".repeat(100_000) + "]" + "}".repeat(60),
                        "silence: {a: {" + many(10_000, "k%d: 1,") + "}}",
                        "publish:\n" + many(500, "- {topic: 't%d', location: {lon: 'payload.x / 1e7', lat: /y}}\n"))
                .map(document -> arguments(document, "a: b"));
    }

    private static String many(int count, String format) {
        return IntStream.range(0, count).mapToObj(format::formatted).collect(Collectors.joining());
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldRefuseOrParseAndEditWithinLimits(
            @NotNull @WithUtf8Length(max = 500_000) String document, @NotNull @WithUtf8Length(max = 128) String name) {
        LIMITS.check(() -> {
            try {
                RuleSet.parse(document, DescriptorLimits.DEFAULT);
                RulesText text = RulesText.of(document);
                ObjectNode rule = JsonNodeFactory.instance.objectNode().put("after", 5);
                ObjectNode expected = text.json();
                expected.withObjectProperty("silence").set(name, rule);

                assertThat(RulesText.of(text.with("silence", name, rule)).json())
                        .isEqualTo(expected);
            } catch (InvalidDocumentException refused) {
                assertThat(refused.problems()).isNotEmpty();
            }
        });
    }
}
