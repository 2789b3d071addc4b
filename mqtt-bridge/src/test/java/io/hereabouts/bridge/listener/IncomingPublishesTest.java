package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.config.EdgeConfig.RECEIVE_MAXIMUM;
import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.bridge.listener.ClientBytes.connectMqtt3;
import static io.hereabouts.bridge.listener.ClientBytes.publish;
import static io.hereabouts.bridge.listener.ClientBytes.pubrel;
import static io.hereabouts.bridge.listener.ClientBytes.repeat;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.BufferLeaks;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.netty.handler.codec.mqtt.MqttMessage;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(BufferLeaks.class)
class IncomingPublishesTest {

    @AutoClose
    private final ScriptedEdge edge = new ScriptedEdge();

    private final CompletableFuture<Void> kafka = new CompletableFuture<>();
    private ScriptedConnection client = edge.accepted(connect("publisher"));

    private static CompletableFuture<Void> refused(Reason reason) {
        return CompletableFuture.failedFuture(new RefusedException(reason, "no"));
    }

    private void receive(int qos, int packetId, CompletableFuture<Void> outcome) {
        client.outcomes.add(outcome);
        client.send(publish(qos, packetId));
    }

    @Test
    void shouldAcknowledgeInTheOrderOfArrival() {
        receive(1, 1, kafka);
        receive(0, 0, ScriptedConnection.STORED);
        receive(2, 2, ScriptedConnection.STORED);
        receive(1, 3, refused(Reason.NOT_AUTHORIZED));
        assertThat(client.written()).isEmpty();

        kafka.complete(null);

        assertThat(client.written()).containsExactly("PUBACK 1", "PUBREC 2", "PUBACK 3 NOT_AUTHORIZED");
    }

    @Test
    void shouldStopReadingAtTheReceiveMaximumUntilItHasAcknowledged() {
        client.outcomes.addAll(Collections.nCopies(RECEIVE_MAXIMUM, kafka));
        client.send(publishes(1, 3 * RECEIVE_MAXIMUM));
        assertThat(client.events()).hasSize(RECEIVE_MAXIMUM);
        assertThat(client.socket.hasUnread()).isTrue();

        kafka.complete(null);

        assertThat(client.written()).hasSize(3 * RECEIVE_MAXIMUM).allMatch(packet -> packet.startsWith("PUBACK"));
    }

    @Test
    void shouldDisconnectAtTheReceiveMaximumIfOnlyAPubrelCouldHelp() {
        client.send(publishes(2, RECEIVE_MAXIMUM + 1));

        assertThat(client.written()).hasSize(RECEIVE_MAXIMUM + 1).endsWith("DISCONNECT RECEIVE_MAXIMUM_EXCEEDED");
    }

    private static byte[][] publishes(int qos, int count) {
        return IntStream.rangeClosed(1, count).mapToObj(id -> publish(qos, id)).toArray(byte[][]::new);
    }

    @Test
    void shouldAnswerAPubrelOnlyWhenItsReleaseIsStored() {
        client.outcomes.add(kafka);
        assertThat(client.send(pubrel(1)).written()).isEmpty();

        kafka.complete(null);

        assertThat(client.written()).containsExactly("PUBCOMP 1");
    }

    @Test
    void shouldDisconnectAClientWithMoreWaitingPubrelsThanPacketIds() {
        client.outcomes.addAll(Collections.nCopies(65_535, kafka));
        assertThat(client.send(repeat(65_535, pubrel(1))).written()).isEmpty();

        assertThat(client.send(pubrel(1)).written()).containsExactly("DISCONNECT QUOTA_EXCEEDED");
    }

    @Test
    void shouldRefuseWithTheReasonCodeOfAnAcknowledgement() {
        receive(0, 0, refused(Reason.NOT_AUTHORIZED));
        receive(1, 1, refused(Reason.NOT_AUTHORIZED));
        receive(2, 2, refused(Reason.KAFKA_DOWN));

        List<MqttMessage> answers = client.packets();
        assertThat(answers)
                .map(WrittenPackets::describe)
                .containsExactly("PUBACK 1 NOT_AUTHORIZED", "PUBREC 2 QUOTA_EXCEEDED");
        assertThat(answers).map(WrittenPackets::reasonString).containsOnly("no");
        assertThat(client.socket.isOpen()).isTrue();
    }

    @Test
    void shouldDisconnectAnMqtt3ClientOnlyIfItsMessageMayBeAcceptedLater() {
        client = edge.accepted(connectMqtt3("MQTT", 4));
        receive(1, 1, kafka);
        receive(1, 2, refused(Reason.NOT_AUTHORIZED));
        receive(1, 3, refused(Reason.KAFKA_DOWN));
        receive(1, 4, ScriptedConnection.STORED);
        assertThat(client.events()).containsExactly("PUBLISH 1", "PUBLISH 2", "PUBLISH 3");

        kafka.complete(null);

        assertThat(client.written()).containsExactly("PUBACK 1", "PUBACK 2");
        assertThat(client.events()).containsExactly("closed");
    }

    @Test
    void shouldDisconnectAndAcknowledgeNothingLaterWhenKafkaFails() {
        receive(1, 1, kafka);
        receive(1, 2, ScriptedConnection.STORED);

        kafka.completeExceptionally(new IllegalStateException("down"));

        assertThat(client.packets())
                .singleElement()
                .returns("DISCONNECT QUOTA_EXCEEDED", WrittenPackets::describe)
                .returns("Kafka has not acknowledged the PUBLISH: down", WrittenPackets::reasonString);
    }

    @Test
    void shouldTakeNoPublishAfterOneThatTheBufferHasRefused() {
        receive(1, 1, kafka);
        receive(1, 2, CompletableFuture.failedFuture(new IllegalStateException("full")));
        receive(1, 3, ScriptedConnection.STORED);

        kafka.complete(null);

        assertThat(client.written()).containsExactly("PUBACK 1", "DISCONNECT QUOTA_EXCEEDED");
        assertThat(client.events()).containsExactly("PUBLISH 1", "PUBLISH 2", "closed");
    }

    @Test
    void shouldDisconnectWhenKafkaTakesTooLong() {
        receive(1, 1, kafka);
        client.socket.advance(ScriptedEdge.PUBLISH_TIMEOUT.minusSeconds(1));
        assertThat(client.written()).isEmpty();

        client.socket.advance(Duration.ofSeconds(1));
        kafka.complete(null);

        assertThat(client.packets())
                .singleElement()
                .returns("DISCONNECT QUOTA_EXCEEDED", WrittenPackets::describe)
                .returns(
                        "Kafka has not acknowledged the PUBLISH: timed out after 30000 ms",
                        WrittenPackets::reasonString);
    }

    @Test
    void shouldCountTheMessagesOfQos0ThatArriveWhileItDrains() {
        receive(1, 1, kafka);
        client.transport().drain();

        client.send(publish(0, 0), publish(1, 2));

        assertThat(client.events()).containsExactly("PUBLISH 1", "dropped");
    }

    @Test
    void shouldDrainByTakingNoMoreAndAnsweringWhatItOwes() {
        receive(1, 1, kafka);
        client.transport().drain();
        receive(1, 2, ScriptedConnection.STORED);
        assertThat(client.written()).isEmpty();

        kafka.complete(null);

        assertThat(client.written()).containsExactly("PUBACK 1", "DISCONNECT SERVER_SHUTTING_DOWN");
        assertThat(client.events()).containsExactly("PUBLISH 1", "closed");
    }
}
