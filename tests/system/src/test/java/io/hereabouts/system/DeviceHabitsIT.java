package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt3.Mqtt3BlockingClient;
import com.hivemq.client.mqtt.mqtt3.Mqtt3Client;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Follows messages that have the habits of real devices through the ready rules, to the state and the history. */
class DeviceHabitsIT {

    @SuppressWarnings("TimeInStaticInitializer") // the tests share one stack, and so one time
    private static final Instant NOW = Instant.now().truncatedTo(ChronoUnit.SECONDS);

    private static Cluster cluster;
    private static EmbeddedStack stack;
    private static ApiClient api;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory, 1);
        stack = cluster.startStack(List.of());
        stack.startTracker(cluster.meters);
        api = new ApiClient(stack.startConsole(cluster.meters).url(), "Content-Type", "application/json");
        cluster.applyRules(Files.readString(Path.of("../../docs/examples/devices.yaml"))
                + "history: {all: {}}\nalarms: {sos: {raise: \"payload.attributes.alarm == 'sos'\"}}");
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void shouldRecordEachSosOfAParkedVanAtItsOwnTimeAndKeepTheFixOld() {
        MqttTestClient dispatcher = cluster.add(MqttTestClient.connected(stack.mqttPort(), "dispatcher"));
        dispatcher.subscribe("readings/vehicle/#", MqttQos.AT_LEAST_ONCE, "geofence", "CIRCLE (8.6 49.4, 100)");
        Instant parked = NOW.minus(Duration.ofHours(5));
        String position = """
                {'device': {'uniqueId': '9'}, 'position': {'fixTime': '%s', 'deviceTime': '%s', 'serverTime': '%2$s',
                 'valid': true, 'longitude': 8.6, 'latitude': 49.4, 'speed': 3, 'attributes': {'sos': %s}}}""";
        publish("server", "traccar", position.formatted(parked, parked, "0"));
        for (int secondsAgo : List.of(20, 10, 0)) {
            publish("server", "traccar", position.formatted(parked, NOW.minusSeconds(secondsAgo), "1, 'alarm': 'sos'"));
        }

        eventually(() -> assertThat(series("vehicle/9", "attributes.sos"))
                .containsExactly(row(5 * 3600, 0), row(20, 1), row(10, 1), row(0, 1)));
        eventually(() -> {
            JsonNode state = state("vehicle/9");
            assertThat(Instant.parse(state.path("fixTime").asText())).isEqualTo(parked);
            assertThat(Instant.parse(state.at("/payloads/0/time").asText())).isEqualTo(NOW);
            assertThat(state.path("alarms").toString())
                    .contains("sos", NOW.minusSeconds(20).toString().replace("Z", ""));
            assertThat(series("vehicle/9", "knots")).containsExactly(row(5 * 3600, 3));
            assertThat(api.expect(200, "GET", "history/track/vehicle%2F9?" + range(), "")
                            .path("features"))
                    .map(fix -> Instant.parse(fix.at("/properties/time").asText()))
                    .containsExactly(parked);
            assertThat(dispatcher.received())
                    .map(each -> Instant.parse(MqttPackets.propertyValue(each, "event-time")))
                    .containsExactly(parked, NOW.minusSeconds(20), NOW.minusSeconds(10), NOW);
        });
    }

    @Test
    void shouldStoreTelemetryOnceThatSeveralGatewaysHear() {
        String packet = "{'from': 5, 'id': %d, 'type': 'telemetry', 'timestamp': %d, 'payload': {'voltage': %d}}";
        long now = NOW.getEpochSecond();
        publish("a", "msh/US/2/json/LongFast/!a", packet.formatted(1, now - 60, 4));
        publish("b", "msh/US/2/json/LongFast/!b", packet.formatted(1, now - 57, 4));
        publish("c", "msh/US/2/json/LongFast/!c", packet.formatted(1, 0, 4));
        publish("a", "msh/US/2/json/LongFast/!a", packet.formatted(2, now - 30, 4));
        // A gateway without a clock hears the next packet first.
        publish("c", "msh/US/2/json/LongFast/!c", packet.formatted(3, 0, 3));
        publish("a", "msh/US/2/json/LongFast/!a", packet.formatted(3, now - 20, 3));
        publish("a", "msh/US/2/json/LongFast/!a", packet.formatted(4, now - 10, 2));

        eventually(() -> assertThat(series("node/5", "voltage"))
                .hasSize(4)
                .startsWith(row(60, 4), row(30, 4), row(10, 2))
                .last()
                .asString()
                .endsWith(" 1 3.0"));
        eventually(() -> assertThat(
                        state("node/5").at("/payloads/0/payload/voltage").asInt())
                .isEqualTo(3));
    }

    @Test
    void shouldRecordEveryValueOfASenmlPackAtItsTime() {
        publish("box", "senml/7", """
                [{'bn': 'urn:dev:mac:02a1:', 'bt': %d, 'bu': 'Cel', 'bv': 20, 'n': 'inside', 't': -20, 'v': 1},
                 {'n': 'outside', 't': -20, 'v': -15}, {'n': 'inside', 't': -10, 'v': 2}, {'n': 'inside', 'v': 3},
                 {'bv': 0, 'u': 'lon', 'v': 9.5}, {'u': 'lat', 'v': 50.5}]""".formatted(NOW.getEpochSecond()));

        eventually(() -> {
            assertThat(series("box/7", "inside")).containsExactly(row(20, 21), row(10, 22), row(0, 23));
            assertThat(series("box/7", "outside")).containsExactly(row(20, 5));
            JsonNode state = state("box/7");
            assertThat(state.at("/payloads/0/payload").toString()).contains("\"inside\":23", "\"outside\":5");
            assertThat(Instant.parse(state.path("fixTime").asText())).isEqualTo(NOW);
        });
    }

    @Test
    void shouldKeepTheRawPayloadOfAnUplinkThatNobodyHasDecoded() {
        publish("server", "v3/farm/devices/cow/up", """
                {'end_device_ids': {'device_id': 'cow'}, 'received_at': '%s',
                 'uplink_message': {'f_port': 2, 'frm_payload': 'AQID'}}""".formatted(NOW));
        publish(
                "server",
                "application/1/device/a1/event/up",
                "{'time': '%s', 'fPort': 2, 'data': 'BAUG'}".formatted(NOW));

        eventually(() -> {
            assertThat(state("lora/cow").at("/payloads/0/payload/frm_payload").asText())
                    .isEqualTo("AQID");
            assertThat(state("lora/a1").at("/payloads/0/payload/data").asText()).isEqualTo("BAUG");
            assertThat(series("lora/cow", "f_port")).containsExactly(row(0, 2));
            assertThat(series("lora/a1", "fPort")).containsExactly(row(0, 2));
        });
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(Duration.ofMinutes(1)).untilAsserted(assertion);
    }

    private static JsonNode state(String entity) throws Exception {
        return api.expect(200, "GET", "state/" + entity.replace("/", "%2F"), "").path("properties");
    }

    private static String range() {
        return "from=" + NOW.minus(Duration.ofHours(6)) + "&to=" + NOW.plus(Duration.ofMinutes(30));
    }

    /** Returns the start, the count and the mean of each step of 5 s that has a value. */
    private static List<String> series(String entity, String field) throws Exception {
        String query = "history/series?step=5&entity=%s&field=%s&%s".formatted(entity, field, range());
        return api.expect(200, "GET", query, "")
                .path("series")
                .valueStream()
                .map(step -> Instant.parse(step.path("time").asText()).getEpochSecond() + " "
                        + step.path("count").asInt() + " " + step.path("mean").asDouble())
                .toList();
    }

    private static String row(int secondsAgo, double value) {
        return (NOW.getEpochSecond() - secondsAgo) / 5 * 5 + " 1 " + value;
    }

    private static void publish(String client, String topic, String json) {
        Mqtt3BlockingClient device = Mqtt3Client.builder()
                .identifier(client)
                .serverPort(stack.mqttPort())
                .buildBlocking();
        device.connect();
        device.publishWith()
                .topic(topic)
                .qos(MqttQos.AT_LEAST_ONCE)
                .payload(json.replace('\'', '"').getBytes(UTF_8))
                .send();
        device.disconnect();
    }
}
