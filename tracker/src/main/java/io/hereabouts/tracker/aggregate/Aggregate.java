package io.hereabouts.tracker.aggregate;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.rules.event.AggregateRule;
import io.hereabouts.schemas.avro.Contribution;
import io.hereabouts.world.PlaceMembers;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An aggregate with its places. Immutable.
 *
 * @param membership the members of each place; null if they are the entities inside the geofences of a collection
 */
public record Aggregate(AggregateRule rule, Set<String> places, @Nullable PlaceMembers membership) {

    /** The magnitude (2^53) from which a double cannot represent every integer. */
    private static final double FIRST_INEXACT = 0x1p53;

    /**
     * The result for one place.
     *
     * @param payload JSON
     * @param replayedAt the event time of the newest value if any value is replayed; otherwise null
     */
    record Result(String payload, @Nullable Long replayedAt) {}

    /**
     * Computes a result from all contributions to a place. Nothing is carried over from earlier results, so neither a
     * rounding error nor an absurd value outlasts its contribution. Takes time linear in the number of contributions.
     */
    Result resultOf(String place, List<Contribution> contributions) {
        List<Contribution> reporting =
                contributions.stream().filter(Contribution::getReporting).toList();
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        for (int index = 0; index < rule.fields().size(); index++) {
            AggregateRule.Field field = rule.fields().get(index);
            double value = combine(field.operation(), index, reporting);
            if (value % 1 == 0 && Math.abs(value) < FIRST_INEXACT) {
                payload.put(field.name(), (long) value);
            } else if (Double.isFinite(value)) {
                payload.put(field.name(), value);
            }
        }
        payload.put(
                "members",
                membership == null
                        ? contributions.size()
                        : membership.membersOf(place).size());
        payload.put("reporting", reporting.size());
        long newest = reporting.stream().mapToLong(Contribution::getTime).max().orElse(0);
        return new Result(payload.toString(), reporting.stream().anyMatch(Contribution::getReplayed) ? newest : null);
    }

    /** Returns NaN if no member has a value, and an infinite number after an overflow. */
    private static double combine(AggregateRule.Operation operation, int field, List<Contribution> reporting) {
        DoubleSummaryStatistics values = new DoubleSummaryStatistics();
        DoubleSummaryStatistics weights = new DoubleSummaryStatistics();
        for (Contribution member : reporting) {
            double value = member.getValues().get(2 * field);
            double weight = member.getValues().get(2 * field + 1);
            if (!Double.isNaN(value)) {
                values.accept(value * weight);
                weights.accept(weight);
            }
        }
        if (values.getCount() == 0) {
            return Double.NaN;
        }
        return switch (operation) {
            case SUM -> values.getSum();
            case MIN -> values.getMin();
            case MAX -> values.getMax();
            case MEAN -> values.getSum() / weights.getSum();
        };
    }
}
