package io.hereabouts.cli.demo;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.demo.DemoBuses.Bus;
import io.hereabouts.cli.demo.town.BusLine;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * Publishes roadworks as retained messages with a geofence and an expiry. Each bus has an MQTT client that reports its
 * location, and therefore receives such a message when the bus approaches. Only one thread at a time may call it.
 */
final class DemoRoadworks {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final int SITES = 4;
    private static final int SECONDS_BETWEEN_SITES = 45;
    private static final int WARNING_METERS = 100;
    private static final int WARNING_SECONDS = 20;

    private final List<Bus> buses;
    private final Mqtt5AsyncClient publisher;
    private final Map<Bus, Mqtt5AsyncClient> clients = new HashMap<>();
    private final Map<Bus, Long> warnedAt = new ConcurrentHashMap<>();
    private volatile long second;

    DemoRoadworks(List<Bus> buses, Mqtt5ClientBuilder edge, Mqtt5AsyncClient publisher) {
        this.buses = buses;
        this.publisher = publisher;
        buses.forEach(bus -> clients.put(bus, edge.identifier(bus.id).buildAsync()));
    }

    /** Connects the clients of the buses, and subscribes them to the roadworks. */
    void start(Consumer<String> print) {
        clients.forEach((bus, client) -> client.publishes(MqttGlobalPublishFilter.ALL, message -> {
            warnedAt.put(bus, second);
            print.accept(String.format("%-12s %-18s %s", bus.id, message.getTopic(), "is near"));
        }));
        clients.values().stream()
                .map(client -> client.connect()
                        .thenCompose(connected -> client.subscribeWith()
                                .topicFilter("roadworks/#")
                                .qos(MqttQos.AT_MOST_ONCE)
                                .send()))
                .toList()
                .forEach(CompletableFuture::join);
    }

    /** Moves the clients to where their buses are in this second of the demo, and opens new roadworks if it is time. */
    void advanceTo(long second) {
        this.second = second;
        if (second % SECONDS_BETWEEN_SITES == 0) {
            open(second / SECONDS_BETWEEN_SITES);
        }
        clients.forEach((bus, client) -> {
            if (second < bus.reports) {
                var _ = client.publishWith()
                        .topic("hereabouts/location")
                        .payload(bus.reportAt(second).location().toString().getBytes(StandardCharsets.UTF_8))
                        .send();
            }
        });
    }

    /** Opens roadworks on the way of a bus, outside its range. They expire when their id is needed again. */
    private void open(long number) {
        Bus bus = buses.get((int) (number * 5 % buses.size()));
        Location now = bus.reportAt(second).location();
        BusLine.Report site = LongStream.range(second, second + bus.line.trip().size())
                .mapToObj(bus::reportAt)
                .filter(report -> report.location().distance(now) > 1.3 * WARNING_METERS)
                .findFirst()
                .orElseThrow();
        String id = "roadworks/" + (number % SITES + 1);
        var report = Mqtt5Publish.builder()
                .topic("construction/" + id)
                .payload(("{\"title\":\"Roadworks near " + site.nextStop() + "\"}").getBytes(StandardCharsets.UTF_8))
                .userProperties()
                .add(NAMES.entity(), id)
                .add(NAMES.location(), site.location().toString())
                .applyUserProperties()
                .build();
        Mqtt5Publish warning = report.extend()
                .topic(id)
                .retain(true)
                .messageExpiryInterval(SITES * SECONDS_BETWEEN_SITES)
                .userProperties(report.getUserProperties()
                        .extend()
                        .add(NAMES.geofence(), "AROUND (" + WARNING_METERS + ")")
                        .build())
                .build();
        // The report puts the roadworks on the map, which does not show a message that has a geofence.
        var _ = CompletableFuture.allOf(publisher.publish(report), publisher.publish(warning));
    }

    /** Returns whether the bus has received a message about roadworks in the last seconds. */
    boolean isWarned(Bus bus) {
        Long at = warnedAt.get(bus);
        return at != null && second - at < WARNING_SECONDS;
    }

    void stop() {
        clients.values()
                .forEach(client -> client.disconnect().exceptionally(e -> null).join());
    }
}
