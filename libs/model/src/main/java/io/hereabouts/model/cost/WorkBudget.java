package io.hereabouts.model.cost;

/**
 * A limit on the work of a geometric operation. The operation calls {@link #spend} before each piece of work, and that
 * call throws an exception when the limit is exceeded.
 *
 * <p>Work is counted in steps of roughly 10 ns. It is not measured with a clock, so the load of the machine does not
 * change the outcome. A budget is used by one thread.
 */
@FunctionalInterface
public interface WorkBudget {

    WorkBudget UNLIMITED = steps -> {};

    /**
     * Charges work to this budget. Call this method before doing the work.
     *
     * @param steps the amount of work in steps of roughly 10 ns; not negative
     * @throws TooComplexException if the work would exceed the budget
     */
    void spend(long steps);

    /**
     * Returns a budget that allows at most {@code maxSteps}, and also charges all work to this budget.
     *
     * @param refusal the message of the {@link TooComplexException} that is thrown when {@code maxSteps} is exceeded
     */
    default WorkBudget limitedTo(long maxSteps, String refusal) {
        long[] left = {maxSteps};
        return steps -> {
            left[0] -= steps;
            if (left[0] < 0) {
                throw new TooComplexException(refusal);
            }
            spend(steps);
        };
    }

    /** Returns a new budget for testing one location against a client's geofences and moving stages. */
    static WorkBudget forOneLocation() {
        return UNLIMITED.limitedTo(
                30_000_000, "testing the location takes too much work, expected fewer or simpler geometries");
    }
}
