package io.hereabouts.perf.route;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;

/** The records of a {@link RouteFixture}. For one thread. */
record RouteInputs(RouteWorkload workload, RouteCase shape, InputWriter out) {

    /** Writes filters and publications. */
    void write() {
        for (int n = 0; n < workload.neighborhoods(); n++) {
            out.neighborhood(neighborhood(n), entitiesOf(n), TopicFilter.parse(shape.topicFilter()), shape.edgeIds());
        }
        Random random = new Random(workload.seed());
        List<ProducerRecord<byte[], byte[]>> publications = IntStream.range(0, workload.entities())
                .mapToObj(RouteInputs::entity)
                .map(entity -> out.publication(entity, entity + "/state", workload.payload(), random))
                .toList();
        for (int i = shape.records(workload.records()); i > 0; i--) {
            out.send(publications.get(random.nextInt(publications.size())));
        }
        out.flush();
    }

    /** The entities of the n-th neighborhood: each entity is in as many successive ones as the shape says. */
    private List<EntityId> entitiesOf(int n) {
        int all = workload.neighborhoods();
        return IntStream.range(0, shape.neighborhoodsOfEntity())
                .flatMap(j -> IntStream.iterate(Math.floorMod(n - j, all), e -> e < workload.entities(), e -> e + all))
                .mapToObj(RouteInputs::entity)
                .toList();
    }

    static EntityId entity(int number) {
        return EntityId.of("perf/entity/" + number);
    }

    static NeighborhoodId neighborhood(int number) {
        return NeighborhoodId.ofCanonical("perf " + number);
    }
}
