package io.hereabouts.bridge.hivemq;

import static io.hereabouts.bridge.hivemq.Channels.passedOn;
import static io.hereabouts.bridge.hivemq.Channels.written;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.bootstrap.ClientState;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.mqtt5.Mqtt5UserProperties;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.pubcomp.PUBCOMP;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import com.hivemq.mqtt.message.reason.Mqtt5PubRecReasonCode;
import io.hereabouts.bridge.delivery.Acknowledgement;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.edgeapi.subscription.Constraint;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Tests the handler that writes deliveries to a client. The client's Receive Maximum is 2. */
class DeliveryHandlerTest {

    private static final int FIRST = 1;

    private final List<List<Acknowledgement>> reports = new ArrayList<>();
    private final DeliveryHandler handler = new DeliveryHandler(reports::add, 2, () -> Instant.EPOCH);
    private final EmbeddedChannel channel = Channels.authenticated(handler);

    private static Outbound copy(int qos, int packetId) {
        Recipient recipient = new Recipient("c", qos, List.of(), List.of(), RetainFlag.CLEARED, null);
        return new Outbound.Publish(
                recipient,
                new Message("car", ScriptedLog.publication("id", qos, 0), 0, null, null),
                packetId,
                false,
                Long.MAX_VALUE,
                UserPropertyNames.DEFAULT);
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
        Recipient recipient = new Recipient(
                "c",
                1,
                List.of(new Constraint.Name("n", NameKind.NEIGHBORHOOD_ID)),
                List.of(3, 4),
                RetainFlag.RETAINED,
                null);
        AtomicBoolean reported = new AtomicBoolean();

        handler.send(
                List.of(new Outbound.Publish(
                        recipient,
                        new Message("car", publication, 0, null, null),
                        FIRST,
                        true,
                        60_000,
                        UserPropertyNames.DEFAULT)),
                () -> reported.set(true));

        PUBLISH written = channel.readOutbound();
        assertThat(written)
                .returns("a", PUBLISH::getTopic)
                .returns(QoS.AT_LEAST_ONCE, PUBLISH::getQoS)
                .returns(FIRST, PUBLISH::getPacketIdentifier)
                .returns(true, PUBLISH::isDuplicateDelivery)
                .returns(true, PUBLISH::isRetain)
                .returns(60L, PUBLISH::getMessageExpiryInterval)
                .returns("text/plain", PUBLISH::getContentType)
                .returns("r", PUBLISH::getResponseTopic);
        assertThat(written.getUserProperties().asList())
                .map(property -> property.getName() + "=" + property.getValue())
                .containsExactly("k=1", "entity=car", "neighborhood-id=n", "publication-id=id");
        assertThat(written.getSubscriptionIdentifiers().asList()).containsExactly(3, 4);
        assertThat(written.getCorrelationData()).containsExactly(1);
        assertThat(written.getPayload()).containsExactly(7);
        assertThat(reported).isTrue();
    }

    @Test
    void shouldReportAcknowledgementsTogether() {
        channel.writeInbound(
                new PUBACK(FIRST),
                new PUBREC(FIRST + 1),
                new PUBCOMP(FIRST + 2),
                new PUBREC(
                        FIRST + 3, Mqtt5PubRecReasonCode.QUOTA_EXCEEDED, null, Mqtt5UserProperties.NO_USER_PROPERTIES));

        assertThat(passedOn(channel)).isEmpty();
        assertThat(reports)
                .containsExactly(List.of(
                        new Acknowledgement(Acknowledgement.Kind.COMPLETED, FIRST),
                        new Acknowledgement(Acknowledgement.Kind.RECEIVED, FIRST + 1),
                        new Acknowledgement(Acknowledgement.Kind.COMPLETED, FIRST + 2),
                        new Acknowledgement(Acknowledgement.Kind.COMPLETED, FIRST + 3)));
    }

    @Test
    void shouldHoldWhatExceedsTheReceiveMaximum() {
        handler.send(List.of(new Outbound.Release(1), copy(2, 2), copy(1, 3), copy(1, 4), copy(0, 0)), null);
        assertThat(written(channel)).containsExactly("PUBREL 1", "PUBLISH 2", "PUBLISH 0");

        channel.writeInbound(new PUBREC(2));
        assertThat(written(channel)).isEmpty();

        channel.writeInbound(new PUBCOMP(1));
        assertThat(written(channel)).containsExactly("PUBLISH 3");
    }

    @Test
    void shouldSendNoHeldPacketAfterADisconnect() {
        handler.send(List.of(copy(1, 1), copy(1, 2), copy(1, 3)), null);
        assertThat(written(channel)).hasSize(2);

        ClientConnectionContext.of(channel).proposeClientState(ClientState.DISCONNECTING);
        channel.writeInbound(new PUBACK(1));

        assertThat(written(channel)).isEmpty();
    }
}
