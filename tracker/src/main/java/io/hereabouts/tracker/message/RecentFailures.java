package io.hereabouts.tracker.message;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Notices that an expression of a rule fails for every input, as it does with a misspelled field name. Thread-safe.
 */
public final class RecentFailures {

    /**
     * The consecutive failures that are no problem once an expression has succeeded. Failures are normal if the topic
     * filter also matches messages of another kind.
     */
    public static final int TOLERATED = 1_000;

    private final String key;
    private final long tolerated;

    /** The number of further failures that are tolerated; negative while the failures are a problem. */
    private final AtomicLong tolerance = new AtomicLong();

    private volatile String cause = "";

    /** @param key the key of the expression in its rule, such as {@code raise} */
    public RecentFailures(String key) {
        this(key, TOLERATED);
    }

    /** Creates an instance that tolerates another number of failures than {@link #TOLERATED}. */
    public RecentFailures(String key, long tolerated) {
        this.key = key;
        this.tolerated = tolerated;
    }

    /**
     * Counts one evaluation.
     *
     * @param description is asked only when the failures become a problem. It must reveal no value of a payload.
     */
    public void count(boolean hasFailed, Supplier<String> description) {
        if (hasFailed) {
            if (tolerance.getAndDecrement() == 0) {
                cause = description.get();
            }
        } else if (tolerance.get() != tolerated) {
            tolerance.set(tolerated);
        }
    }

    /**
     * Returns a message for the operator if all evaluations so far have failed, or more than {@link #TOLERATED} in a
     * row.
     *
     * @param input what the expression is evaluated on, such as {@code message}
     */
    public Optional<String> problem(String input) {
        long left = tolerance.get();
        return left >= 0
                ? Optional.empty()
                : Optional.of("cannot evaluate '" + key + "' for "
                        + (left == -1 ? "its last " + input : "its recent " + input + "s")
                        + (cause.isEmpty() ? "" : ": " + cause));
    }
}
