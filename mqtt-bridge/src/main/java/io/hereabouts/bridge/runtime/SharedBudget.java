package io.hereabouts.bridge.runtime;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A limited resource that all clients of an edge share, such as bytes of memory or connections. A user may take four
 * fifths of what the other users leave. So a fleet with a single user can use most of the budget, and yet no user can
 * exhaust it: of 100 MiB, the first user gets up to 80 MiB, and then a second one up to 16 MiB. Nothing is ever taken
 * back. This is the rule of Choudhury and Hahne, Dynamic queue length thresholds for shared-memory packet switches
 * (1998), with a factor of 4.
 *
 * <p>The user is null without a security file; then only the total is limited. Each operation takes constant time.
 * Thread-safe.
 */
public final class SharedBudget {

    private final long limit;
    private final Map<String, Long> byUser = new HashMap<>();
    private long used;

    /** The total that users hold beyond the largest possible share. This excess does not reduce other users' shares. */
    private long excess;

    /** @param limit at least 0, in the unit of all amounts */
    public SharedBudget(long limit) {
        this.limit = limit;
    }

    /** How much more the user may take now; negative if the user holds more than its present share. */
    public synchronized long available(@Nullable String user) {
        if (user == null) {
            return limit - used;
        }
        long own = byUser.getOrDefault(user, 0L);
        long ofOthers = used - excess - (own - excessOf(own));
        return shareOf(limit - ofOthers) - own;
    }

    /** Charges the amount to the user if it is {@link #available}; returns whether it was. */
    public synchronized boolean tryAdd(@Nullable String user, long amount) {
        boolean fits = amount <= available(user);
        if (fits) {
            add(user, amount);
        }
        return fits;
    }

    /** Charges the amount even beyond the limit, as stored state requires. A negative amount gives it back. */
    public synchronized void add(@Nullable String user, long amount) {
        used += amount;
        if (user != null && amount != 0) {
            long own = byUser.merge(user, amount, Long::sum);
            excess += excessOf(own) - excessOf(own - amount);
            if (own == 0) {
                byUser.remove(user);
            }
        }
    }

    /** The total of all users. */
    public synchronized long used() {
        return used;
    }

    private long excessOf(long own) {
        return Math.max(0, own - shareOf(limit));
    }

    private static long shareOf(long amount) {
        return amount - amount / 5;
    }
}
