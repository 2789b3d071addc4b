package io.hereabouts.testkit.guarantee;

import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The guarantee that every expected copy of an acknowledged publication is delivered at least once, or reported as
 * dropped. MQTT allows individual copies with QoS 0 to be lost, so most tests use {@link #ofQos1}, and check the totals
 * for QoS 0 with {@link DeliveryAccounting}.
 */
public final class NoLostDelivery implements Guarantee {

    private final int lowestQos;
    private final Map<String, List<Expected>> expected = new HashMap<>();
    private final Set<String> acknowledged = new HashSet<>();
    private final Set<DeliveryKey> accounted = new HashSet<>();

    private NoLostDelivery(int lowestQos) {
        this.lowestQos = lowestQos;
    }

    /** Returns a guarantee that checks the copies with QoS 1 and 2. */
    public static NoLostDelivery ofQos1() {
        return new NoLostDelivery(1);
    }

    /**
     * Returns a guarantee that checks the copies of every QoS, for tests in which nothing should cause a drop at QoS 0.
     */
    public static NoLostDelivery ofQos0() {
        return new NoLostDelivery(0);
    }

    @Override
    public String description() {
        return "no acknowledged publication is lost";
    }

    @Override
    public synchronized void publishing(Published publication, List<Expected> copies) {
        expected.put(publication.id(), List.copyOf(copies));
    }

    @Override
    public synchronized void acknowledged(String publication) {
        acknowledged.add(publication);
    }

    @Override
    public synchronized void delivered(Delivered delivery) {
        accounted.add(new DeliveryKey(delivery.publication(), delivery.client()));
    }

    @Override
    public synchronized void dropped(String publication, String client, String reason) {
        accounted.add(new DeliveryKey(publication, client));
    }

    @Override
    public synchronized List<String> violations() {
        return acknowledged.stream()
                .sorted()
                .flatMap(id -> expected.getOrDefault(id, List.of()).stream())
                .filter(e -> e.qos() >= lowestQos)
                .filter(e -> !accounted.contains(new DeliveryKey(e.publication(), e.client())))
                .map(e -> new DeliveryKey(e.publication(), e.client()) + ", QoS " + e.qos() + ", neighborhoods "
                        + e.neighborhoodIds() + ", was neither delivered nor reported as dropped")
                .toList();
    }
}
