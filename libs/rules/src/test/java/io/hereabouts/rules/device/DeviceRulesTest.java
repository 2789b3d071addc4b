package io.hereabouts.rules.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.edgeapi.RuleReport;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Reference;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.subscription.Constraint;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DeviceRulesTest {

    private static final String LOCATED = "publish: [{topic: t, location: {lon: /x, lat: /y, time: /t, accuracy: /a}}]";

    private static RuleReport report(String yaml, String topic, String payload) throws InvalidDocumentException {
        return RuleSet.parse(yaml, DescriptorLimits.DEFAULT)
                .devices()
                .report(new DeviceMessage(topic, StandardCharsets.UTF_8.encode(payload), "c1", "ann", 0));
    }

    private static RuleReport example(String topic, String payload) throws Exception {
        return report(Files.readString(Path.of("../../docs/examples/devices.yaml")), topic, payload);
    }

    private static DeviceRules near(String reference) throws InvalidDocumentException {
        String yaml = """
                subscriptions:
                  near:
                    neighborhood:
                      stages: [{references: ['%s'], categories: [road], filter: "properties.a != '{clientid}'"}]
                    content-filter: topic != '{clientid}'
                """;
        return RuleSet.parse(yaml.formatted(reference), DescriptorLimits.DEFAULT)
                .devices();
    }

    @ParameterizedTest
    @ValueSource(strings = {"7", "7\",\"zone/1", "7\"]},{\"categories\":[\"x", "\\", "$1", "{username}", "*", "' || '"})
    void shouldLetAClientIdChangeOnlyAReference(String client) throws Exception {
        DeviceRules rules = near("{username}/{clientid}");
        Constraint written =
                Objects.requireNonNull(rules.subscriptions().get("near")).constraint();

        Constraint own = rules.subscriptionFor("near", client, "ann").constraint();

        NeighborhoodDescriptor resolved = new DescriptorParser(DescriptorLimits.DEFAULT).parse(own.descriptor());
        assertThat(resolved.stages().get(0).references())
                .containsExactly(new Reference.ToEntity(EntityId.of("ann/" + client)));
        assertThat(own.neighborhood()).isEqualTo(resolved.id());
        assertThat(resolved.replaceInReferences(id -> "{username}/{clientid}").canonicalText())
                .isEqualTo(written.descriptor());
        assertThat(own.contentFilter()).isSameAs(written.contentFilter());
    }

    @ParameterizedTest
    @ValueSource(strings = {"ENTITY (zone/{clientid})", "AROUND (van/{username}, 500)"})
    void shouldRefuseAPlaceholderInAGeofence(String geofence) {
        String yaml = "subscriptions: {near: {geofence: '" + geofence + "'}}";

        assertThatThrownBy(() -> RuleSet.parse(yaml, DescriptorLimits.DEFAULT))
                .hasMessageContaining("subscriptions.near.geofence: has a placeholder");
    }

    @Test
    void shouldRefuseAClientWithoutAValueForAPlaceholder() {
        assertThatThrownBy(() -> near("zone/{username}").subscriptionFor("near", "c", ""))
                .hasMessageContaining("{username} needs a user");
        assertThatThrownBy(() -> near("zone/{clientid}").subscriptionFor("near", "c".repeat(300), null))
                .hasMessageContaining("entity id has 305 bytes");
    }

    @ParameterizedTest
    @CsvSource({
        "tele/plug/STATE, sensor/plug",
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
        "owntracks/ann/pixel/cmd,"
    })
    void shouldFindTheEntityInTheTopicsOfTheExample(String topic, String entity) throws Exception {
        assertThat(example(topic, "21.5").entity()).isEqualTo(entity);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"time: /t", "time: /t, location: {lon: /x, lat: /y}", "location: {lon: /x, lat: /y, time: /t}"})
    void shouldReadTheTimeOfAMessageWithoutAPosition(String keys) throws Exception {
        String yaml = "publish: [{topic: t, " + keys + "}]";

        assertThat(report(yaml, "t", "{\"x\": 0, \"y\": 0, \"t\": 1700000000}").time())
                .isEqualTo("2023-11-14T22:13:20Z");
        assertThat(report(yaml, "t", "{}").missing()).containsOnlyKeys(keys.contains("location") ? "location" : "time");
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
    @ValueSource(
            strings = {
                "1700000000",
                "1700000000000",
                "\"1700000000\"",
                "1.7e9",
                "20231114221320",
                "\"20231114221320\"",
                "\"2023-11-14T22:13:20+0000\"",
                "\"2023-11-14T23:13:20+01:00\""
            })
    void shouldReadTimes(String time) throws Exception {
        assertThat(report(LOCATED, "t", "{\"x\": \"1.5\", \"y\": 2, \"a\": 3, \"t\": " + time + "}"))
                .isEqualTo(new RuleReport(
                        "publish[0] (t)", null, "POINT (1.5 2)", 3f, "2023-11-14T22:13:20Z", Map.of(), null));
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "1e999", "231114221320", "\"today\"", "\"+999999999-01-01T00:00:00Z\""})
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

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        payload.pos.split(',')[1] | payload.pos.split(',')[0] | {"pos": "48.1, 11.5"}
        text.split(';')[1].replace(',', '.') | text.split(';')[0].replace(',', '.') | 48,1;11,5
        payload.x / 1e7 | /y | {"x": 115000000, "y": 48.1}
        11.5 | int(text.substring(0, 2)) + double(text.substring(2)) / 60 | 4806.000
        """)
    void shouldComputeAPosition(String lon, String lat, String payload) throws Exception {
        String yaml = "publish: [{topic: t, location: {lon: \"%s\", lat: \"%s\"}}]".formatted(lon, lat);

        assertThat(report(yaml, "t", payload).location()).isEqualTo("POINT (11.5 48.1)");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        payload.imei | {"imei": 356938035643809} | e/356938035643809
        payload.id.split(':')[1].lowerAscii() | {"id": "urn:AB"} | e/ab
        username + '-' + clientid + '-' + topic | 1 | e/ann-c1-t
        /iccid | {"iccid": 8949020000123456789} | e/8949020000123456789
        payload.iccid | {"iccid": 8949020000123456789} | e/8949020000123456789
        payload.iccid + 1 | {"iccid": 8949020000123456789} |
        payload.id | {"id": null} |
        payload.id | {"id": [1]} |
        """)
    void shouldComputeAnEntityUnlessItsIdWouldBeWrong(String value, String payload, String entity) throws Exception {
        String yaml = "publish: [{topic: t, entity: \"e/{%s}\"}]".formatted(value);

        assertThat(report(yaml, "t", payload).entity()).isEqualTo(entity);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        {"pos": "48.1,11.5", "acc": 3000} | 'when' is false: payload.acc < 100
        {"pos": "48.1,11.5"} | payload.acc < 100 failed: key 'acc' is not present in map.
        offline | payload.acc < 100 failed: the payload is not JSON
        {"pos": "48.1", "acc": 5} | payload.pos.split(',')[1] failed: Index out of bounds: 1
        {"pos": "48.1,east", "acc": 5} | payload.pos.split(',')[1] is not a number
        {"pos": "0.0,-0", "acc": 5} | the position is 0,0, which means that the device has no fix
        {"pos": "148.1,11.5", "acc": 5} | longitude 11.5 and latitude 148.1 are not degrees of WGS 84
        """)
    void shouldKeepTheEntityAndSayWhyThereIsNoLocation(String payload, String reason) throws Exception {
        RuleReport report = example("pos/7", payload);

        assertThat(report.entity()).isEqualTo("van/7");
        assertThat(report.location()).isNull();
        assertThat(report.missing()).isEqualTo(Map.of("location", reason));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        time: "payload.d + payload.t", time-format: ddMMyyHHmmss | 2024-03-01T10:15:00Z
        time: "payload.d + payload.t", time-format: ddMMyyHHmmss, time-zone: Asia/Shanghai | 2024-03-01T02:15:00Z
        time: "timestamp('2000-01-01T00:00:00Z') + duration('1h')" | 2000-01-01T01:00:00Z
        time: "payload.s + 946684800" | 2000-01-01T00:01:00Z
        time: /s, time-format: epoch-millis | 1970-01-01T00:00:00.060Z
        """)
    void shouldComputeATime(String keys, String time) throws Exception {
        String yaml = "publish: [{topic: t, location: {lon: 1, lat: 2, " + keys + "}}]";

        assertThat(report(yaml, "t", "{\"d\": \"010324\", \"t\": \"101500\", \"s\": 60}")
                        .time())
                .isEqualTo(time);
    }

    @ParameterizedTest
    @ValueSource(strings = {"2024-10-27T00:30:00Z", "2024-10-27T01:30:00Z"})
    void shouldResolveALocalTimeThatComesTwiceByItsArrival(Instant sent) throws Exception {
        DeviceRules file = RuleSet.parse(
                        "publish: [{topic: t, location: {lon: 1, lat: 2, time: text, time-zone: Europe/Berlin}}]",
                        DescriptorLimits.DEFAULT)
                .devices();
        DeviceMessage message = new DeviceMessage(
                "t", StandardCharsets.UTF_8.encode("2024-10-27 02:30:00"), "", "", sent.toEpochMilli() + 5_000);

        assertThat(file.report(message).time()).isEqualTo(sent.toString());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        when: "payload.acc < < 1" | location.when: column 15
        when: text | location.when: column 1: expected type 'bool'
        accuracy: "text.split(',')" | expected a string, a number or a timestamp but found 'list'
        time: /t, time-format: 'HH:mm' | location.time-format: 'HH:mm' does not give a date
        time: /t, time-zone: Mars | location.time-zone: 'Mars' is not a time zone
        time: /t, time-format: epoch-millis, time-zone: UTC | location.time-zone: epoch-millis needs none
        time-format: iso | location.time: is missing
        """)
    void shouldRefuseABadLocation(String keys, String problem) {
        assertThatThrownBy(() -> report("publish: [{topic: t, location: {lon: /x, lat: /y, " + keys + "}}]", "t", ""))
                .isInstanceOf(InvalidDocumentException.class)
                .hasMessageContaining(problem);
    }

    @Test
    void shouldRefuseToLocateAClientWithoutAnEntityOrALocation() {
        assertThatThrownBy(() -> report("publish: [{topic: t, locates-client: true}]", "t", ""))
                .hasMessageContaining("publish[0].entity: is missing; 'locates-client'");
    }

    @Test
    void shouldReportEveryProblemWithItsLine() {
        String yaml = """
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
                        "line 5: publish[1].location.lon: expected a JSON Pointer",
                        "line 5: publish[1].location.lat: is missing",
                        "line 6: publish[2].topc: unknown key",
                        "line 7: publish[3].topic: expected at most one",
                        "line 9: subscriptions.a/b: expected a name",
                        "line 10: subscriptions.c: geofence: expected CIRCLE");
        assertThatThrownBy(() -> report("publish:\n  - {topic: a/{b}}\n", "a", ""))
                .hasMessageContainingAll("line 2: ", "expected ',' or '}'");
    }
}
