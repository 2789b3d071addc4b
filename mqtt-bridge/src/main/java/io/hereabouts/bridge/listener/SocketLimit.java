package io.hereabouts.bridge.listener;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.AttributeKey;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * A handler for Netty's server channels that limits their accepted sockets, so that silent connections use up neither
 * the file descriptors nor the memory. A socket is <i>waiting</i> unless it is {@linkplain #protect protected}. At a
 * limit, each new socket displaces one of the {@link WaitingSockets}, because refusing new sockets would let an
 * attacker lock everybody out. Thread-safe.
 */
@ChannelHandler.Sharable
public final class SocketLimit extends ChannelInboundHandlerAdapter {

    /** The user event that a socket's pipeline receives just before the socket is closed to admit another. */
    record Evicted() {}

    /** The number of evicted sockets at which accepting pauses until their event loops have closed them. */
    private static final int MAX_CLOSING = 32;

    private static final AttributeKey<SocketLimit> LIMIT = AttributeKey.valueOf(SocketLimit.class, "limit");

    private final int maxOpen;
    private final int maxWaiting;

    /** The remote address of each socket that has been neither closed nor evicted. */
    private final Map<Channel, InetAddress> open = new HashMap<>();

    private final WaitingSockets<Channel> waiting = new WaitingSockets<>();
    private final Set<Channel> pausedServers = new HashSet<>();
    private int closing;

    public SocketLimit(int maxOpen, int maxWaiting) {
        this.maxOpen = maxOpen;
        this.maxWaiting = maxWaiting;
    }

    /** Sets whether a socket is safe from eviction. Does nothing unless a {@code SocketLimit} has accepted it. */
    public static void protect(Channel socket, boolean isProtected) {
        SocketLimit limit = socket.attr(LIMIT).get();
        if (limit != null) {
            limit.setProtected(socket, isProtected);
        }
    }

    private synchronized void setProtected(Channel socket, boolean isProtected) {
        InetAddress address = open.get(socket);
        if (isProtected) {
            waiting.remove(socket);
        } else if (address != null) {
            waiting.add(socket, address);
        }
    }

    @Override
    public synchronized void channelRead(ChannelHandlerContext server, Object accepted) {
        var socket = (Channel) accepted;
        socket.attr(LIMIT).set(this);
        open.put(socket, ((InetSocketAddress) socket.remoteAddress()).getAddress());
        setProtected(socket, false);
        server.fireChannelRead(socket);
        if (open.size() > maxOpen || waiting.size() > maxWaiting) {
            evict(waiting.evict());
        }
        if (closing >= MAX_CLOSING) {
            server.channel().config().setAutoRead(false);
            pausedServers.add(server.channel());
        }
        socket.closeFuture().addListener(done -> closed(socket));
    }

    private void evict(Channel socket) {
        open.remove(socket);
        closing++;
        socket.eventLoop().execute(() -> {
            if (socket.isOpen()) {
                socket.pipeline().fireUserEventTriggered(new Evicted());
                // This bypasses all handlers, because some of them would wait for the client.
                var _ = socket.pipeline().firstContext().close();
            }
        });
    }

    private synchronized void closed(Channel socket) {
        waiting.remove(socket);
        boolean wasEvicted = open.remove(socket) == null;
        if (wasEvicted && --closing == 0) {
            pausedServers.forEach(server -> server.config().setAutoRead(true));
            pausedServers.clear();
        }
    }
}
