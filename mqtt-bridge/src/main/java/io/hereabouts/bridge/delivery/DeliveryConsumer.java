package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.ConsumerLag;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.FilterPosition;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.apache.avro.specific.SpecificRecord;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes what routers and resolvers send to this edge. Its thread decodes one batch while the edge's thread processes
 * the one before. Where it resumes is recorded in the edge's checkpoint, not in a consumer group.
 */
public final class DeliveryConsumer {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryConsumer.class);
    private static final Duration POLL = Duration.ofMillis(500);
    private static final int BATCH_RECORDS = 500;

    /**
     * Where the records go, on the edge's thread.
     *
     * @param interestsChanged run when interests may have become active
     * @param capacity completes when the edge can take more
     */
    public record Targets(
            DeliveryDispatcher dispatcher,
            Subscriptions subscriptions,
            SubscriptionService subscribing,
            StatusTopics statuses,
            Runnable interestsChanged,
            Supplier<CompletableFuture<Void>> capacity) {}

    /** A record other than a delivery, and the area in it: that is indexed here, and not on the edge's thread. */
    private record Answer(SpecificRecord record, @Nullable Area area) {
        static Answer of(SpecificRecord record) throws UndecodableException {
            ByteBuffer area = record instanceof Resolved resolved
                    ? resolved.getArea()
                    : record instanceof NeighborhoodStatus status ? status.getArea() : null;
            try {
                return new Answer(record, area == null ? null : AreaCodec.read(area));
            } catch (IllegalArgumentException e) {
                throw new UndecodableException("area: " + e.getMessage());
            }
        }
    }

    private final EdgeRuntime runtime;
    private final TopicReader reader;
    private final TopicPartition partition;
    private final DeliveryDispatcher.Start start;
    private CompletableFuture<Void> lastBatch = CompletableFuture.completedFuture(null);
    private long submitted;

    /**
     * Seeks to the checkpoint; without one to the end, because earlier records have no recipient.
     *
     * @param checkpoint of the edge's last run
     */
    public DeliveryConsumer(EdgeRuntime runtime, Optional<LogPosition> checkpoint) {
        EdgeId edge = runtime.config().edge();
        Map<String, Object> settings = runtime.config().kafka().consumer(runtime.clientId("deliveries"));
        settings.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, BATCH_RECORDS);
        this.runtime = runtime;
        this.partition = new TopicPartition(runtime.config().topics().deliveries(edge), 0);
        this.reader = runtime.own(TopicReader.open(settings)).assign(List.of(partition));
        long end = Collections.max(reader.endOffsets().values());
        LogPosition position = checkpoint.orElseGet(() -> new LogPosition(edge, end, new Watermarks()));
        this.start = new DeliveryDispatcher.Start(position, position.offset() > end ? 0 : end);
        this.submitted = position.offset();
        reader.consumer().seek(partition, submitted);
        runtime.gauge(
                "hereabouts.edge.lag", () -> ConsumerLag.of(reader.consumer().metrics(), partition.topic()));
    }

    /** Where it begins. */
    public DeliveryDispatcher.Start start() {
        return start;
    }

    /** Consumes from when the broker listens until before it stops. */
    public void follow(Targets targets) {
        runtime.followAfterStart(new TopicFollower(reader, () -> poll(targets)));
    }

    private void poll(Targets to) throws InterruptedException {
        try {
            List<Object> batch = new ArrayList<>();
            reader.poll(POLL).forEach(record -> decode(record, batch));
            long next = reader.consumer().position(partition);
            if (next != submitted) {
                submit(next, to, () -> process(batch, next, to));
            }
        } catch (OffsetOutOfRangeException e) {
            LOG.warn("Deliveries were lost: {}", e.getMessage());
            reader.seekToBeginning(List.of(partition));
            long first = reader.consumer().position(partition);
            submit(first, to, () -> to.dispatcher().gap(first));
        }
    }

    private void submit(long next, Targets to, Runnable task) throws InterruptedException {
        try {
            lastBatch.get();
        } catch (ExecutionException e) {
            // The edge is stopping, and must not deliver anything that comes after the failed batch.
            return;
        }
        submitted = next;
        lastBatch = runtime.loop().compose(() -> {
            task.run();
            return to.capacity().get();
        });
    }

    private void decode(ConsumerRecord<byte[], byte[]> record, List<Object> batch) {
        try {
            if (record.value() != null) {
                SpecificRecord value = Framing.decode(record.value());
                batch.add(
                        value instanceof Delivery delivery ? Routed.of(partition, record, delivery) : Answer.of(value));
            }
        } catch (UndecodableException e) {
            runtime.metrics().ignored("undecodable");
            LOG.warn("Skipping the delivery at offset {}: {}", record.offset(), e.getMessage());
        }
    }

    private void process(List<Object> batch, long next, Targets to) {
        long now = runtime.now();
        boolean answered = false;
        for (Object record : batch) {
            try {
                if (record instanceof Routed routed) {
                    to.dispatcher().dispatch(routed, now);
                } else {
                    answered = true;
                    answer((Answer) record, to);
                }
            } catch (UndecodableException e) {
                runtime.metrics().ignored("undecodable");
                LOG.warn("Skipping a record before offset {}: {}", next, e.getMessage());
            }
        }
        to.dispatcher().dispatchedUpTo(next);
        // a delivery of a new router activates interests, too
        to.subscriptions().appliedMoved();
        if (answered) {
            to.interestsChanged().run();
        }
    }

    private void answer(Answer answer, Targets to) throws UndecodableException {
        SpecificRecord record = answer.record();
        if (record instanceof Applied applied) {
            if (!to.subscriptions()
                    .applied(
                            applied.getGeneration(), applied.getPartition(), applied.getOwner(), applied.getOffset())) {
                runtime.metrics().ignored("fenced_owner");
            }
        } else if (record instanceof Resolved resolved) {
            to.statuses().resolved(resolved);
            NeighborhoodId asked = to.subscriptions().requested(resolved.getRequestId());
            if (asked != null && resolved.getReasonCode() == ReasonCode.SUCCESS.code()) {
                to.subscribing().resolved(asked, answer.area());
            }
            Map<Integer, Long> positions = new HashMap<>();
            for (FilterPosition position : resolved.getPositions()) {
                positions.merge(position.getPartition(), position.getOffset(), Math::max);
            }
            to.subscriptions()
                    .resolved(
                            resolved.getRequestId(),
                            resolved.getGeneration(),
                            ReasonCode.of(resolved.getReasonCode()),
                            resolved.getReasonString(),
                            positions);
        } else if (record instanceof NeighborhoodStatus changed) {
            to.statuses().changed(changed);
            if (changed.getFailure().isEmpty()) {
                to.subscribing().resolved(NeighborhoodId.of(changed.getNeighborhood()), answer.area());
            }
        } else {
            throw new UndecodableException(
                    "unexpected record type for an edge: " + record.getClass().getSimpleName());
        }
    }
}
