package io.hereabouts.runtime.ops;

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
 * An HTTP/1.1 connector that bounds the number and the memory of waiting connections. A connection waits whenever no
 * thread works for it: it is idle, or its client has yet to send the request or to read the response.
 *
 * <p>At a limit, the connector closes the connection that has waited longest, of the IP address that has most. Jetty's
 * own limits stop accepting instead, which would lock out the health checks. The server's outermost handler must be a
 * {@link BufferingHandler}. Thread-safe.
 */
public final class BoundedConnector extends ServerConnector {

    private static final int MAX_CONNECTIONS = 2_048;
    private static final long MAX_BYTES = 64L << 20;

    /** The memory of a parsed header field, besides its characters. */
    private static final int FIELD_BYTES = 160;

    /** The bytes that each waiting connection holds, in the order in which the connections began to wait. */
    private final Map<Peer, Long> waiting = new LinkedHashMap<>();

    private long bytes;

    /** @param port 0 for any free port */
    public BoundedConnector(Server server, HttpConfiguration http, String host, int port) {
        super(server, 1, 1, new HttpConnectionFactory(http));
        // this cache would take about 100 kB for each connection
        http.setHeaderCacheSize(0);
        http.setSendServerVersion(false);
        setHost(host);
        setPort(port);
        setAcceptQueueSize(MAX_CONNECTIONS);
    }

    @Override
    protected SocketChannelEndPoint newEndPoint(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
        Peer peer = new Peer(channel, selector, key);
        peer.setIdleTimeout(getIdleTimeout());
        return peer;
    }

    private void charge(Peer peer, long held) {
        // a single huge response must not displace itself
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

    /** One connection. Jetty reads from it on one thread at a time. */
    final class Peer extends SocketChannelEndPoint {

        private final InetAddress address;

        /** The estimated memory of all that has been read for the current request. */
        private long requestBytes;

        /** Jetty's parser keeps its buffers as large as the largest headers have made them. */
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
                    // any line may be a header or trailer field, and buffers grow by doubling
                    requestBytes += buffer.get(i) == '\n' ? FIELD_BYTES : 2;
                }
                awaitClient(0);
            }
            return filled;
        }

        void headersRead() {
            parserBytes = Math.max(parserBytes, requestBytes);
        }

        /** Protects the connection from being closed at a limit, until it waits again. */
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
