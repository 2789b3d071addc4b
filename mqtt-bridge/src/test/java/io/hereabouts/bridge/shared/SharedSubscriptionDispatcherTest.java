package io.hereabouts.bridge.shared;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.BackpressureBudget;
import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.OutboundPublish;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.NoEffects;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.record.Framing;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SharedSubscriptionDispatcherTest {

    private static final long RESTORED = 1_000;
    private static final long LATER = 1_000_000;
    private static final long OFFSET = 7;
    private static final Publication PUBLICATION = new Publication(
            "a", "id", "p", "e", 1, false, 0L, null, null, null, null, null, List.of(), ByteBuffer.allocate(3));
    private static final byte[] FRAMED = Framing.encode(PUBLICATION);

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final EdgeMetrics metrics = new EdgeMetrics(meters);
    private final Subscriptions subscriptions =
            new Subscriptions(EdgeId.of("here"), new NoEffects(), List.of(1), 1_000, 0);

    private final List<RerouteHeader> handedOn = new ArrayList<>();
    private final List<String> offered = new ArrayList<>();
    private final Set<String> connected = new HashSet<>();
    private CompletableFuture<Void> taken = CompletableFuture.completedFuture(null);
    private final BackpressureBudget staging = new BackpressureBudget(0);
    private final SharedSubscriptionDispatcher sharing = new SharedSubscriptionDispatcher(
            RESTORED,
            subscriptions,
            connected::contains,
            new RerouteWriter(
                    (qos, entity, publication, header) -> {
                        assertThat(qos).isEqualTo(1);
                        assertThat(entity.value()).isEqualTo("entity");
                        assertThat(publication).isEqualTo(FRAMED);
                        handedOn.add(header);
                        return taken;
                    },
                    Runnable::run),
            staging,
            metrics);

    private static Subscription member(String client) {
        return new Subscription(
                client,
                TopicFilter.parse("a"),
                new ShareName("g"),
                new Constraint.Neighborhood("n", NeighborhoodId.ofCanonical("n"), "{}"),
                new Subscription.Options(1, false, false, 0, null));
    }

    private static OutboundPublish copyFor(Subscription member, int times) {
        return new OutboundPublish(
                new Recipient(member.client(), 1, List.of("n"), List.of(), member),
                "entity",
                PUBLICATION,
                Long.MAX_VALUE,
                100,
                new OutboundPublish.Origin(false, times, OFFSET));
    }

    private List<Long> deliver(int times, long now) {
        long group = member("any").handle();
        return sharing.dispatch(
                new DeliveryInterceptor.Routed(
                        "entity",
                        PUBLICATION,
                        FRAMED,
                        SourcePosition.UNKNOWN,
                        new OutboundPublish.Origin(false, times, OFFSET),
                        times == 0),
                List.of(7L, group),
                now);
    }

    private void reassign(OutboundPublish message, DropReason reason, long now) {
        sharing.reassign(message, reason, now)
                .forEach(other -> offered.add(other.recipient().client()));
    }

    private static final List<Long> BOTH = List.of(7L, member("any").handle());

    @Test
    void shouldRerouteWhatIsForAGroupThatHasNobodyHereYet() {
        Runnable abort = NoEffects.begin(subscriptions, member("c"));
        assertThat(deliver(0, LATER)).containsExactly(7L);
        abort.run();
        assertThat(deliver(3, LATER)).containsExactly(7L);
        assertThat(handedOn)
                .extracting(RerouteHeader::hops)
                .as("each time once more")
                .containsExactly(1, 4);
        assertThat(handedOn)
                .extracting(RerouteHeader::origin)
                .containsOnly(member("c").interest(EdgeId.of("here")));
        assertThat(sharing.reroutedAt()).isEqualTo(LATER);
    }

    @Test
    void shouldRerouteWhatIsForAGroupOfAnEarlierRun() {
        assertThat(deliver(0, LATER)).as("nobody knows of a group").isEqualTo(BOTH);
        subscriptions.expect(member("c").group());
        assertThat(deliver(0, LATER)).containsExactly(7L);
        assertThat(handedOn).hasSize(1);
    }

    @Test
    void shouldGiveUpAfterSomeTimes() {
        subscriptions.restore(member("c"), 0);
        subscriptions.removeClient("c");
        assertThat(deliver(RerouteHeader.MAX_HOPS, LATER)).containsExactly(7L);
        assertThat(handedOn).isEmpty();
        assertThat(meters.counter("hereabouts.edge.dropped", "reason", "group_gone", "qos", "1")
                        .count())
                .isEqualTo(1);
    }

    @Test
    void shouldRerouteOnceWhatIsForMembersThatAreOffline() {
        subscriptions.restore(member("c"), 0);
        assertThat(deliver(0, RESTORED + 29_000))
                .as("they may be on their way back")
                .isEqualTo(BOTH);
        assertThat(deliver(0, LATER)).containsExactly(7L);
        assertThat(deliver(1, LATER)).as("nobody else has it").isEqualTo(BOTH);
        connected.add("c");
        assertThat(deliver(0, LATER)).isEqualTo(BOTH);
        assertThat(handedOn).hasSize(1);
    }

    @Test
    void shouldGiveWhatOneDidNotAcknowledgeToAnotherHere() {
        subscriptions.restore(member("c"), 0);
        subscriptions.restore(member("d"), 0);
        connected.add("d");
        subscriptions.removeClient("c");
        reassign(copyFor(member("c"), 2), DropReason.SESSION_ENDED, LATER);
        assertThat(offered).containsExactly("d");
        assertThat(handedOn).isEmpty();
    }

    @Test
    void shouldRerouteWhatOneDidNotAcknowledgeIfNobodyElseIsConnected() {
        subscriptions.restore(member("c"), 0);
        subscriptions.restore(member("d"), 0);
        subscriptions.removeClient("c");
        reassign(copyFor(member("c"), 2), DropReason.SESSION_ENDED, LATER);
        reassign(copyFor(member("c"), RerouteHeader.MAX_HOPS), DropReason.SESSION_ENDED, LATER);
        assertThat(offered).isEmpty();
        assertThat(handedOn).extracting(RerouteHeader::hops).containsExactly(3);
        assertThat(meters.counter("hereabouts.edge.dropped", "reason", "session_ended", "qos", "1")
                        .count())
                .isEqualTo(1);
    }

    @Test
    void shouldLetTheRouterDecideWhereTheBrokerDidNotTakeIt() {
        subscriptions.restore(member("c"), 0);
        connected.add("c");
        reassign(copyFor(member("c"), 0), DropReason.NOT_SUBSCRIBED, LATER);
        assertThat(offered).isEmpty();
        assertThat(handedOn).hasSize(1);
    }
}
