package io.hereabouts.bridge.hivemq.internal;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ImmutableList;
import com.hivemq.mqtt.event.PublishDroppedEvent;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.mqtt5.Mqtt5UserProperties;
import com.hivemq.mqtt.message.mqtt5.MqttUserProperty;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.publish.PUBLISHFactory;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** With HiveMQ's own messages. */
class DeliveryHandlerTest {

    private final List<String> told = new ArrayList<>();
    private final List<Object> events = new ArrayList<>();
    private boolean fails;
    private final EmbeddedChannel channel = new EmbeddedChannel(
            new DeliveryHandler(
                    new DeliveryEvents() {
                        @Override
                        public void written(long token, int qos, int packetId) {
                            if (fails) {
                                throw new IllegalStateException("a bug");
                            }
                            told.add("written " + token + " qos " + qos + " id " + packetId);
                        }

                        @Override
                        public void acknowledged(int packetId) {
                            told.add("acknowledged " + packetId);
                        }

                        @Override
                        public void prevented(int packetId) {
                            told.add("prevented " + packetId);
                        }

                        @Override
                        public void tooLarge(int packetId, int qos) {
                            told.add("too large " + packetId);
                        }

                        @Override
                        public void expired(long token, int qos) {
                            told.add("expired " + token + " qos " + qos);
                        }

                        @Override
                        public boolean isUnwritten(long token) {
                            return token > 5;
                        }

                        @Override
                        public void failed(Throwable why) {
                            told.add("failed: " + why.getMessage());
                        }
                    },
                    Clock.systemUTC()),
            new ChannelInboundHandlerAdapter() {
                @Override
                public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
                    events.add(event);
                }
            });

    private static PUBLISH publish(String topic, MqttUserProperty... properties) {
        return new PUBLISHFactory.Mqtt5Builder()
                .withHivemqId("h")
                .withTopic(topic)
                .withQoS(QoS.AT_LEAST_ONCE)
                .withOnwardQos(QoS.AT_LEAST_ONCE)
                .withPayload(new byte[] {7})
                .withMessageExpiryInterval(60)
                .withContentType("text/plain")
                .withPacketIdentifier(9)
                .withUserProperties(Mqtt5UserProperties.of(ImmutableList.copyOf(properties)))
                .build();
    }

    private static MqttUserProperty note(DeliveryTag note) {
        return new MqttUserProperty(DeliveryTag.PROPERTY, note.text());
    }

    @Test
    void shouldGiveAMessageBackWhatItsClientIsToSee() {
        MqttUserProperty first = new MqttUserProperty("k", "1");
        MqttUserProperty second = new MqttUserProperty("k", "2");

        channel.writeOutbound(
                publish("t/1", first, note(new DeliveryTag(5, List.of(3, 4), true, Long.MAX_VALUE)), second));

        PUBLISH written = channel.readOutbound();
        assertThat(written.getTopic()).isEqualTo("t/1");
        assertThat(written.getUserProperties().asList()).containsExactly(first, second);
        assertThat(written.getSubscriptionIdentifiers().asList()).containsExactly(3, 4);
        assertThat(written.isRetain()).isTrue();
        assertThat(written.getPacketIdentifier()).isEqualTo(9);
        assertThat(written.getPayload()).containsExactly(7);
        assertThat(written.getMessageExpiryInterval()).isEqualTo(60);
        assertThat(written.getContentType()).isEqualTo("text/plain");
        assertThat(told).containsExactly("written 5 qos 1 id 9");
    }

    @ParameterizedTest
    @CsvSource({"5, true", "6, false"})
    void shouldSetDupOnlyOnWhatMayHaveBeenWritten(long token, boolean dup) {
        PUBLISH again = publish("t", note(new DeliveryTag(token, List.of(), false, Long.MAX_VALUE)));
        again.setDuplicateDelivery(true);

        channel.writeOutbound(again);

        assertThat(channel.<PUBLISH>readOutbound().isDuplicateDelivery()).isEqualTo(dup);
    }

    @Test
    void shouldLeaveWhatIsNotTheEdgesAsItIs() {
        PUBLISH plain = publish("t", new MqttUserProperty("k", "1"));
        PUBACK other = new PUBACK(1);

        channel.writeOutbound(plain, other);

        assertThat(channel.<Object>readOutbound()).isSameAs(plain);
        assertThat(channel.<Object>readOutbound()).isSameAs(other);
        assertThat(told).isEmpty();
    }

    @Test
    void shouldReportWhatClientsAcknowledgeAndPassItOn() {
        PUBACK puback = new PUBACK(2);
        PUBREC pubrec = new PUBREC(3);

        channel.writeInbound(puback, pubrec);

        assertThat(channel.<Object>readInbound()).isSameAs(puback);
        assertThat(channel.<Object>readInbound()).isSameAs(pubrec);
        assertThat(told).containsExactly("acknowledged 2", "acknowledged 3");
    }

    @Test
    void shouldReportWhatAnotherExtensionPrevents() {
        PublishDroppedEvent dropped = new PublishDroppedEvent(publish("t"));

        channel.pipeline().fireUserEventTriggered(dropped);

        assertThat(told).containsExactly("prevented 9");
        assertThat(events).containsExactly(dropped);
    }

    @Test
    void shouldLetHivemqGoOnAfterAMessageThatFails() {
        fails = true;
        PUBLISH publish = publish("t", note(new DeliveryTag(5, List.of(), false, Long.MAX_VALUE)));

        channel.writeOutbound(publish);

        assertThat(channel.<Object>readOutbound()).isNull();
        assertThat(told).containsExactly("failed: a bug");
        assertThat(events).singleElement().isInstanceOfSatisfying(PublishDroppedEvent.class, dropped -> assertThat(
                        dropped.getMessage())
                .isSameAs(publish));
    }
}
