package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the clients that get a publication, from the neighborhoods that it matched: one copy for each client, however
 * many of its subscriptions match. The cost is in proportion to the matching subscriptions. Stateless.
 */
public final class FanOut {

    /** Routers have decided on the neighborhood, since only subscriptions with one of their handles are tested. */
    private record Matched(Publication publication) implements Constraint.Candidate {
        @Override
        public boolean isIn(NeighborhoodId neighborhood) {
            return true;
        }
    }

    private static final Comparator<Subscription> BY_STRENGTH = Comparator.comparing(
            Subscription::options,
            Comparator.comparingInt(Subscription.Options::qos).thenComparing(Subscription.Options::retainAsPublished));

    private FanOut() {}

    /**
     * The copies, in no particular order. Of a group that shares a subscription, one member gets a copy, besides any
     * other copy that it gets (MQTT 5.0 §4.8.2). {@link Rendezvous} chooses the member by the entity, or by the
     * publication if it has none, among those that are connected if there are any.
     *
     * @param handles of the neighborhoods and groups that routers have matched
     * @param connected whether a client is connected
     */
    public static List<Recipient> expand(
            SubscriptionTable table, List<Long> handles, Message message, Predicate<String> connected) {
        Publication publication = message.publication();
        Matched matched = new Matched(publication);
        List<Subscription> unshared = new ArrayList<>();
        List<Recipient> recipients = new ArrayList<>();
        for (long handle : handles) {
            List<Subscription> members = new ArrayList<>(0);
            table.forEachMatching(handle, publication.getTopic(), subscription -> {
                if (subscription.constraint().matches(matched) && !isLocal(subscription, publication)) {
                    (subscription.isShared() ? members : unshared).add(subscription);
                }
            });
            if (!members.isEmpty()) {
                recipients.add(recipient(ofChosenMember(members, message, connected), publication.getQos()));
            }
        }
        Map<String, List<Subscription>> overlapping = new LinkedHashMap<>();
        for (Subscription subscription : unshared) {
            if (unshared.size() == 1 || table.countOf(subscription.client()) == 1) {
                recipients.add(recipient(subscription, publication.getQos(), retain(subscription)));
            } else {
                overlapping
                        .computeIfAbsent(subscription.client(), client -> new ArrayList<>(2))
                        .add(subscription);
            }
        }
        overlapping.values().forEach(ofClient -> recipients.add(recipient(ofClient, publication.getQos())));
        return recipients;
    }

    /** The recipient of a retained publication; empty if No Local excludes it. */
    public static Optional<Recipient> retained(Subscription subscription, Publication publication) {
        return isLocal(subscription, publication)
                ? Optional.empty()
                : Optional.of(recipient(subscription, publication.getQos(), RetainFlag.RETAINED));
    }

    /** Whether No Local applies (MQTT 5.0 §3.8.3.1); never to a publication that did not come over MQTT. */
    private static boolean isLocal(Subscription subscription, Publication publication) {
        return subscription.options().noLocal()
                && !publication.getEdge().isEmpty()
                && subscription.client().equals(publication.getPublisher());
    }

    private static List<Subscription> ofChosenMember(
            List<Subscription> members, Message message, Predicate<String> connected) {
        String key = message.hasEntity() ? message.key() : message.publication().getPublicationId();
        List<String> clients = members.stream().map(Subscription::client).toList();
        String chosen = Rendezvous.choose(clients, Rendezvous.hash(key), Rendezvous::hash, connected);
        return members.stream().filter(member -> member.client().equals(chosen)).toList();
    }

    private static Recipient recipient(Subscription subscription, int publishedQos, RetainFlag retain) {
        Integer identifier = subscription.options().identifier();
        return new Recipient(
                subscription.client(),
                Math.min(publishedQos, subscription.options().qos()),
                subscription.name().map(List::of).orElse(List.of()),
                identifier == null ? List.of() : List.of(identifier),
                retain,
                subscription.isShared() ? subscription.group() : null);
    }

    /** The strongest of a client's subscriptions decides on QoS and RETAIN. */
    private static Recipient recipient(List<Subscription> subscriptions, int publishedQos) {
        Subscription strongest = Collections.max(subscriptions, BY_STRENGTH);
        Recipient one = recipient(strongest, publishedQos, retain(strongest));
        if (subscriptions.size() == 1) {
            return one;
        }
        return new Recipient(
                one.client(),
                one.qos(),
                subscriptions.stream()
                        .flatMap(each -> each.name().stream())
                        .distinct()
                        .toList(),
                subscriptions.stream()
                        .flatMap(each -> Stream.ofNullable(each.options().identifier()))
                        .distinct()
                        .toList(),
                one.retain(),
                one.group());
    }

    private static RetainFlag retain(Subscription subscription) {
        return subscription.options().retainAsPublished() ? RetainFlag.AS_PUBLISHED : RetainFlag.CLEARED;
    }
}
