package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Joins a subscription's retained messages to its live messages, so that no message comes twice or after a newer one
 * with the same topic name and entity. A new subscription starts with a snapshot of the retained messages, and skips
 * the live messages that are older than the snapshot. Later it receives the candidates that have not come live. Has no
 * I/O; times are in milliseconds since 1970. Owned by the edge loop.
 */
final class RetainedDeliveries {

    private static final int NEVER = 2;

    /** Ended subscriptions are forgotten when they outnumber the served ones by this many. */
    private static final int SLACK = 1_000;

    /** Skipping ends after this time, so that a wrong position in {@code retained} cannot silence a subscription. */
    private static final long MAX_SKIP_MILLIS = 60_000;

    /** The live messages that a subscription skips. All of them were published before its SUBACK. */
    private record Skipped(Watermarks upTo, long until) {
        static final Skipped NONE = new Skipped(new Watermarks(), 0);

        boolean contains(SourcePosition position, long now) {
            return now < until && upTo.covers(position.generation(), position.partition(), position.offset());
        }
    }

    /**
     * How a subscription began.
     *
     * @param request null if the subscription has not asked for retained messages
     * @param liveCount how many live messages the edge had recorded by then
     */
    private record Start(@Nullable RetainedRequest request, long liveCount, Skipped skipped) {
        static final Start RESTORED = new Start(null, 0, Skipped.NONE);

        long searchNumber() {
            return request == null ? 0 : request.searchNumber;
        }
    }

    private final SubscriptionTable subscriptions;
    private final RetainedTable table;
    private final Outboxes outboxes;
    private final Executor loop;
    private final InstantSource clock;
    private final Consumer<RetainedLookup> reader;
    private final LastDeliveredPositions live = new LastDeliveredPositions();
    private final Map<Subscription.Key, Start> starts = new HashMap<>();

    /** Contains what any subscription skips, so most deliveries need only this test. */
    private Skipped lastSkipped = Skipped.NONE;

    private long liveCount;

    /** @param reader completes a lookup, on any thread */
    RetainedDeliveries(
            SubscriptionTable subscriptions,
            RetainedTable table,
            Outboxes outboxes,
            Executor loop,
            InstantSource clock,
            Consumer<RetainedLookup> reader) {
        this.subscriptions = subscriptions;
        this.table = table;
        this.outboxes = outboxes;
        this.loop = loop;
        this.clock = clock;
        this.reader = reader;
    }

    /** See {@link RetainedSource#lookUp}. */
    CompletableFuture<RetainedSource.Matches> lookUp(List<Subscription> granted) {
        Map<Subscription.Key, RetainedRequest> requests = new LinkedHashMap<>();
        for (Subscription subscription : granted) {
            Subscription replaced = subscriptions.get(subscription.key());
            if (replaced == null) {
                starts.remove(subscription.key());
            }
            if (RetainedSender.wantsRetained(subscription, replaced)) {
                requests.put(subscription.key(), new RetainedRequest(subscription, replaced != null));
            }
        }
        long liveCountAtLookup = liveCount;
        Function<RetainedLookup.Snapshot, RetainedSource.Matches> sender = snapshot -> new RetainedSender(
                subscriptions,
                outboxes,
                loop,
                served -> start(requests.remove(served.key()), snapshot, liveCountAtLookup));
        if (requests.isEmpty()) {
            return CompletableFuture.completedFuture(sender.apply(RetainedLookup.Snapshot.EMPTY));
        }
        var lookup = new RetainedLookup(List.copyOf(requests.values()), new CompletableFuture<>());
        // This is registered first, so that the subscriptions are served before their candidates reach the edge loop.
        var matches = lookup.result().thenApplyAsync(sender, loop);
        reader.accept(lookup);
        return matches;
    }

    private List<Retained> start(
            @Nullable RetainedRequest request, RetainedLookup.Snapshot snapshot, long liveCountAtLookup) {
        if (request == null) {
            return List.of();
        }
        List<Retained> matches = snapshot.matches().getOrDefault(request, List.of());
        Skipped skipped = startOf(request.subscription).skipped;
        if (!request.replaces && !matches.isEmpty()) {
            skipped = new Skipped(snapshot.published(), clock.millis() + MAX_SKIP_MILLIS);
            lastSkipped = skipped;
        }
        starts.put(request.subscription.key(), new Start(request, liveCount, skipped));
        if (!request.replaces || liveCount == liveCountAtLookup) {
            return matches;
        }
        // The replaced subscription was served during the lookup, so it may have got a message after the snapshot.
        long handle = request.subscription.neighborhood().handle();
        return matches.stream()
                .filter(retained -> {
                    SourcePosition last = live.lastPosition(retained.key(), handle, liveCountAtLookup);
                    return last == null || !retained.position().isBefore(last);
                })
                .toList();
    }

    /** See {@link DeliveryInterceptor#restrict}. */
    @Nullable
    Predicate<Subscription> restrict(SourcePosition position, long now) {
        return lastSkipped.contains(position, now)
                ? subscription -> !startOf(subscription).skipped.contains(position, now)
                : null;
    }

    /** Records a live delivery to the neighborhoods with these handles. */
    public void live(String entity, Publication publication, SourcePosition position, List<Long> handles) {
        // A message without RETAIN counts too, because an older candidate must not follow it.
        if (publication.getRetain() || !table.isEmpty()) {
            live.record(new RetainedKey(publication.getTopic(), entity), position, handles, ++liveCount);
        }
    }

    /** Records a delivery that is live; returns the handles unchanged. */
    List<Long> intercept(Routed routed, List<Long> handles, boolean isLive) {
        if (isLive) {
            live(routed.message().key(), routed.message().publication(), routed.position(), handles);
        }
        return handles;
    }

    /** Records that entities have left a neighborhood. */
    public void left(NeighborhoodId neighborhood, Collection<String> entities) {
        entities.forEach(entity -> live.left(neighborhood.handle(), entity));
    }

    /** Forgets ended subscriptions if there are many. */
    void sweep() {
        if (starts.size() > 2 * subscriptions.size() + SLACK) {
            starts.keySet().removeIf(key -> subscriptions.get(key) == null);
        }
    }

    /** Delivers the publications to the subscriptions that are missing them. */
    public void deliver(List<RetainedCandidate> all, long now) {
        all.forEach(each -> deliver(each, now));
        outboxes.flush();
    }

    private void deliver(RetainedCandidate candidate, long now) {
        Retained retained = candidate.retained();
        RetainedKey key = retained.key();
        Set<Subscription> to = new LinkedHashSet<>();
        for (RetainedRequest request : candidate.requests()) {
            Subscription requested = request.subscription;
            Subscription current = subscriptions.get(requested.key());
            if (current != null
                    && request.equals(startOf(current).request)
                    && current.constraint().demandsSame(requested.constraint())) {
                to.add(current);
            }
        }
        candidate
                .neighborhoods()
                .forEach((neighborhood, asOf) -> subscriptions.forEachCandidate(
                        neighborhood.handle(), key.topic(), retained.location(), subscription -> {
                            if (subscription.neighborhood().equals(neighborhood)
                                    && subscription.options().retainHandling() != NEVER
                                    && startOf(subscription).searchNumber() <= asOf) {
                                to.add(subscription);
                            }
                        }));
        to.removeIf(subscription -> {
            Start start = startOf(subscription);
            SourcePosition last =
                    live.lastPosition(key, subscription.neighborhood().handle(), start.liveCount);
            // A message from another partition may be newer, so it also supersedes the candidate.
            return last != null && !last.isBefore(retained.position()) && !start.skipped.contains(last, now);
        });
        to.removeIf(subscription -> !retained.mayBeIn(subscriptions.areaOf(subscription)));
        if (to.isEmpty()) {
            return;
        }
        Message message = retained.message();
        for (Subscription subscription : to) {
            outboxes.fanOut()
                    .retained(subscription, message)
                    .ifPresent(recipient -> outboxes.offer(recipient, retained.ref(), message, now));
        }
    }

    private Start startOf(Subscription subscription) {
        return starts.getOrDefault(subscription.key(), Start.RESTORED);
    }
}
