package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.neighborhood.MembershipCache;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Sends the retained messages of an entity to the subscriptions of a neighborhood that the entity enters.
 *
 * <p>The edge and the routers both read the members from the Kafka topic {@code filters}, and either can be first. If
 * the edge is first, it adds the neighborhood to the deliveries that still lack it. If the router is first, the edge
 * omits the messages that the neighborhood has got live. Members are followed only while any message is retained.
 * Confined to the edge loop.
 */
final class RetainedNeighborhoods {
    private static final long MAX_LIVE_BYTES = 32L << 20;
    private static final int LIVE_BYTES = 250;
    private static final int HANDLE_BYTES = 24;

    /** The number of entities or messages in one task of the edge loop, so that other tasks can run in between. */
    private static final int BATCH = 200;

    private static final class Followed {
        final NeighborhoodId id;
        boolean isLoaded;

        /** The number of live deliveries that preceded the newest subscription. */
        long subscribedAt;

        Followed(NeighborhoodId id) {
            this.id = id;
        }
    }

    /** The neighborhoods that have got the last delivery of a key, and the number of that delivery. */
    private record Live(List<Long> handles, long number) {}

    private final RetainedView<RetainedMessage> view;
    private final RetainedKafka kafka;
    private final Interests interests;
    private final SubscriptionTable subscriptions;
    private final RetainedSenders senders;
    private final Executor loop;
    private final Map<Long, Followed> followed = new HashMap<>();
    private final LruCache<RetainedKey, Live> live = new LruCache<>(
            MAX_LIVE_BYTES,
            (key, last) ->
                    LIVE_BYTES + key.topic().length() + key.entity().length() + HANDLE_BYTES * last.handles.size());
    private long deliveries;
    private boolean isFollowing;

    RetainedNeighborhoods(
            RetainedView<RetainedMessage> view,
            RetainedKafka kafka,
            Interests interests,
            SubscriptionTable subscriptions,
            RetainedSenders senders,
            Executor loop) {
        this.view = view;
        this.kafka = kafka;
        this.interests = interests;
        this.subscriptions = subscriptions;
        this.senders = senders;
        this.loop = loop;
    }

    /** Begins to follow the neighborhoods of all subscriptions. Must be called before a message enters the view. */
    void startFollowing() {
        if (!isFollowing) {
            isFollowing = true;
            interests.neighborhoods().forEach(this::follow);
        }
    }

    /** Handles a subscription that has just been added or restored. */
    void subscribed(Subscription subscription) {
        if (!view.isEmpty()) {
            startFollowing();
        }
        if (isFollowing && subscription.neighborhood().hasMembers()) {
            follow(subscription.neighborhood());
            Objects.requireNonNull(followed.get(subscription.neighborhood().handle())).subscribedAt = deliveries;
        }
    }

    /** Returns a future that completes when the members of the subscriptions' neighborhoods are up to date. */
    CompletableFuture<Void> load(List<Subscription> all) {
        Set<NeighborhoodId> needed = all.stream()
                .map(Subscription::neighborhood)
                .filter(NeighborhoodId::hasMembers)
                .collect(Collectors.toSet());
        needed.forEach(this::follow);
        return needed.isEmpty() ? CompletableFuture.completedFuture(null) : kafka.follow(needed);
    }

    private void follow(NeighborhoodId id) {
        if (!id.hasMembers() || followed.containsKey(id.handle())) {
            return;
        }
        var neighborhood = new Followed(id);
        followed.put(id.handle(), neighborhood);
        Watermarks before = view.newest();
        EdgeLoop.watch(kafka.follow(Set.of(id)).thenRun(() -> {
            neighborhood.isLoaded = true;
            // Any of the members may have entered during the load, and have published just before that.
            if (subscriptions.hasAny(id.handle())
                    && !before.toList().equals(view.newest().toList())) {
                send(neighborhood, kafka.members().of(id).iterator(), each -> !before.covers(each.position()));
            }
        }));
    }

    boolean isLoaded(NeighborhoodId id) {
        Followed neighborhood = followed.get(id.handle());
        return !id.hasMembers() || (neighborhood != null && neighborhood.isLoaded);
    }

    /** Stops following the neighborhoods that are no longer needed. Must be called periodically. */
    void sweep() {
        isFollowing = !view.isEmpty();
        Set<NeighborhoodId> needed = isFollowing ? interests.neighborhoods() : Set.of();
        if (followed.values().removeIf(each -> each.isLoaded && !needed.contains(each.id))) {
            kafka.followOnly(followed.values().stream().map(each -> each.id).collect(Collectors.toSet()));
        }
        needed.forEach(this::follow);
    }

    /** Returns the handles of the followed neighborhoods that contain the entity. Takes time linear in all of them. */
    Stream<Long> handlesOf(String entity) {
        return followed.values().stream()
                .filter(each -> kafka.members().contains(each.id, entity))
                .map(each -> each.id.handle());
    }

    /** Adds the neighborhoods that the delivery's entity has entered since the router's last {@code Applied} record. */
    void addEntered(Routed routed, List<Long> handles) {
        if (followed.isEmpty() || !routed.message().hasEntity()) {
            return;
        }
        int generation = routed.delivery().getGeneration();
        int partition = routed.delivery().getPartition();
        long applied = interests.routers().offset(generation, partition);
        for (NeighborhoodId id : kafka.members().changedAfter(generation, partition, applied)) {
            if (!handles.contains(id.handle())
                    && kafka.members().contains(id, routed.message().key())) {
                handles.add(id.handle());
            }
        }
    }

    /**
     * Records the neighborhoods that get a delivery. A message without RETAIN counts too, because an older retained
     * message must not follow it. The refresh of a feed's item does not, because subscribers do not get it.
     */
    void delivered(Message message, List<Long> handles, boolean isRetained) {
        if (followed.isEmpty() || !message.hasEntity()) {
            return;
        }
        if (!message.isRefresh() && handles.stream().anyMatch(followed::containsKey)) {
            live.put(DeliveredRetained.keyOf(message), new Live(handles, ++deliveries));
        } else if (isRetained) {
            live.remove(DeliveredRetained.keyOf(message));
        }
    }

    void changed(MembershipCache.Change change) {
        long handle = change.neighborhood().handle();
        change.entered().forEach(view::touch);
        change.left().forEach(view::touch);
        change.left().stream().flatMap(view::ofEntity).forEach(message -> {
            Live last = live.get(message.key());
            if (last != null) {
                live.put(
                        message.key(),
                        new Live(
                                last.handles.stream()
                                        .filter(each -> each != handle)
                                        .toList(),
                                last.number));
            }
        });
        Followed neighborhood = followed.get(handle);
        if (neighborhood != null && neighborhood.isLoaded && subscriptions.hasAny(handle)) {
            send(neighborhood, change.entered().iterator(), any -> true);
        }
    }

    private void send(Followed neighborhood, Iterator<String> entities, Predicate<RetainedMessage> isNew) {
        sendBatch(neighborhood, entities, new ArrayDeque<>(), isNew);
    }

    /** @param keys the keys that are left of the last entity */
    private void sendBatch(
            Followed neighborhood,
            Iterator<String> entities,
            Queue<RetainedKey> keys,
            Predicate<RetainedMessage> isNew) {
        int geofenceCharacters = 0;
        for (int i = 0; i < BATCH && geofenceCharacters < GeofenceCodec.MAX_BYTES; i++) {
            RetainedKey key = keys.poll();
            RetainedMessage message = key == null ? null : view.byTopic().get(key);
            if (key == null && entities.hasNext()) {
                view.ofEntity(entities.next()).forEach(each -> keys.add(each.key()));
            } else if (message != null && isNew.test(message) && isMissing(neighborhood, message.key())) {
                geofenceCharacters += message.geofenceCharacters();
                senders.offerToMatching(message, List.of(neighborhood.id.handle()), any -> true);
            }
        }
        senders.flush();
        if (entities.hasNext() || !keys.isEmpty()) {
            loop.execute(() -> sendBatch(neighborhood, entities, keys, isNew));
        }
    }

    private boolean isMissing(Followed neighborhood, RetainedKey key) {
        Live last = live.get(key);
        return kafka.members().contains(neighborhood.id, key.entity())
                && (last == null
                        || last.number <= neighborhood.subscribedAt
                        || !last.handles.contains(neighborhood.id.handle()));
    }
}
