package io.hereabouts.bridge.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.ScriptedPeers;
import io.hereabouts.bridge.subscription.Activations;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.RequestLog;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.GroupFailover;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests shared subscriptions together with {@link Rerouter} and {@link GroupFailovers}. */
class SharedSubscriptionsTest {

    private static final EdgeId HERE = EdgeId.of("here");
    private static final EdgeId DOWN = EdgeId.of("down");
    private static final long RECONNECTED = 30_000;
    private static final long LATER = 1_000_000;
    private static final long GROUP = member("any").handle();
    private static final List<Long> BOTH = List.of(7L, GROUP);

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final EdgeMetrics metrics = new EdgeMetrics(EdgeId.of("e"), meters);
    private final ClientTable sessions = new ClientTable(new ClientLocations(Optional.empty()));
    private final Interests interests = new Interests(HERE, new RequestLog(), List.of(1), 1_000, 0);
    private final Subscriptions subscriptions = new Subscriptions(interests, sessions);
    private final Activations activations = new Activations(interests, subscriptions, sessions);
    private final ScriptedLog log = new ScriptedLog();
    private final ScriptedPeers cluster = new ScriptedPeers(HERE.value());
    private final List<RerouteHeader> rerouted = new ArrayList<>();
    private final List<String> offered = new ArrayList<>();
    private CompletableFuture<Void> kafka = CompletableFuture.completedFuture(null);
    private final Rerouter rerouter = new Rerouter(
            new RerouteWriter(
                    (qos, key, publication, header) -> {
                        rerouted.add(header);
                        return kafka;
                    },
                    Runnable::run),
            metrics);
    private final GroupFailovers failovers =
            new GroupFailovers(cluster.peers(), interests.groups(), log, rerouter, () -> Instant.EPOCH);
    private final SharedSubscriptions shared = new SharedSubscriptions(
            subscriptions,
            interests.groups(),
            new FanOut(subscriptions.table(), sessions, metrics, new CpuQuotas(), UserPropertyNames.DEFAULT),
            metrics,
            rerouter,
            failovers,
            RECONNECTED);

    @Test
    void shouldRerouteWhatIsForAGroupThatHasNobodyHereYet() {
        Runnable abort = RequestLog.begin(activations, member("c"));
        assertThat(deliver(0, LATER)).containsExactly(7L);
        abort.run();
        assertThat(deliver(3, LATER)).containsExactly(7L);

        rerouter.tick(LATER + 299);
        assertThat(rerouted).as("backs off for each hop").hasSize(1);
        rerouter.tick(LATER + 300);
        Interest tried = member("c").interest(HERE);
        assertThat(rerouted).containsExactly(new RerouteHeader(tried, 1), new RerouteHeader(tried, 4));
    }

    @Test
    void shouldRerouteWhatIsForAGroupOfAnEarlierRun() {
        assertThat(deliver(0, LATER)).as("nobody knows of a group").isEqualTo(BOTH);
        interests.groups().leave(member("c").group());
        assertThat(deliver(0, LATER)).containsExactly(7L);
        assertThat(rerouted).hasSize(1);
    }

    @Test
    void shouldGiveUpAfterTheLastHop() {
        interests.groups().leave(member("c").group());
        assertThat(deliver(RerouteHeader.MAX_HOPS, LATER)).containsExactly(7L);
        rerouter.tick(Long.MAX_VALUE);
        assertThat(rerouted).isEmpty();
        assertThat(meters.counter("hereabouts.edge.dropped", "reason", "group_gone", "qos", "1")
                        .count())
                .isEqualTo(1);
    }

    @Test
    void shouldRerouteOnceWhatIsForMembersThatAreOffline() {
        subscriptions.restore(member("c"), 0);
        assertThat(deliver(0, RECONNECTED - 1))
                .as("they may be on their way back")
                .isEqualTo(BOTH);
        assertThat(deliver(0, LATER)).containsExactly(7L);
        assertThat(deliver(1, LATER)).as("nobody else has it").isEqualTo(BOTH);
        sessions.add("c", null, null);
        sessions.connect("c", 1);
        assertThat(deliver(0, LATER)).isEqualTo(BOTH);
        assertThat(rerouted).hasSize(1);
    }

    @Test
    void shouldGiveWhatOneDidNotAcknowledgeToAConnectedMemberOrElseRerouteIt() {
        subscriptions.restore(member("d"), 0);
        subscriptions.restore(member("offline"), 0);
        assertThat(reassign()).isCompleted();
        assertThat(offered).isEmpty();
        assertThat(rerouted).hasSize(1);

        sessions.add("d", null, null);
        sessions.connect("d", 1);
        assertThat(reassign()).isCompleted();
        assertThat(offered).containsExactly("d");
        assertThat(rerouted).hasSize(1);
    }

    @Test
    void shouldHoldBackTheCheckpointAndThenTheConsumerUntilKafkaHasWhatIsRerouted() {
        kafka = new CompletableFuture<>();
        deliver(0, LATER);
        interests.groups().leave(member("c").group());
        deliver(0, LATER);
        assertThat(shared.capacity()).isCompleted();
        for (int i = 0; i < 8_000; i++) {
            deliver(0, LATER);
        }
        CompletableFuture<Void> capacity = shared.capacity();
        assertThat(capacity).isNotDone();
        assertThat(shared.lowestRerouting()).isEqualTo(1);

        kafka.complete(null);

        assertThat(capacity).isCompleted();
        assertThat(shared.lowestRerouting()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void shouldForgetHowFarItHasReroutedWhenKafkaHasLostRecords() {
        subscriptions.restore(member("c"), 0);
        append(DOWN, 10, GROUP);
        cluster.checkpoint("down", last -> last.setGroups(List.of(GROUP)));
        failOver(12);
        assertThat(failovers.progress()).hasSize(1);

        shared.possibleLoss();

        assertThat(failovers.progress()).isEmpty();
    }

    @Test
    void shouldRerouteOnceForAnEdgeThatIsDownWhatItHasNotRead() {
        subscriptions.restore(member("c"), 0);
        // The dead edge has read source offset 10, but not 11 and 12. Offsets 10 and 11 each have a duplicate.
        LongStream.of(10, 10, 11, 11, 12).forEach(source -> append(DOWN, source, GROUP));
        append(DOWN, 13, 7);
        cluster.checkpoint(
                "down", last -> last.setGroups(List.of(GROUP)).setRead(1).setReadWatermarks(List.of(1L, 0L, 10L)));
        failOver(10);
        assertThat(rerouted).isEmpty();

        kafka = new CompletableFuture<>();
        failOver(1);
        assertThat(failovers.progress()).as("before Kafka has them").isEmpty();
        kafka.complete(null);
        failOver(1);

        assertThat(rerouted)
                .hasSize(2)
                .containsOnly(new RerouteHeader(member("c").interest(DOWN), 1));
        assertThat(failovers.progress()).containsExactly(new GroupFailover("down", GROUP, 6L));

        cluster.checkpoint("down", last -> last.setRead(6));
        assertThat(failovers.progress()).as("it has returned and passed them").isEmpty();
    }

    @Test
    void shouldGoOnWhereAnotherEdgeHasLeftAFailover() {
        subscriptions.restore(member("c"), 0);
        LongStream.of(10, 11, 12).forEach(source -> append(DOWN, source, GROUP));
        cluster.checkpoint("down", last -> last.setGroups(List.of(GROUP)).setStopped(true));
        cluster.checkpoint("other", last -> last.setFailovers(List.of(new GroupFailover("down", GROUP, 2L))));

        failOver(0);

        assertThat(rerouted).hasSize(1);
    }

    @Test
    void shouldSkipWhatAnotherEdgeHasReroutedWhileThisOneWasDown() {
        subscriptions.restore(member("c"), 0);
        cluster.checkpoint("other", last -> last.setFailovers(List.of(new GroupFailover("here", GROUP, 1L))));

        assertThat(shared.intercept(append(HERE, 10, GROUP), BOTH, false, 0)).containsExactly(7L);
        assertThat(shared.intercept(append(HERE, 11, GROUP), BOTH, false, 0)).isEqualTo(BOTH);
        assertThat(rerouted).isEmpty();
    }

    private static Subscription member(String client) {
        return new Subscription(
                client,
                TopicFilter.parse("a"),
                new ShareName("g"),
                Constraint.of("n", NeighborhoodId.ofCanonical("n"), "{}"),
                new Subscription.Options(1, false, false, 0, null));
    }

    private Routed append(EdgeId edge, long source, long handle) {
        return log.append(edge, source, ScriptedLog.publication("id", 1, 0), handle);
    }

    private List<Long> deliver(int hops, long now) {
        Routed routed = append(HERE, 0, GROUP);
        Message message = new Message("entity", routed.message().publication(), hops, null, null);
        return shared.intercept(new Routed(routed.delivery(), routed.ref(), message), BOTH, hops == 0, now);
    }

    private CompletableFuture<Void> reassign() {
        Recipient left = new Recipient(
                "c", 1, List.of(), List.of(), RetainFlag.CLEARED, member("c").group());
        return shared.reassign(left, append(HERE, 0, GROUP).message(), member -> offered.add(member.client()), LATER);
    }

    private void failOver(int silentRounds) {
        cluster.rounds(silentRounds);
        failovers.tick();
        log.answer();
    }
}
