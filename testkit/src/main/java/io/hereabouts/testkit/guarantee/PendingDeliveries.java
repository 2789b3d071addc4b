package io.hereabouts.testkit.guarantee;

import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;

/**
 * Expected copies that have not arrived, oldest first; duplicates change nothing. Publications are named by numbers that grow,
 * clients are those of {@link CityClients}. Thread-safe.
 */
public final class PendingDeliveries implements Guarantee {

    private final int lowestQos;

    /** Since when, as {@link System#nanoTime}, by publication and client. */
    private final ConcurrentSkipListMap<Long, Long> copies = new ConcurrentSkipListMap<>();

    private PendingDeliveries(int lowestQos) {
        this.lowestQos = lowestQos;
    }

    /** Copies of every QoS. */
    public static PendingDeliveries ofQos0() {
        return new PendingDeliveries(0);
    }

    /** Copies of QoS 1 and 2: those of QoS 0 need not arrive. */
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

    /** Its publisher got a failure reason code, so nobody gets it. */
    @Override
    public void refused(String publication) {
        inDoubt(publication);
    }

    /** Its publisher got no acknowledgement, so nobody waits for it. */
    public void inDoubt(String publication) {
        copies.subMap(key(publication, 0), key(publication, CityClients.MAX_COUNT))
                .clear();
    }

    @Override
    public List<String> violations() {
        return copies.isEmpty() ? List.of() : List.of(copies.size() + " copies did not arrive");
    }

    /** Number of the oldest publication with a pending copy; {@code Integer.MAX_VALUE} if there is none. */
    public int oldest() {
        Map.Entry<Long, Long> oldest = copies.firstEntry();
        return oldest == null ? Integer.MAX_VALUE : (int) (oldest.getKey() / CityClients.MAX_COUNT);
    }

    /** Whether a copy is pending that was published before this {@link System#nanoTime}. */
    public boolean hasAnyOlderThan(long nanos) {
        Map.Entry<Long, Long> oldest = copies.firstEntry();
        return oldest != null && oldest.getValue() - nanos < 0;
    }

    private static long key(String publication, int client) {
        return Long.parseLong(publication) * CityClients.MAX_COUNT + client;
    }
}
