package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a lookup may search the retained messages. Also chooses the neighborhoods whose members the
 * {@link RetainedReader} follows.
 *
 * <p>A lookup first waits until the Kafka topic {@code retained} has been read to its end, so that it finds every
 * acknowledged message. If the lookup needs the members of a neighborhood, it then waits for the end of {@code filters}
 * too. Concurrent lookups share these waits. Each wait has its own states, so that a lookup without a neighborhood
 * never waits for members:
 *
 * <pre>
 * retained:  Idle → AwaitingEnd → Idle
 * members:   Unused → Outdated → (Loading →) Current → Outdated, Loading or Unused
 * </pre>
 *
 * <p>Performs no I/O, except through its {@link Source}. Times are milliseconds. Confined to the reader's thread,
 * unless a method says otherwise.
 */
final class RetainedLookups {

    /** The reader of Kafka. Any method may throw an exception; the next {@link #advance} then repeats the step. */
    interface Source {
        Map<TopicPartition, Long> retainedEnds() throws InterruptedException;

        /** Fetches the end offsets of {@code retained}, and of {@code filters} if members have been followed. */
        Map<TopicPartition, Long> allEnds() throws InterruptedException;

        boolean hasReached(Map<TopicPartition, Long> ends);

        /** Follows the members of exactly these neighborhoods. Takes time linear in their number. */
        void follow(Set<NeighborhoodId> neighborhoods);

        /** Follows the members of one more neighborhood, unless they are followed already. */
        void add(NeighborhoodId neighborhood);
    }

    private sealed interface RetainedState {
        /** No lookup waits for {@code retained}, apart from those that have just been submitted. */
        record Idle() implements RetainedState {}

        /** The lookups wait for these end offsets. A later lookup needs later offsets, so it waits for its turn. */
        record AwaitingEnd(List<RetainedLookup> lookups, Map<TopicPartition, Long> ends) implements RetainedState {}
    }

    private sealed interface MembersState {
        /** No message is retained, so no members are needed. */
        record Unused() implements MembersState {}

        /**
         * The followed neighborhoods may differ from those that are needed.
         *
         * @param isFirst whether the first message has just been retained
         */
        record Outdated(boolean isFirst) implements MembersState {}

        /** The needed neighborhoods are followed, apart from those of new lookups. */
        record Current() implements MembersState {}

        /**
         * Members are read up to these end offsets. No neighborhood is added meanwhile, because that can make the
         * consumer seek backwards.
         *
         * @param lookups the number of lookups at the head of {@link RetainedLookups#needMembers} that wait for this
         * @param added the neighborhoods that were not followed before
         * @param isFirst as in {@link Outdated}
         */
        record Loading(int lookups, Set<NeighborhoodId> added, Map<TopicPartition, Long> ends, boolean isFirst)
                implements MembersState {}
    }

    /**
     * A lookup that waits for the members of its neighborhoods. While no message is retained, the lookup keeps waiting
     * in case a message is retained soon, until its grace period ends at {@code until}.
     */
    private record NeedsMembers(RetainedLookup lookup, long until) {}

    /** The grace periods that end within this time share one request to Kafka. */
    private static final long GRACE_END_MILLIS = 1_000;

    private final Source source;
    private final RetainedTable table;
    private final RetainedFeed feed;
    private final InstantSource clock;
    private final long graceMillis;
    private final Queue<RetainedLookup> submitted = new ConcurrentLinkedQueue<>();
    private final Deque<NeedsMembers> needMembers = new ArrayDeque<>();

    /** The argument of the last {@link #follow}, until the reader's thread has moved it to {@link #subscribed}. */
    private final AtomicReference<@Nullable Set<NeighborhoodId>> update = new AtomicReference<>();

    private final Set<NeighborhoodId> followed = new HashSet<>();
    private CompletableFuture<Void> graceEnd = CompletableFuture.completedFuture(null);
    private Set<NeighborhoodId> subscribed = Set.of();
    private RetainedState retained = new RetainedState.Idle();
    private MembersState members = new MembersState.Outdated(/* isFirst= */ false);

    /** Whether a waiting lookup may have missed a clearing, so that it needs members even if nothing is retained. */
    private boolean awaitsEnds;

    RetainedLookups(Source source, RetainedTable table, RetainedFeed feed, InstantSource clock, long graceMillis) {
        this.source = source;
        this.table = table;
        this.feed = feed;
        this.clock = clock;
        this.graceMillis = graceMillis;
    }

    /** Queues a lookup for the next {@link #advance}. Thread-safe. */
    void submit(RetainedLookup lookup) {
        submitted.add(lookup);
    }

    /** Sets the neighborhoods of the edge's subscriptions; see {@link RetainedReader#follow}. Thread-safe. */
    void follow(Set<NeighborhoodId> neighborhoods) {
        update.set(Set.copyOf(neighborhoods));
    }

    /** Returns whether a new lookup would begin at once, and not wait for earlier lookups. */
    boolean acceptsLookups() {
        return retained instanceof RetainedState.Idle;
    }

    boolean hasSubmitted() {
        return !submitted.isEmpty();
    }

    /** Returns whether {@link #advance} should be called again soon, even if no record arrives. */
    boolean isWaiting() {
        return retained instanceof RetainedState.AwaitingEnd
                || members instanceof MembersState.Loading
                || (!needMembers.isEmpty() && needsMembers());
    }

    /**
     * Makes the transitions that are due, and searches for the lookups whose waits have ended. Must be called before
     * each poll, when all earlier records have been applied.
     *
     * @param routed tests whether the routing watermark has passed a message
     */
    void advance(Predicate<Retained> routed) throws InterruptedException {
        endGracePeriods();
        if (retained instanceof RetainedState.Idle && hasSubmitted()) {
            // The lookups are listed before the end offsets are fetched, so that the offsets are new enough for all.
            List<RetainedLookup> lookups = List.copyOf(submitted);
            retained = new RetainedState.AwaitingEnd(lookups, source.retainedEnds());
            lookups.forEach(taken -> submitted.remove());
        }
        if (retained instanceof RetainedState.AwaitingEnd awaiting && source.hasReached(awaiting.ends())) {
            retained = new RetainedState.Idle();
            var read = new Watermarks();
            awaiting.ends().forEach((at, end) -> read.advance(RetainedCheckpoint.recordAt(at.partition(), end - 1)));
            awaiting.lookups().forEach(lookup -> lookup.requests().forEach(request -> request.searchedRecords = read));
            awaiting.lookups().forEach(lookup -> searchOrAwaitMembers(lookup, routed));
        }
        if (!(members instanceof MembersState.Loading)) {
            chooseMembers();
        }
        if (members instanceof MembersState.Loading loading && source.hasReached(loading.ends())) {
            members = new MembersState.Current();
            if (loading.isFirst()) {
                // Any member may have entered after that message was routed, when no members were followed yet.
                loading.added().forEach(each -> feed.enteredByAll(each, clock.millis()));
            }
            for (int i = 0; i < loading.lookups(); i++) {
                feed.search(needMembers.remove().lookup(), routed, clock.millis());
            }
        }
    }

    /** A grace period ends only when its records have been read, because Kafka or the reader may have stalled. */
    private void endGracePeriods() {
        long now = clock.millis();
        if (graceEnd.isDone() && feed.hasGracePeriodEndingBy(now - GRACE_END_MILLIS)) {
            var lookup = new RetainedLookup(List.of(), /* resumes= */ true, new CompletableFuture<>());
            graceEnd = lookup.result().thenRun(() -> feed.tick(now));
            submit(lookup);
        }
    }

    private void searchOrAwaitMembers(RetainedLookup lookup, Predicate<Retained> routed) {
        if (lookup.neighborhoods().findAny().isEmpty()) {
            feed.search(lookup, routed, clock.millis());
            return;
        }
        needMembers.add(new NeedsMembers(lookup, clock.millis() + graceMillis));
        // Loading the members of a neighborhood is slow, so the SUBSCRIBE waits for them only if one of its topic
        // filters matches a retained message.
        if (lookup.requests().stream()
                .allMatch(request ->
                        table.matching(request.subscription.topicFilter(), 1).isEmpty())) {
            Map<RetainedRequest, List<Retained>> none = new HashMap<>();
            for (RetainedRequest request : lookup.requests()) {
                request.publicationEnds = feed.publicationEnds();
                none.put(request, List.of());
            }
            lookup.result().complete(new RetainedLookup.Snapshot(none, new Watermarks()));
        }
        awaitsEnds |= feed.hasEndsFor(lookup);
    }

    /** Returns whether no lookup waits for members that may find one of the records applied so far. */
    boolean hasSearchedAll() {
        return needMembers.isEmpty() || !needsMembers();
    }

    /** Returns whether the entries in the slices that have been applied so far have become candidates. */
    boolean followsEntries() {
        return members instanceof MembersState.Current
                || (members instanceof MembersState.Loading loading && !loading.isFirst());
    }

    private boolean needsMembers() {
        return !table.isEmpty() || awaitsEnds;
    }

    private void chooseMembers() throws InterruptedException {
        awaitsEnds &= !needMembers.isEmpty();
        if (!needsMembers()) {
            stopFollowing();
            return;
        }
        Set<NeighborhoodId> updated = update.getAndSet(null);
        subscribed = Objects.requireNonNullElse(updated, subscribed);
        if (members instanceof MembersState.Unused) {
            members = new MembersState.Outdated(/* isFirst= */ true);
        } else if (updated != null && members instanceof MembersState.Current) {
            members = new MembersState.Outdated(/* isFirst= */ false);
        }
        if (members instanceof MembersState.Outdated || !needMembers.isEmpty()) {
            members = followNeeded();
        }
    }

    private MembersState followNeeded() throws InterruptedException {
        Set<NeighborhoodId> needed = new HashSet<>();
        needMembers.forEach(each -> each.lookup().neighborhoods().forEach(needed::add));
        boolean isFirst = false;
        if (members instanceof MembersState.Outdated outdated) {
            isFirst = outdated.isFirst();
            needed.addAll(subscribed);
            needed.addAll(feed.neighborhoods());
            needed.removeIf(neighborhood -> !neighborhood.hasMembers());
            source.follow(needed);
            followed.retainAll(needed);
        } else {
            needed.forEach(source::add);
        }
        Set<NeighborhoodId> added =
                needed.stream().filter(each -> !followed.contains(each)).collect(Collectors.toSet());
        if (added.isEmpty() && needMembers.isEmpty()) {
            return new MembersState.Current();
        }
        var loading = new MembersState.Loading(needMembers.size(), added, source.allEnds(), isFirst);
        followed.addAll(added);
        return loading;
    }

    /**
     * Handles entities that the slice at this offset has added to a neighborhood. A slice that was written before the
     * reader began to follow the neighborhood is ignored, however late it is read. A resumed session may have received
     * the retained messages of these entities from its previous edge, or may be about to search for them.
     */
    void entered(NeighborhoodId neighborhood, Set<String> entities, TopicPartition partition, long offset) {
        boolean isInitial = members instanceof MembersState.Loading loading
                && loading.added().contains(neighborhood)
                && offset < loading.ends().getOrDefault(partition, 0L);
        if (!isInitial) {
            feed.entered(neighborhood, entities, clock.millis());
        }
    }

    /** Discards all members because no message is retained, and ends the lookups that have waited long enough. */
    private void stopFollowing() {
        if (!(members instanceof MembersState.Unused)) {
            source.follow(Set.of());
            followed.clear();
            members = new MembersState.Unused();
        }
        while (!needMembers.isEmpty() && needMembers.element().until() <= clock.millis()) {
            RetainedLookup lookup = needMembers.remove().lookup();
            lookup.requests().forEach(request -> request.searchNumber = 0);
            // The last retained message may have been cleared while the lookup waited. A lookup that resumes has no
            // timeout, and holds back all messages of its client.
            lookup.result().complete(RetainedLookup.Snapshot.EMPTY);
        }
    }
}
