package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.BufferLeaks;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(BufferLeaks.class)
class ConnectedClientsTest {

    @AutoClose
    private final ScriptedEdge edge =
            new ScriptedEdge(/* maxConnections= */ 1, /* proxyProtocol= */ false, /* directBuffers= */ true);

    private final ScriptedConnection first = edge.accepted(connect("c"));

    @Test
    void shouldOpenAConnectionOnlyAfterAllEarlierOnesOfItsClientIdHaveEnded() {
        ScriptedConnection second = edge.open(connect("c")).admit();
        ScriptedConnection third = edge.open(connect("c")).admit();

        // The event loop of the second connection runs before that of the first.
        assertThat(second.written()).containsExactly("CONNACK SERVER_UNAVAILABLE");
        assertThat(third.events()).containsExactly("CONNECT");

        assertThat(first.written()).containsExactly("DISCONNECT SESSION_TAKEN_OVER");
        assertThat(first.events()).containsExactly("closed");
        assertThat(second.events()).containsExactly("CONNECT");
        assertThat(third.events()).containsExactly("opened");
    }

    @Test
    void shouldNotWaitForAnEarlierConnectionThatDoesNotRead() {
        first.socket.setClientReads(false);

        ScriptedConnection second = edge.open(connect("c")).admit();

        assertThat(first.events()).containsExactly("closed");
        assertThat(second.events()).containsExactly("CONNECT", "opened");
        first.socket.advance(Duration.ofSeconds(2));
        assertThat(first.socket.isOpen()).isFalse();
    }

    @Test
    void shouldAllowATakeoverButNoOtherClientAtTheLimit() {
        ScriptedConnection second = edge.open(connect("c")).admit();
        assertThat(first.events()).containsExactly("closed");
        assertThat(second.accept().written()).containsExactly("CONNACK");
        assertThat(edge.open(connect("other")).admit().written()).containsExactly("CONNACK QUOTA_EXCEEDED");
        assertThat(edge.refusals).containsExactly("taken_over", "max_connections");

        second.socket.closeByClient();

        assertThat(edge.open(connect("other")).admit().accept().written()).containsExactly("CONNACK");
    }
}
