package io.hereabouts.testkit.mqtt;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLException;

/**
 * An MQTT 5 client without a library, for packets and sequences that no client library would send. Other tests use
 * {@link MqttTestClient}. A read throws {@link SocketTimeoutException} after 20 s. Not thread-safe.
 */
public final class RawMqtt implements Closeable {

    /** The {@link #answer} of a broker that has closed the connection. */
    public static final String CLOSED = "closed";

    private static final int QOS_1 = 0x32;
    private static final int QOS_2 = 0x34;
    private static final int DUP = 0x08;
    private static final int PUBREC = 0x50;
    private static final int PUBREL = 0x62;
    private static final int PUBCOMP = 0x70;

    private final InputStream in;
    private final OutputStream out;

    /** Opens a TCP connection to a port on localhost, without sending a CONNECT. */
    public RawMqtt(int port) throws IOException {
        this(socket(port));
    }

    /** Speaks MQTT on a connected socket, for example one with TLS. */
    public RawMqtt(Socket socket) throws IOException {
        this(socket.getInputStream(), socket.getOutputStream());
    }

    /** Speaks MQTT on any pair of streams, for example those of a {@link RawWebSocket}. */
    public RawMqtt(InputStream in, OutputStream out) {
        this.in = in;
        this.out = out;
    }

    /** Opens a TCP connection to a port on localhost that sends each write at once. A read times out after 20 s. */
    public static Socket socket(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getByName("localhost"), port);
        socket.setSoTimeout(20_000);
        socket.setTcpNoDelay(true);
        return socket;
    }

    /** Sends the bytes that a text in {@link PacketNotation} stands for, in a single write. */
    public void send(String notation) throws IOException {
        send(PacketNotation.bytes(notation));
    }

    /** Reads any packet. Returns nothing if the connection ends first. */
    public Optional<RawPacket> receive() throws IOException {
        try {
            int header = in.read();
            return header < 0 ? Optional.empty() : Optional.of(new RawPacket(header, in.readNBytes(length(in))));
        } catch (SocketException | SSLException e) {
            return Optional.empty();
        }
    }

    /** Reads an MQTT 5 packet. Returns its {@linkplain RawPacket#summary summary}, or {@link #CLOSED}. */
    public String answer() throws IOException {
        return receive().map(packet -> packet.summary(5)).orElse(CLOSED);
    }

    /** Sends a CONNECT with Clean Start. */
    public void connect(byte[] clientId, String user, String password, byte[] properties) throws IOException {
        connect(clientId, user, password, properties, true);
    }

    public void connect(byte[] clientId, String user, String password, byte[] properties, boolean cleanStart)
            throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream body = new DataOutputStream(bytes);
        text(body, "MQTT".getBytes(StandardCharsets.UTF_8));
        body.writeByte(5);
        body.writeByte(cleanStart ? 0xC2 : 0xC0);
        body.writeShort(60);
        varint(body, properties.length);
        body.write(properties);
        text(body, clientId);
        text(body, user.getBytes(StandardCharsets.UTF_8));
        text(body, password.getBytes(StandardCharsets.UTF_8));
        send(0x10, bytes.toByteArray());
    }

    private static byte[] packet(int type, byte[] body) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream packet = new DataOutputStream(bytes);
        packet.writeByte(type);
        varint(packet, body.length);
        packet.write(body);
        return bytes.toByteArray();
    }

    /**
     * Sends an arbitrary packet.
     *
     * @param type the first byte of the fixed header, with the packet type and its flags
     * @param body the bytes that follow the Remaining Length
     */
    public void send(int type, byte[] body) throws IOException {
        send(packet(type, body));
    }

    /** Sends any bytes in a single write. */
    public void send(byte[] packets) throws IOException {
        try {
            out.write(packets);
        } catch (SocketException | SSLException e) {
            // The broker may close the connection before it has read everything. The test finds out why from reason().
        }
    }

    /** Sends a SUBSCRIBE to these topic filters at QoS 0. */
    public void subscribe(String... filters) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream body = new DataOutputStream(bytes);
        body.writeShort(1);
        body.writeByte(0);
        for (String filter : filters) {
            text(body, filter.getBytes(StandardCharsets.UTF_8));
            body.writeByte(0);
        }
        send(0x82, bytes.toByteArray());
    }

    /**
     * Sends an UNSUBSCRIBE and several SUBSCRIBE packets in a single write.
     *
     * @param property the name of the user property that each SUBSCRIBE carries
     * @param filters the topic filter of each SUBSCRIBE, mapped to the value of that user property
     */
    public void unsubscribeAndSubscribe(String unsubscribed, String property, Map<String, String> filters)
            throws IOException {
        ByteArrayOutputStream packets = new ByteArrayOutputStream();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream body = new DataOutputStream(bytes);
        body.writeShort(1);
        body.writeByte(0);
        text(body, unsubscribed.getBytes(StandardCharsets.UTF_8));
        packets.write(packet(0xA2, bytes.toByteArray()));
        int packetId = 2;
        for (Map.Entry<String, String> each : filters.entrySet()) {
            byte[] subscribe = subscribe(packetId++, userProperties(1, property, each.getValue()), each.getKey(), 0);
            packets.write(packet(0x82, subscribe));
        }
        send(packets.toByteArray());
    }

    /** Sends a SUBSCRIBE to one topic filter, with this Subscription Options byte. */
    public void subscribe(byte[] properties, String filter, int options) throws IOException {
        send(0x82, subscribe(1, properties, filter, options));
    }

    private static byte[] subscribe(int packetId, byte[] properties, String filter, int options) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream body = new DataOutputStream(bytes);
        body.writeShort(packetId);
        varint(body, properties.length);
        body.write(properties);
        text(body, filter.getBytes(StandardCharsets.UTF_8));
        body.writeByte(options);
        return bytes.toByteArray();
    }

    /** Connects without Clean Start and with a Session Expiry Interval of an hour, and waits for the CONNACK. */
    public static RawMqtt withSession(int port, String clientId) throws IOException {
        RawMqtt client = new RawMqtt(port);
        byte[] sessionExpiry = {0x11, 0, 0, 0x0E, 0x10};
        client.connect(clientId.getBytes(StandardCharsets.UTF_8), "", "", sessionExpiry, false);
        int reason = client.reason();
        if (reason != 0) {
            client.close();
            throw new IOException("The CONNECT of " + clientId + " has failed with reason code " + reason);
        }
        return client;
    }

    /**
     * Connects with a persistent session, publishes at QoS 2 with packet id 1, and closes the socket without a PUBREL.
     * Returns the reason code of the PUBREC.
     */
    public static int inSession(int port, boolean cleanStart, String topic, String entity, String payload)
            throws IOException {
        try (RawMqtt client = new RawMqtt(port)) {
            byte[] sessionExpiry = {0x11, 0, 0, 0, 60};
            client.connect("in session".getBytes(StandardCharsets.UTF_8), "", "", sessionExpiry, cleanStart);
            if (client.reason() != 0) {
                throw new IOException("not connected");
            }
            return client.publishQos2(1, topic, entity, payload);
        }
    }

    /** Publishes at QoS 2. Returns the reason code of the PUBREC, or -1 if the connection ends. */
    public int publishQos2(int packetId, String topic, String entity, String payload) throws IOException {
        return publish(QOS_2, packetId, topic, userProperties(1, "entity", entity), payload);
    }

    /**
     * Publishes at QoS 1 with a Topic Alias. Returns the reason code of the PUBACK, or -1 if the connection ends.
     *
     * @param topic the topic name to assign to the alias, or an empty string to use the alias's current topic name
     */
    public int publishQos1(String topic, int topicAlias, String entity, String payload) throws IOException {
        ByteArrayOutputStream properties = new ByteArrayOutputStream();
        properties.write(new byte[] {0x23, 0, (byte) topicAlias});
        properties.write(userProperties(1, "entity", entity));
        return publish(QOS_1, 1, topic, properties.toByteArray(), payload);
    }

    /** Publishes at QoS 1 or 2 with the DUP flag. Returns the reason code of its acknowledgement. */
    public int publishAgain(int qos, int packetId, String topic, String entity, String payload) throws IOException {
        return publish((qos == 1 ? QOS_1 : QOS_2) | DUP, packetId, topic, userProperties(1, "entity", entity), payload);
    }

    /** Publishes at QoS 1 without waiting for the PUBACK. */
    public void sendQos1(String topic, String entity, String payload) throws IOException {
        sendPublish(QOS_1, 1, topic, userProperties(1, "entity", entity), payload);
    }

    /** Sends a PUBREL, and waits for the PUBCOMP. */
    public void release(int packetId) throws IOException {
        send(PUBREL, new byte[] {(byte) (packetId >> 8), (byte) packetId});
        if (in.read() != PUBCOMP) {
            throw new IOException("not a PUBCOMP");
        }
        in.readNBytes(length(in));
    }

    private void sendPublish(int type, int packetId, String topic, byte[] properties, String payload)
            throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream body = new DataOutputStream(bytes);
        text(body, topic.getBytes(StandardCharsets.UTF_8));
        body.writeShort(packetId);
        varint(body, properties.length);
        body.write(properties);
        body.write(payload.getBytes(StandardCharsets.UTF_8));
        send(type, bytes.toByteArray());
    }

    private int publish(int type, int packetId, String topic, byte[] properties, String payload) throws IOException {
        sendPublish(type, packetId, topic, properties, payload);
        if (in.read() != ((type & ~DUP) == QOS_1 ? 0x40 : 0x50)) {
            return -1;
        }
        byte[] acknowledgement = in.readNBytes(length(in));
        return acknowledgement.length > 2 ? acknowledgement[2] & 0xFF : 0;
    }

    /** Reads a packet of less than 16 KiB; returns its total size in bytes. */
    public int receiveSize() throws IOException {
        in.skipNBytes(1);
        int length = length(in);
        in.skipNBytes(length);
        return length + (length < 128 ? 2 : 3);
    }

    /** Reads a PUBLISH at QoS 2; returns its packet id. */
    public byte[] receiveQos2() throws IOException {
        return receivePublish(QOS_2);
    }

    /** Reads a PUBLISH at QoS 1; returns its packet id. */
    public byte[] receiveQos1() throws IOException {
        return receivePublish(QOS_1);
    }

    public void acknowledge(byte[] packetId) throws IOException {
        send(0x40, packetId);
    }

    private byte[] receivePublish(int type) throws IOException {
        if ((in.read() & 0xF6) != type) {
            throw new IOException("not a PUBLISH at QoS " + (type >> 1 & 3));
        }
        byte[] publish = in.readNBytes(length(in));
        int topicLength = ((publish[0] & 0xFF) << 8) | (publish[1] & 0xFF);
        return Arrays.copyOfRange(publish, 2 + topicLength, 4 + topicLength);
    }

    /**
     * Reads a PUBLISH at QoS 2, and answers with a PUBREC that has an error code. The broker must then not send a
     * PUBREL.
     */
    public void refuseQos2() throws IOException {
        byte[] packetId = receiveQos2();
        send(PUBREC, new byte[] {packetId[0], packetId[1], (byte) 0x80});
    }

    /** Reads a PUBLISH at QoS 2, sends the PUBREC, and reads the PUBREL without answering it. Returns the packet id. */
    public byte[] receiveUpToPubrel() throws IOException {
        send(PUBREC, receiveQos2());
        return receivePubrel();
    }

    /** Reads a PUBREL; returns its packet id. */
    public byte[] receivePubrel() throws IOException {
        if (in.read() != PUBREL) {
            throw new IOException("not a PUBREL");
        }
        return Arrays.copyOf(in.readNBytes(length(in)), 2);
    }

    public void complete(byte[] packetId) throws IOException {
        send(PUBCOMP, packetId);
    }

    /** Reads a SUBACK. Returns its last {@code count} reason codes, or none if the connection ends. */
    public List<Integer> granted(int count) throws IOException {
        if (in.read() != 0x90) {
            return List.of();
        }
        byte[] body = in.readNBytes(length(in));
        List<Integer> codes = new ArrayList<>();
        for (int i = body.length - count; i < body.length; i++) {
            codes.add(body[i] & 0xFF);
        }
        return codes;
    }

    /** Reads a CONNACK or DISCONNECT. Returns its reason code, or -1 if the connection closes first. */
    public int reason() throws IOException {
        try {
            int type = in.read();
            if (type < 0) {
                return -1;
            }
            byte[] body = in.readNBytes(length(in));
            return body[type >> 4 == 2 ? 1 : 0] & 0xFF;
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException e) {
            return -1;
        }
    }

    /** Reads a Variable Byte Integer, such as the Remaining Length of a packet. */
    static int length(InputStream in) throws IOException {
        int length = 0;
        for (int shift = 0, next = 0x80; next >= 0x80; shift += 7) {
            next = in.read();
            length |= (next & 0x7F) << shift;
        }
        return length;
    }

    /** Encodes {@code count} copies of a user property. */
    public static byte[] userProperties(int count, String name, String value) {
        try {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            DataOutputStream body = new DataOutputStream(bytes);
            for (int i = 0; i < count; i++) {
                body.writeByte(0x26);
                text(body, name.getBytes(StandardCharsets.UTF_8));
                text(body, value.getBytes(StandardCharsets.UTF_8));
            }
            return bytes.toByteArray();
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    static void text(DataOutputStream out, byte[] text) throws IOException {
        out.writeShort(text.length);
        out.write(text);
    }

    static void varint(DataOutputStream out, int value) throws IOException {
        int left = value;
        do {
            out.writeByte(left > 0x7F ? (left & 0x7F) | 0x80 : left);
            left >>>= 7;
        } while (left > 0);
    }

    @Override
    public void close() throws IOException {
        out.close();
    }
}
