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
 * A TCP proxy that injects network faults. {@link #cut} closes connections, {@link #blackhole} stops all traffic
 * without closing connections, and {@link #delay} holds responses back. A fault lasts until {@link #restore}, after
 * which the data that was held back arrives, as it does with TCP. {@link #redirect} changes the proxy's target.
 * Thread-safe.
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
    private long forwardedBytes;
    private Duration delay = Duration.ZERO;

    private FaultProxy(String host, int target) throws IOException {
        this.host = host;
        this.target = target;
        this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    }

    /** Starts a proxy to the given server. The proxy listens on a free port of the loopback address. */
    public static FaultProxy to(String host, int port) throws IOException {
        FaultProxy proxy = new FaultProxy(host, port);
        proxy.threads.execute(proxy::accept);
        return proxy;
    }

    public int port() {
        return server.getLocalPort();
    }

    /** Closes all connections, and closes each new connection at once, until {@link #restore}. */
    public synchronized void cut() {
        cut = true;
        open.forEach(FaultProxy::close);
        open.clear();
    }

    /**
     * Closes the clients' connections, and forwards new connections to another port.
     *
     * @param leaveHalfOpen whether the connections to the old target stay open until that target closes them, as when a
     *     client moves to another network
     */
    public synchronized void redirect(int port, boolean leaveHalfOpen) {
        if (leaveHalfOpen) {
            open.stream().filter(socket -> socket.getLocalPort() != port()).forEach(halfOpen::add);
        }
        target = port;
        open.forEach(this::release);
    }

    /** Stops forwarding data in both directions, but keeps the connections open, until {@link #restore}. */
    public synchronized void blackhole() {
        blackholed = true;
    }

    /**
     * Delays the responses from the target, while requests pass at once.
     *
     * @param by the delay. Responses that arrive during a delay are sent together after another such delay.
     */
    public synchronized void delay(Duration by) {
        delay = by;
    }

    /** Ends all faults, so that traffic passes normally again. */
    public synchronized void restore() {
        cut = false;
        blackholed = false;
        passingBytes = Long.MAX_VALUE;
        delay = Duration.ZERO;
        notifyAll();
    }

    /**
     * Ends all faults until the given number of bytes has passed, and then stops all traffic as {@link #blackhole}
     * does.
     */
    public synchronized void restoreFor(long bytes) {
        restore();
        passingBytes = bytes;
    }

    /** Returns the number of bytes that have passed in both directions. */
    public synchronized long forwardedBytes() {
        return forwardedBytes;
    }

    /**
     * Returns how many of these bytes may be forwarded now, and deducts them from the allowance of {@link #restoreFor}.
     */
    private synchronized int take(int bytes) {
        int passing = (int) Math.min(bytes, passingBytes);
        passingBytes -= passing;
        forwardedBytes += passing;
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
                // The proxy was closed, or the target is unreachable. The client sees its connection close.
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

    /** Blocks until the current fault allows data to be forwarded. */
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
            // One side has closed its connection, so the other side is closed below.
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
            // The connection has ended, which is all that this method waits for.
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
            // A socket that fails to close is unusable anyway.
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
