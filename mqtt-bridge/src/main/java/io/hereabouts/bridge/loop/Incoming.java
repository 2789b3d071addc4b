package io.hereabouts.bridge.loop;

import io.hereabouts.bridge.delivery.Copy;
import io.hereabouts.bridge.delivery.Expansion;
import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.bridge.delivery.Outgoing;
import io.hereabouts.bridge.delivery.ReadingPoint;
import io.hereabouts.bridge.delivery.SeenDeliveries;
import io.hereabouts.bridge.delivery.Staging;
import io.hereabouts.bridge.kafka.DeliveryReader;
import io.hereabouts.bridge.status.Status;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.FilterPosition;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.avro.specific.SpecificRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deals with what the router and the resolver send to an edge: publications go to its clients, answers to its
 * subscriptions. The reader's thread calls this and waits for the edge's thread, which does all the work.
 */
public final class Incoming implements DeliveryReader.Records {

    private static final Logger LOG = LoggerFactory.getLogger(Incoming.class);
    private static final int OVERHEAD_BYTES = 256;

    private final EdgeState state;
    private final Subscriptions subscriptions;
    private final Staging staging;
    private final EdgeMetrics metrics;
    private final Executor loop;
    private final Clock clock;
    private final SeenDeliveries seen = new SeenDeliveries();
    private volatile ReadingPoint resumed = new ReadingPoint(0, "");
    private volatile long start;

    /** @param loop the edge's thread */
    public Incoming(EdgeState state, Staging staging, EdgeMetrics metrics, Executor loop, Clock clock) {
        this.state = state;
        this.subscriptions = state.subscriptions();
        this.staging = staging;
        this.metrics = metrics;
        this.loop = loop;
        this.clock = clock;
    }

    /** The deliveries that it has had; any thread may ask. */
    public SeenDeliveries seen() {
        return seen;
    }

    @Override
    public void resume(ReadingPoint from) {
        seen.remember(from.marks());
        resumed = from;
    }

    /**
     * Before clients are let in: only sessions of an earlier run get what is before this offset. Others are to get what
     * is published from now on, and what is retained.
     */
    public void startsAt(long offset) {
        start = offset;
    }

    /** Records are missing, so what is known of an earlier run's offsets does not hold any more, either. */
    @Override
    public void gap() {
        metrics.dropped("retention", 1);
        resumed = new ReadingPoint(0, "");
        start = 0;
    }

    @Override
    public Taken received(List<Received> records) {
        return onLoop(() -> {
            records.forEach(record -> received(record, clock.millis()));
            appliedMoved();
            return new Taken(CompletableFuture.completedFuture(null), staging.room(), seen.marks());
        });
    }

    @Override
    public Behind behind() {
        return onLoop(() -> new Behind(state.deliveries().behind(), staging.lowestLeaving()));
    }

    /** Hands nothing more to the broker; clients that are behind get the rest after the restart. */
    @Override
    public CompletableFuture<Void> end() {
        return onLoop(() -> state.deliveries().end());
    }

    private <T> T onLoop(Supplier<T> what) {
        return CompletableFuture.supplyAsync(what, loop).join();
    }

    private void appliedMoved() {
        try {
            subscriptions.appliedMoved();
        } catch (RuntimeException e) {
            metrics.ignored("bug");
            LOG.error("bug in the edge, it goes on", e);
        }
    }

    private void received(Received received, long now) {
        try {
            SpecificRecord record = Framing.decode(received.value());
            if (record instanceof Delivery delivery) {
                deliver(new String(received.key(), StandardCharsets.UTF_8), delivery, received, now);
            } else if (record instanceof Applied applied) {
                applied(applied);
            } else if (record instanceof Resolved resolved) {
                resolved(resolved);
            } else if (record instanceof NeighborhoodStatus changed) {
                changed(changed);
            } else {
                throw new UndecodableException(
                        "nothing for an edge: " + record.getSchema().getName());
            }
        } catch (UndecodableException e) {
            metrics.ignored("undecodable");
            LOG.warn("record left out: {}", e.getMessage());
        } catch (RuntimeException e) {
            metrics.ignored("bug");
            LOG.error("bug in the edge, record left out", e);
        }
    }

    private void applied(Applied applied) {
        if (!subscriptions
                .applied()
                .applied(applied.getGeneration(), applied.getPartition(), applied.getOwner(), applied.getOffset())) {
            metrics.ignored("deposed_owner");
        }
    }

    private void changed(NeighborhoodStatus changed) throws UndecodableException {
        try {
            state.statuses()
                    .changed(new Status(
                            NeighborhoodId.of(changed.getNeighborhood()),
                            changed.getEntityCount(),
                            changed.getWorldVersion(),
                            changed.getMissing(),
                            changed.getFailure()));
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("status: " + e.getMessage());
        }
    }

    private void resolved(Resolved resolved) {
        NeighborhoodId neighborhood = subscriptions.requested(resolved.getRequestId());
        if (neighborhood != null && resolved.getReasonCode() == 0) {
            state.statuses()
                    .resolved(new Status(
                            neighborhood, resolved.getEntityCount(), resolved.getWorldVersion(), List.of(), ""));
        }
        Map<Integer, Long> positions = new HashMap<>();
        for (FilterPosition position : resolved.getPositions()) {
            positions.merge(position.getPartition(), position.getOffset(), Math::max);
        }
        subscriptions.resolved(
                resolved.getRequestId(),
                resolved.getGeneration(),
                resolved.getReasonCode(),
                resolved.getReasonString(),
                positions);
    }

    private void deliver(String entity, Delivery delivery, Received received, long now) throws UndecodableException {
        if (!subscriptions.applied().accept(delivery.getGeneration(), delivery.getPartition(), delivery.getOwner())) {
            metrics.ignored("deposed_owner");
            return;
        }
        if (!seen.isNew(delivery.getGeneration(), delivery.getPartition(), delivery.getOffset())) {
            metrics.repeated();
            return;
        }
        ByteBuffer framed = delivery.getPublication();
        byte[] bytes = new byte[framed.remaining()];
        framed.duplicate().get(bytes);
        Publication publication = Framing.decode(bytes, Publication.class);
        if (received.handedOn() == 0 && received.offset() >= start) {
            state.retained()
                    .live(
                            entity,
                            publication,
                            new SourcePosition(delivery.getGeneration(), delivery.getOffset()),
                            delivery.getHandles());
        }
        List<Long> here = state.sharing()
                .handOn(delivery.getHandles(), entity, publication, bytes, received.handedOn(), received.offset(), now);
        String publisher = publication.getEdge().isEmpty() ? "" : publication.getPublisher();
        List<Copy> copies = Expansion.expand(
                subscriptions.table(),
                new Expansion.Matched(here, entity, publication.getTopic(), publication.getQos(), publisher),
                state::isConnected);
        if (copies.isEmpty() && here.size() == delivery.getHandles().size()) {
            metrics.ignored("no_subscription");
        }
        long expiresAt = Expiry.of(publication, received.appendedAt());
        int before = 0;
        for (Copy copy : copies) {
            if (!isDue(copy, received.offset())) {
                continue;
            }
            Outgoing message = new Outgoing(
                    copy,
                    entity,
                    publication,
                    expiresAt,
                    bytes.length + OVERHEAD_BYTES,
                    /* retained= */ false,
                    received.handedOn(),
                    received.offset());
            if (copy.qos() == 0 && received.offset() < start) {
                // at most once: an earlier run that was killed may have delivered it
                state.deliveries().missed(message);
            } else {
                state.deliveries().offer(message, before++, now);
            }
        }
    }

    /**
     * False if the client got its copy in the earlier run, or if its session began after the publication. Nobody knows
     * that of a group, where another member may have got it, or may have been there.
     */
    private boolean isDue(Copy copy, long offset) {
        return copy.via().isShared()
                || (!resumed.isHad(copy.client(), offset) && (offset >= start || state.isRestored(copy.client())));
    }
}
