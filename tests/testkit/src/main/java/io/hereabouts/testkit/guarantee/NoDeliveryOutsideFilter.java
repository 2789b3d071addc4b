package io.hereabouts.testkit.guarantee;

import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The guarantee that a client receives only messages that are meant for it. Each message must have been published, must
 * not have been refused, and must match one of the client's subscriptions. It must also name exactly the matching
 * neighborhoods, and must not have a higher QoS than expected.
 */
public final class NoDeliveryOutsideFilter implements Guarantee {

    private final Set<String> published = new HashSet<>();
    private final Set<String> refused = new HashSet<>();
    private final Map<DeliveryKey, Expected> expected = new HashMap<>();
    private final List<Delivered> deliveries = new ArrayList<>();

    @Override
    public String description() {
        return "no delivery outside topic filter and neighborhood";
    }

    @Override
    public synchronized void publishing(Published publication, List<Expected> copies) {
        published.add(publication.id());
        copies.forEach(e -> expected.put(new DeliveryKey(e.publication(), e.client()), e));
    }

    @Override
    public synchronized void refused(String publication) {
        refused.add(publication);
    }

    @Override
    public synchronized void delivered(Delivered delivery) {
        deliveries.add(delivery);
    }

    @Override
    public synchronized List<String> violations() {
        List<String> violations = new ArrayList<>();
        for (Delivered d : deliveries) {
            DeliveryKey key = new DeliveryKey(d.publication(), d.client());
            Expected e = expected.get(key);
            if (!published.contains(d.publication())) {
                violations.add(key + " came, and nobody published it");
            } else if (refused.contains(d.publication())) {
                violations.add(key + " came, although its PUBLISH was refused");
            } else if (e == null) {
                violations.add(key + " came with neighborhoods " + d.neighborhoodIds()
                        + ", and no subscription of the client matches");
            } else if (!e.neighborhoodIds().equals(d.neighborhoodIds())) {
                violations.add(
                        key + " came with neighborhoods " + d.neighborhoodIds() + ", expected " + e.neighborhoodIds());
            } else if (d.qos() > e.qos()) {
                violations.add(key + " came with QoS " + d.qos() + ", expected " + e.qos());
            }
        }
        return violations;
    }
}
