package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.puback.Mqtt5PubAckReasonCode;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.FaultProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The part of the chaos test that checks the order of wills and retained messages, by the usual MQTT presence pattern.
 *
 * <p>Each device connects with Clean Start and a retained will {@code offline}, and publishes a retained {@code online}
 * after every CONNACK. A device that loses its connection reconnects to the other edge at once, so its old will races
 * with its new {@code online}. A subscriber on each edge, the observer, checks which message came last. Not
 * thread-safe.
 */
final class Presence implements AutoCloseable {
    private static final int DEVICES = 20;
    private static final String TOPIC_PREFIX = "presence/";
    static final String ONLINE = "online";
    static final String OFFLINE = "offline";
    private static final long POLL_MILLIS = 500;

    interface Device {
        String id();

        boolean isConnected();

        /** Returns whether the device has lost its connection and stays offline on purpose until {@link #reappear}. */
        boolean hasVanished();

        /**
         * Chooses the device's behavior during the next fault, and may already disconnect the device.
         *
         * @param turn selects the behavior; it increases by one from device to device, and from fault to fault
         */
        void beforeFault(int turn);

        void reappear();
    }

    /**
     * The possible behaviors of a device during a fault. To vanish is to lose the connection without a DISCONNECT, and
     * to stay offline.
     */
    private enum Behavior {
        RECONNECTS_IF_DISCONNECTED,
        VANISHES_IF_DISCONNECTED,
        VANISHES,
        MOVES_AND_LEAVES_CONNECTION_HALF_OPEN
    }

    /**
     * A subscriber on one edge, with the last live payload and the last retained payload that it received for each
     * topic name.
     */
    private record Observer(int edge, MqttTestClient client, Map<String, String> live, Map<String, String> retained) {}

    private final List<MqttAddress> edges;
    private final Started started = new Started();
    private final List<Device> devices = new ArrayList<>();
    private final List<Observer> observers = new ArrayList<>();
    private int faults;
    private int verifiedOnline;
    private int verifiedOffline;

    Presence(List<MqttAddress> edges) {
        this.edges = edges;
    }

    /** Connects and subscribes an observer on each edge, and then connects the devices. */
    void start() throws MeasurementException, InterruptedException {
        for (int edge = 0; edge < edges.size(); edge++) {
            Map<String, String> live = new ConcurrentHashMap<>();
            Map<String, String> retained = new ConcurrentHashMap<>();
            Consumer<Mqtt5Publish> listener = message -> (message.isRetain() ? retained : live)
                    .put(message.getTopic().toString(), MqttPackets.payload(message));
            MqttTestClient client = started.add(MqttClients.connect(
                    RoamingClients.reconnecting(edges.get(edge), "observer-" + edge, listener, () -> {}),
                    RoamingClients.PERSISTENT_SESSION));
            MqttClients.subscribe(client, TOPIC_PREFIX + "#", 1);
            observers.add(new Observer(edge, client, live, retained));
        }
        for (int number = 0; number < DEVICES; number++) {
            ProxiedDevice device = new ProxiedDevice("device-" + number, number * edges.size() / DEVICES);
            devices.add(device);
            MqttClients.await("connect " + device.id(), device.client.async().connect());
        }
    }

    /** Adds devices that the caller has connected, so that their presence is verified too. */
    void addAll(List<Device> more) {
        devices.addAll(more);
    }

    /** Assigns each device its behavior for the next fault. The behaviors rotate from fault to fault. */
    void beforeFault() {
        int turn = faults++;
        for (Device device : devices) {
            device.beforeFault(turn++);
        }
    }

    /**
     * Waits until each observer sees {@code offline} for every vanished device and {@code online} for every other
     * device, both as the last live message and as the retained message. Then lets the vanished devices reconnect.
     *
     * @return one line of text for each state that is still wrong after the timeout
     */
    List<String> verify(Duration timeout) throws MeasurementException, InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        observers.forEach(observer -> observer.retained().clear());
        List<String> violations;
        do {
            for (Observer observer : observers) {
                // Subscribing again makes the edge send the retained messages again.
                MqttClients.subscribe(observer.client(), TOPIC_PREFIX + "#", 1);
            }
            // The wait includes one millisecond for each retained message.
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS + devices.size());
            violations = devices.stream()
                    .flatMap(device -> violations(device).stream())
                    .toList();
        } while (!violations.isEmpty() && System.nanoTime() - deadline < 0);
        for (Device device : devices) {
            if (device.hasVanished()) {
                verifiedOffline++;
            } else {
                verifiedOnline++;
            }
            device.reappear();
        }
        return violations;
    }

    private List<String> violations(Device device) {
        if (!device.hasVanished() && !device.isConnected()) {
            return List.of(device.id() + " cannot reconnect");
        }
        String expected = device.hasVanished() ? OFFLINE : ONLINE;
        List<String> violations = new ArrayList<>();
        for (Observer observer : observers) {
            String live = observer.live().get(TOPIC_PREFIX + device.id());
            String retained = observer.retained().get(TOPIC_PREFIX + device.id());
            if (!expected.equals(live) || !expected.equals(retained)) {
                violations.add("%s is %s, but edge-%d last delivered %s and retains %s"
                        .formatted(device.id(), expected, observer.edge(), live, retained));
            }
        }
        return violations;
    }

    /**
     * Returns the retained message that reports the state of a device. The payload is {@code online} or
     * {@code offline}.
     */
    static Mqtt5Publish state(String id, String payload) {
        return MqttPackets.message(TOPIC_PREFIX + id, MqttQos.AT_LEAST_ONCE, payload)
                .extend()
                .retain(true)
                .build();
    }

    static void publishOnline(String id, MqttTestClient client) {
        var _ = client.publishAsync(state(id, ONLINE))
                .thenAcceptAsync(
                        ack -> {
                            // An edge may refuse the message while Kafka is unavailable.
                            if (ack.code() == Mqtt5PubAckReasonCode.QUOTA_EXCEEDED.getCode() && client.isConnected()) {
                                publishOnline(id, client);
                            }
                        },
                        CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS));
    }

    void report(Result.Builder result) {
        result.figure(Measurement.single("presence, checks of connected devices", "", verifiedOnline))
                .figure(Measurement.single("presence, checks of vanished devices", "", verifiedOffline));
    }

    @Override
    public void close() {
        started.close();
    }

    /**
     * A device that connects through its own TCP proxy. Redirecting the proxy moves the device to another edge, and
     * cutting the proxy makes the device vanish. Thread-safe.
     */
    private final class ProxiedDevice implements Device {
        private final String id;
        private final FaultProxy proxy;
        private final MqttTestClient client;
        private int edge;
        private Behavior behavior = Behavior.RECONNECTS_IF_DISCONNECTED;
        private volatile boolean vanished;

        ProxiedDevice(String id, int edge) throws MeasurementException {
            this.id = id;
            this.edge = edge;
            MqttAddress address = edges.get(edge);
            try {
                this.proxy = started.add(FaultProxy.to(address.host(), address.port()));
            } catch (IOException e) {
                throw new MeasurementException("cannot start the proxy of " + id, e);
            }
            this.client = started.add(RoamingClients.reconnecting(
                            new MqttAddress(address.host(), proxy.port()), id, message -> {}, () -> {})
                    .configure(mqtt -> mqtt.willPublish(state(id, OFFLINE))
                            .addConnectedListener(context -> connected())
                            .addDisconnectedListener(context -> disconnected()))
                    .build());
        }

        private void connected() {
            publishOnline(id, client);
        }

        @Override
        public String id() {
            return id;
        }

        @Override
        public boolean isConnected() {
            return client.isConnected();
        }

        @Override
        public boolean hasVanished() {
            return vanished;
        }

        @Override
        public synchronized void beforeFault(int turn) {
            behavior = List.of(Behavior.values()).get(turn % Behavior.values().length);
            switch (behavior) {
                case VANISHES -> vanish();
                case MOVES_AND_LEAVES_CONNECTION_HALF_OPEN ->
                    proxy.redirect(edges.get(edge).port(), true);
                case RECONNECTS_IF_DISCONNECTED, VANISHES_IF_DISCONNECTED -> {}
            }
        }

        /**
         * Handles the end of a connection: the device either vanishes or turns to the other edge. The client also calls
         * this method after each failed attempt to connect, so the device tries the edges in turn.
         */
        private synchronized void disconnected() {
            if (behavior == Behavior.VANISHES_IF_DISCONNECTED) {
                vanish();
            }
            if (!vanished) {
                edge = (edge + 1) % edges.size();
                proxy.redirect(edges.get(edge).port(), false);
            }
        }

        private void vanish() {
            vanished = true;
            proxy.cut();
        }

        @Override
        public synchronized void reappear() {
            behavior = Behavior.RECONNECTS_IF_DISCONNECTED;
            vanished = false;
            proxy.restore();
        }
    }
}
