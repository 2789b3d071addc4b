package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicTree;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Searches the retained messages for new subscriptions, and tracks the <em>candidates</em>: retained messages that an
 * existing subscription may have missed. A message becomes a candidate in two cases:
 *
 * <ul>
 *   <li>Its entity enters a neighborhood.
 *   <li>It is retained within a grace period after a search or after such an entry. The router may then have routed the
 *       message before the subscription or the entry took effect.
 * </ul>
 *
 * <p>A candidate waits until the {@link RoutingWatermark} has passed it, because only then is it certain whether the
 * subscription has received the message live. Performs no I/O. Times are milliseconds. Confined to the thread of the
 * {@link RetainedReader}.
 */
final class RetainedFeed {

    /**
     * The number of matches after which the remaining topic filters of a SUBSCRIBE get no snapshot, and are deferred.
     * This limits the work that many overlapping topic filters cause on the edge loop.
     */
    private static final int MAX_SNAPSHOT_MESSAGES = 1_000_000;

    /**
     * The limit on the retained messages that wait for the routing watermark, counted once for each subscription that
     * is to get them. At this limit, the search for {@link #deferred} requests pauses.
     */
    static final int MAX_WAITING_PAIRS = 50_000;

    /** The limit on the deferred searches between two polls, because all sessions of a failed edge can have one. */
    private static final int MAX_DEFERRED_SEARCHES = 500;

    /** The number of examined messages after which the deferred searches of gaps pause until the next poll. */
    static final int MAX_EXAMINED_MESSAGES = 50_000;

    /**
     * The size from which the entry of all members of a neighborhood is not indexed by entity. The index costs memory
     * for each member, whereas each neighborhood outside the index costs a test for each retained message.
     */
    static final int LARGE_NEIGHBORHOOD = 1_000;

    private static final Comparator<Retained> BY_POSITION =
            Comparator.comparing(Retained::position, RetainedMessage.SENDING_ORDER);

    private record Recent(RetainedRequest request, long until) {}

    private record Arrival(NeighborhoodId neighborhood, List<String> entities, long asOf, long until) {}

    private final RetainedTable table;
    private final Membership members;
    private final long graceMillis;

    /** The clock for the timestamps of messages. All parameters named {@code now} are from a monotonic clock. */
    private final InstantSource wallClock;

    private final Watermarks published = new Watermarks();
    private final Deque<Recent> recent = new ArrayDeque<>();
    private final TopicTree<Deque<RetainedRequest>> recentByFilter = new TopicTree<>();
    private final Map<NeighborhoodId, Integer> recentNeighborhoods = new HashMap<>();
    private final Deque<Arrival> arrivals = new ArrayDeque<>();

    /** The latest entry of each entity into each neighborhood, while its grace period lasts. Keyed by entity id. */
    private final Map<String, Map<NeighborhoodId, Arrival>> arrivalsByEntity = new HashMap<>();

    /** The large neighborhoods all of whose members count as having entered, while that grace period lasts. */
    private final Map<NeighborhoodId, Arrival> arrivalsOfAll = new HashMap<>();

    private final WaitingCandidates waiting = new WaitingCandidates();

    /** The new messages that a moving subscriber may have missed; see {@link LiveVersions#sendIfMissed}. */
    private final WaitingCandidates waitingForMoves = new WaitingCandidates();

    /**
     * The subscriptions whose retained messages were not sent with their SUBSCRIBE, because the search was too slow or
     * found too many. These messages are sent later as candidates, for a few subscriptions at a time, which bounds the
     * memory.
     */
    private final Map<Subscription.Key, RetainedRequest> deferred = new LinkedHashMap<>();

    private final Deque<RetainedRequest> deferredGaps = new ArrayDeque<>();

    /** The retained messages whose publications Kafka has lost, so that no router will ever reach them. */
    private final Set<Retained> truncated = Collections.newSetFromMap(new WeakHashMap<>());

    private final RecentChanges changes = new RecentChanges();

    /** The messages that were cleared, and the messages with a geofence that were replaced. */
    private final RecentChanges ends = new RecentChanges();

    private final Watermarks publicationEnds = new Watermarks();

    /** The number of {@link #arrivals} of each neighborhood. */
    private final Map<NeighborhoodId, Integer> arrivalCounts = new HashMap<>();

    /** An immutable copy of the keys of {@link #arrivalCounts}; null after these keys have changed. */
    private @Nullable Set<NeighborhoodId> entered;

    private long searches;

    /**
     * @param graceMillis the longest expected delay between a publication's record in {@code publications} and its
     *     record in {@code retained}
     */
    RetainedFeed(RetainedTable table, Membership members, long graceMillis, InstantSource wallClock) {
        this.wallClock = wallClock;
        this.table = table;
        this.members = members;
        this.graceMillis = graceMillis;
    }

    /**
     * Returns a view of the neighborhoods of the new subscriptions that are still in their grace period, in which they
     * can miss a message that is just being retained.
     */
    Set<NeighborhoodId> neighborhoods() {
        return recentNeighborhoods.keySet();
    }

    /**
     * Finds the retained messages for the subscriptions of one SUBSCRIBE, and completes the lookup with them. The
     * caller must first have read the retained messages and the neighborhoods' members from Kafka, up to the end
     * offsets at the time when the lookup began.
     *
     * @param routed tests whether the routing watermark has passed a message
     */
    void search(RetainedLookup lookup, Predicate<Retained> routed, long now) {
        Map<RetainedRequest, List<Retained>> matches = new HashMap<>();
        if (lookup.resumes()) {
            lookup.requests().forEach(request -> matches.put(request, matching(request)));
            lookup.result().complete(new RetainedLookup.Snapshot(matches, published.copy()));
            return;
        }
        int total = 0;
        for (RetainedRequest request : lookup.requests()) {
            request.searchNumber = ++searches;
            request.publicationEnds = publicationEnds();
            if (request.gap != null) {
                Watermarks read = request.gap.bounds.slices();
                request.gap.mayHaveEntered(members.slices(request.subscription.neighborhood(), at -> !read.covers(at)));
            }
            beginGracePeriod(request, now);
            if (total >= MAX_SNAPSHOT_MESSAGES || lookup.result().isDone()) {
                defer(request);
                continue;
            }
            List<Retained> first = new ArrayList<>();
            for (Retained retained : matching(request)) {
                total++;
                // A subscription that replaces another one must not skip live messages that are older than its retained
                // messages. A recent retained message therefore waits for the routing watermark, so that no older live
                // message can follow it.
                boolean mustWait = request.replaces
                        && retained.ref().appendedAt() > wallClock.millis() - graceMillis
                        && !routed.test(retained);
                if (mustWait) {
                    request.hasWaitingMatches = true;
                    waiting.add(retained, request, List.of());
                } else {
                    first.add(retained);
                }
            }
            matches.put(request, first);
        }
        if (!lookup.result().complete(new RetainedLookup.Snapshot(matches, published.copy()))) {
            matches.keySet().forEach(this::defer);
        }
        searchDeferred();
    }

    private void defer(RetainedRequest request) {
        if (request.gap == null) {
            deferred.put(request.subscription.key(), request);
        } else if (canMiss(request)) {
            deferredGaps.add(request);
        }
    }

    private static boolean canMiss(RetainedRequest request) {
        return request.gap == null || !request.gap.isEmpty();
    }

    private void searchDeferred() {
        for (var requests = deferred.values().iterator(); requests.hasNext() && waiting.pairs() < MAX_WAITING_PAIRS; ) {
            RetainedRequest request = requests.next();
            requests.remove();
            for (Retained retained : matching(request)) {
                waiting.add(retained, request, List.of());
            }
        }
    }

    private void searchDeferredGaps() {
        int examined = 0;
        for (int i = 0; i < MAX_DEFERRED_SEARCHES && examined < MAX_EXAMINED_MESSAGES; i++) {
            if (deferredGaps.isEmpty() || waiting.pairs() >= MAX_WAITING_PAIRS) {
                return;
            }
            RetainedRequest request = deferredGaps.remove();
            examined += searchGap(request, Objects.requireNonNull(request.gap));
        }
    }

    /**
     * Makes candidates of the messages, and of the ends of messages, that a restored subscription may have missed.
     *
     * @return the number of messages that were examined
     */
    private int searchGap(RetainedRequest request, RetainedGap gap) {
        Watermarks records = gap.bounds.records();
        List<RecentChanges.Change> recentEnds = ends.after(records).toList();
        Map<RetainedKey, List<Retained>> ended = recentEnds.stream()
                .filter(end -> isFor(request.subscription, end.message()) && gap.takes(end.message(), end.version()))
                .map(RecentChanges.Change::message)
                .collect(Collectors.groupingBy(Retained::key));
        ended.forEach((key, old) -> Optional.ofNullable(table.get(key))
                .or(() -> Optional.ofNullable(table.version(key)).map(old.getFirst()::clearedBy))
                .ifPresent(last -> waiting.add(
                        last,
                        request,
                        old.stream().filter(Retained::hasGeofence).toList())));
        Collection<Retained> found = gap.hasEntries() || !changes.isCompleteAfter(records)
                ? searchAll(request.subscription)
                : changes.after(records)
                        .flatMap(change ->
                                Stream.ofNullable(table.get(change.message().key())))
                        .toList();
        found.stream()
                .filter(each -> isFor(request.subscription, each) && gap.takes(each, each.version()))
                .forEach(each -> waiting.add(each, request, List.of()));
        return recentEnds.size() + found.size();
    }

    /** Returns whether a message has been cleared or has left its place within the gap of one of these requests. */
    boolean hasEndsFor(RetainedLookup lookup) {
        return lookup.requests().stream()
                .anyMatch(request -> request.gap != null
                        && ends.after(request.gap.bounds.records()).findAny().isPresent());
    }

    /** Returns the last offsets of {@code publications} that {@link #endsAt} has reported. */
    Watermarks publicationEnds() {
        return publicationEnds.copy();
    }

    /**
     * Returns a checkpoint for the records that have been applied, which is supplied as soon as {@link #due} and {@link
     * #dueForMoves} have returned their candidates. Returns null while searches are deferred.
     */
    @Nullable
    Supplier<Optional<RetainedCheckpoint>> beginCheckpoint(Watermarks records, Watermarks slices) {
        if (!deferred.isEmpty() || !deferredGaps.isEmpty()) {
            return null;
        }
        entered = entered == null ? Set.copyOf(arrivalCounts.keySet()) : entered;
        var checkpoint = Optional.of(new RetainedCheckpoint(records, slices, searches, entered));
        BooleanSupplier isOffered = waiting.whenRemoved();
        BooleanSupplier isOfferedToMoves = waitingForMoves.whenRemoved();
        return () -> checkpoint.filter(each -> isOffered.getAsBoolean() && isOfferedToMoves.getAsBoolean());
    }

    private void beginGracePeriod(RetainedRequest request, long now) {
        recent.add(new Recent(request, now + graceMillis));
        if (canMiss(request)) {
            recentByFilter
                    .computeIfAbsent(request.subscription.topicFilter(), () -> new ArrayDeque<>(1))
                    .add(request);
        }
        recentNeighborhoods.merge(request.subscription.neighborhood(), 1, Integer::sum);
    }

    private void endOldestGracePeriod() {
        RetainedRequest request = recent.remove().request();
        Subscription subscription = request.subscription;
        if (canMiss(request)) {
            Deque<RetainedRequest> ofFilter = Objects.requireNonNull(recentByFilter.get(subscription.topicFilter()));
            ofFilter.remove();
            if (ofFilter.isEmpty()) {
                recentByFilter.remove(subscription.topicFilter());
            }
        }
        recentNeighborhoods.computeIfPresent(subscription.neighborhood(), (id, count) -> count == 1 ? null : count - 1);
    }

    /**
     * Handles a newly retained message. The message becomes a candidate for each matching subscription that is in its
     * grace period, and for each neighborhood that its entity has entered within the grace period.
     *
     * @param before the message that it has replaced; null if there was none
     */
    public void changed(Retained retained, @Nullable Retained before) {
        published.advance(retained.position());
        changes.add(retained, retained.version());
        if (before != null && before.hasGeofence()) {
            ends.add(before, retained.version());
        }
        offerInGracePeriods(retained, before);
    }

    private void offerInGracePeriods(Retained retained, @Nullable Retained before) {
        List<Retained> replaced = before != null && before.hasGeofence() ? List.of(before) : List.of();
        String entity = retained.key().entity();
        recentByFilter.forEachMatching(retained.key().topic(), requests -> {
            for (RetainedRequest request : requests) {
                if (mayHaveMissed(request, retained, retained.version())
                        || (!replaced.isEmpty() && mayHaveMissed(request, replaced.getFirst(), retained.version()))) {
                    waiting.add(retained, request, replaced);
                }
            }
        });
        arrivalsOfAll.forEach((neighborhood, arrival) -> {
            if (members.contains(neighborhood, entity)) {
                waiting.add(retained, neighborhood, arrival.asOf(), replaced);
            }
        });
        arrivalsByEntity
                .getOrDefault(entity, Map.of())
                .forEach((neighborhood, arrival) -> waiting.add(retained, neighborhood, arrival.asOf(), replaced));
    }

    private boolean mayHaveMissed(RetainedRequest request, Retained message, RetainedVersion version) {
        return isFor(request.subscription, message) && (request.gap == null || request.gap.takes(message, version));
    }

    /** Makes a new message or a clearing a candidate for the subscribers that have moved while it was being retained. */
    void changedDuringMoves(RetainedLog.Update update) {
        Retained before = update.before();
        Retained next = update.next();
        if (next == null && before != null) {
            waitingForMoves.add(before.clearedBy(update.version()), List.of(before));
        } else if (next != null) {
            waitingForMoves.add(next, before != null && before.hasGeofence() ? List.of(before) : List.of());
        }
    }

    /**
     * Handles the clearing of a retained message: discards the waiting candidates with the same topic name and entity
     * that are older than {@code clear}. The subscriptions of a candidate that has replaced a message with a geofence
     * must still learn of that, so they are kept.
     */
    public void cleared(RetainedKey key, RetainedVersion clear) {
        Predicate<Retained> isOlder =
                each -> !each.isCleared() && each.version().compare(clear, key) < 0;
        for (RetainedCandidate removed : waiting.remove(key, isOlder)) {
            if (!removed.replaced().isEmpty()) {
                // A tombstone can be read after a newer message, which must remain the last candidate.
                Retained last = Objects.requireNonNullElse(table.get(key), removed.retained());
                waiting.transfer(removed, isOlder.test(last) ? last.clearedBy(clear) : last);
            }
        }
    }

    /**
     * Makes the clearing of a message a candidate, as {@link #changed} does for a new message. A subscription may have
     * got the message from the table, and have begun too late for the live clearing. Call it before the table changes.
     */
    void announceClearing(RetainedKey key, RetainedVersion clear) {
        Retained before = table.get(key);
        // The tombstone of an expired message has that message's version.
        if (before != null && before.version().compare(clear, key) < 0) {
            ends.add(before, clear);
            if (!(recent.isEmpty() && arrivals.isEmpty())) {
                offerInGracePeriods(before.clearedBy(clear), before);
            }
        }
    }

    /** Discards all waiting candidates with this topic name and entity. */
    void forgotten(RetainedKey key) {
        waiting.remove(key, retained -> true);
    }

    /**
     * Handles the end of a partition of {@code publications}, which was fetched after the last call of
     * {@link #changed}. A retained message lies beyond that end only after a log truncation. New publications then get
     * the same offsets, so a subscription must not skip these offsets as older than its retained messages.
     */
    void endsAt(SourcePosition end) {
        publicationEnds.advance(new SourcePosition(end.generation(), end.partition(), end.offset() - 1));
        if (published.covers(end.generation(), end.partition(), end.offset())) {
            published.truncate(end);
            table.stream()
                    .filter(each -> each.position().isInPartitionOf(end)
                            && !each.position().isBefore(end))
                    .forEach(truncated::add);
        }
    }

    boolean isTruncated(Retained retained) {
        return truncated.contains(retained);
    }

    /**
     * Schedules the retained messages of entities that have entered a neighborhood, as candidates for the subscriptions
     * to that neighborhood.
     */
    public void entered(NeighborhoodId neighborhood, Set<String> entities, long now) {
        Arrival arrival = beginArrival(neighborhood, List.copyOf(entities), now);
        for (String entity : entities) {
            arrivalsByEntity.computeIfAbsent(entity, first -> new HashMap<>(2)).put(neighborhood, arrival);
            offerMessagesOf(entity, arrival);
        }
    }

    private Arrival beginArrival(NeighborhoodId neighborhood, List<String> indexed, long now) {
        Arrival arrival = new Arrival(neighborhood, indexed, searches, now + graceMillis);
        arrivals.add(arrival);
        if (arrivalCounts.merge(neighborhood, 1, Integer::sum) == 1) {
            entered = null;
        }
        return arrival;
    }

    private void offerMessagesOf(String entity, Arrival arrival) {
        for (Retained retained : table.ofEntity(entity)) {
            waiting.add(retained, arrival.neighborhood(), arrival.asOf(), List.of());
        }
    }

    /** Treats all members of a neighborhood as entities that have just entered it. */
    void enteredByAll(NeighborhoodId neighborhood, long now) {
        if (members.count(neighborhood) < LARGE_NEIGHBORHOOD) {
            members.slices(neighborhood, any -> true).forEach(entities -> entered(neighborhood, entities, now));
            return;
        }
        Arrival arrival = beginArrival(neighborhood, /* indexed= */ List.of(), now);
        arrivalsOfAll.put(neighborhood, arrival);
        members.of(neighborhood).forEach(entity -> offerMessagesOf(entity, arrival));
    }

    boolean hasGracePeriodEndingBy(long time) {
        return (!recent.isEmpty() && recent.element().until() <= time)
                || (!arrivals.isEmpty() && arrivals.element().until() <= time);
    }

    /** Ends the grace periods that were over at this time. All records from before that time must have been read. */
    public void tick(long now) {
        while (!recent.isEmpty() && recent.element().until() <= now) {
            endOldestGracePeriod();
        }
        while (!arrivals.isEmpty() && arrivals.element().until() <= now) {
            Arrival ended = arrivals.remove();
            if (arrivalCounts.computeIfPresent(ended.neighborhood(), (id, count) -> count == 1 ? null : count - 1)
                    == null) {
                entered = null;
            }
            arrivalsOfAll.computeIfPresent(ended.neighborhood(), (id, last) -> last.until() <= now ? null : last);
            for (String entity : ended.entities()) {
                arrivalsByEntity.computeIfPresent(entity, (same, ofEntity) -> {
                    ofEntity.computeIfPresent(ended.neighborhood(), (id, last) -> last.until() <= now ? null : last);
                    return ofEntity.isEmpty() ? null : ofEntity;
                });
            }
        }
    }

    public boolean isWaiting() {
        return !waiting.isEmpty() || !waitingForMoves.isEmpty() || !deferred.isEmpty() || !deferredGaps.isEmpty();
    }

    /**
     * Removes and returns the candidates that the routing watermark has passed, in publishing order. The result has
     * only the newest candidate of each key, and no expired message unless it has replaced another.
     *
     * @param routed tests whether the routing watermark has passed a message
     */
    public List<RetainedCandidate> due(Predicate<Retained> routed) {
        searchDeferred();
        searchDeferredGaps();
        return waiting.removeDue(routed).stream()
                .filter(candidate -> candidate.retained().expiresAt() > wallClock.millis()
                        || !candidate.replaced().isEmpty())
                .sorted(Comparator.comparing(RetainedCandidate::retained, BY_POSITION))
                .toList();
    }

    /** Removes and returns the candidates for moving subscribers that the routing watermark has passed. */
    List<RetainedCandidate> dueForMoves(Predicate<Retained> routed) {
        return waitingForMoves.removeDue(routed);
    }

    /**
     * Returns whether a message may match a subscription. This is a preselection: the edge loop makes the exact tests
     * of geofences and content filters.
     */
    private boolean isFor(Subscription subscription, Retained retained) {
        NeighborhoodId neighborhood = subscription.neighborhood();
        return subscription.topicFilter().matches(retained.key().topic())
                && (!neighborhood.hasMembers()
                        || members.contains(neighborhood, retained.key().entity()))
                && retained.mayBeIn(subscription.constraint().geofence());
    }

    /** Returns the unexpired messages that may match a request, in publishing order. */
    private List<Retained> matching(RetainedRequest request) {
        Stream<Retained> found = request.among == null
                ? searchAll(request.subscription).stream()
                : request.among.stream().flatMap(key -> Stream.ofNullable(table.get(key)));
        return found.filter(
                        retained -> retained.expiresAt() > wallClock.millis() && isFor(request.subscription, retained))
                .sorted(BY_POSITION)
                .toList();
    }

    /**
     * Searches by topic filter, or by the members of the neighborhood if they are fewer than the matching topic names.
     */
    private Collection<Retained> searchAll(Subscription subscription) {
        NeighborhoodId neighborhood = subscription.neighborhood();
        int limit = neighborhood.hasMembers() ? members.count(neighborhood) : Integer.MAX_VALUE;
        Collection<Retained> found = table.matching(subscription.topicFilter(), limit);
        if (found.size() == limit) {
            // A set removes duplicates: during a partition expansion, both generations list the same entity.
            found = new HashSet<>();
            for (String entity : members.of(neighborhood)) {
                found.addAll(table.ofEntity(entity));
            }
        }
        return found;
    }
}
