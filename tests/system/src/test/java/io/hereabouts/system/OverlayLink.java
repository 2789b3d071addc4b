package io.hereabouts.system;

import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.process.FaultProxy;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;

/**
 * A link between two field edges on the loopback address, which a test can cut. It relays both UDP and TCP, because an
 * edge connects to the address from which its peer's datagrams come.
 */
final class OverlayLink implements AutoCloseable {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final Started started = new Started();
    private final FaultProxy toFirst;
    private final FaultProxy toSecond;
    private volatile boolean cut;

    /** Links the edges with these overlay ports. The second edge must have {@link #portOfFirst} as its peer. */
    OverlayLink(int first, int second) throws IOException {
        toFirst = started.add(FaultProxy.to("127.0.0.1", first));
        toSecond = started.add(FaultProxy.to("127.0.0.1", second));
        DatagramSocket asFirst = started.add(new DatagramSocket(toFirst.port(), LOOPBACK));
        DatagramSocket asSecond = started.add(new DatagramSocket(toSecond.port(), LOOPBACK));
        DaemonThreads.named("overlay-link")
                .newThread(() -> relay(asFirst, asSecond, first))
                .start();
        DaemonThreads.named("overlay-link")
                .newThread(() -> relay(asSecond, asFirst, second))
                .start();
    }

    private void relay(DatagramSocket in, DatagramSocket out, int target) {
        byte[] buffer = new byte[1_500];
        try {
            while (true) {
                DatagramPacket packet = new DatagramPacket(buffer, buffer.length);
                in.receive(packet);
                if (!cut) {
                    out.send(new DatagramPacket(buffer, packet.getLength(), LOOPBACK, target));
                }
            }
        } catch (IOException e) {
            // The link has been closed.
        }
    }

    int portOfFirst() {
        return toFirst.port();
    }

    long tcpBytes() {
        return toFirst.forwardedBytes() + toSecond.forwardedBytes();
    }

    void cut() {
        cut = true;
        toFirst.cut();
        toSecond.cut();
    }

    void restore() {
        toFirst.restore();
        toSecond.restore();
        cut = false;
    }

    @Override
    public void close() {
        started.close();
    }
}
