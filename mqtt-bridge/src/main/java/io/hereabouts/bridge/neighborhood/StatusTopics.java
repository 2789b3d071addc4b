package io.hereabouts.bridge.neighborhood;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.SubscriptionListener;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the status of neighborhoods to the clients that subscribe below {@code $hereabouts/neighborhoods/}.
 * Confined to the edge loop.
 */
public final class StatusTopics implements SessionListener, SubscriptionListener {

    /** Sends a message to one client, given the client's subscriptions that match the message's topic name. */
    public interface Sender {
        void send(List<Subscription> matching, Publication message);
    }

    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final Interests interests;
    private final SubscriptionTable subscriptions;
    private final ClientTable sessions;
    private final Sender sender;
    private final StatusBoard board;
    private final List<Subscription> ofPacket = new ArrayList<>();

    public StatusTopics(
            EdgeConfig config,
            EdgeLoop loop,
            Interests interests,
            SubscriptionTable subscriptions,
            ClientTable sessions,
            Sender sender) {
        this.config = config;
        this.loop = loop;
        this.interests = interests;
        this.subscriptions = subscriptions;
        this.sessions = sessions;
        this.board = new StatusBoard(subscriptions, this::mayInspect, this::send);
        this.sender = sender;
        loop.every(EdgeLoop.SWEEP, () -> board.retain(interests.neighborhoods()));
    }

    private boolean mayInspect(String client, NeighborhoodId neighborhood) {
        return sessions.of(client).grants().mayInspect(neighborhood);
    }

    private void send(String client, String topic, String neighborhoodId, byte[] json) {
        List<Subscription> matching = subscriptions.statusSubscriptionsOf(client).stream()
                .filter(each -> each.topicFilter().matches(topic))
                .toList();
        var id = new UserProperty(config.names().neighborhoodId(), neighborhoodId);
        sender.send(
                matching,
                new Publication(
                        topic,
                        null,
                        null,
                        "",
                        "",
                        config.edge().value(),
                        0,
                        false,
                        loop.now(),
                        null,
                        1,
                        "application/json",
                        null,
                        null,
                        List.of(id),
                        ByteBuffer.wrap(json)));
    }

    /**
     * Returns the status of a neighborhood. Returns empty if this edge has no status for it, or if the client may not
     * inspect the neighborhood.
     */
    public Optional<NeighborhoodStatus> of(String client, NeighborhoodId neighborhood) {
        loop.assertInLoop();
        return board.of(neighborhood)
                .filter(status -> mayInspect(client, neighborhood))
                .map(status -> new NeighborhoodStatus(
                        neighborhood.value(),
                        status.worldVersion(),
                        status.entities(),
                        status.missing(),
                        status.reason(),
                        status.warning(),
                        null));
    }

    /**
     * The resolver's information about a new subscription, for its SUBACK.
     *
     * @param warning empty if there is none
     * @param entities the size of the neighborhood; empty if there is none, or if the client may not inspect it
     */
    public record Summary(String warning, OptionalInt entities) {}

    /** Returns what the SUBACK says about a subscription that the client was authorized to request. */
    public Summary summary(Subscription wanted) {
        loop.assertInLoop();
        Subscription served = Optional.ofNullable(subscriptions.get(wanted.key()))
                .filter(present -> present.constraint().demandsSame(wanted.constraint()))
                .orElse(wanted);
        Constraint constraint = served.constraint();
        Optional<Status> status = board.of(constraint.described())
                .filter(known -> constraint.described().hasMembers() && board.mayInspect(served));
        return new Summary(
                board.warningFor(served),
                status.isPresent() && constraint.neighborhood().hasMembers()
                        ? OptionalInt.of(status.get().entities())
                        : OptionalInt.empty());
    }

    /**
     * Records the status from a resolver's answer to an interest. Call it before {@link Interests} processes the
     * same answer, because the neighborhood is looked up by the pending request.
     */
    public void resolved(Resolved answer) {
        loop.assertInLoop();
        NeighborhoodId neighborhood = interests.requested(answer.getRequestId());
        if (neighborhood != null && answer.getReasonCode() == ReasonCode.SUCCESS.code()) {
            board.resolved(new Status(
                    neighborhood,
                    answer.getEntityCount(),
                    answer.getWorldVersion(),
                    List.of(),
                    "",
                    MovingReferences.withoutFlag(answer.getReasonString())));
        }
    }

    /** Publishes a status that a resolver reports after the world has changed or a reference has moved. */
    public void changed(NeighborhoodStatus status) throws UndecodableException {
        loop.assertInLoop();
        try {
            board.changed(new Status(
                    NeighborhoodId.of(status.getNeighborhood()),
                    status.getEntityCount(),
                    status.getWorldVersion(),
                    status.getMissing(),
                    status.getFailure(),
                    MovingReferences.withoutFlag(status.getWarning())));
        } catch (IllegalArgumentException e) {
            throw new UndecodableException("status: " + e.getMessage());
        }
    }

    @Override
    public void subscribed(Subscription subscription, @Nullable Subscription replaced, Executor afterSuback) {
        afterSuback.execute(() -> ofPacket.add(subscription));
    }

    @Override
    public void acknowledged() {
        board.subscribed(ofPacket.toArray(Subscription[]::new));
        ofPacket.clear();
    }

    /**
     * Sends the current statuses to a client that has connected, because statuses are not queued while it is offline.
     */
    @Override
    public void connected(String client) {
        if (!subscriptions.statusSubscriptionsOf(client).isEmpty()) {
            board.sendAll(client, topic -> true);
        }
    }
}
