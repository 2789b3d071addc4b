package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.FilterPosition;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.avro.specific.SpecificRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Processes what routers and resolvers send to an edge: deduplicates publications and fans them out to clients, and
 * passes answers to the subscriptions. The consumer's thread calls it and waits for the edge's thread, which does all
 * the work.
 */
public final class DeliveryDispatcher implements DeliveryConsumer.Records {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryDispatcher.class);
    private static final int OVERHEAD_BYTES = 256;

    private final EdgeRuntime runtime;
    private final SessionTable sessions;
    private final Subscriptions subscriptions;
    private final StatusTopics statuses;
    private final ClientDeliveries queues;
    private final List<DeliveryInterceptor> interceptors;
    private final DeliveryDeduplicator deduplicator = new DeliveryDeduplicator();
    private volatile ConsumerCheckpoint resumed = new ConsumerCheckpoint(0, "");

    /** Only sessions of an earlier run get what is before this offset. */
    private volatile long startOffset;

    public DeliveryDispatcher(
            EdgeRuntime runtime,
            SessionTable sessions,
            Subscriptions subscriptions,
            StatusTopics statuses,
            ClientDeliveries queues,
            List<DeliveryInterceptor> interceptors) {
        this.runtime = runtime;
        this.sessions = sessions;
        this.subscriptions = subscriptions;
        this.statuses = statuses;
        this.queues = queues;
        this.interceptors = List.copyOf(interceptors);
    }

    /**
     * Opens the edge's Kafka topic; reading begins when the broker listens.
     *
     * @param restored whether there are subscriptions of an earlier run, which may want all that the topic has
     */
    public DeliveryProgress consume(boolean restored) {
        EdgeConfig config = runtime.config();
        DeliveryConsumer.Start persistent =
                restored ? DeliveryConsumer.Start.CONTINUE_OR_BEGINNING : DeliveryConsumer.Start.CONTINUE;
        DeliveryConsumer consumer = DeliveryConsumer.open(
                runtime,
                "deliveries",
                config.topics().deliveries(config.edge()),
                config.persistsSessions() ? persistent : DeliveryConsumer.Start.END,
                config.topics().deliveriesGroup(config.edge()),
                this);
        runtime.gauge("hereabouts.edge.lag", consumer::lag);
        return new DeliveryProgress() {
            @Override
            public boolean hasRead(long offset) {
                return consumer.hasRead(offset);
            }

            @Override
            public boolean isPast(int generation, int partition, long offset) {
                return deduplicator.isPast(generation, partition, offset);
            }
        };
    }

    @Override
    public void resume(ConsumerCheckpoint from) {
        deduplicator.restore(from.watermarks());
        resumed = from;
    }

    @Override
    public void opened(long endOffset) {
        startOffset = endOffset;
    }

    /** Records are missing, so what is known of an earlier run's offsets does not hold any more, either. */
    @Override
    public void gap() {
        runtime.metrics().dropped(DropReason.RETENTION, 1);
        resumed = new ConsumerCheckpoint(0, "");
        startOffset = 0;
    }

    @Override
    public BatchResult received(List<InboundRecord> records) {
        return onLoop(() -> {
            records.forEach(record -> dispatch(record, runtime.now()));
            appliedMoved();
            return new BatchResult(
                    CompletableFuture.completedFuture(null), queues.budget().capacity(), deduplicator.watermarks());
        });
    }

    @Override
    public UncommittedOffsets uncommitted() {
        return onLoop(
                () -> new UncommittedOffsets(queues.lagging(), queues.budget().lowestRerouting()));
    }

    /** Passes nothing more to the broker; lagging clients get the rest after the restart. */
    @Override
    public CompletableFuture<Void> end() {
        return onLoop(queues::end);
    }

    private <T> T onLoop(Supplier<T> task) {
        return runtime.loop().submit(task).join();
    }

    private void appliedMoved() {
        try {
            subscriptions.appliedMoved();
        } catch (RuntimeException e) {
            runtime.metrics().ignored("bug");
            LOG.error("Unexpected error while activating subscriptions; continuing", e);
        }
    }

    private void dispatch(InboundRecord inbound, long now) {
        try {
            SpecificRecord record = Framing.decode(inbound.value());
            if (record instanceof Delivery delivery) {
                deliver(delivery, inbound, now);
            } else if (record instanceof Applied applied) {
                applied(applied);
            } else if (record instanceof Resolved resolved) {
                resolved(resolved);
            } else if (record instanceof NeighborhoodStatus changed) {
                statuses.changed(changed);
            } else {
                throw new UndecodableException("unexpected record type for an edge: "
                        + record.getSchema().getName());
            }
        } catch (UndecodableException e) {
            runtime.metrics().ignored("undecodable");
            LOG.warn("Skipping the delivery at offset {}: {}", inbound.offset(), e.getMessage());
        } catch (RuntimeException e) {
            runtime.metrics().ignored("bug");
            LOG.error("Unexpected error; skipping the delivery at offset {}", inbound.offset(), e);
        }
    }

    private void applied(Applied applied) {
        if (!subscriptions.applied(
                applied.getGeneration(), applied.getPartition(), applied.getOwner(), applied.getOffset())) {
            runtime.metrics().ignored("fenced_owner");
        }
    }

    private void resolved(Resolved resolved) {
        statuses.resolved(resolved);
        Map<Integer, Long> positions = new HashMap<>();
        for (FilterPosition position : resolved.getPositions()) {
            positions.merge(position.getPartition(), position.getOffset(), Math::max);
        }
        subscriptions.resolved(
                resolved.getRequestId(),
                resolved.getGeneration(),
                ReasonCode.of(resolved.getReasonCode()),
                resolved.getReasonString(),
                positions);
    }

    private void deliver(Delivery delivery, InboundRecord inbound, long now) throws UndecodableException {
        if (!subscriptions.accept(delivery.getGeneration(), delivery.getPartition(), delivery.getOwner())) {
            runtime.metrics().ignored("fenced_owner");
            return;
        }
        if (!deduplicator.isNew(delivery.getGeneration(), delivery.getPartition(), delivery.getOffset())) {
            runtime.metrics().duplicate();
            return;
        }
        byte[] framed = new byte[delivery.getPublication().remaining()];
        delivery.getPublication().duplicate().get(framed);
        DeliveryInterceptor.Routed routed = new DeliveryInterceptor.Routed(
                new String(inbound.key(), StandardCharsets.UTF_8),
                Framing.decode(framed, Publication.class),
                framed,
                new SourcePosition(delivery.getGeneration(), delivery.getOffset()),
                new OutboundPublish.Origin(/* retained= */ false, inbound.hops(), inbound.offset()),
                inbound.hops() == 0 && inbound.offset() >= startOffset);
        List<Long> handles = delivery.getHandles();
        for (DeliveryInterceptor interceptor : interceptors) {
            handles = interceptor.intercept(routed, handles, now);
        }
        List<Recipient> recipients = FanOut.expand(
                subscriptions.table(),
                new FanOut.Matched(handles, routed.entity(), routed.publication()),
                sessions::isConnected);
        if (recipients.isEmpty() && handles.size() == delivery.getHandles().size()) {
            runtime.metrics().ignored("no_subscription");
        }
        offer(routed, recipients, Expiry.of(routed.publication(), inbound.appendedAt()), now);
    }

    private void offer(DeliveryInterceptor.Routed routed, List<Recipient> recipients, long expiresAt, long now) {
        long offset = routed.origin().offset();
        int offered = 0;
        for (Recipient recipient : recipients) {
            if (!isDue(recipient, offset)) {
                continue;
            }
            OutboundPublish message = new OutboundPublish(
                    recipient,
                    routed.entity(),
                    routed.publication(),
                    expiresAt,
                    routed.framed().length + OVERHEAD_BYTES,
                    routed.origin());
            if (recipient.qos() == 0 && offset < startOffset) {
                // at most once: an earlier run that was killed may have delivered it
                queues.dropOffline(message);
            } else {
                queues.offer(message, offered++, now);
            }
        }
    }

    /**
     * False if the client got the message in the earlier run, or if its session began after the publication. Nobody
     * knows that of a shared subscription, where another member may have got it, or may have been there.
     */
    private boolean isDue(Recipient recipient, long offset) {
        return recipient.via().isShared()
                || (!resumed.hasProcessed(recipient.client(), offset)
                        && (offset >= startOffset || sessions.isRestored(recipient.client())));
    }
}
