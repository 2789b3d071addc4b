package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.bridge.Edge;
import io.hereabouts.console.explain.Explanation;
import io.hereabouts.edgeapi.Disclosure;
import io.hereabouts.edgeapi.Step;
import io.hereabouts.edgeapi.SubscriptionChecks;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.stack.OwnStack;
import io.hereabouts.testkit.stack.SharedStack;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SharedSubscriptionIT {

    private static final Duration SOON = Duration.ofMinutes(1);
    private static final int PER_SECOND = 250;
    private static final List<String> ENTITIES = GroupMember.entities();

    @RegisterExtension
    static final SharedStack<TwoEdges> STACK = SharedStack.of(TwoEdges::new);

    private TwoEdges stack;
    private String topic;
    private String shared;
    private MqttTestClient publisher;
    private int sent;

    @BeforeEach
    void connectPublisher() {
        stack = STACK.get();
        topic = stack.name("jobs");
        shared = "$share/g/" + topic;
        publisher = stack.client(stack.west.port(), "publisher");
    }

    /**
     * Connects a member. Its id has no prefix, because the hash of the id decides which entities the member gets, and a
     * member's share must not depend on the order of the tests.
     */
    private GroupMember member(Edge edge, String id, long sessionSeconds) {
        if (sessionSeconds > 0) {
            stack.endSessionAfterTest(stack.east.port(), id);
        }
        return stack.add(new GroupMember(edge.port(), id, sessionSeconds));
    }

    /** Publishes at a steady rate about all entities in turn, and waits for all acknowledgements. */
    private void publish(String topicName, int count) {
        List<CompletableFuture<Ack>> acks = new ArrayList<>();
        long next = System.nanoTime();
        for (int i = 0; i < count; i++, sent++) {
            String entity = ENTITIES.get(sent % ENTITIES.size());
            acks.add(publisher.publishAsync(topicName, 1, String.valueOf(sent), entity));
            next += TimeUnit.SECONDS.toNanos(1) / PER_SECOND;
            LockSupport.parkNanos(next - System.nanoTime());
        }
        acks.forEach(ack -> assertThat(ack.join()).isEqualTo(Ack.SUCCESS));
    }

    private void assertNothingMissing(String neighborhoodId, List<GroupMember> members) {
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(GroupMember.missing(neighborhoodId, sent, members))
                        .isEmpty());
    }

    @Test
    void shouldDeliverEachToOneMemberWhileMembersComeAndGo() throws Exception {
        GroupMember east1 =
                member(stack.east, "come-east-1", 0).subscribe(shared + "/#", 1, GroupMember.ELSEWHERE, "shared");
        GroupMember east2 =
                member(stack.east, "come-east-2", 0).subscribe(shared + "/#", 1, GroupMember.ELSEWHERE, "shared");
        GroupMember west1 = member(stack.west, "come-west-1", 0)
                .subscribe(shared + "/#", 1, GroupMember.ELSEWHERE, "shared")
                .subscribe(topic + "/#", 1, GroupMember.ELSEWHERE, "own");
        publish(topic + "/a", 200);
        CompletableFuture<Void> leaves = Background.run(() -> east2.unsubscribe(shared + "/#"));
        publish(topic + "/a", 100);
        leaves.get();
        GroupMember west2 =
                member(stack.west, "come-west-2", 0).subscribe(shared + "/#", 1, GroupMember.ELSEWHERE, "shared");
        publish(topic + "/b", 100);
        CompletableFuture<Void> returns =
                Background.run(() -> east2.subscribe(shared + "/#", 1, GroupMember.ELSEWHERE, "shared"));
        publish(topic + "/b", 100);
        returns.get();
        CompletableFuture<Void> ends = Background.run(west2::disconnect);
        publish(topic + "/a", 200);
        ends.get();

        List<GroupMember> all = List.of(east1, east2, west1, west2);
        assertNothingMissing("shared", all);
        assertThat(all).allSatisfy(m -> assertThat(m.numbers("shared")).hasSizeGreaterThan(20));
        Set<Integer> leavers = new HashSet<>(west2.numbers("shared"));
        assertThat(GroupMember.duplicates("shared", all))
                .as("what a member that disconnected had not acknowledged")
                .hasSizeLessThan(20)
                .allMatch(leavers::contains);
        int disorder = all.stream().mapToInt(m -> m.outOfOrder("shared")).sum();
        assertThat(disorder)
                .as("only what was rerouted may come behind later ones")
                .isLessThanOrEqualTo((int) stack.count("hereabouts.edge.rerouted"));
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(west1.numbers("own")).hasSize(sent));
        assertThat(west1.numbers("own")).doesNotHaveDuplicates();
        assertThat(west1.outOfOrder("own")).isZero();
    }

    @Test
    void shouldLoseNothingWhenTheLastMemberOfAnEdgeLeaves() throws Exception {
        GroupMember stays = member(stack.east, "last-stays", 0).subscribe(shared, 1, GroupMember.ELSEWHERE, "shared");
        List<GroupMember> all = new ArrayList<>(List.of(stays));
        Set<Integer> leavers = new HashSet<>();
        for (int round = 0; round < 4; round++) {
            GroupMember leaves =
                    member(stack.west, "last-leaves-" + round, 0).subscribe(shared, 1, GroupMember.ELSEWHERE, "shared");
            all.add(leaves);
            publish(topic, 60);
            boolean unsubscribes = round % 2 == 0;
            CompletableFuture<Void> ends =
                    Background.run(unsubscribes ? () -> leaves.unsubscribe(shared) : leaves::disconnect);
            publish(topic, 60);
            ends.get();
            assertThat(leaves.numbers("shared")).isNotEmpty();
        }
        assertNothingMissing("shared", all);
        all.subList(1, all.size()).forEach(m -> leavers.addAll(m.numbers("shared")));
        assertThat(GroupMember.duplicates("shared", all)).hasSizeLessThan(20).allMatch(leavers::contains);
    }

    /**
     * The member's session is taken over first on its own edge and then on another. Only messages that the member had
     * not acknowledged may be duplicated.
     */
    @Test
    void shouldLoseNothingWhenAMemberIsTakenOver() throws Exception {
        GroupMember stays = member(stack.west, "over-stays", 0).subscribe(shared, 1, GroupMember.ELSEWHERE, "shared");
        GroupMember first =
                member(stack.east, "over-taken", 3_600).subscribe(shared, 1, GroupMember.ELSEWHERE, "shared");
        publish(topic, 60);
        CompletableFuture<GroupMember> here = Background.supply(() -> member(stack.east, "over-taken", 3_600));
        publish(topic, 120);
        GroupMember second = here.get();
        publish(topic, 60);
        await().atMost(Duration.ofMinutes(1))
                .until(() -> !second.numbers("shared").isEmpty());
        CompletableFuture<GroupMember> there = Background.supply(
                () -> member(stack.west, "over-taken", 0).subscribe(shared, 1, GroupMember.ELSEWHERE, "shared"));
        publish(topic, 120);
        GroupMember third = there.get();
        publish(topic, 60);

        List<GroupMember> all = List.of(stays, first, second, third);
        assertNothingMissing("shared", all);
        assertThat(all).allSatisfy(m -> assertThat(m.numbers("shared")).isNotEmpty());
        Set<Integer> taken = new HashSet<>(first.numbers("shared"));
        taken.addAll(second.numbers("shared"));
        assertThat(GroupMember.duplicates("shared", all)).allMatch(taken::contains);
    }

    @Test
    @OwnStack("stops an edge")
    void shouldLoseNothingWhenAnEdgeStops() throws Exception {
        Edge north = stack.startEdge("north");
        GroupMember there = member(north, "stop-there", 3_600).subscribe(shared, 1, GroupMember.ELSEWHERE, "shared");
        GroupMember here = member(stack.west, "stop-here", 0).subscribe(shared, 1, GroupMember.ELSEWHERE, "shared");
        publish(topic, 100);
        CompletableFuture<Void> stops = Background.run(north::close);
        publish(topic, 500);
        stops.get();
        // The messages that the member had not acknowledged are still in its session.
        GroupMember moved = member(stack.east, "stop-there", 0);
        assertNothingMissing("shared", List.of(there, here, moved));
        assertThat(there.numbers("shared")).isNotEmpty();
        Set<Integer> gone = new HashSet<>(there.numbers("shared"));
        assertThat(GroupMember.duplicates("shared", List.of(there, here, moved)))
                .allMatch(gone::contains);
    }

    @Test
    void shouldQueueForOfflineMembersWhenNoMemberIsConnected() {
        GroupMember east = member(stack.east, "away-east", 3_600).subscribe(shared, 1, GroupMember.ELSEWHERE, "shared");
        GroupMember west = member(stack.west, "away-west", 3_600).subscribe(shared, 1, GroupMember.ELSEWHERE, "shared");
        east.disconnect();
        await().atMost(SOON).until(() -> !east.client.isConnected());
        west.awaitAllOfARound(() -> {
            int from = sent;
            publish(topic, ENTITIES.size());
            return IntStream.range(from, sent).boxed().toList();
        });
        west.disconnect();
        publish(topic, 100);
        east.connect();
        west.connect();
        assertNothingMissing("shared", List.of(east, west));
        assertThat(GroupMember.duplicates("shared", List.of(east, west))).isEmpty();
    }

    @Test
    void shouldFollowTheRulesOfMqttForSharedSubscriptions() throws Exception {
        assertThat(publisher.publishAsync(topic, 1, "0", ENTITIES.get(0)).join())
                .isEqualTo(Ack.SUCCESS);
        retain("1", ENTITIES.get(1));
        GroupMember member = member(stack.east, "rules-member", 0);
        member.subscribe(shared, 0, GroupMember.ELSEWHERE, "shared");
        GroupMember witness = member(stack.east, "rules-witness", 0).subscribe(topic, 1, GroupMember.ELSEWHERE, "own");
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(witness.numbers("own")).containsExactly(1));
        assertThat(publisher.publishAsync(topic, 1, "2", ENTITIES.get(0)).join())
                .isEqualTo(Ack.SUCCESS);
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(member.numbers("shared")).isNotEmpty());
        assertThat(member.numbers("shared")).as("nothing that is retained").containsExactly(2);
        assertThat(member.client.received().element().getQos()).isEqualTo(MqttQos.AT_MOST_ONCE);
        assertThat(member.client.received().element().getTopic()).hasToString(topic);

        member.unsubscribe(shared);
        assertThat(publisher.publishAsync(topic, 1, "3", ENTITIES.get(0)).join())
                .isEqualTo(Ack.SUCCESS);
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(witness.numbers("own")).contains(3));
        assertThat(member.numbers("shared")).containsExactly(2);
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(
                                CompactedView.sessions(stack.kafka, stack.topics, SessionKey.SUBSCRIPTION_PREFIX))
                        .noneMatch(key -> key.contains("rules-member")));
    }

    private void retain(String payload, String entity) {
        GroupMember retains = member(stack.west, "retains", 0);
        retains.client
                .blocking()
                .publish(MqttPackets.message(topic, MqttQos.AT_LEAST_ONCE, payload, "entity", entity)
                        .extend()
                        .retain(true)
                        .build());
    }

    @Test
    void shouldSharePublicationsAcrossEdgesWithoutANeighborhood() {
        List<MqttTestClient> members = Stream.of(
                        member(stack.east, "work-1", 0),
                        member(stack.east, "work-2", 0),
                        member(stack.west, "work-3", 0))
                .map(member -> member.client)
                .toList();
        members.forEach(member -> member.subscribe(shared + "/#", MqttQos.AT_LEAST_ONCE));

        for (int i = 0; i < 100; i++) {
            publisher.publish(topic + "/a", MqttQos.AT_LEAST_ONCE, String.valueOf(i), "entity", "any/" + i);
        }

        await().untilAsserted(() -> assertThat(members.stream()
                        .flatMap(member -> member.received().stream())
                        .map(GroupMember::number))
                .containsExactlyInAnyOrderElementsOf(
                        IntStream.range(0, 100).boxed().toList()));
        assertThat(members).allSatisfy(member -> assertThat(member.received()).isNotEmpty());
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "$share/g/"})
    void shouldDeliverWhatIsPublishedOnTheSubackOfAPlainSubscription(String share) {
        MqttTestClient subscriber = member(stack.east, "new-topics", 0).client;
        List<String> topics =
                IntStream.range(0, 50).mapToObj(i -> topic + "/" + i).toList();

        for (String each : topics) {
            subscriber.subscribe(share + each, MqttQos.AT_LEAST_ONCE);
            publisher.publish(each, MqttQos.AT_LEAST_ONCE, each, "entity", ENTITIES.get(0));
        }

        await().untilAsserted(() -> assertThat(subscriber.payloads()).isEqualTo(topics));
    }

    @Test
    void shouldDeliverAtQos2ToAPlainGroup() {
        MqttTestClient subscriber = member(stack.east, "exactly-once", 0).client;
        assertThat(subscriber.subscribeAsync(shared, 2).join()).isEqualTo(Ack.granted(2));

        publisher.publish(topic, MqttQos.EXACTLY_ONCE, "0", "entity", ENTITIES.get(0));

        await().untilAsserted(() -> assertThat(subscriber.received())
                .singleElement()
                .matches(each -> each.getQos() == MqttQos.EXACTLY_ONCE));
    }

    @Test
    @Tag("slow")
    void shouldShareWithMosquittoAndReportStatusAndExplainIt() throws Exception {
        Process mosquitto = stack.add(new Running(new ProcessBuilder(
                                "stdbuf",
                                "-oL",
                                "mosquitto_sub",
                                "-V",
                                "5",
                                "-p",
                                String.valueOf(stack.east.port()),
                                "-i",
                                "mosquitto",
                                "-q",
                                "1",
                                "-t",
                                shared + "/#",
                                "-t",
                                "$hereabouts/neighborhoods/#",
                                "-F",
                                "%t %p",
                                "-d",
                                "-D",
                                "subscribe",
                                "user-property",
                                "neighborhood",
                                GroupMember.ELSEWHERE,
                                "-D",
                                "subscribe",
                                "user-property",
                                "neighborhood-id",
                                "real")
                        .redirectErrorStream(true)
                        .start()))
                .process();
        List<String> lines = new CopyOnWriteArrayList<>();
        var _ = Background.run(() -> mosquitto.inputReader().lines().forEach(lines::add));
        await().atMost(SOON).until(() -> lines.stream().anyMatch(line -> line.startsWith("Subscribed")));
        GroupMember member =
                member(stack.west, "real-west", 0).subscribe(shared + "/#", 1, GroupMember.ELSEWHERE, "real");
        publish(topic + "/x", 100);
        await().atMost(SOON)
                .until(() -> numbersOf(lines).size() + member.numbers("real").size() >= sent);
        assertThat(numbersOf(lines)).isNotEmpty().doesNotContainAnyElementsOf(member.numbers("real"));
        assertThat(lines).anyMatch(line -> line.startsWith("$hereabouts/neighborhoods/real {\"neighborhood\""));

        int east = 0;
        for (String entity : ENTITIES) {
            boolean explained = explains("mosquitto", entity);
            assertThat(explains("real-west", entity)).isNotEqualTo(explained);
            assertThat(numbersOf(lines).contains(ENTITIES.indexOf(entity))).isEqualTo(explained);
            east += explained ? 1 : 0;
        }
        assertThat(east).isPositive();
    }

    private boolean explains(String client, String entity) throws Exception {
        List<SubscriptionChecks> paths = List.copyOf(Explanation.of(
                        new Explanation.Stack(stack.kafka, stack.topics, Duration.ofSeconds(30)),
                        client,
                        Optional.empty(),
                        EntityId.of(entity),
                        TopicName.parse(topic + "/x"),
                        Clock.systemUTC(),
                        Disclosure.ALL)
                .values());
        assertThat(paths).hasSize(1);
        return paths.get(0).steps().stream()
                        .filter(step -> step.check() == Step.Check.SHARED_SUBSCRIPTION)
                        .findFirst()
                        .orElseThrow()
                        .result()
                == Step.Result.PASSED;
    }

    private List<Integer> numbersOf(List<String> lines) {
        String prefix = topic + "/x ";
        return lines.stream()
                .filter(line -> line.startsWith(prefix))
                .map(line -> Integer.parseInt(line.substring(prefix.length())))
                .toList();
    }

    /** A process that is killed when the test ends. */
    private record Running(Process process) implements AutoCloseable {
        @Override
        public void close() {
            process.destroyForcibly();
        }
    }
}
