package io.hereabouts.bridge.consumer;

import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.AppliedPositions;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.FilterPosition;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.descriptor.AreaCodec;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.avro.specific.SpecificRecord;
import org.jspecify.annotations.Nullable;

/**
 * Applies the control records in an edge's Kafka topic of deliveries. These records carry no publication: resolvers and
 * routers use them to report on the edge's interests and neighborhoods. Owned by the edge loop.
 */
public final class ControlRecords {

    /**
     * A control record together with the area that it contains, if any. Indexing an area is expensive, so the
     * consumer's thread does that before it passes the record to the edge loop.
     */
    record Decoded(SpecificRecord record, @Nullable Area area) {
        static Decoded of(SpecificRecord record) throws UndecodableException {
            ByteBuffer area = switch (record) {
                case Resolved resolved -> resolved.getArea();
                case NeighborhoodStatus status -> status.getArea();
                default -> null;
            };
            try {
                return new Decoded(record, area == null ? null : AreaCodec.read(area));
            } catch (IllegalArgumentException e) {
                throw new UndecodableException("area: " + e.getMessage());
            }
        }
    }

    private final Interests interests;
    private final AppliedPositions routers;
    private final SubscriptionService subscribing;
    private final StatusTopics statuses;
    private final EdgeMetrics metrics;
    private final Runnable interestsChanged;
    private boolean hasAppliedInBatch;

    /**
     * @param interestsChanged runs after each batch that contained control records, because interests may have become
     *     active
     */
    public ControlRecords(
            Interests interests,
            SubscriptionService subscribing,
            StatusTopics statuses,
            EdgeMetrics metrics,
            Runnable interestsChanged) {
        this.interests = interests;
        this.routers = interests.routers();
        this.subscribing = subscribing;
        this.statuses = statuses;
        this.metrics = metrics;
        this.interestsChanged = interestsChanged;
    }

    void apply(Decoded decoded) throws UndecodableException {
        hasAppliedInBatch = true;
        SpecificRecord record = decoded.record();
        switch (record) {
            case Applied applied -> {
                if (!routers.applied(
                        applied.getGeneration(), applied.getPartition(), applied.getOwner(), applied.getOffset())) {
                    metrics.ignored("fenced_owner");
                }
            }
            case Resolved resolved -> {
                statuses.resolved(resolved);
                NeighborhoodId asked = interests.requested(resolved.getRequestId());
                if (asked != null) {
                    subscribing.heard(asked, resolved.getReasonString());
                }
                if (asked != null && resolved.getReasonCode() == ReasonCode.SUCCESS.code()) {
                    subscribing.resolved(asked, decoded.area());
                }
                Map<Integer, Long> positions = new HashMap<>();
                for (FilterPosition position : resolved.getPositions()) {
                    positions.merge(position.getPartition(), position.getOffset(), Math::max);
                }
                interests.resolved(
                        resolved.getRequestId(),
                        resolved.getGeneration(),
                        ReasonCode.of(resolved.getReasonCode()),
                        resolved.getReasonString(),
                        positions);
            }
            case NeighborhoodStatus changed -> {
                statuses.changed(changed);
                if (changed.getFailure().isEmpty()) {
                    NeighborhoodId neighborhood = NeighborhoodId.of(changed.getNeighborhood());
                    subscribing.heard(neighborhood, changed.getWarning());
                    subscribing.resolved(neighborhood, decoded.area());
                }
            }
            default ->
                throw new UndecodableException("unexpected record type for an edge: "
                        + record.getClass().getSimpleName());
        }
    }

    void endBatch() {
        // Interests are checked even after a batch without control records. The first delivery from a partition's new
        // router task shows how far that task has applied "filters", which can activate interests.
        interests.appliedMoved();
        if (hasAppliedInBatch) {
            hasAppliedInBatch = false;
            interestsChanged.run();
        }
    }
}
