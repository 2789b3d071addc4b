package io.hereabouts.bridge.neighborhood;

import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.PendingFilter;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionListener;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Publishes the status of neighborhoods to the clients that subscribe below {@code $hereabouts/neighborhoods/}. Owned
 * by the edge's thread, but for {@link #limit}, which moves there itself.
 */
public final class StatusTopics implements SessionListener, SubscriptionListener {

    /** Sends a status to one client. */
    public interface Sender {
        /** Completes with whether the broker had a subscription to deliver it by. */
        CompletionStage<Boolean> send(String client, String topic, String neighborhoodId, byte[] json);
    }

    private final EdgeRuntime runtime;
    private final Subscriptions subscriptions;
    private final StatusBoard board;
    private final List<Subscription> ofPacket = new ArrayList<>();

    public StatusTopics(EdgeRuntime runtime, Subscriptions subscriptions, Sender sender) {
        this.runtime = runtime;
        this.subscriptions = subscriptions;
        this.board = new StatusBoard(
                subscriptions.table(), subscriptions::mayInspect, (client, topic, id, json) -> sender.send(
                                client, topic, id, json)
                        .whenComplete((sent, failure) ->
                                runtime.metrics().status(failure == null && sent ? "sent" : "not_sent")));
        runtime.every(EdgeRuntime.SWEEP, () -> board.retain(subscriptions.neighborhoods()));
    }

    /**
     * Refuses a subscription to status topics if the client has too many.
     *
     * @param granted one set for each SUBSCRIBE, empty at first; belongs to the edge's thread
     */
    public PendingFilter limit(Subscription wanted, PendingFilter begun, Set<TopicFilter> granted) {
        CompletableFuture<PendingFilter.Verdict> verdict =
                runtime.loop().submit(() -> check(wanted.client(), wanted.topicFilter(), granted));
        return new PendingFilter(
                verdict.thenCompose(own -> own.code() == ReasonCode.SUCCESS ? begun.verdict() : verdict),
                begun.finish());
    }

    private PendingFilter.Verdict check(String client, TopicFilter filter, Set<TopicFilter> granted) {
        if (board.maySubscribe(client, filter, granted)) {
            granted.add(filter);
            return PendingFilter.Verdict.GRANTED;
        }
        runtime.metrics().refused("subscribe", "many_status_filters");
        return new PendingFilter.Verdict(
                ReasonCode.QUOTA_EXCEEDED,
                filter.value() + ": a client has at most " + StatusBoard.MAX_FILTERS + " topic filters below "
                        + HiddenTopics.STATUS);
    }

    /** The status of a neighborhood, if this edge holds the neighborhood and the client may inspect it. */
    public Optional<NeighborhoodStatus> of(String client, NeighborhoodId neighborhood) {
        return board.of(neighborhood)
                .filter(status -> subscriptions.mayInspect(client, neighborhood))
                .map(status -> new NeighborhoodStatus(
                        neighborhood.value(),
                        status.worldVersion(),
                        status.entities(),
                        status.missing(),
                        status.reason(),
                        status.warning(),
                        null));
    }

    /** Records the status in a resolver's answer. To be called while the request is still open. */
    public void resolved(Resolved answer) {
        NeighborhoodId neighborhood = subscriptions.requested(answer.getRequestId());
        if (neighborhood != null && answer.getReasonCode() == ReasonCode.SUCCESS.code()) {
            board.resolved(new Status(
                    neighborhood,
                    answer.getEntityCount(),
                    answer.getWorldVersion(),
                    List.of(),
                    "",
                    answer.getReasonString()));
        }
    }

    /** Publishes a status that a resolver reports after the world has changed. */
    public void changed(NeighborhoodStatus status) throws UndecodableException {
        try {
            board.changed(new Status(
                    NeighborhoodId.of(status.getNeighborhood()),
                    status.getEntityCount(),
                    status.getWorldVersion(),
                    status.getMissing(),
                    status.getFailure(),
                    status.getWarning()));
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

    /** Statuses are not stored with a session, so it may have missed some. */
    @Override
    public void connected(String client, boolean restored) {
        if (restored) {
            board.sendAll(client, topic -> true);
        }
    }
}
