package io.hereabouts.testkit.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/** Finds free TCP ports on the loopback address. */
public final class Ports {

    // These ports are below the ephemeral range, so no other test gets one by binding port 0 or by connecting.
    private static final int FIRST = 10_000;
    private static final int END = 32_768;
    private static final int ATTEMPTS = 100;

    private Ports() {}

    /**
     * Returns a port that is currently free, for a server that cannot bind port 0 or must keep its port across
     * restarts.
     */
    public static int free() {
        for (int attempt = 1; ; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(FIRST, END);
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException e) {
                if (attempt == ATTEMPTS) {
                    throw new UncheckedIOException("Cannot find a free port", e);
                }
            }
        }
    }
}
