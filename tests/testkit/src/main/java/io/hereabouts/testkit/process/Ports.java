package io.hereabouts.testkit.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Hands out TCP ports on the loopback address, and never gives the same port to two tests that run at the same time.
 * A JVM reserves a block of ports by listening on the block's first port until it exits. Thread-safe.
 */
public final class Ports {

    // The embedded Kafka chooses its ports above this range, and so does the operating system.
    private static final int FIRST = 10_000;
    private static final int BLOCKS = 100;
    private static final int BLOCK_SIZE = 100;
    private static final int ATTEMPTS = 1_000;

    /** Keeps the garbage collector from closing the sockets. */
    private static final List<ServerSocket> RESERVATIONS = new ArrayList<>();

    private static int next;

    private Ports() {}

    /** Returns a free port, for a server that cannot bind port 0 or must keep its port across restarts. */
    public static synchronized int free() {
        for (int attempt = 1; ; attempt++) {
            try {
                if (next % BLOCK_SIZE == 0) {
                    reserveBlock();
                }
                try (ServerSocket socket = listen(next++)) {
                    return socket.getLocalPort();
                }
            } catch (IOException e) {
                if (attempt == ATTEMPTS) {
                    throw new UncheckedIOException("Cannot find a free port", e);
                }
            }
        }
    }

    private static void reserveBlock() throws IOException {
        int first = FIRST + BLOCK_SIZE * ThreadLocalRandom.current().nextInt(BLOCKS);
        RESERVATIONS.add(listen(first));
        next = first + 1;
    }

    private static ServerSocket listen(int port) throws IOException {
        return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
    }
}
