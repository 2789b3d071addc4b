package io.hereabouts.tracker.aggregate;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.rules.event.AggregateRule;
import io.hereabouts.schemas.avro.Contribution;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import io.hereabouts.world.PlaceMembers;
import java.util.ArrayList;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Computes the result of one place from all its contributions, in constant memory. Nothing is carried over from earlier
 * results, so neither a rounding error nor an absurd value outlasts its contribution. Not thread-safe.
 */
final class Tally {

    /** The magnitude (2^53) from which a double cannot represent every integer. */
    private static final double FIRST_INEXACT = 0x1p53;

    /**
     * The result for one place.
     *
     * @param payload JSON
     * @param rows the times of the replayed rows, the last of which is that of the result; null for live values
     * @param replay the {@link ReplayId} of replayed values
     */
    record Result(String payload, @Nullable ReplayedTimes rows, String replay) {}

    private final Aggregate aggregate;
    private final @Nullable ContributingReplay progress;
    private final int digest;
    private final List<DoubleSummaryStatistics> values = new ArrayList<>();
    private final List<DoubleSummaryStatistics> weights = new ArrayList<>();
    private int members;
    private int reporting;
    private boolean isMixed;

    /** @param progress null for the live result */
    Tally(Aggregate aggregate, @Nullable ContributingReplay progress) {
        this.progress = progress;
        this.aggregate = aggregate;
        this.digest = aggregate.rule().digest();
        for (int field = 0; field < aggregate.rule().fields().size(); field++) {
            values.add(new DoubleSummaryStatistics());
            weights.add(new DoubleSummaryStatistics());
        }
    }

    void add(Contribution member) {
        // Version 4.0.0 has written replayed values under the keys of live ones.
        if (member.getReplayed() != (progress != null)) {
            return;
        }
        if (member.getDigest() != digest) {
            isMixed = true;
            return;
        }
        // An earlier replay has left the values of its end, which a replay of the same period has not reached yet.
        if (progress != null && member.getTime() > progress.time()) {
            return;
        }
        members++;
        if (!member.getReporting()) {
            return;
        }
        reporting++;
        for (int field = 0; field < values.size(); field++) {
            double value = member.getValues().get(2 * field);
            double weight = member.getValues().get(2 * field + 1);
            if (!Double.isNaN(value)) {
                values.get(field).accept(value * weight);
                weights.get(field).accept(weight);
            }
        }
    }

    /** Returns whether a contribution was left out, because it was computed for another version of the rule. */
    boolean isMixed() {
        return isMixed;
    }

    boolean hasReports() {
        return reporting > 0;
    }

    Result resultOf(String place) {
        ObjectNode payload = JsonNodeFactory.instance.objectNode();
        for (int index = 0; index < values.size(); index++) {
            AggregateRule.Field field = aggregate.rule().fields().get(index);
            double value = combine(field.operation(), values.get(index), weights.get(index));
            if (value % 1 == 0 && Math.abs(value) < FIRST_INEXACT) {
                payload.put(field.name(), (long) value);
            } else if (Double.isFinite(value)) {
                payload.put(field.name(), value);
            }
        }
        PlaceMembers membership = aggregate.membership();
        payload.put(
                "members",
                membership == null ? members : membership.membersOf(place).size());
        payload.put("reporting", reporting);
        return progress == null
                ? new Result(payload.toString(), null, ReplayId.NONE)
                : new Result(payload.toString(), progress.rows(), progress.replay());
    }

    /** Returns NaN if no member has a value, and an infinite number after an overflow. */
    private static double combine(
            AggregateRule.Operation operation, DoubleSummaryStatistics values, DoubleSummaryStatistics weights) {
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
