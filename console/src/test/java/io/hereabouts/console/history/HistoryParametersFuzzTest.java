package io.hereabouts.console.history;

import static org.assertj.core.api.Assertions.assertThat;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.hereabouts.history.TimeRange;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the query of a request for history. Each query is accepted within the limits, or refused by name. */
class HistoryParametersFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(2), 64L << 20);
    private static final List<String> NAMES = List.of("from", "to", "step", "simplify", "entity", "after", "timeZone");

    static Stream<Arguments> seeds() {
        return Stream.of(
                        "2024-03-04T09:00:00Z&2024-03-04T12:00:00.5+01:00&300&2.5&van/7&1709542800000_5&Europe/Berlin",
                        "&&&&&&+99:00",
                        "0000-01-01T00:00:00Z&9999-12-31T23:59:59.999Z",
                        "&0000-01-01T00:00:00Z&2147483647",
                        "+999999999-12-31T23:59:59-18:00",
                        "&&&1e999999999",
                        "&&&-0",
                        "&&&" + "9".repeat(8_000) + "x",
                        "&&&&&999999999999999_0")
                .map(Arguments::of);
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    void shouldAcceptAQueryOrNameItsBadParameter(String values) throws Exception {
        String[] parts = String.valueOf(values).split("&", NAMES.size());
        Map<String, String> query =
                IntStream.range(0, parts.length).boxed().collect(Collectors.toMap(NAMES::get, i -> parts[i]));
        LIMITS.check(() -> parse(new HistoryParameters(query, Instant.parse("2026-05-04T10:15:00Z"))));
    }

    private static void parse(HistoryParameters parameters) {
        try {
            TimeRange range = parameters.range();
            assertThat(range.from()).isAfterOrEqualTo(TimeRange.ALL.from());
            assertThat(Duration.between(range.from(), range.to())
                            .dividedBy(parameters
                                    .steps(HistoryParameters.MAX_STEPS)
                                    .length()))
                    .isLessThanOrEqualTo(HistoryParameters.MAX_STEPS);
            // Adding zero turns -0 into 0.
            assertThat(parameters.tolerance() + 0.0).isFinite().isNotNegative();
            parameters.id("entity");
            Pages.cursor(parameters.text("after"));
        } catch (HttpStatusException e) {
            assertThat(e.status()).isEqualTo(400);
            assertThat(e).hasMessageMatching("(?s)(" + String.join("|", NAMES) + "): .+");
        }
    }
}
