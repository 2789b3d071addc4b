package io.hereabouts.history;

import io.hereabouts.schemas.expression.ContentFilter;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import org.jspecify.annotations.Nullable;

/** Reads a {@link Measure} from JSON payloads, and remembers why it has omitted values. Not thread-safe. */
final class MeasureReader {

    private final Measure measure;
    private ContentFilter.@Nullable Input lastRejected;
    private boolean hasPassed;

    MeasureReader(Measure measure) {
        this.measure = measure;
    }

    OptionalDouble valueOf(String json) {
        return JsonPayloads.numberOf(json, measure.field());
    }

    /** Returns the weight of a message, which is omitted unless the weight is positive. */
    double weightOf(String json) {
        String field = measure.weight();
        return field == null ? 1 : JsonPayloads.numberOf(json, field).orElse(0);
    }

    /** Supplies a message to a filter, so that its columns are read only if there is a filter. */
    interface FilterInput {
        ContentFilter.Input read() throws SQLException;
    }

    /** Tests the filter on a message that has a value. */
    boolean passes(FilterInput input) throws SQLException {
        ContentFilter filter = measure.filter();
        if (filter != null) {
            ContentFilter.Input message = input.read();
            if (message.test(filter) != ContentFilter.Verdict.TRUE) {
                lastRejected = message;
                return false;
            }
        }
        hasPassed = true;
        return true;
    }

    /** Returns the series of the messages that this reader has read. */
    Series toSeries(SeriesKind kind, StepTotals totals) {
        List<Series.Step> steps = totals.toSteps(kind);
        return new Series(kind, steps, steps.isEmpty() ? whyEmpty(kind) : Optional.empty());
    }

    private Optional<String> whyEmpty(SeriesKind kind) {
        if (hasPassed) {
            return Optional.of(
                    switch (kind) {
                        case SAMPLE ->
                            "weight: no selected message has a positive number in '" + measure.weight() + "'";
                        case LEVEL -> "kind: no value of '" + measure.field() + "' holds in this range";
                        case COUNTER ->
                            "kind: no two readings of '" + measure.field() + "' enclose a part of this range";
                        case DISTANCE -> "kind: no two fixes enclose a part of this range";
                    });
        }
        ContentFilter filter = measure.filter();
        if (filter == null || lastRejected == null) {
            return Optional.empty();
        }
        String operands = lastRejected.describeOperands(filter);
        String tested = kind == SeriesKind.DISTANCE ? "a location" : "a number in '" + measure.field() + "'";
        return Optional.of("filter: no message with " + tested + " passes"
                + (operands.isEmpty() ? "" : "; for example, " + operands));
    }
}
