package io.hereabouts.schemas.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithLength;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.json.PayloadSummary;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the merging of payloads. The values stay within their limit, and a JSON object stays a JSON object. */
class ValuesFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(5), 512L << 20);
    private static final int MAX_PAYLOAD = 70_000;
    private static final ContentFilter FILTER = ContentFilter.ofState("topic != 'a' && payload.a.b > 1");

    /** Each byte has a message's time in its upper five bits, its topic name in two, and its payload in the last. */
    private static final byte[] SCRIPT = {8, 17, 26, 11, 36, 5, 47, 56, 1, 65};

    static Stream<Arguments> seeds() {
        return Stream.of(
                seed("{'a': {'b': 2}, 'c': null}", "{'a': {'d': [1]}, 'c': 1e999}"),
                seed(fields(6_000, "0"), fields(6_000, "null")),
                seed(fields(15, "'" + "€".repeat(1_300) + "'"), "7"),
                seed("{'" + "n".repeat(45_000) + "': 1}", "{'\\ud800': 1, '\\udc00': 2, '\\u0000\\'': 3}"),
                seed("{'a':".repeat(64) + "1" + "}".repeat(64), "{'a':".repeat(10_000)),
                seed("{'a': " + "9".repeat(4_000) + "}", "\u001c{'a': 1}"),
                seed("{'a': 1} 2", ""));
    }

    private static String fields(int count, String value) {
        return IntStream.range(0, count)
                .mapToObj(i -> "'" + Integer.toString(i, 36) + "':" + value)
                .collect(Collectors.joining(",", "{", "}"));
    }

    private static Arguments seed(String even, String odd) {
        return arguments(
                SCRIPT,
                even.replace('\'', '"').getBytes(UTF_8),
                odd.replace('\'', '"').getBytes(UTF_8));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldMergeAnyPayloadsWithinLimits(
            byte @NotNull @WithLength(max = 10) [] script,
            byte @NotNull @WithLength(max = MAX_PAYLOAD) [] even,
            byte @NotNull @WithLength(max = MAX_PAYLOAD) [] odd) {
        LIMITS.check(() -> {
            Values values = Values.NONE;
            for (byte step : script) {
                String topic = Character.toString('a' + (step >> 1 & 3));
                ByteBuffer payload = ByteBuffer.wrap((step & 1) == 0 ? even : odd);
                long time = 1L + (step >> 3 & 31);
                var _ = Values.shapeOf(topic, PayloadSummary.of(payload));
                ObjectValue object = ObjectValue.of(Values.whole(topic, payload, new Measured(time, 40)));
                assertThat(ObjectValue.namesOf(PayloadSummary.of(payload)))
                        .isEqualTo(
                                object == null
                                        ? null
                                        : object.fields().stream()
                                                .map(ObjectValue.Field::name)
                                                .collect(Collectors.toSet()));
                values = values.after(topic, payload, new Measured(time, 40));
                check(values);
            }
            Values fresh = values.onlyFresh(measured -> measured.time() > 3);
            check(fresh);
            assertThat(new ValuesInput(fresh, "e", Map.of()).test(FILTER)).isNotNull();
        });
    }

    private static void check(Values values) {
        int bytes = 0;
        for (StatePayload each : values.payloads()) {
            bytes += each.getPayload() == null ? 0 : each.getPayload().remaining();
            bytes += each.getFieldTimes().stream()
                    .mapToInt(field -> field.getName().length())
                    .sum();
            if (!each.getFieldTimes().isEmpty()) {
                assertThat(ObjectValue.of(each)).isNotNull();
            }
        }
        assertThat(bytes).isLessThanOrEqualTo(Values.MAX_BYTES);
    }
}
