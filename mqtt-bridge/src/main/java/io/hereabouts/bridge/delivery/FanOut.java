package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.schemas.avro.Publication;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the clients that get a publication, from the neighborhoods that it matched: one copy for each client, however
 * many of its subscriptions match. The cost is in proportion to the matching subscriptions. Stateless.
 */
public final class FanOut {

    /**
     * A publication, and what routers have matched it with.
     *
     * @param handles of the neighborhoods and groups
     */
    public record Matched(List<Long> handles, String entity, Publication publication) implements Constraint.Candidate {

        /** Always: only subscriptions with one of the handles are tested, and for those a router has decided. */
        @Override
        public boolean isIn(NeighborhoodId neighborhood) {
            return true;
        }
    }

    private static final Comparator<Subscription.Options> BY_STRENGTH =
            Comparator.comparingInt(Subscription.Options::qos).thenComparing(Subscription.Options::retainAsPublished);

    private FanOut() {}

    /**
     * The copies, in no particular order. Of a group that shares a subscription, one member gets a copy, besides any
     * other copy that it gets (MQTT 5.0 §4.8.2). {@link Rendezvous} chooses the member by the entity, among those that
     * are connected if there are any.
     *
     * @param connected whether a client is connected
     */
    public static List<Recipient> expand(SubscriptionTable table, Matched matched, Predicate<String> connected) {
        Map<String, List<Subscription>> byClient = new LinkedHashMap<>();
        List<Recipient> recipients = new ArrayList<>();
        for (long handle : matched.handles()) {
            List<Subscription> members = new ArrayList<>(0);
            table.forEachMatching(handle, matched.publication().getTopic(), subscription -> {
                if (!subscription.constraint().matches(matched)) {
                    return;
                }
                if (subscription.isShared()) {
                    members.add(subscription);
                } else if (!isLocal(subscription, matched.publication())) {
                    byClient.computeIfAbsent(subscription.client(), c -> new ArrayList<>(2))
                            .add(subscription);
                }
            });
            chosen(members, matched.entity(), connected)
                    .ifPresent(client -> recipients.add(recipient(
                            client,
                            ofClient(members, client),
                            matched.publication().getQos())));
        }
        byClient.forEach((client, subscriptions) -> recipients.add(
                recipient(client, subscriptions, matched.publication().getQos())));
        return recipients;
    }

    /** The recipient of a publication for one subscription alone; empty if No Local excludes it. */
    public static Optional<Recipient> to(Subscription subscription, Publication publication) {
        return isLocal(subscription, publication)
                ? Optional.empty()
                : Optional.of(recipient(subscription.client(), List.of(subscription), publication.getQos()));
    }

    /** Whether No Local applies (MQTT 5.0 §3.8.3.1); never to a publication that did not come over MQTT. */
    private static boolean isLocal(Subscription subscription, Publication publication) {
        return subscription.options().noLocal()
                && !publication.getEdge().isEmpty()
                && subscription.client().equals(publication.getPublisher());
    }

    private static Optional<String> chosen(List<Subscription> members, String entity, Predicate<String> connected) {
        if (members.isEmpty()) {
            return Optional.empty();
        }
        Set<String> clients = new LinkedHashSet<>();
        members.forEach(member -> clients.add(member.client()));
        return Optional.ofNullable(Rendezvous.choose(clients, Rendezvous.hash(entity), Rendezvous::hash, connected));
    }

    private static List<Subscription> ofClient(List<Subscription> members, String client) {
        return members.stream().filter(member -> member.client().equals(client)).toList();
    }

    private static Recipient recipient(String client, List<Subscription> subscriptions, int publishedQos) {
        Subscription via = subscriptions.get(0);
        List<String> ids = new ArrayList<>(subscriptions.size());
        List<Integer> identifiers = new ArrayList<>(subscriptions.size());
        for (Subscription subscription : subscriptions) {
            if (BY_STRENGTH.compare(subscription.options(), via.options()) > 0) {
                via = subscription;
            }
            subscription.name().filter(name -> !ids.contains(name)).ifPresent(ids::add);
            Integer identifier = subscription.options().identifier();
            if (identifier != null && !identifiers.contains(identifier)) {
                identifiers.add(identifier);
            }
        }
        return new Recipient(client, Math.min(publishedQos, via.options().qos()), ids, identifiers, via);
    }
}
