package io.hereabouts.bridge.hivemq;

import static io.hereabouts.bridge.hivemq.Channels.passedOn;
import static io.hereabouts.bridge.hivemq.Channels.publish;
import static io.hereabouts.bridge.hivemq.Channels.written;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.subscribe.SUBSCRIBE;
import com.hivemq.mqtt.message.subscribe.Topic;
import com.hivemq.mqtt.message.unsubscribe.UNSUBSCRIBE;
import io.hereabouts.bridge.connection.SubscribeIntake;
import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UnsubscribePacket;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SubscribeHandlerTest {

    private final Deque<Runnable> answers = new ArrayDeque<>();
    private final EmbeddedChannel channel = Channels.authenticated(new SubscribeHandler(new SubscribeIntake() {
        @Override
        public void subscribe(SubscribePacket packet, Consumer<SubscribePacket.Answer> suback) {
            answers.add(() -> suback.accept(new SubscribePacket.Answer(List.of(ReasonCode.SUCCESS), "", Map.of())));
        }

        @Override
        public void unsubscribe(UnsubscribePacket packet, Consumer<UnsubscribePacket.Answer> unsuback) {
            answers.add(() -> unsuback.accept(new UnsubscribePacket.Answer(List.of(ReasonCode.SUCCESS), "")));
        }
    }));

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
}
