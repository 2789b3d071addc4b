package io.hereabouts.perf.chaos;

import io.hereabouts.testkit.guarantee.Delivered;
import io.hereabouts.testkit.guarantee.Guarantee;
import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Published;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;

/**
 * Copies of QoS 0 that have not come. Edges count publications that they could not bring to Kafka, each of which takes all of
 * its copies with it, and copies that go no further; so what is missing is told apart here. Thread-safe.
 */
final class MissingQos0 implements Guarantee {

    /** A publication with copies of QoS 0 that have not come. */
    private static final class Open {
        private final long since = System.nanoTime();
        private final boolean publishedAtQos0;
        private final Set<String> clients = new HashSet<>();
        private boolean anyReceived;
        private boolean acknowledged;

        Open(boolean publishedAtQos0) {
            this.publishedAtQos0 = publishedAtQos0;
        }
    }

    private final Map<String, Open> open = new HashMap<>();

    @Override
    public String description() {
        return "QoS 0 comes, too";
    }

    @Override
    public synchronized void publishing(Published publication, List<Expected> copies) {
        Open it = new Open(publication.qos() == 0);
        copies.stream().filter(c -> c.qos() == 0).forEach(c -> it.clients.add(c.client()));
        if (!it.clients.isEmpty()) {
            open.put(publication.id(), it);
        }
    }

    @Override
    public synchronized void acknowledged(String publication) {
        Open it = open.get(publication);
        if (it != null) {
            it.acknowledged = true;
        }
    }

    @Override
    public synchronized void delivered(Delivered delivery) {
        Open it = open.get(delivery.publication());
        if (it != null && it.clients.remove(delivery.client())) {
            it.anyReceived = true;
            if (it.clients.isEmpty()) {
                open.remove(delivery.publication());
            }
        }
    }

    /** Of each publication of QoS 0 of which nobody got anything: how many copies that are. */
    synchronized List<Long> undeliveredPublications() {
        return open.values().stream()
                .filter(it -> it.publishedAtQos0 && it.acknowledged && !it.anyReceived)
                .map(it -> (long) it.clients.size())
                .toList();
    }

    /** Copies whose publishers cannot know whether anybody took them. */
    synchronized long inDoubt() {
        return open.values().stream()
                .filter(it -> !it.acknowledged)
                .mapToLong(it -> it.clients.size())
                .sum();
    }

    /** Acknowledged copies that match, by client and time of publishing as {@link System#nanoTime}. */
    synchronized long count(BiPredicate<String, Long> copies) {
        return open.values().stream()
                .filter(it -> it.acknowledged)
                .flatMap(it -> it.clients.stream().filter(client -> copies.test(client, it.since)))
                .count();
    }

    @Override
    public synchronized List<String> violations() {
        return List.of();
    }
}
