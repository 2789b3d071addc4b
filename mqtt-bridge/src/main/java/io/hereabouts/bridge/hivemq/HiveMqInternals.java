package io.hereabouts.bridge.hivemq;

import com.hivemq.HiveMQServer;
import com.hivemq.bootstrap.ClientConnectionContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;

/** Checks the version of HiveMQ CE whose internals this package relies on, and reads its state of a connection. */
final class HiveMqInternals {

    private static final String SUPPORTED_VERSION = "2025.5";

    private HiveMqInternals() {}

    /**
     * Checks the HiveMQ of this JVM; to be called before anything else in this package.
     *
     * @throws IllegalStateException if it is not the version that the edge is tested with
     */
    static void requireSupportedVersion() {
        // not the version that HiveMQ reports: unless its jar is named hivemq.jar, it takes that from any manifest
        requireSupported(HiveMQServer.class.getPackage().getImplementationVersion());
    }

    static void requireSupported(@Nullable String version) {
        if (!SUPPORTED_VERSION.equals(version)) {
            throw new IllegalStateException("Unsupported HiveMQ version "
                    + (version == null ? "(its jar names none)" : version) + "; supported: " + SUPPORTED_VERSION);
        }
    }

    /** Whether either side has begun to disconnect. HiveMQ goes on reading packets after that, even after the close. */
    static boolean isDisconnecting(Channel channel) {
        return ClientConnectionContext.of(channel).getClientState().disconnectingOrDisconnected();
    }

    /** Whether packets may be written. Nothing may follow a DISCONNECT or a CONNACK with an error. */
    static boolean isOpen(Channel channel) {
        return channel.isActive() && !isDisconnecting(channel);
    }

    static void sendIfOpen(ChannelHandlerContext ctx, Object packet) {
        if (isOpen(ctx.channel())) {
            var unused = ctx.writeAndFlush(packet);
        }
    }

    /** Runs the task on the channel's event loop if the channel is still open then. An exception closes the channel. */
    static void executeIfOpen(Channel channel, Runnable task) {
        try {
            channel.eventLoop().execute(() -> {
                try {
                    if (isOpen(channel)) {
                        task.run();
                    }
                } catch (RuntimeException e) {
                    channel.pipeline().fireExceptionCaught(e);
                }
            });
        } catch (RejectedExecutionException e) {
            // HiveMQ has stopped, and has closed the connection.
        }
    }
}
