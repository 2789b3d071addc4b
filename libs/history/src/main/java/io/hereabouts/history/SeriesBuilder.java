package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.schemas.expression.ContentFilter;
import java.time.Instant;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Summarizes messages, which can come in any order, as a {@link Series}. Not thread-safe. */
final class SeriesBuilder {

    private final Measure measure;
    private final Steps steps;
    private final SortedMap<Instant, Totals> totals = new TreeMap<>();
    private ContentFilter.@Nullable Input lastRejected;
    private boolean hasUnweightedValue;

    SeriesBuilder(Measure measure, Steps steps) {
        this.measure = measure;
        this.steps = steps;
    }

    void add(Instant time, String entity, String topic, String json) {
        OptionalDouble value = JsonPayloads.numberOf(json, measure.field());
        if (value.isEmpty()) {
            return;
        }
        ContentFilter filter = measure.filter();
        if (filter != null) {
            var message = new ContentFilter.Input(topic, entity, List.of(), UTF_8.encode(json));
            if (message.test(filter) != ContentFilter.Verdict.TRUE) {
                lastRejected = message;
                return;
            }
        }
        double weight = weightOf(json);
        if (weight > 0) {
            totals.computeIfAbsent(steps.startOf(time), start -> new Totals()).add(value.getAsDouble(), weight);
        } else {
            hasUnweightedValue = true;
        }
    }

    private double weightOf(String json) {
        String field = measure.weight();
        return field == null ? 1 : JsonPayloads.numberOf(json, field).orElse(0);
    }

    Series build() {
        List<Series.Step> all = totals.entrySet().stream()
                .map(step -> step.getValue().toStep(step.getKey()))
                .toList();
        return new Series(all, all.isEmpty() ? whyEmpty() : Optional.empty());
    }

    private Optional<String> whyEmpty() {
        if (hasUnweightedValue) {
            return Optional.of("weight: no selected message has a positive number in '" + measure.weight() + "'");
        }
        ContentFilter filter = measure.filter();
        if (filter == null || lastRejected == null) {
            return Optional.empty();
        }
        String operands = lastRejected.describeOperands(filter);
        return Optional.of("filter: no message with a number in '" + measure.field() + "' passes"
                + (operands.isEmpty() ? "" : "; for example, " + operands));
    }

    /** The sums of one step. {@link DoubleSummaryStatistics} compensates for the rounding errors of long sums. */
    private static final class Totals {

        private final DoubleSummaryStatistics values = new DoubleSummaryStatistics();
        private final DoubleSummaryStatistics weights = new DoubleSummaryStatistics();
        private final DoubleSummaryStatistics products = new DoubleSummaryStatistics();

        void add(double value, double weight) {
            values.accept(value);
            weights.accept(weight);
            products.accept(value * weight);
        }

        Series.Step toStep(Instant start) {
            double min = values.getMin();
            double max = values.getMax();
            // Rounding must not move the mean outside the values: 3 * 0.1 / 3 is more than 0.1.
            double mean = Math.max(min, Math.min(max, products.getSum() / weights.getSum()));
            return new Series.Step(start, values.getCount(), mean, min, max, values.getSum(), weights.getSum());
        }
    }
}
