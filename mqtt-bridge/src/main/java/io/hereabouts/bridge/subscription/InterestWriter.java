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
    private final DirectBatches batches;

    public InterestWriter(EdgeConfig config, EdgeLoop loop, EdgeProducer producer) {
        String topic = config.topics().interests();
        this.writer = new CompactedTopicWriter(producer, topic, loop);
        this.partitions = producer.partitionsOf(topic);
        this.batches = new DirectBatches(loop);
        loop.every(config.tuning().retry(), writer::retry);
        loop.every(EdgeLoop.TICK, batches::tick);
    }

    @Override
    public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
        byte[] value = Framing.encode(new InterestRequest(descriptor, requestId));
        write(interest, requestId, () -> put(interest, value, user));
    }

    @Override
    public void ended(long requestId) {
        batches.ended(requestId);
    }

    @Override
    public void withdraw(Interest interest) {
        write(interest, DirectBatches.NO_REQUEST, () -> put(interest, null, null));
    }

    /** Returns whether Kafka has acknowledged all requests and withdrawals. */
    public boolean isFlushed() {
        return batches.isEmpty() && writer.unacknowledged() == 0;
    }

    private void write(Interest interest, long requestId, Runnable send) {
        if (interest.isDirect()) {
            batches.add(interest, requestId, send);
        } else {
            send.run();
        }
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
