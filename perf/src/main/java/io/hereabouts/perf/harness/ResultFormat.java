package io.hereabouts.perf.harness;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.hereabouts.schemas.json.JsonMappers;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Formats a {@link Result} as text or JSON. */
public final class ResultFormat {

    private static final JsonMapper MAPPER = JsonMappers.PLAIN
            .rebuild()
            .enable(SerializationFeature.INDENT_OUTPUT)
            .build();

    private ResultFormat() {}

    /** Returns the result as text for a terminal: a header, the tables of figures and invariants, and the limits. */
    public static String text(Result result) {
        StringBuilder text = new StringBuilder();
        Scenario scenario = result.scenario();
        line(text, "perf %s, seed %d: %s", scenario.name(), scenario.seed(), parameters(scenario.parameters()));
        line(text, "%s", result.environment());
        result.notes().forEach(note -> line(text, "%s", note));
        line(text, "");
        int width = Stream.concat(
                        result.figures().stream().map(Measurement::of),
                        result.invariants().stream().map(Invariant::of))
                .mapToInt(String::length)
                .reduce(1, Math::max);
        String figures = "%-" + width + "s %11s %11s %11s  %s";
        line(text, figures, "figure", "median", "min", "max", "unit");
        for (Measurement f : result.figures()) {
            line(text, figures, f.of(), number(f.median()), number(f.min()), number(f.max()), f.unit());
        }
        line(text, "");
        String invariants = "%-" + width + "s %11s %11s%s";
        line(text, invariants, "invariant", "expected", "actual", "");
        for (Invariant b : result.invariants()) {
            line(text, invariants, b.of(), b.expected(), b.actual(), b.holds() ? "" : "  DIFFERS");
        }
        line(text, result.invariantsHold() ? "all invariants hold" : "an invariant is VIOLATED");
        for (Limit limit : result.limits()) {
            line(
                    text,
                    "limit %s ≤ %s %s: %s, %s",
                    limit.of(),
                    number(limit.max()),
                    limit.unit(),
                    number(limit.measured()),
                    limit.met() ? "met" : "EXCEEDED");
        }
        return text.toString();
    }

    /**
     * Returns the result as JSON. The document also has derived values: each figure's median, minimum and maximum, and
     * whether invariants and limits are met.
     */
    public static String json(Result result) {
        try {
            return MAPPER.writeValueAsString(new Document(
                    result.scenario(),
                    result.environment(),
                    result.notes(),
                    result.figures().stream()
                            .map(f -> new Figure(f.of(), f.unit(), f.median(), f.min(), f.max(), f.rounds()))
                            .toList(),
                    result.invariants(),
                    result.invariantsHold(),
                    result.limits().stream()
                            .map(t -> new Verdict(t.of(), t.unit(), t.max(), t.measured(), t.met()))
                            .toList()));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("cannot write the result as JSON", e);
        }
    }

    private record Figure(String of, String unit, double median, double min, double max, List<Double> rounds) {}

    private record Verdict(String of, String unit, double max, double measured, boolean met) {}

    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    private record Document(
            Scenario scenario,
            Environment environment,
            List<String> notes,
            List<Figure> figures,
            List<Invariant> invariants,
            boolean invariantsHold,
            List<Verdict> limits) {}

    private static String parameters(Map<String, String> parameters) {
        return parameters.entrySet().stream()
                .map(p -> p.getKey() + " " + p.getValue())
                .collect(Collectors.joining(", "));
    }

    /**
     * Formats a number for a report: without decimals from 100 upward, with one decimal from 10, and with two below
     * that.
     */
    public static String number(double value) {
        double size = Math.abs(value);
        return String.format(Locale.ROOT, size >= 100 ? "%,.0f" : size >= 10 ? "%.1f" : "%.2f", value);
    }

    /** Appends one formatted line, without trailing spaces and independent of the default locale. */
    @SuppressWarnings("AnnotateFormatMethod") // The annotation would need a library.
    private static void line(StringBuilder text, String format, Object... args) {
        text.append(String.format(Locale.ROOT, format, args).stripTrailing()).append('\n');
    }
}
