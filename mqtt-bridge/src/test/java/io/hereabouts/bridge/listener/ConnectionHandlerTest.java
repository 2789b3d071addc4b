package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.ClientBytes.PINGREQ;
import static io.hereabouts.bridge.listener.ClientBytes.UPGRADE;
import static io.hereabouts.bridge.listener.ClientBytes.ascii;
import static io.hereabouts.bridge.listener.ClientBytes.connect;
import static io.hereabouts.bridge.listener.ClientBytes.connectMqtt3;
import static io.hereabouts.bridge.listener.ClientBytes.frameHeader;
import static io.hereabouts.bridge.listener.ClientBytes.publish;
import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.BufferLeaks;
import io.hereabouts.bridge.packet.MqttProtocol;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.DecodedSize;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

@ExtendWith(BufferLeaks.class)
class ConnectionHandlerTest {

    @AutoClose
    private final ScriptedEdge edge = new ScriptedEdge();

    @ParameterizedTest
    @EnumSource(names = {"TCP", "WEBSOCKET"})
    void shouldCloseAConnectionWhoseConnectTakesTooLong(MqttListener kind) {
        ScriptedConnection client = edge.open(kind);
        client.socket.advance(ConnectionHandler.CONNECT_TIMEOUT.minusSeconds(1));
        client.send(Arrays.copyOf(kind == MqttListener.TCP ? connect("c") : UPGRADE, 12));
        assertThat(client.socket.isOpen()).isTrue();

        client.socket.advance(Duration.ofSeconds(1));

        assertThat(client.socket.isOpen()).isFalse();
        assertThat(client.written()).isEmpty();
        assertThat(edge.refusals).containsExactly("no_connect");
    }

    @Test
    void shouldGiveATlsHandshakeTheWholeTimeForTheConnect() {
        ScriptedConnection client = edge.open(MqttListener.TLS);
        client.socket.advance(ConnectionHandler.CONNECT_TIMEOUT.minusSeconds(1));
        assertThat(client.socket.isOpen()).isTrue();

        client.socket.advance(Duration.ofSeconds(1));

        assertThat(client.socket.isOpen()).isFalse();
        assertThat(edge.refusals).containsExactly("no_connect");
    }

    @Test
    void shouldDecodeNothingBetweenTheConnectAndTheConnack() {
        byte[] reservedType = bytes("00 {}");
        ScriptedConnection client =
                edge.open(connect("c"), PINGREQ, publish(1, 1), reservedType).admit();
        client.socket.advance(ConnectionHandler.CONNECT_TIMEOUT);
        assertThat(client.events()).containsExactly("CONNECT", "opened");
        assertThat(client.written()).isEmpty();

        client.accept();

        assertThat(client.events()).containsExactly("PUBLISH 1", "closed");
        assertThat(client.written()).containsExactly("CONNACK", "PINGRESP", "PUBACK 1", "DISCONNECT MALFORMED_PACKET");
    }

    @Test
    void shouldDropThePacketsThatFollowARefusedConnect() {
        ScriptedConnection client = edge.open(connect("c"), PINGREQ, publish(1, 1));

        client.transport().disconnect(ReasonCode.NOT_AUTHORIZED, "");

        assertThat(client.written()).containsExactly("CONNACK NOT_AUTHORIZED");
        assertThat(client.events()).containsExactly("CONNECT");
    }

    @Test
    void shouldLimitTheUserPropertiesOfAConnect() {
        String property = "user-property 'k' 'v' ";
        int limit = DecodedSize.MAX_SENT_USER_PROPERTIES;
        ScriptedConnection within = edge.open(connect("c", 0, property.repeat(limit)));
        ScriptedConnection beyond = edge.open(connect("c", 0, property.repeat(limit + 1)));

        assertThat(within.connectPacket().properties().all()).hasSize(limit);
        assertThat(beyond.events()).isEmpty();
        assertThat(beyond.written()).containsExactly("CONNACK PACKET_TOO_LARGE");
    }

    @Test
    void shouldLimitTheUserPropertiesOfAPublish() {
        String properties = "user-property 'k' 'v' ".repeat(DecodedSize.MAX_SENT_USER_PROPERTIES + 1);

        ScriptedConnection client = edge.accepted(connect("c")).send(bytes("PUBLISH { 't' { " + properties + "} }"));

        assertThat(client.written()).endsWith("DISCONNECT PACKET_TOO_LARGE");
    }

    @Test
    void shouldLimitTheBytesOfAClientId() {
        assertThat(edge.open(connect("c".repeat(512))).connectPacket().client()).hasSize(512);
        assertThat(edge.open(connect("c".repeat(511) + "é")).written())
                .containsExactly("CONNACK CLIENT_IDENTIFIER_NOT_VALID");
    }

    @Test
    void shouldLimitTheTopicNameOfAWill() {
        String connect = "CONNECT { 'MQTT' 05 06 0000 {} 'c' {} '%s' '' }";
        ScriptedConnection within = edge.open(bytes(connect.formatted("w".repeat(32_767))));
        ScriptedConnection beyond = edge.open(bytes(connect.formatted("w".repeat(32_768))));

        assertThat(within.connectPacket().will().orElseThrow().message().topic())
                .hasSize(32_767);
        assertThat(beyond.packets())
                .singleElement()
                .returns("CONNACK TOPIC_NAME_INVALID", WrittenPackets::describe)
                .returns("the topic name of the will exceeds the limit of 32,767 bytes", WrittenPackets::reasonString);
    }

    @ParameterizedTest
    @CsvSource({
        "MQTT, 0x84, 3.1.1, true",
        "MQTT, 0x04, 3.1.1, false",
        "MQIsdp, 0x83, 3.1, true",
        "MQIsdp, 0x03, 3.1, false"
    })
    void shouldReadTheBridgeBitOfAConnectThatArrivesByteByByte(
            String name, int level, String version, boolean isBridge) {
        ScriptedConnection client = edge.open(MqttListener.TCP);

        for (byte each : connectMqtt3(name, level)) {
            client.send(new byte[] {each});
        }

        assertThat(client.connectPacket().protocol()).isEqualTo(new MqttProtocol(version, isBridge));
    }

    @Test
    void shouldRefuseTheBridgeBitInMqtt5() {
        assertThat(edge.open(connectMqtt3("MQTT", 0x85)).written()).containsExactly("CONNACK 1");
    }

    @Test
    void shouldRefuseOnlyLongAliasedTopicNamesWhileTheirSharedBudgetIsUsedUp() {
        byte[] longAlias = aliased("t".repeat(65_535), 1);
        long borrowed = 2 * 65_535 - TopicAliases.OWN_BYTES;
        ScriptedConnection first = edge.accepted(connect("first")).send(longAlias, longAlias);
        for (int i = 1; i < TopicAliases.SHARED_BYTES / borrowed; i++) {
            assertThat(edge.accepted(connect("c" + i)).send(longAlias).written())
                    .isEmpty();
        }

        ScriptedConnection late = edge.accepted(connect("late"));
        assertThat(late.send(aliased("t", 2)).written()).isEmpty();
        assertThat(late.send(longAlias).written()).containsExactly("DISCONNECT QUOTA_EXCEEDED");

        first.socket.closeByClient();
        assertThat(edge.accepted(connect("next")).send(longAlias).written()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "http://localhost:3000, Mozilla/5.0, 101",
        "http://edge, Paho, 101",
        "http://edge, Mozilla/5.0, 403",
        "https://localhost.example.org, Mozilla/5.0, 403",
        "null, Mozilla/5.0, 403"
    })
    void shouldRefuseOtherWebsitesWithoutASecurityFile(String origin, String agent, int status) {
        String upgrade = new String(ClientBytes.UPGRADE, US_ASCII)
                .replace("Host:", "Origin: " + origin + "\r\nUser-Agent: " + agent + "\r\nHost:");

        ScriptedConnection client = edge.open(MqttListener.WEBSOCKET).send(upgrade.getBytes(US_ASCII));

        assertThat(client.socket.output()).asString(US_ASCII).startsWith("HTTP/1.1 " + status);
    }

    @Test
    void shouldRefuseAWebSocketThatHasNoVersion() {
        String upgrade =
                new String(ClientBytes.UPGRADE, US_ASCII).replace("Sec-WebSocket-Version: 13", "Origin: http://edge");

        edge.open(MqttListener.WEBSOCKET).send(upgrade.getBytes(US_ASCII));

        assertThat(edge.refusals).containsExactly("invalid_packet");
    }

    @Test
    void shouldLetOtherTasksRunBetweenManyUsesOfALongAlias() {
        ScriptedConnection client = edge.accepted(connect("c")).send(aliased("t".repeat(65_535), 1));
        int packets = 100;
        client.outcomes.addAll(Collections.nCopies(packets, ScriptedConnection.STORED));

        client.socket.pipeline().fireChannelRead(Unpooled.wrappedBuffer(ClientBytes.repeat(packets, aliased("", 1))));

        assertThat(client.outcomes).hasSizeGreaterThan(packets / 2);
        assertThat(client.socket.config().isAutoRead()).isFalse();
        assertThat(client.events()).hasSize(1 + packets);
        assertThat(client.socket.config().isAutoRead()).isTrue();
    }

    private static byte[] aliased(String topic, int alias) {
        return bytes("PUBLISH { '%s' { topic-alias %04X } }".formatted(topic, alias));
    }

    @Test
    void shouldCloseAConnectionAsSoonAsItAnnouncesAWebSocketFrameThatIsTooLarge() {
        ScriptedConnection within =
                edge.acceptedWebSocket("within").send(frameHeader(MqttOverWebSocket.MAX_FRAME_BYTES));
        ScriptedConnection beyond =
                edge.acceptedWebSocket("beyond").send(frameHeader(MqttOverWebSocket.MAX_FRAME_BYTES + 1));

        assertThat(within.socket.isOpen()).isTrue();
        assertThat(beyond.socket.isOpen()).isFalse();
        assertThat(beyond.events()).endsWith("closed");
        assertThat(edge.refusals).containsExactly("invalid_packet");
    }

    @Test
    void shouldNotTakeAnUnfinishedHttpRequestForABug() {
        ScriptedConnection client =
                edge.open(MqttListener.WEBSOCKET).send(ascii("POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n"));

        client.socket.closeByClient();

        assertThat(edge.refusals).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"1, 8200, 1", "1, 60000, 1", "8200, 1, 1", "1, 1, 194"})
    void shouldAcceptAWebSocketHandshakeWithCookiesAndAToken(int tokenBytes, int cookieBytes, int cookies) {
        ScriptedConnection client = edge.open(MqttListener.WEBSOCKET)
                .send(upgrade("/mqtt", tokenBytes, cookieBytes, cookies))
                .send(ClientBytes.binaryFrame(connect("c")));

        assertThat(client.events()).containsExactly("CONNECT");
    }

    @ParameterizedTest
    @CsvSource({
        "/ws, 1, 1, 1, 404, handshake for /mqtt, but the path is /ws",
        "/mqtt, 66000, 1, 1, 414, line is larger, than 65536 bytes.",
        "/mqtt, 1, 66000, 1, 431, header is larger, than 65536 bytes.",
        "/mqtt, 1, 1, 195, 431, more than 200, header fields",
        "/mqtt HTTP/0 x, 1, 1, 1, 400, WebSocket handshake, not valid HTTP"
    })
    void shouldReportWhyAWebSocketHandshakeIsRefused(
            String path, int tokenBytes, int cookieBytes, int cookies, int status, String cause, String end) {
        ScriptedConnection client =
                edge.open(MqttListener.WEBSOCKET).send(upgrade(path, tokenBytes, cookieBytes, cookies));

        assertThat(client.socket.output()).asString(US_ASCII).startsWith("HTTP/1.1 " + status);
        assertThat(edge.refusals).containsExactly("websocket");
        assertThat(edge.refusalDetails.get(0)).contains(cause).endsWith(end);
    }

    @Test
    void shouldReportWhatAWebSocketHandshakeLacks() {
        edge.open(MqttListener.WEBSOCKET)
                .send(ascii(new String(UPGRADE, US_ASCII).replace("Connection: Upgrade", "Connection: close")));

        assertThat(edge.refusalDetails).singleElement().asString().contains("Connection", "Upgrade");
    }

    private static byte[] upgrade(String path, int tokenBytes, int cookieBytes, int cookies) {
        return ascii(new String(UPGRADE, US_ASCII)
                .replace("/mqtt", path + "?token=" + "t".repeat(tokenBytes))
                .replace("Host:", ("Cookie: " + "c".repeat(cookieBytes) + "\r\n").repeat(cookies) + "Host:"));
    }
}
