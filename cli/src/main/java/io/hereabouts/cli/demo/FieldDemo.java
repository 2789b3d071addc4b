package io.hereabouts.cli.demo;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.field.FieldConfig;
import io.hereabouts.field.FieldEdge;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The scenario of {@code hereabouts demo --field}: a field edge on a bus loses its uplink, keeps serving its clients,
 * and catches up afterwards.
 *
 * <p>A sensor on the bus and a client in the depot publish all the time. A display on the bus and an office client at
 * the ordinary edge must each receive all messages of both publishers.
 */
public final class FieldDemo {
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);
    private static final String HOST = "127.0.0.1";

    private final Path directory;
    private final int uplinkPort;
    private final int rate;
    private final Consumer<String> print;
    private final Semaphore arrivals = new Semaphore(0);

    /** The received payloads, by subscriber and then by topic name. */
    private final Map<String, Map<String, List<String>>> received = new ConcurrentSkipListMap<>();

    private final List<String> published = new ArrayList<>();

    /**
     * Prepares the demo against a running ordinary edge.
     *
     * @param directory the data directory of the field edge
     * @param uplinkPort the MQTT port of the ordinary edge on 127.0.0.1
     * @param rate the messages per second of each publisher, at least 1
     * @param print receives each line of output, from several threads
     */
    public FieldDemo(Path directory, int uplinkPort, int rate, Consumer<String> print) {
        this.directory = directory;
        this.uplinkPort = uplinkPort;
        this.rate = rate;
        this.print = print;
    }

    /**
     * Runs the demo until the duration has elapsed or {@code end} is counted down, and then prints a table of the
     * results. The uplink is cut during the middle third of the duration.
     *
     * @return true if every message arrived exactly once and in order
     */
    public boolean run(Duration duration, CountDownLatch end)
            throws IOException, InvalidSettingsException, InterruptedException {
        try (RadioLink radio = new RadioLink(uplinkPort);
                FieldEdge bus = FieldEdge.launch(config(radio.port()), new SimpleMeterRegistry(), Clock.systemUTC());
                Started clients = new Started()) {
            print.accept("a field edge on a bus; MQTT on " + HOST + ":" + bus.port());
            while (!bus.status().uplink().connected()) {
                if (end.await(EdgeLoop.TICK.toMillis(), TimeUnit.MILLISECONDS)) {
                    return true;
                }
            }
            subscribe(connect("display", bus.port(), clients));
            subscribe(connect("office", uplinkPort, clients));
            Map<String, Mqtt5BlockingClient> publishers = Map.of(
                    "bus", connect("sensor", bus.port(), clients), "depot", connect("depot", uplinkPort, clients));
            publish(publishers, duration.dividedBy(3), end);
            print.accept("--- the bus enters a tunnel: no uplink");
            radio.cut();
            publish(publishers, duration.dividedBy(3), end);
            print.accept("--- the bus leaves the tunnel; "
                    + bus.status().journal().backlog() + " publications wait in its journal");
            radio.restore();
            publish(publishers, duration.dividedBy(3), end);
            var _ = arrivals.tryAcquire(
                    published.size() * publishers.size() * received.size(), IDLE_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            return report(publishers.keySet());
        }
    }

    private FieldConfig config(int port) throws InvalidSettingsException {
        return FieldConfig.of(Settings.load(
                Optional.empty(),
                Map.of(
                        "data",
                        directory.toString(),
                        "edge.id",
                        "bus-7",
                        "mqtt.port",
                        "0",
                        "field.uplink",
                        "mqtt://" + HOST + ":" + port),
                Map.of()));
    }

    private static Mqtt5BlockingClient connect(String id, int port, Started clients) {
        Mqtt5BlockingClient client = Mqtt5Client.builder()
                .identifier(id)
                .serverHost(HOST)
                .serverPort(port)
                .buildBlocking();
        client.connect();
        clients.add(client::disconnect);
        return client;
    }

    private void subscribe(Mqtt5BlockingClient client) {
        String name = client.getConfig().getClientIdentifier().orElseThrow().toString();
        Map<String, List<String>> byTopic = received.computeIfAbsent(name, none -> new ConcurrentHashMap<>());
        client.toAsync()
                .subscribeWith()
                .topicFilter("demo/#")
                .qos(MqttQos.AT_LEAST_ONCE)
                .callback(message -> {
                    String payload = new String(message.getPayloadAsBytes(), UTF_8);
                    byTopic.computeIfAbsent(message.getTopic().toString(), none -> new CopyOnWriteArrayList<>())
                            .add(payload);
                    print.accept(String.format("%-12s %-12s %s", name, message.getTopic(), payload));
                    arrivals.release();
                })
                .send()
                .join();
    }

    private void publish(Map<String, Mqtt5BlockingClient> publishers, Duration duration, CountDownLatch end)
            throws InterruptedException {
        long until = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() - until < 0 && !end.await(TimeUnit.SECONDS.toNanos(1) / rate, TimeUnit.NANOSECONDS)) {
            String payload = "#" + (published.size() + 1);
            published.add(payload);
            publishers.forEach((entity, client) -> client.publishWith()
                    .topic("demo/" + entity)
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .payload(payload.getBytes(UTF_8))
                    .userProperties(Mqtt5UserProperties.builder()
                            .add(UserPropertyNames.DEFAULT.entity(), entity)
                            .build())
                    .send());
        }
    }

    private boolean report(Set<String> publishers) {
        boolean holds = true;
        print.accept("");
        print.accept(String.format("%-12s %-12s %9s %9s", "subscriber", "from", "published", "delivered"));
        for (Map.Entry<String, Map<String, List<String>>> subscriber : received.entrySet()) {
            for (String publisher : new TreeSet<>(publishers)) {
                List<String> got = subscriber.getValue().getOrDefault("demo/" + publisher, List.of());
                holds &= got.equals(published);
                print.accept(String.format(
                        "%-12s %-12s %9d %9d", subscriber.getKey(), publisher, published.size(), got.size()));
            }
        }
        print.accept(holds ? "all messages arrived once and in order" : "invariants are VIOLATED");
        return holds;
    }
}
