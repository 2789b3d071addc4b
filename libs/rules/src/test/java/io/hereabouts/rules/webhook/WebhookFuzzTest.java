package io.hereabouts.rules.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithUtf8Length;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the URL, the path of the secret and the template of a webhook. Either the rule is refused, or it is safe to
 * use with any event, in bounded time and memory.
 */
class WebhookFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(2), 128L << 20);
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String URL = "https://example.org/hook?a=%20#b";

    static Stream<Arguments> seeds() {
        return Stream.of(
                arguments(URL, "/run/secrets/hook", "{\"text\": [\"{{entity}} {{location.0}}\"]}", "\"\\\n"),
                arguments("HTTP://[::1]:80/é\ud800", "a/./b", "{{=| |=}}|entity| |={{ }}=|{{{entity}}}", "x"),
                arguments("http://a@b@c:0/", "a/../..", "{{}}{{#}}{{=}}{{<a}}{{$b}}{{/b}}{{/a}}", "x"),
                arguments(URL, "a", "{{= =}}{{.}}{{#rule}}{{..}}{{a.}}{{-index}}{{/rule}}{{", "x"),
                arguments(URL, "a", "{{#rule}}".repeat(450) + "{{b}}" + "{{/rule}}".repeat(450), "x"),
                arguments(URL, "a", "{{#location}}".repeat(300) + "{{/location}}".repeat(300), "x"),
                arguments(URL, "a", "{{.}}".repeat(1_600), "x".repeat(1 << 20)),
                arguments(URL, "a", "{{#.}}{{/.}}".repeat(600), "x".repeat(1 << 20)),
                arguments(URL, "a", "{\"a\":" + "[".repeat(999) + "\"{{rule}}\"" + "]".repeat(999) + "}", "x"));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldRefuseOrRenderWithinLimits(
            @NotNull String url,
            @NotNull String secretFile,
            @NotNull @WithUtf8Length(max = 10_000) String body,
            @NotNull @WithUtf8Length(max = 1 << 20) String value) {
        ObjectNode document = JSON.createObjectNode();
        document.putObject("webhooks")
                .putObject("hook")
                .put("events", "#")
                .put("url", url)
                .put("secret-file", secretFile)
                .put("body", body);
        ObjectNode event = JSON.createObjectNode().put("entity", value).put("rule", true);
        event.putArray("location").add(1).add(2);
        LIMITS.check(() -> {
            try {
                use(
                        RuleSet.parse(document.toString(), DescriptorLimits.DEFAULT)
                                .webhooks()
                                .get(0),
                        event);
            } catch (InvalidDocumentException refused) {
                assertThat(refused.problems()).isNotEmpty();
            }
        });
    }

    private static void use(WebhookRule rule, ObjectNode event) {
        assertThat(rule.url().orElseThrow().uri()).hasNoUserInfo().hasNoFragment();
        assertThat(rule.url().orElseThrow().uri().getScheme()).isIn("http", "https");
        assertThat(Path.of(rule.secretFile().orElseThrow()).iterator())
                .toIterable()
                .doesNotContain(Path.of(".."));
        BodyTemplate template = rule.body().orElseThrow();
        try {
            String body = template.render(event);
            if (template.contentType().equals(BodyTemplate.JSON_TYPE)) {
                assertThatNoException().isThrownBy(() -> JSON.readTree(body));
            }
        } catch (IllegalArgumentException tooLong) {
            assertThat(tooLong).hasMessageContaining("more than");
        }
    }
}
