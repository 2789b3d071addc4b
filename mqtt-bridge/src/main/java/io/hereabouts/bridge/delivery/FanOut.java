package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Finds the clients that get a publication, from the neighborhoods and regions that it matched: one copy for each
 * client, however many of its subscriptions match. The cost is in proportion to the candidates: the subscriptions near
 * its location or, if those are fewer, the clients near its geofence. Owned by the edge's thread.
 */
public final class FanOut {

    /** Up to so many subscriptions are tested without asking where clients are. */
    private static final int FEW = 32;

    private static final Comparator<Subscription> BY_STRENGTH = Comparator.comparing(
            Subscription::options,
            Comparator.comparingInt(Subscription.Options::qos).thenComparing(Subscription.Options::retainAsPublished));

    private final SubscriptionTable table;
    private final SessionTable sessions;
    private final EdgeMetrics metrics;
    private final ExactTests tests;

    /** @param nanos a monotonic clock, for the time that each client's tests take */
    public FanOut(SubscriptionTable table, SessionTable sessions, EdgeMetrics metrics, LongSupplier nanos) {
        this.table = table;
        this.sessions = sessions;
        this.metrics = metrics;
        this.tests = new ExactTests(table, metrics, nanos);
    }

    /**
     * The copies, in no particular order. Of a group that shares a subscription, one member gets a copy, besides any
     * other copy that it gets (MQTT 5.0 §4.8.2). {@link Rendezvous} chooses the member by the entity, or by the
     * publication if it has none, among those that are connected if there are any.
     *
     * @param handles of the neighborhoods and groups that routers have matched
     *
     */
    public List<Recipient> expand(List<Long> handles, Message message) {
        return expand(handles, message, client -> true);
    }

    /** The same for some clients only. */
    List<Recipient> expand(List<Long> handles, Message message, Predicate<String> clients) {
        Publication publication = message.publication();
        List<Subscription> unshared = new ArrayList<>();
        List<Recipient> recipients = new ArrayList<>();
        for (long handle : handles) {
            List<Subscription> members = new ArrayList<>(0);
            forEachCandidate(handle, message, subscription -> {
                if (clients.test(subscription.client()) && matches(subscription, message)) {
                    (subscription.isShared() ? members : unshared).add(subscription);
                }
            });
            if (!members.isEmpty()) {
                recipients.add(recipient(ofChosenMember(members, message), publication.getQos()));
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

    private void forEachCandidate(long handle, Message message, Consumer<Subscription> each) {
        String topic = message.publication().getTopic();
        int unfenced = message.geofence() == null ? 0 : table.countUnfenced(handle, topic);
        Optional<Set<String>> near = unfenced > FEW
                ? table.locations().candidates(Objects.requireNonNull(message.geofence()), unfenced)
                : Optional.empty();
        int[] count = {0};
        Consumer<Subscription> counting = each.andThen(candidate -> count[0]++);
        if (near.isPresent() && near.get().stream().mapToLong(table::countOf).sum() <= (long) FEW * unfenced) {
            Set<String> clients = new HashSet<>(near.get());
            clients.addAll(table.fieldEdges());
            for (String client : clients) {
                for (Subscription subscription : table.ofClient(client)) {
                    if (subscription.isRouted()
                            && subscription.topicFilter().matches(topic)
                            && subscription.handle() == handle) {
                        counting.accept(subscription);
                    }
                }
            }
        } else {
            table.forEachCandidate(handle, topic, message.location(), counting);
        }
        metrics.candidates(count[0]);
    }

    /** Routers have decided on the neighborhood, since only subscriptions with one of their handles are tested. */
    private boolean matches(Subscription subscription, Message message) {
        return !isLocal(subscription, message.publication())
                && isInside(subscription.client(), message)
                && tests.meets(subscription, message);
    }

    /** Whether the client is inside the message's geofence now, if that has one. */
    public boolean isInside(String client, Message message) {
        return tests.isInside(client, message);
    }

    public boolean isConnected(String client) {
        return sessions.isConnected(client);
    }

    /** The recipient of a retained publication in the subscription's neighborhood; empty if it does not match. */
    public Optional<Recipient> retained(Subscription subscription, Message message) {
        return matches(subscription, message)
                ? Optional.of(recipient(subscription, message.publication().getQos(), RetainFlag.RETAINED))
                : Optional.empty();
    }

    /** Whether No Local applies (MQTT 5.0 §3.8.3.1); never to a publication that did not come over MQTT. */
    private static boolean isLocal(Subscription subscription, Publication publication) {
        return subscription.options().noLocal()
                && !publication.getEdge().isEmpty()
                && (subscription.client().equals(publication.getPublisher())
                        || UplinkProtocol.isOrigin(subscription.client(), publication));
    }

    private List<Subscription> ofChosenMember(List<Subscription> members, Message message) {
        String key = message.hasEntity() ? message.key() : message.publication().getPublicationId();
        List<String> clients = members.stream().map(Subscription::client).toList();
        String chosen = Rendezvous.choose(clients, Rendezvous.hash(key), Rendezvous::hash, sessions::isConnected);
        return members.stream().filter(member -> member.client().equals(chosen)).toList();
    }

    private static Recipient recipient(Subscription subscription, int publishedQos, RetainFlag retain) {
        Integer identifier = subscription.options().identifier();
        return new Recipient(
                subscription.client(),
                Math.min(publishedQos, subscription.options().qos()),
                subscription.constraint().id() == null
                        ? List.of()
                        : List.of(subscription.constraint().id()),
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
                        .flatMap(each -> Stream.ofNullable(each.constraint().id()))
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
