package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The {@linkplain RetainedCandidate candidates} that wait for the {@link RoutingWatermark}. They are sorted by offset
 * within each partition of {@code publications}, so the candidates that the watermark has passed are found without a
 * scan. Confined to the thread of the {@link RetainedReader}.
 */
final class WaitingCandidates {

    /**
     * The maximum number of candidates that wait for each topic name and entity. The oldest is kept because the routing
     * watermark may pass it soon, and the newest because it is the current retained message.
     */
    private static final int MAX_PER_KEY = 2;

    private static final Comparator<Retained> BY_OFFSET = Comparator.comparingLong(
                    (Retained each) -> each.position().offset())
            .thenComparing(each -> each.key().topic())
            .thenComparing(each -> each.key().entity());

    private record Source(int generation, int partition) {}

    private final Map<RetainedKey, Deque<RetainedCandidate>> byKey = new HashMap<>();

    /**
     * The oldest waiting message of each topic name and entity, by partition of {@code publications} and sorted by
     * offset.
     */
    private final Map<Source, NavigableSet<Retained>> firstBySource = new HashMap<>();

    /** The highest positions of the candidates since no candidate was waiting. */
    private Watermarks highest = new Watermarks();

    private long pairs;

    /** Adds a candidate that names no recipients. */
    void add(Retained retained, Collection<Retained> replaced) {
        candidate(retained).replaced().addAll(replaced);
    }

    /**
     * Makes a message a candidate for one subscription.
     *
     * @param replaced see {@link RetainedCandidate#replaced}. Only the first version is kept for a subscription,
     *     because the later versions that a candidate replaces are never sent.
     */
    void add(Retained retained, RetainedRequest request, Collection<Retained> replaced) {
        RetainedCandidate candidate = candidate(retained);
        if (candidate.requests().add(request)) {
            candidate.replaced().addAll(replaced);
            pairs++;
        }
    }

    /**
     * Makes a message a candidate for the subscriptions of a neighborhood whose {@link RetainedRequest#searchNumber} is
     * at most {@code asOf}.
     */
    void add(Retained retained, NeighborhoodId neighborhood, long asOf, Collection<Retained> replaced) {
        RetainedCandidate candidate = candidate(retained);
        if (asOf > candidate.neighborhoods().getOrDefault(neighborhood, -1L)) {
            candidate.neighborhoods().put(neighborhood, asOf);
            candidate.replaced().addAll(replaced);
        }
    }

    /** Makes a later version a candidate for the recipients of a removed candidate. */
    void transfer(RetainedCandidate removed, Retained later) {
        RetainedCandidate candidate = candidate(later);
        pairs -= candidate.requests().size();
        pairs += merge(removed, candidate).requests().size();
    }

    private RetainedCandidate candidate(Retained retained) {
        highest = byKey.isEmpty() ? new Watermarks() : highest;
        highest.advance(retained.position());
        Deque<RetainedCandidate> ofKey = byKey.computeIfAbsent(retained.key(), key -> new ArrayDeque<>(MAX_PER_KEY));
        RetainedCandidate last = ofKey.peekLast();
        if (last == null) {
            firstOfSource(retained).add(retained);
        } else if (last.retained().position().equals(retained.position())) {
            return last;
        }
        if (ofKey.size() == MAX_PER_KEY) {
            RetainedCandidate older = ofKey.removeLast();
            ofKey.add(new RetainedCandidate(retained, older.requests(), older.neighborhoods(), older.replaced()));
        } else {
            ofKey.add(new RetainedCandidate(retained, new HashSet<>(), new HashMap<>()));
        }
        return ofKey.getLast();
    }

    /** Removes and returns the candidates of a key whose messages pass the test, the oldest first. */
    List<RetainedCandidate> remove(RetainedKey key, Predicate<Retained> test) {
        Deque<RetainedCandidate> ofKey = byKey.get(key);
        if (ofKey == null) {
            return List.of();
        }
        Retained first = ofKey.getFirst().retained();
        firstOfSource(first).remove(first);
        List<RetainedCandidate> removed = new ArrayList<>(MAX_PER_KEY);
        ofKey.removeIf(each -> test.test(each.retained()) && removed.add(each));
        removed.forEach(each -> pairs -= each.requests().size());
        if (ofKey.isEmpty()) {
            byKey.remove(key);
        } else {
            Retained next = ofKey.getFirst().retained();
            firstOfSource(next).add(next);
        }
        return removed;
    }

    /**
     * Removes the candidates that the routing watermark has passed. Returns one candidate for each key: the newest
     * removed message, addressed to the recipients of all removed candidates of that key.
     *
     * @param routed tests whether the routing watermark has passed a message
     */
    List<RetainedCandidate> removeDue(Predicate<Retained> routed) {
        List<RetainedCandidate> due = new ArrayList<>();
        for (NavigableSet<Retained> sorted : List.copyOf(firstBySource.values())) {
            while (!sorted.isEmpty() && routed.test(sorted.first())) {
                remove(sorted.first().key(), routed).stream()
                        .reduce(WaitingCandidates::merge)
                        .ifPresent(due::add);
            }
        }
        firstBySource.values().removeIf(Set::isEmpty);
        return due;
    }

    private static RetainedCandidate merge(RetainedCandidate older, RetainedCandidate newer) {
        newer.requests().addAll(older.requests());
        newer.replaced().addAll(older.replaced());
        older.neighborhoods().forEach((id, asOf) -> newer.neighborhoods().merge(id, asOf, Math::max));
        return newer;
    }

    private NavigableSet<Retained> firstOfSource(Retained retained) {
        SourcePosition position = retained.position();
        return firstBySource.computeIfAbsent(
                new Source(position.generation(), position.partition()), source -> new TreeSet<>(BY_OFFSET));
    }

    /** Returns a test of whether all candidates that are waiting now have been removed. */
    BooleanSupplier whenRemoved() {
        Watermarks upTo = byKey.isEmpty() ? new Watermarks() : highest.copy();
        return () -> firstBySource.values().stream()
                .noneMatch(sorted ->
                        !sorted.isEmpty() && upTo.covers(sorted.first().position()));
    }

    boolean isEmpty() {
        return byKey.isEmpty();
    }

    /** Returns the number of waiting (candidate, request) pairs, as a measure of the memory in use. */
    long pairs() {
        return pairs;
    }
}
