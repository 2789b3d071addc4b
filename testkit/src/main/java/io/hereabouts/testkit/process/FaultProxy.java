package io.hereabouts.testkit.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * A TCP proxy that injects network faults until {@link #restore}: {@link #cut} closes connections, {@link #blackhole} stops
 * all traffic without closing any, {@link #delay} holds responses back. Data that was held back arrives after
 * {@code restore}, as it does with TCP. {@link #redirect} changes its target. Thread-safe.
 */
public final class FaultProxy implements AutoCloseable {

    private final String host;
    private final ServerSocket server;
    private final ExecutorService threads = Executors.newCachedThreadPool(work -> {
        Thread thread = new Thread(work, "fault-proxy");
        thread.setDaemon(true);
        return thread;
    });
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private final Set<Socket> halfOpen = ConcurrentHashMap.newKeySet();
    private int target;
    private volatile boolean cut;
    private boolean blackholed;
    private long passingBytes = Long.MAX_VALUE;
    private Duration delay = Duration.ZERO;

    private FaultProxy(String host, int target) throws IOException {
        this.host = host;
        this.target = target;
        this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    /** A proxy on a free port of the loopback address. */
    public static FaultProxy to(String host, int port) throws IOException {
        FaultProxy proxy = new FaultProxy(host, port);
        proxy.threads.execute(proxy::accept);
        return proxy;
    }

    public int port() {
        return server.getLocalPort();
    }

    /** Ends all connections and lets no new one through. */
    public synchronized void cut() {
        cut = true;
        open.forEach(FaultProxy::close);
        open.clear();
    }

    /**
     * Ends the clients' connections, and leads new ones to another port.
     *
     * @param leaveHalfOpen whether the old target sees its connections as open until it closes them, as when a client
     *     changes its network
     */
    public synchronized void redirect(int port, boolean leaveHalfOpen) {
        if (leaveHalfOpen) {
            open.stream().filter(socket -> socket.getLocalPort() != port()).forEach(halfOpen::add);
        }
        target = port;
        open.forEach(this::release);
    }

    /** Keeps connections open and lets nothing through. */
    public synchronized void blackhole() {
        blackholed = true;
    }

    /**
     * Lets requests through and delays responses.
     *
     * @param by for so long; responses that arrive meanwhile are batched, and delayed by as long again
     */
    public synchronized void delay(Duration by) {
        delay = by;
    }

    /** Lets everything through again. */
    public synchronized void restore() {
        cut = false;
        blackholed = false;
        passingBytes = Long.MAX_VALUE;
        delay = Duration.ZERO;
        notifyAll();
    }

    /** As {@link #restore}, until so many bytes have passed; then as {@link #blackhole}. */
    public synchronized void restoreFor(long bytes) {
        restore();
        passingBytes = bytes;
    }

    /** How many of these bytes may pass now. */
    private synchronized int take(int bytes) {
        int passing = (int) Math.min(bytes, passingBytes);
        passingBytes -= passing;
        blackholed |= passingBytes == 0;
        return passing;
    }

    private synchronized void awaitTraffic() throws IOException {
        try {
            while (blackholed && !server.isClosed()) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    private synchronized void awaitDelay() throws IOException {
        long start = System.nanoTime();
        try {
            long left = delay.toNanos();
            while (left > 0 && !server.isClosed()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
                left = delay.toNanos() - (System.nanoTime() - start);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket client = server.accept();
                awaitTraffic();
                connect(client);
            } catch (IOException | RejectedExecutionException e) {
                // the proxy was closed, or the target is away: the client sees its connection end
            }
        }
    }

    private void connect(Socket client) throws IOException {
        Socket upstream;
        synchronized (this) {
            if (cut) {
                close(client);
                return;
            }
            try {
                upstream = new Socket(host, target);
            } catch (IOException e) {
                close(client);
                throw e;
            }
            client.setTcpNoDelay(true);
            upstream.setTcpNoDelay(true);
            open.add(client);
            open.add(upstream);
        }
        threads.execute(() -> pump(client, upstream, this::awaitTraffic));
        threads.execute(() -> pump(upstream, client, () -> {
            awaitDelay();
            awaitTraffic();
        }));
    }

    /** Until something may pass. */
    private interface Barrier {
        void await() throws IOException;
    }

    private void pump(Socket from, Socket to, Barrier barrier) {
        byte[] buffer = new byte[65_536];
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int n = in.read(buffer); n >= 0; n = in.read(buffer)) {
                for (int written = 0; written < n; ) {
                    barrier.await();
                    int passing = take(n - written);
                    out.write(buffer, written, passing);
                    written += passing;
                }
            }
            awaitTraffic();
        } catch (IOException e) {
            // one side is gone, so the other goes as well
        } finally {
            release(to);
            if (halfOpen.contains(from)) {
                discardInput(from);
                halfOpen.remove(from);
            }
            release(from);
        }
    }

    private static void discardInput(Socket socket) {
        try {
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            // it has ended, too
        }
    }

    private void release(Socket socket) {
        if (!halfOpen.contains(socket)) {
            close(socket);
            open.remove(socket);
        }
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // it is gone, which is what was wanted
        }
    }

    @Override
    public void close() throws IOException {
        server.close();
        cut();
        restore();
        threads.shutdownNow();
    }
}
