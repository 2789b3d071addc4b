package io.hereabouts.console.state;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.schemas.state.ValuesInput;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;

/**
 * The conditions of a query of the latest state. An entity must meet all of them, and a null condition accepts every
 * entity. Not thread-safe.
 *
 * @param inside a geofence of a geofence collection; the tracker must have seen the entity enter it, and not exit
 * @param notBefore the minimum of the entity's {@link StateRow#eventTime}, and of the fields that the filter sees, in
 *     epoch milliseconds
 * @param filter a content filter that must be true for the newest values in the entity's last payloads
 */
record StateConditions(
        EntitySelection entities,
        @Nullable EntityId inside,
        long notBefore,
        StatusFilter status,
        @Nullable Filter filter) {

    static final StateConditions ALL =
            new StateConditions(EntitySelection.ALL, null, Long.MIN_VALUE, StatusFilter.ANY, null);

    /**
     * The work steps charged for testing one entity. The number need not be exact, because a query's budget is only a
     * deadline, which is checked at each charge.
     */
    private static final int STEPS_PER_TEST = 10;

    /**
     * A content filter that is evaluated on an entity's last payloads. The state does not store user properties, so the
     * CEL variable {@code properties} contains the entity's properties from the world model instead.
     */
    static final class Filter {

        private final ContentFilter expression;
        private final boolean seesProperties;
        private boolean hasSucceeded;
        private @Nullable Failure firstFailure;

        private record Failure(String entity, ContentFilter.Input input) {}

        /**
         * Creates the filter for one query.
         *
         * @param seesProperties false if the caller may not read the world model; {@code properties} is then empty
         */
        Filter(ContentFilter expression, boolean seesProperties) {
            this.expression = expression;
            this.seesProperties = seesProperties;
        }

        /** Tests the values that were measured at or after a time, in epoch milliseconds. */
        boolean passes(StateRow entity, long notBefore) {
            PhysicalEntity physical = entity.physical();
            Map<String, String> properties = physical == null || !seesProperties
                    ? Map.of()
                    : physical.properties().values();
            Values values = new Values(entity.payloads().read().orElse(List.of()));
            ValuesInput input =
                    new ValuesInput(values.onlyFresh(each -> each.time() >= notBefore), entity.id(), properties);
            ContentFilter.Verdict verdict = input.test(expression);
            if (verdict != ContentFilter.Verdict.FAILED) {
                hasSucceeded = true;
            } else if (firstFailure == null) {
                firstFailure = new Failure(entity.id(), input.newest());
            }
            return verdict == ContentFilter.Verdict.TRUE;
        }

        /** Returns a warning if every evaluation so far has failed, which usually means that a field is misspelled. */
        Optional<String> warning() {
            if (hasSucceeded || firstFailure == null) {
                return Optional.empty();
            }
            String operands = firstFailure.input().describeOperands(expression);
            return Optional.of("the filter cannot be evaluated for any entity"
                    + (operands.isEmpty() ? "" : "; for " + firstFailure.entity() + ", " + operands));
        }
    }

    /**
     * Returns whether an entity inside this box, in degrees, could match the spatial conditions. False is certain, but
     * true may be a false positive.
     */
    boolean mayMatchInside(Envelope box) {
        return entities.areas().stream().allMatch(area -> area.mayMatchInside(box));
    }

    /**
     * Returns whether the entity meets all conditions.
     *
     * @throws TooComplexException if the budget is exceeded
     */
    boolean contains(StateRow entity, WorkBudget budget) {
        budget.spend(STEPS_PER_TEST);
        return entity.eventTime() >= notBefore
                && status.accepts(entity)
                && entities.accepts(entity.id(), entity.physical())
                && (inside == null
                        || entity.geofences().stream()
                                .anyMatch(each -> each.geofence().equals(inside.value())))
                && entities.areas().stream().allMatch(area -> area.contains(entity, budget))
                && (filter == null || filter.passes(entity, notBefore));
    }
}
