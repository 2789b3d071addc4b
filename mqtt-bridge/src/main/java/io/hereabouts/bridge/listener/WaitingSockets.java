package io.hereabouts.bridge.listener;

import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * The sockets that may be closed to admit another, and the choice among them: the oldest socket of the address that has
 * the most. A flood thus displaces only its own sockets. A device that shares the flood's address has time until all
 * older sockets are gone. Each operation takes logarithmic time. Not thread-safe.
 */
final class WaitingSockets<S> {

    /**
     * Addresses are compared by whole multiples of this number of sockets. Otherwise a flood with one socket from each
     * of many addresses would displace any two devices that connect through one NAT at the same time.
     */
    private static final int GRANULARITY = 32;

    /** The sockets of one IPv4 address or IPv6 /64 network with their sequence numbers, the oldest first. */
    private record Source<S>(ByteBuffer network, Map<S, Long> sockets) {

        Map.Entry<S, Long> oldest() {
            return sockets.entrySet().iterator().next();
        }
    }

    private final Map<ByteBuffer, Source<S>> byNetwork = new HashMap<>();
    private final Map<S, Source<S>> bySocket = new HashMap<>();
    private final NavigableSet<Source<S>> busiestFirst = new TreeSet<>(
            Comparator.<Source<S>>comparingInt(source -> -source.sockets().size() / GRANULARITY)
                    .thenComparing(source -> source.oldest().getValue()));
    private long sequence;

    int size() {
        return bySocket.size();
    }

    void add(S socket, InetAddress address) {
        remove(socket);
        byte[] bytes = address.getAddress();
        ByteBuffer network = ByteBuffer.wrap(bytes, 0, Math.min(bytes.length, Long.BYTES));
        Source<S> source = byNetwork.computeIfAbsent(network, key -> new Source<>(key, new LinkedHashMap<>()));
        if (!source.sockets().isEmpty()) {
            busiestFirst.remove(source);
        }
        source.sockets().put(socket, sequence++);
        busiestFirst.add(source);
        bySocket.put(socket, source);
    }

    void remove(S socket) {
        Source<S> source = bySocket.remove(socket);
        if (source == null) {
            return;
        }
        busiestFirst.remove(source);
        source.sockets().remove(socket);
        if (source.sockets().isEmpty()) {
            byNetwork.remove(source.network());
        } else {
            busiestFirst.add(source);
        }
    }

    /** Removes and returns the socket to close. There must be at least one socket. */
    S evict() {
        S socket = busiestFirst.first().oldest().getKey();
        remove(socket);
        return socket;
    }
}
