package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.subscription.Subscription;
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
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Merges the retained messages of a subscription with its live messages. No message arrives twice, or after a newer
 * message with the same topic name and entity.
 *
 * <p>A new subscription first receives a snapshot of the matching retained messages, and skips the live messages that
 * are older than the snapshot. Later it receives each {@link RetainedCandidate} that has not reached it live.
 *
 * <p>Performs no I/O. Times are milliseconds since 1970. Confined to the edge loop.
 */
final class RetainedDeliveries implements DeliveryInterceptor {

    private static final int NEVER = 2;

    /**
     * The longest time for which a subscription skips live messages that are older than its snapshot. Without this
     * limit, a wrong position in the Kafka topic {@code retained} could suppress its messages for good.
     */
    private static final long MAX_SKIP_MILLIS = 60_000;

    /**
     * The live messages that a subscription skips, because they are older than its snapshot of retained messages. All
     * of them were published before the SUBACK.
     *
     * @param upTo the highest skipped offset in each partition of {@code publications}
     * @param until when the skipping ends, in milliseconds since 1970
     */
    private record Skipped(Watermarks upTo, long until) {
        static final Skipped NONE = new Skipped(new Watermarks(), 0);

        boolean contains(SourcePosition position, long now) {
            return now < until && upTo.covers(position.generation(), position.partition(), position.offset());
        }
    }

    /**
     * The state at the moment when a subscription began to receive deliveries.
     *
     * @param request null if the subscription has not asked for retained messages
     * @param liveCount the number of live messages that the edge had recorded by then
     * @param isSuspended whether the subscription has been restored, and the search of its gap has yet to begin
     */
    private record Start(@Nullable RetainedRequest request, long liveCount, Skipped skipped, boolean isSuspended) {
        static final Start RESTORED = new Start(null, 0, Skipped.NONE, /* isSuspended= */ false);

        long searchNumber() {
            return isSuspended ? Long.MAX_VALUE : request == null ? 0 : request.searchNumber;
        }
    }

    private final SubscriptionTable subscriptions;
    private final RetainedTable table;
    private final Outboxes outboxes;
    private final Executor loop;
    private final RetainedSenders senders;
    private final LiveVersions versions;
    private final InstantSource clock;
    private final Consumer<RetainedLookup> reader;
    private final LastDeliveredPositions live = new LastDeliveredPositions();
    private final Map<Subscription.Key, Start> starts = new HashMap<>();

    /**
     * The live messages that are older than the latest snapshot of retained messages. No subscription skips any other
     * live message, so other deliveries need no test for each subscription.
     */
    private Skipped lastSkipped = Skipped.NONE;

    private long liveCount;

    /**
     * @param reader receives the lookup of each SUBSCRIBE, and completes it with the matching retained messages, on any
     *     thread
     */
    RetainedDeliveries(
            SubscriptionTable subscriptions,
            RetainedTable table,
            Outboxes outboxes,
            RetainedSenders senders,
            LiveVersions versions,
            Executor loop,
            InstantSource clock,
            Consumer<RetainedLookup> reader) {
        this.subscriptions = subscriptions;
        this.table = table;
        this.outboxes = outboxes;
        this.loop = loop;
        this.clock = clock;
        this.reader = reader;
        this.senders = senders;
        this.versions = versions;
    }

    /**
     * Finds the retained messages for the subscriptions of one SUBSCRIBE; see {@link RetainedSource#lookUp}.
     *
     * @param started receives each request when its subscription begins, and whether the snapshot has all its matches
     */
    CompletableFuture<RetainedSource.Matches> lookUp(
            List<Subscription> granted, BiConsumer<RetainedRequest, Boolean> started) {
        Map<Subscription.Key, RetainedRequest> requests = new LinkedHashMap<>();
        for (Subscription subscription : granted) {
            Subscription replaced = subscriptions.get(subscription.key());
            if (replaced == null) {
                starts.remove(subscription.key());
            }
            if (RetainedSenders.wantsRetained(subscription, replaced)) {
                requests.put(subscription.key(), new RetainedRequest(subscription, replaced != null));
            }
        }
        long liveCountAtLookup = liveCount;
        Function<RetainedLookup.Snapshot, RetainedSource.Matches> sender = snapshot -> senders.create(
                served -> {
                    RetainedRequest request = requests.remove(served.key());
                    if (request == null) {
                        return List.of();
                    }
                    started.accept(request, snapshot.matches().containsKey(request) && !request.hasWaitingMatches);
                    return start(request, snapshot, liveCountAtLookup);
                },
                versions::isCurrentFor);
        if (requests.isEmpty()) {
            return CompletableFuture.completedFuture(sender.apply(RetainedLookup.Snapshot.EMPTY));
        }
        var lookup =
                new RetainedLookup(List.copyOf(requests.values()), /* resumes= */ false, new CompletableFuture<>());
        // The callback is attached before the RetainedReader gets the lookup. The subscriptions are then in the
        // SubscriptionTable before the reader passes any late retained message for them to the edge loop.
        var matches = lookup.result().thenApplyAsync(sender, loop);
        reader.accept(lookup);
        return matches;
    }

    /** Keeps the entries into its neighborhood from a restored subscription, because {@link #searchGaps} finds them. */
    void suspendCandidates(Subscription restored) {
        starts.remove(restored.key());
        if (RetainedSenders.wantsRetained(restored, /* replaced= */ null)) {
            starts.put(restored.key(), new Start(null, liveCount, Skipped.NONE, /* isSuspended= */ true));
        }
    }

    /** Makes candidates of the messages that restored subscriptions may have missed. */
    void searchGaps(List<RetainedRequest> requests) {
        for (RetainedRequest request : requests) {
            // A subscription that has been repeated meanwhile keeps its start. It still gets the messages of the gap,
            // because the catch-up has queued older versions behind its snapshot.
            starts.computeIfPresent(
                    request.subscription.key(),
                    (key, start) -> start.isSuspended
                            ? new Start(request, start.liveCount, start.skipped, /* isSuspended= */ false)
                            : start);
        }
        if (!requests.isEmpty()) {
            var done = CompletableFuture.completedFuture(RetainedLookup.Snapshot.EMPTY);
            reader.accept(new RetainedLookup(requests, /* resumes= */ false, done));
        }
    }

    /** Returns the search for subscriptions that are already active, which passes its lookups to the reader. */
    static RetainedSenders.Search searchThrough(Consumer<RetainedLookup> reader) {
        return (subscription, among) -> {
            var request = new RetainedRequest(subscription, among);
            var lookup = new RetainedLookup(List.of(request), /* resumes= */ true, new CompletableFuture<>());
            reader.accept(lookup);
            return lookup.result().thenApply(snapshot -> snapshot.matches().getOrDefault(request, List.of()));
        };
    }

    private List<Retained> start(RetainedRequest request, RetainedLookup.Snapshot snapshot, long liveCountAtLookup) {
        List<Retained> matches = snapshot.matches().getOrDefault(request, List.of());
        Skipped skipped = startOf(request.subscription).skipped;
        if (!request.replaces && !matches.isEmpty()) {
            skipped = new Skipped(snapshot.published(), clock.millis() + MAX_SKIP_MILLIS);
            lastSkipped = skipped;
        }
        starts.put(request.subscription.key(), new Start(request, liveCount, skipped, /* isSuspended= */ false));
        if (!request.replaces) {
            return matches;
        }
        // The client's earlier subscription with the same key has kept receiving live messages. A retained message is
        // left out if a newer version has been delivered that way, or any newer message during the lookup.
        long handle = request.subscription.neighborhood().handle();
        return matches.stream()
                .filter(retained -> {
                    var last = live.last(retained.key(), handle, liveCountAtLookup);
                    return (last == null || !retained.position().isBefore(last.position()))
                            && !versions.isOvertaken(retained);
                })
                .toList();
    }

    /**
     * Returns a test that excludes the subscriptions whose snapshot is newer than the delivery at this position.
     * Returns null if no subscription skips the delivery. See {@link DeliveryInterceptor#restrict}.
     */
    @Nullable
    Predicate<Subscription> restrict(SourcePosition position, long now) {
        return lastSkipped.contains(position, now)
                ? subscription -> !startOf(subscription).skipped.contains(position, now)
                : null;
    }

    @Override
    public @Nullable Predicate<Subscription> restrict(Routed routed, long wallTime) {
        return restrict(routed.position(), clock.millis());
    }

    /** Records a live delivery to the neighborhoods with these handles. */
    public void live(String entity, Publication publication, SourcePosition position, long offset, List<Long> handles) {
        // A message without RETAIN is recorded too, because an older retained message must not be sent after it.
        // The refresh of a feed's item is not, because subscribers do not get it.
        if (publication.getRetain() || (!table.isEmpty() && !FeedMark.isRepetition(publication))) {
            live.record(new RetainedKey(publication.getTopic(), entity), position, offset, handles, ++liveCount);
        }
    }

    /** Records the delivery if it is live. */
    @Override
    public List<Long> intercept(Routed routed, List<Long> handles, boolean isLive, long now) {
        if (isLive) {
            live(
                    routed.message().key(),
                    routed.message().publication(),
                    routed.position(),
                    routed.ref().offset(),
                    handles);
        }
        return handles;
    }

    public void left(NeighborhoodId neighborhood, Collection<String> entities) {
        entities.forEach(entity -> live.left(neighborhood.handle(), entity));
    }

    /** Removes the state of subscriptions that have ended, once they outnumber the current ones. */
    void sweep() {
        if (starts.size() > 2 * subscriptions.size()) {
            starts.keySet().removeIf(key -> subscriptions.get(key) == null);
        }
    }

    /**
     * Sends each candidate (a retained message that subscriptions may have missed) to its subscriptions. Skips a
     * subscription that has received that message, or a newer one, live.
     */
    public void deliver(List<RetainedCandidate> all) {
        all.forEach(this::deliver);
        outboxes.flush();
    }

    private void deliver(RetainedCandidate candidate) {
        Retained retained = candidate.retained();
        // A newer version has reached the subscriptions live, or becomes a candidate too.
        boolean isOvertaken = versions.isOvertaken(retained);
        Retained newest = table.get(retained.key());
        if (!isOvertaken) {
            offerIfMissed(retained, subscriptionsOf(candidate, retained, retained.isCleared() && newest == null));
        }
        Retained next = newest == null || versions.isOvertaken(newest) ? null : newest;
        for (Retained old : candidate.replaced()) {
            for (Subscription subscription : subscriptionsOf(candidate, old, /* isEnd= */ true)) {
                if (!versions.mayHaveSentNewer(subscription, old)) {
                    senders.offerClearing(subscription, old, next);
                }
            }
        }
    }

    /**
     * Returns the candidate's subscriptions that are still active, and may match a version of its message.
     *
     * @param isEnd whether to include those that have searched again since, as a search finds no message that has ended
     */
    private Set<Subscription> subscriptionsOf(RetainedCandidate candidate, Retained retained, boolean isEnd) {
        RetainedKey key = retained.key();
        Set<Subscription> to = new LinkedHashSet<>();
        for (RetainedRequest request : candidate.requests()) {
            Subscription requested = request.subscription;
            Subscription current = subscriptions.get(requested.key());
            if (current != null
                    && (isEnd || request.gap != null || request.equals(startOf(current).request))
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
                                    && (isEnd || startOf(subscription).searchNumber() <= asOf)) {
                                to.add(subscription);
                            }
                        }));
        to.removeIf(subscription -> !retained.mayBeIn(subscriptions.areaOf(subscription)));
        return to;
    }

    private void offerIfMissed(Retained retained, Set<Subscription> to) {
        to.removeIf(subscription -> {
            Start start = startOf(subscription);
            boolean hasGap = start.request != null && start.request.gap != null;
            if (hasGap ? versions.hasGiven(subscription, retained) : versions.hasGivenNewer(subscription, retained)) {
                return true;
            }
            var last = live.last(retained.key(), subscription.neighborhood().handle(), start.liveCount);
            // Positions in different partitions of "publications" have no order. A live message from another partition
            // may be newer than the retained message, so the retained message is not sent after it.
            return last != null
                    && !last.position().isBefore(retained.position())
                    && !start.skipped.contains(last.position(), clock.millis())
                    && !(start.request != null
                            && outboxes.hasPassed(subscription.client(), last.position(), last.offset()));
        });
        if (to.isEmpty()) {
            return;
        }
        Message message = retained.message();
        to.forEach(subscription -> senders.offer(subscription, retained, message));
    }

    private Start startOf(Subscription subscription) {
        return starts.getOrDefault(subscription.key(), Start.RESTORED);
    }
}
