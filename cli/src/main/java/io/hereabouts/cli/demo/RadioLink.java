package io.hereabouts.cli.demo;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/** The radio link of the bus in {@link FieldDemo}: forwards TCP connections to a local port until cut. Thread-safe. */
final class RadioLink implements AutoCloseable {

    private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final List<Socket> connections = new ArrayList<>();
    private final int targetPort;
    private boolean isCut;

    RadioLink(int targetPort) throws IOException {
        this.targetPort = targetPort;
        inBackground(() -> {
            while (!server.isClosed()) {
                forward(server.accept());
            }
        });
    }

    int port() {
        return server.getLocalPort();
    }

    /** Closes all connections, and refuses new ones until {@link #restore}. */
    synchronized void cut() throws IOException {
        isCut = true;
        for (Socket connection : connections) {
            connection.close();
        }
        connections.clear();
    }

    synchronized void restore() {
        isCut = false;
    }

    private synchronized void forward(Socket client) throws IOException {
        if (isCut) {
            client.close();
            return;
        }
        connections.add(client);
        Socket target = new Socket(server.getInetAddress(), targetPort);
        inBackground(() -> copy(client, target));
        inBackground(() -> copy(target, client));
    }

    private static void copy(Socket from, Socket to) throws IOException {
        try (from;
                to) {
            to.setTcpNoDelay(true);
            from.getInputStream().transferTo(to.getOutputStream());
        }
    }

    private interface SocketTask {
        void run() throws IOException;
    }

    private static void inBackground(SocketTask task) {
        Thread thread = new Thread(
                () -> {
                    try {
                        task.run();
                    } catch (IOException e) {
                        // A socket was closed, which is how every task ends.
                    }
                },
                "demo-radio");
        thread.setDaemon(true);
        thread.start();
    }

    @Override
    public void close() throws IOException {
        server.close();
        cut();
    }
}
