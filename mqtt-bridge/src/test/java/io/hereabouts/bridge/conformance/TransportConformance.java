package io.hereabouts.bridge.conformance;

import static io.hereabouts.bridge.conformance.Edges.CONNECT;
import static io.hereabouts.bridge.conformance.Edges.exchange;
import static io.hereabouts.bridge.conformance.Edges.expect;
import static io.hereabouts.runtime.settings.StackSettings.MqttListener.SECURE_WEBSOCKET;
import static io.hereabouts.runtime.settings.StackSettings.MqttListener.TCP;
import static io.hereabouts.runtime.settings.StackSettings.MqttListener.TLS;
import static io.hereabouts.runtime.settings.StackSettings.MqttListener.WEBSOCKET;
import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static io.hereabouts.testkit.mqtt.RawMqtt.CLOSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.TestKeys;
import io.hereabouts.bridge.config.Listeners.Store;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.mqtt.RawWebSocket;
import io.hereabouts.testkit.mqtt.RawWebSocket.Frame;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how packets reach an edge: in pieces, through TLS and WebSocket, and behind a PROXY header. */
abstract class TransportConformance {

    private static final String CONVERSATION = CONNECT + " PUBLISH-QOS1 { 't' 0001 {} \"x\" } PINGREQ {}";

    /** The PUBLISH needs two bytes for its Remaining Length. */
    private static final String LONG_CONVERSATION = CONVERSATION.replace("x", "x".repeat(130));

    private static final String PROXY_V1 = "\"PROXY TCP4 192.0.2.1 192.0.2.2 4000 1883%0D%0A\"";
    private static final String SIGNATURE = "0D0A0D0A000D0A515549540A";
    private static final String PROXY_V2 = SIGNATURE + " 21 11 000C C0000201 C0000202 0FA0 075B";

    private final Edges edges;

    TransportConformance(Edges edges) {
        this.edges = edges;
    }

    @ParameterizedTest
    @EnumSource(names = {"TCP", "WEBSOCKET"})
    void shouldServeAConversationThatIsSplitAtAnyByte(MqttListener kind) throws Exception {
        byte[] conversation = bytes(CONVERSATION);
        try (RawMqtt bystander = edges.connected(CONNECT)) {
            for (int split = 1; split < conversation.length; split++) {
                try (RawMqtt client = open(kind)) {
                    client.send(Arrays.copyOfRange(conversation, 0, split));
                    letEdgeRead(bystander);
                    client.send(Arrays.copyOfRange(conversation, split, conversation.length));
                    assertServed(client);
                }
            }
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldServeAConversationThatArrivesByteByByte(MqttListener kind) throws Exception {
        try (RawMqtt client = open(kind)) {
            sendByteByByte(client, LONG_CONVERSATION);
            assertServed(client);
        }
    }

    /** MQTT-6.0.0-2: a WebSocket frame may hold several packets. */
    @ParameterizedTest
    @EnumSource
    void shouldServeAConversationThatArrivesAtOnceAndSayWhyItEnds(MqttListener kind) throws Exception {
        try (RawMqtt client = open(kind)) {
            client.send(LONG_CONVERSATION);
            assertServed(client);
            exchange(client, "C1 {}", "DISCONNECT 81", CLOSED);
        }
    }

    /** MQTT-3.1.4-3, MQTT-3.14.4-3. The packets take the edge many reads, so the next CONNECT overtakes them. */
    @ParameterizedTest
    @EnumSource
    void shouldReadTheLastPacketsOfAConnectionThatIsTakenOver(MqttListener kind) throws Exception {
        String topic = "hasty/" + kind;
        String connect = "CONNECT { 'MQTT' 05 06 0000 {} '%1$s' {} '%1$s' 'will' }".formatted(topic);
        byte[] filler = bytes(
                "PUBLISH { 'nobody' {} \"%s\" } ".formatted("x".repeat(1_000)).repeat(30));
        try (RawMqtt subscriber = edges.subscribed(topic);
                Started open = new Started()) {
            RawMqtt client = open.add(open(kind));
            exchange(client, connect, "CONNACK 00");
            for (int i = 0; i < 10; i++) {
                RawMqtt next = open.add(open(kind));
                client.send(filler);
                client.send("PUBLISH-QOS1 { '%s' 0001 {} \"%d\" } DISCONNECT {}".formatted(topic, i));
                exchange(next, connect, "CONNACK 00");
                client = next;
            }
            client.send("PUBLISH { '%s' {} \"10\" } DISCONNECT {}".formatted(topic));

            for (int i = 0; i <= 10; i++) {
                expect(subscriber, "PUBLISH " + topic + " " + i);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void shouldSpeakTls(String version) throws Exception {
        SSLSocket socket = encrypted(Edges.socket(edges.direct, TLS), edges.trustedKey);
        socket.setEnabledProtocols(new String[] {version});
        try (RawMqtt client = new RawMqtt(socket)) {
            exchange(client, CONNECT, "CONNACK 00");
            assertThat(socket.getSession().getLocalCertificates())
                    .as("the requested certificate")
                    .hasSize(1);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"TLS", "SECURE_WEBSOCKET"})
    void shouldRefusePlainMqttOnAnEncryptedListener(MqttListener kind) throws IOException {
        try (Socket socket = Edges.socket(edges.direct, kind)) {
            socket.getOutputStream().write(bytes(CONNECT));
            int tlsAlert = 0x15;
            assertThat(socket.getInputStream().read()).isIn(-1, tlsAlert);
        }
    }

    @Test
    void shouldRefuseAClientWithoutATrustedCertificateWhereOneIsRequired() throws Exception {
        for (Store key : Arrays.asList(null, edges.untrustedKey)) {
            try (RawMqtt client = new RawMqtt(encrypted(proxied(TLS, PROXY_V2), key))) {
                exchange(client, CONNECT, CLOSED);
            }
        }
    }

    /** MQTT-6.0.0-4, RFC 6455 §4.2.2. */
    @ParameterizedTest
    @ValueSource(strings = {"mqtt", "chat, mqtt"})
    void shouldSelectTheSubprotocolMqtt(String offered) throws IOException {
        try (RawWebSocket socket = new RawWebSocket(Edges.socket(edges.direct, WEBSOCKET))) {
            assertThat(socket.handshake(Edges.PATH, offered))
                    .startsWith("HTTP/1.1 101")
                    .containsIgnoringCase("Sec-WebSocket-Protocol: mqtt\r\n")
                    .contains("s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
        }
    }

    /** RFC 6455 §4.2.2. */
    @Test
    void shouldSelectNoOtherSubprotocol() throws IOException {
        try (RawWebSocket socket = new RawWebSocket(Edges.socket(edges.direct, WEBSOCKET))) {
            assertThat(socket.handshake(Edges.PATH, "chat")).doesNotContainIgnoringCase("Sec-WebSocket-Protocol");
        }
    }

    /** RFC 6455 §4.2.2. */
    @Test
    void shouldRefuseAWebSocketOnAnotherPath() throws IOException {
        try (RawWebSocket socket = new RawWebSocket(Edges.socket(edges.direct, WEBSOCKET))) {
            assertThat(socket.handshake("/other", "mqtt")).startsWith("HTTP/1.1 4");
        }
    }

    /** MQTT-6.0.0-1. */
    @Test
    void shouldCloseTheConnectionOnATextFrame() throws IOException {
        try (RawWebSocket socket = webSocket(Edges.socket(edges.direct, WEBSOCKET))) {
            socket.send(RawWebSocket.TEXT, bytes(CONNECT));
            expect(socket.mqtt(), CLOSED);
        }
    }

    /** RFC 6455 §5.4 and §5.5.2: a Ping may come between the fragments of a message. */
    @Test
    void shouldAnswerAPingBetweenFragments() throws IOException {
        byte[] conversation = bytes(CONVERSATION);
        int firstFragment = 0x02;
        int lastFragment = 0x80;
        try (RawWebSocket socket = webSocket(Edges.socket(edges.direct, WEBSOCKET))) {
            socket.send(firstFragment, Arrays.copyOfRange(conversation, 0, 5));
            socket.send(RawWebSocket.PING, bytes("1234"));
            assertThat(socket.receive()).contains(new Frame(RawWebSocket.PONG, "1234"));
            socket.send(lastFragment, Arrays.copyOfRange(conversation, 5, conversation.length));
            assertServed(socket.mqtt());
        }
    }

    /** §3.2.2.2. The edge answers as soon as the beginning of the frame has arrived, as it does over TCP. */
    @ParameterizedTest
    @ValueSource(strings = {"FE EA60", "FF 0000000000100000", "FF 0000000010000000"})
    void shouldRefuseAConnectThatIsTooLargeWithinItsWebSocketFrame(String length) throws IOException {
        Socket tcp = Edges.socket(edges.direct, WEBSOCKET);
        try (RawWebSocket socket = webSocket(tcp)) {
            tcp.getOutputStream().write(bytes("82 " + length + " 00000000 10 DCD403 'MQTT' 05 02 0000 00 'client'"));
            expect(socket.mqtt(), "CONNACK 95");
            assertOneCloseFrame(socket);
        }
    }

    /** MQTT-6.0.0-2. */
    @Test
    void shouldServeAConversationInOneLargeWebSocketFrame() throws Exception {
        try (RawMqtt client = open(WEBSOCKET)) {
            client.send(CONVERSATION.replace("x", "x".repeat(1_500)));
            assertServed(client);
        }
    }

    /** RFC 6455 §5.5.1 and §7.4.1: a frame that is too large, and a frame without a mask. */
    @ParameterizedTest
    @CsvSource({"82 FF 0000000010000000 00000000, 03f1", "82 02 C000, 03ea"})
    void shouldSendOneCloseFrameWithTheFaultOfAFrame(String frame, String status) throws IOException {
        Socket tcp = Edges.socket(edges.direct, WEBSOCKET);
        try (RawWebSocket socket = webSocket(tcp)) {
            exchange(socket.mqtt(), CONNECT, "CONNACK 00");
            tcp.getOutputStream().write(bytes(frame));
            assertThat(assertOneCloseFrame(socket).payload()).startsWith(status);
        }
    }

    private static Frame assertOneCloseFrame(RawWebSocket socket) throws IOException {
        Frame close = socket.receive().orElseThrow();
        assertThat(close.header()).isEqualTo(RawWebSocket.CLOSE);
        assertThat(socket.receive()).isEmpty();
        return close;
    }

    /** RFC 6455 §5.5.1. */
    @Test
    void shouldAnswerACloseFrame() throws IOException {
        try (RawWebSocket socket = webSocket(Edges.socket(edges.direct, WEBSOCKET))) {
            exchange(socket.mqtt(), CONNECT, "CONNACK 00");
            socket.send(RawWebSocket.CLOSE, bytes("03E8"));
            assertThat(socket.receive().map(Frame::header)).contains(RawWebSocket.CLOSE);
            assertThat(socket.receive()).isEmpty();
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldReadAProxyHeaderBeforeTlsAndWebSocket(MqttListener kind) throws Exception {
        for (String header : List.of(PROXY_V1, PROXY_V2)) {
            try (RawMqtt client = speak(kind, proxied(kind, header), edges.trustedKey)) {
                exchange(client, CONNECT, "CONNACK 00");
            }
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                PROXY_V1,
                "\"PROXY TCP6 2001:db8::1 2001:db8::2 4000 1883%0D%0A\"",
                "\"PROXY UNKNOWN%0D%0A\"",
                PROXY_V2,
                // The command LOCAL, with which a proxy checks the health of an edge.
                SIGNATURE + " 20 00 0000",
                // An extension (NOOP) follows the addresses.
                SIGNATURE + " 21 11 0011 C0000201 C0000202 0FA0 075B 04 0002 0000"
            })
    void shouldReadAProxyHeaderInOnePieceWithTheConnectAndByteByByte(String header) throws IOException {
        try (RawMqtt client = new RawMqtt(Edges.socket(edges.proxied, TCP))) {
            exchange(client, header + " " + CONNECT, "CONNACK 00");
        }
        try (RawMqtt client = new RawMqtt(Edges.socket(edges.proxied, TCP))) {
            sendByteByByte(client, header + " " + CONNECT);
            expect(client, "CONNACK 00");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "\"PROXY TCP4 192.0.2.1%0D%0A\"",
                "\"PROXY TCP4 192.0.2.256 192.0.2.2 4000 1883%0D%0A\"",
                SIGNATURE + " 22 11 000C C0000201 C0000202 0FA0 075B",
                SIGNATURE + " 21 11 0004 C0000201",
                PROXY_V1 + " " + PROXY_V1
            })
    void shouldCloseTheConnectionUnlessItBeginsWithOneValidProxyHeader(String header) throws IOException {
        try (RawMqtt client = new RawMqtt(Edges.socket(edges.proxied, TCP))) {
            exchange(client, header + " " + LONG_CONVERSATION, CLOSED);
        }
    }

    /** Otherwise, any client could choose the address that the edge logs and limits. */
    @ParameterizedTest
    @ValueSource(strings = {PROXY_V1, PROXY_V2})
    void shouldRefuseAProxyHeaderWhereNoneIsExpected(String header) throws IOException {
        try (RawMqtt client = edges.open()) {
            exchange(client, header + " " + LONG_CONVERSATION, CLOSED);
        }
    }

    /** Asserts the answers to {@link #CONVERSATION}. The PINGRESP need not wait until the message is stored. */
    private static void assertServed(RawMqtt client) throws IOException {
        expect(client, "CONNACK 00");
        assertThat(List.of(client.answer(), client.answer())).containsExactlyInAnyOrder("PUBACK 00", "PINGRESP");
    }

    private void sendByteByByte(RawMqtt client, String packets) throws IOException {
        try (RawMqtt bystander = edges.connected(CONNECT)) {
            for (byte next : bytes(packets)) {
                client.send(new byte[] {next});
                letEdgeRead(bystander);
            }
        }
    }

    /** Makes a round trip on another connection, so that the edge rarely reads two writes of a client at once. */
    private static void letEdgeRead(RawMqtt bystander) throws IOException {
        exchange(bystander, "PINGREQ {}", "PINGRESP");
    }

    private RawMqtt open(MqttListener kind) throws IOException, GeneralSecurityException {
        return speak(kind, Edges.socket(edges.direct, kind), null);
    }

    private Socket proxied(MqttListener kind, String header) throws IOException {
        Socket socket = Edges.socket(edges.proxied, kind);
        socket.getOutputStream().write(bytes(header));
        return socket;
    }

    private RawMqtt speak(MqttListener kind, Socket tcp, @Nullable Store key)
            throws IOException, GeneralSecurityException {
        Socket socket = kind == TLS || kind == SECURE_WEBSOCKET ? encrypted(tcp, key) : tcp;
        return kind == WEBSOCKET || kind == SECURE_WEBSOCKET ? webSocket(socket).mqtt() : new RawMqtt(socket);
    }

    private SSLSocket encrypted(Socket tcp, @Nullable Store key) throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        KeyManager[] keys = key == null ? new KeyManager[0] : TestKeys.key(key).getKeyManagers();
        context.init(keys, TestKeys.trust(edges.truststore).getTrustManagers(), null);
        return (SSLSocket) context.getSocketFactory().createSocket(tcp, "localhost", tcp.getPort(), true);
    }

    private static RawWebSocket webSocket(Socket socket) throws IOException {
        RawWebSocket webSocket = new RawWebSocket(socket);
        assertThat(webSocket.handshake(Edges.PATH, "mqtt")).startsWith("HTTP/1.1 101");
        return webSocket;
    }
}
