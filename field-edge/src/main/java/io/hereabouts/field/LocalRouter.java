package io.hereabouts.field;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.SubscribeResult;
import io.hereabouts.field.journal.ParsedRow;
import io.hereabouts.field.uplink.Demand;
import io.hereabouts.field.uplink.Demands;
import io.hereabouts.field.uplink.StoredMembers;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicTree;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the resolvers and routers on a field edge. It activates the interests of this edge, and finds the interests
 * that match a publication.
 *
 * <p>An interest can be served locally as soon as the members of its neighborhood are stored. While the uplink is
 * connected, the client's SUBACK also waits up to 1.5 s for the uplink's SUBACK, so that the client misses no
 * publication from Kafka. Confined to the edge loop.
 */
final class LocalRouter implements Interests.Requests {
    private static final long UPLINK_MILLIS = 1_500;
    private static final long MEMBERS_MILLIS = 10_000;
    private static final String OUTDATED =
            "the uplink is unreachable; the members may have changed since the last contact";

    private static final class Request {
        final Interest interest;
        final long since = MONOTONIC.millis();

        /** The uplink's answer to the subscription; null while it is pending, and granted if there is no connection. */
        @Nullable
        SubscribeResult uplink;

        Request(Interest interest) {
            this.interest = interest;
        }
    }

    final Interests interests;

    private final List<StatusTopics> statusListeners = new CopyOnWriteArrayList<>();
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final StoredMembers members;
    private final Demands demands;
    private final BooleanSupplier inContact;
    private final TopicTree<Map<Interest, Long>> handles = new TopicTree<>();
    private final Map<Interest, Demand> held = new HashMap<>();
    private final Map<Long, Request> requests = new LinkedHashMap<>();

    /**
     * Creates the router and its {@link Interests}, and schedules their timers on the edge loop.
     *
     * @param inContact returns whether this edge or another gateway is connected to an uplink; must be thread-safe
     */
    LocalRouter(
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            StoredMembers members,
            Demands demands,
            BooleanSupplier inContact) {
        this.loop = loop;
        this.metrics = metrics;
        this.members = members;
        this.demands = demands;
        this.inContact = inContact;
        this.interests = new Interests(
                config.edge(),
                this,
                List.of(ParsedRow.GENERATION),
                config.tuning().retry().toMillis(),
                0);
        members.onChange(() -> loop.execute(this::advance));
        loop.every(EdgeLoop.TICK, () -> interests.tick(MONOTONIC.millis()));
        loop.every(EdgeLoop.TICK, this::advance);
        loop.every(Peers.ROUND, () -> interests.neighborhoods().forEach(this::publishStatus));
        metrics.sampledGauge(loop, "hereabouts.edge.interests", interests::size);
    }

    /** Reports the status of each neighborhood to the listener, once a second and whenever one is subscribed to. */
    void addStatusListener(StatusTopics listener) {
        statusListeners.add(listener);
    }

    @Override
    public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
        boolean moving = NeighborhoodDescriptor.isMoving(descriptor);
        if (moving || Geofence.Resolved.ofCanonical(descriptor).isPresent()) {
            loop.execute(() -> answer(
                    requestId,
                    ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                    moving
                            ? "neighborhood: a field edge has no world model for a moving stage"
                            : "geofence: a field edge has no world model for ENTITY, or for AROUND with an entity"));
            return;
        }
        Request request = new Request(interest);
        if (requests.putIfAbsent(requestId, request) != null) {
            return;
        }
        Demand demand = new Demand(interest.topicFilter(), interest.neighborhood(), descriptor);
        handles.computeIfAbsent(interest.topicFilter(), HashMap::new)
                .put(
                        interest,
                        interest.isShared()
                                ? interest.group().handle()
                                : interest.neighborhood().handle());
        if (held.put(interest, demand) == null) {
            demands.add(demand);
        }
        EdgeLoop.watch(demands.subscribed(demand)
                .thenAcceptAsync(
                        verdict -> {
                            request.uplink = verdict;
                            advance(requestId, request);
                        },
                        loop));
    }

    @Override
    public void withdraw(Interest interest) {
        Demand demand = held.remove(interest);
        Map<Interest, Long> ofFilter = handles.get(interest.topicFilter());
        if (demand != null && ofFilter != null) {
            demands.remove(demand);
            ofFilter.remove(interest);
            if (ofFilter.isEmpty()) {
                handles.remove(interest.topicFilter());
            }
        }
    }

    private void advance() {
        new LinkedHashMap<>(requests).forEach(this::advance);
    }

    /**
     * Answers a pending request if its outcome is known. A subscription that the uplink rejects is still served
     * locally, unless it has a neighborhood. In that case the uplink's error is passed on, except for Quota Exceeded if
     * the members are already stored.
     */
    private void advance(long id, Request request) {
        if (!requests.containsKey(id)) {
            return;
        }
        NeighborhoodId neighborhood = request.interest.neighborhood();
        SubscribeResult uplink = request.uplink;
        long waited = MONOTONIC.millis() - request.since;
        Optional<StoredMembers.Known> known = members.of(neighborhood);
        if (neighborhood.hasMembers()
                && uplink != null
                && uplink.code() != ReasonCode.SUCCESS
                && (known.isEmpty() || uplink.code() != ReasonCode.QUOTA_EXCEEDED)) {
            answer(id, uplink.code(), "the uplink has rejected the subscription: " + uplink.reason());
        } else if (known.filter(StoredMembers.Known::isTooLarge).isPresent()) {
            answer(id, ReasonCode.QUOTA_EXCEEDED, "neighborhood: has too many members for a field edge");
        } else if (!neighborhood.hasMembers() || known.isPresent()) {
            if (uplink != null || waited >= UPLINK_MILLIS) {
                publishStatus(neighborhood);
                answer(id, ReasonCode.SUCCESS, "");
            }
        } else if (waited >= MEMBERS_MILLIS || !inContact.getAsBoolean()) {
            answer(
                    id,
                    ReasonCode.QUOTA_EXCEEDED,
                    "neighborhood: its members are not stored, and no uplink has sent them; see field.neighborhoods");
        }
    }

    private void answer(long id, ReasonCode code, String reason) {
        requests.remove(id);
        interests.resolved(id, ParsedRow.GENERATION, code, reason, Map.of());
    }

    /**
     * Passes the stored status of a neighborhood to the listeners, marked as outdated if no uplink is reachable. The
     * listeners notify clients only if the status has changed.
     */
    private void publishStatus(NeighborhoodId neighborhood) {
        NeighborhoodStatus status =
                members.of(neighborhood).map(known -> known.status).orElse(null);
        try {
            if (status != null) {
                for (StatusTopics statuses : statusListeners) {
                    statuses.changed(
                            inContact.getAsBoolean()
                                    ? status
                                    : NeighborhoodStatus.newBuilder(status)
                                            .setFailure(OUTDATED)
                                            .build());
                }
            }
        } catch (UndecodableException e) {
            metrics.ignored("undecodable");
        }
    }

    /**
     * Returns the handles of the interests that match a publication. A handle is the numeric id of a neighborhood, a
     * region or a shared subscription group, as a router would write it into a delivery.
     */
    List<Long> handles(ParsedRow parsed) {
        Set<Long> found = new LinkedHashSet<>();
        handles.forEachMatching(
                parsed.publication().getTopic(),
                ofFilter -> ofFilter.forEach((interest, handle) -> {
                    if (isIn(interest.neighborhood(), parsed.relayed())) {
                        found.add(handle);
                    }
                }));
        return List.copyOf(found);
    }

    /**
     * Returns whether a publication belongs to a neighborhood, by the stored members or by the match of a router, which
     * may learn of a new member first. Always true for a region, because the geofences of its subscriptions are tested
     * later.
     */
    boolean isIn(NeighborhoodId neighborhood, RelayedPublication relayed) {
        return !neighborhood.hasMembers()
                || members.contains(neighborhood, relayed.getKey())
                || relayed.getNeighborhoods().contains(neighborhood.value());
    }
}
