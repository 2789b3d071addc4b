package io.hereabouts.field.overlay.mft;

import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.OverlayMessage.Stamp;
import io.hereabouts.field.overlay.Protocol;
import io.hereabouts.model.topic.TopicName;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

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
    private static final int MAX_HOPS = 64;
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
     */
    private record Id(String subscriber, int run, long counter) {}

    private final String id;
    private final Network network;
    private final Host host;
    private final SpanningTree tree;
    private final Map<String, SubscriberRoute> routes = new LinkedHashMap<>();

    /**
     * The publications that were recently forwarded or delivered. The set prevents duplicate deliveries, and routing
     * loops while the tree changes.
     */
    private final Set<Id> recent = new LinkedHashSet<>();

    private long refreshAt = Long.MIN_VALUE;

    /**
     * Creates a broker that is the leader of its own tree until it receives a heartbeat of a better leader.
     *
     * @param rank the broker with the lowest rank becomes the leader; pass the start time, so that a new broker does
     *     not displace the current leader
     */
    public Mft(String id, long rank, Network network, Host host, RandomGenerator random) {
        this.id = id;
        this.network = network;
        this.host = host;
        this.tree = new SpanningTree(id, rank, network, random, new SpanningTree.Listener() {
            @Override
            public void migrated(@Nullable String former, String parent) {
                migrate(former, parent);
            }

            @Override
            public void childJoined() {
                routes.values().forEach(Mft.this::flush);
            }
        });
    }

    @Override
    public void tick(long now) {
        tree.tick(now);
        if (now >= refreshAt) {
            refreshAt = now + REFRESH_MILLIS;
            for (SubscriberRoute route : routes.values()) {
                if (route.attachment == SubscriberRoute.Attachment.HOST && !route.filters.isEmpty()) {
                    route.stamp = Stamp.of(route.stamp.t() + 1);
                    flood(route.toBSub(), id);
                }
            }
            if (routes.size() > MAX_ROUTES) {
                routes.values().removeIf(route -> route.filters.isEmpty());
            }
        }
        limitQueues();
    }

    private void limitQueues() {
        long bytes =
                routes.values().stream().mapToLong(SubscriberRoute::queuedBytes).sum();
        while (bytes > MAX_QUEUED_BYTES) {
            SubscriberRoute longest =
                    Collections.max(routes.values(), Comparator.comparingLong(SubscriberRoute::queuedBytes));
            bytes -= longest.queuedBytes();
            longest.dequeue();
            bytes += longest.queuedBytes();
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
        route.next = subscriber;
        route.attachment = SubscriberRoute.Attachment.HOST;
        // A SUB or UNS would give the newest stamp to a broker that still lacks earlier filters, as after a merge. That
        // broker would then ignore the BSUB that brings those filters, because its stamp is no newer.
        flood(route.toBSub(), id);
        flush(route);
    }

    @Override
    public void received(String peer, OverlayMessage message) {
        if (message instanceof OverlayMessage.Heartbeat beat) {
            tree.heard(peer, beat);
        } else if (message instanceof OverlayMessage.Sub sub) {
            update(peer, sub.subscriber(), sub.stamp(), route -> {
                route.filters.add(sub.filter());
                return new OverlayMessage.Sub(
                        sub.subscriber(), sub.filter(), sub.stamp().after(1));
            });
        } else if (message instanceof OverlayMessage.Uns uns) {
            update(peer, uns.subscriber(), uns.stamp(), route -> {
                route.filters.remove(uns.filter());
                return new OverlayMessage.Uns(
                        uns.subscriber(), uns.filter(), uns.stamp().after(1));
            });
        } else if (message instanceof OverlayMessage.Mig mig) {
            update(peer, mig.subscriber(), mig.stamp(), route -> {
                if (peer.equals(mig.subscriber())) {
                    network.send(peer, new OverlayMessage.Filters(List.copyOf(route.filters)));
                }
                return new OverlayMessage.Mig(mig.subscriber(), mig.stamp().after(1));
            });
        } else if (message instanceof OverlayMessage.BSub all) {
            update(peer, all.subscriber(), all.stamp(), route -> {
                route.filters.clear();
                route.filters.addAll(all.filters());
                return route.toBSub();
            });
        } else if (message instanceof OverlayMessage.BQuery query) {
            SubscriberRoute route = routes.get(query.subscriber());
            if (route != null && route.stamp.t() > query.t()) {
                network.send(peer, route.toBSub());
            }
        } else if (message instanceof OverlayMessage.BMig migration) {
            migrated(peer, migration);
        } else if (message instanceof OverlayMessage.Pub pub && checkTopicName(pub.publication())) {
            forward(pub.publication(), peer);
        } else if (message instanceof OverlayMessage.Rep rep && checkTopicName(rep.publication())) {
            replay(route(rep.subscriber()), rep.publication(), peer, rep.hops());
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
     *
     * @param change applies the message to the route, and returns the message for the other neighbors
     */
    private void update(String from, String subscriber, Stamp stamp, Function<SubscriberRoute, OverlayMessage> change) {
        SubscriberRoute route = route(subscriber);
        if (!stamp.supersedes(route.stamp)) {
            return;
        }
        Set<Filter> before = new HashSet<>(route.filters);
        boolean wasHere = route.attachment == SubscriberRoute.Attachment.HOST;
        route.stamp = stamp;
        route.leadTo(from);
        flood(change.apply(route), from);
        flush(route);
        if (wasHere || !before.equals(route.filters)) {
            host.subscribedElsewhere(subscriber, new LinkedHashSet<>(route.filters));
        }
    }

    private void flood(OverlayMessage message, String except) {
        tree.neighbors().stream().filter(peer -> !peer.equals(except)).forEach(peer -> network.send(peer, message));
    }

    /**
     * Redirects the routes through the former parent to the new parent, and sends the new parent a BMIG. The route to a
     * subscriber behind a lost child is not redirected, so its publications are still queued here.
     */
    private void migrate(@Nullable String former, String parent) {
        Map<String, Stamp> children = new LinkedHashMap<>();
        Map<String, Stamp> others = new LinkedHashMap<>();
        for (SubscriberRoute route : routes.values()) {
            boolean isBelow = route.attachment != SubscriberRoute.Attachment.NONE || tree.isChild(route.next);
            (isBelow ? children : others).put(route.subscriber, route.stamp);
            if (!isBelow && (route.next.equals(former) || route.next.equals(id))) {
                route.leadTo(parent);
            }
        }
        network.send(parent, new OverlayMessage.BMig(id, children, others, 1));
        routes.values().forEach(this::flush);
    }

    private void migrated(String from, OverlayMessage.BMig migration) {
        Map<String, Map<String, Stamp>> byFormerHop = new LinkedHashMap<>();
        migration.children().forEach((subscriber, stamp) -> {
            SubscriberRoute route = route(subscriber);
            boolean isHere = route.attachment != SubscriberRoute.Attachment.NONE;
            if (isHere && route.stamp.t() == stamp.t()) {
                // The BMIG (a broker's migration) wrongly lists a subscriber that is attached here. The brokers on its
                // path have accepted that, and the stamp's hop count h does not always correct them. This broker
                // therefore floods a stamp with one more repair, which supersedes theirs.
                route.stamp = new Stamp(stamp.t(), Math.max(stamp.repairs(), route.stamp.repairs()) + 1, 0);
                flood(route.toBSub(), id);
            } else if (route.stamp.t() > stamp.t() || (route.stamp.supersedes(stamp) && isReachable(route))) {
                network.send(from, route.toBSub());
            } else {
                if (route.stamp.t() < stamp.t()) {
                    network.send(from, new OverlayMessage.BQuery(subscriber, route.stamp.t()));
                }
                // A subscriber that is attached here keeps its route until the answer to the BQUERY arrives.
                if (!isHere) {
                    route.stamp = new Stamp(route.stamp.t(), stamp.repairs(), stamp.h() + migration.hops());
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
            // leader breaks this loop, and queues their publications.
            if (route.next.equals(from) && tree.leader().equals(id)) {
                route.leadTo(id);
            }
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
                    .forEach(route -> network.send(from, route.toBSub()));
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
        migration.children().keySet().forEach(subscriber -> flush(route(subscriber)));
    }

    @Override
    public void appended(Entry entry) {
        if (Entry.mustBeUploaded(entry.run())) {
            forward(entry, id);
        }
    }

    private void forward(Entry publication, String from) {
        if (!isFirst("", publication)) {
            return;
        }
        Set<String> hops = new LinkedHashSet<>();
        Predicate<Filter> content = host.mayAccept(publication);
        for (SubscriberRoute route : routes.values()) {
            boolean isAtHost = route.attachment == SubscriberRoute.Attachment.HOST;
            boolean isServed = from.equals(id) ? isAtHost : route.next.equals(from);
            if (isServed || !Filter.anyMatches(route.filters, publication, content)) {
                continue;
            }
            if (!isReachable(route)) {
                route.enqueue(publication);
            } else if (isAtHost) {
                deliver(route, publication, /* replayed= */ false);
            } else {
                hops.add(route.next);
            }
        }
        hops.forEach(hop -> network.send(hop, new OverlayMessage.Pub(publication)));
    }

    @Override
    public void replay(String subscriber, Entry publication) {
        replay(route(subscriber), publication, id, 0);
    }

    private void replay(SubscriberRoute route, Entry publication, String from, int hops) {
        if (!Filter.anyMatches(route.filters, publication, host.mayAccept(publication))) {
            return;
        }
        if (route.attachment == SubscriberRoute.Attachment.HOST) {
            deliver(route, publication, /* replayed= */ true);
        } else if (isReachable(route) && !route.next.equals(from) && hops < MAX_HOPS) {
            network.send(route.next, new OverlayMessage.Rep(route.subscriber, publication, hops + 1));
        } else {
            route.enqueue(publication);
        }
    }

    private void deliver(SubscriberRoute route, Entry publication, boolean replayed) {
        if (isFirst(route.subscriber, publication)) {
            host.deliver(route.subscriber, publication, replayed);
        }
    }

    private boolean isFirst(String subscriber, Entry publication) {
        if (recent.size() > MAX_RECENT) {
            recent.remove(recent.iterator().next());
        }
        return recent.add(new Id(subscriber, publication.run(), publication.counter()));
    }

    private void flush(SubscriberRoute route) {
        while (route.queuedBytes() > 0 && isReachable(route)) {
            replay(route, route.dequeue(), id, 0);
        }
    }

    private boolean isReachable(SubscriberRoute route) {
        return route.attachment != SubscriberRoute.Attachment.NONE || tree.isNeighbor(route.next);
    }

    @Override
    public void linkDown(String peer, List<OverlayMessage> unconfirmed) {
        tree.lost(peer);
        List<SubscriberRoute> behind = routes.values().stream()
                .filter(route -> route.next.equals(peer) && route.attachment != SubscriberRoute.Attachment.HOST)
                .toList();
        behind.forEach(route -> route.attachment = SubscriberRoute.Attachment.NONE);
        for (OverlayMessage message : unconfirmed) {
            if (message instanceof OverlayMessage.Rep rep) {
                replay(rep.subscriber(), rep.publication());
            } else if (message instanceof OverlayMessage.Pub pub) {
                behind.forEach(route -> replay(route, pub.publication(), id, 0));
            }
        }
    }

    private SubscriberRoute route(String subscriber) {
        return routes.computeIfAbsent(subscriber, SubscriberRoute::new);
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
