package io.hereabouts.testkit.guarantee;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The guarantee that no client receives a publication twice. A test that kills processes can allow a limited number of
 * duplicates.
 */
public final class NoDuplicateDelivery implements Guarantee {

    private final long allowed;
    private final Map<DeliveryKey, Integer> times = new HashMap<>();

    private NoDuplicateDelivery(long allowed) {
        this.allowed = allowed;
    }

    /** Returns a guarantee that allows no duplicate. */
    public static NoDuplicateDelivery strict() {
        return new NoDuplicateDelivery(0);
    }

    /** Returns a guarantee that allows this number of duplicates, summed over all clients. */
    public static NoDuplicateDelivery allowing(long duplicates) {
        return new NoDuplicateDelivery(duplicates);
    }

    @Override
    public String description() {
        return allowed == 0 ? "no duplicates" : "at most " + allowed + " duplicates";
    }

    @Override
    public synchronized void delivered(Delivered delivery) {
        times.merge(new DeliveryKey(delivery.publication(), delivery.client()), 1, Integer::sum);
    }

    public synchronized long count() {
        return times.values().stream().mapToLong(n -> n - 1).sum();
    }

    @Override
    public synchronized List<String> violations() {
        if (count() <= allowed) {
            return List.of();
        }
        return times.entrySet().stream()
                .filter(e -> e.getValue() > 1)
                .sorted(Comparator.comparing(e -> e.getKey().toString()))
                .map(e -> e.getKey() + " came " + e.getValue() + " times")
                .toList();
    }
}
