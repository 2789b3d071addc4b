package io.hereabouts.perf.harness;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ResultFormatTest {

    private static final Measurement CPU = new Measurement("router CPU", "µs", List.of(1.5, 1.25, 1.75));

    private static Result result(long delivered, double limit) {
        return new Result(
                new Scenario("route", 17, Map.of("records", "3")),
                new Environment("some CPU", 2, "JDK 17", "Linux", 0.5, "2026-11-30T00:00:00Z", "abc"),
                List.of("a note"),
                List.of(CPU),
                List.of(new Invariant("deliveries", 3, delivered)),
                List.of(new Limit("growth of heap", "MiB", limit, 1.5)),
                List.of());
    }

    @Test
    void shouldShowFiguresInvariantsAndLimits() {
        String text = ResultFormat.text(result(3, 1.5));

        assertThat(text.lines().toList())
                .containsSubsequence(
                        "perf route, seed 17: records 3",
                        "some CPU, 2 cores, JDK 17, Linux, load 0.50, 2026-11-30T00:00:00Z, commit abc",
                        "a note",
                        "figure          median         min         max  unit",
                        "router CPU        1.50        1.25        1.75  µs",
                        "invariant     expected      actual",
                        "deliveries           3           3",
                        "all invariants hold",
                        "limit growth of heap ≤ 1.50 MiB: 1.50, met");
    }

    @Test
    void shouldSayWhatIsWrong() {
        Result wrong = result(4, 1.49);

        assertThat(wrong.invariantsHold()).isFalse();
        assertThat(wrong.isWithinLimits()).isFalse();
        assertThat(ResultFormat.text(wrong))
                .contains("4  DIFFERS", "an invariant is VIOLATED", "limit growth of heap ≤ 1.49 MiB: 1.50, EXCEEDED");
    }

    @Test
    void shouldWriteRoundsAndVerdictsAsJson() throws Exception {
        JsonNode json = new ObjectMapper().readTree(ResultFormat.json(result(3, 1.5)));

        assertThat(json.path("scenario").path("name").asText()).isEqualTo("route");
        assertThat(json.path("scenario").path("parameters").path("records").asText())
                .isEqualTo("3");
        assertThat(json.path("environment").path("cores").asInt()).isEqualTo(2);
        assertThat(json.path("figures").path(0).path("median").asDouble()).isEqualTo(1.5);
        assertThat(json.path("figures").path(0).path("rounds")).hasSize(3);
        assertThat(json.path("invariants").path(0).path("actual").asLong()).isEqualTo(3);
        assertThat(json.path("invariantsHold").asBoolean()).isTrue();
        assertThat(json.path("limits").path(0).path("met").asBoolean()).isTrue();
    }

    @Test
    void shouldNotCallALimitMetThatWasNotMeasured() {
        assertThat(new Limit("x", "ms", 1.0, Double.NaN).met()).isFalse();
    }

    @Test
    void shouldNameWhereItRuns() {
        Environment here = Environment.here();

        assertThat(here.cores()).isEqualTo(Runtime.getRuntime().availableProcessors());
        assertThat(here.jdk()).contains(System.getProperty("java.runtime.version"));
        assertThat(here.commit()).matches("unknown|[0-9a-f]{7,40}\\+?");
    }
}
