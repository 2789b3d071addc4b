package io.hereabouts.perf.e2e;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the MQTT 5 packets of the load generator into a buffer. Consecutive packets for the same connection are
 * written to the socket together: when the buffer is full, when a packet for another connection follows, or on
 * {@link #flush}. Not thread-safe.
 */
final class LoadPacketWriter {

    private static final int FIXED_HEADER_BYTES = 5;
    private static final int CLEAN_START = 0x02;
    private static final int USER_NAME_AND_PASSWORD = 0xC0;
    private static final int USER_PROPERTY = 0x26;
    private static final byte SESSION_EXPIRY_INTERVAL = 0x11;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long RETRY_NANOS = 100_000;

    private final int retainFlag;
    private ByteBuffer buffer;
    private @Nullable SocketChannel channel;

    /**
     * Creates a writer.
     *
     * @param bytes the size of the buffer, which grows only if a single packet is larger
     */
    LoadPacketWriter(int bytes) {
        this(bytes, /* retains= */ false);
    }

    /** @param retains whether each PUBLISH has the RETAIN flag */
    LoadPacketWriter(int bytes, boolean retains) {
        this.retainFlag = retains ? 1 : 0;
        this.buffer = ByteBuffer.allocate(bytes);
    }

    /** Encodes a value as an MQTT UTF-8 Encoded String, with its two-byte length. */
    static byte[] string(String value) {
        byte[] utf8 = value.getBytes(StandardCharsets.UTF_8);
        return ByteBuffer.allocate(2 + utf8.length)
                .putShort((short) utf8.length)
                .put(utf8)
                .array();
    }

    /**
     * Encodes a packet's properties, including the Property Length, from alternating names and values of user
     * properties.
     */
    static byte[] userProperties(String... namesAndValues) {
        return properties(new byte[0], namesAndValues);
    }

    private static byte[] properties(byte[] otherProperties, String... namesAndValues) {
        ByteArrayOutputStream properties = new ByteArrayOutputStream();
        properties.writeBytes(otherProperties);
        for (int i = 0; i < namesAndValues.length; i += 2) {
            properties.write(USER_PROPERTY);
            properties.writeBytes(string(namesAndValues[i]));
            properties.writeBytes(string(namesAndValues[i + 1]));
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        ByteBuffer length = putVariableByteInteger(ByteBuffer.allocate(4), properties.size());
        all.write(length.array(), 0, length.position());
        all.writeBytes(properties.toByteArray());
        return all.toByteArray();
    }

    /** Appends a CONNECT packet with Clean Start, and without Keep Alive. */
    LoadPacketWriter connect(SocketChannel to, String clientId, int expirySeconds, MeasuredBroker.@Nullable Login login)
            throws IOException {
        ByteArrayOutputStream body = new ByteArrayOutputStream();
        int flags = CLEAN_START | (login == null ? 0 : USER_NAME_AND_PASSWORD);
        byte[] expiry = ByteBuffer.allocate(5)
                .put(SESSION_EXPIRY_INTERVAL)
                .putInt(expirySeconds)
                .array();
        body.writeBytes(string("MQTT"));
        body.writeBytes(new byte[] {5, (byte) flags, 0, 0});
        body.writeBytes(properties(expiry));
        body.writeBytes(string(clientId));
        if (login != null) {
            body.writeBytes(string(login.user()));
            body.writeBytes(string(login.password()));
        }
        begin(to, 0x10, body.size()).put(body.toByteArray());
        return this;
    }

    /** Appends a SUBSCRIBE packet. The properties must have been encoded by {@link #userProperties}. */
    LoadPacketWriter subscribe(SocketChannel to, int packetId, String topicFilter, int qos, byte[] properties)
            throws IOException {
        byte[] filter = string(topicFilter);
        begin(to, 0x82, 3 + properties.length + filter.length)
                .putShort((short) packetId)
                .put(properties)
                .put(filter)
                .put((byte) qos);
        return this;
    }

    /**
     * Appends a PUBLISH packet.
     *
     * @param packetId 0 to publish at QoS 0; any other value publishes at QoS 1
     * @param topic the topic name, encoded by {@link #string}
     * @param properties the properties, encoded by {@link #userProperties}
     */
    void publish(SocketChannel to, int packetId, byte[] topic, byte[] properties, byte[] payload) throws IOException {
        int length = topic.length + properties.length + payload.length;
        if (packetId == 0) {
            begin(to, 0x30 | retainFlag, length).put(topic);
        } else {
            begin(to, 0x32 | retainFlag, length + 2).put(topic).putShort((short) packetId);
        }
        buffer.put(properties).put(payload);
    }

    void puback(SocketChannel to, short packetId) throws IOException {
        begin(to, 0x40, 2).putShort(packetId);
    }

    /** Appends a DISCONNECT packet with a Session Expiry Interval of 0, which ends the session. */
    LoadPacketWriter disconnect(SocketChannel to) throws IOException {
        begin(to, 0xE0, 7).put(new byte[] {0, 5, SESSION_EXPIRY_INTERVAL}).putInt(0);
        return this;
    }

    /** Writes all buffered packets to the socket, waiting up to 30 s while the socket's send buffer is full. */
    void flush() throws IOException {
        SocketChannel to = channel;
        if (to == null) {
            return;
        }
        channel = null;
        buffer.flip();
        long begin = System.nanoTime();
        for (to.write(buffer); buffer.hasRemaining(); to.write(buffer)) {
            if (System.nanoTime() - begin > TIMEOUT.toNanos()) {
                throw new IOException("Timed out after " + TIMEOUT.toSeconds() + " s: the broker does not read");
            }
            LockSupport.parkNanos(RETRY_NANOS);
        }
        buffer.clear();
    }

    /** Writes as much as the socket accepts without waiting, and keeps the rest in the buffer. */
    void tryFlush() throws IOException {
        if (channel != null && buffer.position() > 0) {
            channel.write(buffer.flip());
            buffer.compact();
        }
    }

    boolean isHalfFull() {
        return buffer.position() >= buffer.remaining();
    }

    private ByteBuffer begin(SocketChannel to, int firstByte, int remainingLength) throws IOException {
        int bytes = FIXED_HEADER_BYTES + remainingLength;
        if (!to.equals(channel) || buffer.remaining() < bytes) {
            flush();
        }
        if (buffer.capacity() < bytes) {
            buffer = ByteBuffer.allocate(bytes);
        }
        channel = to;
        return putVariableByteInteger(buffer.put((byte) firstByte), remainingLength);
    }

    private static ByteBuffer putVariableByteInteger(ByteBuffer into, int value) {
        int rest = value;
        for (; rest >= 0x80; rest >>>= 7) {
            into.put((byte) (rest | 0x80));
        }
        return into.put((byte) rest);
    }
}
