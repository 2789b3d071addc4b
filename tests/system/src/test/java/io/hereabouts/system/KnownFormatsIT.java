package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt3.Mqtt3BlockingClient;
import com.hivemq.client.mqtt.mqtt3.Mqtt3Client;
import io.hereabouts.cli.CommandResult;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the ready rules of docs/examples/devices.yaml with devices that speak MQTT 3.1.1. The messages of formats.jsonl
 * are dated 2027-01-01. The history keeps a message by its arrival, so their age matters only after 1,000 weeks.
 */
class KnownFormatsIT {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** A reading that a format's messages must give. It has one field, and may lack the position and the time. */
    private record Expected(JsonNode json) {
        String entity() {
            return json.path("entity").asText();
        }

        String field() {
            return json.path("fields").fieldNames().next();
        }

        double value() {
            return json.path("fields").path(field()).asDouble();
        }

        String alarm() {
            return field() + "-" + String.valueOf(value()).replace('.', '-');
        }

        /** A series counts true as 1, and formats.jsonl does the same. */
        String rule() {
            String raise = "payload." + field() + " == " + (value() == 1 ? "true" : value());
            return "  " + alarm() + ": {raise: '" + raise + "'}\n";
        }
    }

    @TempDir
    Path directory;

    private Cluster cluster;
    private Cluster.FullStack stack;
    private URI console;
    private ApiClient api;

    @BeforeEach
    void start() throws Exception {
        cluster = new Cluster(directory, 1);
        stack = cluster.startFullStack(List.of());
        console = stack.console().url();
        api = new ApiClient(console, "Content-Type", "application/json");
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldGiveEachFormatAStateAnAlarmAndASeries() throws Exception {
        List<JsonNode> formats = JSON.readerFor(JsonNode.class)
                .<JsonNode>readValues(
                        Path.of("src/test/resources/formats.jsonl").toFile())
                .readAll();
        List<Expected> readings = new ArrayList<>();
        formats.forEach(format -> format.path("expected").forEach(each -> readings.add(new Expected(each))));
        assertThat(formats).hasSize(20);
        cluster.applyRules(Files.readString(Path.of("../../docs/examples/devices.yaml"))
                + "history: {all: {}}\nalarms:\n"
                + readings.stream().map(Expected::rule).distinct().collect(Collectors.joining()));

        for (JsonNode format : formats) {
            for (JsonNode message : format.path("messages")) {
                publish(message.path("client").asText(), message.path("topic").asText(), payloadOf(message));
            }
        }

        Map<String, Expected> latest = new LinkedHashMap<>();
        readings.forEach(reading -> latest.put(reading.entity(), reading));
        latest.values().forEach(reading -> await().atMost(TIMEOUT).untilAsserted(() -> assertState(reading)));
        readings.forEach(reading -> await().atMost(TIMEOUT).untilAsserted(() -> assertSeries(reading)));
        assertThat(api.expect(200, "GET", "devices/unrecognized", "")).allMatch(JsonNode::isEmpty);
    }

    private void assertState(Expected expected) throws Exception {
        JsonNode state = api.expect(200, "GET", "state/" + encoded(expected.entity()), "");
        JsonNode properties = state.path("properties");
        String what = state.toString();
        if (expected.json().hasNonNull("lon")) {
            assertThat(state.at("/geometry/coordinates/0").asDouble())
                    .as(what)
                    .isCloseTo(expected.json().path("lon").asDouble(), within(1e-7));
            assertThat(state.at("/geometry/coordinates/1").asDouble())
                    .as(what)
                    .isCloseTo(expected.json().path("lat").asDouble(), within(1e-7));
        } else {
            assertThat(state.path("geometry").isNull()).as(what).isTrue();
        }
        if (expected.json().hasNonNull("time")) {
            assertThat(Instant.parse(properties.path("eventTime").asText()))
                    .as(what)
                    .isEqualTo(expected.json().path("time").asText());
        }
        assertThat(properties.path("payloads"))
                .as(what)
                .anyMatch(each -> each.path("payload").path(expected.field()).asDouble() == expected.value());
        assertThat(properties.path("alarms").toString()).as(what).contains('"' + expected.alarm() + '"');
    }

    private void assertSeries(Expected expected) throws Exception {
        Instant from = expected.json().hasNonNull("time")
                ? Instant.parse(expected.json().path("time").asText())
                : Instant.now().minus(Duration.ofMinutes(10));
        Instant to = expected.json().hasNonNull("time") ? from.plusSeconds(1) : Instant.now();
        String query = "history/series?step=1&entity=%s&field=%s&from=%s&to=%s"
                .formatted(encoded(expected.entity()), expected.field(), from, to);
        assertThat(api.expect(200, "GET", query, "").path("series").findValues("mean"))
                .as(query)
                .map(JsonNode::asDouble)
                .containsExactly(expected.value());
    }

    @Test
    void shouldPreviewAListAndShowTheItemsThatAnEdgeLeavesOut() throws Exception {
        String topic = "gbfs/town/free_bike_status";
        String feed = """
                {"last_updated": %d, "data": {"bikes": [{"bike_id": "b1", "lon": 8.6, "lat": 49.4, "is_reserved": false},
                 {"lon": 8.7, "lat": 49.5}, {"bike_id": "b3", "lon": 8.8, "lat": 49.6,
                 "is_reserved": true, "is_disabled": false, "current_range_meters": 4100}]}}""".formatted(Instant.now().getEpochSecond());
        publish("feed", topic, feed.getBytes(UTF_8));
        try (Browser browser = new Browser()) {
            browser.follow(console + "#view=rules");
            browser.sees("#rules-list", "No rules yet");
            browser.sees(
                    "#unrecognized",
                    "gives 2 new publications",
                    "bike/b1",
                    "49.6° N, 8.8° E",
                    "Left out: item 1, to:",
                    "Without field disabled");

            browser.press("#unrecognized", "Edit");
            browser.press("dialog.sheet", "More options");
            browser.type("dialog.sheet [name=fields]", "{\"meters\": \"item.current_range_meters\"}");
            browser.sees("dialog.sheet .reading", "readings/bike/b3", "{\"meters\":4100}");
            browser.press("dialog.sheet", "Save");
            browser.sees("#rules-list", "Publishes each item of /data/bikes");
            await().atMost(TIMEOUT)
                    .until(() -> api.expect(200, "GET", "rules/status", "")
                            .path("processes")
                            .valueStream()
                            .allMatch(process -> process.path("version").asInt() == 1));
            publish("feed", topic, feed.getBytes(UTF_8));

            browser.sees(
                    "#rules-list",
                    "This rule has left out 1 item",
                    "item 1 of a message on " + topic,
                    "item.bike_id has no value");
        }
        assertThat(doctor()).containsPattern("WARNING +publish .* has left out 1 item");
        cluster.add(MqttTestClient.connected(stack.mqttPort(), "app")).subscribe("readings/#", MqttQos.AT_LEAST_ONCE);
        JsonNode explanation = api.expect(200, "POST", "explain", "{'client': 'app', 'topic': '" + topic + "'}");
        assertThat(explanation.path("verdict").toString()).contains("this answer is about the unchanged message");

        cluster.applyRules("publish: []");
        await().until(() -> api.expect(200, "GET", "devices/unrecognized", "")
                .path("problems")
                .isEmpty());
    }

    @Test
    @Tag("slow")
    void shouldOfferToEditButNotToAcceptARuleForALargeListOfAnUnknownFormat() throws Exception {
        String feed = IntStream.range(0, 2_000)
                .mapToObj("\"P%d\": {\"lat\": 49.4, \"lon\": 8.6, \"free\": 3}"::formatted)
                .collect(Collectors.joining(",", "{\"garages\": {", "}}"));
        publish("feed", "parking", feed.getBytes(UTF_8));
        try (Browser browser = new Browser()) {
            browser.follow(console + "#view=rules");
            browser.sees("#unrecognized", "has a list at /garages", "garage/P0");
            browser.sees("#unrecognized .chips:has(> button.primary:first-child + button + span)", "Edit", "Ignore");

            browser.press("#unrecognized", "Edit");
            browser.sees("dialog.sheet .reading", "gives 2,000 new publications");
            browser.press("dialog.sheet", "Save");
            browser.sees("#rules-list", "Publishes each item of /garages");
        }
    }

    private String doctor() {
        List<String> arguments = new ArrayList<>(List.of("doctor", "-p", String.valueOf(stack.mqttPort())));
        cluster.settingsByKey().forEach((key, value) -> arguments.addAll(List.of("--set", key + "=" + value)));
        return CommandResult.of(arguments.toArray(String[]::new)).out();
    }

    private static byte[] payloadOf(JsonNode message) throws IOException {
        if (message.has("base64")) {
            return Base64.getDecoder().decode(message.path("base64").asText());
        }
        return message.has("text")
                ? message.path("text").asText().getBytes(UTF_8)
                : JSON.writeValueAsBytes(message.path("json"));
    }

    private void publish(String client, String topic, byte[] payload) {
        Mqtt3BlockingClient device = Mqtt3Client.builder()
                .identifier(client)
                .serverPort(stack.mqttPort())
                .buildBlocking();
        device.connect();
        device.publishWith()
                .topic(topic)
                .qos(MqttQos.AT_LEAST_ONCE)
                .payload(payload)
                .send();
        device.disconnect();
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }
}
