package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Delivers retained publications to subscriptions that did not get them when they were published, and never an older
 * one after a newer one of the same topic name and entity. {@link RetainedFeed} finds the candidates where the Kafka
 * topics are read; what has been delivered is known here. Has no I/O. Owned by the edge's thread.
 */
final class RetainedDeliveries {

    /** Requests to the reader of the Kafka topics; they do not hold up the edge's thread. */
    public interface Requests {
        void subscribed(RetainedRequest wanted);

        /**
         * There are subscriptions to these neighborhoods, which are to get what is retained about entities that come
         * into them.
         */
        void follow(Set<NeighborhoodId> neighborhoods);
    }

    private static final int NEVER = 2;

    /** How many ended subscriptions are remembered at most, beside as many as there are. */
    private static final int SLACK = 1_000;

    private final SubscriptionTable subscriptions;
    private final RetainedTable table;
    private final Outboxes outboxes;
    private final Requests requests;
    private final LastDeliveredPositions live = new LastDeliveredPositions();
    private final Map<Subscription.Key, Long> since = new HashMap<>();
    private long clock;

    RetainedDeliveries(SubscriptionTable subscriptions, RetainedTable table, Outboxes outboxes, Requests requests) {
        this.subscriptions = subscriptions;
        this.table = table;
        this.outboxes = outboxes;
        this.requests = requests;
    }

    /**
     * A subscription begins to be served. With Retain Handling 1, it counts as new if its id stands for another
     * neighborhood than before.
     *
     * @param before the one with the same key that it replaces
     * @param afterSuback what comes live before the SUBACK counts as delivered, too
     */
    public void subscribed(Subscription subscription, @Nullable Subscription before, Executor afterSuback) {
        boolean isNew = before == null || !before.constraint().demandsSame(subscription.constraint());
        int handling = subscription.options().retainHandling();
        boolean wants = handling == 0 || (handling == 1 && isNew);
        clock++;
        if (isNew || wants) {
            since.put(subscription.key(), clock);
        }
        RetainedRequest request = new RetainedRequest(subscription, clock, wants);
        afterSuback.execute(() -> requests.subscribed(request));
    }

    /**
     * A publication has come when it was published, not as a retained one, for the subscriptions to these
     * neighborhoods.
     */
    public void live(String entity, Publication publication, SourcePosition position, List<Long> handles) {
        // also if it is not retained: an older one that is may be in flight
        if (publication.getRetain() || !table.isEmpty()) {
            live.record(new RetainedKey(publication.getTopic(), entity), position, handles, ++clock);
        }
    }

    /** Records a delivery that is live; returns the handles unchanged. */
    List<Long> intercept(Routed routed, List<Long> handles, boolean isLive) {
        if (isLive) {
            live(routed.message().key(), routed.message().publication(), routed.position(), handles);
        }
        return handles;
    }

    /** Entities are no longer in a neighborhood. */
    public void left(NeighborhoodId neighborhood, Collection<String> entities) {
        entities.forEach(entity -> live.left(neighborhood.handle(), entity));
    }

    /**
     * Forgets ended subscriptions if there are many, and notifies the reader of the relevant neighborhoods.
     *
     * @param neighborhoods those that there are subscriptions to
     */
    public void sweep(Set<NeighborhoodId> neighborhoods) {
        if (since.size() > 2 * subscriptions.size() + SLACK) {
            since.keySet().removeIf(key -> subscriptions.get(key) == null);
        }
        requests.follow(neighborhoods);
    }

    /** Delivers the publications to the subscriptions that are missing them. */
    public void deliver(List<RetainedCandidate> all, long now) {
        all.forEach(each -> deliver(each, now));
        outboxes.flush();
    }

    private void deliver(RetainedCandidate deliver, long now) {
        Retained retained = deliver.retained();
        RetainedKey key = retained.key();
        Set<Subscription> to = new LinkedHashSet<>();
        for (Subscription requested : deliver.subscriptions()) {
            Subscription current = subscriptions.get(requested.key());
            if (current != null && current.constraint().demandsSame(requested.constraint())) {
                to.add(current);
            }
        }
        deliver.neighborhoods()
                .forEach((neighborhood, asOf) -> subscriptions.forEachCandidate(
                        neighborhood.handle(), key.topic(), retained.location(), subscription -> {
                            if (subscription.neighborhood().equals(neighborhood)
                                    && subscription.options().retainHandling() != NEVER
                                    && since(subscription) <= asOf) {
                                to.add(subscription);
                            }
                        }));
        to.removeIf(subscription -> live.reached(
                key, retained.position(), subscription.neighborhood().handle(), since(subscription)));

        // before it is decoded
        to.removeIf(subscription -> !retained.mayBeIn(subscriptions.areaOf(subscription)));
        if (to.isEmpty()) {
            return;
        }
        Message message = retained.message();
        for (Subscription subscription : to) {
            outboxes.fanOut()
                    .retained(subscription, message)
                    .ifPresent(recipient -> outboxes.offer(recipient, retained.ref(), message, now));
        }
    }

    private long since(Subscription subscription) {
        return since.getOrDefault(subscription.key(), 0L);
    }
}
