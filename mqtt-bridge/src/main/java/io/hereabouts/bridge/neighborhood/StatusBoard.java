package io.hereabouts.bridge.neighborhood;

import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.mqtt.SystemTopics;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Keeps the status of each neighborhood that this edge's clients subscribe to, and decides which clients are sent that
 * status.
 *
 * <p>A client subscribes to {@code $hereabouts/neighborhoods/<neighborhood-id>}, or uses wildcards. It then receives
 * the status of its own neighborhoods, once at the start and again after each change. Confined to the edge loop.
 */
final class StatusBoard {

    public interface Output {
        /**
         * Sends a status to one client.
         *
         * @param neighborhoodId the client's name for the neighborhood
         */
        void send(String client, String topic, String neighborhoodId, byte[] json);
    }

    private final SubscriptionTable subscriptions;
    private final BiPredicate<String, NeighborhoodId> mayInspect;
    private final Output output;
    private final Map<NeighborhoodId, Status> known = new HashMap<>();

    /**
     * Creates a board without statuses.
     *
     * @param mayInspect returns whether a client may see the whole status of a neighborhood; otherwise it gets only the
     *     field {@code state}, and the warning of its geofence
     */
    StatusBoard(SubscriptionTable subscriptions, BiPredicate<String, NeighborhoodId> mayInspect, Output output) {
        this.mayInspect = mayInspect;
        this.subscriptions = subscriptions;
        this.output = output;
    }

    /**
     * Records the status from a resolver's answer to a new interest, without notifying clients. Such an answer does not
     * list missing references, so it keeps those of a status with the same world version. The size and the warning can
     * change without a new world version, if a reference moves.
     */
    public void resolved(Status status) {
        known.merge(status.neighborhood(), status, (before, now) -> {
            if (before.worldVersion() != now.worldVersion()) {
                return before.worldVersion() < now.worldVersion() ? now : before;
            }
            return new Status(
                    now.neighborhood(),
                    now.entities(),
                    now.worldVersion(),
                    before.missing(),
                    before.reason(),
                    now.warning());
        });
    }

    /** Records a status that the resolver has sent after a change of the world, and notifies the subscribers. */
    public void changed(Status status) {
        Status before = known.put(status.neighborhood(), status);
        if (!status.equals(before)) {
            Set<Name> sent = new HashSet<>();
            boolean hasNewState = before == null || !before.getState().equals(status.getState());
            subscriptions.forEachOf(status.neighborhood(), subscription -> {
                // A client that may not inspect the neighborhood is notified only when the field "state" changes.
                // Otherwise the mere arrival of a status would reveal that an entity has entered or left.
                if ((hasNewState || mayInspect(subscription)) && sent.add(Name.of(subscription))) {
                    send(subscription);
                }
            });
            if (before == null || !before.warning().equals(status.warning())) {
                for (Subscription subscription : subscriptions.withArea(status.neighborhood())) {
                    if (subscription.constraint().geofence() instanceof Geofence.AroundEntity around
                            && around.id().equals(status.neighborhood())
                            && sent.add(Name.of(subscription))) {
                        send(subscription);
                    }
                }
            }
        }
    }

    /** Returns whether a subscriber may see the whole status of its subscription. */
    boolean mayInspect(Subscription subscription) {
        return mayInspect.test(subscription.client(), subscription.constraint().granted());
    }

    /**
     * Returns the warnings that a subscriber may see, or an empty string. Every client with a geofence around an entity
     * may know that the entity has no position.
     */
    String warningFor(Subscription subscription) {
        Constraint constraint = subscription.constraint();
        return Stream.of(
                        constraint.geofence() instanceof Geofence.AroundEntity around ? known.get(around.id()) : null,
                        mayInspect(subscription) ? known.get(constraint.described()) : null)
                .filter(Objects::nonNull)
                .map(Status::warning)
                .filter(warning -> !warning.isEmpty())
                .distinct()
                .collect(Collectors.joining("; "));
    }

    /** Returns the last known status of a neighborhood, or empty if this edge has none. */
    Optional<Status> of(NeighborhoodId neighborhood) {
        return Optional.ofNullable(known.get(neighborhood));
    }

    /**
     * Sends the initial statuses after a SUBSCRIBE. Both a new subscription with a neighborhood and a new subscription
     * to status topics can require them.
     */
    public void subscribed(Subscription... subscribed) {
        Set<Name> sent = new HashSet<>();
        for (Subscription subscription : subscribed) {
            if (subscription.mayMatchStatuses()) {
                sendAll(subscription.client(), subscription.topicFilter()::matches, sent);
            } else if (sent.add(Name.of(subscription))) {
                send(subscription);
            }
        }
    }

    /** Sends the client the status of each of its neighborhoods whose status topic name passes {@code chosen}. */
    public void sendAll(String client, Predicate<String> chosen) {
        sendAll(client, chosen, new HashSet<>());
    }

    private void sendAll(String client, Predicate<String> chosen, Set<Name> sent) {
        for (Subscription subscription : subscriptions.ofClient(client)) {
            if (subscription.name().map(SystemTopics::status).filter(chosen).isPresent()
                    && sent.add(Name.of(subscription))) {
                send(subscription);
            }
        }
    }

    private Stream<TopicFilter> filtersOf(String client) {
        return subscriptions.statusSubscriptionsOf(client).stream().map(Subscription::topicFilter);
    }

    /** Discards the statuses of all neighborhoods except the given ones. */
    public void retain(Set<NeighborhoodId> held) {
        known.keySet().retainAll(held);
    }

    private void send(Subscription subscription) {
        Status status = known.get(subscription.constraint().described());

        if (status == null || !subscription.constraint().described().hasMembers()) {
            return;
        }
        String id = subscription.name().orElseThrow();
        String topic = SystemTopics.status(id);
        if (filtersOf(subscription.client()).anyMatch(filter -> filter.matches(topic)) && isTopicName(topic)) {
            boolean isWhole = mayInspect(subscription);
            // The client knows a neighborhood that follows moving references by the id of the descriptor that it sent.
            Status shown = status.as(subscription.constraint().granted(), warningFor(subscription));
            output.send(subscription.client(), topic, id, isWhole ? shown.json() : shown.stateJson());
        }
    }

    /**
     * Returns whether a status topic is a valid topic name. It may not be, because the client's {@code neighborhood-id}
     * can be too long or have too many levels.
     */
    private static boolean isTopicName(String topic) {
        try {
            TopicName.parse(topic);
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /**
     * A client's neighborhood under the id that the client gave it. Used as a key, so that the client gets only one
     * status even if several of its subscriptions have that neighborhood.
     */
    private record Name(String client, NeighborhoodId neighborhood, Optional<String> id) {
        static Name of(Subscription subscription) {
            return new Name(subscription.client(), subscription.constraint().described(), subscription.name());
        }
    }
}
