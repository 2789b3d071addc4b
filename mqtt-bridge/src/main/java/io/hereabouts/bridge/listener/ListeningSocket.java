package io.hereabouts.bridge.listener;

import io.netty.channel.Channel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.nio.channels.SocketChannel;
import java.util.List;

/** Netty's server channel, except that each channel that it accepts is a {@link ClientSocket}. */
final class ListeningSocket extends NioServerSocketChannel {

    @Override
    protected int doReadMessages(List<Object> accepted) throws IOException {
        SocketChannel socket = javaChannel().accept();
        if (socket == null) {
            return 0;
        }
        accepted.add(new AcceptedSocket(this, socket));
        return 1;
    }

    private static final class AcceptedSocket extends NioSocketChannel implements ClientSocket {

        AcceptedSocket(Channel parent, SocketChannel socket) {
            super(parent, socket);
        }

        @Override
        public int unreadBytes() {
            try {
                return javaChannel().socket().getInputStream().available();
            } catch (IOException closed) {
                return 0;
            }
        }
    }
}
