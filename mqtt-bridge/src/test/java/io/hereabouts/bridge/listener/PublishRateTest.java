package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.DISCONNECT;
import static io.hereabouts.bridge.listener.ClientBytes.PINGREQ;
import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.bridge.listener.ClientBytes.publish;
import static io.hereabouts.bridge.listener.ClientBytes.repeat;
import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.BufferLeaks;
import io.hereabouts.bridge.connection.RateQuotas;
import io.hereabouts.security.RateLimit;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(BufferLeaks.class)
class PublishRateTest {

    @AutoClose
    private final ScriptedEdge edge = new ScriptedEdge();

    private final ScriptedConnection client = edge.accepted(connect("c", /* keepAliveSeconds= */ 4, ""));

    private final RateQuotas quotas = new RateQuotas(client.socket.eventLoop().ticker()::nanoTime);

    private List<String> eventsWithin(int seconds) {
        client.socket.advance(Duration.ofSeconds(seconds));
        return client.events();
    }

    @Test
    void shouldSlowAClientDownWithoutLosingItsMessagesOrItsConnection() {
        client.transport().limitRate(quotas.of("ann", new RateLimit(10, 0)));
        client.send(repeat(3_000, publish(0, 0)), DISCONNECT);

        assertThat(client.events()).hasSize(11);
        assertThat(client.socket.hasUnread()).isTrue();
        assertThat(eventsWithin(100)).hasSize(1_000);
        assertThat(client.written()).containsOnly("PINGRESP");
        assertThat(eventsWithin(200))
                .hasSize(1_989 + 1)
                .endsWith("closed normally")
                .doesNotContain("dropped");
    }

    @Test
    void shouldPassAPacketAboveTheLimitOnBytesAndDelayTheNext() {
        client.transport().limitRate(quotas.of("ann", new RateLimit(0, 100)));
        client.send(bytes("PUBLISH { 't' { content-type '%s' } }".formatted("x".repeat(450))), publish(1, 7));

        assertThat(eventsWithin(3)).containsExactly("PUBLISH 0");
        assertThat(client.send(PINGREQ).written()).containsExactly("PINGRESP");
        assertThat(eventsWithin(1)).containsExactly("PUBLISH 7");
    }

    @Test
    void shouldChargeEachRecordOfAListOnceAndGoOnAfterTheSocketHasClosed() {
        client.transport().limitRate(quotas.of("ann", new RateLimit(10, 0)));
        client.recordsPerMessage = 50;
        client.send(publish(0, 0)).socket.closeByClient();

        assertThat(client.events()).hasSize(11);
        assertThat(eventsWithin(3)).hasSize(30);
        assertThat(eventsWithin(1)).hasSize(9 + 1).endsWith("closed");
    }

    @Test
    void shouldAllowNoLargerBurstAfterASilence() {
        client.transport().limitRate(quotas.of("ann", new RateLimit(10, 0)));
        eventsWithin(5);

        assertThat(client.send(repeat(100, publish(0, 0))).events()).hasSize(11);
    }

    @Test
    void shouldLetTheConnectionsOfAUserTakeTurns() {
        ScriptedConnection second = edge.accepted(connect("second"));
        client.transport().limitRate(quotas.of("ann", new RateLimit(1, 0)));
        second.transport().limitRate(quotas.of("ann", new RateLimit(1, 0)));

        assertThat(client.send(repeat(100, publish(0, 0))).events()).hasSize(2);
        assertThat(second.send(publish(0, 0)).events()).isEmpty();
        assertThat(eventsWithin(2)).hasSize(1);
        second.socket.advance(Duration.ofSeconds(2));
        assertThat(second.events()).hasSize(1);
    }
}
