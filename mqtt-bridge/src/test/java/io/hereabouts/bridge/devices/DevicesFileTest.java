package io.hereabouts.bridge.devices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DevicesFileTest {

    private static final String LOCATED = "publish: [{topic: t, location: {lon: /x, lat: /y, time: /t, accuracy: /a}}]";

    private static RuleReport report(String yaml, String topic, String payload) throws InvalidDocumentException {
        return RuleReport.of(
                DevicesFile.parse(yaml, DescriptorLimits.DEFAULT),
                new DeviceMessage(topic, StandardCharsets.UTF_8.encode(payload), "c1", "ann"));
    }

    private static RuleReport example(String topic, String payload) throws Exception {
        return report(Files.readString(Path.of("../docs/examples/devices.yaml")), topic, payload);
    }

    @ParameterizedTest
    @CsvSource({
        "tele/plug/SENSOR, sensor/plug",
        "tele/plug/LWT, sensor/plug",
        "cmnd/plug/POWER,",
        "porch/sensor/temperature/state, sensor/porch",
        "porch/switch/light/command,",
        "zigbee2mqtt/hall/lamp, zigbee/hall/lamp",
        "zigbee2mqtt/hall/lamp/availability, zigbee/hall/lamp",
        "zigbee2mqtt/hall/lamp/set,",
        "zigbee2mqtt/lamp/set/state,",
        "zigbee2mqtt/bridge/state,",
        "zigbee2mqtt,",
        "owntracks/ann/pixel, phone/ann",
        "owntracks/ann/pixel/cmd,"
    })
    void shouldFindTheEntityInTheTopicsOfTheExample(String topic, String entity) throws Exception {
        assertThat(example(topic, "21.5").entity()).isEqualTo(entity);
    }

    @Test
    void shouldReadAnUplinkOfTheThingsStack() throws Exception {
        RuleReport report = example(
                "v3/farm@ttn/devices/cow-7/up",
                """
                {"end_device_ids": {"device_id": "cow-7"}, "received_at": "2024-03-01T12:00:00.123456789Z",
                 "uplink_message": {"decoded_payload": {"latitude": 52.5, "longitude": 13.4}}}""");

        assertThat(report.entity()).isEqualTo("lora/cow-7");
        assertThat(report.location()).isEqualTo("POINT (13.4 52.5)");
        assertThat(report.time()).isEqualTo("2024-03-01T12:00:00.123Z");
    }

    @Test
    void shouldMatchAsATopicFilterDoes() {
        SplittableRandom random = new SplittableRandom(36);
        for (int i = 0; i < 20_000; i++) {
            String filter = levels(random, "a", "ab", "", "+") + (random.nextBoolean() ? "/#" : "");
            String topic = levels(random, "a", "ab", "");
            assertThat(new TopicPattern(filter).match(topic) != null)
                    .as("%s on %s", filter, topic)
                    .isEqualTo(TopicFilter.parse(filter).matches(topic));
        }
    }

    private static String levels(SplittableRandom random, String... words) {
        return random.ints(random.nextInt(2, 5), 0, words.length)
                .mapToObj(i -> words[i])
                .collect(Collectors.joining("/"));
    }

    @Test
    void shouldKnowClientIdAndUser() throws Exception {
        String yaml = "publish: [{topic: 'own/{username}', entity: '{username}/{clientid}/{/n/0}'}]";

        assertThat(report(yaml, "own/ann", "{\"n\": [7]}").entity()).isEqualTo("ann/c1/7");
        assertThat(report(yaml, "own/bob", "{\"n\": [7]}").rule()).isNull();
    }

    @ParameterizedTest
    @ValueSource(strings = {"1700000000", "1700000000000", "\"1700000000\"", "\"2023-11-14T23:13:20+01:00\""})
    void shouldReadTimes(String time) throws Exception {
        assertThat(report(LOCATED, "t", "{\"x\": \"1.5\", \"y\": 2, \"a\": 3, \"t\": " + time + "}"))
                .isEqualTo(
                        new RuleReport("publish[0] (t)", null, "POINT (1.5 2)", 3f, "2023-11-14T22:13:20Z", Map.of()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "1e999", "\"today\"", "\"+999999999-01-01T00:00:00Z\""})
    void shouldKeepTheLocationIfItsTimeIsInvalid(String time) throws Exception {
        RuleReport report = report(LOCATED, "t", "{\"x\": 1, \"y\": 2, \"a\": -1, \"t\": " + time + "}");

        assertThat(report.location()).isEqualTo("POINT (1 2)");
        assertThat(report.missing()).containsOnlyKeys("time", "accuracy");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "Offline", "[", "\0\0\0{", "{\"x\": null, \"y\": 1}", "{\"x\": \"\\n\", \"y\": 1}"})
    void shouldGoOnWithoutWhatThePayloadLacks(String payload) throws Exception {
        RuleReport report =
                report("publish: [{topic: t, entity: 'e/{/x}', location: {lon: /x, lat: /y}}]", "t", payload);

        assertThat(report.entity()).isNull();
        assertThat(report.location()).isNull();
        assertThat(report.missing()).containsOnlyKeys("entity", "location");
    }

    @Test
    void shouldReportEveryProblemWithItsLine() {
        String yaml =
                """
                publish:
                  - {topic: 'a/x{b}'}
                  - topic: 'a/{b}'
                    entity: '{c}'
                    location: {lon: lon}
                  - {topc: a}
                  - {topic: '{a...}/#'}
                subscriptions:
                  a/b: {geofence: 'AROUND (1)'}
                  c: {geofence: 'CIRCLE (1)'}
                """;

        assertThatThrownBy(() -> report(yaml, "a", ""))
                .hasMessageContainingAll(
                        "line 2: publish[0].topic: has 'x{b}'",
                        "line 4: publish[1].entity: has {c}",
                        "line 5: publish[1].location.lon: is 'lon', expected a JSON Pointer",
                        "line 5: publish[1].location.lat: is missing",
                        "line 6: publish[2].topc: unknown key",
                        "line 7: publish[3].topic: expected at most one",
                        "line 9: subscriptions.a/b: expected a name",
                        "line 10: subscriptions.c: geofence: expected CIRCLE");
        assertThatThrownBy(() -> report("publish:\n  - {topic: a/{b}}\n", "a", ""))
                .hasMessageContainingAll("line 2: ", "expected ',' or '}'");
    }
}
