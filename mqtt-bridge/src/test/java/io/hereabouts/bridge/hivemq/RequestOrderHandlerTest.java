package io.hereabouts.bridge.hivemq;

import static io.hereabouts.bridge.hivemq.Channels.passedOn;
import static io.hereabouts.bridge.hivemq.Channels.publish;
import static io.hereabouts.bridge.hivemq.Channels.written;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.hivemq.mqtt.handler.KeepAliveDisconnectHandler;
import com.hivemq.mqtt.message.PINGRESP;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.subscribe.SUBSCRIBE;
import com.hivemq.mqtt.message.subscribe.Topic;
import com.hivemq.mqtt.message.unsubscribe.UNSUBSCRIBE;
import io.hereabouts.bridge.connection.SubscribeIntake;
import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UnsubscribePacket;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class RequestOrderHandlerTest {

    private final Deque<Runnable> answers = new ArrayDeque<>();
    private final Backpressure backpressure = new Backpressure(EdgeId.of("e"), "run", 32 << 20, () -> false, () -> 0);
    private final Backpressure.Publisher publisher = backpressure.open(null);
    private final EmbeddedChannel channel = Channels.authenticated(new ChannelInboundHandlerAdapter());
    private final SubscribeIntake intake = new SubscribeIntake() {
        @Override
        public void subscribe(SubscribePacket packet, Consumer<SubscribePacket.Answer> suback) {
            answers.add(() -> suback.accept(new SubscribePacket.Answer(List.of(ReasonCode.SUCCESS), "", Map.of())));
        }

        @Override
        public void unsubscribe(UnsubscribePacket packet, Consumer<UnsubscribePacket.Answer> unsuback) {
            answers.add(() -> unsuback.accept(new UnsubscribePacket.Answer(List.of(ReasonCode.SUCCESS), "")));
        }
    };

    @BeforeEach
    void addHandler() {
        channel.pipeline().addLast(new RequestOrderHandler(intake, new ReadThrottle(channel, publisher)));
    }

    /** Fills the write buffer, and returns a future that releases the buffer when the test completes it. */
    private CompletableFuture<Void> fillBuffer() {
        var stored = new CompletableFuture<Void>();
        backpressure.addToBuffer(32 << 20, stored);
        return stored;
    }

    private static SUBSCRIBE subscribe(int packetId) {
        return new SUBSCRIBE(packetId, new Topic("t", QoS.AT_LEAST_ONCE));
    }

    @Test
    void shouldHoldRequestsButNoAcknowledgementsUntilTheAnswer() {
        channel.writeInbound(
                subscribe(1),
                publish(QoS.AT_LEAST_ONCE, 2),
                new UNSUBSCRIBE(ImmutableList.of("t"), 3),
                publish(QoS.AT_LEAST_ONCE, 4),
                new PUBACK(5));
        assertThat(passedOn(channel)).containsExactly("PUBACK 5");
        assertThat(answers).hasSize(1);

        answers.remove().run();
        assertThat(written(channel)).containsExactly("SUBACK 1");
        assertThat(passedOn(channel)).containsExactly("PUBLISH 2");

        answers.remove().run();
        assertThat(written(channel)).containsExactly("UNSUBACK 3");
        assertThat(passedOn(channel)).containsExactly("PUBLISH 4");
    }

    @Test
    void shouldStopReadingWhileItHoldsTooMuch() {
        channel.writeInbound(subscribe(1));
        IntStream.range(0, 10_000).forEach(i -> channel.writeInbound(publish(QoS.AT_MOST_ONCE, 0)));
        assertThat(channel.config().isAutoRead()).isFalse();

        answers.remove().run();

        assertThat(passedOn(channel)).hasSize(10_000);
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void shouldPassOnTheMessagesOfAClientThatLeavesBeforeItsSuback() {
        channel.writeInbound(subscribe(1), new UNSUBSCRIBE(ImmutableList.of("t"), 2), publish(QoS.AT_LEAST_ONCE, 3));

        channel.finish();

        assertThat(passedOn(channel)).containsExactly("PUBLISH 3");
        assertThat(answers).hasSize(1);
    }

    @Test
    void shouldPassOnConsecutiveSubscribesTogether() {
        channel.writeInbound(subscribe(1), subscribe(2), publish(QoS.AT_LEAST_ONCE, 3), subscribe(4));
        assertThat(answers).hasSize(2);

        answers.remove().run();
        assertThat(written(channel)).containsExactly("SUBACK 1");
        assertThat(passedOn(channel)).isEmpty();

        answers.remove().run();
        assertThat(written(channel)).containsExactly("SUBACK 2");
        assertThat(passedOn(channel)).containsExactly("PUBLISH 3");
        assertThat(answers).hasSize(1);
    }

    @Test
    void shouldHoldRequestsButNoAcknowledgementsUnderBackpressure() {
        CompletableFuture<Void> stored = fillBuffer();
        channel.writeInbound(publish(QoS.AT_LEAST_ONCE, 1), subscribe(2), new PUBACK(3));
        assertThat(passedOn(channel)).containsExactly("PUBACK 3");
        assertThat(answers).isEmpty();
        assertThat(channel.config().isAutoRead()).isTrue();

        stored.complete(null);

        assertThat(passedOn(channel)).containsExactly("PUBLISH 1");
        assertThat(answers).hasSize(1);
    }

    @Test
    void shouldHoldOnlyThePausedConnectionUntilItsPauseEnds() {
        var permit = new CompletableFuture<Void>();
        publisher.pauseUntil(permit);
        channel.writeInbound(publish(QoS.AT_LEAST_ONCE, 1), publish(QoS.AT_LEAST_ONCE, 2));
        assertThat(passedOn(channel)).isEmpty();
        assertThat(backpressure.open(null).tryAcquire(100)).isTrue();

        permit.complete(null);

        assertThat(passedOn(channel)).containsExactly("PUBLISH 1", "PUBLISH 2");
    }

    @Test
    void shouldPassOnTheMessagesOfAClientThatLeavesUnderBackpressure() {
        var unused = fillBuffer();
        channel.writeInbound(publish(QoS.AT_LEAST_ONCE, 1));

        channel.finish();

        assertThat(passedOn(channel)).containsExactly("PUBLISH 1");
    }

    @Test
    @SuppressWarnings("NullAway") // the Keep Alive does not expire, so nothing has to disconnect the client
    void shouldKeepAConnectionAliveOnlyWhileItIsPaused() {
        var keepAlive = new KeepAliveDisconnectHandler(900, TimeUnit.SECONDS, null);
        channel.pipeline().addFirst(keepAlive);
        CompletableFuture<Void> stored = fillBuffer();
        IntStream.range(0, 200).forEach(i -> channel.writeInbound(publish(QoS.AT_MOST_ONCE, 0)));
        assertThat(channel.config().isAutoRead()).isFalse();

        for (int quarter = 0; quarter < 4; quarter++) {
            assertThat(isExtendedWithinAQuarter(keepAlive)).isTrue();
        }
        assertThat(channel.outboundMessages()).isEmpty();
        assertThat(isExtendedWithinAQuarter(keepAlive)).isTrue();
        assertThat(channel.outboundMessages()).singleElement().isInstanceOf(PINGRESP.class);

        stored.complete(null);
        assertThat(passedOn(channel)).hasSize(200);
        assertThat(isExtendedWithinAQuarter(keepAlive)).isTrue();
        assertThat(isExtendedWithinAQuarter(keepAlive)).isFalse();
    }

    private boolean isExtendedWithinAQuarter(KeepAliveDisconnectHandler keepAlive) {
        Fields.set(keepAlive, "lastReadTime", 0L);
        channel.advanceTimeBy(150, TimeUnit.SECONDS);
        channel.runPendingTasks();
        return (long) Fields.get(keepAlive, "lastReadTime") != 0;
    }
}
