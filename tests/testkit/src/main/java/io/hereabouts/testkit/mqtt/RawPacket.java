package io.hereabouts.testkit.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** A packet that a broker has sent, read without the codec of any broker or client. Immutable. */
public final class RawPacket {

    static final List<String> TYPES = List.of(
            "RESERVED",
            "CONNECT",
            "CONNACK",
            "PUBLISH",
            "PUBACK",
            "PUBREC",
            "PUBREL",
            "PUBCOMP",
            "SUBSCRIBE",
            "SUBACK",
            "UNSUBSCRIBE",
            "UNSUBACK",
            "PINGREQ",
            "PINGRESP",
            "DISCONNECT",
            "AUTH");

    private final int header;
    private final byte[] body;

    /**
     * Creates a packet from its parts.
     *
     * @param header the first byte, with the packet type and its flags
     * @param body the bytes that follow the Remaining Length
     */
    public RawPacket(int header, byte[] body) {
        this.header = header;
        this.body = body.clone();
    }

    /** Returns the size in bytes, including the fixed header. Applies to packets of less than 16 KiB. */
    public int size() {
        return body.length + (body.length < 128 ? 2 : 3);
    }

    /**
     * Returns the packet type with the reason codes in hexadecimal, such as {@code SUBACK 01 8F}. An omitted reason
     * code is 00. For a PUBLISH, returns the topic name and the payload instead, such as {@code PUBLISH a/b hello}.
     *
     * @param version the Protocol Version of the connection: 3, 4 or 5
     */
    public String summary(int version) {
        String details = switch (type()) {
            case "CONNACK" -> reasonCode(1);
            case "PUBACK", "PUBREC", "PUBREL", "PUBCOMP" -> reasonCode(2);
            case "DISCONNECT" -> reasonCode(0);
            case "SUBACK", "UNSUBACK" ->
                HexFormat.ofDelimiter(" ").withUpperCase().formatHex(payload(version));
            case "PUBLISH" -> new String(body, 2, twoBytes(0), UTF_8) + " " + new String(payload(version), UTF_8);
            default -> "";
        };
        return (type() + " " + details).strip();
    }

    /** Returns the packet id of a PUBLISH at QoS 1 or 2 or of an acknowledgement, in {@link PacketNotation}. */
    public String packetId() {
        return "%04X".formatted(twoBytes(type().equals("PUBLISH") ? 2 + twoBytes(0) : 0));
    }

    /** Returns the Session Present flag of a CONNACK. */
    public boolean sessionPresent() {
        return body[0] == 1;
    }

    /** Returns the properties of an MQTT 5 packet, with numbers in decimal. Of a repeated property, the last counts. */
    public Map<RawProperty, String> properties() {
        Map<RawProperty, String> properties = new EnumMap<>(RawProperty.class);
        try {
            DataInputStream rest = fromProperties();
            DataInputStream in = stream(rest.readNBytes(rest.available() == 0 ? 0 : RawMqtt.length(rest)));
            while (in.available() > 0) {
                RawProperty property = RawProperty.of(in.read());
                properties.put(property, value(property, in));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return properties;
    }

    private static String value(RawProperty property, DataInputStream in) throws IOException {
        return switch (property.type) {
            case BYTE -> String.valueOf(in.readUnsignedByte());
            case TWO_BYTES -> String.valueOf(in.readUnsignedShort());
            case FOUR_BYTES -> Integer.toUnsignedString(in.readInt());
            case VARIABLE_BYTE_INTEGER -> String.valueOf(RawMqtt.length(in));
            case LENGTH_PREFIXED -> text(in);
            case STRING_PAIR -> text(in) + "=" + text(in);
        };
    }

    private byte[] payload(int version) {
        try {
            DataInputStream in = fromProperties();
            if (version == 5) {
                in.skipNBytes(RawMqtt.length(in));
            }
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private DataInputStream fromProperties() {
        int start = switch (type()) {
            case "DISCONNECT" -> 1;
            case "PUBACK", "PUBREC", "PUBREL", "PUBCOMP" -> 3;
            case "PUBLISH" -> 2 + twoBytes(0) + ((header & 0x06) == 0 ? 0 : 2);
            default -> 2;
        };
        return stream(Arrays.copyOfRange(body, Math.min(start, body.length), body.length));
    }

    private String type() {
        return TYPES.get(header >> 4);
    }

    private String reasonCode(int index) {
        return "%02X".formatted(index < body.length ? body[index] & 0xFF : 0);
    }

    private int twoBytes(int index) {
        return ((body[index] & 0xFF) << 8) | (body[index + 1] & 0xFF);
    }

    private static String text(DataInputStream in) throws IOException {
        return new String(in.readNBytes(in.readUnsignedShort()), UTF_8);
    }

    private static DataInputStream stream(byte[] bytes) {
        return new DataInputStream(new ByteArrayInputStream(bytes));
    }
}
