package io.hereabouts.rules.device;

import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithLength;
import com.code_intelligence.jazzer.mutation.annotation.WithUtf8Length;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the publish rules. Either the document is refused, or its rules handle any message in bounded time and memory.
 */
class DeviceRulesFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(2), 256L << 20);
    private static final int MAX_PAYLOAD = 1 << 20;

    private static final String FILE = """
            publish:
              - topic: "tele/{username}/{path...}/state"
                entity: "bus/{path}/{/id}"
                location: {lon: /pos/0, lat: /pos/1, time: /t, accuracy: /acc}
              - {topic: "+/{clientid}/#", entity: "{/a/b}"}
              - topic: gps
                entity: "van/{text.split(';')[0]}"
                location:
                  when: "!text.startsWith('#')"
                  lon: text.split(';')[1]
                  lat: text.split(';')[2].replace(',', '.')
                  time: text.split(';')[3]
                  time-format: ddMMyyHHmmss
                  time-zone: Europe/Berlin
            """;

    static Stream<Arguments> seeds() {
        String topic = "tele/user/a/b/state";
        String digits = "1".repeat(MAX_PAYLOAD - 100);
        return Stream.of(
                seed(topic, "{\"id\":7,\"pos\":[13.4,\"52.5\"],\"t\":\"2024-03-01T12:00:00Z\",\"acc\":5}"),
                seed(topic, "{\"id\":1e999,\"pos\":[180,-90],\"t\":-1e999,\"acc\":1e999}"),
                seed(topic, "{\"pos\":[1,1],\"t\":\"2024-03-01T12:00:00." + digits + "x\"}"),
                seed("gps", "7;11.5;48,1;271024023000"),
                seed("gps", ";".repeat(65_536)),
                seed("x/client", "{\"a\":{\"b\":\"\\ud800\"}}"),
                seed("tele/user" + "/a".repeat(32_000) + "/state", "{\"id\":1}"),
                seed(topic, "{\"pos\":[\"0." + digits + "\",1]}"),
                seed(topic, "{\"id\":" + digits + "}"),
                seed(topic, "[".repeat(MAX_PAYLOAD)),
                seed(topic, "[" + "{},".repeat(MAX_PAYLOAD / 3 - 1) + "1]"));
    }

    private static Arguments seed(String topic, String payload) {
        return arguments(FILE, topic, payload.getBytes(StandardCharsets.UTF_8));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldRefuseOrApplyWithinLimits(
            @NotNull String file,
            @NotNull @WithUtf8Length(max = 65_535) String topic,
            byte @NotNull @WithLength(max = MAX_PAYLOAD) [] payload) {
        LIMITS.check(() -> {
            DeviceRules rules;
            try {
                rules = RuleSet.parse(file, DescriptorLimits.DEFAULT).devices();
            } catch (InvalidDocumentException refused) {
                return;
            }
            PublishRule.Match match =
                    rules.match(new DeviceMessage(topic, ByteBuffer.wrap(payload), "client", "user", 0));
            if (match != null) {
                var _ = match.derives() ? match.derive() : match.metadata();
            }
        });
    }
}
