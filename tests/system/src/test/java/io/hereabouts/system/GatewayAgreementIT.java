package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.connectors.source.KafkaPublications;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.ProcessHealth;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.system.Town.Arrival;
import io.hereabouts.system.Town.Message;
import io.hereabouts.system.Town.Place;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the messages of a {@link Town} through gateways that stand at the depot, and without {@code locates-client}.
 * All answers must be those of the model, which knows no gateways. A geofence must also receive the messages about
 * exactly those points of the world model that a search of the state finds in it.
 */
class GatewayAgreementIT {

    private static final int ROUNDS = 2;
    private static final int MAX_AGE = Town.LAG / 2;
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> POINTS =
            Town.ENTITIES.stream().filter(Town.FIXED::containsKey).toList();

    private final TownModel model = new TownModel(MAX_AGE);
    private final ConsoleAnswers answers = new ConsoleAnswers(() -> this.api, MAX_AGE);
    private final Agreement agreement = new Agreement(model, answers, MAX_AGE);
    private final Map<String, MqttTestClient> gateways = new HashMap<>();
    private final Map<Place, MqttTestClient> geofences = new HashMap<>();
    private Cluster cluster;
    private EmbeddedStack stack;
    private ApiClient api;
    private MqttTestClient office;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory, 1);
        cluster.applyRules(Town.rules(MAX_AGE, MAX_AGE, Town.STATE_ALARMS).replace(", locates-client: true", ""));
        stack = cluster.startStack(Town.world().entrySet().stream()
                .map(site -> TrackerDriver.site(site.getKey(), site.getValue(), Map.of()))
                .toList());
        // The tracker's timers run only while an edge serves.
        stack.serve(
                cluster.add(OpsEndpoint.open(Settings.opsAddress(cluster.settings()), new ProcessHealth(List.of()))));
        api = new ApiClient(stack.startConsole(cluster.meters).url(), "Content-Type", "application/json");
        office = cluster.add(MqttTestClient.connected(stack.mqttPort(), "office", this::observe));
        office.subscribe("$hereabouts/aggregates/#", AT_LEAST_ONCE);
        office.subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
        for (Place district : Town.DISTRICTS) {
            MqttTestClient client = cluster.add(MqttTestClient.connected(stack.mqttPort(), "in-" + geofences.size()));
            client.subscribe("town/#", AT_LEAST_ONCE, "geofence", "ENTITY (" + district.id() + ")");
            geofences.put(district, client);
        }
        stack.startTracker(cluster.meters);
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldMoveNoEntityToItsGatewayAndLocateMessagesWhereTheStateHasTheirEntity() throws Exception {
        Town town = new Town(Long.getLong("hereabouts.agreement.seed", 1));
        long start = now() - (long) ROUNDS * Town.ROUND;
        for (int round = 1; round <= ROUNDS; round++) {
            long end = start + (long) round * Town.ROUND;
            town.round(end - Town.ROUND).stream().map(Arrival::message).forEach(this::send);
            await("round " + round)
                    .atMost(TIMEOUT)
                    .pollInterval(Duration.ofMillis(500))
                    .untilAsserted(() -> agreement.check(start, end, now(), Town.STATE_ALARMS));
        }

        // The van was imported in the east. A new edge and a source learn only from the state that it is in the west.
        office.publish("town/van/1/main", AT_LEAST_ONCE, "{}", "location", Town.point(13.4095));
        Place west = Town.DISTRICTS.getFirst();
        await().atMost(TIMEOUT).until(() -> answers.state(Map.of()).toString().contains("[13.4095,"));
        MqttTestClient cold =
                cluster.add(MqttTestClient.connected(cluster.startEdge("cold").port(), "cold"));
        try (PublicationSink source = new KafkaPublications(cluster.settings(), cluster.topics).openUnchecked()) {
            for (String entity : POINTS) {
                String topic = "town/" + entity + "/main";
                gatewayOf(entity).publish(topic, AT_LEAST_ONCE, "probe of a gateway about " + entity);
                cold.publish(topic, AT_LEAST_ONCE, "probe of a new edge about " + entity);
                source.send(
                        EntityId.of(entity),
                        PublicationSink.command("test", topic, "probe of a source about " + entity)
                                .build());
            }
            source.flush();
        }

        assertThat(pointsWithin(west)).contains("van/1");
        for (Place district : Town.DISTRICTS) {
            office.publish("town/end", AT_LEAST_ONCE, "end", "location", Town.point(district.west() + 0.001));
            MqttTestClient geofence = geofences.get(district);
            await().until(() -> geofence.payloads().contains("end"));
            assertThat(geofence.payloads())
                    .filteredOn(payload -> payload.startsWith("probe"))
                    .isNotEmpty()
                    .containsExactlyInAnyOrderElementsOf(pointsWithin(district).stream()
                            .flatMap(entity -> List.of("gateway", "new edge", "source").stream()
                                    .map(way -> "probe of a " + way + " about " + entity))
                            .toList());
        }
    }

    private List<String> pointsWithin(Place district) throws Exception {
        return answers.state(Map.of("within", "ENTITY (" + district.id() + ")"))
                .valueStream()
                .map(feature -> feature.path("id").asText())
                .filter(POINTS::contains)
                .toList();
    }

    /** An entity without any position would follow its gateway, like a phone, so the office sends its messages. */
    private void send(Message message) {
        List<String> properties = new ArrayList<>(List.of("event-time", Agreement.timestamp(message.time())));
        message.lon().ifPresent(lon -> properties.addAll(List.of("location", Town.point(lon))));
        if (message.replayed()) {
            properties.addAll(List.of("replayed", "true"));
        }
        String entity = message.entity();
        Optional<Double> position = TownModel.position(entity, model.messages(entity, false));
        MqttTestClient client = position.isPresent() ? gatewayOf(entity) : office;
        client.publish(message.topic(), AT_LEAST_ONCE, message.payload(), properties.toArray(String[]::new));
        model.add(message, now());
    }

    /** Each entity has a gateway of its own, because a client that names several entities moves none anyway. */
    private MqttTestClient gatewayOf(String entity) {
        return gateways.computeIfAbsent(entity, absent -> {
            MqttTestClient client = cluster.add(MqttTestClient.connected(stack.mqttPort(), entity.replace('/', '-')));
            client.publish("hereabouts/location", AT_LEAST_ONCE, Town.point(Town.FIXED.get(Town.DEPOT.id())));
            return client;
        });
    }

    private void observe(Mqtt5Publish publish) {
        agreement.onPublication(
                publish.getTopic().toString(),
                new String(publish.getPayloadAsBytes(), UTF_8),
                propertyValues(publish, "replayed").contains("true"));
    }

    private static long now() {
        return Instant.now().getEpochSecond();
    }
}
