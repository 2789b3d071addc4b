package io.hereabouts.bridge.session;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.subscription.BrokerSubscription;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SubscriptionDiffTest {

    private static final Subscription.Options OPTIONS = new Subscription.Options(1, false, true, 0, 7);
    private static final Subscription SPATIAL = new Subscription(
            "c",
            TopicFilter.parse("t/#"),
            ShareName.NONE,
            new Constraint.Neighborhood("home", NeighborhoodId.of("a".repeat(32)), "{}"),
            OPTIONS);
    private static final Subscription PLAIN = Subscription.plain("c", SubscribedFilter.parse("t/#"), OPTIONS);

    private final SubscriptionTable table = new SubscriptionTable();
    private final List<String> told = new ArrayList<>();
    private final List<String> repaired = new ArrayList<>();
    private final SubscriptionDiff comparison = new SubscriptionDiff(/* secured= */ true);
    private final SubscriptionDiff.Actions repairs = new SubscriptionDiff.Actions() {
        @Override
        public void endSession(String client, String brokerFilter) {
            repaired.add("end " + client);
        }

        @Override
        public void unsubscribe(String client, String brokerFilter) {
            repaired.add("unsubscribe " + client + " " + brokerFilter.substring(brokerFilter.lastIndexOf('/') + 1));
        }

        @Override
        public void serve(Subscription plain) {
            repaired.add("serve " + plain);
        }

        @Override
        public void serveStatus(String client, TopicFilter statuses) {
            repaired.add("tell " + client + " " + statuses);
        }

        @Override
        public void remove(Subscription subscription) {
            repaired.add("forget " + subscription.name().orElse(""));
        }

        @Override
        public void removeAclDigest(String client, String brokerFilter) {
            repaired.add("unname " + client + " " + brokerFilter);
        }
    };

    private void atRest(BrokerSubscription... brokers) {
        comparison.initial(List.of(brokers), served()).forEach(difference -> difference.apply(repairs));
    }

    private void again(BrokerSubscription... brokers) {
        comparison.confirmed(List.of(brokers), served()).forEach(difference -> difference.apply(repairs));
    }

    private SubscriptionDiff.Served served() {
        return new SubscriptionDiff.Served(table.all(), (client, filter) -> told.contains(client + " " + filter));
    }

    private static BrokerSubscription at(String filter) {
        return new BrokerSubscription("c", filter, OPTIONS);
    }

    @Test
    void shouldFindNothingWhereBothHaveTheSame() {
        table.put(SPATIAL);
        table.put(PLAIN);
        told.add("c $hereabouts/neighborhoods/#");
        atRest(
                at(SPATIAL.brokerFilter()),
                at("t/#"),
                at("$hereabouts/neighborhoods/#"),
                at(HiddenTopics.aclDigest("abc")),
                at("$SYS/#"),
                at("$share/g/$SYS/#"));
        assertThat(repaired).isEmpty();
    }

    @Test
    void shouldServeASharedSubscriptionThatOnlyTheBrokerHas() {
        Subscription member = Subscription.plain("c", SubscribedFilter.parse("$share/g/t"), OPTIONS);
        atRest(at("$share/g/t"));
        table.put(member);
        atRest(at("$share/g/t"));
        assertThat(repaired).containsExactly("serve " + member);
    }

    @Test
    void shouldReconcileEachKindOfDifference() {
        table.put(SPATIAL);
        atRest(
                new BrokerSubscription("stranger", HiddenTopics.hide("stranger", "x", "t"), OPTIONS),
                at("t/#"),
                at("$hereabouts/neighborhoods/+"));
        assertThat(repaired)
                .containsExactlyInAnyOrder(
                        "forget home", "end stranger", "serve " + PLAIN, "tell c $hereabouts/neighborhoods/+");
    }

    @Test
    void shouldRemoveTheAclDigestWhenSecurityIsOff() {
        new SubscriptionDiff(/* secured= */ false)
                .initial(List.of(at(HiddenTopics.aclDigest("abc"))), served())
                .forEach(difference -> difference.apply(repairs));
        assertThat(repaired).containsExactly("unname c $hereabouts/rights/abc");
    }

    @Test
    void shouldTakeWhatIsInFlightForNoDifference() {
        again(at("t/#"));
        table.put(PLAIN);
        again();
        assertThat(repaired).isEmpty();
        again();
        assertThat(repaired).containsExactly("forget ");
    }

    @Test
    void shouldTakeAnotherFreshSubscriptionOfAClientForAnotherDifference() {
        again(at(HiddenTopics.hide("c", "one", "t")));
        again(at(HiddenTopics.hide("c", "two", "t")));
        assertThat(repaired).isEmpty();
        again(at(HiddenTopics.hide("c", "two", "t")));
        assertThat(repaired).containsExactly("end c");
    }

    @Test
    void shouldLeaveTheRestOfASessionWholeWhereOneSubscriptionWasTakenBack() {
        table.put(SPATIAL);
        BrokerSubscription takenBack = at(HiddenTopics.hide("c", "two", "u"));
        again(at(SPATIAL.brokerFilter()), takenBack);
        again(at(SPATIAL.brokerFilter()), takenBack);
        assertThat(repaired).containsExactly("unsubscribe c u");
    }

    @Test
    void shouldTakeAnotherSubscriptionInItsPlaceForAnotherDifference() {
        table.put(SPATIAL);
        again();
        table.put(new Subscription(
                "c",
                SPATIAL.topicFilter(),
                ShareName.NONE,
                new Constraint.Neighborhood("home", NeighborhoodId.of("b".repeat(32)), "{}"),
                new Subscription.Options(0, false, false, 0, null)));
        again();
        assertThat(repaired).isEmpty();
    }
}
