package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.CompactedTopicWriter;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.Framing;
import org.jspecify.annotations.Nullable;

/**
 * Writes this edge's interests to the Kafka topic {@code interests}, and withdraws them with tombstones. Failed writes
 * are retried. Confined to the edge loop.
 */
public final class InterestWriter implements Interests.Requests {

    private final CompactedTopicWriter writer;
    private final int partitions;

    // Direct interests have batches of their own, so that they never wait for the resolution of a neighborhood.
    private final InterestBatches direct;
    private final InterestBatches resolved;

    public InterestWriter(EdgeConfig config, EdgeLoop loop, EdgeProducer producer) {
        String topic = config.topics().interests();
        this.writer = new CompactedTopicWriter(producer, topic, loop);
        this.partitions = producer.partitionsOf(topic);
        this.direct = new InterestBatches(loop);
        this.resolved = new InterestBatches(loop);
        loop.every(config.tuning().retry(), writer::retry);
        loop.every(EdgeLoop.TICK, direct::tick);
        loop.every(EdgeLoop.TICK, resolved::tick);
    }

    @Override
    public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
        byte[] value = Framing.encode(new InterestRequest(descriptor, requestId));
        batchesOf(interest).add(interest, requestId, () -> put(interest, value, user));
    }

    @Override
    public void ended(Interest interest, long requestId) {
        batchesOf(interest).ended(requestId);
    }

    @Override
    public void withdraw(Interest interest) {
        batchesOf(interest).add(interest, InterestBatches.NO_REQUEST, () -> put(interest, null, null));
    }

    /** Returns whether Kafka has acknowledged all requests and withdrawals. */
    public boolean isFlushed() {
        return direct.isEmpty() && resolved.isEmpty() && writer.unacknowledged() == 0;
    }

    private InterestBatches batchesOf(Interest interest) {
        return interest.isDirect() ? direct : resolved;
    }

    private void put(Interest interest, byte @Nullable [] value, @Nullable String user) {
        writer.put(
                Partitions.partitionOf(interest.neighborhood(), partitions),
                Keys.interest(interest),
                value,
                user,
                () -> {});
    }
}
