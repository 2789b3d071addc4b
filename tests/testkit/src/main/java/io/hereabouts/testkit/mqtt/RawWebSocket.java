package io.hereabouts.testkit.mqtt;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.HexFormat;
import java.util.Optional;

/** A WebSocket client (RFC 6455) that lets a test choose each frame. Frames have less than 64 KiB. Not thread-safe. */
public final class RawWebSocket implements Closeable {

    /** The first byte of a frame that is a whole text message. */
    public static final int TEXT = 0x81;
    /** The first byte of a frame that is a whole binary message. */
    public static final int BINARY = 0x82;

    public static final int CLOSE = 0x88;
    public static final int PING = 0x89;
    public static final int PONG = 0x8A;

    private static final byte[] MASK = {0x1F, 0x2E, 0x3D, 0x4C};

    /**
     * A frame from the server.
     *
     * @param header the first byte, with the FIN bit and the opcode
     * @param payload in hexadecimal
     */
    public record Frame(int header, String payload) {}

    private final Socket socket;
    private final DataInputStream in;

    public RawWebSocket(Socket socket) throws IOException {
        this.socket = socket;
        this.in = new DataInputStream(socket.getInputStream());
    }

    /**
     * Sends the opening handshake, with the example key of RFC 6455 §1.3. Returns the status line and the headers of
     * the response, or as much of them as arrives before the connection ends.
     */
    public String handshake(String path, String subprotocols) throws IOException {
        String request = """
                GET %s HTTP/1.1
                Host: localhost
                Upgrade: websocket
                Connection: Upgrade
                Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==
                Sec-WebSocket-Version: 13
                Sec-WebSocket-Protocol: %s

                """.formatted(path, subprotocols);
        socket.getOutputStream().write(request.replace("\n", "\r\n").getBytes(US_ASCII));
        StringBuilder response = new StringBuilder();
        while (response.indexOf("\r\n\r\n") < 0) {
            int next = in.read();
            if (next < 0) {
                break;
            }
            response.append((char) next);
        }
        return response.toString();
    }

    /**
     * Sends a masked frame.
     *
     * @param header the first byte, with the FIN bit and the opcode
     */
    public void send(int header, byte[] payload) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream frame = new DataOutputStream(bytes);
        frame.writeByte(header);
        frame.writeByte(0x80 | Math.min(payload.length, 126));
        if (payload.length >= 126) {
            frame.writeShort(payload.length);
        }
        frame.write(MASK);
        for (int i = 0; i < payload.length; i++) {
            frame.writeByte(payload[i] ^ MASK[i % MASK.length]);
        }
        socket.getOutputStream().write(bytes.toByteArray());
    }

    /** Reads a frame. Returns nothing if the connection ends first. */
    public Optional<Frame> receive() throws IOException {
        int header = in.read();
        if (header < 0) {
            return Optional.empty();
        }
        int length = in.readUnsignedByte();
        byte[] payload = in.readNBytes(length == 126 ? in.readUnsignedShort() : length);
        return Optional.of(new Frame(header, HexFormat.of().formatHex(payload)));
    }

    /** Returns an MQTT client that sends each write as one binary frame. It reads a Close frame as the end. */
    public RawMqtt mqtt() {
        return new RawMqtt(new FrameInput(), new FrameOutput());
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    @SuppressWarnings("InputStreamSlowMultibyteRead") // the packets of tests are small
    private final class FrameInput extends InputStream {

        private InputStream payload = InputStream.nullInputStream();

        @Override
        public int read() throws IOException {
            while (payload.available() == 0) {
                Optional<Frame> frame = receive().filter(next -> next.header() != CLOSE);
                if (frame.isEmpty()) {
                    return -1;
                }
                if (frame.get().header() != BINARY) {
                    throw new IOException("Expected a binary frame, found " + frame.get());
                }
                payload = new ByteArrayInputStream(
                        HexFormat.of().parseHex(frame.get().payload()));
            }
            return payload.read();
        }
    }

    private final class FrameOutput extends OutputStream {

        @Override
        public void write(int value) throws IOException {
            send(BINARY, new byte[] {(byte) value});
        }

        @Override
        public void write(byte[] bytes) throws IOException {
            send(BINARY, bytes);
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
