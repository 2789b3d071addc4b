package io.hereabouts.field.overlay.mft;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.OverlayMessage.Stamp;
import io.hereabouts.field.overlay.SimulatedGroup;
import io.hereabouts.field.overlay.SimulatedGroup.Node;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class MftTest {
    private static final Filter ALL = Filter.of("#", "");

    /** Returns a group of brokers with these ids and without links. The first broker will become the leader. */
    private static SimulatedGroup group(long seed, String... ids) {
        Random random = new Random(seed);
        SimulatedGroup group = new SimulatedGroup(seed, node -> new Mft(node.id, 0, node, node, random, 100));
        List.of(ids).forEach(group::add);
        return group;
    }

    private static Mft broker(SimulatedGroup group, String id) {
        return (Mft) group.node(id).protocol;
    }

    /** Attaches a subscriber to a broker as a peer, with a subscription to all publications. */
    private static void attach(SimulatedGroup group, String subscriber, String broker) {
        broker(group, broker).received(subscriber, new OverlayMessage.Sub(subscriber, ALL, Stamp.of(1)));
        group.settle();
    }

    /**
     * Moves a broker to another parent immediately. Normally, the first heartbeat of a round does that after the link
     * to the old parent has failed.
     */
    private static void move(SimulatedGroup group, String id, String from, String to) {
        group.cut(id, from);
        group.link(id, to);
        broker(group, id).linkDown(from, List.of());
        broker(group, id).received(to, new OverlayMessage.Heartbeat("b1", 0, 1_000, "b1"));
    }

    private static List<String> wayOfAPublication(SimulatedGroup group, String from) {
        group.sent.clear();
        group.node(from).publish("t");
        group.settle();
        return group.sent;
    }

    @Test
    void shouldMigrateOneBrokerWithTwoMessages() {
        SimulatedGroup group = group(1, "b1", "b2", "b3");
        group.link("b2", "b1", "b3");
        group.run(5_000);
        attach(group, "s", "b3");
        group.sent.clear();

        move(group, "b3", "b1", "b2");
        group.settle();

        assertThat(group.sent).containsExactly("b3>b2 BMig", "b2>b1 BMig");
        assertThat(wayOfAPublication(group, "b1")).containsExactly("b1>b2 Pub", "b2>b3 Pub", "b3>s Pub");
    }

    @Test
    void shouldResendWhatAFormerParentHasNotConfirmed() {
        SimulatedGroup group = group(1, "b1", "b2", "b3");
        group.link("b2", "b1", "b3");
        broker(group, "b1").subscribe("s", Set.of(ALL));
        group.run(5_000);
        group.settle();
        Entry published = group.node("b3").publish("t");

        // The simulated link reports its failure only in settle(), when b3 already has its new parent.
        move(group, "b3", "b1", "b2");
        group.settle();

        assertThat(group.node("b1").delivered).containsExactly(Map.entry("s", published));
    }

    /** The restarted broker counts its announcements from 1 again, so its parent's older filters seem to be newer. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldQueueForARestartedBrokerUntilItHasAnnouncedItsSubscriberAgain(boolean subscribesBeforeJoining) {
        SimulatedGroup group = group(1, "b1", "b2");
        group.link("b1", "b2");
        broker(group, "b2").subscribe("s", Set.of(ALL));
        group.run(25_000);
        group.restart(group.node("b2"));
        if (subscribesBeforeJoining) {
            broker(group, "b2").subscribe("s", Set.of(ALL));
        }
        group.run(3_000);

        Entry published = group.node("b1").publish("t");
        group.settle();
        broker(group, "b2").subscribe("s", Set.of(ALL));
        group.settle();

        assertThat(group.node("b2").delivered).containsExactly(Map.entry("s", published));
    }

    @Test
    void shouldSendEarlyPublicationsAfterJoining() {
        SimulatedGroup group = group(1, "b1", "b2");
        group.link("b1", "b2");
        broker(group, "b1").subscribe("s", Set.of(Filter.of("t", "")));
        group.run(20_000);

        Entry early = group.add("b3").publish("t");
        group.node("b3").publish("other");
        group.run(3_000);
        group.link("b2", "b3");
        group.run(3_000);
        Entry later = group.node("b3").publish("t");
        group.settle();

        assertThat(group.node("b1").delivered).containsExactly(Map.entry("s", early), Map.entry("s", later));
    }

    @Test
    void shouldDiscardEarlyPublicationsAfterTenSeconds() {
        SimulatedGroup group = group(1, "b1", "b2");
        group.link("b1", "b2");
        group.node("b2").publish("t");
        group.run(10_000);
        group.node("b2").publish("t");

        broker(group, "b1").subscribe("s", Set.of(ALL));
        group.run(3_000);

        assertThat(group.node("b1").delivered).isEmpty();
    }

    @Test
    void shouldStopKeepingEarlyPublicationsAt16Mebibytes() {
        SimulatedGroup group = group(1, "b1", "b2");
        broker(group, "b1").subscribe("s", Set.of(ALL));
        for (int i = 0; i < 20; i++) {
            group.node("b2").publish("t", "x".repeat(1 << 20));
        }

        group.link("b1", "b2");
        group.run(5_000);
        group.settle();

        assertThat(group.node("b1").delivered).hasSize(16);
    }

    @Test
    void shouldDeliverAReplayAgainOnlyToASubscriberThatHasReturned() {
        SimulatedGroup group = group(1, "b1", "b2");
        group.link("b1", "b2");
        broker(group, "b1").subscribe("s", Set.of(ALL));
        group.run(20_000);
        Entry published = group.node("b2").publish("t");
        broker(group, "b2").replay("s", published);
        group.settle();
        assertThat(group.node("b1").delivered).hasSize(1);

        broker(group, "b2").subscribe("s", Set.of(ALL));
        group.settle();
        broker(group, "b1").subscribe("s", Set.of(ALL));
        group.settle();
        broker(group, "b2").replay("s", published);
        group.settle();

        assertThat(group.node("b1").delivered).containsExactly(Map.entry("s", published), Map.entry("s", published));
    }

    @Test
    void shouldForwardQueueAndReplayOnlyForSubscribersThatAcceptTheContent() {
        SimulatedGroup group = group(1, "b1", "b2", "b3");
        group.link("b2", "b1", "b3");
        group.run(5_000);
        broker(group, "b2").subscribe("r", Set.of(Filter.of("t", "=red")));
        broker(group, "b3").subscribe("g", Set.of(Filter.of("t", "=green"), Filter.of("other", "")));
        group.settle();
        group.sent.clear();

        Entry red = group.node("b1").publish("t", "red");
        group.node("b1").publish("t", "blue");
        group.settle();
        assertThat(group.sent).containsExactly("b1>b2 Pub");

        group.cut("b1", "b3");
        // The first publication is sent in vain, and the others are queued at once.
        group.node("b1").publish("other", "blue");
        group.settle();
        group.node("b1").publish("t", "blue");
        Entry green = group.node("b1").publish("t", "green");
        broker(group, "b2").subscribe("g", Set.of(Filter.of("t", "=green")));
        group.settle();

        assertThat(group.node("b2").delivered).containsExactly(Map.entry("r", red), Map.entry("g", green));
    }

    /** Broker b6 moves from parent b3 to parent b4, and broker b3 moves from b1 to b2. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldTellABrokerOfAnotherMigrationBeforeOrDuringItsOwn(boolean before) {
        SimulatedGroup group = group(1, "b1", "b2", "b3", "b4", "b5", "b6");
        group.link("b4", "b2", "b1", "b3", "b6");
        group.link("b3", "b5");
        group.run(5_000);
        attach(group, "s5", "b5");
        attach(group, "s6", "b6");
        if (!before) {
            group.cut("b3", "b1");
        }
        group.sent.clear();

        move(group, "b6", "b3", "b4");
        group.settle();
        assertThat(group.sent).containsExactly("b6>b4 BMig", "b4>b2 BMig", "b2>b1 BMig", "b1>b3 BMig");
        group.sent.clear();
        move(group, "b3", "b1", "b2");
        group.settle();

        List<String> ofTheMove = List.of("b3>b2 BMig", "b2>b1 BMig");
        // If b3 missed the move of b6, it still lists s6 as its own subscriber. These messages repair the routes.
        List<String> ofTheRepair = List.of(
                "b2>b4 BMig",
                "b4>b6 BMig",
                "b6>b4 BSub",
                "b4>b2 BSub",
                "b2>b1 BSub",
                "b2>b3 BSub",
                "b3>b5 BSub",
                "b3>b6 BSub");
        assertThat(group.sent)
                .containsExactlyInAnyOrderElementsOf(
                        before
                                ? ofTheMove
                                : Stream.concat(ofTheMove.stream(), ofTheRepair.stream())
                                        .toList());
        assertThat(wayOfAPublication(group, "b1"))
                .containsExactlyInAnyOrder(
                        "b1>b2 Pub", "b2>b3 Pub", "b3>b5 Pub", "b5>s5 Pub", "b2>b4 Pub", "b4>b6 Pub", "b6>s6 Pub");
        assertThat(wayOfAPublication(group, "b5"))
                .containsExactlyInAnyOrder(
                        "b5>s5 Pub", "b5>b3 Pub", "b3>b2 Pub", "b2>b4 Pub", "b4>b6 Pub", "b6>s6 Pub");
    }

    @Test
    void shouldReplayToASubscriberThatHasMovedAndLetItRepairItsFilters() {
        SimulatedGroup group = group(1, "b1", "b2");
        group.link("b1", "b2");
        group.run(3_000);
        MftSubscriber subscriber = new MftSubscriber("s", Set.of(ALL));
        broker(group, "b1").received("s", subscriber.attach());
        subscriber
                .repair(new OverlayMessage.Filters(List.of()))
                .forEach(sub -> broker(group, "b1").received("s", sub));
        group.settle();
        broker(group, "b1").linkDown("s", List.of());
        assertThat(wayOfAPublication(group, "b2")).containsExactly("b2>b1 Pub");
        group.sent.clear();

        broker(group, "b2").received("s", subscriber.attach());
        group.settle();

        assertThat(group.sent).containsExactly("b2>s Filters", "b2>b1 Mig", "b1>b2 Rep", "b2>s Rep");
        assertThat(subscriber.repair(new OverlayMessage.Filters(List.of(ALL, Filter.of("old", "")))))
                .singleElement()
                .isInstanceOf(OverlayMessage.Uns.class);
    }

    @Test
    void shouldAnnounceTheMoveOfASubscriberOnlyOnTheWayToItsFormerBroker() {
        SimulatedGroup group = group(1, "b1", "b2", "b3");
        group.link("b2", "b1", "b3");
        group.run(5_000);
        attach(group, "s", "b2");
        group.sent.clear();

        broker(group, "b1").received("s", new OverlayMessage.Mig("s", new Stamp(1, 1, 0, 0)));
        group.settle();

        assertThat(group.sent).containsExactlyInAnyOrder("b1>s Filters", "b1>b2 Mig");
        assertThat(wayOfAPublication(group, "b3")).containsExactly("b3>b1 Pub", "b1>s Pub");
    }

    /** A batch of 100 bytes is full with four of these publications. */
    @Test
    void shouldReplayOneCopyForAllSubscribersAndOneBatchAtATime() {
        SimulatedGroup group = group(1, "b1", "b2");
        group.link("b1", "b2");
        List.of("r", "s").forEach(each -> broker(group, "b2").subscribe(each, Set.of(ALL)));
        group.run(5_000);
        group.settle();
        broker(group, "b1").linkDown("b2", List.of());
        List<Entry> published = new ArrayList<>();
        IntStream.range(0, 7).forEach(i -> published.add(group.node("b1").publish("t")));
        group.sent.clear();

        broker(group, "b1").received("b2", new OverlayMessage.Heartbeat("b1", 0, 1, "b1"));
        published.add(group.node("b1").publish("t"));
        assertThat(group.sent).containsExactly("b1>b2 Rep");
        group.settle();

        assertThat(group.sent).containsExactly("b1>b2 Rep", "b1>b2 Rep");
        assertThat(group.node("b2").delivered).hasSize(16);
        assertThat(group.node("b2").delivered.stream()
                        .filter(each -> each.getKey().equals("s")))
                .map(Map.Entry::getValue)
                .containsExactlyElementsOf(published);
    }

    /** The queues hold 32 MiB, which are 31 of these publications. */
    @Test
    void shouldCountASharedPublicationOnceAndDropTheOldestFirst() {
        SimulatedGroup group = group(1, "b1", "b2");
        group.link("b1", "b2");
        List.of("r", "s").forEach(each -> broker(group, "b2").subscribe(each, Set.of(ALL)));
        group.run(5_000);
        group.cut("b1", "b2");
        broker(group, "b1").linkDown("b2", List.of());
        List<Entry> published = new ArrayList<>();
        for (int i = 0; i < 32; i++) {
            // The older publications have the higher counters.
            published.add(new Entry(i < 16 ? 2 : 4, i < 16 ? 1_000 + i : i, "t", 0, new byte[1 << 20]));
            broker(group, "b1").received("publisher", new OverlayMessage.Pub(published.get(i)));
        }
        group.run(1_000);

        group.link("b1", "b2");
        group.run(5_000);

        assertThat(group.node("b1").lost).isEqualTo(2);
        assertThat(group.node("b2").delivered.stream()
                        .filter(each -> each.getKey().equals("s")))
                .map(Map.Entry::getValue)
                .containsExactlyInAnyOrderElementsOf(published.subList(1, 32));
    }

    @Test
    void shouldKeepAParentThatMissesOneRoundButNotTwo() {
        SimulatedGroup group = group(1, "b3");
        Mft broker = broker(group, "b3");
        broker.received("b1", new OverlayMessage.Heartbeat("b1", 0, 1, ""));

        for (int round = 2; round <= 3; round++) {
            group.run(1_000);
            broker.received("b2", new OverlayMessage.Heartbeat("b1", 0, round, "b1"));
            assertThat(broker.parent()).contains("b1");
        }
        group.run(200);

        assertThat(broker.parent()).contains("b2");
    }

    /** Broker b2 loses its child b3, and then joins a leader that has never heard of the subscriber at b3. */
    @Test
    void shouldKeepQueueingForASubscriberBehindALostChildAfterAMigration() {
        SimulatedGroup group = group(1, "b1", "b2", "b3");
        group.link("b2", "b3");
        broker(group, "b3").subscribe("s", Set.of(ALL));
        group.run(5_000);
        group.cut("b2", "b3");
        Entry before = group.node("b2").publish("t");
        group.run(5_000);
        group.link("b1", "b2");
        group.run(5_000);
        Entry after = group.node("b1").publish("t");
        group.settle();

        group.link("b1", "b3");
        group.run(5_000);

        assertThat(group.node("b3").delivered).containsExactlyInAnyOrder(Map.entry("s", before), Map.entry("s", after));
    }

    @Test
    void shouldQueryTheFiltersOfASubscriberThatJoinedInAnotherPartition() {
        SimulatedGroup group = group(1, "b1", "b2");
        attach(group, "s", "b2");
        group.link("b1", "b2");
        group.run(3_000);

        assertThat(group.sent).containsExactly("b2>b1 BMig", "b1>b2 BQuery", "b2>b1 BSub");
    }

    /** The second subscription reaches b2 between the BMIG of b3 and the answer to the BQUERY of b2. */
    @Test
    void shouldQueueForEarlierFiltersOfASubscriberThatSubscribesWhileItsBrokerJoins() {
        SimulatedGroup group = group(1, "b1", "b2", "b3");
        Filter early = Filter.of("early", "");
        group.link("b1", "b2");
        broker(group, "b3").subscribe("s", Set.of(early));
        group.run(2_000);
        group.link("b2", "b3");
        broker(group, "b3").received("b2", new OverlayMessage.Heartbeat("b1", 0, 1, "b1"));
        broker(group, "b3").subscribe("s", Set.of(early, Filter.of("late", "")));
        group.settle();

        group.cut("b2", "b3");
        Entry missed = group.node("b1").publish("early");
        group.settle();
        group.link("b2", "b3");
        group.run(15_000);

        assertThat(group.node("b3").delivered).containsExactly(Map.entry("s", missed));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldDeliverWhatWasQueuedOnBothSidesOfASplit(int seed) {
        SimulatedGroup group = group(seed, "b1", "b2", "b3", "b4", "b5");
        group.nodes.values().forEach(node -> node.protocol.subscribe("at " + node.id, Set.of(ALL)));
        // The chain is shuffled because the positions of the leaders determine which links change direction.
        List<String> chain = new ArrayList<>(group.nodes.keySet());
        Collections.shuffle(chain, new Random(31L * seed));
        group.link(chain.toArray(String[]::new));
        group.run(25_000);
        group.cut(chain.get(1), chain.get(2));
        List<Entry> published = new ArrayList<>();
        for (int i = 0; i < 20; i++) {
            published.add(group.any().publish("t"));
            group.run(1_000);
        }
        assertThat(broker(group, chain.get(4)).leader()).isEqualTo(Collections.min(chain.subList(2, 5)));

        group.link(chain.get(1), chain.get(2));
        group.run(15_000);

        group.nodes
                .values()
                .forEach(node -> assertThat(Stream.concat(
                                node.delivered.stream().map(Map.Entry::getValue), node.journal.publications().stream()))
                        .containsExactlyInAnyOrderElementsOf(published));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldKeepItsInvariantsWhileLinksComeAndGo(int seed) {
        SimulatedGroup group = group(seed, "b1", "b2", "b3", "b4", "b5", "b6", "b7");
        List<Node> nodes = List.copyOf(group.nodes.values());
        nodes.forEach(node ->
                node.protocol.subscribe("t/" + node.id, Set.of(Filter.of("t/" + node.id, ""), Filter.of("all", ""))));
        Set<Map.Entry<String, Entry>> delivered = new HashSet<>();
        group.invariants = () -> nodes.forEach(node -> {
            for (Map.Entry<String, Entry> each : node.delivered) {
                assertThat(each.getValue().name()).isIn(each.getKey(), "all");
                assertThat(delivered.add(each)).as("%s comes once", each).isTrue();
            }
            node.delivered.clear();
        });
        group.loss = 0.1;
        for (int step = 0; step < 300; step++) {
            switch (group.random.nextInt(8)) {
                case 0 -> group.link(group.any().id, group.any().id);
                case 1, 2 -> group.cut(group.any().id, group.any().id);
                default -> group.any().publish(group.random.nextBoolean() ? "all" : "t/" + group.any().id);
            }
            group.run(300);
        }
        group.loss = 0;
        group.run(30_000);

        for (Node node : nodes) {
            Set<String> partition = partitionOf(group, node.id);
            assertThat(broker(group, node.id).leader()).isEqualTo(Collections.min(partition));
            String at = node.id;
            for (int hops = 0; hops < nodes.size(); hops++) {
                String parent = broker(group, at).parent().orElse(at);
                assertThat(parent.equals(at) || group.reaches(at, parent)).isTrue();
                at = parent;
            }
            assertThat(at).isEqualTo(Collections.min(partition));
            Entry last = node.publish("all");
            group.settle();
            partition.stream()
                    .filter(other -> !other.equals(node.id))
                    .forEach(other -> assertThat(delivered).contains(Map.entry("t/" + other, last)));
        }
    }

    private static Set<String> partitionOf(SimulatedGroup group, String id) {
        Set<String> partition = new HashSet<>(Set.of(id));
        for (int i = 0; i < group.nodes.size(); i++) {
            group.nodes.keySet().stream()
                    .filter(other -> partition.stream().anyMatch(each -> group.reaches(each, other)))
                    .toList()
                    .forEach(partition::add);
        }
        return partition;
    }

    static IntStream seeds() {
        return IntStream.range(0, 25);
    }
}
