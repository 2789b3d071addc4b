package io.hereabouts.testkit.guarantee;

import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The guarantee that every client receives the publications with the same entity, publisher and QoS in the order in
 * which they were published. Publications without an entity must be in order for each publisher and QoS, across all
 * topic names. Duplicates are ignored, because {@link NoDuplicateDelivery} counts them.
 */
public final class PerEntityOrder implements Guarantee {

    private final Map<String, Position> positions = new HashMap<>();
    private final Set<DeliveryKey> seen = new HashSet<>();
    private final Map<Stream, Position> last = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private long next;

    @Override
    public String description() {
        return "per entity, publisher and QoS in publishing order";
    }

    @Override
    public synchronized void publishing(Published publication, List<Expected> expected) {
        positions.put(publication.id(), new Position(next++, publication));
    }

    @Override
    public synchronized void delivered(Delivered delivery) {
        Position position = positions.get(delivery.publication());
        if (position == null || !seen.add(new DeliveryKey(delivery.publication(), delivery.client()))) {
            return;
        }
        Published p = position.publication();
        Stream stream = new Stream(delivery.client(), p.publisher(), p.qos(), p.entity());
        Position before = last.get(stream);
        if (before != null && before.number() > position.number()) {
            violations.add("client " + delivery.client() + " got publication " + p.id() + " after "
                    + before.publication().id() + ", which " + p.publisher() + " published later"
                    + (p.entity() == null ? ", topic " + p.topic() : ", entity " + p.entity()) + ", QoS " + p.qos());
        } else {
            last.put(stream, position);
        }
    }

    @Override
    public synchronized List<String> violations() {
        return List.copyOf(violations);
    }

    private record Position(long number, Published publication) {}

    private record Stream(
            String client,
            String publisher,
            int qos,
            @Nullable String entity) {}
}
