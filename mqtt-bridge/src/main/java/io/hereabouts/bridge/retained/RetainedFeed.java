package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicTree;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Searches the retained messages for new subscriptions, and tracks the <em>candidates</em>: retained messages that a
 * subscription may lack while it is already served. A message becomes a candidate when its entity enters a
 * neighborhood. It also does if it is retained within a grace period after a search or such an entry, because it may
 * have been routed earlier.
 *
 * <p>A candidate waits for the {@link RoutingWatermark}. Only then is it known whether the subscription has received
 * the message live. Has no I/O; times are in milliseconds. Owned by the reader thread.
 */
final class RetainedFeed {

    /** Bounds the work of the edge loop for a SUBSCRIBE with many overlapping topic filters. */
    private static final int MAX_SNAPSHOT_MESSAGES = 1_000_000;

    /** No deferred request is searched for while this many pairs of a candidate and a request wait. */
    static final int MAX_WAITING_PAIRS = 50_000;

    private static final Comparator<Retained> BY_POSITION = Comparator.comparing(
            Retained::position,
            Comparator.comparingInt(SourcePosition::generation).thenComparingLong(SourcePosition::offset));

    private record Recent(RetainedRequest request, long until) {}

    private record Arrival(NeighborhoodId neighborhood, List<String> entities, long asOf, long until) {}

    private final RetainedTable table;
    private final Membership members;
    private final long graceMillis;
    private final Watermarks published = new Watermarks();
    private final Deque<Recent> recent = new ArrayDeque<>();
    private final TopicTree<Deque<RetainedRequest>> recentByFilter = new TopicTree<>();
    private final Map<NeighborhoodId, Integer> recentNeighborhoods = new HashMap<>();
    private final Deque<Arrival> arrivals = new ArrayDeque<>();

    /** The last of the {@link #arrivals} of each entity in each neighborhood. */
    private final Map<String, Map<NeighborhoodId, Arrival>> arrivalsByEntity = new HashMap<>();

    private final WaitingCandidates waiting = new WaitingCandidates();

    /** The requests that have no snapshot. They become candidates a few at a time, which bounds the memory. */
    private final Map<Subscription.Key, RetainedRequest> deferred = new LinkedHashMap<>();

    private long searches;

    /** @param graceMillis how long after a publication is in Kafka its retained record may follow */
    RetainedFeed(RetainedTable table, Membership members, long graceMillis) {
        this.table = table;
        this.members = members;
        this.graceMillis = graceMillis;
    }

    /** The neighborhoods of the subscriptions in their grace period; a view. */
    Set<NeighborhoodId> neighborhoods() {
        return recentNeighborhoods.keySet();
    }

    /**
     * Completes a lookup with its matches. The table and the members must contain all that Kafka had when the lookup
     * began.
     *
     * @param routed whether the routing watermark has passed a message
     */
    void search(RetainedLookup lookup, Predicate<Retained> routed, long now) {
        Map<RetainedRequest, List<Retained>> matches = new HashMap<>();
        int total = 0;
        for (RetainedRequest request : lookup.requests()) {
            request.searchNumber = ++searches;
            beginGracePeriod(request, now);
            if (total >= MAX_SNAPSHOT_MESSAGES || lookup.result().isDone()) {
                defer(request);
                continue;
            }
            List<Retained> first = new ArrayList<>();
            for (Retained retained : matching(request.subscription, now)) {
                total++;
                // A replacement skips no live messages, so an older one could still follow a recent retained message.
                boolean mustWait =
                        request.replaces && retained.ref().appendedAt() > now - graceMillis && !routed.test(retained);
                if (mustWait) {
                    waiting.add(retained, request);
                } else {
                    first.add(retained);
                }
            }
            matches.put(request, first);
        }
        if (!lookup.result().complete(new RetainedLookup.Snapshot(matches, published.copy()))) {
            matches.keySet().forEach(this::defer);
        }
        searchDeferred(now);
    }

    private void defer(RetainedRequest request) {
        deferred.put(request.subscription.key(), request);
    }

    private void searchDeferred(long now) {
        for (var requests = deferred.values().iterator(); requests.hasNext() && waiting.pairs() < MAX_WAITING_PAIRS; ) {
            RetainedRequest request = requests.next();
            requests.remove();
            for (Retained retained : matching(request.subscription, now)) {
                waiting.add(retained, request);
            }
        }
    }

    private void beginGracePeriod(RetainedRequest request, long now) {
        recent.add(new Recent(request, now + graceMillis));
        recentByFilter
                .computeIfAbsent(request.subscription.topicFilter(), () -> new ArrayDeque<>(1))
                .add(request);
        recentNeighborhoods.merge(request.subscription.neighborhood(), 1, Integer::sum);
    }

    private void endOldestGracePeriod() {
        Subscription subscription = recent.remove().request().subscription;
        Deque<RetainedRequest> ofFilter = Objects.requireNonNull(recentByFilter.get(subscription.topicFilter()));
        ofFilter.remove();
        if (ofFilter.isEmpty()) {
            recentByFilter.remove(subscription.topicFilter());
        }
        recentNeighborhoods.computeIfPresent(subscription.neighborhood(), (id, count) -> count == 1 ? null : count - 1);
    }

    /** Makes a newly retained message a candidate for the subscriptions and neighborhoods in their grace period. */
    public void changed(Retained retained) {
        String entity = retained.key().entity();
        published.advance(retained.position());
        recentByFilter.forEachMatching(retained.key().topic(), requests -> {
            for (RetainedRequest request : requests) {
                if (isFor(request.subscription, retained)) {
                    waiting.add(retained, request);
                }
            }
        });
        arrivalsByEntity
                .getOrDefault(entity, Map.of())
                .forEach((neighborhood, arrival) -> waiting.add(retained, neighborhood, arrival.asOf()));
    }

    /** Drops the candidates that a clear has superseded. */
    public void cleared(RetainedKey key, RetainedVersion clear) {
        waiting.remove(key, retained -> retained.version().compare(clear, key) < 0);
    }

    /** Makes candidates of the retained messages of entities that have entered a neighborhood. */
    public void entered(NeighborhoodId neighborhood, Set<String> entities, long now) {
        Arrival arrival = new Arrival(neighborhood, List.copyOf(entities), searches, now + graceMillis);
        arrivals.add(arrival);
        for (String entity : entities) {
            arrivalsByEntity.computeIfAbsent(entity, first -> new HashMap<>(2)).put(neighborhood, arrival);
            for (Retained retained : table.ofEntity(entity)) {
                waiting.add(retained, neighborhood, arrival.asOf());
            }
        }
    }

    /** Ends the grace periods that are over. */
    public void tick(long now) {
        while (!recent.isEmpty() && recent.element().until() <= now) {
            endOldestGracePeriod();
        }
        while (!arrivals.isEmpty() && arrivals.element().until() <= now) {
            Arrival ended = arrivals.remove();
            for (String entity : ended.entities()) {
                arrivalsByEntity.computeIfPresent(entity, (same, ofEntity) -> {
                    ofEntity.computeIfPresent(ended.neighborhood(), (id, last) -> last.until() <= now ? null : last);
                    return ofEntity.isEmpty() ? null : ofEntity;
                });
            }
        }
    }

    public boolean isWaiting() {
        return !waiting.isEmpty() || !deferred.isEmpty();
    }

    /**
     * Removes and returns the candidates that are due, in publishing order. Returns only the newest of each key.
     *
     * @param routed whether the routing watermark has passed a message
     */
    public List<RetainedCandidate> due(Predicate<Retained> routed, long now) {
        searchDeferred(now);
        return waiting.removeDue(routed).stream()
                .filter(candidate -> candidate.retained().expiresAt() > now)
                .sorted(Comparator.comparing(RetainedCandidate::retained, BY_POSITION))
                .toList();
    }

    /** A preselection. The edge loop makes the exact tests of geofences and content filters. */
    private boolean isFor(Subscription subscription, Retained retained) {
        NeighborhoodId neighborhood = subscription.neighborhood();
        return subscription.topicFilter().matches(retained.key().topic())
                && (!neighborhood.hasMembers()
                        || members.contains(neighborhood, retained.key().entity()))
                && retained.mayBeIn(subscription.constraint().geofence());
    }

    /** Searches by topic filter, or by the neighborhood's members if these are fewer. Sorts in publishing order. */
    private List<Retained> matching(Subscription subscription, long now) {
        NeighborhoodId neighborhood = subscription.neighborhood();
        int limit = neighborhood.hasMembers() ? members.count(neighborhood) : Integer.MAX_VALUE;
        Collection<Retained> found = table.matching(subscription.topicFilter(), limit);
        if (found.size() == limit) {
            // During a partition expansion, each generation lists the entity.
            found = new HashSet<>();
            for (String entity : members.of(neighborhood)) {
                found.addAll(table.ofEntity(entity));
            }
        }
        return found.stream()
                .filter(retained -> retained.expiresAt() > now && isFor(subscription, retained))
                .sorted(BY_POSITION)
                .toList();
    }
}
