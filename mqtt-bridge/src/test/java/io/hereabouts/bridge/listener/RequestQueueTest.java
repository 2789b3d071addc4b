package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.DISCONNECT;
import static io.hereabouts.bridge.listener.ClientBytes.PINGREQ;
import static io.hereabouts.bridge.listener.ClientBytes.WEBSOCKET_PING;
import static io.hereabouts.bridge.listener.ClientBytes.binaryFrame;
import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.bridge.listener.ClientBytes.frameHeader;
import static io.hereabouts.bridge.listener.ClientBytes.puback;
import static io.hereabouts.bridge.listener.ClientBytes.publish;
import static io.hereabouts.bridge.listener.ClientBytes.repeat;
import static io.hereabouts.bridge.listener.ClientBytes.subscribe;
import static io.hereabouts.bridge.listener.ClientBytes.unsubscribe;
import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.BufferLeaks;
import io.hereabouts.bridge.connection.ClientTransport;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(BufferLeaks.class)
class RequestQueueTest {

    @AutoClose
    private final ScriptedEdge edge = new ScriptedEdge();

    private final ScriptedConnection client = edge.accepted(connect("c"));

    @Test
    void shouldHoldRequestsButNoAcknowledgementsUntilTheAnswer() {
        client.send(subscribe(1), publish(1, 2), unsubscribe(3), publish(1, 4), puback(5));
        assertThat(client.events()).containsExactly("SUBSCRIBE", "acknowledged [COMPLETED 5]");

        client.answers.remove().run();
        assertThat(client.written()).containsExactly("SUBACK 1", "PUBACK 2");
        assertThat(client.events()).containsExactly("PUBLISH 2", "UNSUBSCRIBE");

        client.answers.remove().run();
        assertThat(client.written()).containsExactly("UNSUBACK 3", "PUBACK 4");
        assertThat(client.events()).containsExactly("PUBLISH 4");
    }

    @Test
    void shouldPassOnConsecutiveSubscribesTogether() {
        client.send(subscribe(1), subscribe(2), publish(0, 0), subscribe(4));
        assertThat(client.events()).containsExactly("SUBSCRIBE", "SUBSCRIBE");

        client.answers.remove().run();
        assertThat(client.written()).containsExactly("SUBACK 1");
        assertThat(client.events()).isEmpty();

        client.answers.remove().run();
        assertThat(client.written()).containsExactly("SUBACK 2");
        assertThat(client.events()).containsExactly("PUBLISH 0", "SUBSCRIBE");
    }

    @Test
    void shouldStopReadingWhileItHoldsTooMuch() {
        client.send(subscribe(1), repeat(2_000, publish(0, 0)));
        assertThat(client.events()).containsExactly("SUBSCRIBE");
        assertThat(client.socket.hasUnread()).isTrue();

        client.answers.remove().run();

        assertThat(client.events()).hasSize(2_000);
    }

    @Test
    void shouldPassOnTheMessagesOfAClientThatLeavesBeforeItsSuback() {
        client.send(subscribe(1), unsubscribe(2), publish(1, 3)).socket.closeByClient();

        assertThat(client.events()).containsExactly("SUBSCRIBE", "PUBLISH 3", "closed");
    }

    @Test
    void shouldHoldRequestsButNoAcknowledgementsUnderBackpressure() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        client.send(publish(1, 1), subscribe(2)).send(puback(3), PINGREQ);
        assertThat(client.events()).containsExactly("acknowledged [COMPLETED 3]");
        assertThat(client.written()).containsExactly("PINGRESP");

        stored.complete(null);

        assertThat(client.events()).containsExactly("PUBLISH 1", "SUBSCRIBE");
    }

    @Test
    void shouldHoldOnlyTheReplayingConnectionUntilItHasAPermit() {
        var permit = new CompletableFuture<Void>();
        client.replayPermits.add(permit);
        assertThat(client.send(publish(1, 1), publish(1, 2)).events()).isEmpty();
        assertThat(edge.accepted(connect("other")).send(publish(1, 7)).events()).containsExactly("PUBLISH 7");

        permit.complete(null);

        assertThat(client.events()).containsExactly("PUBLISH 1", "PUBLISH 2");
    }

    @Test
    void shouldPassOnTheMessagesOfAClientThatLeavesUnderBackpressure() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        // Reading pauses before all of these packets are decoded.
        client.send(repeat(200, publish(0, 0)), DISCONNECT).socket.closeByClient();
        assertThat(client.events()).isEmpty();

        stored.complete(null);

        assertThat(client.events()).hasSize(201).endsWith("PUBLISH 0", "closed normally");
    }

    @Test
    void shouldHoldADisconnectUntilTheEarlierRequestsAreAnswered() {
        assertThat(client.send(subscribe(1), publish(0, 0), DISCONNECT).events())
                .containsExactly("SUBSCRIBE");

        client.answers.remove().run();

        assertThat(client.events()).containsExactly("PUBLISH 0", "closed normally");
    }

    @Test
    void shouldHonorAHeldDisconnectAtATakeover() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        assertThat(client.send(publish(0, 0), DISCONNECT).events()).isEmpty();
        ScriptedConnection next = edge.open(connect("c")).admit();
        assertThat(client.events()).isEmpty();
        assertThat(next.events()).containsExactly("CONNECT");

        stored.complete(null);

        assertThat(client.events()).containsExactly("PUBLISH 0", "closed normally");
        assertThat(next.events()).containsExactly("opened");
    }

    @Test
    void shouldHonorADisconnectThatAPauseHasLeftUndecodedAtATakeover() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        assertThat(client.send(repeat(200, publish(0, 0)), DISCONNECT).events()).isEmpty();

        edge.open(connect("c")).admit();
        assertThat(client.events()).isEmpty();
        stored.complete(null);

        assertThat(client.events()).hasSize(201).endsWith("PUBLISH 0", "closed normally");
    }

    @Test
    void shouldReadWhatWaitsInTheSocketBeforeATakeover() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        client.send(repeat(5_000, publish(0, 0)), DISCONNECT);
        ScriptedConnection next = edge.open(connect("c")).admit();
        client.socket.advance(Duration.ofSeconds(1));
        assertThat(client.socket.hasUnread()).isTrue();

        stored.complete(null);

        assertThat(client.events()).hasSize(5_001).endsWith("PUBLISH 0", "closed normally");
        assertThat(next.events()).containsExactly("CONNECT", "opened");
    }

    @Test
    void shouldEndATakeoverAtTheTimeoutAlthoughReadingStillPauses() {
        var _ = edge.fillWriteBuffer();
        client.send(repeat(5_000, publish(0, 0)));
        ScriptedConnection next = edge.open(connect("c")).admit();
        assertThat(client.written()).isEmpty();

        client.socket.advance(ScriptedEdge.PUBLISH_TIMEOUT);

        assertThat(client.written()).containsExactly("DISCONNECT SESSION_TAKEN_OVER");
        assertThat(client.events()).containsOnly("dropped", "closed");
        assertThat(next.events()).containsExactly("CONNECT", "opened");
        assertThat(edge.refusals).containsExactly("taken_over", "queue_timeout");
    }

    @Test
    void shouldDelayAWillUntilTheLastMessageIsStored() {
        ScriptedConnection dying = edge.accepted(bytes("CONNECT { 'MQTT' 05 06 0000 {} 'dying' {} 'will' '' }"));
        var kafka = new CompletableFuture<Void>();
        dying.outcomes.add(kafka);
        dying.send(publish(2, 1)).socket.closeByClient();
        assertThat(dying.events()).containsExactly("PUBLISH 1");

        kafka.complete(null);

        assertThat(dying.events()).containsExactly("closed");
    }

    @Test
    void shouldLimitTheLastPacketsOfAClosedConnection() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        ScriptedConnection browser = edge.acceptedWebSocket("browser");
        // Each packet has 500 bytes, and takes 13 kB when it is decoded.
        byte[] burst = repeat(400, bytes("PUBLISH { 't' { %s } }".formatted("26 '' '' ".repeat(100))));
        browser.send(frameHeader(burst.length), burst);

        browser.socket.closeByClient();
        stored.complete(null);

        browser.socket.advance(Duration.ofSeconds(1));
        List<String> events = browser.events();
        int published = Collections.frequency(events, "PUBLISH 0");
        assertThat(published).isBetween(300, 330);
        assertThat(Collections.frequency(events, "dropped")).isEqualTo(400 - published);
        assertThat(events).endsWith("closed");
    }

    @Test
    void shouldWriteTheWaitingMessagesWhenTheEdgeDisconnectsTheClient() {
        client.send(subscribe(1), publish(0, 0), publish(1, 2), unsubscribe(3), publish(0, 0));

        client.transport().disconnect(ReasonCode.ADMINISTRATIVE_ACTION, "");

        assertThat(client.events()).containsExactly("SUBSCRIBE", "PUBLISH 0", "PUBLISH 2", "PUBLISH 0", "closed");
    }

    @Test
    void shouldDropAndCountTheRestOfAClosedQueueAtTheTimeout() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        client.recordsPerMessage = 2;
        client.send(publish(0, 0), publish(1, 1), publish(0, 0)).socket.closeByClient();
        client.socket.advance(ScriptedEdge.PUBLISH_TIMEOUT.minusSeconds(1));
        assertThat(client.events()).isEmpty();

        client.socket.advance(Duration.ofSeconds(1));
        stored.complete(null);

        assertThat(client.events()).containsExactly("dropped", "dropped", "dropped", "closed");
        assertThat(edge.refusals).containsExactly("queue_timeout");
    }

    @Test
    void shouldCountTheRestOfAListWhenOneOfItsRecordsFails() {
        client.recordsPerMessage = 4;
        client.outcomes.addAll(
                List.of(ScriptedConnection.STORED, CompletableFuture.failedFuture(new TimeoutException())));

        assertThat(client.send(publish(0, 0)).events()).containsExactly("PUBLISH 0", "PUBLISH 0", "dropped", "dropped");
    }

    @Test
    void shouldShortenTheTimeoutOfAClosedQueueWhenTheClientConnectsToAnotherEdge() {
        var _ = edge.fillWriteBuffer();
        ClientTransport transport = client.transport();
        client.send(publish(0, 0), DISCONNECT).socket.closeByClient();

        transport.takeOver("", Duration.ofSeconds(2));
        assertThat(client.events()).isEmpty();
        client.socket.advance(Duration.ofSeconds(2));

        assertThat(client.events()).containsExactly("dropped", "closed normally");
    }

    @Test
    void shouldChargeThePreparedRecordsOfAClosedQueueToItsUser() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        client.recordsPerMessage = 200;
        client.send(publish(0, 0)).socket.closeByClient();
        assertThat(edge.inboundMemory().usedBy(client.publisher.user())).isPositive();

        stored.complete(null);

        assertThat(client.events()).hasSize(201).endsWith("closed");
        assertThat(edge.inboundMemory().used()).isZero();
    }

    @Test
    void shouldDropAQueueThatExceedsTheMemoryOfItsUser() {
        var _ = edge.fillWriteBuffer();
        client.recordsPerMessage = 200;
        long share = edge.inboundMemory().available(client.publisher.user());
        edge.inboundMemory().add(client.publisher.user(), share);

        assertThat(client.send(publish(0, 0)).written()).containsExactly("DISCONNECT QUOTA_EXCEEDED");

        assertThat(client.events()).hasSize(201).containsOnly("dropped", "closed");
        edge.inboundMemory().add(client.publisher.user(), -share);
    }

    @Test
    void shouldLetOtherTasksRunBetweenTheRecordsOfALongList() {
        client.recordsPerMessage = 1_000;
        client.outcomes.addAll(Collections.nCopies(1_000, ScriptedConnection.STORED));

        client.socket.pipeline().fireChannelRead(Unpooled.wrappedBuffer(publish(1, 1)));

        assertThat(client.outcomes).hasSizeGreaterThan(500);
        client.socket.advance(Duration.ofSeconds(3));
        assertThat(client.events()).hasSize(1_000);
        assertThat(client.written()).containsExactly("PUBACK 1");
    }

    @Test
    void shouldFinishAndAcknowledgeAListThatHasBegunBeforeItDrains() {
        var permit = new CompletableFuture<Void>();
        client.recordsPerMessage = 2;
        client.replayPermits.addAll(List.of(ScriptedConnection.STORED, permit));
        client.send(publish(1, 1), publish(1, 2)).transport().drain();
        assertThat(client.written()).isEmpty();

        permit.complete(null);

        assertThat(client.written()).containsExactly("PUBACK 1", "DISCONNECT SERVER_SHUTTING_DOWN");
        assertThat(client.events()).containsExactly("PUBLISH 1", "PUBLISH 1", "closed");
    }

    @Test
    void shouldPauseAClientThatSendsPingsWithoutReadingTheAnswers() {
        client.socket.setClientReads(false);
        client.send(repeat(5_000, PINGREQ));
        assertThat(client.socket.hasUnread()).isTrue();

        client.socket.setClientReads(true);

        assertThat(client.written()).hasSize(5_000).containsOnly("PINGRESP");
    }

    @Test
    void shouldNotLetWebSocketPingsDefeatAPause() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        ScriptedConnection browser = edge.acceptedWebSocket("browser");

        browser.send(repeat(200, binaryFrame(publish(0, 0))), WEBSOCKET_PING).send(WEBSOCKET_PING);
        assertThat(browser.socket.hasUnread()).isTrue();

        stored.complete(null);
        assertThat(browser.events()).hasSize(200);
        assertThat(browser.socket.hasUnread()).isFalse();
    }
}
