package io.hereabouts.perf.e2e;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A group of {@link LoadClient}s that are connected to one broker, and the single thread that reads for all of them.
 * Thread-safe.
 */
final class LoadClients implements AutoCloseable {

    private static final int READ_BYTES = 2 << 20;
    private static final int ACKNOWLEDGEMENT_BYTES = 1 << 16;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /**
     * The number of connections after which another loopback address is used as the source. Linux has 28,232 ephemeral
     * ports for each source address, and is slow to find a free port once half of them are in use.
     */
    private static final int CLIENTS_PER_ADDRESS = 12_000;

    private final InetSocketAddress broker;
    private final MeasuredBroker.@Nullable Login login;
    private final Selector selector;
    private final Queue<LoadClient> clients = new ConcurrentLinkedQueue<>();
    private final AtomicInteger opened = new AtomicInteger();
    private volatile @Nullable Thread waiting;
    private volatile @Nullable Exception failure;

    private LoadClients(MeasuredBroker broker, Selector selector) {
        this.broker =
                new InetSocketAddress(broker.address().host(), broker.address().port());
        this.login = broker.login();
        this.selector = selector;
    }

    /** Creates an empty group and starts its reader thread. */
    static LoadClients of(MeasuredBroker broker) throws IOException {
        LoadClients clients = new LoadClients(broker, Selector.open());
        Thread reader = new Thread(clients::read, "perf-load-reader");
        reader.setDaemon(true);
        reader.start();
        return clients;
    }

    /** Adds a client that connects with Clean Start, and waits for its CONNACK. */
    LoadClient connect(String id, int expirySeconds, LoadClient.Listener listener)
            throws IOException, InterruptedException {
        LoadClient client = open(listener);
        client.connect(id, expirySeconds);
        return client;
    }

    /** Adds a client by opening its TCP connection, without sending a CONNECT. */
    LoadClient open(LoadClient.Listener listener) throws IOException {
        SocketChannel channel = SocketChannel.open();
        LoadClient client = new LoadClient(channel, login, listener);
        try {
            int address = opened.getAndIncrement() / CLIENTS_PER_ADDRESS;
            if (address > 0 && broker.getAddress().isLoopbackAddress()) {
                channel.bind(new InetSocketAddress("127.0.0." + (1 + address), 0));
            }
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true).connect(broker);
            channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, client);
        } catch (IOException | RuntimeException e) {
            channel.close();
            throw e;
        }
        clients.add(client);
        selector.wakeup();
        return client;
    }

    /**
     * Waits until a condition holds, testing it again whenever packets have arrived. Only one thread may wait at a
     * time.
     *
     * @return false if the condition still does not hold after 30 s
     * @throws IOException if a connection has ended
     */
    boolean await(BooleanSupplier condition) throws IOException, InterruptedException {
        long end = System.nanoTime() + TIMEOUT.toNanos();
        waiting = Thread.currentThread();
        try {
            while (!condition.getAsBoolean()) {
                check();
                long left = end - System.nanoTime();
                if (left < 0) {
                    return false;
                }
                LockSupport.parkNanos(left);
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
            return true;
        } finally {
            waiting = null;
        }
    }

    /**
     * Checks that the reader thread has not failed.
     *
     * @throws IOException if a connection has ended, or a packet could not be handled
     */
    void check() throws IOException {
        Exception cause = failure;
        if (cause != null) {
            throw new IOException(cause.getMessage(), cause);
        }
    }

    private void read() {
        ByteBuffer in = ByteBuffer.allocateDirect(READ_BYTES);
        LoadPacketWriter acknowledgements = new LoadPacketWriter(ACKNOWLEDGEMENT_BYTES);
        try {
            while (true) {
                selector.select();
                for (SelectionKey key : selector.selectedKeys()) {
                    ((LoadClient) key.attachment()).read(in, acknowledgements);
                    acknowledgements.flush();
                }
                selector.selectedKeys().clear();
                // The waiting publisher is woken only once for all packets, so that it writes many packets at a time.
                LockSupport.unpark(waiting);
            }
        } catch (IOException | RuntimeException e) {
            // A normal close also ends the thread here, because the closed selector throws.
            failure = e;
            LockSupport.unpark(waiting);
        }
    }

    /** Stops the reader thread, disconnects all clients and ends their sessions. */
    @Override
    public void close() {
        try {
            selector.close();
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot close the selector", e);
        } finally {
            clients.forEach(LoadClient::disconnect);
            clients.clear();
        }
    }
}
