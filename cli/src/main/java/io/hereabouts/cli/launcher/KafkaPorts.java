package io.hereabouts.cli.launcher;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.random.RandomGenerator;

/** The loopback ports of the two listeners of the embedded Kafka. */
record KafkaPorts(int broker, int controller) {

    /**
     * Returns two different ports that are free now.
     *
     * @param brokerPort the broker's port, or 0 for any free port
     * @throws IOException if the broker's port is in use, or no free port is found
     */
    static KafkaPorts choose(int brokerPort, RandomGenerator random) throws IOException {
        // The broker's socket stays open while the controller's port is chosen, so that the two ports differ.
        try (ServerSocket broker = brokerPort == 0 ? listenOnAnyPort(random) : listen(brokerPort);
                ServerSocket controller = listenOnAnyPort(random)) {
            return new KafkaPorts(broker.getLocalPort(), controller.getLocalPort());
        }
    }

    /**
     * Listens on a port below the ephemeral range. Kafka binds the port only seconds later, and until then the
     * operating system could give an ephemeral port to any other socket.
     */
    private static ServerSocket listenOnAnyPort(RandomGenerator random) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try {
                return listen(random.nextInt(20_000, 32_768));
            } catch (IOException e) {
                if (attempt == 100) {
                    throw e;
                }
            }
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        try {
            return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new IOException(
                    "port " + port + " for Kafka is in use (" + e.getMessage()
                            + "). Is Hereabouts already running? Stop the other process, or set kafka.port",
                    e);
        }
    }
}
