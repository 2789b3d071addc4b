package io.hereabouts.bridge.hivemq.internal;

import static io.hereabouts.bridge.hivemq.internal.Channels.passedOn;
import static io.hereabouts.bridge.hivemq.internal.Channels.publish;
import static io.hereabouts.bridge.hivemq.internal.Channels.written;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import com.hivemq.mqtt.message.ProtocolVersion;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.mqtt5.MqttUserProperty;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.pubcomp.PUBCOMP;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import com.hivemq.mqtt.message.pubrel.PUBREL;
import com.hivemq.mqtt.message.reason.Mqtt5PubAckReasonCode;
import com.hivemq.mqtt.message.reason.Mqtt5PubRecReasonCode;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With HiveMQ's own messages. */
class PublishHandlerTest {

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);
    private static final PublishIntake.Outcome TO_BROKER = new PublishIntake.ToBroker(List.of(), DONE);

    private final CompletableFuture<Void> kafka = new CompletableFuture<>();
    private final Deque<PublishIntake.Outcome> outcomes = new ArrayDeque<>();
    private final List<String> disconnects = new ArrayList<>();
    private PublishHandler handler = handler(Duration.ofHours(1));
    private EmbeddedChannel channel = Channels.authenticated(handler);

    @Test
    void shouldAcknowledgeInTheOrderOfArrivalWhoeverTakesThePublish() {
        receive(QoS.AT_LEAST_ONCE, 1, new PublishIntake.Taken(kafka));
        receive(QoS.AT_LEAST_ONCE, 2, TO_BROKER);
        receive(QoS.AT_MOST_ONCE, 0, new PublishIntake.Taken(DONE));
        receive(QoS.EXACTLY_ONCE, 3, new PublishIntake.Taken(DONE));
        receive(QoS.AT_LEAST_ONCE, 4, TO_BROKER);
        assertThat(passedOn(channel)).containsExactly("PUBLISH 2", "PUBLISH 4");

        channel.writeOutbound(new PUBACK(4));
        assertThat(written(channel)).isEmpty();
        kafka.complete(null);
        assertThat(written(channel)).containsExactly("PUBACK 1");
        channel.writeOutbound(new PUBACK(2));
        assertThat(written(channel)).containsExactly("PUBACK 2", "PUBREC 3", "PUBACK 4");
    }

    @Test
    void shouldStripReservedUserPropertiesForTheBroker() {
        MqttUserProperty own = new MqttUserProperty("k", "1");
        outcomes.add(new PublishIntake.ToBroker(List.of("reserved"), DONE));

        channel.writeInbound(publish(QoS.AT_LEAST_ONCE, 9, new MqttUserProperty("reserved", "x"), own));

        PUBLISH passed = channel.readInbound();
        assertThat(passed.getUserProperties().asList()).containsExactly(own);
        assertThat(passed.getPacketIdentifier()).isEqualTo(9);
    }

    @Test
    void shouldPassOnAPubrelOnlyWhenItsReleaseIsStored() {
        channel.writeInbound(new PUBREL(1));
        assertThat(passedOn(channel)).isEmpty();

        kafka.complete(null);
        assertThat(passedOn(channel)).containsExactly("PUBREL 1");
    }

    @Test
    void shouldFreeAQos2PacketIdAtTheBrokerWithoutTheClientSeeingIt() {
        channel.pipeline().addLast(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object message) {
                var unused = ctx.writeAndFlush(message instanceof PUBREL ? new PUBCOMP(1) : new PUBREC(1));
                ctx.fireChannelRead(message);
            }
        });

        receive(QoS.EXACTLY_ONCE, 1, TO_BROKER);

        assertThat(passedOn(channel)).containsExactly("PUBREL 1", "PUBLISH 1");
        assertThat(written(channel)).containsExactly("PUBREC 1");
    }

    @Test
    void shouldRefuseWithTheReasonCodeOfAnAcknowledgement() {
        receive(QoS.AT_MOST_ONCE, 0, refused(ReasonCode.NOT_AUTHORIZED));
        receive(QoS.AT_LEAST_ONCE, 1, refused(ReasonCode.NOT_AUTHORIZED));
        receive(QoS.EXACTLY_ONCE, 2, refused(ReasonCode.QUOTA_EXCEEDED));

        assertThat(channel.<PUBACK>readOutbound())
                .returns(Mqtt5PubAckReasonCode.NOT_AUTHORIZED, PUBACK::getReasonCode)
                .returns("no", PUBACK::getReasonString);
        assertThat(channel.<PUBREC>readOutbound().getReasonCode()).isEqualTo(Mqtt5PubRecReasonCode.QUOTA_EXCEEDED);
        assertThat(disconnects).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"MQTTv5, PACKET_TOO_LARGE", "MQTTv3_1_1, QUOTA_EXCEEDED"})
    void shouldAnswerWhatCameBeforeAndDisconnectIfNoAcknowledgementHasTheCode(
            ProtocolVersion version, ReasonCode code) {
        ClientConnectionContext.of(channel).setProtocolVersion(version);
        receive(QoS.AT_LEAST_ONCE, 1, new PublishIntake.Taken(kafka));
        receive(QoS.AT_LEAST_ONCE, 2, refused(code));
        receive(QoS.AT_LEAST_ONCE, 3, new PublishIntake.Taken(DONE));
        assertThat(disconnects).isEmpty();

        kafka.complete(null);

        assertThat(written(channel)).containsExactly("PUBACK 1");
        assertThat(disconnects).containsExactly(code + " no");
    }

    @Test
    void shouldDisconnectAndAcknowledgeNothingLaterWhenKafkaFails() {
        receive(QoS.AT_LEAST_ONCE, 1, new PublishIntake.Taken(kafka));
        receive(QoS.AT_LEAST_ONCE, 2, new PublishIntake.Taken(DONE));

        kafka.completeExceptionally(new IllegalStateException("down"));

        assertThat(written(channel)).isEmpty();
        assertThat(disconnects).containsExactly("QUOTA_EXCEEDED Kafka has not acknowledged the PUBLISH: down");
    }

    @Test
    void shouldTakeNoPublishAfterOneThatTheBufferHasRefused() {
        receive(QoS.AT_LEAST_ONCE, 1, new PublishIntake.Taken(kafka));
        receive(
                QoS.AT_LEAST_ONCE,
                2,
                new PublishIntake.Taken(CompletableFuture.failedFuture(new IllegalStateException("full"))));
        receive(QoS.AT_LEAST_ONCE, 3, TO_BROKER);
        kafka.complete(null);

        assertThat(written(channel)).containsExactly("PUBACK 1");
        assertThat(passedOn(channel)).isEmpty();
        assertThat(disconnects).containsExactly("QUOTA_EXCEEDED Kafka has not acknowledged the PUBLISH: full");
    }

    @Test
    void shouldDisconnectWhenKafkaTakesTooLong() {
        handler = handler(Duration.ZERO);
        channel = Channels.authenticated(handler);

        receive(QoS.AT_LEAST_ONCE, 1, new PublishIntake.Taken(kafka));
        kafka.complete(null);

        assertThat(written(channel)).isEmpty();
        assertThat(disconnects).first().asString().endsWith("timed out after 0 ms");
    }

    @Test
    void shouldDrainByTakingNoMoreAndAnsweringWhatItOwes() {
        receive(QoS.AT_LEAST_ONCE, 1, new PublishIntake.Taken(kafka));
        handler.drain(ReasonCode.SERVER_SHUTTING_DOWN, "stopping");
        receive(QoS.AT_LEAST_ONCE, 2, TO_BROKER);
        assertThat(disconnects).isEmpty();

        kafka.complete(null);

        assertThat(written(channel)).containsExactly("PUBACK 1");
        assertThat(passedOn(channel)).isEmpty();
        assertThat(disconnects).containsExactly("SERVER_SHUTTING_DOWN stopping");
    }

    private PublishHandler handler(Duration timeout) {
        PublishHandler opened = new PublishHandler(timeout, (code, reason) -> disconnects.add(code + " " + reason));
        opened.open(new PublishIntake() {
            @Override
            public Outcome received(PublishPacket publish) {
                return outcomes.remove();
            }

            @Override
            public CompletableFuture<Void> released(int packetId) {
                return kafka;
            }
        });
        return opened;
    }

    private static PublishIntake.Outcome refused(ReasonCode code) {
        return new PublishIntake.Refused(code, "no", DONE);
    }

    private void receive(QoS qos, int packetId, PublishIntake.Outcome outcome) {
        outcomes.add(outcome);
        channel.writeInbound(publish(qos, packetId));
    }
}
