package io.hereabouts.schemas.expression;

import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithUtf8Length;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the conditions of alarms. Either a condition is refused, or a message is tested against it for many geofences
 * in bounded time and memory.
 */
class AlarmConditionFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(10), 2L << 30);
    private static final int GEOFENCES = 2_000;

    static Stream<Arguments> seeds() {
        String largeMap =
                IntStream.range(0, 6_000).mapToObj(i -> "\"" + i + "\":[]").collect(Collectors.joining(",", "{", "}"));
        return Stream.of(
                arguments("payload.speed > double(geofence.limit)", "{\"speed\":57}", "30"),
                arguments("double(geofence.limit) < 0", "", "x".repeat(16_000)),
                arguments("payload.missing > 1", "[".repeat(65_000), ""),
                arguments("text.matches('(?i)[ab]{250}c')", "c".repeat(65_000), ""),
                arguments("payload.a == [] || payload['1'] == []", largeMap, ""));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldRefuseOrEvaluateWithinLimits(
            @NotNull @WithUtf8Length(max = 4_096) String expression,
            @NotNull @WithUtf8Length(max = 65_536) String payload,
            @NotNull @WithUtf8Length(max = 16_000) String limit) {
        LIMITS.check(() -> {
            AlarmCondition condition;
            try {
                condition = AlarmCondition.compile(expression);
            } catch (IllegalArgumentException refused) {
                return;
            }
            var message = new AlarmCondition.Input(
                    "a/b", "bus/7", List.of(), StandardCharsets.UTF_8.encode(payload), 0, Map::of);
            Map<String, String> geofence = Map.of("limit", limit);
            Verdict last = Verdict.TRUE;
            for (int i = 0; i < GEOFENCES; i++) {
                last = message.test(condition, geofence);
            }
            if (last == Verdict.FAILED) {
                var _ = message.describeFailure(condition, geofence);
            }
        });
    }
}
