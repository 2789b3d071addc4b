package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.DISCONNECT;
import static io.hereabouts.bridge.listener.ClientBytes.PINGREQ;
import static io.hereabouts.bridge.listener.ClientBytes.UPGRADE;
import static io.hereabouts.bridge.listener.ClientBytes.WEBSOCKET_PING;
import static io.hereabouts.bridge.listener.ClientBytes.ascii;
import static io.hereabouts.bridge.listener.ClientBytes.binaryFrame;
import static io.hereabouts.bridge.listener.ClientBytes.concat;
import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.bridge.listener.ClientBytes.connectMqtt3;
import static io.hereabouts.bridge.listener.ClientBytes.connectWithPassword;
import static io.hereabouts.bridge.listener.ClientBytes.frameHeader;
import static io.hereabouts.bridge.listener.ClientBytes.puback;
import static io.hereabouts.bridge.listener.ClientBytes.pubcomp;
import static io.hereabouts.bridge.listener.ClientBytes.publish;
import static io.hereabouts.bridge.listener.ClientBytes.pubrec;
import static io.hereabouts.bridge.listener.ClientBytes.pubrel;
import static io.hereabouts.bridge.listener.ClientBytes.repeat;
import static io.hereabouts.bridge.listener.ClientBytes.subscribe;
import static io.hereabouts.bridge.listener.ClientBytes.unsubscribe;
import static io.hereabouts.bridge.listener.ScriptedConnection.delivery;
import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithLength;
import io.hereabouts.bridge.BufferLeaks;
import io.hereabouts.bridge.publish.RefusedException;
import io.hereabouts.bridge.publish.RefusedException.Reason;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Fuzzes the whole pipeline of a connection, with any bytes in any chunks. Between the chunks, the edge and the client
 * act as a script says. {@link WrittenPackets} checks that the output is well-formed, and {@link ScriptedEdge} checks
 * for unexpected exceptions and for memory that was not released.
 */
@ExtendWith(BufferLeaks.class)
class ListenerFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(3), 256L << 20);
    private static final int MAX_INPUT = 40 << 10;
    private static final List<Action> ACTIONS = List.of(Action.values());

    /** A byte of a script has the index of an action in its upper three bits, and a chunk's size in the others. */
    private enum Action {
        NOTHING,
        /** Accepts the CONNECT, and grants all waiting requests. */
        ANSWER,
        DELIVER,
        WAIT,
        /** Applies backpressure, and makes the client stop reading. */
        BLOCK,
        UNBLOCK,
        REFUSE_NEXT_PUBLISH,
        DRAIN
    }

    static Stream<Arguments> seeds() {
        String properties = "session-expiry 0000003C receive-maximum 0002 user-property 'k' 'v'";
        byte[] withWill = bytes("CONNECT { 'MQTT' 05 CE 003C {} 'c' { will-delay 00000001 } 'w' 'x' 'u' 'p' }");
        byte[] withAlias = bytes("PUBLISH { 't' { topic-alias 0001 } 0102 } PUBLISH { '' { topic-alias 0001 } }");
        byte[] requests = concat(subscribe(1), publish(1, 2), publish(2, 3), pubrel(3), withAlias, unsubscribe(4));
        byte[] answers = concat(puback(1), pubrec(2, ReasonCode.SUCCESS), pubcomp(2), PINGREQ);
        byte[] session = concat(connect("c", 10, properties), requests, answers, DISCONNECT);
        byte[] closeFrame = bytes("88 80 00000000");
        byte[] frames = concat(UPGRADE, binaryFrame(withWill), WEBSOCKET_PING, binaryFrame(requests), closeFrame);
        byte[] proxyV1 = ascii("PROXY TCP4 192.0.2.7 10.0.0.1 4711 1883\r\n");
        byte[] proxyV2 = bytes("0d0a0d0a000d0a515549540a" + "21110010c00002070a0000011267075bea000101");
        byte[] script = bytes("1f3f274583c4a3672be5");
        return Stream.of(
                arguments(false, false, script, session),
                arguments(false, false, script, concat(connectMqtt3("MQIsdp", 0x83), publish(1, 1), PINGREQ)),
                arguments(false, false, script, connectWithPassword(MAX_INPUT - 100)),
                arguments(false, false, script, concat(withWill, repeat(3_000, publish(1, 1)))),
                arguments(true, false, script, frames),
                arguments(true, false, script, concat(UPGRADE, frameHeader(3 << 20), new byte[MAX_INPUT - 500])),
                arguments(false, true, script, concat(proxyV1, session)),
                arguments(true, true, script, concat(proxyV2, frames)));
    }

    @MethodSource("seeds")
    @FuzzTest(maxDuration = "10m")
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void shouldKeepTheProtocolWithinLimits(
            boolean isWebSocket,
            boolean proxyProtocol,
            byte @NotNull @WithLength(max = 200) [] script,
            byte @NotNull @WithLength(max = MAX_INPUT) [] input) {
        LIMITS.check(() -> {
            // The limit on memory sees only the heap.
            try (var edge = new ScriptedEdge(/* maxConnections= */ 0, proxyProtocol, /* directBuffers= */ false)) {
                var run = new Run(edge, edge.open(isWebSocket ? MqttListener.WEBSOCKET : MqttListener.TCP));
                run.play(script, input);
                run.checkEvents();
                run.checkPackets();
            }
        });
    }

    /** One connection, from its first byte to its end. */
    private static final class Run {
        private final ScriptedEdge edge;
        private final ScriptedConnection client;
        private final List<String> events = new ArrayList<>();
        private CompletableFuture<Void> backpressure = ScriptedConnection.STORED;
        private boolean isAccepted;
        private int deliveries;

        Run(ScriptedEdge edge, ScriptedConnection client) {
            this.edge = edge;
            this.client = client;
        }

        void play(byte[] script, byte[] input) {
            int sent = 0;
            for (byte step : script) {
                int end = Math.min(input.length, sent + (step & 0x1F));
                client.send(Arrays.copyOfRange(input, sent, end));
                sent = end;
                perform(ACTIONS.get((step & 0xFF) >> 5));
            }
            client.send(Arrays.copyOfRange(input, sent, input.length));
            perform(Action.ANSWER);
            perform(Action.UNBLOCK);
            perform(Action.ANSWER);
            client.socket.closeByClient();
            client.socket.advance(ScriptedEdge.PUBLISH_TIMEOUT);
            events.addAll(client.events());
        }

        private void perform(Action action) {
            events.addAll(client.events());
            boolean isServed = isAccepted && client.socket.isOpen();
            switch (action) {
                case NOTHING -> {}
                case ANSWER -> answer();
                case DELIVER -> {
                    if (isServed) {
                        deliveries++;
                        client.transport().send(List.of(delivery(deliveries % 3, deliveries)), null);
                    }
                }
                case WAIT -> client.socket.advance(Duration.ofSeconds(7));
                case BLOCK -> {
                    backpressure = backpressure.isDone() ? edge.fillWriteBuffer() : backpressure;
                    // The buffer of a real socket always has space for the answer to a WebSocket handshake.
                    client.socket.setClientReads(events.isEmpty());
                }
                case UNBLOCK -> {
                    backpressure.complete(null);
                    client.socket.setClientReads(true);
                }
                case REFUSE_NEXT_PUBLISH ->
                    client.outcomes.add(CompletableFuture.failedFuture(new RefusedException(Reason.KAFKA_DOWN, "no")));
                case DRAIN -> {
                    if (isServed) {
                        client.transport().drain();
                    }
                }
            }
        }

        private void answer() {
            if (!isAccepted && !events.isEmpty() && client.socket.isOpen()) {
                events.addAll(client.admit().events());
                assertThat(events)
                        .as("the events before the client is accepted")
                        .isSubsetOf("CONNECT", "opened");
                client.accept();
                isAccepted = true;
            }
            while (!client.answers.isEmpty()) {
                client.answers.remove().run();
                client.socket.runEventLoop();
            }
        }

        void checkEvents() {
            if (events.contains("opened")) {
                assertThat(events).startsWith("CONNECT", "opened").containsOnlyOnce("CONNECT", "opened");
                assertThat(events)
                        .filteredOn(event -> event.startsWith("closed"))
                        .hasSize(1);
                assertThat(events.getLast()).startsWith("closed");
            } else {
                assertThat(events).isIn(List.of(), List.of("CONNECT"));
            }
        }

        void checkPackets() {
            List<String> packets = client.written();
            for (int i = 0; i < packets.size(); i++) {
                String packet = packets.get(i);
                boolean isFinal = packet.startsWith("DISCONNECT") || packet.startsWith("CONNACK ");
                if (packet.startsWith("CONNACK") != (i == 0) || (isFinal && i < packets.size() - 1)) {
                    throw new AssertionError("Packet " + i + " is out of place in " + packets);
                }
            }
        }
    }
}
