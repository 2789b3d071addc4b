package io.hereabouts.perf.route;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;

/**
 * Writes what a router finds: filters as a resolver writes them, publications as an edge does. For one thread.
 */
final class RouteInputs {

    private final RouteParameters parameters;
    private final RouteCase shape;
    private final TopicCatalogue topics;
    private final List<String> entities = new ArrayList<>();

    RouteInputs(RouteParameters parameters, RouteCase shape, TopicCatalogue topics) {
        this.parameters = parameters;
        this.shape = shape;
        this.topics = topics;
        for (int e = 0; e < parameters.entities(); e++) {
            entities.add("perf/entity/" + e);
        }
    }

    /** Writes everything. */
    void write(KafkaConnection kafka) {
        send(kafka, sender -> {
            filters(sender);
            publications(sender);
        });
    }

    /** Writes, for each entity, the handles of the neighborhoods that it is in, one after the other. */
    void writeSets(KafkaConnection kafka, String topic) {
        send(kafka, sender -> {
            int all = parameters.neighborhoods();
            for (int e = 0; e < entities.size(); e++) {
                ByteBuffer set = ByteBuffer.allocate(shape.neighborhoodsOfEntity() * Long.BYTES);
                for (int j = 0; j < shape.neighborhoodsOfEntity(); j++) {
                    set.putLong(neighborhood((e + j) % all).handle());
                }
                EntityId entity = EntityId.of(entities.get(e));
                sender.send(topic, partitionOf(entities.get(e)), entity.bytes(), set.array());
            }
        });
    }

    private static void send(KafkaConnection kafka, Consumer<InputWriter> inputs) {
        Map<String, Object> settings = kafka.producer("perf-inputs");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 5);
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(settings)) {
            InputWriter sender = new InputWriter(producer);
            inputs.accept(sender);
            sender.flush();
        }
    }

    private void filters(InputWriter sender) {
        FilterSender filters = new FilterSender(topics, sender);
        for (int n = 0; n < parameters.neighborhoods(); n++) {
            filters.send(neighborhood(n), entitiesOf(n), TopicFilter.parse(shape.topicFilter()), shape.edgeIds());
        }
    }

    /** The entities of the n-th neighborhood: each entity is in as many successive ones as wanted. */
    private List<EntityId> entitiesOf(int n) {
        int all = parameters.neighborhoods();
        return IntStream.range(0, shape.neighborhoodsOfEntity())
                .flatMap(j -> IntStream.iterate(Math.floorMod(n - j, all), e -> e < entities.size(), e -> e + all))
                .mapToObj(e -> EntityId.of(entities.get(e)))
                .toList();
    }

    private static NeighborhoodId neighborhood(int n) {
        return NeighborhoodId.ofCanonical("perf " + n);
    }

    private void publications(InputWriter sender) {
        List<byte[]> keys = new ArrayList<>();
        List<byte[]> values = new ArrayList<>();
        Random random = new Random(parameters.seed());
        for (String entity : entities) {
            byte[] payload = new byte[parameters.payload()];
            random.nextBytes(payload);
            keys.add(EntityId.of(entity).bytes());
            values.add(FramedPublication.of(entity + "/state", payload));
        }
        int records = shape.records(parameters.records());
        for (int i = 0; i < records; i++) {
            int e = random.nextInt(entities.size());
            sender.send(topics.publications(), partitionOf(entities.get(e)), keys.get(e), values.get(e));
        }
    }

    private int partitionOf(String entity) {
        return Partitions.partitionOf(EntityId.of(entity), topics.partitions());
    }
}
