package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.event.Detected;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds the clients that get a publication, from the neighborhoods and regions that it matched: one copy for each
 * client, however many of its subscriptions match. The cost is in proportion to the candidates: the subscriptions near
 * its location or, if those are fewer, the clients near its geofence. Owned by the edge's thread.
 */
public final class FanOut {

    /** Up to so many subscriptions are tested without asking where clients are. */
    private static final int FEW = 32;

    final Events events;
    final SessionTable sessions;

    private final SubscriptionTable table;
    private final EdgeMetrics metrics;
    private final ExactTests tests;

    /** @param quotas limit the CPU time that each client's tests take */
    public FanOut(SubscriptionTable table, SessionTable sessions, EdgeMetrics metrics, CpuQuotas quotas) {
        this.table = table;
        this.sessions = sessions;
        this.metrics = metrics;
        this.tests = new ExactTests(table, sessions, metrics, quotas);
        this.events = new Events(metrics, Events.MAX_BYTES, sessions::userOf);
        table.addListener(events);
    }

    /**
     * The copies, without events. Of a group that shares a subscription, one member gets a copy, besides any
     * other copy that it gets (MQTT 5.0 §4.8.2). {@link Rendezvous} chooses the member by the entity, or by the
     * publication if it has none, among those that are connected if there are any.
     *
     * @param handles of the neighborhoods and groups that routers have matched
     */
    public List<Recipient> expand(List<Long> handles, Message message) {
        return expand(handles, message, client -> true, List.of());
    }

    /** The copies for one client, with the events that the delivery causes for it. */
    public List<Recipient> expand(List<Long> handles, Routed routed, String client) {
        return expand(handles, routed.message(), name -> true, detect(handles, routed, client::equals)).stream()
                .filter(each -> each.client().equals(client))
                .toList();
    }

    /** The same for some subscriptions only, and with events. */
    List<Recipient> expand(
            List<Long> handles, Message message, Predicate<Subscription> included, List<Detected> detected) {
        Publication publication = message.publication();
        List<Subscription> unshared = new ArrayList<>();
        List<Recipient> recipients = new ArrayList<>();
        for (long handle : handles) {
            List<Subscription> members = new ArrayList<>(0);
            forEachCandidate(handle, message, subscription -> {
                if (included.test(subscription) && matches(subscription, message)) {
                    (subscription.isShared() ? members : unshared).add(subscription);
                }
            });
            if (!members.isEmpty()) {
                recipients.add(Recipients.of(ofChosenMember(members, message), publication.getQos()));
            }
        }
        Map<String, Recipients> overlapping = new LinkedHashMap<>();
        for (Subscription subscription : unshared) {
            if ((unshared.size() == 1 && detected.isEmpty()) || table.countOf(subscription.client()) == 1) {
                recipients.add(Recipients.of(subscription, publication.getQos()));
            } else {
                overlapping
                        .computeIfAbsent(subscription.client(), client -> new Recipients())
                        .matched(subscription);
            }
        }
        for (Detected event : detected) {
            Subscription subscription = event.subscription();
            if (!isLocal(subscription, publication) && tests.passes(subscription, message)) {
                overlapping
                        .computeIfAbsent(subscription.client(), client -> new Recipients())
                        .detected(event);
            }
        }
        overlapping.values().forEach(ofClient -> ofClient.addTo(recipients, publication.getQos()));
        return recipients;
    }

    /**
     * Advances the event state of sessions by a delivery, and returns its events.
     *
     * @param isNew whether a client's session has not had it
     */
    List<Detected> detect(List<Long> handles, Routed routed, Predicate<String> isNew) {
        Message message = routed.message();
        if (message.location() == null || events.isEmpty()) {
            return List.of();
        }
        return events.detect(message.publication().getTopic(), handles, routed.fix(), (client, detection) -> {
            if (isNew.test(client) && isInside(client, message)) {
                tests.detect(client, message, detection);
            }
        });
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
        return subscription.constraint().detection() == null
                && !isLocal(subscription, message.publication())
                && isInside(subscription.client(), message)
                && tests.meets(subscription, message);
    }

    /** Whether the client is inside the message's geofence now, if that has one. */
    public boolean isInside(String client, Message message) {
        return tests.isInside(client, message);
    }

    public Events events() {
        return events;
    }

    public boolean isConnected(String client) {
        return sessions.isConnected(client);
    }

    /** The recipient of a retained publication in the subscription's neighborhood; empty if it does not match. */
    public Optional<Recipient> retained(Subscription subscription, Message message) {
        return !subscription.constraint().isSuspended() && matches(subscription, message)
                ? Optional.of(Recipients.of(subscription, message.publication().getQos(), RetainFlag.RETAINED))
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
}
