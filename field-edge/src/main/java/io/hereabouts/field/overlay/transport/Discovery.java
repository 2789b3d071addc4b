package io.hereabouts.field.overlay.transport;

import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.MembershipKey;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and receives the broadcasts of a protocol as UDP datagrams. A broadcast is sent by multicast on every
 * interface, to the static peers in {@code overlay.peers}, and to the edges that list this edge as a static peer.
 *
 * <p>The source address of a datagram is also the address at which its sender accepts TCP connections. Datagrams are
 * authenticated with the group's key, but not encrypted. Thread-safe.
 */
final class Discovery implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Discovery.class);

    /**
     * The multicast address, in the organization-local scope (RFC 2365). Datagrams have a time to live of 1, so routers
     * do not forward them.
     */
    private static final String MULTICAST_GROUP = "239.255.72.65";

    private static final byte VERSION = 1;
    private static final int TAG_BYTES = 16;
    private static final int MAX_DATAGRAM_BYTES = 1_500;
    private static final long SCAN_SECONDS = 3;
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(30);

    /**
     * The content of a datagram.
     *
     * @param asks true if the sender lists the receiver as a static peer, and asks to be sent the receiver's broadcasts
     *     in return
     */
    record Datagram(String sender, boolean asks, OverlayMessage message) {}

    private final OverlayTransport.Options options;
    private final OverlayTransport.Listener listener;
    private final DatagramChannel channel;
    private final Map<String, InetSocketAddress> addresses = new ConcurrentHashMap<>();

    /**
     * The addresses that have asked for this edge's broadcasts, each with the {@code System.nanoTime} of its last
     * request.
     */
    private final Map<InetSocketAddress, Long> asking = new ConcurrentHashMap<>();

    private final Map<Integer, MembershipKey> memberships = new ConcurrentHashMap<>();

    /**
     * The thread that scans the interfaces and resolves host names. It is separate from the sending thread, because a
     * DNS lookup can block for a long time without a network.
     */
    private final ScheduledExecutorService scanner =
            Executors.newSingleThreadScheduledExecutor(new DefaultThreadFactory("hereabouts-overlay-scan", true));

    private final ExecutorService sender =
            Executors.newSingleThreadExecutor(new DefaultThreadFactory("hereabouts-overlay-send", true));
    private volatile List<InetSocketAddress> staticPeers = List.of();

    Discovery(OverlayTransport.Options options, OverlayTransport.Listener listener) throws IOException {
        this.options = options;
        this.listener = listener;
        this.channel = DatagramChannel.open();
        try {
            channel.bind(options.bindAddress());
        } catch (IOException e) {
            channel.close();
            throw e;
        }
        scanner.execute(this::scan);
        CriticalThreads.repeat(scanner, Duration.ofSeconds(SCAN_SECONDS), this::scan);
        new DefaultThreadFactory("hereabouts-overlay-receive", true)
                .newThread(this::receive)
                .start();
    }

    /** Returns the source address of the peer's last datagram, or empty if none has arrived. */
    Optional<InetSocketAddress> addressOf(String peer) {
        return Optional.ofNullable(addresses.get(peer));
    }

    void broadcast(OverlayMessage message) {
        sender.execute(() -> {
            byte[] plain = seal(new Datagram(options.self(), false, message));
            byte[] asks = seal(new Datagram(options.self(), true, message));
            List<InetSocketAddress> known = staticPeers;
            known.forEach(peer -> send(asks, peer, null));
            asking.values().removeIf(at -> System.nanoTime() - at > ANSWER_NANOS);
            asking.keySet().stream().filter(peer -> !known.contains(peer)).forEach(peer -> send(plain, peer, null));
            memberships
                    .values()
                    .forEach(each ->
                            send(plain, new InetSocketAddress(each.group(), options.port()), each.networkInterface()));
        });
    }

    private void send(byte[] datagram, InetSocketAddress to, @Nullable NetworkInterface via) {
        try {
            if (via != null) {
                channel.setOption(StandardSocketOptions.IP_MULTICAST_IF, via);
            }
            channel.send(ByteBuffer.wrap(datagram), to);
        } catch (IOException e) {
            LOG.debug("Failed to send a datagram to {}: {}", to, e.toString());
        }
    }

    /**
     * Joins the multicast group on all usable interfaces, and resolves the static peers. Runs periodically, because
     * interfaces and addresses change while a vehicle moves.
     */
    private void scan() {
        if (options.keys().isPresent()) {
            try {
                Map<Integer, NetworkInterface> usable = new HashMap<>();
                for (NetworkInterface each :
                        NetworkInterface.networkInterfaces().toList()) {
                    if (each.isUp()
                            && each.supportsMulticast()
                            && each.inetAddresses().anyMatch(Inet4Address.class::isInstance)) {
                        usable.put(each.getIndex(), each);
                    }
                }
                memberships.forEach((index, membership) -> {
                    if (!membership.networkInterface().equals(usable.get(index))) {
                        memberships.remove(index);
                        membership.drop();
                    }
                });
                usable.forEach(this::join);
            } catch (SocketException e) {
                LOG.debug("Failed to list the network interfaces: {}", e.toString());
            }
        }
        staticPeers = options.peers().stream()
                .map(peer -> new InetSocketAddress(peer.getHostString(), peer.getPort()))
                .filter(peer -> !peer.isUnresolved())
                .toList();
    }

    private void join(int index, NetworkInterface via) {
        try {
            memberships.put(index, channel.join(InetAddress.getByName(MULTICAST_GROUP), via));
        } catch (IOException e) {
            LOG.debug("Failed to join {} on {}: {}", MULTICAST_GROUP, via.getName(), e.toString());
        }
    }

    private void receive() {
        ByteBuffer buffer = ByteBuffer.allocate(MAX_DATAGRAM_BYTES);
        while (channel.isOpen()) {
            try {
                InetSocketAddress from = (InetSocketAddress) channel.receive(buffer.clear());
                byte[] bytes = new byte[buffer.flip().remaining()];
                buffer.get(bytes);
                received(bytes, from);
            } catch (IOException e) {
                LOG.debug("Failed to receive a datagram: {}", e.toString());
            }
        }
    }

    private void received(byte[] bytes, InetSocketAddress from) {
        byte[] body = Arrays.copyOfRange(bytes, Math.min(TAG_BYTES, bytes.length), bytes.length);
        if (!MessageDigest.isEqual(tag(body), Arrays.copyOf(bytes, TAG_BYTES))) {
            listener.rejected(from, "a datagram that is not of this group");
            return;
        }
        Datagram datagram;
        try {
            datagram = Codec.decode(body, Datagram.class);
            EdgeId.of(datagram.sender());
        } catch (IllegalArgumentException e) {
            listener.rejected(from, "a malformed datagram");
            return;
        }
        if (!datagram.sender().equals(options.self())) {
            addresses.put(datagram.sender(), from);
            if (datagram.asks()) {
                asking.put(from, System.nanoTime());
            }
            listener.received(datagram.sender(), datagram.message(), () -> {});
        }
    }

    private byte[] seal(Datagram datagram) {
        byte[] body = Codec.encode(datagram);
        byte[] sealed = Arrays.copyOf(tag(body), TAG_BYTES + body.length);
        System.arraycopy(body, 0, sealed, TAG_BYTES, body.length);
        return sealed;
    }

    /**
     * Computes the truncated HMAC of the format version and a datagram's body. Without group keys it uses a fixed key,
     * and is then only a checksum.
     */
    private byte[] tag(byte[] body) {
        try {
            Mac mac = Mac.getInstance(GroupKeys.MAC);
            mac.init(options.keys()
                    .map(GroupKeys::secret)
                    .orElseGet(() -> new SecretKeySpec(new byte[1], GroupKeys.MAC)));
            mac.update(VERSION);
            return Arrays.copyOf(mac.doFinal(body), TAG_BYTES);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every Java platform has " + GroupKeys.MAC, e);
        }
    }

    @Override
    public void close() throws IOException {
        scanner.shutdownNow();
        sender.shutdownNow();
        channel.close();
    }
}
