package io.hereabouts.bridge.neighborhood;

import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What this edge knows of the neighborhoods that it holds, and which clients subscribe to their status. A client
 * subscribes to {@code $hereabouts/neighborhoods/<neighborhood-id>}, or with wildcards, and receives the status of its
 * own neighborhoods: at once, and whenever it changes. Owned by one thread.
 */
final class StatusBoard {

    /**
     * Topic filters that a client may have here: at each change each of them is compared with each of its
     * neighborhoods.
     */
    static final int MAX_FILTERS = 100;

    /** Sends statuses to clients. */
    public interface Output {
        /** @param neighborhoodId as the client named it */
        void send(String client, String topic, String neighborhoodId, byte[] json);
    }

    private final SubscriptionTable subscriptions;
    private final Output output;
    private final Map<NeighborhoodId, Status> known = new HashMap<>();
    /** By client its topic filters, and whether the broker has stored them. */
    private final Map<String, Map<TopicFilter, Boolean>> wanted = new HashMap<>();

    /** @param subscriptions that are served */
    StatusBoard(SubscriptionTable subscriptions, Output output) {
        this.subscriptions = subscriptions;
        this.output = output;
    }

    /** The resolver has answered a request for the neighborhood. That says nothing about references that are gone. */
    public void resolved(Status status) {
        known.merge(
                status.neighborhood(),
                status,
                (before, now) -> before.worldVersion() < now.worldVersion() ? now : before);
    }

    /** The resolver reports the status of the neighborhood without having been asked. */
    public void changed(Status status) {
        Status before = known.put(status.neighborhood(), status);
        if (!status.equals(before) && !wanted.isEmpty()) {
            Set<Name> sent = new HashSet<>();
            subscriptions.forEachOf(status.neighborhood(), subscription -> {
                if (sent.add(Name.of(subscription))) {
                    send(subscription);
                }
            });
        }
    }

    /** The last status of a neighborhood that this edge holds. */
    Optional<Status> of(NeighborhoodId neighborhood) {
        return Optional.ofNullable(known.get(neighborhood));
    }

    /** The subscription is served from now on. */
    public void subscribed(Subscription subscription) {
        send(subscription);
    }

    /**
     * The client subscribes to the status of its neighborhoods whose status topics match the topic filter.
     *
     * @return false if it has {@value #MAX_FILTERS} topic filters already; then nothing has changed
     */
    public boolean subscribe(String client, TopicFilter filter) {
        Map<TopicFilter, Boolean> filters = wanted.computeIfAbsent(client, c -> new HashMap<>());
        if (filters.size() >= MAX_FILTERS && !filters.containsKey(filter)) {
            return false;
        }
        filters.putIfAbsent(filter, false);
        return true;
    }

    /** The broker has stored the topic filter: sends the client the status of its neighborhoods that match. */
    public void stored(String client, TopicFilter filter) {
        wanted.computeIfAbsent(client, c -> new HashMap<>()).put(filter, true);
        Set<Name> sent = new HashSet<>();
        for (Subscription subscription : subscriptions.ofClient(client)) {
            if (subscription
                            .name()
                            .map(HiddenTopics::status)
                            .filter(filter::matches)
                            .isPresent()
                    && sent.add(Name.of(subscription))) {
                send(subscription);
            }
        }
    }

    /** For each client, the topic filters that the broker has stored; a copy. */
    public Map<String, Set<TopicFilter>> sent() {
        Map<String, Set<TopicFilter>> sent = new HashMap<>();
        wanted.forEach((client, filters) -> filters.forEach((filter, stored) -> {
            if (stored) {
                sent.computeIfAbsent(client, c -> new HashSet<>()).add(filter);
            }
        }));
        return sent;
    }

    /** The client does not want that any more. */
    public void unsubscribe(String client, String topicFilter) {
        wanted.computeIfPresent(client, (c, filters) -> {
            filters.keySet().removeIf(filter -> filter.value().equals(topicFilter));
            return filters.isEmpty() ? null : filters;
        });
    }

    /** The client's session has ended. */
    public void sessionEnded(String client) {
        wanted.remove(client);
    }

    /** Forgets all other neighborhoods. */
    public void retain(Set<NeighborhoodId> held) {
        known.keySet().retainAll(held);
    }

    private void send(Subscription subscription) {
        Status status = known.get(subscription.neighborhood());
        Map<TopicFilter, Boolean> filters = wanted.get(subscription.client());
        if (status == null || filters == null || subscription.name().isEmpty()) {
            return;
        }
        String id = subscription.name().get();
        String topic = HiddenTopics.status(id);
        if (filters.entrySet().stream()
                .anyMatch(filter -> filter.getValue() && filter.getKey().matches(topic))) {
            output.send(subscription.client(), topic, id, status.json());
        }
    }

    /**
     * A neighborhood under the id that a client gave it. Several subscriptions may have it in common; the client is
     * notified once.
     */
    private record Name(String client, NeighborhoodId neighborhood, Optional<String> id) {
        static Name of(Subscription subscription) {
            return new Name(subscription.client(), subscription.neighborhood(), subscription.name());
        }
    }
}
