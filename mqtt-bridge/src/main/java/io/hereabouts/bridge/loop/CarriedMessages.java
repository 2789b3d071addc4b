package io.hereabouts.bridge.loop;

import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.bridge.kafka.DeliveryReader;
import io.hereabouts.bridge.publish.CarriedTopics;
import io.hereabouts.bridge.retained.RetainedMessages;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.Publication;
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
 * Hands messages without an entity from other edges to this edge's clients. Messages from this edge are left out,
 * because its clients have them. The broker calls no interceptor for what it is handed here, so it is not carried on.
 * For one thread.
 */
public final class CarriedMessages implements DeliveryReader.Records {

    private static final Logger LOG = LoggerFactory.getLogger(CarriedMessages.class);

    private final EdgeId edge;
    private final CarriedTopics topics;
    private final RetainedMessages retained;
    private final DeliveryOutput output;
    private final EdgeMetrics metrics;
    private final Clock clock;
    private CompletableFuture<Void> lastBatch = CompletableFuture.completedFuture(null);

    /** @param retained told of what the broker retains */
    public CarriedMessages(
            EdgeId edge,
            CarriedTopics topics,
            RetainedMessages retained,
            DeliveryOutput output,
            EdgeMetrics metrics,
            Clock clock) {
        this.edge = edge;
        this.topics = topics;
        this.retained = retained;
        this.output = output;
        this.metrics = metrics;
        this.clock = clock;
    }

    @Override
    public void gap() {
        metrics.dropped("retention", 1);
    }

    /** Records of the Kafka topic of messages, in the order of each partition. */
    @Override
    public Taken received(List<Received> records) {
        List<CompletableFuture<?>> taken = new ArrayList<>();
        for (Received record : records) {
            try {
                received(record, taken);
            } catch (UndecodableException | IllegalArgumentException e) {
                metrics.ignored("undecodable");
                LOG.warn("message left out: {}", e.getMessage());
            }
        }
        // the next batch is read while the broker takes this one
        CompletableFuture<Void> room = lastBatch;
        lastBatch = CompletableFuture.allOf(taken.toArray(new CompletableFuture<?>[0]));
        return new Taken(lastBatch, room, "");
    }

    private void received(Received record, List<CompletableFuture<?>> taken) throws UndecodableException {
        Publication message = Framing.decode(record.value(), Publication.class);
        if (message.getEdge().equals(edge.value())
                || !topics.matches(TopicName.parse(message.getTopic()).value())) {
            return;
        }
        long expiresAt = Expiry.of(message, record.appendedAt());
        Broker broker = output.broker();
        if (expiresAt <= clock.millis()) {
            metrics.dropped("expired", message.getQos());
        } else if (broker != null) {
            metrics.carried("in");
            taken.add(broker.publish(message, expiresAt)
                    .toCompletableFuture()
                    .whenComplete((ok, failure) -> handedOver(message, failure)));
        }
    }

    private void handedOver(Publication message, @Nullable Throwable failure) {
        if (failure != null) {
            metrics.dropped("not_carried", message.getQos());
            LOG.warn("the broker did not take a message on {}: {}", message.getTopic(), failure.toString());
        }
        if (message.getRetain()) {
            retained.written(message.getTopic(), clock.millis());
        }
    }
}
