package io.hereabouts.model.cost;

/**
 * The work that a geometric operation may still do. Work is counted in steps of roughly 10 ns, and not measured, so the
 * load of the machine does not change the outcome. A budget is used by one thread.
 */
@FunctionalInterface
public interface WorkBudget {

    WorkBudget UNLIMITED = steps -> {};

    /**
     * Charges work before it is done.
     *
     * @param steps not negative
     * @throws TooComplexException if the work must not be done
     */
    void spend(long steps);

    /**
     * Returns a share of this budget: work is charged to both, and the share ends after {@code maxSteps}.
     *
     * @param refusal the message of the exception when the share is exceeded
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
