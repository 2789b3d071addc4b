package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.delivery.BackpressureBudget;
import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.OutboundPublish;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.record.Framing;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Finds another receiver for a publication of a shared subscription if the members at this edge do not get it. A router
 * may choose this edge before it knows that the last member has left, or while all members are offline: then the
 * publication is rerouted, through Kafka, to another edge of the group, if there is one. What a member had not
 * acknowledged when its session ended goes to another member here, or is rerouted. Owned by the edge's thread.
 */
final class SharedSubscriptionDispatcher {

    /** For so long after a restart, publications stay here even if all members are offline: they are reconnecting. */
    private static final long RECONNECT_MILLIS = 30_000;

    private final long restoredAt;
    private final Subscriptions subscriptions;
    private final Predicate<String> connected;
    private final RerouteWriter writer;
    private final BackpressureBudget budget;
    private final EdgeMetrics metrics;
    private long reroutedAt;

    /** @param restoredAt when sessions of an earlier run were restored, milliseconds since 1970; 0 if there are none */
    SharedSubscriptionDispatcher(
            long restoredAt,
            Subscriptions subscriptions,
            Predicate<String> connected,
            RerouteWriter writer,
            BackpressureBudget budget,
            EdgeMetrics metrics) {
        this.restoredAt = restoredAt;
        this.subscriptions = subscriptions;
        this.connected = connected;
        this.writer = writer;
        this.budget = budget;
        this.metrics = metrics;
    }

    /**
     * Reroutes a publication for groups that have no member here. If it was not rerouted before, also for groups of
     * which no member is connected here.
     *
     * @return the handles that are served here
     */
    List<Long> dispatch(DeliveryInterceptor.Routed routed, List<Long> handles, long now) {
        if (!subscriptions.hasGroups()) {
            return handles;
        }
        List<Long> here = new ArrayList<>(handles.size());
        for (long handle : handles) {
            Group group = subscriptions.group(handle);
            if (group == null || isServedHere(handle, routed, now)) {
                here.add(handle);
            } else {
                reroutedAt = now;
                reroute(
                        group,
                        routed.entity(),
                        routed.framed(),
                        routed.publication().getQos(),
                        routed.origin(),
                        DropReason.GROUP_GONE);
            }
        }
        return here;
    }

    private boolean isServedHere(long handle, DeliveryInterceptor.Routed routed, long now) {
        boolean stays = routed.origin().hops() > 0 || now - restoredAt < RECONNECT_MILLIS;
        return stays
                ? subscriptions.table().hasAny(handle)
                : hasConnectedMember(handle, routed.publication().getTopic());
    }

    private boolean hasConnectedMember(long handle, String topic) {
        boolean[] any = new boolean[1];
        subscriptions.table().forEachMatching(handle, topic, member -> any[0] |= connected.test(member.client()));
        return any[0];
    }

    /** See {@link Deliveries.Reassigner}. */
    List<OutboundPublish> reassign(OutboundPublish message, DropReason reason, long now) {
        Group group = message.recipient().via().group();
        Publication publication = message.publication();
        if (reason == DropReason.SESSION_ENDED && hasConnectedMember(group.handle(), publication.getTopic())) {
            List<Recipient> members = FanOut.expand(
                    subscriptions.table(),
                    new FanOut.Matched(List.of(group.handle()), message.entity(), publication),
                    connected);
            members.forEach(member -> metrics.rerouted("member"));
            return members.stream().map(message::to).toList();
        }
        reroutedAt = now;
        reroute(
                group,
                message.entity(),
                Framing.encode(publication),
                message.recipient().qos(),
                message.origin(),
                reason);
        return List.of();
    }

    /** @param dropReason why it is dropped if it was rerouted too often */
    private void reroute(
            Group group, String entity, byte[] framed, int qos, OutboundPublish.Origin origin, DropReason dropReason) {
        if (origin.hops() >= RerouteHeader.MAX_HOPS) {
            metrics.dropped(dropReason, qos);
            return;
        }
        Interest tried = new Interest(
                group.neighborhood(),
                group.filter().topicFilter(),
                group.filter().share(),
                subscriptions.edge());
        metrics.rerouted("edge");
        budget.addReroute(
                origin.offset(),
                writer.reroute(qos, EntityId.of(entity), framed, new RerouteHeader(tried, origin.hops() + 1))
                        .whenComplete((done, failure) -> {
                            if (failure != null) {
                                metrics.dropped(DropReason.NOT_REROUTED, qos);
                            }
                        }));
    }

    /** When something was last rerouted, milliseconds since 1970; 0 for never. */
    long reroutedAt() {
        return reroutedAt;
    }
}
