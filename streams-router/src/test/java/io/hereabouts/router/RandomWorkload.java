package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;

/**
 * Adds, changes and removes random neighborhoods, publishes about their entities, and records the expected deliveries.
 *
 * <p>A delivery must name each neighborhood of the entity that was reported as applied before the publication was sent.
 * It must not name a neighborhood that did not contain the entity, or that was removed before the running routers
 * started. Not thread-safe.
 */
final class RandomWorkload implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final String FILTER = "t/+";

    private static final class Place {
        private final NeighborhoodId id;
        private Set<String> entities;

        Place(NeighborhoodId id, Set<String> entities) {
            this.id = id;
            this.entities = entities;
        }
    }

    /**
     * The neighborhood handles that a delivery must name, and those that it may name. If a neighborhood changes while
     * the publication may still be waiting, its handle is no longer required but stays allowed.
     */
    private record Expected(String entity, Set<Long> must, Set<Long> may) {}

    private final TopicCatalogue topics;
    private final Random random;
    private final GroupProgress progress;
    private final FilterWriter resolver;
    private final TestPublisher publisher;
    private final TestEdge edge;
    private final List<Place> places = new ArrayList<>();
    private final Map<String, Set<Long>> lingering = new HashMap<>();
    private final Map<String, Expected> expected = new LinkedHashMap<>();
    private Map<Integer, Long> newest = Map.of();
    private int killsBeforeCommit;
    private int killsAfterCommit;
    private int made;
    private int published;
    private int replaced;
    private int removed;

    RandomWorkload(KafkaConnection kafka, TopicCatalogue topics, long seed) throws Exception {
        this.topics = topics;
        this.random = new Random(seed);
        try (TopicAdmin fixed = new TopicAdmin(kafka, topics)) {
            fixed.create(topics.fixed());
        }
        this.progress = new GroupProgress(kafka, topics);
        this.resolver = new FilterWriter(kafka, topics);
        this.publisher = new TestPublisher(kafka, topics);
        this.edge = TestEdge.open("e1", kafka, topics);
    }

    /** Adds a neighborhood, and waits until it is active. */
    void addNeighborhood() throws Exception {
        Place place = new Place(NeighborhoodId.ofCanonical(topics.prefix() + made++), someEntities());
        activate(place);
        places.add(place);
    }

    /** Replaces the entities of a random neighborhood, and waits until the change is active. */
    void replaceNeighborhood() throws Exception {
        if (places.isEmpty()) {
            return;
        }
        Place place = places.get(random.nextInt(places.size()));
        place.entities.forEach(entity -> linger(entity, place));
        place.entities = someEntities();
        activate(place);
        replaced++;
    }

    /** Removes a random neighborhood other than the newest, if there are more than three. */
    void removeNeighborhood() {
        if (places.size() > 3) {
            Place place = places.remove(random.nextInt(places.size() - 1));
            place.entities.forEach(entity -> linger(entity, place));
            resolver.removeInterest(place.id, FILTER, "e1");
            if (random.nextBoolean()) {
                resolver.neighborhood(place.id, Set.of());
            }
            resolver.flush();
            removed++;
        }
    }

    private void activate(Place place) throws Exception {
        waiting().filter(e -> place.entities.contains(e.entity)).forEach(e -> e.may.add(place.id.handle()));
        resolver.neighborhood(place.id, place.entities);
        newest = resolver.interest(place.id, FILTER, "e1");
        edge.awaitApplied(newest, TIMEOUT);
    }

    private void linger(String entity, Place place) {
        waiting().filter(e -> e.entity.equals(entity)).forEach(e -> e.must.remove(place.id.handle()));
        lingering.computeIfAbsent(entity, e -> new HashSet<>()).add(place.id.handle());
    }

    /** Returns the expectations for the publications that the edge has not received yet. */
    private Stream<Expected> waiting() {
        return expected.entrySet().stream()
                .filter(e -> !edge.log().received().containsKey(e.getKey()))
                .map(Map.Entry::getValue);
    }

    private Set<String> someEntities() {
        Set<String> some = new TreeSet<>();
        while (some.size() < 6) {
            some.add("entity-" + random.nextInt(60));
        }
        return some;
    }

    /**
     * Publishes about the entities of the newest neighborhood and some random others, and waits for Kafka's
     * acknowledgement.
     */
    void publishSome() {
        if (!places.isEmpty()) {
            places.getLast().entities.forEach(this::publish);
            for (int i = 0; i < 6; i++) {
                Place place = places.get(random.nextInt(places.size()));
                publish(new ArrayList<>(place.entities).get(random.nextInt(place.entities.size())));
            }
        }
        publisher.flush();
    }

    private void publish(String entity) {
        Set<Long> must = new TreeSet<>();
        for (Place place : places) {
            if (place.entities.contains(entity)) {
                must.add(place.id.handle());
            }
        }
        Set<Long> may = new HashSet<>(must);
        may.addAll(lingering.getOrDefault(entity, Set.of()));
        String payload = "p" + published++;
        expected.put(payload, new Expected(entity, must, may));
        var _ = publisher.publish(entity, "t/" + random.nextInt(20), payload);
    }

    /**
     * Records that the only router was killed. From now on, no delivery may name a neighborhood that was removed
     * before.
     */
    void routerWasKilled() throws Exception {
        lingering.clear();
        Map<TopicPartition, OffsetAndMetadata> committed = progress.committed();
        boolean allCommitted = newest.entrySet().stream().allMatch(interest -> {
            OffsetAndMetadata at = committed.get(new TopicPartition(topics.filters(), interest.getKey()));
            return at != null && at.offset() > interest.getValue();
        });
        if (allCommitted) {
            killsAfterCommit++;
        } else {
            killsBeforeCommit++;
        }
    }

    /** Polls the edge's deliveries for a random time of up to {@code maxMillis}. */
    void pause(int maxMillis) {
        edge.poll(Duration.ofMillis(random.nextInt(maxMillis)));
    }

    TestEdge edge() {
        return edge;
    }

    FilterWriter resolver() {
        return resolver;
    }

    /** Waits until all publications have been routed and the edge has read their deliveries. */
    void awaitRouted() {
        Awaitility.await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(50)).until(progress::hasRoutedAll);
        edge.catchUp();
    }

    /** Returns a description of each publication whose delivery is missing or lacks a required neighborhood. */
    List<String> missed() {
        List<String> missed = new ArrayList<>();
        expected.forEach((payload, e) -> {
            EdgeDeliveries.Received received = edge.log().received().get(payload);
            Set<Long> handles = received == null ? Set.of() : received.handles();
            if (!handles.containsAll(e.must)) {
                missed.add(payload + " " + e + " received " + received);
            }
        });
        return missed;
    }

    void assertNothingOutsideFilters() {
        edge.log().received().forEach((payload, received) -> {
            Expected e = Objects.requireNonNull(expected.get(payload), payload);
            assertThat(e.may).as("%s %s", payload, e).containsAll(received.handles());
        });
    }

    String stats() {
        EdgeDeliveries log = edge.log();
        return String.format(
                "killed before its offset was committed %d, after %d; publications %d, neighborhoods %d (+%d replaced, %d removed), missed %d, duplicates dropped %d,"
                        + " stale deliveries dropped %d, stale applied dropped %d",
                killsBeforeCommit,
                killsAfterCommit,
                published,
                made,
                replaced,
                removed,
                missed().size(),
                log.duplicates(),
                log.staleDeliveries(),
                log.staleApplied());
    }

    @Override
    public void close() {
        edge.close();
        publisher.close();
        resolver.close();
        progress.close();
    }
}
