package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.DISCONNECT;
import static io.hereabouts.bridge.listener.ClientBytes.PINGREQ;
import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.bridge.listener.ClientBytes.puback;
import static io.hereabouts.bridge.listener.ClientBytes.pubcomp;
import static io.hereabouts.bridge.listener.ClientBytes.pubrec;
import static io.hereabouts.bridge.listener.ScriptedConnection.delivery;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.BufferLeaks;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Constraint;
import io.netty.buffer.ByteBufUtil;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttPublishVariableHeader;
import io.netty.handler.codec.mqtt.MqttQoS;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(BufferLeaks.class)
class OutgoingPublishesTest {

    @AutoClose
    private final ScriptedEdge edge = new ScriptedEdge();

    private final ScriptedConnection client = edge.accepted(connect("c", 0, "receive-maximum 0002"));

    private void deliver(Outbound... packets) {
        client.transport().send(List.of(packets), null);
    }

    @Test
    void shouldWriteAllThatItsClientIsToSee() {
        Publication publication = Publication.newBuilder(ScriptedLog.publication("id", 2, 0))
                .setPayload(ByteBuffer.wrap(new byte[] {6, 7}, 1, 1))
                .setContentType("text/plain")
                .setResponseTopic("r")
                .setCorrelationData(ByteBuffer.wrap(new byte[] {1}))
                .setUserProperties(List.of(new UserProperty("k", "1")))
                .build();
        var names = List.of(new Constraint.Name("n", NameKind.NEIGHBORHOOD_ID));
        var recipient = new Recipient("c", 1, names, List.of(3, 4), RetainFlag.RETAINED, null);
        var message = new Message("car", publication, 0, null, null);
        var isWritten = new AtomicBoolean();

        client.transport()
                .send(
                        List.of(new Outbound.Publish(recipient, message, 9, true, 60_000, UserPropertyNames.DEFAULT)),
                        () -> isWritten.set(true));

        var written = (MqttPublishMessage) client.packets().get(0);
        assertThat(written.fixedHeader())
                .returns(MqttQoS.AT_LEAST_ONCE, MqttFixedHeader::qosLevel)
                .returns(true, MqttFixedHeader::isDup)
                .returns(true, MqttFixedHeader::isRetain);
        assertThat(written.variableHeader())
                .returns("a", MqttPublishVariableHeader::topicName)
                .returns(9, MqttPublishVariableHeader::packetId);
        assertThat(values(written, MqttProperties.PUBLICATION_EXPIRY_INTERVAL)).containsExactly(60);
        assertThat(values(written, MqttProperties.CONTENT_TYPE)).containsExactly("text/plain");
        assertThat(values(written, MqttProperties.RESPONSE_TOPIC)).containsExactly("r");
        assertThat(values(written, MqttProperties.SUBSCRIPTION_IDENTIFIER)).containsExactly(3, 4);
        assertThat(values(written, MqttProperties.CORRELATION_DATA))
                .singleElement()
                .isEqualTo(new byte[] {1});
        assertThat(values(written, MqttProperties.USER_PROPERTY))
                .map(MqttProperties.StringPair.class::cast)
                .map(property -> property.key + "=" + property.value)
                .containsExactly("k=1", "entity=car", "neighborhood-id=n", "publication-id=id");
        assertThat(ByteBufUtil.getBytes(written.payload())).containsExactly(7);
        assertThat(isWritten).isTrue();
    }

    private static Stream<Object> values(MqttPublishMessage packet, int property) {
        return packet.variableHeader().properties().getProperties(property).stream()
                .map(each -> each.value());
    }

    @Test
    void shouldReportAcknowledgementsTogether() {
        client.send(puback(1), pubrec(2, ReasonCode.SUCCESS), pubcomp(3), pubrec(4, ReasonCode.QUOTA_EXCEEDED));

        assertThat(client.events()).containsExactly("acknowledged [COMPLETED 1, RECEIVED 2, COMPLETED 3, COMPLETED 4]");
    }

    @Test
    void shouldReportTheLastAcknowledgementsBeforeTheEndOfTheConnection() {
        client.send(puback(1), DISCONNECT);

        assertThat(client.events()).containsExactly("acknowledged [COMPLETED 1]", "closed normally");
    }

    @Test
    void shouldHoldWhatExceedsTheReceiveMaximum() {
        deliver(new Outbound.Release(1), delivery(2, 2), delivery(1, 3), delivery(1, 4), delivery(0, 0));
        assertThat(client.written()).containsExactly("PUBREL 1", "PUBLISH 2", "PUBLISH 0");

        assertThat(client.send(pubrec(2, ReasonCode.SUCCESS)).written()).isEmpty();
        assertThat(client.send(pubcomp(1)).written()).containsExactly("PUBLISH 3");
    }

    @Test
    void shouldSendNothingAfterADisconnect() {
        deliver(delivery(1, 1), delivery(1, 2), delivery(1, 3));
        assertThat(client.written()).hasSize(2);
        // The connection stays open until the client has read the DISCONNECT.
        client.socket.setClientReads(false);

        client.transport().disconnect(ReasonCode.ADMINISTRATIVE_ACTION, "");
        deliver(delivery(0, 0));
        client.send(puback(1), PINGREQ).socket.setClientReads(true);

        assertThat(client.written()).containsExactly("DISCONNECT ADMINISTRATIVE_ACTION");
    }
}
