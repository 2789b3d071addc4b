package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.publish.puback.Mqtt5PubAckReasonCode;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.replay.mqtt.MqttAddress;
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
 * Devices that report their presence in the usual way: each connects with Clean Start and a retained will {@code
 * offline}, and publishes a retained {@code online} after every CONNACK. A device that loses its connection reconnects
 * to the other edge at once, so its old will races with its new {@code online}. An observer on each edge checks the
 * outcome. For one thread.
 */
final class Presence implements AutoCloseable {
    private static final int DEVICES = 20;
    private static final String TOPIC_PREFIX = "presence/";
    static final String ONLINE = "online";
    static final String OFFLINE = "offline";
    private static final long POLL_MILLIS = 500;

    /** A device whose presence is verified. */
    interface Device {
        String id();

        boolean isConnected();

        /** Whether the device has lost its connection, and stays away until {@link #reappear}. */
        boolean hasVanished();

        /** @param turn increases by one from device to device, and from fault to fault */
        void beforeFault(int turn);

        void reappear();
    }

    /** What a device does during a fault. */
    private enum Behavior {
        RECONNECTS_IF_DISCONNECTED,
        VANISHES_IF_DISCONNECTED,
        VANISHES,
        MOVES_AND_LEAVES_CONNECTION_HALF_OPEN
    }

    /** A subscriber with the last live payload and the retained payload of each topic name. */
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

    /** Connects the observers, and then the devices. */
    void start() throws MeasurementException, InterruptedException {
        for (int edge = 0; edge < edges.size(); edge++) {
            Map<String, String> live = new ConcurrentHashMap<>();
            Map<String, String> retained = new ConcurrentHashMap<>();
            Consumer<Mqtt5Publish> listener = message -> (message.isRetain() ? retained : live)
                    .put(message.getTopic().toString(), MqttPackets.payload(message));
            MqttTestClient client = started.add(MqttClients.connect(
                    Roaming.reconnecting(edges.get(edge), "observer-" + edge, listener, () -> {}),
                    Roaming.PERSISTENT_SESSION));
            MqttClients.subscribe(client, TOPIC_PREFIX + "#", 1);
            observers.add(new Observer(edge, client, live, retained));
        }
        for (int number = 0; number < DEVICES; number++) {
            ProxiedDevice device = new ProxiedDevice("device-" + number, number * edges.size() / DEVICES);
            devices.add(device);
            MqttClients.await("connect " + device.id(), device.client.async().connect());
        }
    }

    /** Verifies the presence of these devices, too. */
    void addAll(List<Device> more) {
        devices.addAll(more);
    }

    /**
     * Gives each device its behavior for the fault that is about to happen. The behaviors rotate from fault to fault.
     */
    void beforeFault() {
        int turn = faults++;
        for (Device device : devices) {
            device.beforeFault(turn++);
        }
    }

    /**
     * Waits until each observer has {@code offline} for every vanished device and {@code online} for every other one,
     * both as the last live message and as the retained message. Then the vanished devices return.
     *
     * @return a line for each state that is still wrong after the timeout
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
            // Each retained message gets a millisecond to arrive.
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

    /** The retained message that reports the state of a device. */
    static Mqtt5Publish state(String id, String payload) {
        return MqttPackets.message(TOPIC_PREFIX + id, MqttQos.AT_LEAST_ONCE, payload)
                .extend()
                .retain(true)
                .build();
    }

    static void publishOnline(String id, MqttTestClient client) {
        var unused = client.publishAsync(state(id, ONLINE))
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

    /** A client behind its own proxy, which chooses the edge and makes the client vanish. Thread-safe. */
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
            this.client = started.add(
                    Roaming.reconnecting(new MqttAddress(address.host(), proxy.port()), id, message -> {}, () -> {})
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

        /** Is also called after each failed attempt to connect, so the device tries the edges in turn. */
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
