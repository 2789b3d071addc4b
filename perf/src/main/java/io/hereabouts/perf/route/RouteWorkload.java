package io.hereabouts.perf.route;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * The generated input of a router. Each entity is in exactly one neighborhood, and each edge has an interest in every
 * neighborhood, so each publication goes to all edges.
 *
 * @param records the publications per round, which {@link #publicationsPerRound} reduces if there are many edges
 * @param partitions the number of partitions of {@code publications} and {@code filters}
 * @param payload the size of each payload, in bytes
 * @param entities the number of entities that publish, each to its own topic name
 * @param neighborhoods the number of neighborhoods over which the entities are distributed
 */
record RouteWorkload(long seed, int records, int partitions, int payload, int entities, int neighborhoods, int edges) {

    private static final TopicFilter TOPIC_FILTER = TopicFilter.parse("perf/#");

    /** Returns {@code records}, reduced so that a round has at most twice that many deliveries. */
    int publicationsPerRound() {
        return Math.min(records, 2 * records / edges);
    }

    List<EdgeId> edgeIds() {
        return IntStream.range(0, edges).mapToObj(i -> EdgeId.of("edge-" + i)).toList();
    }

    /** Writes the neighborhoods and the edges' interests, and waits until Kafka has acknowledged them. */
    void writeFilters(InputWriter out) {
        for (int n = 0; n < neighborhoods; n++) {
            List<EntityId> members = IntStream.iterate(n, e -> e < entities, e -> e + neighborhoods)
                    .mapToObj(RouteWorkload::entity)
                    .toList();
            out.neighborhood(NeighborhoodId.ofCanonical("perf " + n), members, TOPIC_FILTER, edgeIds());
        }
        out.flush();
    }

    /** Writes the publications of a round, about random entities, and waits until Kafka has acknowledged them. */
    void writePublications(InputWriter out) {
        List<ProducerRecord<byte[], byte[]>> publications = publications(out);
        new Random(seed).ints(publicationsPerRound(), 0, entities).forEach(e -> out.send(publications.get(e)));
        out.flush();
    }

    /** Creates one publication for each entity, without sending it. */
    List<ProducerRecord<byte[], byte[]>> publications(InputWriter out) {
        Random random = new Random(seed);
        return IntStream.range(0, entities)
                .mapToObj(RouteWorkload::entity)
                .map(entity -> out.publication(entity, entity + "/state", payload, random))
                .toList();
    }

    private static EntityId entity(int number) {
        return EntityId.of("perf/entity/" + number);
    }
}
