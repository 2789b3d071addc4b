package io.hereabouts.testkit.process;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * Simulates stalled clients: TCP connections to a loopback port that send a text, and then neither send nor read. Not
 * thread-safe.
 */
public final class StalledConnections implements AutoCloseable {

    private final InetSocketAddress server;
    private final InetAddress source;
    private final List<SocketChannel> channels = new ArrayList<>();

    public StalledConnections(int port) {
        this(port, InetAddress.getLoopbackAddress());
    }

    /** Creates connections that come from the given loopback address, such as 127.0.0.2. */
    public StalledConnections(int port, InetAddress source) {
        this.server = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
        this.source = source;
    }

    /**
     * Opens {@code count} more connections. Each sends as much of the text as fits into the socket's buffers without
     * blocking.
     */
    public void open(int count, String text) throws IOException {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < count; i++) {
            SocketChannel channel = SocketChannel.open();
            channels.add(channel);
            // Binding every socket could use up the ephemeral ports, because a bound socket does not share its port.
            if (!source.equals(server.getAddress())) {
                channel.bind(new InetSocketAddress(source, 0));
            }
            channel.setOption(StandardSocketOptions.SO_RCVBUF, 1_024).connect(server);
            channel.configureBlocking(false);
            channel.write(ByteBuffer.wrap(bytes));
        }
    }

    /** Counts the connections that the server has neither closed nor answered. */
    public long unanswered() {
        return channels.stream().filter(StalledConnections::isSilent).count();
    }

    private static boolean isSilent(SocketChannel channel) {
        try {
            return channel.socket().getInputStream().available() == 0 && channel.read(ByteBuffer.allocate(1)) == 0;
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        for (SocketChannel channel : channels) {
            channel.close();
        }
    }
}
