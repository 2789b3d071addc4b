package io.hereabouts.rules.guess;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.edgeapi.Unrecognized;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.mqtt.ConsoleClientIds;
import io.hereabouts.testkit.data.PublishedData;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class RuleGuessTest {

    /** The time at which all messages arrive: 1709288100 seconds since 1970. */
    private static final String NOW = "2024-03-01T10:15:00Z";

    private static final String RANDOM_CLIENT = "auto-1B2C3D4E-0000-0000-0000-000000000000";
    private static final String FIX = "{'lat':49.4,'lon':8.6}";
    private static final String LOCATION = "location: {lon: /lon, lat: /lat}}";
    private static final String THINGS_STACK = """
            {'end_device_ids':{'device_id':'bike-3','application_ids':{'application_id':'bikes'}},
             'correlation_ids':['as:up:01'],'received_at':'2024-03-01T10:14:59.123456789Z',
             'uplink':{'f_port':1,'f_cnt':7,'decoded_payload':{'latitude':49.4,'longitude':8.6,'hdop':1.2},
              'rx_metadata':[{'gateway_ids':{'gateway_id':'roof'},'location':{'latitude':50.0,'longitude':9.0}}],
              'settings':{'frequency':'868300000','timestamp':1463457000}}}""";
    private static final String OF_THINGS_STACK = "location: {lon: /uplink/decoded_payload/longitude,"
            + " lat: /uplink/decoded_payload/latitude}, time: /received_at}";

    static Stream<Arguments> devices() {
        return Stream.of(
                arguments("gps/van7", FIX, "{topic: 'gps/{device}', entity: 'gps/{device}', " + LOCATION),
                arguments("vans/ann/position", FIX, "{topic: 'vans/{device}/#', entity: 'van/{device}', " + LOCATION),
                arguments("van7/gps", FIX, "{topic: '{device}/gps', entity: 'device/{device}', " + LOCATION),
                arguments(
                        "gps/van7",
                        "{'id':1234,'lat':49.4,'lon':8.6}",
                        "{topic: 'gps/{device}', entity: 'gps/{device}', " + LOCATION),
                arguments(
                        "tracker",
                        "{'msg_id':9,'id':'van7','lat':49.4,'lon':8.6}",
                        "{topic: 'tracker', entity: 'tracker/{/id}', " + LOCATION),
                arguments("tracker", FIX, "{topic: 'tracker', entity: 'tracker', " + LOCATION),
                arguments(
                        "phones/ann",
                        "{'_type':'location','acc':12,'created_at':1709288100,'lat':49.4,'lon':8.6,'tst':1709288090}",
                        "{topic: 'phones/{device}', entity: 'phone/{device}',"
                                + " location: {lon: /lon, lat: /lat, accuracy: /acc}, time: /tst}"),
                arguments(
                        "gps/van7",
                        "{'serverTime':1709288100,'deviceTime':1709288090,'fixTime':1709288080,'lat':49.4,'lon':8.6}",
                        "{topic: 'gps/{device}', entity: 'gps/{device}', location: {lon: /lon, lat: /lat},"
                                + " time: /fixTime}"),
                arguments("owntracks/ann/pixel/waypoint", FIX, "{topic: 'owntracks/+/+/+'}"),
                arguments(
                        "tele/plug/STATE",
                        "{'Time':'2024-03-01T11:15:00','DS18B20':{'Id':'0316A2','Temperature':21.5}}",
                        "{topic: 'tele/{device}/#', entity: 'sensor/{device}'}"),
                arguments("cmnd/plug/POWER", "ON", "{topic: 'cmnd/#'}"),
                arguments(
                        "zigbee2mqtt/lamp",
                        "{'color':{'x':0.46,'y':0.41},'state':'ON'}",
                        "{topic: 'zigbee2mqtt/{name}', entity: 'zigbee/{name}'}"),
                arguments("zigbee2mqtt/hall/lamp/set", "{}", "{topic: 'zigbee2mqtt/{name...}/set'}"),
                arguments("zigbee2mqtt/bridge/state", "online", "{topic: 'zigbee2mqtt/bridge/#'}"),
                arguments(
                        "porch/sensor/temperature/state",
                        "21.5",
                        "{topic: '{node}/sensor/+/state', entity: 'sensor/{node}'}"),
                arguments(
                        "ttn/up",
                        THINGS_STACK,
                        "{topic: 'ttn/up', entity: 'ttn/{/end_device_ids/device_id}', " + OF_THINGS_STACK),
                arguments(
                        "/feed/v1/bus/0018/00640/1057/1/Munkkiniemi",
                        "{'VP':{'oper':18,'veh':640,'tst':'2024-03-01T10:15:00Z','lat':60.2,'long':25.1,'acc':0.74}}",
                        "{topic: '/feed/v1/bus/{level5}/{device}/#', entity: 'bus/{level5}/{device}',"
                                + " location: {lon: /VP/long, lat: /VP/lat}, time: /VP/tst}"),
                arguments(
                        "ferries",
                        "{'type':'Feature','id':'F1','geometry':{'type':'Point','coordinates':[8.6,49.4]},"
                                + "'properties':{'t':1709288100000,'accuracy':1.5,'speed_accuracy':3}}",
                        "{topic: 'ferries', entity: 'ferry/{/id}', location: {lon: /geometry/coordinates/0,"
                                + " lat: /geometry/coordinates/1,"
                                + " accuracy: /properties/accuracy}, time: /properties/t}"),
                arguments(
                        "parking/P12",
                        "{'garage':{'id':'P12','name':'Zoo'},'free':4,'updated':'2024-03-01T11:15:00'}",
                        "{topic: 'parking/{device}', entity: '{device}', time: /updated, time-zone: '+01:00'}"),
                arguments(
                        "city/parking",
                        "{'vehiclecount':4,'totalspaces':65,'garagecode':'NORREPORT'}",
                        "{topic: 'city/parking', entity: '{/garagecode}'}"),
                arguments(
                        "parking/17",
                        "{'x':2.5,'y':3.5,'z':9.8}",
                        "{topic: 'parking/{device}', entity: 'parking/{device}'}"),
                arguments(
                        "city/garages",
                        "{'id':'urn:P1','location':{'value':{'type':'Point','coordinates':[8.6,49.4]}},"
                                + "'availableSpotNumber':{'value':4},'dateObserved':{'value':'2024-03-01T10:14:00Z'}}",
                        "{topic: 'city/garages', entity: 'city/{/id}', location: {lon: /location/value/coordinates/0,"
                                + " lat: /location/value/coordinates/1}, time: /dateObserved/value}"),
                arguments("it's/{x}/van7", "1", "{topic: \"it's/+/{device}\", entity: '{device}'}"));
    }

    @ParameterizedTest
    @MethodSource("devices")
    void shouldGuessARuleFromOneMessage(String topic, String payload, String rule) {
        RuleGuess guess = only(message(topic, RANDOM_CLIENT, payload));

        assertThat(guess.yaml().replace(", locates-client: true", "")).isEqualTo(rule);
        assertThat(guess.refusal()).isNull();
        assertThat(preview(guess).matches()).isTrue();
        assertThat(preview(guess).problems()).isEmpty();
    }

    @Test
    void shouldHaveNoDoubtsAboutAnOrdinaryGpsDevice() {
        RuleGuess guess = only(message("gps/van7", RANDOM_CLIENT, FIX));

        assertThat(guess.doubts()).isEmpty();
        assertThat(preview(guess))
                .isEqualTo(new Preview(true, "gps/van7", 8.6, 49.4, "49.4° N, 8.6° E", null, null, List.of(), null));
    }

    @Test
    void shouldLocateTheClientOnlyIfItPublishesForOneEntity() {
        String withId = "{'id':'van7','lat':49.4,'lon':8.6}";

        assertThat(only(message("gps/van7", "a", FIX), message("gps/van8", "b", FIX))
                        .yaml())
                .endsWith("lat: /lat}, locates-client: true}");
        assertThat(only(message("tracker", "gps-van7", withId)).rule()).containsEntry("locates-client", true);
        assertThat(only(message("lamp/north7", "north7", "{'on':1}")).rule()).containsEntry("locates-client", true);
        assertThat(List.of(
                        only(message("gps/van7", "a", FIX), message("gps/van8", "a", FIX)),
                        only(message("tracker", "server", withId)),
                        only(message("gps/van7", "a", "{'speed':3}"))))
                .noneMatch(guess -> guess.rule().containsKey("locates-client"));
    }

    @Test
    void shouldUseTheClientIdIfNothingElseNamesTheDevice() {
        RuleGuess guess = only(message("tracker", "van7", FIX));

        assertThat(preview(guess).entity()).isEqualTo("tracker/van7");
        assertThat(guess.doubts()).singleElement().asString().contains("uses the client id");
    }

    @Test
    void shouldNotUseTheClientIdOfAConsoleForAMessageThatWasPostedOverHttp() {
        RuleGuess guess = only(message("tracker", ConsoleClientIds.random(), FIX));

        assertThat(preview(guess).entity()).isEqualTo("tracker");
    }

    @Test
    void shouldGroupTopicNamesThatDifferInOneLevel() {
        List<RuleGuess> guesses = RuleGuess.of(Stream.of(
                        "home/hall/noise 1",
                        "home/attic/noise 2",
                        "porch/noise 3",
                        "cellar/noise 4",
                        "fleet/acme/van1 " + FIX,
                        "fleet/globex/van2 " + FIX,
                        "fleet/bins/bin1 {'level':3}")
                .map(line -> line.split(" ", 2))
                .map(parts -> message(parts[0], "gateway", parts[1]))
                .toList());

        assertThat(guesses)
                .extracting(guess -> guess.topic() + " " + guess.messages())
                .containsExactly(
                        "fleet/{level2}/{device} 2", "fleet/bins/{device} 1", "home/{device}/# 2", "{device}/noise 2");
    }

    @Test
    void shouldGuessFromTheMessageThatHasAFix() {
        RuleGuess guess = only(
                message("gps/17", "a", "offline"),
                message("gps/18", "b", "{'lat':0,'lon':0}"),
                message("gps/19", "c", FIX));

        assertThat(guess.samples())
                .extracting(sample ->
                        sample.message().topic() + " " + sample.preview().problems())
                .containsExactly(
                        "gps/19 []",
                        "gps/17 [The rule reads no location: /lon has no value.]",
                        "gps/18 [The rule reads no location: the position is 0,0, which means that the device has no"
                                + " fix.]");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    {'pos':[8.6,49.4]}            | 49.4° N, 8.6° E
                    {'latlng':[49.4,8.6]}         | 49.4° N, 8.6° E
                    {'coordinates':[30.2,-97.7]}  | 30.2° N, 97.7° W
                    {'pos':[-97.7,30.270000000000003]} | 30.27° N, 97.7° W
                    {'position':'-33.9,18.4'}     | 33.9° S, 18.4° E
                    49.4;8.6;112                  | 49.4° N, 8.6° E
                    """)
    void shouldDoubtTheOrderOfNumbersWithoutNames(String payload, String position) {
        RuleGuess guess = only(message("gps/7", "a", payload));

        assertThat(preview(guess).position()).isEqualTo(position);
        assertThat(guess.doubts()).singleElement().asString().contains("which number is the latitude");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    'ts':1709288100.25                    | 2024-03-01T10:15:00.250Z |             |
                    'ts':'20240301101500'                 | 2024-03-01T10:15:00Z     | as UTC      |
                    'time':'2024-03-01 15:44:58'          | 2024-03-01T10:14:58Z     | estimated   |
                    'time':'1.3.2024 10:15'               | 2024-03-01T10:15:00Z     | as UTC      |
                    'time':'2024-03-01T09:07:00'          | 2024-03-01T09:07:00Z     | as UTC      | 68 minutes before
                    'time':'2024-03-01T12:15:00Z'         | 2024-03-01T12:15:00Z     |             | 2 hours after
                    'tst':1700000000                      | 2023-11-14T22:13:20Z     |             | 107 days before
                    'serial':1234567890,'ts':86400        |                          |             |
                    'date':'2024-03-01'                   |                          |             |
                    """)
    void shouldGuessTheTimeAndShowIfItIsImplausible(String field, String time, String doubt, String problem) {
        RuleGuess guess = only(message("gps/7", "a", "{'lat':49.4,'lon':8.6," + field + "}"));

        assertThat(preview(guess).time()).isEqualTo(time);
        assertThat(guess.doubts()).hasSize(doubt == null ? 0 : 1).allMatch(each -> each.contains(doubt));
        assertThat(preview(guess).problems()).hasSize(problem == null ? 0 : 1).allMatch(each -> each.contains(problem));
    }

    @Test
    void shouldExamineFewerMessagesIfTheyHaveManyFields() {
        String wide = IntStream.range(0, 100).mapToObj("'f%d':1"::formatted).collect(Collectors.joining(",", "{", "}"));

        assertThat(RuleGuess.of(Collections.nCopies(600, message("gps/7", "a", "{'lat':49.4,'lon':8.6}"))))
                .extracting(RuleGuess::messages)
                .containsExactly(512L);
        assertThat(RuleGuess.of(Collections.nCopies(600, message("gps/7", "a", wide))))
                .extracting(RuleGuess::messages)
                .containsExactly(100L);
    }

    @Test
    void shouldKeepThePatternOfARuleThatHasFailed() {
        SampleMessage message = message("lora/a/up", "a", "{'devEUI':'70B3'}").message();

        RuleGuess guess = only(new Unrecognized(message, 1, new Unrecognized.Failure("lora/#", "/id has no value")));

        assertThat(guess.yaml()).isEqualTo("{topic: 'lora/#', entity: '{/devEUI}'}");
        assertThat(guess.failure()).isEqualTo("/id has no value");
        assertThat(guess.doubts().get(0)).contains("A rule with this topic pattern exists");
    }

    @Test
    void shouldGuessFromTheTopicNameIfThePayloadIsBinaryOrTruncated() {
        RuleGuess binary =
                only(new Unrecognized(new SampleMessage("cam/7", "a", "", NOW, "/w==", true, false), 1, null));
        RuleGuess cut = only(new Unrecognized(new SampleMessage("cam/7", "a", "", NOW, "{", false, true), 1, null));

        assertThat(List.of(preview(binary), preview(cut))).allMatch(read -> "cam/7".equals(read.entity()));
        assertThat(binary.doubts()).singleElement().asString().contains("binary");
        assertThat(cut.doubts()).singleElement().asString().contains("too large to keep");
        assertThat(binary.refusal()).isNull();
        assertThat(cut.refusal()).contains("may be a list");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    [{'id':'a','lat':49.4,'lon':8.6}]                                    | item/a    | 49.4° N, 8.6° E
                    {'id':'feed','result':{'cars':[{'in':{'car id':7},'pos':'49.4,8.6'}]}} | car/7   | 49.4° N, 8.6° E
                    {'type':'FeatureCollection','features':[{'id':1,'geometry':{'coordinates':[8.6,49.4]}}]} \
                                                                                         | feature/1 | 49.4° N, 8.6° E
                    {'vans':{'ann':{'lat':49.4,'lon':8.6},'bob':{'lat':49.5,'lon':8.7}}} | van/ann   | 49.4° N, 8.6° E
                    {'P1':{'free':3},'P2':{'free':4}}                                    | item/P1   |
                    {'van1':[8.6,49.4],'van2':[8.7,49.5]}                                | item/van1 |
                    {'robots':[{'id':'r1','x':12.5,'y':3.2}]}                            | robot/r1  |
                    {'ttl':60,'garages':[{'Standort':'Zoo','frei':3},{'Standort':'Dom','frei':4}]} |  |
                    {'time':1,'states':[['3c6444','DLH9LF',8.6,49.4]]}                   |           |
                    {'type':'FeatureCollection','features':[]}                           |           |
                    """)
    void shouldOnlyDraftARuleForAList(String payload, String entity, String position) {
        RuleGuess guess = only(message("city/feed", "a", payload), message("city/feed", "a", "{}"));

        assertThat(guess.refusal()).contains("a list", "\"each\"");
        assertThat(preview(guess).entity()).isNull();
        assertThat(requireNonNull(preview(guess).derived()).publications().stream()
                        .limit(1))
                .map(first -> first.entity() + " " + first.location())
                .isEqualTo(entity == null ? List.of() : List.of(entity + " " + position));
    }

    @Test
    void shouldNotTakeTheCenterOfAFeedForADevice() {
        String stations = String.join(",", Collections.nCopies(20, FIX));

        assertThat(only(message("feed", "a", "{'id':'town','lat':49.4,'lon':8.6,'stations':[" + stations + "]}"))
                        .refusal())
                .contains("a list at /stations");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "[1,2,3]",
                "{'gps':{'ts':1,'lat':49.4,'lon':8.6},'air':{'ts':1,'temp':21}}",
                "{'lat':49.4,'lon':8.6,'stops':[{'id':1,'lat':49.5,'lon':8.7}]}",
                "{'temp':21,'hum':40,'volts':3,'errors':[{'level':3}]}",
                "{'readings':[{'name':'pm10','value':41},{'name':'pm25','value':7}]}",
                "{'accel':{'x':1,'y':2,'z':9},'gyro':{'x':0,'y':0,'z':0}}",
                "{'rxInfo':[{'gatewayId':'roof','location':{'latitude':50.0,'longitude':9.0}}]}"
            })
    void shouldAcceptADeviceWhoseMessageContainsAList(String payload) {
        RuleGuess guess = only(message("box/7", "a", payload));

        assertThat(guess.refusal()).isNull();
        assertThat(preview(guess).entity()).isEqualTo("box/7");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'x':12.5,'y':3.2}",
                "{'posX':12.5,'posY':3.2}",
                "{'position':{'x':12.5,'y':3.2,'z':0.4}}",
                "{'x':391234.5,'y':5820123.1}",
                "{'easting':12.5,'northing':3.2}",
                "{'easting':391234.5,'northing':5820123.1}"
            })
    void shouldReadNoPositionFromWhatMayBeMeters(String payload) {
        RuleGuess guess = only(message("robot/7", "a", payload));

        assertThat(guess.rule()).doesNotContainKey("location");
        assertThat(guess.doubts()).singleElement().asString().contains("may be meters", "If they are degrees");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{'lon':391234.5,'lat':5820123.1}", "{'coordinates':[391234.5,5820123.1]}"})
    void shouldOnlyDraftARuleForAPositionThatIsNotInDegrees(String payload) {
        assertThat(only(message("gps/7", "a", payload)).refusal()).contains("not in degrees");
    }

    @Test
    void shouldOfferAReadyRuleForAFeedOfRealSizeOnAnyTopicName() {
        RuleGuess guess = only(message("city/scooters", "a", scooters()));

        assertThat(guess.refusal()).isNull();
        assertThat(guess.rule()).containsEntry("each", "/data/bikes").containsKey("fields");
    }

    @Test
    void shouldExamineAndReturnOnlyAFewLargePayloads() {
        List<RuleGuess> guesses = RuleGuess.of(Stream.of("a", "b", "c", "d", "e")
                .map(topic -> message(topic, "a", scooters()))
                .toList());

        assertThat(guesses)
                .map(guess -> guess.samples().get(0).message().truncated() + " " + (guess.refusal() != null))
                .containsExactly("false false", "false false", "true true", "true true", "true true");
    }

    /** Returns about 800 KB of GBFS. */
    private static String scooters() {
        return IntStream.range(0, 10_000)
                .mapToObj("{'bike_id':'b%d','lat':49.4,'lon':8.6,'is_reserved':false,'is_disabled':false}"::formatted)
                .collect(Collectors.joining(",", "{'last_updated':1709288100,'data':{'bikes':[", "]}}"));
    }

    @Test
    @Tag("extended")
    void shouldGuessOneRuleThatLocatesEveryVehicleOfHelsinki() throws Exception {
        Path file = PublishedData.require("tracks/helsinki").resolve("tracks/helsinki/hfp-2018-10-09.ndjson.gz");
        List<Unrecognized> messages = new ArrayList<>();
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file))) {
            ObjectMapper json = new ObjectMapper();
            for (String text : new String(in.readAllBytes(), UTF_8).lines().toList()) {
                JsonNode line = json.readTree(text);
                String topic = line.path("topic").asText();
                String at = line.path("received").asText();
                String payload = line.path("payload").toString();
                messages.add(
                        new Unrecognized(new SampleMessage(topic, "bridge", "", at, payload, false, false), 1, null));
            }
        }

        RuleGuess guess = RuleGuess.of(messages).get(0);

        assertThat(guess.yaml())
                .isEqualTo("{topic: '/hfp/v1/journey/+/+/{operator}/{vehicle}/#',"
                        + " entity: 'vehicle/{operator}/{vehicle}',"
                        + " location: {lon: /VP/long, lat: /VP/lat}, time: /VP/tst}");
        PublishRule rule = PublishRule.parse(guess.yaml());
        assertThat(messages)
                .map(Unrecognized::message)
                .filteredOn(message -> !message.payload().contains("\"lat\":null"))
                .hasSizeGreaterThan(4_000)
                .allMatch(message -> Preview.of(rule, message).position() != null);
    }

    private static Unrecognized message(String topic, String client, String payload) {
        return new Unrecognized(
                new SampleMessage(topic, client, "", NOW, payload.replace('\'', '"'), false, false), 1, null);
    }

    private static RuleGuess only(Unrecognized... messages) {
        List<RuleGuess> guesses = RuleGuess.of(List.of(messages));
        assertThat(guesses).hasSize(1);
        return guesses.get(0);
    }

    private static Preview preview(RuleGuess guess) {
        return guess.samples().get(0).preview();
    }
}
