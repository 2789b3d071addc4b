package io.hereabouts.rules.device;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.transit.realtime.GtfsRealtime.FeedMessage;
import io.hereabouts.rules.device.Derivation.Derived;
import io.hereabouts.rules.device.Derivation.Problem;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.runtime.settings.StrictObject;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DerivationTest {

    private static final String BIKES = """
            each: /bikes
            to: 'bikes/{item.id}'
            entity: 'bike/{item.id}'
            location: {lon: item.lon, lat: item.lat}
            time: payload.base + item.t
            fields: {range: item.range, free: '!item.reserved', city: /city}
            """;

    private static PublishRule.Match match(String keys, byte[] payload) throws InvalidDocumentException {
        return Objects.requireNonNull(PublishRule.parse("topic: 'in/{id}'\n" + keys)
                .match(new DeviceMessage("in/7", ByteBuffer.wrap(payload), "c1", "ann", 0)));
    }

    private static Derivation derive(String keys, String payload) throws InvalidDocumentException {
        return match(keys, payload.getBytes(UTF_8)).derive();
    }

    private static List<String> payloads(Derivation derivation) {
        return derivation.publications().stream()
                .map(one -> UTF_8.decode(one.payload().duplicate()).toString())
                .toList();
    }

    private static String bikes(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> "{\"id\":\"b%d\",\"lon\":13.4,\"lat\":52.5,\"t\":1,\"range\":5,\"reserved\":false}"
                        .formatted(i))
                .collect(Collectors.joining(",", "{\"base\":1700000000,\"city\":\"Berlin\",\"bikes\":[", "]}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            payload.a + payload.b + payload.n         | 85
            payload.n + payload.b                     | 13
            payload.a                                 | "72"
            string(payload.a) + payload.b             | "7210"
            payload.word + payload.b                  | "bus10"
            payload.list + payload.list               | [1,1]
            payload.a + payload.b == payload.total    | true
            """)
    void shouldAddQuotedNumbersInAField(String expression, String expected) throws Exception {
        Derivation derivation = derive("to: out\nfields: {x: '%s'}".formatted(expression), """
                {"a": "72", "b": "10", "n": 3, "total": "82", "word": "bus", "list": [1]}""");

        assertThat(payloads(derivation)).containsExactly("{\"x\":" + expected + "}");
    }

    @Test
    void shouldKeepThePositionAndTheOtherValuesIfASensorHasFailed() throws Exception {
        Derivation derivation = derive(
                "to: out\nlocation: {lon: /lon, lat: /lat}",
                "{\"lon\": 9.5, \"lat\": 47.5, \"temp\": 35, \"hum\": nan}");

        assertThat(payloads(derivation)).containsExactly("{\"lon\":9.5,\"lat\":47.5,\"temp\":35,\"hum\":null}");
        assertThat(derivation.publications().getFirst().metadata().location()).isNotNull();
    }

    @Test
    void shouldLeaveOutEndedItemsWithoutAProblemAndUnreadableOnesWithOne() throws Exception {
        Derivation derivation = derive(
                "each: payload\nto: out\ngeofence: 'AROUND ({item.m})'\nexpires: item.end\ntime-zone: '+01:00'", """
                [{"m": 5, "end": "1970-01-01 01:01"}, {"m": 6, "end": "1970-01-01 01:00"}, {"m": 7, "end": null},
                 {"m": 8, "end": "soon"}, {"end": "1970-01-01 01:01"}]""");

        assertThat(derivation.publications())
                .map(one -> one.metadata().geofence() + " "
                        + Metadata.expiryInterval(one.metadata().expires(), 1))
                .containsExactly("AROUND (5) 60", "AROUND (7) null");
        assertThat(derivation.problems()).map(Problem::key).containsExactly("expires", "geofence");
    }

    @Test
    void shouldAskForTheZoneOfAnEndWithoutAnOffset() throws Exception {
        Derivation derivation = derive("to: out\nexpires: /end", "{\"end\": \"2030-01-01 12:00\"}");

        assertThat(derivation.publications()).isEmpty();
        assertThat(derivation.problems().getFirst().reason()).contains("add time-zone");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "ENTITY (zone/{id})|cannot name an entity",
                "AROUND (bus/7, 5)|cannot name an entity",
                "AROUND (far)|AROUND (meters)"
            })
    void shouldRefuseAGeofenceThatNoMessageCanHave(String geofence, String reason) {
        assertThatThrownBy(() -> match("geofence: '" + geofence + "'", new byte[0]))
                .hasMessageContaining(reason);
    }

    @Test
    void shouldPublishEachItemInTheOrderOfTimesAndLeaveOutOnlyTheBadOnes() throws Exception {
        Derivation derivation = derive(BIKES, """
                {"base": 1700000000, "city": "Berlin", "bikes": [
                  {"id": "a", "lon": 13.5, "lat": 52.5, "t": 20, "range": 4100, "reserved": false},
                  {"lon": 13.4, "lat": 52.5, "t": 15},
                  {"id": "", "t": 15},
                  {"id": "a", "t": 10, "range": null}]}""");

        assertThat(payloads(derivation))
                .containsExactly(
                        "{\"range\":null,\"city\":\"Berlin\"}", "{\"range\":4100,\"free\":true,\"city\":\"Berlin\"}");
        Derived newest = derivation.publications().get(1);
        assertThat(newest.topic().value()).isEqualTo("bikes/a");
        assertThat(newest.metadata().entity()).hasToString("bike/a");
        assertThat(newest.metadata().time()).hasValue(1_700_000_020_000L);
        assertThat(Objects.requireNonNull(newest.metadata().location())
                        .location()
                        .lon())
                .isEqualTo(13.5);
        assertThat(derivation.publications().get(0).missingFields()).containsOnlyKeys("free");
        assertThat(derivation.problems()).map(Problem::index).containsExactly(1, 2);
    }

    @Test
    void shouldSplitAFeedOf5000VehiclesWhoseItemsReadTheWholePayload() throws Exception {
        Derivation derivation = derive(BIKES.replace("/bikes", "payload.bikes"), bikes(5_000));

        assertThat(derivation.problems()).isEmpty();
        assertThat(derivation.publications())
                .hasSize(5_000)
                .allMatch(one -> one.metadata().time().isPresent());
    }

    @Test
    void shouldSplit5000ItemsThatIndexOrSearchTheirList() throws Exception {
        String senml =
                "[{\"bn\":\"box\",\"bt\":1700000000}" + ",{\"t\":5,\"id\":8944500102198304826}".repeat(5_000) + "]";
        String keys = """
                each: payload
                to: '{payload[0].bn}/{item.id}'
                time: "payload[0].bt + item.t + (has(payload[1].t) ? 1 : 0)"
                fields: {id: item.id, of: size(payload)}
                """;

        Derivation derivation = derive(keys, senml + "\0");

        assertThat(payloads(derivation)).hasSize(5_000).containsOnly("{\"id\":8944500102198304826,\"of\":5001}");
        assertThat(derivation.publications().get(4_999).topic().value()).isEqualTo("box/8944500102198304826");
        assertThat(derivation.publications().get(4_999).metadata().time()).hasValue(1_700_000_006_000L + 4_999);
    }

    @Test
    void shouldReportTheItemsBeyondEachLimit() throws Exception {
        assertThat(derive(BIKES, bikes(10_005)).problems())
                .containsExactly(new Problem(10_000, "each", "a message may have 10000 items", 5));

        String large = "{\"big\":\"" + "x".repeat(500_000) + "\",\"list\":[" + "1,".repeat(99) + "1]}";
        Derivation copies = derive("each: /list\nto: out\nfields: {copy: /big}", large);
        assertThat(copies.publications()).hasSize(17);
        assertThat(copies.problems()).singleElement().matches(one -> one.items() == 83);

        Derivation quadratic = derive(
                "each: /bikes\nto: out\nfields: {other: \"lookup(payload.bikes, 'id', item.id)\"}", bikes(5_000));
        assertThat(quadratic.problems()).last().matches(one -> one.reason().contains("reads too much"));
    }

    @Test
    void shouldKeepTheExactNumbersOfAnItemByDefault() throws Exception {
        assertThat(payloads(derive("each: payload\nto: out", "[{\"imei\":1234567890123456789}, 5]")))
                .containsExactly("{\"imei\":1234567890123456789}", "5");
    }

    @Test
    void shouldLookUpAnObjectInAList() throws Exception {
        String keys = """
                to: 'air/{id}'
                fields:
                  pm10: "double(lookup(payload.values, 'type', 'P1').value)"
                  second: "lookup(payload.values, 'n', 2).type"
                  absent: "lookup(payload.values, 'type', 'P9').value"
                  tested: "lookup(payload.values, 'type', 'P9') == null"
                """;

        assertThat(payloads(derive(
                        keys, "{\"values\":[7,{\"type\":\"P2\",\"n\":2},{\"type\":\"P1\",\"value\":\"41.50\"}]}")))
                .containsExactly("{\"pm10\":41.5,\"second\":\"P2\",\"tested\":true}");
    }

    @Test
    void shouldGiveAFixItsOwnTimeOrLeaveItOut() throws Exception {
        String keys = "each: payload\nto: out\ntime: item.sent\ntime-format: epoch-millis\n"
                + "location: {lon: item.x, lat: item.x, time: item.fix}";

        Derivation derivation = derive(keys, "[{\"x\":1,\"fix\":5,\"sent\":8},{\"x\":1,\"sent\":9}]");

        Metadata old = derivation.publications().get(0).metadata();
        assertThat(old.time()).hasValue(8);
        assertThat(Objects.requireNonNull(old.location()).time()).hasValue(5);
        assertThat(derivation.publications().get(1).metadata().location()).isNull();
    }

    @Test
    void shouldRefuseTheKeysThatOnlyAnEdgeCanApply() {
        String mapping = "{to: out, message-id: /id, time: /t, location: {lon: /x, lat: /y, time: /f}}";

        assertThatThrownBy(() -> StrictObject.readYaml(mapping, "keys", Mapping::readForFeed))
                .hasMessageContainingAll("is also in 'location'", "is only for publish rules");
    }

    @Test
    void shouldDecodeThePayloadOnlyIfTheRuleReadsIt() throws Exception {
        assertThat(payloads(derive("to: out\nfields: {knots: \"double(text.split(',')[1])\"}", "$RMC,4.1")))
                .containsExactly("{\"knots\":4.1}");
        assertThat(derive("to: out\nfields: {knots: /knots}", "$RMC,4.1"))
                .isEqualTo(
                        new Derivation(List.of(), List.of(new Problem(null, "payload", "the payload is not JSON", 1))));
    }

    @Test
    void shouldDecodeCborWithIntegerKeys() throws Exception {
        byte[] senml = HexFormat.of().parseHex("81a300636c6f6e02fb402440000000000008420102");

        assertThat(payloads(match("format: cbor\nto: out", senml).derive()))
                .containsExactly("[{\"0\":\"lon\",\"2\":10.125,\"8\":\"AQI=\"}]");
    }

    @ParameterizedTest
    @ValueSource(strings = {"d901008263616263d81900", "81d90100a163616263d81900", "a16161c6d90100c69f63616263d81900ff"})
    void shouldRefuseTheStringReferencesOfCbor(String hex) throws Exception {
        assertThat(match("format: cbor\nto: out", HexFormat.of().parseHex(hex))
                        .derive()
                        .problems())
                .map(Derivation.Problem::reason)
                .containsExactly("the payload has string references (tag 256), which are not supported");
    }

    @Test
    void shouldDecodeProtobufWithTheDefaultsThatASenderOmits() throws Exception {
        byte[] report = Protos.report(
                "serial_number: 18446744073709551615 speed: 52.1 door: OPEN raw: 'ab' levels: [-1, 2] parts {}"
                        + " tags {key: 'k' value: 'v'}");

        assertThat(payloads(match(Protos.format(Protos.descriptorSet()) + "\nto: out", report)
                        .derive()))
                .containsExactly(
                        "{\"serial_number\":18446744073709551615,\"speed\":52.1,\"door\":\"OPEN\",\"raw\":\"YWI=\","
                                + "\"levels\":[-1,2],\"parts\":[{\"serial_number\":0,\"speed\":0.0,\"door\":\"CLOSED\","
                                + "\"raw\":\"\",\"levels\":[],\"parts\":[],\"tags\":{}}],\"tags\":{\"k\":\"v\"}}");
    }

    @Test
    void shouldSplitAGtfsRealtimeFeedOf5000Vehicles() throws Exception {
        FeedMessage.Builder feed = FeedMessage.newBuilder();
        feed.getHeaderBuilder().setGtfsRealtimeVersion("2.0").setTimestamp(1_700_000_000);
        for (int i = 0; i < 5_000; i++) {
            var vehicle = feed.addEntityBuilder().setId("e" + i).getVehicleBuilder();
            vehicle.getTripBuilder().setTripId("t" + i).setRouteId("9");
            vehicle.getVehicleBuilder().setId("v" + i);
            vehicle.getPositionBuilder().setLongitude(13.4f).setLatitude(52.5f);
        }
        String keys = """
                format: gtfs-realtime
                each: /entity
                to: 'buses/{item.vehicle.vehicle.id}'
                location: {lon: item.vehicle.position.longitude, lat: item.vehicle.position.latitude}
                time: payload.header.timestamp
                """;

        assertThat(match(keys, feed.build().toByteArray()).derive().publications())
                .hasSize(5_000)
                .allMatch(one -> Objects.requireNonNull(one.metadata().location())
                                .location()
                                .lon()
                        == 13.4);
    }

    @Test
    void shouldClearOnlyWhatDoesNotDependOnThePayload() throws Exception {
        assertThat(payloads(
                        match("to: 'out/{id}'\nfields: {a: /a}", new byte[0]).clear()))
                .containsExactly("");
        assertThat(match(BIKES, new byte[0]).clear()).isEqualTo(new Derivation(List.of(), List.of()));
    }

    @Test
    void shouldReadAnObjectWhoseKeysAreTheIds() throws Exception {
        Derivation derivation = derive(
                "each: /bikes\nto: 'bikes/{key}'\nentity: 'bike/{key.trim()}'\nfields: {id: key, range: item.range}",
                """
                {"bikes": {"b1": {"range": 5}, "#": {"range": 6}, "": {}, "b2": {"range": 7}}}""");

        assertThat(derivation.publications())
                .map(one -> one.topic() + " " + one.metadata().entity())
                .containsExactly("bikes/b1 bike/b1", "bikes/%23 bike/#", "bikes/b2 bike/b2");
        assertThat(payloads(derivation))
                .containsExactly(
                        "{\"id\":\"b1\",\"range\":5}", "{\"id\":\"#\",\"range\":6}", "{\"id\":\"b2\",\"range\":7}");
        assertThat(derivation.problems()).map(Problem::index).containsExactly(2);
    }

    @Test
    void shouldConfuseNeitherAnObjectWithAListNorAnIndexWithAKey() throws Exception {
        Derivation ofObject = derive("each: payload\nto: 'out/{id}'", "{\"error\": {\"code\": 429}}");
        Derivation ofList = derive("each: payload\nto: 'out/{key}'", "[{}]");

        assertThat(List.of(ofObject, ofList))
                .allMatch(each -> each.publications().isEmpty());
        assertThat(ofObject.problems()).singleElement().asString().contains("is not a list", "the variable 'key'");
        assertThat(ofList.problems()).singleElement().asString().contains("key has no value");
    }

    @Test
    void shouldDeriveNothingForAReservedTopicName() throws Exception {
        assertThat(derive("each: payload\nto: '{item}'", "[\"$SYS/x\", \"hereabouts/location\", \"a\\u0001\", \"ok\"]")
                        .publications())
                .map(one -> one.topic().value())
                .containsExactly("ok");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "each: /list | to: is missing; 'each' makes new publications",
                "to: 'a/{item.id}' | 'item' has no value here, because it is an element of 'each'",
                "entity: '{kafka.key}' | 'kafka' has no value here",
                "to: 'a/#' | to:",
                "to: '$a' | is reserved",
                "to: a\\nformat: xml | expected json, cbor, gtfs-realtime",
                "to: a\\nfields: {a: 'payload.'} | fields.a: expected a JSON Pointer",
                "to: a\\nformat: {protobuf: {descriptor: '!', message: A}} | protoc --include_imports",
            })
    void shouldRefuseAnInvalidRule(String keys, String expected) {
        assertThatThrownBy(() -> derive(keys.replace("\\n", "\n"), "{}")).hasMessageContaining(expected);
    }

    @Test
    void shouldListTheMessagesOfADescriptorThatLacksTheNamedOne() {
        String format = Protos.format(Protos.descriptorSet()).replace("acme.Report", "Report");

        assertThatThrownBy(() -> derive(format + "\nto: out", "")).hasMessageContaining("[acme.Report,");
    }
}
