package io.hereabouts.field.overlay.mft;

import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.OverlayMessage.Stamp;
import io.hereabouts.field.overlay.Protocol;
import io.hereabouts.model.topic.TopicName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * A broker of the protocol MFT-PubSub, which routes publications between moving brokers.
 *
 * <p>The brokers form a {@link SpanningTree}. Each broker stores the filters of every subscriber and the next hop to
 * it, and forwards a publication only towards subscribers that accept its topic and its content. A publication for an
 * unreachable subscriber is queued, and is replayed when the subscriber or a broker on the path has migrated.
 * docs/design/field-edges.md lists the rules that the paper leaves open, and the cases in which publications are lost.
 *
 * <p>A subscriber is either a peer that runs an {@link MftSubscriber}, or is registered by the host with
 * {@link #subscribe}. The filters of the host's subscribers are flooded again every 10 s, which repairs routes after a
 * lost message.
 */
public final class Mft implements Protocol {
    private static final long REFRESH_MILLIS = 10 * SpanningTree.PERIOD_MILLIS;
    private static final long MAX_QUEUED_BYTES = 32L << 20;
    private static final int MAX_RECENT = 50_000;

    /**
     * The amount by which t grows when the host takes a subscriber over from another broker. That broker goes on
     * counting on the subscriber's behalf until it learns of the move, and its messages must neither tie nor win.
     */
    private static final long TAKEOVER_STEP = 1 << 20;

    /** The number of routes above which the routes of subscribers without filters are removed. */
    private static final int MAX_ROUTES = 10_000;

    /**
     * The key by which a publication is deduplicated.
     *
     * @param subscriber the local subscriber that received the publication; empty for the step of forwarding it
     * @param takeovers the subscriber's {@link SubscriberRoute#takeovers}; 0 for the step of forwarding. A subscriber
     *     that returns gets a publication again, because it may have left before it read the first copy.
     */
    private record Id(String subscriber, int takeovers, int run, long counter) {}

    /** The key of a PUB that this broker has sent to a peer. */
    private record SentPub(String peer, int run, long counter) {
        SentPub(String peer, Entry publication) {
            this(peer, publication.run(), publication.counter());
        }
    }

    private final String id;
    private final Network network;
    private final Host host;
    private final int batchBytes;
    private final SpanningTree tree;
    private final Map<String, SubscriberRoute> routes = new LinkedHashMap<>();
    private final QueueMemory memory = new QueueMemory();
    private final EarlyPublications early = new EarlyPublications();

    /**
     * The publications that were recently forwarded or delivered. The set prevents duplicate deliveries, and routing
     * loops while the tree changes.
     */
    private final SequencedSet<Id> recent = new LinkedHashSet<>();

    /** The peers that have not yet confirmed the last REP. */
    private final Set<String> replaying = new HashSet<>();

    /**
     * The subscribers for which each unconfirmed PUB was sent. The routes cannot tell that later, because the broker
     * may choose a new parent before the link to the old one reports its failure.
     */
    private final Map<SentPub, List<String>> unconfirmedPubs = new HashMap<>();

    private long refreshAt = Long.MIN_VALUE;

    /**
     * Creates a broker that is the leader of its own tree until it receives a heartbeat of a better leader.
     *
     * @param rank the broker with the lowest rank becomes the leader; pass the start time, so that a new broker does
     *     not displace the current leader
     * @param batchBytes the size at which a batch of replayed publications is full; at least 1
     */
    public Mft(String id, long rank, Network network, Host host, RandomGenerator random, int batchBytes) {
        this.id = id;
        this.network = network;
        this.host = host;
        this.batchBytes = batchBytes;
        this.tree = new SpanningTree(id, rank, network, random, new SpanningTree.Listener() {
            @Override
            public void migrated(String parent) {
                migrate(parent);
            }

            @Override
            public void childJoined() {
                flush();
            }
        });
    }

    @Override
    public void tick(long now) {
        tree.tick(now);
        early.tick(now);
        if (now >= refreshAt) {
            refreshAt = now + REFRESH_MILLIS;
            for (SubscriberRoute route : routes.values()) {
                if (route.attachment == SubscriberRoute.Attachment.HOST && !route.filters.isEmpty()) {
                    route.stamp = Stamp.of(route.stamp.t() + 1);
                    flood(route.toBSub(), id);
                }
            }
            if (routes.size() > MAX_ROUTES) {
                removeRoutesWithoutFilters();
            }
        }
        limitQueues();
    }

    private void removeRoutesWithoutFilters() {
        for (SubscriberRoute route : routes.values()) {
            while (route.filters.isEmpty() && route.queuedBytes() > 0) {
                route.dequeue();
            }
        }
        routes.values().removeIf(route -> route.filters.isEmpty());
    }

    private void limitQueues() {
        while (memory.bytes() > MAX_QUEUED_BYTES) {
            Collections.max(routes.values(), Comparator.comparingLong(SubscriberRoute::queuedBytes))
                    .dropOldest();
            host.lost(1);
        }
    }

    @Override
    public void subscribe(String subscriber, Set<Filter> filters) {
        SubscriberRoute route = route(subscriber);
        route.filters.clear();
        route.filters.addAll(filters);
        boolean takesOver = route.attachment != SubscriberRoute.Attachment.HOST && route.stamp.t() > 0;
        route.stamp = Stamp.of(route.stamp.t() + (takesOver ? TAKEOVER_STEP : 1));
        if (takesOver) {
            route.takeovers++;
        }
        route.next = subscriber;
        route.attachment = SubscriberRoute.Attachment.HOST;
        // A SUB or UNS would give the newest stamp to a broker that still lacks earlier filters, as after a merge. That
        // broker would then ignore the BSUB that brings those filters, because its stamp is no newer.
        flood(route.toBSub(), id);
        flush(route);
    }

    @Override
    public void received(String peer, OverlayMessage message) {
        switch (message) {
            case OverlayMessage.Heartbeat beat -> tree.heard(peer, beat);
            case OverlayMessage.Sub sub ->
                update(peer, sub.subscriber(), sub.stamp(), route -> {
                    route.filters.add(sub.filter());
                    return new OverlayMessage.Sub(
                            sub.subscriber(), sub.filter(), sub.stamp().after(1));
                });
            case OverlayMessage.Uns uns ->
                update(peer, uns.subscriber(), uns.stamp(), route -> {
                    route.filters.remove(uns.filter());
                    return new OverlayMessage.Uns(
                            uns.subscriber(), uns.filter(), uns.stamp().after(1));
                });
            case OverlayMessage.Mig mig ->
                update(peer, mig.subscriber(), mig.stamp(), route -> {
                    if (peer.equals(mig.subscriber())) {
                        network.send(peer, new OverlayMessage.Filters(List.copyOf(route.filters)));
                    }
                    return new OverlayMessage.Mig(mig.subscriber(), mig.stamp().after(1));
                });
            case OverlayMessage.BSub all ->
                update(peer, all.subscriber(), all.stamp(), route -> {
                    route.filters.clear();
                    route.filters.addAll(all.filters());
                    return route.toBSub();
                });
            case OverlayMessage.BQuery query -> {
                SubscriberRoute route = routes.get(query.subscriber());
                if (route != null && route.stamp.t() > query.t()) {
                    sendNewerFilters(peer, route);
                }
            }
            case OverlayMessage.BMig migration -> migrated(peer, migration);
            case OverlayMessage.Pub pub -> {
                if (checkTopicName(pub.publication())) {
                    forward(pub.publication(), peer);
                }
            }
            case OverlayMessage.Rep rep -> {
                rep.publications().stream()
                        .filter(each -> checkTopicName(each.publication()))
                        .forEach(each -> replayed(peer, each));
                flush();
            }
            case OverlayMessage.Filters _,
                    OverlayMessage.Announce _,
                    OverlayMessage.Open _,
                    OverlayMessage.Entries _,
                    OverlayMessage.Close _ -> {}
        }
    }

    /**
     * Queues a publication that a peer has replayed. If the subscriber is routed through that same peer, it is no
     * longer there, and its route is redirected to this broker's parent.
     */
    private void replayed(String from, OverlayMessage.Queued queued) {
        for (String subscriber : queued.subscribers()) {
            SubscriberRoute route = route(subscriber);
            if (route.attachment == SubscriberRoute.Attachment.NONE && route.next.equals(from)) {
                route.leadTo(tree.parent().orElse(id));
            }
            route.enqueue(queued.publication());
        }
    }

    /**
     * Sends the filters of a subscriber to a peer that has older ones or none, as after its restart. The peer then
     * routes through this broker, which must therefore not route back.
     */
    private void sendNewerFilters(String peer, SubscriberRoute route) {
        queueHereIfRoutedTo(peer, route);
        network.send(peer, route.toBSub());
    }

    private void queueHereIfRoutedTo(String peer, SubscriberRoute route) {
        if (route.attachment == SubscriberRoute.Attachment.NONE && route.next.equals(peer)) {
            route.leadTo(id);
        }
    }

    /** Returns whether a peer's publication has a valid topic name. If not, counts the publication as lost. */
    private boolean checkTopicName(Entry publication) {
        try {
            TopicName.parse(publication.name());
            return true;
        } catch (IllegalArgumentException e) {
            host.lost(1);
            return false;
        }
    }

    /**
     * Applies a message about a subscriber and floods it through the tree, if its stamp is newer than the stored one.
     * If the subscriber has only moved, the message follows the former route instead, because no other route changes.
     *
     * @param change applies the message to the route, and returns the message for the other neighbors
     */
    private void update(String from, String subscriber, Stamp stamp, Function<SubscriberRoute, OverlayMessage> change) {
        SubscriberRoute route = route(subscriber);
        if (!stamp.supersedes(route.stamp)) {
            return;
        }
        Set<Filter> before = new HashSet<>(route.filters);
        boolean wasUnknown = route.stamp.t() == 0;
        boolean wasHere = route.attachment == SubscriberRoute.Attachment.HOST;
        boolean onlyMoved = stamp.t() == route.stamp.t() && stamp.moves() > route.stamp.moves();
        String former = route.next;
        route.stamp = stamp;
        route.leadTo(from);
        OverlayMessage further = change.apply(route);
        if (!onlyMoved) {
            flood(further, from);
        } else if (!former.equals(subscriber)) {
            (tree.isNeighbor(former) ? Optional.of(former) : tree.parent())
                    .filter(hop -> !hop.equals(from))
                    .ifPresent(hop -> network.send(hop, further));
        }
        if (wasUnknown) {
            early.forEach(publication -> enqueueIfAccepted(route, publication));
        }
        flush(route);
        if (wasHere || !before.equals(route.filters)) {
            host.subscribedElsewhere(subscriber, new LinkedHashSet<>(route.filters));
        }
    }

    private void flood(OverlayMessage message, String except) {
        tree.neighbors().stream().filter(peer -> !peer.equals(except)).forEach(peer -> network.send(peer, message));
    }

    /**
     * Sends the new parent a BMIG, and routes through the parent to all subscribers that are not below this broker.
     * They include those behind a lost child, which may rejoin the tree where this broker hears nothing of it.
     */
    private void migrate(String parent) {
        Map<String, Stamp> children = new LinkedHashMap<>();
        Map<String, Stamp> others = new LinkedHashMap<>();
        for (SubscriberRoute route : routes.values()) {
            boolean isBelow = route.attachment != SubscriberRoute.Attachment.NONE || tree.isChild(route.next);
            (isBelow ? children : others).put(route.subscriber, route.stamp);
            if (!isBelow) {
                route.leadTo(parent);
            }
        }
        network.send(parent, new OverlayMessage.BMig(id, children, others, 1));
        flush();
    }

    private void migrated(String from, OverlayMessage.BMig migration) {
        Map<String, Map<String, Stamp>> byFormerHop = new LinkedHashMap<>();
        migration.children().forEach((subscriber, stamp) -> {
            SubscriberRoute route = route(subscriber);
            boolean isHere =
                    route.attachment != SubscriberRoute.Attachment.NONE && route.stamp.moves() >= stamp.moves();
            if (isHere && route.stamp.t() == stamp.t()) {
                // The BMIG (a broker's migration) wrongly lists a subscriber that is attached here. The brokers on its
                // path have accepted that, and the stamp's hop count h does not always correct them. This broker
                // therefore floods a stamp with one more repair, which supersedes theirs.
                route.stamp = new Stamp(
                        stamp.t(), route.stamp.moves(), Math.max(stamp.repairs(), route.stamp.repairs()) + 1, 0);
                flood(route.toBSub(), id);
            } else if (route.stamp.t() > stamp.t()) {
                sendNewerFilters(from, route);
            } else if (route.stamp.supersedes(stamp) && isReachable(route)) {
                network.send(from, route.toBSub());
            } else {
                if (route.stamp.t() < stamp.t()) {
                    network.send(from, new OverlayMessage.BQuery(subscriber, route.stamp.t()));
                }
                // A subscriber that is attached here keeps its route until the answer to the BQUERY arrives.
                if (!isHere) {
                    route.stamp =
                            new Stamp(route.stamp.t(), stamp.moves(), stamp.repairs(), stamp.h() + migration.hops());
                    byFormerHop
                            .computeIfAbsent(route.next, none -> new LinkedHashMap<>())
                            .put(subscriber, stamp);
                    route.leadTo(from);
                }
            }
        });
        migration.others().forEach((subscriber, stamp) -> {
            SubscriberRoute route = route(subscriber);
            // After a network split, each of two brokers would route to the lost subscribers through the other. The
            // parent breaks this loop, and queues their publications.
            queueHereIfRoutedTo(from, route);
            if (route.stamp.t() != stamp.t()) {
                network.send(
                        from,
                        route.stamp.t() > stamp.t()
                                ? route.toBSub()
                                : new OverlayMessage.BQuery(subscriber, route.stamp.t()));
            }
        });
        if (migration.hops() == 1) {
            routes.values().stream()
                    .filter(route -> route.stamp.t() > 0
                            && !migration.children().containsKey(route.subscriber)
                            && !migration.others().containsKey(route.subscriber))
                    .forEach(route -> sendNewerFilters(from, route));
            tree.addChild(from);
        } else {
            tree.removeChild(migration.broker());
        }
        byFormerHop.forEach((hop, children) -> {
            if (!hop.equals(from) && tree.isNeighbor(hop)) {
                network.send(
                        hop, new OverlayMessage.BMig(migration.broker(), children, Map.of(), migration.hops() + 1));
            }
        });
        flush();
    }

    @Override
    public void appended(Entry entry) {
        if (Entry.mustBeUploaded(entry.run())) {
            early.add(entry);
            forward(entry, id);
        }
    }

    private void forward(Entry publication, String from) {
        if (!isFirst("", /* takeovers= */ 0, publication)) {
            return;
        }
        Map<String, List<String>> subscribersByHop = new LinkedHashMap<>();
        // A publication joins the backlog of its next hop, where it shares a batch and can still change its route.
        Set<String> backlogged = new HashSet<>();
        routes.values().stream().filter(route -> route.queuedBytes() > 0).forEach(route -> backlogged.add(route.next));
        Predicate<Filter> content = host.mayAccept(publication);
        for (SubscriberRoute route : routes.values()) {
            boolean isAtHost = route.attachment == SubscriberRoute.Attachment.HOST;
            boolean isServed = from.equals(id) ? isAtHost : route.next.equals(from);
            if (isServed || !Filter.anyMatches(route.filters, publication, content)) {
                continue;
            }
            if (isAtHost) {
                deliver(route, publication, /* replayed= */ false);
            } else if (!isReachable(route) || backlogged.contains(route.next)) {
                route.enqueue(publication);
            } else {
                subscribersByHop
                        .computeIfAbsent(route.next, none -> new ArrayList<>())
                        .add(route.subscriber);
            }
        }
        subscribersByHop.forEach((hop, subscribers) -> {
            unconfirmedPubs.put(new SentPub(hop, publication), subscribers);
            network.send(hop, new OverlayMessage.Pub(publication));
        });
    }

    @Override
    public void replay(String subscriber, Entry publication) {
        SubscriberRoute route = route(subscriber);
        enqueueIfAccepted(route, publication);
        flush(route);
    }

    private void enqueueIfAccepted(SubscriberRoute route, Entry publication) {
        accepting(List.of(route), publication).forEach(each -> each.enqueue(publication));
    }

    private List<SubscriberRoute> accepting(List<SubscriberRoute> candidates, Entry publication) {
        Predicate<Filter> content = host.mayAccept(publication);
        return candidates.stream()
                .filter(route -> Filter.anyMatches(route.filters, publication, content))
                .toList();
    }

    private void deliver(SubscriberRoute route, Entry publication, boolean replayed) {
        if (isFirst(route.subscriber, route.takeovers, publication)) {
            host.deliver(route.subscriber, publication, replayed);
        }
    }

    private boolean isFirst(String subscriber, int takeovers, Entry publication) {
        if (recent.size() > MAX_RECENT) {
            recent.removeFirst();
        }
        return recent.add(new Id(subscriber, takeovers, publication.run(), publication.counter()));
    }

    private void flush(SubscriberRoute changed) {
        if (changed.queuedBytes() > 0 && !replaying.contains(changed.next)) {
            flush();
        }
    }

    /**
     * Replays the queued publications of all reachable subscribers. A peer gets the next batch only when it has
     * confirmed the last one. Otherwise, a backlog would fill the link, delay the messages that correct the routes, and
     * travel along routes that are out of date.
     */
    private void flush() {
        Map<String, List<SubscriberRoute>> byHop = new LinkedHashMap<>();
        for (SubscriberRoute route : routes.values()) {
            while (route.attachment == SubscriberRoute.Attachment.HOST && route.queuedBytes() > 0) {
                Entry publication = route.dequeue();
                accepting(List.of(route), publication)
                        .forEach(each -> deliver(each, publication, /* replayed= */ true));
            }
            if (route.queuedBytes() > 0 && isReachable(route) && !replaying.contains(route.next)) {
                byHop.computeIfAbsent(route.next, none -> new ArrayList<>()).add(route);
            }
        }
        byHop.forEach((hop, waiting) -> {
            List<OverlayMessage.Queued> batch = takeBatch(waiting);
            if (!batch.isEmpty()) {
                replaying.add(hop);
                network.send(hop, new OverlayMessage.Rep(batch));
            }
        });
    }

    /** Takes the first publications from these queues, with one copy for all subscribers that still accept it. */
    private List<OverlayMessage.Queued> takeBatch(List<SubscriberRoute> waiting) {
        List<OverlayMessage.Queued> batch = new ArrayList<>();
        for (long bytes = 0; bytes < batchBytes && !waiting.isEmpty(); ) {
            Entry first = waiting.stream()
                    .map(SubscriberRoute::first)
                    .min(SubscriberRoute.ORDER)
                    .orElseThrow();
            List<SubscriberRoute> recipients = waiting.stream()
                    .filter(route -> route.first().equals(first))
                    .toList();
            recipients.forEach(SubscriberRoute::dequeue);
            waiting.removeIf(route -> route.queuedBytes() == 0);
            List<String> subscribers = accepting(recipients, first).stream()
                    .map(route -> route.subscriber)
                    .toList();
            if (!subscribers.isEmpty()) {
                batch.add(new OverlayMessage.Queued(first, subscribers));
                bytes += first.body().length
                        + subscribers.stream().mapToLong(String::length).sum();
            }
        }
        return batch;
    }

    private boolean isReachable(SubscriberRoute route) {
        return route.attachment != SubscriberRoute.Attachment.NONE || tree.isNeighbor(route.next);
    }

    @Override
    public void confirmed(String peer, OverlayMessage message) {
        if (message instanceof OverlayMessage.Rep) {
            replaying.remove(peer);
            flush();
        } else if (message instanceof OverlayMessage.Pub pub) {
            unconfirmedPubs.remove(new SentPub(peer, pub.publication()));
        }
    }

    @Override
    public void linkDown(String peer, List<OverlayMessage> unconfirmed) {
        tree.lost(peer);
        routes.values().stream()
                .filter(route -> route.next.equals(peer) && route.attachment != SubscriberRoute.Attachment.HOST)
                .forEach(route -> route.attachment = SubscriberRoute.Attachment.NONE);
        for (OverlayMessage message : unconfirmed) {
            if (message instanceof OverlayMessage.Rep rep) {
                rep.publications().forEach(each -> requeue(each.publication(), each.subscribers()));
            } else if (message instanceof OverlayMessage.Pub pub) {
                List<String> subscribers = unconfirmedPubs.remove(new SentPub(peer, pub.publication()));
                requeue(pub.publication(), subscribers == null ? List.of() : subscribers);
            }
        }
        replaying.remove(peer);
        flush();
    }

    private void requeue(Entry publication, List<String> subscribers) {
        subscribers.forEach(subscriber -> route(subscriber).enqueue(publication));
    }

    private SubscriberRoute route(String subscriber) {
        return routes.computeIfAbsent(subscriber, name -> new SubscriberRoute(name, memory));
    }

    @Override
    public Set<String> links() {
        return tree.neighbors();
    }

    /** Returns the id of the leader among the brokers that this broker can currently reach. */
    public String leader() {
        return tree.leader();
    }

    /** Returns the next hop towards the leader. Empty if this broker is the leader or has lost its parent. */
    public Optional<String> parent() {
        return tree.parent();
    }
}
