package io.hereabouts.perf.route;

import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToIntFunction;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads the output of a router, and counts it for the invariants. A router must deliver each publication once to each
 * edge, with the handles of all neighborhoods of its entity.
 */
final class RouteAudit {

    private final ToIntFunction<byte[]> neighborhoodsOfEntity;
    private long deliveries;
    private long duplicates;
    private long wrong;

    /**
     * Creates an audit with all counts at zero.
     *
     * @param neighborhoodsOfEntity maps an entity id in UTF-8 to the number of neighborhoods that contain the entity
     */
    RouteAudit(ToIntFunction<byte[]> neighborhoodsOfEntity) {
        this.neighborhoodsOfEntity = neighborhoodsOfEntity;
    }

    /** Counts and checks the deliveries in one edge's partition, from the offset {@code from} to the end. */
    void read(TopicReader reader, TopicPartition partition, long from) {
        Map<List<Integer>, BitSet> seen = new HashMap<>();
        reader.assign(List.of(partition)).consumer().seek(partition, from);
        reader.readToEnd(record -> {
            try {
                if (Framing.decode(record.value()) instanceof Delivery delivery) {
                    count(record.key(), delivery, seen);
                }
            } catch (UndecodableException e) {
                wrong++;
            }
        });
    }

    private void count(byte[] entity, Delivery delivery, Map<List<Integer>, BitSet> seen) {
        deliveries++;
        BitSet offsets =
                seen.computeIfAbsent(List.of(delivery.getGeneration(), delivery.getPartition()), p -> new BitSet());
        int offset = Math.toIntExact(delivery.getOffset());
        if (offsets.get(offset)) {
            duplicates++;
        }
        offsets.set(offset);
        if (delivery.getHandles().stream().distinct().count() != neighborhoodsOfEntity.applyAsInt(entity)) {
            wrong++;
        }
    }

    /** Returns the number of deliveries that the router wrote, including duplicates. */
    long deliveries() {
        return deliveries;
    }

    /** Returns the number of deliveries that repeated a publication for the same edge within one router run. */
    long duplicates() {
        return duplicates;
    }

    /** Returns the number of deliveries with a wrong number of neighborhoods, plus the undecodable records. */
    long wrong() {
        return wrong;
    }
}
