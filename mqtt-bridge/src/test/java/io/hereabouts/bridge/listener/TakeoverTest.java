package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.DISCONNECT;
import static io.hereabouts.bridge.listener.ClientBytes.concat;
import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.bridge.listener.ClientBytes.publish;
import static io.hereabouts.bridge.listener.ClientBytes.repeat;
import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.BufferLeaks;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests takeovers without backpressure. {@link RequestQueueTest} has the takeovers of paused connections. */
@ExtendWith(BufferLeaks.class)
class TakeoverTest {

    private static final byte[] LAST_PACKETS = concat(publish(1, 7), DISCONNECT);

    @AutoClose
    private final ScriptedEdge edge = new ScriptedEdge();

    @Test
    void shouldReadThePacketsThatTheEventLoopHasNotNoticedYet() {
        ScriptedConnection old = edge.accepted(connect("c"));
        old.socket.receiveUnnoticed(LAST_PACKETS);

        ScriptedConnection next = takeOver();

        assertThat(old.events()).containsExactly("PUBLISH 7", "closed normally");
        assertThat(next.events()).containsExactly("CONNECT", "opened");
        assertThat(edge.refusals).isEmpty();
    }

    @Test
    void shouldReadAWebSocketFrameThatTakesSeveralReadsAndTurns() {
        ScriptedConnection old = edge.acceptedWebSocket("c");
        byte[] packets = concat(repeat(12_000, publish(0, 0)), DISCONNECT);
        old.socket.receiveUnnoticed(concat(ClientBytes.frameHeader(packets.length), packets));

        takeOver();
        old.socket.advance(Duration.ofSeconds(10));

        assertThat(edge.refusals).isEmpty();
        assertThat(old.events()).hasSize(12_001).endsWith("PUBLISH 0", "closed normally");
    }

    @Test
    void shouldServeAClientThatHasNotWaitedForItsConnack() {
        ScriptedConnection old = edge.open(connect("c"), LAST_PACKETS).admit();

        ScriptedConnection next = takeOver();

        assertThat(old.written()).isEmpty();
        assertThat(old.accept().events()).containsExactly("CONNECT", "opened", "PUBLISH 7", "closed normally");
        assertThat(next.events()).containsExactly("CONNECT", "opened");
    }

    @Test
    void shouldDisconnectAClientWithoutADisconnectAsSoonAsItsSocketIsEmpty() {
        ScriptedConnection old = edge.accepted(connect("c"));
        old.socket.receiveUnnoticed(publish(0, 0));

        takeOver();

        assertThat(old.events()).containsExactly("PUBLISH 0", "closed");
        assertThat(old.written()).containsExactly("DISCONNECT SESSION_TAKEN_OVER");
    }

    @Test
    void shouldWaitOnlyBrieflyForTheRestOfAPacket() {
        ScriptedConnection old = edge.accepted(connect("c")).send(Arrays.copyOf(LAST_PACKETS, 3));
        takeOver();
        assertThat(old.events()).isEmpty();

        old.send(Arrays.copyOfRange(LAST_PACKETS, 3, LAST_PACKETS.length - 1));
        assertThat(old.events()).containsExactly("PUBLISH 7");
        old.socket.advance(Duration.ofSeconds(1));

        assertThat(old.events()).containsExactly("closed");
    }

    @Test
    void shouldNotWaitForAClientThatKeepsItsSocketFull() {
        ScriptedConnection old = edge.accepted(connect("c"));
        byte[] packet = bytes("PUBLISH { 't' {} \"%s\" }".formatted("x".repeat(50_000)));
        old.socket.receiveUnnoticed(repeat(200, packet));
        old.socket.refillWith(packet);

        ScriptedConnection next = takeOver();

        assertThat(old.events()).hasSizeBetween(201, 300).endsWith("closed");
        assertThat(next.events()).containsExactly("CONNECT", "opened");
    }

    private ScriptedConnection takeOver() {
        return edge.open(connect("c")).admit();
    }
}
