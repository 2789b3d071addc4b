package io.hereabouts.bridge.retained;

import static io.hereabouts.bridge.retained.RetainedRecord.kept;
import static io.hereabouts.bridge.retained.RetainedRecord.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RetainedFeedTest {

    private static final long GRACE = 1_000;
    private static final NeighborhoodId HERE = NeighborhoodId.of("1".repeat(32));
    private static final SourcePosition SLICE = new SourcePosition(1, 0, 0);
    private static final Subscription S = subscription("s", "a/+");
    private static final Subscription PLAIN = Subscription.plain("p", SubscribedFilter.parse("#"), options());

    private final RetainedTable table = new RetainedTable(1_000_000);
    private final Map<NeighborhoodId, Set<String>> members = new HashMap<>(Map.of(HERE, Set.of("in")));
    private int membershipTests;
    private final RetainedFeed feed = new RetainedFeed(
            table,
            new Membership() {
                @Override
                public boolean contains(NeighborhoodId neighborhood, String entity) {
                    membershipTests++;
                    return of(neighborhood).contains(entity);
                }

                @Override
                public List<Set<String>> slices(NeighborhoodId neighborhood, Predicate<SourcePosition> test) {
                    return test.test(SLICE) ? List.of(of(neighborhood)) : List.of();
                }

                @Override
                public int count(NeighborhoodId neighborhood) {
                    return of(neighborhood).size();
                }

                @Override
                public Set<String> of(NeighborhoodId neighborhood) {
                    return members.getOrDefault(neighborhood, Set.of());
                }
            },
            GRACE,
            () -> Instant.ofEpochMilli(500));

    private static Subscription.Options options() {
        return new Subscription.Options(1, false, false, 0, null);
    }

    private static Subscription subscription(String client, String filter) {
        return new Subscription(
                client, TopicFilter.parse(filter), ShareName.NONE, Constraint.of("here", HERE, "{}"), options());
    }

    private void retain(Retained retained) {
        table.put(retained);
        feed.changed(retained, /* before= */ null);
    }

    /**
     * Searches the retained messages for a subscription whose SUBSCRIBE no longer waits for a snapshot, so that all
     * matches become candidates.
     */
    private void subscribed(Subscription subscription) {
        feed.search(
                new RetainedLookup(
                        List.of(new RetainedRequest(subscription, false)),
                        false,
                        CompletableFuture.completedFuture(RetainedLookup.Snapshot.EMPTY)),
                retained -> false,
                0);
    }

    /** Searches the gap of a subscription that has seen no record of {@code retained}, and no entity has entered. */
    private void restored(String client, boolean hasMoved) {
        var slices = new Watermarks();
        slices.advance(SLICE);
        var bounds = new RetainedGap.Bounds(new Watermarks(), slices, new Watermarks(), hasMoved);
        var request = new RetainedRequest(subscription(client, "a/+"), new RetainedGap(bounds, false, null, null));
        var done = CompletableFuture.completedFuture(RetainedLookup.Snapshot.EMPTY);
        feed.search(new RetainedLookup(List.of(request), false, done), retained -> false, 0);
    }

    private List<Long> snapshot(boolean replaces, long routedUpTo) {
        var lookup = new RetainedLookup(List.of(new RetainedRequest(S, replaces)), false, new CompletableFuture<>());
        feed.search(lookup, retained -> retained.position().offset() <= routedUpTo, 0);
        return lookup.result().join().matches().values().stream()
                .flatMap(List::stream)
                .map(retained -> retained.position().offset())
                .toList();
    }

    private List<String> due(long upTo) {
        return feed.due(r -> r.position().offset() <= upTo).stream()
                .map(h -> h.retained().position().offset() + " "
                        + h.requests().stream()
                                .map(request -> request.subscription.client())
                                .toList()
                        + h.neighborhoods().keySet().size())
                .toList();
    }

    @Test
    void shouldDeliverWhatMatchesTopicFilterAndNeighborhood() {
        retain(kept("a/1", "in", 3));
        retain(kept("a/2", "in", 2));
        retain(kept("b", "in", 4));
        retain(kept("a/1", "out", 5));
        subscribed(S);
        assertThat(due(9)).containsExactly("2 [s]0", "3 [s]0");
        assertThat(feed.isWaiting()).isFalse();
        subscribed(PLAIN);
        assertThat(due(9)).containsExactly("2 [p]0", "3 [p]0", "4 [p]0", "5 [p]0");
    }

    @Test
    void shouldWaitUntilWhatCameBeforeIsRouted() {
        retain(kept("a/1", "in", 3));
        subscribed(S);
        assertThat(due(2)).isEmpty();
        assertThat(feed.isWaiting()).isTrue();
        assertThat(due(3)).containsExactly("3 [s]0");
    }

    @Test
    void shouldDeliverWhatComesToBeRetainedWithinTheGracePeriodOnly() {
        retain(kept("z", "z", 1));
        subscribed(S);
        retain(kept("a/1", "in", 3));
        feed.tick(GRACE - 1);
        retain(kept("a/2", "in", 4));
        feed.tick(GRACE);
        retain(kept("a/3", "in", 5));
        assertThat(due(9)).containsExactly("3 [s]0", "4 [s]0");
    }

    @Test
    void shouldDeliverOnlyTheLastOfAKeyButNotWaitForIt() {
        retain(kept("a/1", "in", 1));
        subscribed(S);
        for (int offset = 2; offset < 10; offset++) {
            retain(kept("a/1", "in", offset));
        }
        assertThat(due(1))
                .as("a later one would never be due while others follow")
                .containsExactly("1 [s]0");
        assertThat(due(9)).containsExactly("9 [s]0");

        retain(kept("a/1", "in", 10));
        retain(kept("a/1", "in", 11));
        assertThat(due(11)).containsExactly("11 [s]0");
    }

    @Test
    void shouldDeliverNothingThatWasClearedOrHasExpired() {
        retain(kept("a/1", "in", 1));
        retain(kept("a/2", "in", 2, -1L));
        subscribed(S);
        table.clear(kept("a/1", "in", 3).key(), version(3));
        feed.cleared(kept("a/1", "in", 3).key(), version(3));
        assertThat(due(9)).isEmpty();
        assertThat(feed.isWaiting()).isFalse();
    }

    @Test
    void shouldDeliverToANeighborhoodWhatEnteredIt() {
        retain(kept("a/1", "new", 1));
        subscribed(S);
        due(9);
        members.put(HERE, Set.of("in", "new"));
        feed.entered(HERE, Set.of("new", "other"), 0);
        List<RetainedCandidate> due = feed.due(r -> true);
        assertThat(due).singleElement().satisfies(h -> {
            assertThat(h.requests()).isEmpty();
            assertThat(h.neighborhoods()).as("those after it see it there").containsExactly(Map.entry(HERE, 1L));
        });
        retain(kept("a/1", "other", 2));
        feed.tick(GRACE);
        retain(kept("a/2", "other", 3));
        assertThat(due(9)).as("also what is retained only now").containsExactly("2 []1");
    }

    @Test
    void shouldWaitForTheWatermarkOnlyIfTheSubscriptionReplacesAnother() {
        retain(kept("a/1", "in", 3));
        retain(kept("a/2", "in", 2));
        assertThat(snapshot(false, 0)).containsExactly(2L, 3L);
        assertThat(feed.isWaiting()).isFalse();
        assertThat(snapshot(true, 2)).containsExactly(2L);
        assertThat(due(3)).containsExactly("3 [s]0");
    }

    @Test
    void shouldGoThroughTheNeighborhoodWhenThatIsSmaller() {
        for (int i = 0; i < 10; i++) {
            retain(kept("a/1", "e" + i, i));
        }
        members.put(HERE, Set.of("e3", "e5", "nothing"));
        subscribed(S);
        assertThat(due(99)).containsExactly("3 [s]0", "5 [s]0");
    }

    @Test
    void shouldBoundTheCandidatesOfManyLateSearchesAndLoseNone() {
        int messages = 1_000;
        int clients = RetainedFeed.MAX_WAITING_PAIRS / messages;
        IntStream.range(0, messages).forEach(i -> retain(kept("a/" + i, "in", i)));
        IntStream.range(0, 2 * clients).forEach(i -> subscribed(subscription("c" + i, "a/+")));

        for (int half = 0; half < 2; half++) {
            assertThat(feed.due(retained -> true))
                    .hasSize(messages)
                    .allMatch(candidate -> candidate.requests().size() == clients);
        }
        assertThat(feed.isWaiting()).isFalse();
    }

    @Test
    void shouldTestNoMessageForARestoredSubscriptionWithAnEmptyGap() {
        retain(kept("a/1", "in", 1));
        restored("c", /* hasMoved= */ false);
        retain(kept("a/2", "in", 2));

        assertThat(due(9)).isEmpty();
        assertThat(membershipTests).isZero();
        assertThat(feed.neighborhoods()).containsExactly(HERE);
        feed.tick(GRACE);
        assertThat(feed.neighborhoods()).isEmpty();
    }

    @Test
    void shouldPauseTheSearchesOfGapsThatExamineManyMessagesAndFindNone() {
        int messages = 1_000;
        IntStream.range(0, messages).forEach(i -> retain(kept("a/" + i, "in", i)));
        IntStream.range(0, 2 * RetainedFeed.MAX_EXAMINED_MESSAGES / messages)
                .forEach(i -> restored("c" + i, /* hasMoved= */ true));

        for (int half = 1; half <= 2; half++) {
            assertThat(due(messages)).isEmpty();
            assertThat(membershipTests).isEqualTo(half * RetainedFeed.MAX_EXAMINED_MESSAGES);
        }
        assertThat(feed.isWaiting()).isFalse();
    }

    @Test
    void shouldOfferTheMessagesOfALargeNeighborhoodThatAllMembersHaveEntered() {
        members.put(
                HERE,
                IntStream.range(0, RetainedFeed.LARGE_NEIGHBORHOOD)
                        .mapToObj(i -> "e" + i)
                        .collect(Collectors.toSet()));
        retain(kept("a/1", "e1", 1));
        feed.enteredByAll(HERE, 0);
        retain(kept("a/1", "e2", 2));
        retain(kept("a/1", "outside", 3));
        feed.tick(GRACE);
        retain(kept("a/1", "e4", 4));

        assertThat(due(9)).containsExactly("1 []1", "2 []1");
    }

    @Test
    void shouldNotVisitTheCandidatesThatAreNotDue() {
        IntStream.range(0, 1_000).forEach(i -> retain(kept("a/" + i, "in", i)));
        subscribed(S);
        List<Retained> tested = new ArrayList<>();

        assertThat(feed.due(each -> tested.add(each) && each.position().offset() < 3))
                .hasSize(3);

        assertThat(tested.size()).isLessThan(10);
        assertThat(due(1_000)).hasSize(997);
    }
}
