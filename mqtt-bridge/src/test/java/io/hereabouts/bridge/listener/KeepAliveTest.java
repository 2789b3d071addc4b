package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.PINGREQ;
import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.bridge.listener.ClientBytes.publish;
import static io.hereabouts.bridge.listener.ClientBytes.repeat;
import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.BufferLeaks;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(BufferLeaks.class)
class KeepAliveTest {

    @AutoClose
    private final ScriptedEdge edge = new ScriptedEdge();

    private final ScriptedConnection client = edge.accepted(connect("c", /* keepAliveSeconds= */ 60, ""));

    private List<String> writtenWithin(int seconds) {
        client.socket.advance(Duration.ofSeconds(seconds));
        return client.written();
    }

    @Test
    void shouldDisconnectAfterOneAndAHalfTimesTheKeepAlive() {
        assertThat(writtenWithin(89)).isEmpty();
        assertThat(writtenWithin(1)).containsExactly("DISCONNECT KEEP_ALIVE_TIMEOUT");
        assertThat(client.events()).containsExactly("closed");
        assertThat(edge.refusals).containsExactly("keep_alive");
    }

    @Test
    void shouldKeepAClientThatPingsInTime() {
        for (int ping = 0; ping < 3; ping++) {
            assertThat(writtenWithin(89)).isEmpty();
            assertThat(client.send(PINGREQ).written()).containsExactly("PINGRESP");
        }
    }

    @Test
    void shouldCountAPartOfAPacketAsASignOfLife() {
        assertThat(writtenWithin(50)).isEmpty();

        client.send(bytes("PUBLISH"));

        assertThat(writtenWithin(89)).isEmpty();
        assertThat(writtenWithin(1)).containsExactly("DISCONNECT KEEP_ALIVE_TIMEOUT");
    }

    @Test
    void shouldLetAClientWithoutAKeepAliveBeIdle() {
        ScriptedConnection idle = edge.accepted(connect("idle"));

        idle.socket.advance(Duration.ofHours(1));

        assertThat(idle.socket.isOpen()).isTrue();
    }

    @Test
    void shouldKeepAConnectionAliveOnlyWhileItIsPaused() {
        CompletableFuture<Void> stored = edge.fillWriteBuffer();
        client.send(repeat(200, publish(0, 0)));
        assertThat(writtenWithin(60)).isEmpty();
        assertThat(writtenWithin(15)).containsExactly("PINGRESP");
        assertThat(writtenWithin(600)).containsOnly("PINGRESP");

        stored.complete(null);

        assertThat(client.events()).hasSize(200);
        assertThat(writtenWithin(15 + 90)).containsExactly("PINGRESP", "DISCONNECT KEEP_ALIVE_TIMEOUT");
    }
}
