package io.hereabouts.bridge.hivemq.internal;

import static io.hereabouts.bridge.hivemq.internal.Channels.passedOn;
import static io.hereabouts.bridge.hivemq.internal.Channels.publish;
import static io.hereabouts.bridge.hivemq.internal.Channels.written;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.bootstrap.ClientState;
import com.hivemq.mqtt.event.PublishDroppedEvent;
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
import io.hereabouts.bridge.delivery.Outbox;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** With HiveMQ's own messages, and a client whose Receive Maximum is 2. */
class DeliveryHandlerTest {

    private static final int FIRST = Outbox.FIRST_PACKET_ID;

    private final List<List<Acknowledgement>> reports = new ArrayList<>();
    private final DeliveryHandler handler = new DeliveryHandler(
            new ClientPipeline.Listener() {
                @Override
                public void authenticated(boolean sessionPresent, long sessionExpirySeconds) {}

                @Override
                public void acknowledged(List<Acknowledgement> acknowledgements) {
                    reports.add(acknowledgements);
                }

                @Override
                public void tooLarge(int qos) {}

                @Override
                public void closed(boolean normal, long sessionExpirySeconds) {}
            },
            () -> 2,
            () -> Instant.EPOCH);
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
    void shouldReportItsOwnAcknowledgementsTogetherAndPassOnHivemqs() {
        channel.writeInbound(
                new PUBACK(FIRST),
                new PUBACK(1),
                new PUBREC(FIRST + 1),
                new PUBREC(2),
                new PUBCOMP(FIRST + 2),
                new PUBREC(
                        FIRST + 3, Mqtt5PubRecReasonCode.QUOTA_EXCEEDED, null, Mqtt5UserProperties.NO_USER_PROPERTIES));

        assertThat(passedOn(channel)).containsExactly("PUBACK 1", "PUBREC 2");
        assertThat(reports)
                .containsExactly(List.of(
                        new Acknowledgement(Acknowledgement.Kind.COMPLETED, FIRST),
                        new Acknowledgement(Acknowledgement.Kind.RECEIVED, FIRST + 1),
                        new Acknowledgement(Acknowledgement.Kind.COMPLETED, FIRST + 2),
                        new Acknowledgement(Acknowledgement.Kind.COMPLETED, FIRST + 3)));
    }

    @Test
    void shouldShareTheReceiveMaximumWithHivemq() {
        channel.writeOutbound(publish(QoS.AT_LEAST_ONCE, 1));
        handler.send(List.of(copy(2, FIRST), copy(1, FIRST + 1), copy(0, 0)), null);
        channel.writeOutbound(publish(QoS.AT_LEAST_ONCE, 2));
        // the last is of QoS 0, whose packet id only marks it as the outbox's and is not sent
        assertThat(written(channel)).containsExactly("PUBLISH 1", "PUBLISH 32768", "PUBLISH 32768");

        channel.writeInbound(new PUBREC(FIRST));
        handler.send(List.of(new Outbound.Release(FIRST)), null);
        assertThat(written(channel)).containsExactly("PUBREL 32768");

        channel.writeInbound(new PUBCOMP(FIRST));
        assertThat(written(channel)).containsExactly("PUBLISH 32769");
        channel.writeInbound(new PUBACK(1));
        assertThat(written(channel)).containsExactly("PUBLISH 2");
    }

    @Test
    void shouldReportWhatAnotherExtensionPreventsAndSendTheNext() {
        handler.send(List.of(copy(1, FIRST), copy(1, FIRST + 1), copy(1, FIRST + 2)), null);
        assertThat(written(channel)).hasSize(2);

        channel.pipeline().fireUserEventTriggered(new PublishDroppedEvent(publish(QoS.AT_LEAST_ONCE, FIRST)));

        assertThat(written(channel)).containsExactly("PUBLISH 32770");
        assertThat(reports).containsExactly(List.of(new Acknowledgement(Acknowledgement.Kind.PREVENTED, FIRST)));
    }

    @Test
    void shouldSendNothingAfterADisconnectAndFailWhatIsHeld() {
        handler.send(List.of(copy(1, FIRST), copy(1, FIRST + 1)), null);
        var held = channel.writeAndFlush(publish(QoS.AT_LEAST_ONCE, 1));
        assertThat(written(channel)).hasSize(2);

        ClientConnectionContext.of(channel).proposeClientState(ClientState.DISCONNECTING);
        handler.send(List.of(copy(0, 0)), null);
        channel.writeInbound(new PUBACK(FIRST));
        assertThat(written(channel)).isEmpty();

        channel.finish();
        assertThat(held.cause()).isInstanceOf(ClosedChannelException.class);
    }
}
