package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.CompactedTopicWriter;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executor;

/** Keeps the Kafka topics of interests and subscriptions as the edge wants them. Owned by the edge's thread. */
final class SubscriptionWriter implements Subscriptions.Effects {

    private final EdgeId edge;
    private final CompactedTopicWriter interests;
    private final int interestPartitions;
    private final CompactedTopicWriter rows;
    private final int rowPartition;

    SubscriptionWriter(EdgeId edge, TopicCatalogue topics, EdgeProducer producer, Executor loop) {
        this.edge = edge;
        this.interests = new CompactedTopicWriter(producer, topics.interests(), loop);
        this.interestPartitions = producer.partitionsOf(topics.interests());
        this.rows = new CompactedTopicWriter(producer, topics.subscriptions(), loop);
        this.rowPartition = Partitions.partitionOf(
                edge.value().getBytes(StandardCharsets.UTF_8), producer.partitionsOf(topics.subscriptions()));
    }

    @Override
    public void requestInterest(Interest interest, String descriptor, long requestId) {
        putInterest(interest, Framing.encode(new InterestRequest(descriptor, requestId)));
    }

    @Override
    public void withdrawInterest(Interest interest) {
        interests.put(partitionOf(interest), Keys.interest(interest), null, () -> {});
    }

    @Override
    public void storeRow(Subscription subscription, Runnable stored) {
        rows.put(
                rowPartition,
                SubscriptionRow.key(edge, subscription.key()),
                SubscriptionRow.value(edge, subscription),
                stored);
    }

    @Override
    public void dropRow(Subscription.Key key) {
        rows.put(rowPartition, SubscriptionRow.key(edge, key), null, () -> {});
    }

    /** Retries the writes that failed. */
    public void retry() {
        interests.retry();
        rows.retry();
    }

    /** How many keys have a value that Kafka has not acknowledged yet. */
    public int unacknowledged() {
        return interests.unacknowledged() + rows.unacknowledged();
    }

    private void putInterest(Interest interest, byte[] value) {
        interests.put(partitionOf(interest), Keys.interest(interest), value, () -> {});
    }

    private int partitionOf(Interest interest) {
        return Partitions.partitionOf(interest.neighborhood(), interestPartitions);
    }
}
