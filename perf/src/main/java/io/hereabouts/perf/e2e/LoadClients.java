package io.hereabouts.perf.e2e;

import io.hereabouts.replay.mqtt.MqttAddress;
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

/** The {@link LoadClient}s of one broker, and the one thread that reads for them all. Thread-safe. */
final class LoadClients implements AutoCloseable {

    private static final int READ_BYTES = 2 << 20;
    private static final int ACKNOWLEDGEMENT_BYTES = 1 << 16;
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Linux has 28,232 ephemeral ports for each source address, and is slow to find the second half. */
    private static final int CLIENTS_PER_ADDRESS = 12_000;

    private final InetSocketAddress broker;
    private final Selector selector;
    private final Queue<LoadClient> clients = new ConcurrentLinkedQueue<>();
    private final AtomicInteger opened = new AtomicInteger();
    private volatile @Nullable Thread waiting;
    private volatile @Nullable Exception failure;

    private LoadClients(InetSocketAddress broker, Selector selector) {
        this.broker = broker;
        this.selector = selector;
    }

    /** Starts the thread, without clients. */
    static LoadClients of(MqttAddress broker) throws IOException {
        LoadClients clients = new LoadClients(new InetSocketAddress(broker.host(), broker.port()), Selector.open());
        Thread reader = new Thread(clients::read, "perf-load-reader");
        reader.setDaemon(true);
        reader.start();
        return clients;
    }

    /** Connects one more, with a new session. */
    LoadClient connect(String id, int expirySeconds, LoadClient.Listener listener)
            throws IOException, InterruptedException {
        LoadClient client = open(listener);
        client.connect(id, expirySeconds);
        return client;
    }

    /** Opens one more TCP connection, without sending a CONNECT. */
    LoadClient open(LoadClient.Listener listener) throws IOException {
        SocketChannel channel = SocketChannel.open();
        LoadClient client = new LoadClient(channel, listener);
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
     * Waits for a condition that arriving packets bring about. For one thread at a time.
     *
     * @return whether it holds within 30 s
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

    /** @throws IOException if a connection has ended */
    void check() throws IOException {
        Exception cause = failure;
        if (cause != null) {
            throw new IOException(cause.getMessage(), cause);
        }
    }

    private void read() {
        ByteBuffer in = ByteBuffer.allocateDirect(READ_BYTES);
        PacketWriter acknowledgements = new PacketWriter(ACKNOWLEDGEMENT_BYTES);
        try {
            while (true) {
                selector.select();
                for (SelectionKey key : selector.selectedKeys()) {
                    ((LoadClient) key.attachment()).read(in, acknowledgements);
                    acknowledgements.flush();
                }
                selector.selectedKeys().clear();
                // once for all that arrived, so that the publisher writes many packets at a time
                LockSupport.unpark(waiting);
            }
        } catch (IOException | RuntimeException e) {
            // closing ends the thread this way, too
            failure = e;
            LockSupport.unpark(waiting);
        }
    }

    @Override
    public void close() {
        disconnect(0);
    }

    /** Ends the thread and all connections. The sessions expire after this many seconds. */
    void disconnect(int expirySeconds) {
        try {
            selector.close();
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot close the selector", e);
        } finally {
            clients.forEach(client -> client.disconnect(expirySeconds));
            clients.clear();
        }
    }
}
