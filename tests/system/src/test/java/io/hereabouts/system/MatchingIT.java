package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.bridge.Edge;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Published;
import io.hereabouts.testkit.oracle.Subscribed;
import io.hereabouts.testkit.stack.SharedStack;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the models of the papers spaPS and GeoBroker from MQTT client to MQTT client, across two edges. Each client
 * must receive exactly the messages that the {@link Oracle} computes for it by brute force.
 */
@Tag("core")
class MatchingIT {

    private static final SeededCity CITY = Cluster.CITY;

    @RegisterExtension
    static final SharedStack<TwoEdges> STACK = SharedStack.of(TwoEdges::new);

    private final Map<String, MqttTestClient> clients = new HashMap<>();
    private final List<Subscribed> subscriptions = new ArrayList<>();

    private TwoEdges edges;

    @BeforeEach
    void getStack() {
        edges = STACK.get();
    }

    @Test
    void shouldDeliverByNeighborhoodsWhatTheOracleExpects() throws Exception {
        DescriptorParser parser = new DescriptorParser(DescriptorLimits.DEFAULT);
        List<String> descriptors =
                List.of(CITY.oneStageDescriptor(), CITY.twoStageDescriptor(), CITY.booleanDescriptor());
        for (int i = 0; i < descriptors.size(); i++) {
            String descriptor = DescriptorParser.onOneLine(descriptors.get(i));
            for (String client : List.of("only-" + i, "all")) {
                String filter = edges.name(client.equals("all") ? "traffic/speed" : "traffic/#");
                subscribe(
                        Subscribed.neighborhood(client, filter, "n" + i, parser.parse(descriptor), 1),
                        "neighborhood",
                        descriptor);
            }
        }
        List<Published> publications = new ArrayList<>();
        for (PhysicalEntity entity : CITY.entities()) {
            for (String topic : List.of(edges.name("traffic/speed"), edges.name("traffic/count"))) {
                publications.add(new Published(
                        topic + " of " + entity.id(),
                        "publisher",
                        topic,
                        entity.id().value(),
                        1));
            }
        }

        assertDelivered(publications, new Oracle(CITY.entities(), subscriptions));
    }

    /** The area is 400 km wide, so that routers have to tell its regions apart. */
    @Test
    void shouldDeliverByGeofencesOfSubscriptionsAndMessagesWhatTheOracleExpects() {
        Random random = new Random(2020);
        Map<String, Location> locations = new HashMap<>();
        for (int i = 0; i < 12; i++) {
            String client = "hiker-" + i;
            Circle geofence = circle(random);
            Location location = location(random);
            subscribe(
                    Subscribed.fenced(client, edges.name("trail/#"), "near", geofence, 1),
                    "geofence",
                    GeofenceCodec.write(geofence));
            client(client).publish("hereabouts/location", AT_LEAST_ONCE, location.toString());
            locations.put(client, location);
        }
        Oracle oracle = new Oracle(List.of(), subscriptions);
        locations.forEach(oracle::locate);
        List<Published> publications = new ArrayList<>();
        for (int i = 0; i < 400; i++) {
            Circle geofence = i % 2 == 0 ? circle(random) : null;
            publications.add(new Published(
                    "report " + i, "publisher", edges.name("trail/mud"), "sensor/" + i, 1, location(random), geofence));
        }

        assertDelivered(publications, oracle);
    }

    private static Location location(Random random) {
        return new Location(random.nextDouble(8, 14), random.nextDouble(48, 52));
    }

    private static Circle circle(Random random) {
        return new Circle(location(random), random.nextInt(50_000, 200_000));
    }

    /** Returns the client with this id. New clients connect to the two edges in turn. */
    private MqttTestClient client(String id) {
        Edge edge = clients.size() % 2 == 0 ? edges.east : edges.west;
        return clients.computeIfAbsent(id, absent -> edges.client(edge.port(), id));
    }

    private void subscribe(Subscribed subscription, String property, String value) {
        subscriptions.add(subscription);
        client(subscription.client())
                .subscribe(
                        subscription.topicFilter(),
                        AT_LEAST_ONCE,
                        property,
                        value,
                        "neighborhood-id",
                        subscription.neighborhoodId());
    }

    private void assertDelivered(List<Published> publications, Oracle oracle) {
        String end = edges.name("end");
        List<Expected> expected = oracle.expect(publications);
        assertThat(expected).extracting(Expected::client).containsAll(clients.keySet());
        clients.values().forEach(client -> client.subscribe(end, AT_LEAST_ONCE));
        // Each partition ends with a marker, so no unexpected message can still be on its way after the markers.
        Collection<String> markers = publications.stream()
                .map(publication -> Objects.requireNonNull(publication.entity()))
                .collect(Collectors.toMap(
                        entity -> Partitions.partitionOf(EntityId.of(entity), edges.topics.partitions()),
                        entity -> entity,
                        (first, second) -> first))
                .values();

        try (MqttTestClient publisher = edges.client(edges.west.port(), "publisher")) {
            publications.stream()
                    .map(publication -> publisher.publishAsync(message(publication)))
                    .toList()
                    .forEach(ack -> assertThat(ack.join()).isEqualTo(Ack.SUCCESS));
            markers.forEach(entity -> publisher.publish(end, AT_LEAST_ONCE, entity, "entity", entity));
        }

        await().until(() ->
                clients.values().stream().allMatch(client -> client.payloads().containsAll(markers)));
        List<Expected> received = new ArrayList<>();
        clients.forEach((id, client) -> client.received().stream()
                .filter(copy -> !copy.getTopic().toString().equals(end))
                .forEach(copy -> received.add(new Expected(
                        MqttPackets.payload(copy),
                        id,
                        new TreeSet<>(MqttPackets.propertyValues(copy, "neighborhood-id")),
                        copy.getQos().getCode()))));
        assertThat(received).containsExactlyInAnyOrderElementsOf(expected);
    }

    private static Mqtt5Publish message(Published publication) {
        List<String> properties = new ArrayList<>(List.of("entity", String.valueOf(publication.entity())));
        if (publication.location() != null) {
            properties.addAll(List.of("location", publication.location().toString()));
        }
        if (publication.geofence() != null) {
            properties.addAll(List.of("geofence", GeofenceCodec.write(publication.geofence())));
        }
        return MqttPackets.message(
                publication.topic(), AT_LEAST_ONCE, publication.id(), properties.toArray(String[]::new));
    }
}
