package io.hereabouts.bridge.listener;

import static io.hereabouts.testkit.mqtt.PacketNotation.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.testkit.mqtt.PacketNotation;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.Collections;

/** Encodes what a client sends. The packets are those of MQTT 5, unless a name says otherwise. */
final class ClientBytes {

    static final byte[] PINGREQ = bytes("PINGREQ {}");
    static final byte[] DISCONNECT = bytes("DISCONNECT {}");
    static final byte[] WEBSOCKET_PING = bytes("89 80 00000000");
    static final byte[] UPGRADE = ascii("""
            GET /mqtt HTTP/1.1\r
            Host: edge\r
            Upgrade: websocket\r
            Connection: Upgrade\r
            Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r
            Sec-WebSocket-Version: 13\r
            Sec-WebSocket-Protocol: mqtt\r
            \r
            """);

    private ClientBytes() {}

    /** Returns a CONNECT without a Keep Alive. */
    static byte[] connect(String client) {
        return connect(client, 0, "");
    }

    /** @param properties in {@link PacketNotation} */
    static byte[] connect(String client, int keepAliveSeconds, String properties) {
        return bytes("CONNECT { 'MQTT' 05 02 %04X { %s } '%s' }".formatted(keepAliveSeconds, properties, client));
    }

    /** Returns a CONNECT that has about 20 bytes besides its password. */
    static byte[] connectWithPassword(int passwordBytes) {
        return bytes("CONNECT { 'MQTT' 05 42 0000 {} 'c' '%s' }".formatted("p".repeat(passwordBytes)));
    }

    static byte[] connectMqtt3(String protocolName, int level) {
        return bytes("CONNECT { '%s' %02X 02 0000 'c' }".formatted(protocolName, level));
    }

    /** Returns a PUBLISH, which is valid in MQTT 3 too: there, the length of the properties is the payload. */
    static byte[] publish(int qos, int packetId) {
        return bytes(qos == 0 ? "PUBLISH { 't' {} }" : "PUBLISH-QOS%d { 't' %04X {} }".formatted(qos, packetId));
    }

    static byte[] puback(int packetId) {
        return bytes("PUBACK { %04X }".formatted(packetId));
    }

    static byte[] pubrec(int packetId, ReasonCode code) {
        return bytes("PUBREC { %04X %02X }".formatted(packetId, code.code()));
    }

    static byte[] pubrel(int packetId) {
        return bytes("PUBREL { %04X }".formatted(packetId));
    }

    static byte[] pubcomp(int packetId) {
        return bytes("PUBCOMP { %04X }".formatted(packetId));
    }

    static byte[] subscribe(int packetId) {
        return bytes("SUBSCRIBE { %04X {} 't' 01 }".formatted(packetId));
    }

    static byte[] unsubscribe(int packetId) {
        return bytes("UNSUBSCRIBE { %04X {} 't' }".formatted(packetId));
    }

    /** Returns a WebSocket frame with less than 126 bytes. Its mask is 0, which leaves the content as it is. */
    static byte[] binaryFrame(byte[] content) {
        return concat(bytes("82 %02X 00000000".formatted(0x80 | content.length)), content);
    }

    /** Returns the header of a binary WebSocket frame with more than 65,535 bytes. */
    static byte[] frameHeader(long contentBytes) {
        return bytes("82 FF %016X 00000000".formatted(contentBytes));
    }

    static byte[] ascii(String text) {
        return text.getBytes(ISO_8859_1);
    }

    static byte[] repeat(int times, byte[] part) {
        return concat(Collections.nCopies(times, part).toArray(byte[][]::new));
    }

    static byte[] concat(byte[]... parts) {
        var all = new ByteArrayOutputStream();
        Arrays.stream(parts).forEach(all::writeBytes);
        return all.toByteArray();
    }
}
