package io.hereabouts.runtime.http;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;

/**
 * An HTTP/1.1 connector for Jetty that limits the number and the memory of waiting connections. A connection is
 * <i>waiting</i> whenever no thread works for it: it is idle, or its client is still sending the request or reading the
 * response.
 *
 * <p>When a limit is exceeded, the connector finds the IP address with the most waiting connections, and closes the
 * connection from that address that has waited longest. Jetty's own limits would stop accepting connections instead,
 * which would lock out the health checks. The server's outermost handler must be a {@link BufferingHandler}.
 * Thread-safe.
 */
final class BoundedConnector extends ServerConnector {

    static final int MAX_CONNECTIONS = Math.min(2_048, FileDescriptors.forHttpPort());

    private static final int ACCEPT_QUEUE = 2_048;
    private static final long MAX_BYTES = 64L << 20;

    /** The estimated memory overhead of one parsed header field in bytes, in addition to its characters. */
    private static final int FIELD_BYTES = 160;

    /**
     * The estimated memory of each waiting connection in bytes, in the order in which the connections began to wait.
     */
    private final Map<Peer, Long> waiting = new LinkedHashMap<>();

    private long bytes;

    BoundedConnector(Server server, HttpConfiguration http, String host, int port) {
        super(server, 1, 1, new HttpConnectionFactory(http));
        // Jetty's header cache would use about 100 kB for each connection.
        http.setHeaderCacheSize(0);
        http.setSendServerVersion(false);
        setHost(host);
        setPort(port);
        setAcceptQueueSize(ACCEPT_QUEUE);
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
        Peer peer = new Peer(channel, selector, key);
        peer.setIdleTimeout(getIdleTimeout());
        return peer;
    }

    private void charge(Peer peer, long held) {
        // The amount is capped so that one huge response does not exceed the limit and close its own connection.
        long charged = Math.min(held, MAX_BYTES / 4);
        List<Peer> evicted = new ArrayList<>();
        synchronized (waiting) {
            if (peer.isOpen()) {
                bytes += charged - Objects.requireNonNullElse(waiting.put(peer, charged), 0L);
            }
            while (bytes > MAX_BYTES || waiting.size() > MAX_CONNECTIONS) {
                Peer oldest =
                        oldestOfBusiestAddress(waiting.size() > MAX_CONNECTIONS ? 0 : MAX_BYTES / MAX_CONNECTIONS);
                release(oldest);
                evicted.add(oldest);
            }
        }
        evicted.forEach(Peer::close);
    }

    private Peer oldestOfBusiestAddress(long minBytes) {
        Map<InetAddress, List<Peer>> byAddress = new HashMap<>();
        waiting.forEach((peer, held) -> {
            if (held >= minBytes) {
                byAddress
                        .computeIfAbsent(peer.address, address -> new ArrayList<>())
                        .add(peer);
            }
        });
        return Collections.max(byAddress.values(), Comparator.comparingInt(List::size))
                .get(0);
    }

    private void release(Peer peer) {
        synchronized (waiting) {
            bytes -= Objects.requireNonNullElse(waiting.remove(peer), 0L);
        }
    }

    /** One TCP connection, with an estimate of the memory that it uses. Jetty reads from it on one thread at a time. */
    final class Peer extends SocketChannelEndPoint {

        private final InetAddress address;

        /** The estimated memory in bytes of the part of the current request that has been read so far. */
        private long requestBytes;

        /**
         * The estimated size in bytes of the buffers of Jetty's parser. The buffers never shrink, so their size depends
         * on the largest headers that this connection has received.
         */
        private long parserBytes;

        private Peer(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
            super(channel, selector, key, BoundedConnector.this.getScheduler());
            this.address = channel.socket().getInetAddress();
        }

        @Override
        public void onOpen() {
            super.onOpen();
            awaitClient(0);
        }

        @Override
        public int fill(ByteBuffer buffer) throws IOException {
            int filled = super.fill(buffer);
            if (filled > 0) {
                for (int i = buffer.limit() - filled; i < buffer.limit(); i++) {
                    // This is an upper estimate: each line may become a header or trailer field, and each other byte
                    // counts twice because buffers grow by doubling.
                    requestBytes += buffer.get(i) == '\n' ? FIELD_BYTES : 2;
                }
                awaitClient(0);
            }
            return filled;
        }

        void headersRead() {
            parserBytes = Math.max(parserBytes, requestBytes);
        }

        /**
         * Marks the connection as being worked on, so that it is not closed to enforce a limit until it waits again.
         */
        void beginWork() {
            release(this);
        }

        void awaitClient(long responseBytes) {
            charge(this, parserBytes + requestBytes + responseBytes);
        }

        void responseSent() {
            requestBytes = 0;
            awaitClient(0);
        }

        @Override
        public void onClose(Throwable cause) {
            release(this);
            super.onClose(cause);
        }
    }
}
