package io.hereabouts.tracker.aggregate;

import io.hereabouts.rules.event.AggregateRule;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.expression.ContentFilter.Verdict;
import io.hereabouts.schemas.expression.StateNumber;
import io.hereabouts.schemas.state.ValuesInput;
import io.hereabouts.tracker.message.RecentFailures;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Evaluates the filter and the fields of an aggregate on the values of its members, and notices if an expression keeps
 * failing. All tasks of a tracker share an instance. Thread-safe.
 */
public final class MemberValues {

    private final AggregateRule rule;
    private final RecentFailures ofFilter = new RecentFailures("filter");
    private final List<RecentFailures> ofFields;

    public MemberValues(AggregateRule rule) {
        this.rule = rule;
        this.ofFields = rule.fields().stream()
                .map(field -> new RecentFailures("fields." + field.name()))
                .toList();
    }

    public AggregateRule rule() {
        return rule;
    }

    /**
     * Returns the value and the weight of each field alternately, with NaN for a missing value. Returns empty if the
     * member does not report, because it fails the filter or has none of the values.
     */
    Optional<List<Double>> of(ValuesInput all) {
        ContentFilter filter = rule.filter();
        if (filter != null) {
            Verdict verdict = all.test(filter);
            ofFilter.count(verdict == Verdict.FAILED, () -> all.newest().describeTypes(filter));
            if (verdict != Verdict.TRUE) {
                return Optional.empty();
            }
        }
        ValuesInput member = filter == null ? all : all.selectedBy(filter);
        List<Double> values = new ArrayList<>();
        boolean reports = rule.fields().isEmpty();
        for (int index = 0; index < ofFields.size(); index++) {
            AggregateRule.Field field = rule.fields().get(index);
            double weight = field.weight() == null ? 1 : member.evaluate(field.weight());
            double value = weight >= 0 ? member.evaluate(field.value()) : Double.NaN;
            StateNumber cause = weight >= 0 ? field.value() : Objects.requireNonNull(field.weight());
            ofFields.get(index).count(Double.isNaN(value), () -> describe(cause, member));
            reports |= !Double.isNaN(value);
            values.addAll(List.of(value, weight));
        }
        return reports ? Optional.of(values) : Optional.empty();
    }

    /** Returns whether the filter and any field can be evaluated, whatever the filter says. Counts no failure. */
    boolean reads(ValuesInput all) {
        ContentFilter filter = rule.filter();
        return (filter == null || all.test(filter) != Verdict.FAILED)
                && (rule.fields().isEmpty()
                        || rule.fields().stream().anyMatch(field -> !Double.isNaN(all.evaluate(field.value()))));
    }

    private static String describe(StateNumber number, ValuesInput member) {
        return number.describeFailure(member.newest()) + "; expected a number";
    }

    /** Returns a message for the operator if an expression keeps failing; see {@link RecentFailures}. */
    public Optional<String> problem() {
        return Stream.concat(Stream.of(ofFilter), ofFields.stream())
                .flatMap(failures -> failures.problem("member").stream())
                .findFirst();
    }
}
