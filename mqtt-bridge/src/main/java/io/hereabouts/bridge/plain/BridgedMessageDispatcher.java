package io.hereabouts.bridge.plain;

import io.hereabouts.bridge.config.BridgedTopics;
import io.hereabouts.bridge.delivery.BatchResult;
import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.delivery.DeliveryConsumer;
import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.bridge.delivery.InboundRecord;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers messages without an entity from other edges to this edge's clients. Messages from this edge are skipped,
 * because its clients have them. The broker calls no interceptor for these messages, so they are not bridged again. For
 * one thread.
 */
final class BridgedMessageDispatcher implements DeliveryConsumer.Records {

    private static final Logger LOG = LoggerFactory.getLogger(BridgedMessageDispatcher.class);

    private final EdgeId edge;
    private final BridgedTopics topics;
    private final RetainedMessages retained;
    private final Broker broker;
    private final EdgeMetrics metrics;
    private final Clock clock;
    private CompletableFuture<Void> lastBatch = CompletableFuture.completedFuture(null);

    /** @param retained notified of what the broker retains */
    BridgedMessageDispatcher(EdgeRuntime runtime, RetainedMessages retained, Broker broker) {
        this.edge = runtime.config().edge();
        this.topics = runtime.config().publish().bridged();
        this.retained = retained;
        this.broker = broker;
        this.metrics = runtime.metrics();
        this.clock = runtime.clock();
    }

    @Override
    public void gap() {
        metrics.dropped(DropReason.RETENTION, 1);
    }

    /** Records of the Kafka topic of messages, in the order of each partition. */
    @Override
    public BatchResult received(List<InboundRecord> records) {
        List<CompletableFuture<?>> published = new ArrayList<>();
        for (InboundRecord record : records) {
            try {
                received(record, published);
            } catch (UndecodableException | IllegalArgumentException e) {
                metrics.ignored("undecodable");
                LOG.warn("Skipping a bridged message: {}", e.getMessage());
            }
        }
        // the next batch is read while the broker takes this one
        CompletableFuture<Void> capacity = lastBatch;
        lastBatch = CompletableFuture.allOf(published.toArray(new CompletableFuture<?>[0]));
        return new BatchResult(lastBatch, capacity, "");
    }

    private void received(InboundRecord record, List<CompletableFuture<?>> published) throws UndecodableException {
        Publication message = Framing.decode(record.value(), Publication.class);
        if (message.getEdge().equals(edge.value())
                || !topics.matches(TopicName.parse(message.getTopic()).value())) {
            return;
        }
        long expiresAt = Expiry.of(message, record.appendedAt());

        if (expiresAt <= clock.millis()) {
            metrics.dropped(DropReason.EXPIRED, message.getQos());
        } else if (broker.isRunning()) {
            metrics.bridged("in");
            published.add(broker.publish(message, expiresAt)
                    .toCompletableFuture()
                    .whenComplete((ok, failure) -> onPublished(message, failure)));
        }
    }

    private void onPublished(Publication message, @Nullable Throwable failure) {
        if (failure != null) {
            metrics.dropped(DropReason.NOT_BRIDGED, message.getQos());
            LOG.warn("Failed to deliver a bridged message on {}: {}", message.getTopic(), failure.toString());
        }
        if (message.getRetain()) {
            retained.written(message.getTopic(), clock.millis());
        }
    }
}
