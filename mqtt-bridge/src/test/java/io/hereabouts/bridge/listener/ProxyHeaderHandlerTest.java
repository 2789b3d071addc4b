package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.ascii;
import static io.hereabouts.bridge.listener.ClientBytes.concat;
import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.hereabouts.bridge.BufferLeaks;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

@ExtendWith(BufferLeaks.class)
class ProxyHeaderHandlerTest {

    @AutoClose
    private final ScriptedEdge edge =
            new ScriptedEdge(/* maxConnections= */ 0, /* proxyProtocol= */ true, /* directBuffers= */ true);

    private static final String V2 = "0d0a0d0a000d0a515549540a";
    private static final byte[] CONNECT = connect("c");
    private static final byte[] FORGED = ascii("PROXY TCP4 6.6.6.6 10.0.0.1 666 1883\r\n");

    /** An embedded socket has no address of its own. */
    private static final String SOCKET_ADDRESS = "";

    static Stream<Arguments> headers() {
        return Stream.of(
                arguments(ascii("PROXY TCP4 192.0.2.7 10.0.0.1 4711 1883\r\n"), "192.0.2.7"),
                arguments(ascii("PROXY TCP6 2001:db8::7 ::1 4711 1883\r\n"), "2001:db8:0:0:0:0:0:7"),
                arguments(ascii("PROXY UNKNOWN\r\n"), SOCKET_ADDRESS),
                arguments(bytes(V2 + "2111000c" + "c0000207" + "0a000001" + "1267075b"), "192.0.2.7"),
                // This header ends with a TLV field, as those of cloud load balancers do.
                arguments(bytes(V2 + "21110010" + "c0000207" + "0a000001" + "1267075b" + "ea000101"), "192.0.2.7"),
                // This header has the command LOCAL, so it names no client address.
                arguments(bytes(V2 + "20000000"), SOCKET_ADDRESS));
    }

    @ParameterizedTest
    @MethodSource("headers")
    void shouldTakeTheAddressAndPassOnTheRestHoweverTheBytesAreSplit(byte[] header, String address) {
        byte[] bytes = concat(header, CONNECT);
        for (int split = 1; split <= bytes.length; split++) {
            ScriptedConnection client =
                    edge.open(Arrays.copyOf(bytes, split)).send(Arrays.copyOfRange(bytes, split, bytes.length));

            assertThat(client.events()).containsExactly("CONNECT");
            assertThat(client.transport().address()).isEqualTo(address);
        }
        assertThat(edge.refusals).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("headers")
    void shouldNotBelieveASecondHeader(byte[] header) {
        assertThat(edge.open(header, FORGED, CONNECT).events()).isEmpty();
        assertThat(edge.refusals).containsExactly("invalid_packet");
    }

    static Stream<byte[]> others() {
        return Stream.of(
                CONNECT,
                ascii("GET /mqtt HTTP/1.1\r\n"),
                concat(ascii("PROXY TCP4 example.org 10.0.0.1 4711 1883\r\n"), CONNECT),
                concat(ascii("PROXY TCP4 192.0.2.7\r\n"), FORGED, CONNECT),
                ascii("PROXY " + "x".repeat(200)),
                concat(bytes(V2 + "21110004" + "c0000207"), CONNECT),
                concat(bytes(V2 + "31000000"), CONNECT));
    }

    @ParameterizedTest
    @MethodSource("others")
    void shouldCloseAndCountAConnectionThatBeginsWithAnythingElse(byte[] bytes) {
        ScriptedConnection client = edge.open(bytes);

        assertThat(client.socket.isOpen()).isFalse();
        assertThat(client.events()).isEmpty();
        assertThat(edge.refusals).containsExactly("no_proxy_header");
    }

    @Test
    void shouldNotCountAProbeThatSendsNothing() {
        edge.open(MqttListener.TCP).socket.closeByClient();

        assertThat(edge.refusals).isEmpty();
    }
}
