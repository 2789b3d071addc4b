package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.Http;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Starts the stack of {@code up} with PostGIS on a data directory that was used without it. */
final class PostgisMoveIT {

    private static final String RULES = """
            publish: [{topic: 'fleet/{id}', entity: 'bus/{id}', location: {lon: /lon, lat: /lat}}]
            collections: {depots: {topic: 'fleet/#', geofences: {stages: [{categories: [depot]}]}, distance: 50}}
            history: {fleet: {topic: 'fleet/#'}}
            """;

    private final Map<String, String> settings =
            new HashMap<>(Map.of("kafka.port", "0", "mqtt.port", "0", "console.port", "0", "topics.partitions", "1"));
    private final String range =
            "from=" + Instant.now().minusSeconds(3_600) + "&to=" + Instant.now().plusSeconds(3_600);
    private final String series = "history/series?entity=bus/7&field=n&step=86400&" + range;
    private int consolePort;

    @Test
    void shouldAnswerAlikeAndCauseNoEventAfterAnInterruptedMove(@TempDir Path directory) throws Exception {
        settings.put("data", directory.resolve("data").toString());
        settings.put(
                "rules.file",
                Files.writeString(directory.resolve("rules.yaml"), RULES).toString());
        Path depots = Files.writeString(
                directory.resolve("depots.csv"), "id,name,lon,lat\n1,Gärtnerei,13.4,52.5\n2,Süd,13.5,52.4\n");
        List<JsonNode> before;
        int published = 0;
        try (EmbeddedStack stack = launch();
                MqttTestClient bus = MqttTestClient.connected(stack.mqttPort(), "bus")) {
            String command = "world import --id id --id-prefix depot/ --category depot --kafka " + stack.kafkaServers();
            CommandResult imported = CommandResult.of(command.split(" "), depots.toString());
            assertThat(imported.code()).as(imported.err()).isZero();
            // The fix is repeated, because the tracker may not have the depots yet.
            for (; get("events?entity=bus/7&" + range).findValues("event").isEmpty(); published++) {
                park(bus, published);
                awaitRecorded(published + 1);
            }
            before = answers();
            try (Admin admin = Admin.create(stack.wiring().kafka().base("test"))) {
                var publications = new TopicPartition(stack.wiring().topics().publications(), 0);
                admin.deleteRecords(Map.of(publications, RecordsToDelete.beforeOffset(1)))
                        .all()
                        .get();
            }
        }
        // A restored backup can note an unfinished move to a database that has recorded since.
        TestPostgis.Database used = interruptMove();
        used.sql("UPDATE history_data.checkpoints SET watermark = watermark + interval '1 day'");
        assertThatThrownBy(() -> launch().close()).hasMessageContaining("already has entities or a history");

        TestPostgis.Database database = interruptMove();
        database.sql(
                "INSERT INTO hereabouts.entity (id, geom, categories) VALUES ('x', 'SRID=4326;POINT(1 2)', '{x}')");

        try (EmbeddedStack stack = launch();
                MqttTestClient bus = MqttTestClient.connected(stack.mqttPort(), "bus")) {
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(answers()).isEqualTo(before));
            bus.subscribe("$hereabouts/events/#", AT_LEAST_ONCE);
            park(bus, published);
            bus.publish("fleet/8", AT_LEAST_ONCE, "{\"lon\": 13.5, \"lat\": 52.4}");

            awaitRecorded(published + 1);
            await().atMost(Duration.ofMinutes(1))
                    .until(
                            () -> database.sql("SELECT string_agg(event || ' ' || entity, ', ' ORDER BY id)"
                                    + " FROM history.events"),
                            "enter bus/7, enter bus/8"::equals);
            assertThat(bus.payloads()).noneMatch(event -> event.contains("bus/7"));
            assertThat(database.sql("SELECT string_agg(id, ' ' ORDER BY id) FROM hereabouts.entity"))
                    .isEqualTo("depot/1 depot/2");
        }
        assertThat(directory.resolve("data/history")).isEmptyDirectory();
    }

    /** Selects a new database in the settings, and returns it with a part of the history. */
    private TestPostgis.Database interruptMove() {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        settings.putAll(Map.of(
                "world.kind", "postgis",
                "world.postgis.url", database.url(),
                "world.postgis.user", database.user(),
                "world.postgis.password", database.password()));
        assertThatThrownBy(() -> launch(line -> {
                    if (line.contains("(visits)")) {
                        throw new IllegalStateException("interrupted");
                    }
                }))
                .hasMessageContaining("interrupted");
        return database;
    }

    private EmbeddedStack launch() throws Exception {
        return launch(line -> {});
    }

    private EmbeddedStack launch(Consumer<String> progress) throws Exception {
        EmbeddedStack stack = EmbeddedStack.launchWithTracker(
                Settings.load(Optional.empty(), settings, Map.of()),
                new SimpleMeterRegistry(),
                List.of(),
                EmbeddedStack.healthWithTrackerAndConsole(),
                progress);
        consolePort = stack.startConsole(new SimpleMeterRegistry()).url().getPort();
        stack.awaitTracker();
        return stack;
    }

    private static void park(MqttTestClient bus, int number) {
        bus.publish("fleet/7", AT_LEAST_ONCE, "{\"lon\": 13.4, \"lat\": 52.5, \"n\": " + number + "}");
    }

    private void awaitRecorded(int messages) {
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(get(series).path("series").findValues("count").stream()
                                .mapToInt(JsonNode::asInt)
                                .sum())
                        .isEqualTo(messages));
    }

    /** Returns the answers without the parts that advance with the clock. */
    private List<JsonNode> answers() throws Exception {
        List<JsonNode> answers = new ArrayList<>();
        for (String request : List.of(
                "entities/depot/1",
                series,
                "events?entity=bus/7&" + range,
                "history/visits?geofence=depot/1&" + range,
                "history/track/bus/7?" + range)) {
            JsonNode answer = get(request);
            answer.findParents("lagSeconds")
                    .forEach(status -> ((ObjectNode) status).remove(List.of("lagSeconds", "until")));
            answers.add(answer);
        }
        return answers;
    }

    private JsonNode get(String request) throws Exception {
        var response = new Http(consolePort).get("/api/" + request);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return new ObjectMapper().readTree(response.body());
    }
}
