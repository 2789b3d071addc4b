package io.hereabouts.perf.route;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.FilterInterest;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.SliceIds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Sends the records of {@code filters} as a resolver does. For one thread. */
final class FilterSender {

    private static final long EPOCH = 1;

    private final TopicCatalogue topics;
    private final InputWriter out;
    private long version;
    private long interests;

    FilterSender(TopicCatalogue topics, InputWriter out) {
        this.topics = topics;
        this.out = out;
    }

    /** Sends the slices of a neighborhood, and to each of their partitions an interest of each edge. */
    void send(NeighborhoodId id, List<EntityId> entities, TopicFilter topicFilter, List<EdgeId> edges) {
        Map<Integer, List<String>> slices = new TreeMap<>();
        for (EntityId entity : entities) {
            slices.computeIfAbsent(Partitions.partitionOf(entity, topics.partitions()), p -> new ArrayList<>())
                    .add(entity.value());
        }
        version++;
        slices.forEach((partition, ids) -> send(
                partition,
                Keys.slice(id),
                Framing.encode(new Slice(
                        EPOCH, version, 1L, entities.size(), ids.size(), ByteBuffer.wrap(SliceIds.encode(ids))))));
        for (EdgeId edge : edges) {
            byte[] key = Keys.filterInterest(new Interest(id, topicFilter, edge));
            byte[] value = Framing.encode(new FilterInterest(EPOCH, version, version));
            slices.keySet().forEach(partition -> send(partition, key, value));
            interests += slices.size();
        }
    }

    /** Records of interests that were sent: a router says Applied for each. */
    long interests() {
        return interests;
    }

    private void send(int partition, byte[] key, byte[] value) {
        out.send(topics.filters(), partition, key, value);
    }
}
