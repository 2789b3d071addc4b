package io.hereabouts.bridge.subscription;

import static io.hereabouts.bridge.subscription.SampleSubscriptions.plain;
import static io.hereabouts.bridge.subscription.SampleSubscriptions.shared;
import static io.hereabouts.bridge.subscription.SampleSubscriptions.wanted;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SubscriptionsTest {

    private static final long RETRY = 2_000;
    private static final long TIMEOUT = 15_000;

    private final RequestLog requests = new RequestLog();
    private final ClientTable sessions = new ClientTable(new ClientLocations(Optional.empty()), 256L << 20);
    private final List<String> log = requests.log;
    private final Interests interests = new Interests(EdgeId.of("e"), requests, List.of(1), RETRY, 0);
    private final Subscriptions subscriptions = new Subscriptions(interests, sessions);
    private final Activations activations = new Activations(interests, subscriptions, sessions);
    private final AppliedPositions routers = interests.routers();

    private PendingSubscription begin(Subscription wanted, long now) {
        return activations.begin(wanted, now, TIMEOUT, new PendingSubscription.Outcome() {
            @Override
            public void ready() {
                log.add("ready " + wanted.client());
            }

            @Override
            public void refused(ReasonCode reasonCode, String reason) {
                log.add("refused " + wanted.client() + " " + Integer.toHexString(reasonCode.code()) + " " + reason);
            }
        });
    }

    private PendingSubscription activate(Subscription wanted, long requestId) {
        PendingSubscription subscribing = begin(wanted, 0);
        interests.resolved(requestId, 1, ReasonCode.SUCCESS, "", Map.of());
        activations.commit(subscribing);
        log.clear();
        return subscribing;
    }

    private void tick(long now) {
        interests.tick(now);
        activations.tick(now);
    }

    private List<Subscription> endSession(String client) {
        List<Subscription> removed = subscriptions.removeClient(client);
        activations.removed(client);
        return removed;
    }

    @BeforeEach
    void addSession() {
        sessions.add("c", null, null);
        sessions.grant("c", Grants.ALL);
    }

    @Test
    void shouldBecomeReadyOnlyWhenEveryPartitionHasApplied() {
        PendingSubscription subscribing = begin(wanted("c", "a/#", "id", "a"), 0);
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of(0, 10L, 2, 20L));
        routers.applied(1, 0, 1, 10);
        interests.appliedMoved();
        routers.applied(1, 2, 1, 19);
        interests.appliedMoved();
        assertThat(log).containsExactly("request 1 a a/#");
        routers.applied(1, 2, 1, 20);
        interests.appliedMoved();
        assertThat(log).containsExactly("request 1 a a/#", "ready c");
        assertThat(subscriptions.table().size()).isZero();
        activations.commit(subscribing);
        assertThat(subscriptions.table().size()).isEqualTo(1);
    }

    @Test
    void shouldGrantAPlainSubscriptionWhenItIsActive() {
        PendingSubscription subscribing = begin(plain("c", "a"), 0);
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of(0, 10L));
        assertThat(log).hasSize(1);

        routers.applied(1, 0, 1, 10);
        interests.appliedMoved();
        assertThat(log).hasSize(2).endsWith("ready c");
        activations.commit(subscribing);

        begin(plain("d", "a"), 0);
        assertThat(log).as("the interest is active already").hasSize(3).endsWith("ready d");
    }

    @Test
    void shouldRefuseAPlainSubscriptionThatIsNotActiveInTime() {
        PendingSubscription subscribing = begin(plain("c", "a"), 0);
        tick(TIMEOUT);
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of());

        assertThat(log)
                .anyMatch(line -> line.contains("subscription not active after"))
                .contains("withdraw * a");
        assertThat(activations.commit(subscribing)).isFalse();
    }

    @Test
    void shouldKeepWhatIsSharedApartFromWhatIsNot() {
        activate(shared("c", "g", "id"), 1);
        activate(wanted("c", "a/#", "id", "a"), 2);
        activate(shared("c", "h", "id"), 3);
        assertThat(subscriptions.table().size()).isEqualTo(3);
        assertThat(interests.size()).isEqualTo(3);
        activate(shared("d", "g", "other"), 0);
        assertThat(interests.size()).as("of one group").isEqualTo(3);
        subscriptions.remove(List.of(shared("c", "g", "id").key()));
        assertThat(log).as("d is still there").isEmpty();
        subscriptions.remove(
                List.of(shared("c", "h", "id").key(), shared("d", "g", "other").key()));
        assertThat(interests.size()).isEqualTo(1);
    }

    @Test
    void shouldKnowTheGroupsThatItHadMembersOf() {
        Subscription member = shared("c", "g", "id");
        assertThat(interests.groups().get(member.handle())).isNull();
        PendingSubscription subscribing = begin(member, 0);
        assertThat(interests.groups().get(member.handle()))
                .as("routers may choose this edge before the SUBACK")
                .isEqualTo(member.group());
        activations.abort(subscribing, "enough");
        assertThat(interests.groups().get(member.handle())).isEqualTo(member.group());
        assertThat(interests.groups().get(member.neighborhood().handle())).isNull();
    }

    @Test
    void shouldNeedEveryGenerationThatThereIs() {
        interests.generations(List.of(1, 2), 0);
        begin(wanted("c", "a", "id", "a"), 0);
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of(0, 10L));
        routers.applied(1, 0, 1, 10);
        interests.resolved(1, 2, ReasonCode.SUCCESS, "", Map.of(0, 7L));
        interests.appliedMoved();
        assertThat(log).as("generation 2 has not applied it").containsExactly("request 1 a a");

        tick(TIMEOUT);
        assertThat(log).last().asString().endsWith("the router of generation 2 has not applied partitions [0]");

        log.clear();
        begin(wanted("d", "a", "id", "a"), TIMEOUT);
        routers.applied(2, 0, 1, 8);
        interests.resolved(2, 2, ReasonCode.SUCCESS, "", Map.of(0, 8L));
        interests.resolved(2, 1, ReasonCode.SUCCESS, "", Map.of(0, 10L));
        assertThat(log).containsExactly("request 2 a a", "ready d");
    }

    @Test
    void shouldAskForANextGenerationAndSayWhenAllIsActiveInIt() {
        activate(wanted("c", "a", "id", "a"), 1);
        subscriptions.restore(plain("p", "q"), 0);
        interests.resolved(2, 1, ReasonCode.SUCCESS, "", Map.of(0, 10L));
        routers.applied(1, 0, 1, 10);
        interests.appliedMoved();
        log.clear();

        interests.generations(List.of(1, 2), 0);
        int ofPlain = log.contains("request 3 a a") ? 4 : 3;
        assertThat(log)
                .containsExactlyInAnyOrder(
                        "request " + (7 - ofPlain) + " a a",
                        "request " + ofPlain + " * $hereabouts/access/" + (ofPlain - 1));
        assertThat(interests.areActiveIn(2)).isFalse();
        interests.resolved(7 - ofPlain, 2, ReasonCode.SUCCESS, "", Map.of());
        begin(wanted("late", "a", "id", "b"), 0);
        assertThat(interests.areActiveIn(2)).isFalse();

        interests.resolved(ofPlain, 2, ReasonCode.SUCCESS, "", Map.of(1, 3L));
        routers.applied(2, 1, 1, 3);
        interests.appliedMoved();
        assertThat(interests.areActiveIn(2))
                .as("who waits is active in neither")
                .isTrue();

        interests.resolved(5, 2, ReasonCode.SUCCESS, "", Map.of());
        assertThat(log).doesNotContain("ready late");
        interests.generations(List.of(2), 0);
        assertThat(log).as("the first generation is no more").contains("ready late");
    }

    @Test
    void shouldForgetAGenerationThatWasGivenUp() {
        interests.generations(List.of(1, 2), 0);
        routers.applied(2, 0, 50, 60);
        interests.generations(List.of(1), 0);
        assertThat(routers.covers(2, 0, 60)).isFalse();
    }

    @Test
    void shouldTakeAppliedThatComesBeforeResolved() {
        begin(wanted("c", "a", "id", "a"), 0);
        routers.applied(1, 0, 1, 10);
        interests.appliedMoved();
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of(0, 10L));
        assertThat(log).containsExactly("request 1 a a", "ready c");
    }

    @Test
    void shouldIgnoreAFencedOwner() {
        begin(wanted("c", "a", "id", "a"), 0);
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of(0, 30L));
        assertThat(routers.applied(1, 0, 20, 25)).isTrue();
        assertThat(routers.applied(1, 0, 19, 40)).isFalse();
        interests.appliedMoved();
        assertThat(log).containsExactly("request 1 a a");
        assertThat(routers.accept(1, 0, 31))
                .as("it has loaded all before its number")
                .isTrue();
        interests.appliedMoved();
        assertThat(log).endsWith("ready c");
    }

    @Test
    void shouldAskNobodyForAnInterestThatIsActive() {
        activate(wanted("c", "a", "id", "a"), 1);
        PendingSubscription second = begin(wanted("d", "a", "id", "a"), 0);
        assertThat(log).containsExactly("ready d");
        activations.commit(second);
        log.clear();
        endSession("c");
        assertThat(log).isEmpty();
        endSession("d");
        assertThat(log).endsWith("withdraw a a");
    }

    @Test
    void shouldRetryAnUnansweredRequestAndThenRefuseNamingWhatIsMissing() {
        begin(wanted("c", "a", "id", "a"), 0);
        tick(RETRY - 1);
        assertThat(log).hasSize(1);
        tick(RETRY);
        assertThat(log).containsExactly("request 1 a a", "request 1 a a");
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of(0, 5L, 1, 5L));
        routers.applied(1, 1, 0, 5);
        interests.appliedMoved();
        tick(TIMEOUT);
        assertThat(log)
                .endsWith(
                        "withdraw a a",
                        "refused c 97 neighborhood not active after 15000 ms: the router has not applied partitions"
                                + " [0]");
        assertThat(interests.size()).isZero();
    }

    @Test
    void shouldAskLessAndLessOftenWhileNobodyWaits() {
        subscriptions.restore(plain("c", "a"), 0);
        long now = 0;
        for (; now <= 600_000; now += 100) {
            tick(now);
        }
        assertThat(log.stream().filter("request 1 * a"::equals))
                .as("requests in 10 minutes")
                .hasSizeBetween(10, 20);
    }

    @Test
    void shouldAskOftenAgainWhenASubscribeBeginsToWait() {
        subscriptions.restore(wanted("c", "a", "id", "a"), 0);
        for (long now = 0; now <= 300_000; now += 100) {
            tick(now);
        }
        log.clear();
        begin(wanted("d", "a", "id", "a"), 300_000);
        for (long now = 300_000; now < 300_000 + TIMEOUT; now += 100) {
            tick(now);
        }
        assertThat(log).hasSize(8).containsOnly("request 1 a a");
    }

    @Test
    void shouldPassOnTheResolversRefusalAndLeaveNothing() {
        begin(wanted("c", "a", "id", "a"), 0);
        interests.resolved(1, 1, ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR, "$.stages[0]: unknown entity", Map.of());
        assertThat(log).containsExactly("request 1 a a", "withdraw a a", "refused c 83 $.stages[0]: unknown entity");
        assertThat(subscriptions.table().size()).isZero();
    }

    @Test
    void shouldReleaseTheOldInterestOnlyAfterTheSwitch() {
        Subscription old = wanted("c", "a", "id", "a");
        activate(old, 1);
        PendingSubscription replacing = begin(wanted("c", "a", "id", "b"), 0);
        interests.resolved(2, 1, ReasonCode.SUCCESS, "", Map.of());
        assertThat(log).containsExactly("request 2 b a", "ready c");
        assertThat(subscriptions.table().get(old.key())).isEqualTo(old);
        activations.commit(replacing);
        assertThat(log).endsWith("withdraw a a");
        assertThat(subscriptions.table().size()).isEqualTo(1);
    }

    @Test
    void shouldLeaveTheOldOneWholeWhenItsReplacementFails() {
        Subscription old = wanted("c", "a", "id", "a");
        activate(old, 1);
        PendingSubscription replacing = begin(wanted("c", "a", "id", "b"), 0);
        interests.resolved(2, 1, ReasonCode.SUCCESS, "", Map.of());
        activations.abort(replacing, "the client has left");
        assertThat(log).endsWith("withdraw b a");
        assertThat(subscriptions.table().get(old.key())).isEqualTo(old);
        assertThat(interests.size()).isEqualTo(1);
    }

    @Test
    void shouldLeaveNothingWhenTheClientGoesInAnyState() {
        begin(wanted("c", "a", "1", "a"), 0);
        begin(wanted("c", "a", "2", "b"), 0);
        interests.resolved(2, 1, ReasonCode.SUCCESS, "", Map.of());
        begin(wanted("c", "a", "3", "c"), 0);
        interests.resolved(3, 1, ReasonCode.SUCCESS, "", Map.of());
        endSession("c");
        assertThat(log).contains("withdraw a a", "withdraw b a", "withdraw c a");
        assertThat(interests.size()).isZero();
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of());
        assertThat(subscriptions.table().size()).isZero();
    }

    @Test
    void shouldServePlainAtOnceAndRetryItsInterestForEver() {
        subscriptions.restore(plain("c", "a/#"), 0);
        assertThat(subscriptions.table().size()).isEqualTo(1);
        tick(TIMEOUT * 10);
        interests.resolved(1, 1, ReasonCode.QUOTA_EXCEEDED, "later", Map.of());
        tick(TIMEOUT * 20);
        assertThat(log).containsExactly("request 1 * a/#", "request 1 * a/#", "request 1 * a/#");
        subscriptions.restore(plain("c", "a/#"), 0);
        subscriptions.restore(plain("d", "a/#"), 0);
        subscriptions.remove(List.of(plain("c", "a/#").key()));
        assertThat(log).doesNotContain("withdraw * a/#");
        subscriptions.remove(List.of(plain("d", "a/#").key()));
        assertThat(log).endsWith("withdraw * a/#");
    }

    @Test
    void shouldGiveASessionThatCatchesUpNoNewInterestBeforeItHas() {
        activate(wanted("c", "a", "id", "a"), 1);
        sessions.catchingUp("c", true);

        begin(wanted("c", "a", "id", "a"), 0);
        assertThat(log).as("it has that one already").containsExactly("ready c");

        log.clear();
        begin(wanted("c", "a", "other", "b"), 0);
        interests.resolved(2, 1, ReasonCode.SUCCESS, "", Map.of());
        tick(1);
        assertThat(log).containsExactly("request 2 b a");

        sessions.catchingUp("c", false);
        activations.caughtUp("c");
        assertThat(log).containsExactly("request 2 b a", "ready c");
    }

    @Test
    void shouldRequestNoInterestForTopicsThatAreNotRouted() {
        activations.commit(begin(plain("c", "$SYS/#"), 0));
        assertThat(endSession("c")).containsExactly(plain("c", "$SYS/#"));
        assertThat(log).containsExactly("ready c");
    }

    @Test
    void shouldLeaveMemoryForContentFiltersToOtherUsers() {
        Constraint large = Constraint.of(
                null,
                NeighborhoodId.EVERYWHERE,
                "",
                null,
                ContentFilter.compile("topic == '" + "x".repeat(2_000) + "'"),
                null);
        activate(plain("first", "a"), 1);
        for (int i = 0; i < 1_400; i++) {
            sessions.add("c" + i, "greedy", null);
            PendingSubscription begun = begin(plain("c" + i, "a").with(large), 0);
            // Half of the subscriptions stay pending, because pending subscriptions count toward the limit too.
            if (i % 2 == 0) {
                activations.commit(begun);
            }
        }
        assertThat(log).last().asString().startsWith("refused c1399 97");

        sessions.add("other", "other", null);
        begin(plain("other", "a").with(large), 0);
        assertThat(log).last().isEqualTo("ready other");

        IntStream.range(0, 1_400).forEach(i -> endSession("c" + i));
        assertThat(sessions.memory().used())
                .isEqualTo(2L * SubscriptionTable.ENTRY_BYTES
                        + plain("first", "a").bytes()
                        + plain("other", "a").with(large).bytes());
    }

    @Test
    void shouldChargeTheAreaOfAnEntityToTheUserWhoAskedFirst() {
        var entity = (Geofence.OfEntity) GeofenceCodec.read("ENTITY (zone/1)");
        for (String user : List.of("first", "second")) {
            sessions.add(user, user, null);
            begin(plain(user, "a").with(Constraint.of(null, Region.EARTH.id(), "", entity, null, null)), 0);
        }
        SubscriptionTable table = subscriptions.table();

        table.changed(entity.id(), (Area) GeofenceCodec.read("POLYGON ((0 0, 1 0, 1 1, 0 0))"));
        assertThat(table.memory.available("first")).isLessThan(table.memory.available("second"));
        table.retainAreas(id -> false);
        assertThat(table.memory.available("first")).isEqualTo(table.memory.available("second"));
    }

    @Test
    void shouldLimitTheMemoryOfTopicFiltersThatAreNotRouted() {
        IntStream.range(0, 400).forEach(i -> begin(plain("greedy", "$" + i + "/".repeat(899)), 0));

        assertThat(log).last().asString().startsWith("refused greedy 97");
    }

    @Test
    void shouldLimitTheMemoryOfAClientsTopicFilters() {
        IntStream.range(0, 400).forEach(i -> begin(plain("greedy", i + "/".repeat(899)), 0));

        assertThat(log).last().asString().startsWith("refused greedy 97");
    }

    @Test
    void shouldRequestAnotherUsersInterestAheadOfOneUsersBacklog() {
        sessions.add("greedy", "greedy", null);
        sessions.add("other", "other", null);
        IntStream.range(0, 1_000).forEach(i -> begin(plain("greedy", "t/" + i), 0));
        assertThat(interests.waiting()).isEqualTo(RequestWindows.MAX_IN_FLIGHT);

        begin(plain("other", "t/999"), 0);
        assertThat(interests.waiting()).isEqualTo(RequestWindows.MAX_IN_FLIGHT + 1);

        for (long requestId = 0; requestId < 2_000; requestId++) {
            interests.resolved(requestId, 1, ReasonCode.SUCCESS, "", Map.of());
            interests.appliedMoved();
        }
        assertThat(log).filteredOn(line -> line.startsWith("ready")).hasSize(1_001);
    }

    @Test
    void shouldWakeOnlyTheClientsWhoseInterestsARouterHasApplied() {
        int clients = 2_000;
        List<String> woken = new ArrayList<>();
        for (long i = 1; i <= clients; i++) {
            subscriptions.restore(plain("c" + i, "t/" + i), 0);
            interests.resolved(i, 1, ReasonCode.SUCCESS, "", Map.of(0, i, 1, i));
            assertThat(subscriptions.areSettledOrWatch("c" + i, woken::add)).isFalse();
        }

        for (long i = 1; i <= clients; i++) {
            woken.clear();
            for (int partition = 0; partition < 2; partition++) {
                routers.applied(1, partition, 0, i);
                interests.appliedMoved();
            }
            assertThat(woken).containsExactly("c" + i);
        }

        assertThat(routers.lookups).isLessThan(20L * clients);
    }

    @Test
    void shouldNotWaitForTheBarrierOfARetry() {
        begin(plain("c", "a"), 0);
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of(0, 10L));
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of(0, 20L));

        routers.applied(1, 0, 1, 10);
        interests.appliedMoved();

        assertThat(log).endsWith("ready c");
    }

    private void inherit(String... filters) {
        interests.inherit(Stream.of(filters)
                .map(filter -> plain("c", filter).interest(interests.edge()))
                .collect(Collectors.toCollection(HashSet::new)));
    }

    @Test
    void shouldConfirmAllStoredPlainInterestsWithOneRequestAfterARestart() {
        inherit("a", "b", "stale");
        List.of("a", "b", "lost").forEach(name -> subscriptions.restore(plain(name, name), 0));
        interests.withdrawStale();
        assertThat(log).containsExactly("request 1 * $hereabouts/access/0", "request 2 * lost", "withdraw * stale");

        log.clear();
        endSession("a");
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of(0, 10L));
        assertThat(subscriptions.areSettledOrWatch("b", log::add)).isFalse();
        routers.applied(1, 0, 1, 10);
        interests.appliedMoved();

        assertThat(log).containsExactly("withdraw * a", "withdraw * $hereabouts/access/0", "b");
        assertThat(subscriptions.areSettled("b", "b")).isTrue();
        assertThat(subscriptions.areSettled("lost", "lost")).isFalse();
    }

    @Test
    void shouldWriteAStoredInterestAgainAfterItWasWithdrawn() {
        inherit("a", "b");
        List.of("a", "b").forEach(name -> subscriptions.restore(plain(name, name), 0));

        endSession("a");
        subscriptions.restore(plain("a", "a"), 0);
        interests.renew(plain("b", "b").interest(interests.edge()), 0);

        assertThat(log).endsWith("withdraw * a", "request 2 * a", "request 3 * b");
        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of());
        assertThat(subscriptions.areSettled("a", "a")).isFalse();
        assertThat(subscriptions.areSettled("b", "b")).isFalse();
    }

    @Test
    void shouldNotReportAnInterestAsActiveAfterItWasWithdrawnAndRequestedAgain() {
        Subscription wanted = plain("c", "a");
        Interest interest = wanted.interest(interests.edge());
        activate(wanted, 1);
        assertThat(interests.isActive(interest)).isTrue();

        endSession("c");
        assertThat(interests.isActive(interest)).isFalse();

        begin(wanted, 0);
        assertThat(interests.isActive(interest)).isFalse();
    }

    @Test
    void shouldNotGrantASubscriptionWhoseStoredInterestIsWithdrawnWhileItWaits() {
        inherit("a");
        subscriptions.restore(plain("old", "a"), 0);
        begin(plain("c", "a"), 0);
        interests.renew(plain("c", "a").interest(interests.edge()), 0);

        interests.resolved(1, 1, ReasonCode.SUCCESS, "", Map.of());
        assertThat(log).doesNotContain("ready c");
        interests.resolved(3, 1, ReasonCode.SUCCESS, "", Map.of());
        assertThat(log).endsWith("ready c");
    }
}
