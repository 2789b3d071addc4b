package io.hereabouts.perf.route;

import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/** Reads what candidates wrote and counts it: each publication once for each edge, with all its neighborhoods. */
final class RouteAudit {

    private final ToIntFunction<byte[]> neighborhoodsOfEntity;
    private long copies;
    private long deliveries;
    private long duplicates;
    private long wrong;

    /** @param neighborhoodsOfEntity by an entity's id in UTF-8, in how many it is */
    RouteAudit(ToIntFunction<byte[]> neighborhoodsOfEntity) {
        this.neighborhoodsOfEntity = neighborhoodsOfEntity;
    }

    /** Counts what the identity topology wrote from here to the end. */
    void identity(TopicReader reader, TopicPartition partition, long from) {
        read(reader, partition, from, record -> copies++);
    }

    /** Counts what a router wrote for one edge from here to the end. */
    void router(TopicReader reader, TopicPartition partition, long from) {
        Map<Integer, BitSet> seen = new HashMap<>();
        read(reader, partition, from, record -> deliveryIn(record)
                .ifPresentOrElse(delivery -> count(record.key(), delivery, seen), () -> wrong++));
    }

    /** Empty for an answer to an interest, or whatever else is no delivery. */
    static Optional<Delivery> deliveryIn(ConsumerRecord<byte[], byte[]> record) {
        try {
            return Optional.of(Framing.decode(record.value(), Delivery.class));
        } catch (UndecodableException e) {
            return Optional.empty();
        }
    }

    private void count(byte[] entity, Delivery delivery, Map<Integer, BitSet> seen) {
        deliveries++;
        BitSet offsets = seen.computeIfAbsent(delivery.getPartition(), p -> new BitSet());
        int offset = Math.toIntExact(delivery.getOffset());
        if (offsets.get(offset)) {
            duplicates++;
        }
        offsets.set(offset);
        if (delivery.getHandles().stream().distinct().count() != neighborhoodsOfEntity.applyAsInt(entity)) {
            wrong++;
        }
    }

    private static void read(
            TopicReader reader, TopicPartition partition, long from, Consumer<ConsumerRecord<byte[], byte[]>> each) {
        reader.assign(List.of(partition)).consumer().seek(partition, from);
        reader.readToEnd(each);
    }

    /** Records that the identity topology wrote. */
    long copies() {
        return copies;
    }

    /** Deliveries that the router wrote, duplicates included. */
    long deliveries() {
        return deliveries;
    }

    /** Deliveries of a publication that the edge had in the same round. */
    long duplicates() {
        return duplicates;
    }

    /** Deliveries that do not name the neighborhoods of the entity, and records that are none, such as answers to interests. */
    long wrong() {
        return wrong;
    }
}
