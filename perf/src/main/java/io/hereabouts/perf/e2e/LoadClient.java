package io.hereabouts.perf.e2e;

import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A minimal MQTT 5 client for load generation, for QoS 0 and 1. A client library needs as much CPU time per message as
 * the broker, so with a library the benchmark would measure the client.
 *
 * <p>One thread may send, while the reader thread of {@link LoadClients} calls {@link #read}.
 */
final class LoadClient {

    private static final int CONNACK = 2;
    private static final int PUBLISH = 3;
    private static final int PUBACK = 4;
    private static final int SUBACK = 9;
    private static final byte RECEIVE_MAXIMUM = 0x21;
    private static final byte USER_PROPERTY = 0x26;
    static final int FIRST_FAILURE_CODE = 0x80;
    private static final int MAX_PACKET_ID = 65_535;
    private static final int SMALL_PACKET_BYTES = 256;
    private static final byte[] NOTHING = {};
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /**
     * Receives a client's messages and the outcomes of its publications, usually on the reader thread. The buffers are
     * valid only during the call.
     */
    interface Listener {
        void received(ByteBuffer topic, ByteBuffer properties, ByteBuffer payload, long nanos);

        void answered(boolean accepted);
    }

    private final SocketChannel channel;
    private final MeasuredBroker.@Nullable Login login;
    private final Listener listener;
    private final CompletableFuture<Integer> connack = new CompletableFuture<>();
    private final Map<Integer, CompletableFuture<Integer>> subacks = new ConcurrentHashMap<>();
    private final AtomicInteger unanswered = new AtomicInteger();
    private volatile int receiveMaximum = MAX_PACKET_ID;
    private int packetId;
    private byte[] partialPacket = NOTHING;

    /**
     * Creates a client that has not sent its CONNECT yet.
     *
     * @param channel a connected, non-blocking channel to the broker
     * @param login the credentials, or null for an anonymous client
     */
    LoadClient(SocketChannel channel, MeasuredBroker.@Nullable Login login, Listener listener) {
        this.channel = channel;
        this.login = login;
        this.listener = listener;
    }

    /** Connects with Clean Start and this Session Expiry Interval, and waits for the CONNACK. */
    void connect(String id, int expirySeconds) throws IOException, InterruptedException {
        new LoadPacketWriter(SMALL_PACKET_BYTES)
                .connect(channel, id, expirySeconds, login)
                .flush();
        await("CONNECT of " + id, connack);
    }

    /** Subscribes and waits for the SUBACK. */
    void subscribe(String topicFilter, int qos, String... userProperties) throws IOException, InterruptedException {
        await("SUBSCRIBE to " + topicFilter, subscribeAsync(topicFilter, qos, userProperties));
    }

    /** Sends a SUBSCRIBE, and returns a future for the reason code of the SUBACK. */
    CompletableFuture<Integer> subscribeAsync(String topicFilter, int qos, String... userProperties)
            throws IOException {
        CompletableFuture<Integer> suback = new CompletableFuture<>();
        packetId = packetId % MAX_PACKET_ID + 1;
        subacks.put(packetId, suback);
        new LoadPacketWriter(SMALL_PACKET_BYTES)
                .subscribe(channel, packetId, topicFilter, qos, LoadPacketWriter.userProperties(userProperties))
                .flush();
        return suback;
    }

    /** Limits the socket's send buffer, which Linux otherwise lets grow to megabytes. */
    void limitSendBuffer(int bytes) throws IOException {
        channel.setOption(StandardSocketOptions.SO_SNDBUF, bytes);
    }

    /** Returns whether the broker's Receive Maximum allows another PUBLISH. */
    boolean mayPublish() {
        return unanswered.get() < receiveMaximum;
    }

    /**
     * Appends a PUBLISH to the writer's buffer, with the arguments encoded as for {@link LoadPacketWriter#publish}. QoS
     * 0 has no PUBACK, so the listener is told at once that the publication was accepted.
     */
    void publish(LoadPacketWriter writer, int qos, byte[] topic, byte[] properties, byte[] payload) throws IOException {
        if (qos == 0) {
            listener.answered(true);
        } else {
            packetId = packetId % MAX_PACKET_ID + 1;
            unanswered.incrementAndGet();
        }
        writer.publish(channel, qos == 0 ? 0 : packetId, topic, properties, payload);
    }

    /** Sends a DISCONNECT that ends the session, and closes the connection. */
    void disconnect() {
        try (channel) {
            new LoadPacketWriter(SMALL_PACKET_BYTES).disconnect(channel).flush();
        } catch (IOException e) {
            // The connection has already ended, and the session will expire by itself.
        }
    }

    /**
     * Reads the available bytes and handles all complete packets. An incomplete packet is kept for the next call.
     *
     * @param in a scratch buffer that is larger than any packet
     * @param acknowledgements receives the PUBACKs to send; the caller must flush it
     * @throws IOException if the connection has ended
     */
    void read(ByteBuffer in, LoadPacketWriter acknowledgements) throws IOException {
        if (channel.read(in.clear().put(partialPacket)) < 0) {
            throw new IOException("the broker closed the connection");
        }
        long now = System.nanoTime();
        in.flip();
        while (in.mark().hasRemaining()) {
            int firstByte = in.get() & 0xFF;
            int length = variableByteInteger(in);
            if (length < 0 || length > in.remaining()) {
                in.reset();
                break;
            }
            handle(firstByte, take(in, length), now, acknowledgements);
        }
        partialPacket = in.hasRemaining() ? new byte[in.remaining()] : NOTHING;
        in.get(partialPacket);
    }

    private void handle(int firstByte, ByteBuffer packet, long now, LoadPacketWriter acknowledgements)
            throws IOException {
        switch (firstByte >> 4) {
            case PUBLISH -> {
                ByteBuffer topic = take(packet, packet.getChar());
                if ((firstByte & 0x06) != 0) {
                    acknowledgements.puback(channel, packet.getShort());
                }
                ByteBuffer properties = take(packet, variableByteInteger(packet));
                listener.received(topic, properties, packet, now);
            }
            case PUBACK -> {
                unanswered.decrementAndGet();
                listener.answered(packet.limit() == 2 || (packet.get(2) & 0xFF) < FIRST_FAILURE_CODE);
            }
            case CONNACK -> {
                receiveMaximum = receiveMaximum(packet.position(2));
                int code = packet.get(1) & 0xFF;
                if (code >= FIRST_FAILURE_CODE) {
                    channel.close();
                }
                connack.complete(code);
            }
            case SUBACK ->
                Objects.requireNonNull(subacks.remove((int) packet.getChar()))
                        .complete(packet.get(packet.limit() - 1) & 0xFF);
            default ->
                throw new IOException("the broker sent packet type %d, reason code 0x%02X"
                        .formatted(firstByte >> 4, packet.hasRemaining() ? packet.get() : 0));
        }
    }

    /** Waits for a CONNACK or SUBACK, and throws if its reason code is a refusal. */
    static void await(String request, Future<Integer> answer) throws IOException, InterruptedException {
        int code;
        try {
            code = answer.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException("no answer to " + request + " within " + TIMEOUT.toSeconds() + " s", e);
        }
        if (code >= FIRST_FAILURE_CODE) {
            throw new IOException("%s was refused with reason code 0x%02X".formatted(request, code));
        }
    }

    /** Returns the Receive Maximum from the properties of a CONNACK, or 65,535 if it is absent (MQTT 5, 3.2.2.3). */
    private static int receiveMaximum(ByteBuffer packet) {
        ByteBuffer properties = take(packet, variableByteInteger(packet));
        while (properties.hasRemaining()) {
            byte identifier = properties.get();
            if (identifier == RECEIVE_MAXIMUM) {
                return properties.getChar();
            }
            skipValue(identifier, properties);
        }
        return MAX_PACKET_ID;
    }

    /**
     * Returns the values of the user properties with this name. Reads the buffer, the properties of a PUBLISH, to its
     * end.
     */
    static List<String> userProperties(ByteBuffer properties, String name) {
        List<String> values = new ArrayList<>();
        while (properties.hasRemaining()) {
            byte identifier = properties.get();
            if (identifier != USER_PROPERTY) {
                skipValue(identifier, properties);
            } else if (string(properties).equals(name)) {
                values.add(string(properties));
            } else {
                take(properties, properties.getChar());
            }
        }
        return values;
    }

    /** Skips the value of one property of a CONNACK or PUBLISH. Subscription Identifiers are not supported. */
    private static void skipValue(byte identifier, ByteBuffer properties) {
        switch (identifier) {
            case 0x01, 0x24, 0x25, 0x28, 0x29, 0x2A -> take(properties, 1);
            case 0x13, 0x22, 0x23 -> take(properties, 2);
            case 0x02, 0x11, 0x27 -> take(properties, 4);
            case USER_PROPERTY -> {
                take(properties, properties.getChar());
                take(properties, properties.getChar());
            }
            default -> take(properties, properties.getChar());
        }
    }

    private static String string(ByteBuffer from) {
        return StandardCharsets.UTF_8.decode(take(from, from.getChar())).toString();
    }

    /** Returns a view of the next bytes of the buffer, and advances the buffer past them. */
    private static ByteBuffer take(ByteBuffer from, int bytes) {
        ByteBuffer taken = from.slice(from.position(), bytes);
        from.position(from.position() + bytes);
        return taken;
    }

    /** Reads an MQTT Variable Byte Integer. Returns -1 if the buffer ends before the integer does. */
    private static int variableByteInteger(ByteBuffer from) {
        int value = 0;
        for (int shift = 0; from.hasRemaining(); shift += 7) {
            byte next = from.get();
            value |= (next & 0x7F) << shift;
            if (next >= 0) {
                return value;
            }
        }
        return -1;
    }
}
