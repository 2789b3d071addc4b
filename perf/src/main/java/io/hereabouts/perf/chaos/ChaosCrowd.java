package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.lifecycle.MqttClientReconnector;
import com.hivemq.client.mqtt.mqtt5.lifecycle.Mqtt5ClientConnectedContext;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/**
 * Thousands of simulated devices that fail over to another edge together during the chaos test.
 *
 * <p>Each device has a persistent session and its own topic filter, and reports its {@link Presence}. The devices send
 * each other messages at QoS 1 and 2. When a device loses its connection, it is sent one more message and reconnects to
 * the other edge. Every tenth device first stays offline until its will has been verified.
 *
 * <p>Not thread-safe. The messages are sent from an internal thread.
 */
final class ChaosCrowd implements AutoCloseable {
    private static final int CONCURRENT_CONNECTS = 250;
    private static final int VANISHING_ONE_IN = 10;
    private static final long POLL_MILLIS = 500;

    /** The outcome of one message: its publisher's acknowledgement, and the number of copies that arrived. */
    private static final class Message {
        final int qos;
        final AtomicInteger copies = new AtomicInteger();
        volatile boolean answered;
        volatile boolean accepted;

        /**
         * True if the publisher lost its connection before the acknowledgement, and therefore had to resend the
         * message. Such a message may arrive twice if the edge was killed.
         */
        Message(int qos) {
            this.qos = qos;
        }
    }

    private final List<MqttAddress> edges;
    private final Random random;
    private volatile boolean paused;
    private final List<Device> devices = new ArrayList<>();

    /** All messages sent so far. The key is the recipient's client id, a space, and the payload. */
    private final Map<String, Message> messages = new ConcurrentHashMap<>();

    private final ScheduledExecutorService sender =
            new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());
    private final AtomicLong reconnects = new AtomicLong();
    private final AtomicLong sessionsPresent = new AtomicLong();
    private final AtomicLong misdirected = new AtomicLong();

    /**
     * Creates a crowd without devices; {@link #start} connects them.
     *
     * @param edges the addresses of the edges, which must all be on one host
     */
    ChaosCrowd(List<MqttAddress> edges, long seed) {
        this.edges = edges;
        this.random = new Random(seed);
    }

    /**
     * Connects the devices, distributed evenly over the edges, subscribes them, and starts sending messages.
     *
     * @param size the number of devices, which may be 0
     * @param messagesPerSecond the rate of all devices together
     * @return the devices, so that their presence can be verified
     */
    List<Presence.Device> start(int size, int messagesPerSecond) throws MeasurementException, InterruptedException {
        for (int number = 0; number < size; number++) {
            devices.add(new Device(number));
        }
        for (int from = 0; from < size; from += CONCURRENT_CONNECTS) {
            MqttClients.await(
                    "connect the crowd",
                    CompletableFuture.allOf(devices.subList(from, Math.min(size, from + CONCURRENT_CONNECTS)).stream()
                            .map(Device::connectAndSubscribe)
                            .toArray(CompletableFuture<?>[]::new)));
        }
        if (size > 0) {
            var _ = sender.scheduleWithFixedDelay(
                    () -> {
                        if (!paused) {
                            sendTo(devices.get(random.nextInt(size)));
                        }
                    },
                    0,
                    1_000_000 / messagesPerSecond,
                    TimeUnit.MICROSECONDS);
        }
        return List.copyOf(devices);
    }

    void pause(boolean is) {
        paused = is;
    }

    /** Sends a message to the recipient from a random connected device. Sends nothing if no such device is found. */
    private void sendTo(Device recipient) {
        random.ints(devices.size(), 0, devices.size())
                .mapToObj(devices::get)
                .filter(Device::isConnected)
                .findFirst()
                .ifPresent(publisher -> {
                    Message message = new Message(1 + messages.size() % 2);
                    String payload = String.valueOf(messages.size());
                    messages.put(recipient.id + " " + payload, message);
                    var _ = publisher
                            .client
                            .publishAsync(recipient.topic(), message.qos, payload)
                            .thenAccept(ack -> {
                                message.accepted = !ack.refused();
                                message.answered = true;
                            });
                });
    }

    /**
     * Stops sending, waits up to the timeout for the messages in flight, and adds the crowd's invariants to the result.
     */
    void finish(Duration timeout, Result.Builder result) throws InterruptedException {
        if (devices.isEmpty()) {
            return;
        }
        long deadline = System.nanoTime() + timeout.toNanos();
        sender.shutdown();
        while (!isSettled() && System.nanoTime() - deadline < 0) {
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
        for (int qos : List.of(1, 2)) {
            result.invariant(
                    "crowd: QoS " + qos + ", acknowledged messages delivered",
                    count(message -> message.qos == qos && message.accepted),
                    count(message -> message.qos == qos && message.accepted && message.copies.get() > 0));
        }
        result.invariant("crowd: QoS 2, duplicates", 0, count(message -> message.qos == 2 && message.copies.get() > 1))
                .invariant("crowd: messages without an answer", 0, count(message -> !message.answered))
                .invariant("crowd: messages for another device", 0, misdirected.get())
                .invariant("crowd: reconnects with Session Present 1", reconnects.get(), sessionsPresent.get());
    }

    private boolean isSettled() {
        return sender.isTerminated()
                && devices.stream().allMatch(Device::isConnected)
                && count(message -> !message.answered || (message.accepted && message.copies.get() == 0)) == 0;
    }

    private long count(Predicate<Message> condition) {
        return messages.values().stream().filter(condition).count();
    }

    @Override
    public void close() {
        sender.shutdownNow();
        for (Device device : devices) {
            device.client.close();
            device.absence.cancel(false);
        }
    }

    /**
     * One device of the crowd. Unlike the other clients of the chaos test, it connects without a proxy, because each
     * proxy needs three threads. Thread-safe.
     */
    private final class Device implements Presence.Device {
        private final String id;
        private final MqttTestClient client;
        private final AtomicInteger connectionsLost = new AtomicInteger();
        private int edge;
        private boolean online;
        private boolean vanishesIfDisconnected;

        /**
         * Incomplete while this device has vanished, that is, stays offline on purpose. Completing it starts the
         * reconnect.
         */
        private volatile CompletableFuture<Boolean> absence = CompletableFuture.completedFuture(true);

        Device(int number) {
            this.id = "crowd-" + number;
            this.edge = number % edges.size();
            this.client = RoamingClients.reconnecting(edges.get(edge), id, this::received, () -> {})
                    .configure(mqtt -> mqtt.willPublish(Presence.state(id, Presence.OFFLINE))
                            .addConnectedListener(context -> connected(((Mqtt5ClientConnectedContext) context)
                                    .getConnAck()
                                    .isSessionPresent()))
                            .addDisconnectedListener(context -> disconnected(context.getReconnector())))
                    .build();
        }

        String topic() {
            return "crowd/" + id;
        }

        CompletableFuture<?> connectAndSubscribe() {
            return client.async()
                    .connect(RoamingClients.PERSISTENT_SESSION)
                    .thenCompose(connack ->
                            client.async().subscribe(MqttPackets.subscription(topic(), MqttQos.EXACTLY_ONCE)));
        }

        private void received(Mqtt5Publish publish) {
            Message message = messages.get(id + " " + MqttPackets.payload(publish));
            if (message == null) {
                misdirected.incrementAndGet();
            } else {
                message.copies.incrementAndGet();
            }
        }

        private synchronized void connected(boolean sessionPresent) {
            online = true;
            if (connectionsLost.get() > 0) {
                reconnects.incrementAndGet();
                sessionsPresent.addAndGet(sessionPresent ? 1 : 0);
            }
            Presence.publishOnline(id, client);
        }

        /**
         * Handles the end of a connection, and points the client at the other edge. The client also calls this method
         * after each failed attempt to connect, so the device tries the edges in turn.
         */
        private synchronized void disconnected(MqttClientReconnector reconnector) {
            edge = (edge + 1) % edges.size();
            reconnector.transportConfig().serverPort(edges.get(edge).port()).applyTransportConfig();
            if (!online) {
                return;
            }
            online = false;
            connectionsLost.incrementAndGet();
            sender.execute(() -> sendTo(this));
            if (vanishesIfDisconnected) {
                absence = new CompletableFuture<>();
                reconnector.reconnectWhen(absence, (returned, cancelled) -> reconnector.reconnect(cancelled == null));
            }
        }

        @Override
        public String id() {
            return id;
        }

        @Override
        public synchronized boolean isConnected() {
            return online;
        }

        @Override
        public boolean hasVanished() {
            return !absence.isDone();
        }

        @Override
        public synchronized void beforeFault(int turn) {
            // The turn is divided by the number of edges, because consecutive devices begin on different edges, and
            // each edge needs devices that vanish.
            vanishesIfDisconnected = turn / edges.size() % VANISHING_ONE_IN == 0;
        }

        @Override
        public synchronized void reappear() {
            vanishesIfDisconnected = false;
            absence.complete(true);
        }
    }
}
