package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.mqtt5.lifecycle.Mqtt5ClientConnectedContext;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.replay.mqtt.MqttAddress;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.FaultProxy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The connections of clients with persistent sessions to two edges. Each client has a proxy of its own, and moves when
 * the proxy changes its target: it reconnects with Clean Start 0 and its session state, packet ids in flight included.
 * For one thread.
 */
final class Roaming implements AutoCloseable {

    /** Starts a new session that outlives its connections by an hour. */
    static final Mqtt5Connect PERSISTENT_SESSION =
            Mqtt5Connect.builder().sessionExpiryInterval(3_600).build();

    private static final Duration MOVE_TIMEOUT = Duration.ofMinutes(1);

    /** A copy that was published so long before its connection ended may still have been in flight. */
    private static final long IN_FLIGHT_NANOS = Duration.ofSeconds(2).toNanos();

    /**
     * A client has moved.
     *
     * @param millis from the end of its connection to the CONNACK, with its reconnect delay of about 100 ms
     */
    record Move(boolean sessionPresent, boolean fromKilledEdge, double millis) {}

    private record Connack(boolean sessionPresent, long at) {}

    private record Interruption(long from, long to) {}

    private static final class Client {
        private final FaultProxy proxy;
        private final List<Interruption> interruptions = new ArrayList<>();
        private int edge;
        private volatile CompletableFuture<Connack> reconnected = new CompletableFuture<>();

        Client(FaultProxy proxy, int edge) {
            this.proxy = proxy;
            this.edge = edge;
        }
    }

    private final List<MqttAddress> edges;
    private final Random random;
    private final Map<String, Client> clients = new LinkedHashMap<>();
    private final List<Move> moves = new ArrayList<>();
    private final AtomicLong sessionsLost = new AtomicLong();

    /** @param edges two, on one host */
    Roaming(List<MqttAddress> edges, long seed) {
        this.edges = edges;
        this.random = new Random(seed);
    }

    /**
     * Connects a client, to each edge in turn. The caller closes it.
     *
     * @param received gets every message, on a thread of the client
     * @param disconnected is notified of each connection that ends, on a thread of the client
     */
    MqttTestClient connect(String id, Consumer<Mqtt5Publish> received, Runnable disconnected)
            throws MeasurementException, InterruptedException {
        int edge = clients.size() % edges.size();
        MqttAddress address = edges.get(edge);
        Client client;
        try {
            client = new Client(FaultProxy.to(address.host(), address.port()), edge);
        } catch (IOException e) {
            throw new MeasurementException("cannot start the proxy of " + id, e);
        }
        clients.put(id, client);
        AtomicBoolean first = new AtomicBoolean(true);
        MqttTestClient.Builder options = reconnecting(
                        new MqttAddress(address.host(), client.proxy.port()), id, received, disconnected)
                .configure(mqtt -> mqtt.addConnectedListener(context -> {
                    boolean sessionPresent =
                            ((Mqtt5ClientConnectedContext) context).getConnAck().isSessionPresent();
                    if (!first.getAndSet(false) && !sessionPresent) {
                        sessionsLost.incrementAndGet();
                    }
                    client.reconnected.complete(new Connack(sessionPresent, System.nanoTime()));
                }));
        return MqttClients.connect(options, PERSISTENT_SESSION);
    }

    /**
     * The options of a client that reconnects until it is closed. It also does so after a takeover, because one of its
     * own abandoned CONNECT packets can arrive late.
     *
     * @param disconnected is notified of each connection that ends, but not of failed attempts to connect
     */
    static MqttTestClient.Builder reconnecting(
            MqttAddress edge, String id, Consumer<Mqtt5Publish> received, Runnable disconnected) {
        return MqttClients.builder(edge, id, received)
                .reconnecting()
                .configure(mqtt -> mqtt.addDisconnectedListener(context -> {
                    if (context.getClientConfig().getState().isConnected()
                            || context.getReconnector().getAttempts() == 0) {
                        disconnected.run();
                    }
                    context.getReconnector().reconnect(true).resubscribeIfSessionExpired(false);
                }));
    }

    /** The ids of the clients of an edge. */
    List<String> of(int edge) {
        return clients.keySet().stream().filter(id -> client(id).edge == edge).toList();
    }

    /**
     * Moves random clients in pairs, one from each edge, so that each edge keeps its number of clients.
     *
     * @param count an even number
     * @throws MeasurementException if one move takes a minute, or all together exceed {@link ChaosTest#TIMEOUT}
     */
    void moveAtRandom(int count) throws MeasurementException, InterruptedException {
        long deadline = System.nanoTime() + ChaosTest.TIMEOUT.toNanos();
        for (int moved = 0; moved < count; moved += edges.size()) {
            if (System.nanoTime() - deadline > 0) {
                throw new MeasurementException("Timed out after " + ChaosTest.TIMEOUT.toSeconds() + " s with " + moved
                        + " of " + count + " moves done");
            }
            move(
                    IntStream.range(0, edges.size())
                            .mapToObj(this::of)
                            .map(ids -> ids.get(random.nextInt(ids.size())))
                            .toList(),
                    false);
        }
    }

    /**
     * Moves clients to their other edge at the same time, and waits for their CONNACKs. Half of the old connections,
     * drawn at random, stay half-open.
     */
    void move(List<String> ids, boolean fromKilledEdge) throws MeasurementException, InterruptedException {
        long begin = System.nanoTime();
        for (String id : ids) {
            Client client = client(id);
            client.edge = (client.edge + 1) % edges.size();
            client.reconnected = new CompletableFuture<>();
            client.proxy.redirect(edges.get(client.edge).port(), random.nextBoolean());
        }
        for (String id : ids) {
            try {
                Connack connack = client(id)
                        .reconnected
                        .get(begin + MOVE_TIMEOUT.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS);
                moves.add(new Move(connack.sessionPresent(), fromKilledEdge, (connack.at() - begin) / 1e6));
                interrupted(List.of(id), begin, connack.at());
            } catch (ExecutionException | TimeoutException e) {
                throw new MeasurementException("Timed out after " + MOVE_TIMEOUT.toSeconds() + " s moving " + id
                        + " to edge-" + client(id).edge);
            }
        }
    }

    /** Ends the connections of these clients, and lets them reconnect after so many seconds. */
    void cut(List<String> ids, int seconds) throws InterruptedException {
        long begin = System.nanoTime();
        ids.forEach(id -> client(id).proxy.cut());
        // later copies find the client offline, and are counted
        interrupted(ids, begin, begin + TimeUnit.SECONDS.toNanos(1));
        TimeUnit.SECONDS.sleep(seconds);
        ids.forEach(id -> client(id).proxy.restore());
    }

    /** Records that these clients may miss QoS 0 uncounted between these times, as {@link System#nanoTime}. */
    void interrupted(List<String> ids, long from, long to) {
        ids.forEach(id -> client(id).interruptions.add(new Interruption(from - IN_FLIGHT_NANOS, to)));
    }

    /** Whether a copy that was published at this {@link System#nanoTime} may have been lost with a connection. */
    boolean wasInFlight(String id, long published) {
        return client(id).interruptions.stream().anyMatch(it -> published - it.from() >= 0 && published - it.to() <= 0);
    }

    /** All moves so far. */
    List<Move> moves() {
        return List.copyOf(moves);
    }

    /** Reconnects with Session Present 0. */
    long sessionsLost() {
        return sessionsLost.get();
    }

    private Client client(String id) {
        return Objects.requireNonNull(clients.get(id), id);
    }

    @Override
    public void close() {
        try {
            for (Client client : clients.values()) {
                client.proxy.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot close a proxy", e);
        }
    }
}
