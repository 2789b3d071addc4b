package io.hereabouts.perf.chaos;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * The part of the chaos test that measures how long clients wait during one fault. One client publishes messages that
 * raise and clear an alarm, and receives these messages and their events. Another client subscribes to one new
 * neighborhood after another. The entities and the neighborhoods reach all partitions, and so all routers, trackers and
 * resolvers. Both clients reconnect to the next edge if they lose theirs, as they would through a load balancer.
 *
 * <p>The requests are 50 ms apart, so a delay can be a little longer than the one measured. Not thread-safe.
 */
final class DelayProbe implements AutoCloseable {

    /** The section of the rules that makes the trackers send an event for each message of a probe. */
    static final String RULES = """
            alarms:
              probe: {topic: 'probe/#', raise: 'payload.raise'}
            """;

    private static final int ENTITIES = 24;
    private static final long INTERVAL_MILLIS = 50;
    private static final long NUMBERS_PER_STEP = 1_000_000_000;
    private static final String TOPIC = "probe/reading";
    private static final String NEIGHBORHOOD = """
            {"stages": [{"references": ["%s"], "categories": ["detector"],
                         "where": {"relation": "dwithin", "distance": %d}}]}
            """;

    private final Delays deliveries = new Delays(ENTITIES);
    private final Delays events = new Delays(ENTITIES);
    private final Delays subacks = new Delays(1);
    private final Started clients = new Started();
    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(2);
    private final int step;
    private final String zone;
    private final boolean withEvents;
    private long published;
    private long subscribed;

    /** @param withEvents true if trackers run, and use the {@link #RULES} */
    DelayProbe(int step, SeededCity city, boolean withEvents) {
        this.step = step;
        this.zone = city.centralZone();
        this.withEvents = withEvents;
    }

    /** Connects both clients to the edge with the index {@code first}, and begins to send requests. */
    void start(List<MqttAddress> edges, int first) throws MeasurementException, InterruptedException {
        MqttTestClient publisher = connect("probe-publisher", edges, first, this::receive);
        MqttClients.subscribe(publisher, TOPIC, 1);
        MqttClients.subscribe(publisher, "$hereabouts/events/probe/#", 1);
        MqttTestClient subscriber = connect("probe-subscriber", edges, first, message -> {});
        publish(publisher);
        repeat(() -> publish(publisher));
        repeat(() -> subscribe(subscriber));
    }

    private MqttTestClient connect(String id, List<MqttAddress> edges, int first, Consumer<Mqtt5Publish> listener)
            throws MeasurementException, InterruptedException {
        List<Integer> ports = edges.stream().map(MqttAddress::port).toList();
        MqttTestClient.Builder options = RoamingClients.reconnecting(edges.get(first), id, listener, () -> {})
                .configure(mqtt -> mqtt.addDisconnectedListener(context -> {
                    int last = ports.indexOf(context.getReconnector()
                            .getTransportConfig()
                            .getServerAddress()
                            .getPort());
                    context.getReconnector()
                            .transportConfig()
                            .serverPort(ports.get((last + 1) % ports.size()))
                            .applyTransportConfig();
                }));
        // Clean Start would drop the late messages of the previous step, and the test would count those drops.
        return clients.add(MqttClients.connect(
                options,
                RoamingClients.PERSISTENT_SESSION.extend().cleanStart(false).build()));
    }

    private void repeat(Runnable request) {
        var _ = threads.scheduleWithFixedDelay(request, INTERVAL_MILLIS, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void publish(MqttTestClient client) {
        // Each step has its own entities and numbers, so that the late messages of an earlier step do not count.
        String entity = "probe/" + step + "-" + published % ENTITIES;
        boolean raise = published / ENTITIES % 2 == 0;
        long number = step * NUMBERS_PER_STEP + published++;
        deliveries.sent(number, System.nanoTime());
        if (withEvents) {
            events.sent(number, System.nanoTime());
        }
        var _ = client.publishAsync(TOPIC, 1, "{\"raise\": %s, \"number\": %d}".formatted(raise, number), entity);
    }

    private void receive(Mqtt5Publish message) {
        long now = System.nanoTime();
        try {
            JsonNode json = JsonMappers.PLAIN.readTree(message.getPayloadAsBytes());
            if (message.getTopic().toString().equals(TOPIC)) {
                deliveries.answered(json.path("number").asLong(), now);
            } else {
                events.answered(json.at("/payload/number").asLong(), now);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Each SUBSCRIBE replaces the subscription before it. */
    private void subscribe(MqttTestClient client) {
        long number = subscribed++;
        String descriptor = NEIGHBORHOOD.formatted(zone, 1 + number % 200).replace('\n', ' ');
        subacks.sent(number, System.nanoTime());
        try {
            client.async()
                    .subscribe(MqttPackets.subscription(
                            "probe/nothing",
                            MqttQos.AT_LEAST_ONCE,
                            UserPropertyNames.DEFAULT.neighborhood(),
                            descriptor))
                    .get();
            subacks.answered(number, System.nanoTime());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException e) {
            // The subscription was refused, or the connection ended. The wait lasts until a later one is granted.
            return;
        }
    }

    /** Returns whether all requests from before this {@link System#nanoTime} have been answered. */
    boolean isAnsweredUpTo(long time) {
        return deliveries.isAnsweredUpTo(time) && events.isAnsweredUpTo(time) && subacks.isAnsweredUpTo(time);
    }

    /** Returns the longest delays since the last call in seconds, by what has waited, such as {@code SUBACKs}. */
    Map<String, Double> takeLongest() {
        Map<String, Double> longest = new LinkedHashMap<>();
        longest.put("deliveries", deliveries.takeLongest());
        longest.put("SUBACKs", subacks.takeLongest());
        if (withEvents) {
            longest.put("events", events.takeLongest());
        }
        return longest;
    }

    @Override
    public void close() {
        threads.shutdownNow();
        clients.close();
    }
}
