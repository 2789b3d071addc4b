package io.hereabouts.bridge.hivemq;

import static io.hereabouts.bridge.hivemq.Channels.passedOn;
import static io.hereabouts.bridge.hivemq.Channels.publish;
import static io.hereabouts.bridge.hivemq.Channels.written;
import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import com.hivemq.mqtt.message.pubrel.PUBREL;
import com.hivemq.mqtt.message.reason.Mqtt5PubAckReasonCode;
import com.hivemq.mqtt.message.reason.Mqtt5PubRecReasonCode;
import io.hereabouts.bridge.connection.PublishIntake;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.netty.channel.embedded.EmbeddedChannel;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PublishHandlerTest {

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final CompletableFuture<Void> kafka = new CompletableFuture<>();
    private final Deque<CompletableFuture<Void>> outcomes = new ArrayDeque<>();
    private final List<String> disconnects = new ArrayList<>();
    private PublishHandler handler = handler(Duration.ofHours(1), false);
    private EmbeddedChannel channel = Channels.authenticated(handler);

    @Test
    void shouldAcknowledgeInTheOrderOfArrival() {
        receive(QoS.AT_LEAST_ONCE, 1, kafka);
        receive(QoS.AT_MOST_ONCE, 0, DONE);
        receive(QoS.EXACTLY_ONCE, 2, DONE);
        receive(QoS.AT_LEAST_ONCE, 3, refused(Reason.BAD_ENTITY));
        assertThat(written(channel)).isEmpty();

        kafka.complete(null);

        assertThat(written(channel)).containsExactly("PUBACK 1", "PUBREC 2", "PUBACK 3");
        assertThat(passedOn(channel)).isEmpty();
    }

    @Test
    void shouldAnswerAPubrelOnlyWhenItsReleaseIsStored() {
        channel.writeInbound(new PUBREL(1));
        assertThat(written(channel)).isEmpty();

        kafka.complete(null);

        assertThat(written(channel)).containsExactly("PUBCOMP 1");
    }

    @Test
    void shouldRefuseWithTheReasonCodeOfAnAcknowledgement() {
        receive(QoS.AT_MOST_ONCE, 0, refused(Reason.NOT_AUTHORIZED));
        receive(QoS.AT_LEAST_ONCE, 1, refused(Reason.NOT_AUTHORIZED));
        receive(QoS.EXACTLY_ONCE, 2, refused(Reason.KAFKA_DOWN));

        assertThat(channel.<PUBACK>readOutbound())
                .returns(Mqtt5PubAckReasonCode.NOT_AUTHORIZED, PUBACK::getReasonCode)
                .returns("no", PUBACK::getReasonString);
        assertThat(channel.<PUBREC>readOutbound().getReasonCode()).isEqualTo(Mqtt5PubRecReasonCode.QUOTA_EXCEEDED);
        assertThat(disconnects).isEmpty();
    }

    @Test
    void shouldDisconnectAnMqtt3ClientOnlyIfItsMessageMayBeAcceptedLater() {
        channel = Channels.authenticated(handler(Duration.ofHours(1), true));
        receive(QoS.AT_LEAST_ONCE, 1, kafka);
        receive(QoS.AT_LEAST_ONCE, 2, refused(Reason.NOT_AUTHORIZED));
        receive(QoS.AT_LEAST_ONCE, 3, refused(Reason.KAFKA_DOWN));
        receive(QoS.AT_LEAST_ONCE, 4, DONE);
        assertThat(disconnects).isEmpty();

        kafka.complete(null);

        assertThat(written(channel)).containsExactly("PUBACK 1", "PUBACK 2");
        assertThat(disconnects).singleElement().asString().startsWith("QUOTA_EXCEEDED");
        assertThat(outcomes).as("PUBLISH packets that were ignored").hasSize(1);
    }

    @Test
    void shouldDisconnectAndAcknowledgeNothingLaterWhenKafkaFails() {
        receive(QoS.AT_LEAST_ONCE, 1, kafka);
        receive(QoS.AT_LEAST_ONCE, 2, DONE);

        kafka.completeExceptionally(new IllegalStateException("down"));

        assertThat(written(channel)).isEmpty();
        assertThat(disconnects).containsExactly("QUOTA_EXCEEDED Kafka has not acknowledged the PUBLISH: down");
    }

    @Test
    void shouldTakeNoPublishAfterOneThatTheBufferHasRefused() {
        receive(QoS.AT_LEAST_ONCE, 1, kafka);
        receive(QoS.AT_LEAST_ONCE, 2, CompletableFuture.failedFuture(new IllegalStateException("full")));
        receive(QoS.AT_LEAST_ONCE, 3, DONE);
        kafka.complete(null);

        assertThat(written(channel)).containsExactly("PUBACK 1");
        assertThat(outcomes).as("PUBLISH packets that were ignored").hasSize(1);
        assertThat(disconnects).containsExactly("QUOTA_EXCEEDED Kafka has not acknowledged the PUBLISH: full");
    }

    @Test
    void shouldDisconnectWhenKafkaTakesTooLong() {
        handler = handler(Duration.ZERO, false);
        channel = Channels.authenticated(handler);

        receive(QoS.AT_LEAST_ONCE, 1, kafka);
        kafka.complete(null);

        assertThat(written(channel)).isEmpty();
        assertThat(disconnects).first().asString().endsWith("timed out after 0 ms");
    }

    @Test
    void shouldDrainByTakingNoMoreAndAnsweringWhatItOwes() {
        receive(QoS.AT_LEAST_ONCE, 1, kafka);
        handler.drain(() -> disconnects.add("drained"));
        receive(QoS.AT_LEAST_ONCE, 2, DONE);
        assertThat(disconnects).isEmpty();

        kafka.complete(null);

        assertThat(written(channel)).containsExactly("PUBACK 1");
        assertThat(outcomes).as("PUBLISH packets that were ignored").hasSize(1);
        assertThat(disconnects).containsExactly("drained");
    }

    private PublishHandler handler(Duration timeout, boolean isMqtt3) {
        var intake = new PublishIntake() {
            @Override
            public CompletableFuture<Void> received(int packetId, ApplicationMessage message) {
                return outcomes.remove();
            }

            @Override
            public CompletableFuture<Void> released(int packetId) {
                return kafka;
            }
        };
        return new PublishHandler(intake, isMqtt3, timeout, (code, reason) -> disconnects.add(code + " " + reason));
    }

    private static CompletableFuture<Void> refused(Reason reason) {
        return CompletableFuture.failedFuture(new RefusedException(reason, "no"));
    }

    private void receive(QoS qos, int packetId, CompletableFuture<Void> outcome) {
        outcomes.add(outcome);
        channel.writeInbound(publish(qos, packetId));
    }
}
