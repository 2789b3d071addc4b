package io.hereabouts.bridge.delivery;

import com.google.common.base.Suppliers;
import io.hereabouts.bridge.event.Detected;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.event.ForgottenEntities;
import io.hereabouts.bridge.event.Gone;
import io.hereabouts.bridge.publish.RetainedClearing;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.event.Fix;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Event;
import io.hereabouts.model.share.Rendezvous;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.WaitingDelivery;
import io.hereabouts.schemas.mqtt.FixSources;
import io.hereabouts.schemas.mqtt.NewPlace;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.ConstraintFacts;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the clients that receive a publication, given the neighborhoods and regions that a router has matched. Each
 * client gets one copy, however many of its subscriptions match.
 *
 * <p>The cost is proportional to the number of candidates. These are the subscriptions near the publication's location,
 * or the clients near its geofence if those are fewer. Owned by the edge loop.
 */
public final class FanOut {

    /**
     * The largest number of subscriptions that are tested one by one against a message's geofence. With more
     * subscriptions, the index of client locations is used.
     */
    private static final int MAX_WITHOUT_INDEX = 32;

    private static final Comparator<WaitingDelivery> DELIVERY_ORDER = Comparator.comparingLong(
                    WaitingDelivery::getAppendedAt)
            .thenComparing(WaitingDelivery::getKafkaTopic)
            .thenComparingLong(WaitingDelivery::getOffset);

    /** The clients that connected with {@code upgrade-qos}, whose sessions treat QoS 0 publications as QoS 1. */
    private final Set<String> upgrading = new HashSet<>();

    private final SubscriptionTable table;
    private final ClientTable sessions;
    private final Events events;
    private final EdgeMetrics metrics;
    private final ConditionMatcher matcher;
    private final UserPropertyNames names;

    /**
     * @param quotas limits the CPU time for each client's geofences and content filters
     */
    public FanOut(
            SubscriptionTable table,
            ClientTable sessions,
            EdgeMetrics metrics,
            CpuQuotas quotas,
            UserPropertyNames names) {
        this.names = names;
        this.table = table;
        this.sessions = sessions;
        this.metrics = metrics;
        this.matcher = new ConditionMatcher(table, sessions, metrics, quotas);
        Predicate<String> isCatchingUp = client -> sessions.of(client).isCatchingUp();
        this.events = new Events(metrics, Events.MAX_BYTES, sessions::userOf, isCatchingUp);
        table.addListener(events);
    }

    public FailingFilters failingFilters() {
        return matcher.failingFilters();
    }

    /**
     * Returns the recipients of a message, without detecting events.
     *
     * <p>One member of each shared subscription gets a copy, in addition to any copy for its own subscriptions (MQTT
     * 5.0 §4.8.2). {@link Rendezvous} hashing of the entity, or else of the publication id, chooses that member.
     * Connected members are preferred.
     *
     * @param handles the numbers that identify the matched neighborhoods and shared subscription groups
     */
    public List<Recipient> expand(List<Long> handles, Message message) {
        return expand(handles, message, client -> true, List.of());
    }

    /**
     * Passes on the copies that report the events of fixes that have waited, oldest first. They precede the copies of
     * the delivery that has ended the wait.
     */
    public void expandWaited(List<Detected> detected, BiConsumer<Waited, Recipient> each) {
        Map<WaitingDelivery, List<Detected>> byDelivery = new TreeMap<>(DELIVERY_ORDER);
        for (Detected event : detected) {
            if (event.waited() != null) {
                byDelivery
                        .computeIfAbsent(event.waited(), first -> new ArrayList<>())
                        .add(new Detected(event.subscription(), event.event(), event.covered()));
            }
        }
        byDelivery.forEach((delivery, its) -> decode(delivery)
                .ifPresent(waited -> expand(List.of(), waited.message(), none -> false, its)
                        .forEach(recipient -> each.accept(waited, recipient))));
    }

    /** Returns the events of the fixes whose wait has ended; see {@link Events#releaseDue}. */
    public List<Detected> releaseDue(long now) {
        Map<WaitingDelivery, Optional<Waited>> decoded = new TreeMap<>(DELIVERY_ORDER);
        return events.releaseDue(
                now,
                (client, delivery, detection) -> decoded.computeIfAbsent(delivery, this::decode)
                        .ifPresentOrElse(waited -> matcher.detect(client, waited.message(), detection), detection));
    }

    private Optional<Waited> decode(WaitingDelivery delivery) {
        try {
            return Optional.of(Waited.of(delivery));
        } catch (UndecodableException e) {
            metrics.ignored("undecodable");
            return Optional.empty();
        }
    }

    /**
     * Returns the recipients of a message among the subscriptions that pass {@code included}, together with the
     * recipients of those {@code detected} events that have not {@linkplain #expandWaited waited}.
     */
    public List<Recipient> expand(
            List<Long> handles, Message message, Predicate<Subscription> included, List<Detected> detected) {
        Publication publication = message.publication();
        if (TrackerTopics.forgets(publication.getTopic())) {
            return exitsOfForgotten(message, detected);
        }
        if (message.isRefresh() && !handles.isEmpty()) {
            // Only an event is news, such as the first enter for a new subscription, or a dwell.
            return expand(
                    List.of(),
                    message,
                    included,
                    detected.stream()
                            .filter(each -> each.event() != Event.INSIDE)
                            .toList());
        }
        List<Subscription> unshared = new ArrayList<>(handles.size());
        List<Recipient> recipients = new ArrayList<>();
        List<Subscription> members = new ArrayList<>();
        int[] candidates = {0};
        boolean isForFieldEdges = RetainedClearing.isReplacement(publication);
        NewPlace newPlace = NewPlace.in(publication);
        Consumer<Subscription> test = subscription -> {
            candidates[0]++;
            if ((!isForFieldEdges || UplinkProtocol.isFieldEdge(subscription.client()))
                    && matches(subscription, message)
                    && (newPlace == null || subscription.isShared() || isLeftBehind(subscription, message, newPlace))
                    && included.test(subscription)) {
                (subscription.isShared() ? members : unshared).add(subscription);
            }
        };
        for (long handle : handles) {
            forEachCandidate(handle, message, test);
            if (!members.isEmpty()) {
                List<Subscription> chosen = ofChosenMember(members, message);
                // The member is chosen among all at the old place, so that it is the member that has the old version.
                if (newPlace == null || isLeftBehind(chosen.get(0), message, newPlace)) {
                    recipients.add(withCauses(
                            Recipients.of(chosen, qosFor(chosen.get(0).client(), message)), chosen));
                }
                members.clear();
            }
        }
        metrics.candidates(candidates[0]);
        Map<String, Recipients> overlapping = new LinkedHashMap<>();
        for (Subscription subscription : unshared) {
            Recipients ofClient = overlapping.get(subscription.client());
            if (ofClient != null) {
                ofClient.matched(subscription);
            } else if ((unshared.size() == 1 && detected.isEmpty()) || table.countOf(subscription.client()) == 1) {
                recipients.add(withCauses(
                        Recipients.of(subscription, qosFor(subscription.client(), message)), List.of(subscription)));
            } else {
                overlapping
                        .computeIfAbsent(subscription.client(), client -> new Recipients(needsCauses(client)))
                        .matched(subscription);
            }
        }
        for (Detected event : detected) {
            Subscription subscription = event.subscription();
            if (event.waited() == null
                    && !isLocal(subscription, publication)
                    && matcher.passesContentFilter(subscription, message)) {
                overlapping
                        .computeIfAbsent(subscription.client(), client -> new Recipients(needsCauses(client)))
                        .detected(event);
            }
        }
        overlapping.forEach((client, matches) -> matches.addTo(recipients, qosFor(client, message)));
        return recipients;
    }

    /** Returns whether a subscription that matches at the old place of a retained message is told of its move. */
    private boolean isLeftBehind(Subscription subscription, Message empty, NewPlace place) {
        String client = subscription.client();
        boolean coversLocation = matcher.covers(subscription, empty, place.location());
        if (UplinkProtocol.isFieldEdge(client)) {
            // A field edge tests its own clients. It is therefore sent the new place, which it must be allowed to see.
            return coversLocation
                    || !needsCauses(client)
                    || sessions.of(client).grants().mayRead(empty.publication().getTopic(), ConstraintFacts.PLAIN);
        }
        try {
            return !coversLocation || !isInside(client, Message.area(place.geofence(), place.location()));
        } catch (IllegalArgumentException e) {
            // The new version has the same invalid geofence, and reaches nobody.
            return true;
        }
    }

    /** Returns one copy of a request to forget for each client and each entity that exits. */
    private List<Recipient> exitsOfForgotten(Message request, List<Detected> exits) {
        record Exit(String client, Gone gone) {}
        Map<Exit, Recipients> byExit = new LinkedHashMap<>();
        for (Detected each : exits) {
            Subscription subscription = each.subscription();
            var exit = new Exit(subscription.client(), Objects.requireNonNull(each.gone()));
            if (matcher.passesContentFilter(subscription, request.about(exit.gone))) {
                byExit.computeIfAbsent(exit, first -> new Recipients(needsCauses(first.client)))
                        .detected(each);
            }
        }
        List<Recipient> recipients = new ArrayList<>();
        byExit.forEach((exit, matches) -> {
            List<Recipient> copies = new ArrayList<>(1);
            matches.addTo(copies, qosFor(exit.client, request));
            copies.forEach(copy -> recipients.add(copy.about(exit.gone)));
        });
        return recipients;
    }

    private Recipient withCauses(Recipient recipient, List<Subscription> matched) {
        return (matched.size() > 1 || matched.get(0).isConstrained()) && needsCauses(recipient.client())
                ? recipient.causedBy(matched.stream().map(Cause::of).toList())
                : recipient;
    }

    private boolean needsCauses(String client) {
        return sessions.of(client).needsAuthorization();
    }

    public CopyAuthorizer newAuthorizer() {
        return new CopyAuthorizer(sessions, table);
    }

    public void setUpgradesQos(String client, boolean upgrades) {
        if (upgrades) {
            upgrading.add(client);
        } else {
            upgrading.remove(client);
        }
    }

    private int qosFor(String client, Message message) {
        int published = message.publication().getQos();
        return published == 0 && upgrading.contains(client) ? 1 : published;
    }

    /**
     * Applies a delivery to the event state of selected sessions, and returns the resulting events.
     *
     * @param isNew selects the clients whose sessions have not yet processed the delivery
     */
    public List<Detected> detect(List<Long> handles, Routed routed, Predicate<String> isNew) {
        return detect(handles, routed, /* isForAll= */ false, isNew);
    }

    /**
     * Detects events like {@link #detect(List, Routed, Predicate)}, for a delivery from the edge's consumer. Such a
     * delivery applies to all sessions that are not catching up, so these sessions can share the work and the stored
     * fix.
     */
    public List<Detected> detectLive(List<Long> handles, Routed routed, Predicate<String> isNew) {
        return detect(handles, routed, /* isForAll= */ routed.message().geofence() == null, isNew);
    }

    private List<Detected> detect(List<Long> handles, Routed routed, boolean isForAll, Predicate<String> isNew) {
        ForgottenEntities forgotten = routed.forgotten();
        if (forgotten != null) {
            return events.forget(forgotten, routed.ref().offset(), isForAll, isNew);
        }
        Message message = routed.message();
        Fix fix = message.location() == null || events.isEmpty() ? null : routed.fix(names);
        if (fix == null) {
            return List.of();
        }
        String topic = message.publication().getTopic();
        Supplier<WaitingDelivery> delivery = Suppliers.memoize(() -> Waited.toRecord(routed));
        long source = FixSources.of(message.publication());
        return events.detect(topic, handles, fix, source, delivery, isForAll, (client, detection) -> {
            if (isNew.test(client) && isInside(client, message)) {
                matcher.detect(client, message, detection);
            }
        });
    }

    /** Visits the subscriptions with this handle that match the message's topic name, and may match its place. */
    public void forEachCandidate(long handle, Message message, Consumer<Subscription> each) {
        String topic = message.publication().getTopic();
        int unfenced = message.geofence() == null ? 0 : table.countUnfenced(handle, topic);
        Optional<Set<String>> near = unfenced > MAX_WITHOUT_INDEX
                ? table.locations().candidates(Objects.requireNonNull(message.geofence()), unfenced)
                : Optional.empty();
        if (near.isPresent()
                && near.get().stream().mapToLong(table::countOf).sum() <= (long) MAX_WITHOUT_INDEX * unfenced) {
            Set<String> clients = new HashSet<>(near.get());
            clients.addAll(table.fieldEdges());
            for (String client : clients) {
                for (Subscription subscription : table.ofClient(client)) {
                    if (subscription.isRouted()
                            && subscription.topicFilter().matches(topic)
                            && subscription.handle() == handle) {
                        each.accept(subscription);
                    }
                }
            }
        } else {
            table.forEachCandidate(handle, topic, message.location(), each);
        }
    }

    /**
     * Returns whether a subscription without events receives the message. The neighborhood and the topic filter are not
     * tested, because the caller passes only subscriptions that match both.
     */
    private boolean matches(Subscription subscription, Message message) {
        return subscription.constraint().detection() == null
                && !isLocal(subscription, message.publication())
                && isInside(subscription.client(), message)
                && matcher.meetsConstraint(subscription, message, /* geofence= */ null);
    }

    /** Returns whether the client is now inside the message's geofence. Always true if the message has no geofence. */
    public boolean isInside(String client, Message message) {
        return isInside(client, message.geofence());
    }

    /** Like {@link #isInside(String, Message)}, for a message with this geofence; null for none. */
    public boolean isInside(String client, @Nullable Area geofence) {
        return matcher.isInside(client, geofence);
    }

    public Events events() {
        return events;
    }

    public boolean isConnected(String client) {
        return sessions.of(client).isConnected();
    }

    /**
     * Returns the recipient for a retained message, or empty if the subscription's geofence, content filter or options
     * exclude the message. The caller must have checked the topic filter and the neighborhood.
     */
    public Optional<Recipient> retained(Subscription subscription, Message message) {
        return asRetained(subscription, message, () -> matches(subscription, message));
    }

    /**
     * Like {@link #retained}, for a place that the subscriber may have left again. The caller must also have checked
     * that this place is inside the message's geofence.
     *
     * @param around the area that the subscription's {@code AROUND} geofence had there; null if it has no such geofence
     */
    public Optional<Recipient> retainedAt(Subscription subscription, Message message, @Nullable Area around) {
        return asRetained(
                subscription,
                message,
                () -> !isLocal(subscription, message.publication())
                        && matcher.meetsConstraint(subscription, message, around));
    }

    private Optional<Recipient> asRetained(Subscription subscription, Message message, BooleanSupplier matches) {
        return !subscription.constraint().isSuspended() && matches.getAsBoolean()
                ? Optional.of(withCauses(
                        Recipients.of(subscription, qosFor(subscription.client(), message), RetainFlag.RETAINED),
                        List.of(subscription)))
                : Optional.empty();
    }

    /**
     * Returns whether the No Local option (MQTT 5.0 §3.8.3.1) suppresses the publication, because the subscriber
     * published it. Never true for a publication that did not arrive over MQTT.
     */
    private static boolean isLocal(Subscription subscription, Publication publication) {
        return subscription.options().noLocal()
                && !publication.getEdge().isEmpty()
                && (subscription.client().equals(publication.getPublisher())
                        || UplinkProtocol.isOrigin(subscription.client(), publication));
    }

    private List<Subscription> ofChosenMember(List<Subscription> members, Message message) {
        String key = message.hasEntity() ? message.key() : message.publication().getPublicationId();
        String chosen = chooseMember(members.stream().map(Subscription::client).toList(), key);
        return members.stream().filter(member -> member.client().equals(chosen)).toList();
    }

    /**
     * Chooses the member of a shared subscription that gets a message. Returns null if there are no clients.
     *
     * @param key the message's entity id, or else its publication id
     */
    public @Nullable String chooseMember(List<String> clients, String key) {
        return Rendezvous.choose(clients, Rendezvous.hash(key), Rendezvous::hash, this::isConnected);
    }
}
