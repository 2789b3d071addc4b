package io.hereabouts.schemas.expression;

import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithUtf8Length;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes content filters. Either a filter is refused, or it is evaluated on any message in bounded time and memory. */
class ContentFilterFuzzTest {

    /**
     * The time and memory that one input may use. The limits are generous because tests run instrumented or without the
     * optimizing compiler.
     */
    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(5), 512L << 20);

    private static final String LONG_STRING = '"' + "a".repeat(65_000) + '"';
    private static final String LONG_LIST = "[" + repeated("0", ",", 8_191) + "]";
    private static final String LARGE_MAP =
            IntStream.range(0, 6_000).mapToObj(i -> "\"" + i + "\":[]").collect(Collectors.joining(",", "{", "}"));

    private static String repeated(String term, String separator, int count) {
        return String.join(separator, Collections.nCopies(count, term));
    }

    static Stream<Arguments> seeds() {
        String ten = "(" + repeated("payload", "+", 10) + ")";
        return Stream.of(
                arguments(
                        "payload.speed * 2 > 50 && !entity.startsWith('bus/') || has(user_properties.k)",
                        "{\"speed\":57}"),
                arguments(
                        "timestamp(payload[0]).getHours('Europe/Berlin') < duration('1h').getHours()",
                        "[\"2024-03-01T12:00:00Z\",\"1h\"]"),
                arguments("topic.matches(\"(?i)\\u1c80\")", "1"),
                arguments("(" + repeated(ten, "+", 14) + ").contains(" + repeated(ten, "+", 7) + "+'b')", LONG_STRING),
                arguments("(" + ten + "+" + ten + ").contains(" + ten + "+'b')", LONG_STRING),
                arguments("payload.matches('(?i)[ab]{250}c')", LONG_STRING),
                arguments(repeated("topic.matches('(?i)[" + "B-\uD83A\uDD42".repeat(55) + "]')", "&&", 8), "1"),
                arguments(repeated("topic.matches(r'(?i)[" + "\\PL".repeat(75) + "]')", "&&", 8), "1"),
                arguments("size(" + repeated("payload", "+", 30) + ")>0", "[" + repeated("0", ",", 32_000) + "]"),
                arguments(repeated("payload==payload", "&&", 110), LARGE_MAP),
                arguments(repeated("1 in payload", "||", 140), LONG_LIST),
                arguments("size(" + repeated("payload", "+", 30) + ")>0", LONG_LIST),
                arguments(repeated("double(payload)<0", "||", 100), '"' + "1".repeat(65_000) + '"'),
                arguments(repeated("duration(payload)<duration('0s')", "||", 55), '"' + "1s".repeat(32_000) + '"'),
                arguments(repeated("'b' in payload.split('a')", "||", 32), LONG_STRING),
                arguments("payload" + ".replace('a','b').replace('b','a')".repeat(10) + "==''", LONG_STRING),
                arguments("(".repeat(1_000) + "'".repeat(1_000), "[".repeat(65_000)),
                arguments(repeated("[[[[[{1:[]}]]]]]", "+", 25) + "==[]", "1"));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldRefuseOrEvaluateWithinLimits(
            @NotNull @WithUtf8Length(max = 4_096) String expression,
            @NotNull @WithUtf8Length(max = 65_536) String payload) {
        LIMITS.check(() -> {
            ContentFilter filter;
            try {
                filter = new ContentFilter(expression);
            } catch (IllegalArgumentException refused) {
                return;
            }
            List<UserProperty> properties = List.of(new UserProperty("k", payload));
            new ContentFilter.Input("a/b", "bus/7", properties, StandardCharsets.UTF_8.encode(payload)).test(filter);
        });
    }
}
