package io.hereabouts.testkit.guarantee;

import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Tracks the expected copies that have not arrived yet, so that a test can wait for them or detect late deliveries.
 * Duplicates are ignored. Publication ids must be increasing integers, and client ids must be those of
 * {@link CityClients}. Thread-safe.
 */
public final class PendingDeliveries implements Guarantee {

    private final int lowestQos;

    /**
     * The {@link System#nanoTime} at which each pending copy was published. The key combines the numbers of the
     * publication and the client, so the oldest copy comes first.
     */
    private final ConcurrentSkipListMap<Long, Long> copies = new ConcurrentSkipListMap<>();

    private PendingDeliveries(int lowestQos) {
        this.lowestQos = lowestQos;
    }

    /** Returns an instance that tracks the copies of every QoS. */
    public static PendingDeliveries ofQos0() {
        return new PendingDeliveries(0);
    }

    /** Returns an instance that tracks only the copies with QoS 1 and 2, because copies with QoS 0 need not arrive. */
    public static PendingDeliveries ofQos1() {
        return new PendingDeliveries(1);
    }

    @Override
    public String description() {
        return "every expected copy arrives";
    }

    @Override
    public void publishing(Published publication, List<Expected> expected) {
        long now = System.nanoTime();
        for (Expected copy : expected) {
            if (copy.qos() >= lowestQos) {
                copies.put(key(publication.id(), CityClients.number(copy.client())), now);
            }
        }
    }

    @Override
    public void delivered(Delivered delivery) {
        copies.remove(key(delivery.publication(), CityClients.number(delivery.client())));
    }

    /** Stops waiting for the copies of a refused publication, because they will not be delivered. */
    @Override
    public void refused(String publication) {
        inDoubt(publication);
    }

    /** Stops waiting for the copies of a publication that was not acknowledged, because they need not arrive. */
    public void inDoubt(String publication) {
        copies.subMap(key(publication, 0), key(publication, CityClients.MAX_COUNT))
                .clear();
    }

    /** Stops waiting for a client's copies of the publications up to this number. */
    public void lostUpTo(int publication, String client) {
        copies.headMap(key(String.valueOf(publication), CityClients.MAX_COUNT))
                .keySet()
                .removeIf(key -> key % CityClients.MAX_COUNT == CityClients.number(client));
    }

    @Override
    public List<String> violations() {
        return copies.isEmpty() ? List.of() : List.of(copies.size() + " copies did not arrive");
    }

    /**
     * Returns the number of the oldest publication that has a pending copy, or {@code Integer.MAX_VALUE} if no copy is
     * pending.
     */
    public int oldest() {
        Map.Entry<Long, Long> oldest = copies.firstEntry();
        return oldest == null ? Integer.MAX_VALUE : (int) (oldest.getKey() / CityClients.MAX_COUNT);
    }

    /** Returns whether a pending copy was published before the given {@link System#nanoTime}. */
    public boolean hasAnyOlderThan(long nanos) {
        Map.Entry<Long, Long> oldest = copies.firstEntry();
        return oldest != null && oldest.getValue() - nanos < 0;
    }

    private static long key(String publication, int client) {
        return Long.parseLong(publication) * CityClients.MAX_COUNT + client;
    }
}
