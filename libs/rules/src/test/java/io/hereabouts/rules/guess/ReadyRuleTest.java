package io.hereabouts.rules.guess;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.edgeapi.DerivedReport;
import io.hereabouts.edgeapi.RuleReport;
import io.hereabouts.edgeapi.SampleMessage;
import io.hereabouts.edgeapi.Unrecognized;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.DeviceRules;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.docs.GeneratedSection;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests docs/examples/devices.yaml. All its samples have the same position and the same time. */
class ReadyRuleTest {

    private static final String NOW = "2024-03-01T10:15:00Z";
    private static final Pattern SAMPLE = Pattern.compile("# Sample( in Base64)?: (\\S+) ?(.*(?:\\R {2}# {3}.*)*)");

    private static String file;
    private static DeviceRules rules;
    private static List<SampleMessage> samples;

    @BeforeAll
    static void readFile() throws Exception {
        file = Files.readString(Path.of("../../docs/examples/devices.yaml"));
        rules = RuleSet.parse(file, DescriptorLimits.DEFAULT).devices();
        samples = SAMPLE.matcher(file)
                .results()
                .map(found -> new SampleMessage(
                        found.group(2),
                        "c",
                        "",
                        NOW,
                        found.group(3).replaceAll("\\R {2}#", ""),
                        found.group(1) != null,
                        false))
                .toList();
    }

    static IntStream indexes() {
        return IntStream.range(0, rules.publish().size());
    }

    @ParameterizedTest
    @MethodSource("indexes")
    void shouldReadItsSampleAndBeOffered(int index) {
        RuleReport report = rules.report(DeviceMessage.of(samples.get(index)));
        RuleGuess offered = offer(samples.get(index));

        assertThat(report.rule()).isEqualTo("publish[" + index + "] (" + offered.topic() + ")");
        assertThat(report.succeeded()).as("%s", report).isTrue();
        assertThat(offered.samples().get(0).preview().problems()).isEmpty();
        assertThat(offered.rule().containsKey("to")).isEqualTo(report.derived() != null);
        String location = report.location();
        String time = report.time();
        if (report.derived() != null) {
            assertThat(report.derived().publications()).hasSize(1);
            DerivedReport.Publication derived = report.derived().publications().get(0);
            assertThat(derived.missing()).isEmpty();
            assertThat(derived.topic()).startsWith("readings/" + derived.entity());
            location = derived.location();
            time = derived.time();
        }
        assertThat(location).isEqualTo(offered.rule().containsKey("location") ? "POINT (8.6 49.4)" : null);
        assertThat(time == null ? null : time.substring(0, 19) + "Z")
                .isEqualTo(offered.rule().containsKey("time") ? NOW : null);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    nmea/a | $GPRMC,235959.5,A,3330.0,S,07045.0,W,,,311224,, | POINT (-70.75 -33.5) 2024-12-31T23:59:59.500Z {'knots':null,'heading':null}
                    nmea/a | $GPGGA,1*00 $GPRMC,101500,V,,,,,0.0,,010324,,   | null 2024-03-01T10:15:00Z {'knots':null,'heading':null}
                    nmea/a | $GPRMC,101500,A,3330.0,S,07045.0,W,,,010324,,,N*00 | null 2024-03-01T10:15:00Z {'knots':null,'heading':null}
                    nmea/a | $GPGSA,A,3,1,2,3,4,5,6,7,8 $PGRMC,A,218.8,100,,,,,,A,3 $GPRMC,101500,A,3330.0,S,07045.0,W,,,010324,, | POINT (-70.75 -33.5) 2024-03-01T10:15:00Z {'knots':null,'heading':null}
                    geojson/a | {'features':[{'id':1,'properties':null,'geometry':{'type':'Point','coordinates':[2,1]}}]} | POINT (2 1) null {}
                    senml/a | [{'n':'latitude','v':1},{'n':'longitude','v':2}] | POINT (2 1) 2024-03-01T10:15:00Z {'senml':{'name':'','time':0},'latitude':1,'longitude':2}
                    nmea/a | $GPGSV,3,1,11                                   |
                    owntracks/a/b | {'_type':'lwt','tst':1}                  |
                    tele/a/SENSOR | {'ENERGY':{'Total':8,'Power':[1,2]}}     | null null {'energy':8,'sensors':{'ENERGY':{'Total':8,'Power':[1,2]}}}
                    owntracks/a/b | {'_type':'location','alt':'110'}         | null null {'speed':null,'heading':null,'altitude':110}
                    senml/a | [{'t':-5,'n':'x','v':1}]                       | null 2024-03-01T10:14:55Z {'senml':{'name':'','time':-5},'x':1}
                    vessels-v2/1/location | {'sog':102.3,'cog':360,'lon':181,'lat':91} | null null {'knots':null,'heading':null}
                    traccar | {'device':{'uniqueId':1},'position':{'valid':false,'latitude':1,'longitude':2}} | null null {}
                    messages/a | [{'ident':1,'position.valid':false,'position.latitude':1,'position.longitude':2}] | null null {'parameters':{'ident':1,'position.valid':false,'position.latitude':1,'position.longitude':2}}
                    traccar | {'device':{'uniqueId':1},'position':{'fixTime':'2024-03-01T10:00:00.000+0000','deviceTime':'2024-03-01T12:00:00.000+0000','serverTime':'2024-03-01T10:00:01.000+0000'}} | null 2024-03-01T10:00:00Z {'deviceTime':'2024-03-01T12:00:00.000+0000'}
                    v3/a/devices/b/up | {'end_device_ids':{'device_id':'b'},'uplink_message':{'frm_payload':'AQ==','decoded_payload':{}}} | null null {'frm_payload':'AQ==','f_port':0}
                    v3/a/devices/b/up | {'end_device_ids':{'device_id':'b'},'join_accept':{}} |
                    v3/a/devices/b/up | {'end_device_ids':{'device_id':'b'},'uplink_message':{'decoded_payload':{'gps_1':{'latitude':1,'longitude':2}}}} | POINT (2 1) null {'gps_1':{'latitude':1,'longitude':2}}
                    v3/a/devices/b/up | {'end_device_ids':{'device_id':'b'},'uplink_message':{'locations':{'frm-payload':{},'user':{'latitude':1,'longitude':2}}}} | null null {}
                    application/a/device/b/event/up | {'data':'AQ==','fPort':3,'object':null} | null null {'data':'AQ==','fPort':3}
                    application/a/device/b/event/up | {'object':{'Latitude':1,'Longitude':2}} | POINT (2 1) null {'Latitude':1,'Longitude':2}
                    teltonika/1/data | {'state':{'reported':{'latlng':'1,2','sat':0,'66':9}}} | null null {'satellites':0,'io':{'latlng':'1,2','sat':0,'66':9}}
                    owntracks/a/b | {'_type':'location','batt':-1,'lat':1,'lon':2} | POINT (2 1) null {'battery':null,'speed':null,'heading':null,'altitude':null}
                    osmand/a | {'location':{'coords':{'speed':-1},'battery':{'level':-1}}} | null null {'knots':null,'battery':null,'alarm':''}
                    osmand/a | {'lat':1,'lon':2}                             | POINT (2 1) null {'knots':null,'alarm':''}
                    airrohr/1 | {'esp8266id':'1','sensordatavalues':[{'value_type':'PMS_P1','value':'7.5'}]} | null 2024-03-01T10:15:00Z {'pm10':7.5,'values':[{'value_type':'PMS_P1','value':'7.5'}]}
                    teslamate/cars/1/state | driving                                   | null null {'state':'driving'}
                    teslamate/cars/1/state | asleep                                    | null null {'state':'asleep','speed':0}
                    msh/2/json/a/b | {'from':1,'type':'position','timestamp':1709288109,'payload':{'time':1709288105,'timestamp':1709288100}} | null 2024-03-01T10:15:00Z {'time':1709288105,'timestamp':1709288100}
                    teslamate/cars/1/speed | ``                                        | null null {'speed':0}
                    msh/US/TX/2/json/a/b | {'from':1,'type':'telemetry','timestamp':1709288100,'payload':{'v':4}} | null 2024-03-01T10:15:00Z {'v':4}
                    msh/US/2/json/a/b | {'from':1,'type':'position','payload':{'expire':0,'latitude_i':1,'longitude_i':2}} |
                    msh/US/2/json/a/b | {'from':1,'type':'position','payload':{'latitude_i':1,'longitude_i':2,'precision_bits':4}} | null null {'latitude_i':1,'longitude_i':2,'precision_bits':4}
                    application/a/device/b/event/status | {'margin':7,'externalPowerSource':true,'batteryLevel':0.0} | null null {'batteryLevel':null,'externalPowerSource':true,'margin':7}
                    v3/a/devices/b/location/solved | {'end_device_ids':{'device_id':'b'},'location_solved':{'service':'frm-payload','location':{'latitude':1,'longitude':2}}} |
                    teslamate/cars/1/battery_level | ``                                | null null {'battery':null}
                    osmand/a | {'lat':1,'lon':2,'valid':'false'}             | null null {'knots':null,'alarm':''}
                    osmand/a | {'location':'1,2','valid':'1'}                | POINT (2 1) null {'knots':null,'alarm':''}
                    msh/US/2/json/a/b | {'from':1,'type':'text','payload':{'text':'hi'}} |
                    """)
    void shouldReadTheOtherMessagesOfAFormat(String topic, String payload, String expected) {
        DerivedReport derived = Objects.requireNonNull(
                rules.report(DeviceMessage.of(message(topic, payload))).derived());

        assertThat(derived.problems()).isEmpty();
        assertThat(derived.publications())
                .map(one ->
                        one.location() + " " + one.time() + " " + one.payload().replace('"', '\''))
                .isEqualTo(Stream.ofNullable(expected).toList());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    {'lat':1,'lng':2,'hacc':9}                                 | 2.0 1.0 9.0
                    {'lat':1,'long':2,'acc':{'x':1}}                           | 2.0 1.0 0.0
                    {'lat':'1','lon':'2','acc':7}                              | 2.0 1.0 7.0
                    {'latitudeDeg':1,'longitudeDeg':2,'fixFailed':false}       | 2.0 1.0 0.0
                    {'gps_lat':1,'gps_lng':2,'accuracy':30}                    | 2.0 1.0 30.0
                    {'gps_count':3,'gps_136':{'latitude':1,'longitude':2}}     | 2.0 1.0 0.0
                    {'gpsLocation':{'7':{'latitude':1,'longitude':2}}}         | 2.0 1.0 0.0
                    {'position':{'latitude':1,'longitude':2,'accuracy':5}}     | 2.0 1.0 5.0
                    {'lat':0,'lon':0,'gps_2':{'latitude':1,'longitude':2}}     | 2.0 1.0 0.0
                    {'latitudeDeg':1,'longitudeDeg':2,'fixFailed':true}        | none
                    {'fixFailed':true,'cached':{'latitudeDeg':1,'longitudeDeg':2}} | none
                    {'gps_3':{'latitude':0,'longitude':0}}                     | none
                    {'latitude':null,'longitude':null}                         | none
                    """)
    void shouldFindThePositionThatALoRaWanCodecHasDecoded(String decoded, String expected) {
        // The gateway's place and the place in the registry must not stand in for a tracker without a fix.
        String elsewhere = "{'latitude':8,'longitude':9}";
        String things = "{'end_device_ids':{'device_id':'b'},'uplink_message':{'decoded_payload':" + decoded
                + ",'rx_metadata':[{'location':" + elsewhere + "}],'locations':{'user':" + elsewhere + "}}}";
        String chirpStack = "{'object':" + decoded + ",'rxInfo':[{'location':" + elsewhere + "}]}";

        assertThat(position("v3/a/devices/b/up", things)).isEqualTo(expected);
        assertThat(position("application/a/device/b/event/up", chirpStack)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    v3/a/devices/b/up | {'end_device_ids':{'device_id':'b'},'uplink_message':{'locations':{'user':{'latitude':1,'longitude':2,'accuracy':4}}}} | 2.0 1.0 4.0
                    v3/a/devices/b/up | {'end_device_ids':{'device_id':'b'},'uplink_message':{'locations':{'solver':{'latitude':3,'longitude':4},'user':{'latitude':1,'longitude':2}}}} | none
                    v3/a/devices/b/up | {'end_device_ids':{'device_id':'b'},'uplink_message':{'decoded_payload':{'geofence_center':{'latitude':1,'longitude':2}}}} | none
                    v3/a/devices/b/location/solved | {'end_device_ids':{'device_id':'b'},'location_solved':{'service':'solver','location':{'latitude':1,'longitude':2,'accuracy':900}}} | 2.0 1.0 900.0
                    application/a/device/b/event/location | {'location':{'latitude':1,'longitude':2,'accuracy':900}} | 2.0 1.0 900.0
                    messages/a | [{'ident':1,'timestamp':1709288100,'position.latitude':1,'position.longitude':2,'position.accuracy':25}] | 2.0 1.0 25.0
                    airrohr/1 | {'esp8266id':'1','sensordatavalues':[{'value_type':'GPS_lat','value':'-200.000000'},{'value_type':'GPS_lon','value':'-200.000000'}]} | none
                    """)
    void shouldReadAPositionWithItsAccuracyOrNone(String topic, String payload, String expected) {
        assertThat(position(topic, payload)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    flespi/message/gw/devices/1 | {'ident':1,'timestamp':1709288100,'position.timestamp':1709284500,'position.latitude':1,'position.longitude':2}
                    airrohr/1 | {'esp8266id':'1','sensordatavalues':[{'value_type':'GPS_lat','value':'1'},{'value_type':'GPS_lon','value':'2'},{'value_type':'GPS_timestamp','value':'2024-03-01T09:15:00.000'}]}
                    """)
    void shouldGiveAnOldFixItsOwnTime(String topic, String payload) {
        Metadata read = metadata(topic, payload);

        assertThat(read.time()).hasValue(Instant.parse(NOW).toEpochMilli());
        assertThat(Objects.requireNonNull(read.location()).time())
                .hasValue(Instant.parse("2024-03-01T09:15:00Z").toEpochMilli());
    }

    @ParameterizedTest
    @CsvSource({
        "HPM_P1, pm10", "NPM_P2, pm25", "IPS_P1, pm10", "SHT3X_temperature, temperature",
        "DS18B20_temperature, temperature", "HTU21D_humidity, humidity", "SCD30_co2_ppm, co2", "DNMS_noise_LAeq, noise"
    })
    void shouldReadTheSensorsOfSensorCommunity(String name, String field) {
        String payload = "{'esp8266id':'1','sensordatavalues':[{'value_type':'" + name + "','value':'7.5'}]}";

        assertThat(derived(message("airrohr/1", payload))
                        .publications()
                        .getFirst()
                        .payload())
                .startsWith("{\"" + field + "\":7.5,");
    }

    @Test
    void shouldEscapeTheWildcardsOfAnIdInTheTopicNameOnly() {
        String feed = "{'data':{'bikes':[{'bike_id':'a+b#c%==','lat':1,'lon':2}]}}";

        assertThat(derived(message("gbfs/town/free_bike_status", feed)).publications())
                .map(one -> one.topic() + " " + one.entity())
                .containsExactly("readings/bike/a%2Bb%23c%== bike/a+b#c%==");
    }

    /** The packets are two positions, the metrics of a device and of its environment, a chat and a waypoint. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    CiINZV7QsiIRCAMSDQ1ATgjsFSBo1NW4AQ01TQAAAD2nquFl | POINT (-70.75 -33.5) 2024-03-01T10:15:03Z {'latitude_i':-335000000,'longitude_i':-707500000,'precision_bits':13}
                    ChoNZV7QsiIJCAMSBSWkquFlNU0AAAA9p6rhZQ== | null 2024-03-01T10:15:00Z {'time':1709288100}
                    CiMNZV7QsiISCEMSDg0FAAAAEgcIUBUzM4NANU0AAAA9p6rhZQ== | null 2024-03-01T10:15:03Z {'battery_level':80,'voltage':4.1}
                    Ch4NZV7QsiINCEMSCRoHDQAAAABoWjVNAAAAPaeq4WU= | null 2024-03-01T10:15:03Z {'temperature':0.0,'wind_direction':90}
                    ChcNZV7QsiIGCAESAmhpNU0AAAA9p6rhZQ== |
                    Ch8NZV7QsiIOCAgSChWA13EdHYBBIAU1TQAAAD2nquFl |
                    """)
    void shouldReadTheProtobufOfMeshtasticLikeItsJson(String packet, String expected) {
        DerivedReport derived = derived(new SampleMessage("msh/US/2/e/a/!b", "c", "", NOW, packet, true, false));

        assertThat(derived.problems()).isEmpty();
        assertThat(derived.publications())
                .map(one ->
                        one.location() + " " + one.time() + " " + one.payload().replace('"', '\''))
                .isEqualTo(Stream.ofNullable(expected).toList());
    }

    @ParameterizedTest
    @CsvSource({
        "ChUNZV7QsioEYWJjZDVNAAAAPaeq4WU=, turn off mqtt.encryption_enabled",
        "ChcNZV7QsiIGCAMSAg0BNU0AAAA9p6rhZQ==, is not a meshtastic.Position",
        "EgFh, has no packet"
    })
    void shouldSayWhyAPacketOfMeshtasticIsUnreadable(String packet, String reason) {
        DerivedReport derived = derived(new SampleMessage("msh/US/2/e/a/!b", "c", "", NOW, packet, true, false));

        assertThat(derived.publications()).isEmpty();
        assertThat(derived.problems()).singleElement().asString().contains(reason);
    }

    @Test
    @Tag("extended")
    void shouldRemoveTheSpeedOfEachVehicleOfHelsinkiThatReportsItAsUnknown() throws Exception {
        Path capture = PublishedData.require("tracks/helsinki").resolve("tracks/helsinki/hfp-2018-10-09.ndjson.gz");
        ObjectMapper json = new ObjectMapper();
        Values values = Values.NONE;
        int unknown = 0;
        try (InputStream in = new GZIPInputStream(Files.newInputStream(capture))) {
            for (JsonNode line :
                    json.readerFor(JsonNode.class).<JsonNode>readValues(in).readAll()) {
                // The capture is of version 1, which has the same payload as version 2.
                DeviceMessage message = DeviceMessage.of(new SampleMessage(
                        "/hfp/v2/journey/ongoing/vp/bus/1/1/1",
                        "c",
                        "",
                        NOW,
                        line.path("payload").toString(),
                        false,
                        false));
                ByteBuffer derived = Objects.requireNonNull(rules.match(message))
                        .derive()
                        .publications()
                        .get(0)
                        .payload();
                values = values.after("readings", derived, new Measured(1, 0));

                boolean isKnown = line.at("/payload/VP/spd").isNumber();
                String state = UTF_8.decode(
                                values.payloads().get(0).getPayload().duplicate())
                        .toString();
                assertThat(json.readTree(state).has("speed")).as("%s", line).isEqualTo(isKnown);
                unknown += isKnown ? 0 : 1;
            }
        }
        assertThat(unknown).isEqualTo(59);
    }

    @ParameterizedTest
    @CsvSource({"13, 2918", "19, 45", "32, 0"})
    void shouldGiveABlurredPositionOfMeshtasticItsAccuracy(int bits, float meters) {
        String packet = "{'from':1,'type':'position','payload':{'latitude_i':1,'longitude_i':2,'precision_bits':%d}}";
        DeviceMessage message = DeviceMessage.of(message("msh/US/2/json/a/b", packet.formatted(bits)));

        assertThat(Objects.requireNonNull(rules.match(message)).derive().publications())
                .map(one -> Objects.requireNonNull(one.metadata().location()).accuracy())
                .containsExactly(meters);
    }

    @ParameterizedTest
    @CsvSource({"teltonika/1/data", "traccar", "messages/1", "/gtfsrt/vp/1", "nmea/1", "senml-cbor/1", "gps/1"})
    void shouldGuessIfTheReadyRuleDoesNotReadTheMessage(String topic) {
        RuleGuess guess = offer(message(topic, "{'lat':49.4,'lon':8.6,'acc':500}"));

        assertThat(guess.rule()).doesNotContainKey("to");
        assertThat(guess.samples().get(0).preview().position()).isEqualTo("49.4° N, 8.6° E");
    }

    @Test
    void shouldOfferTheReadyRuleForAMessageThatItSkipsOnPurpose() {
        String topic = "v3/farm@ttn/devices/cow-7/location/solved";
        String position = "{'service':'frm-payload','location':{'latitude':49.4,'longitude':8.6}}";

        assertThat(offer(message(topic, "{'end_device_ids':{'device_id':'cow-7'},'location_solved':" + position + "}"))
                        .rule())
                .containsEntry("entity", "lora/{/end_device_ids/device_id}");
        assertThat(offer(message(topic, "{'location_solved':" + position + "}")).rule())
                .doesNotContainKey("to");
    }

    @Test
    void shouldReadEachRmcSentenceOfAPayload() {
        String sentence = "$GPRMC,10150%d,A,3330.0,S,0704%d.0,W,,,010324,,,A*00\r\n";
        SampleMessage batch = message("nmea/a", sentence.formatted(0, 5) + sentence.formatted(1, 8));

        assertThat(Objects.requireNonNull(rules.report(DeviceMessage.of(batch)).derived())
                        .publications())
                .map(DerivedReport.Publication::location)
                .containsExactly("POINT (-70.75 -33.5)", "POINT (-70.8 -33.5)");
    }

    @Test
    void shouldOfferARuleOnAnotherTopicIfThePayloadNamesTheDevice() {
        RuleGuess guess = offer(message("positions", sampleOn("traccar").payload()));

        assertThat(guess.rule()).containsEntry("topic", "positions").containsKey("time");
        assertThat(Objects.requireNonNull(guess.samples().get(0).preview().derived())
                        .publications())
                .extracting(DerivedReport.Publication::entity)
                .containsExactly("vehicle/401");
    }

    @Test
    void shouldOfferARuleForATruncatedPayloadOnlyOnItsOwnTopicName() {
        String start = "{\"data\": {\"bikes\": [";

        RuleGuess known = offer(new SampleMessage("gbfs/town/free_bike_status", "c", "", NOW, start, false, true));
        RuleGuess other = offer(new SampleMessage("feeds/bikes", "c", "", NOW, start, false, true));

        assertThat(known.rule()).containsKey("each");
        assertThat(other.rule()).doesNotContainKey("to");
        assertThat(other.doubts()).anyMatch(doubt -> doubt.contains("devices.yaml"));
    }

    @Test
    void shouldOfferAnExceptionBeforeTheRuleThatWouldHideIt() {
        List<Unrecognized> messages = Stream.of("zigbee2mqtt/hall/lamp", "zigbee2mqtt/bridge/state")
                .map(topic -> new Unrecognized(message(topic, "{'state':'ON'}"), 1, null))
                .toList();

        assertThat(RuleGuess.of(messages))
                .map(RuleGuess::topic)
                .containsExactly("zigbee2mqtt/bridge/#", "zigbee2mqtt/{name...}");
    }

    @Test
    void shouldOfferOneRuleWithItsDoubtsForAllMessagesOfADevice() {
        SampleMessage will = message("owntracks/bob/pixel", "{'_type':'lwt'}");

        RuleGuess guess = offer(will, sampleOn("owntracks/ann/pixel"));

        assertThat(guess.rule()).containsKey("to");
        assertThat(guess.doubts()).first().asString().startsWith("Check \"entity\": if a user has several");
    }

    @Test
    void shouldListTheFormatsInTheGuide() {
        String rows = Pattern.compile("(?s)## ([^\\n]+).*?topic: '?([^'\\n]+)'?[,\\n][^#]*?entity: ")
                .matcher(file.replaceAll("(?m)^ {2}- \\{topic: '[^']+'}$", ""))
                .results()
                .map(found -> "| " + found.group(1) + " | `" + found.group(2) + "` |\n")
                .collect(Collectors.joining());

        GeneratedSection.verify(
                "docs/guides/devices.md", "formats", "| format | first topic pattern |\n|---|---|\n" + rows);
    }

    private static DerivedReport derived(SampleMessage message) {
        return Objects.requireNonNull(rules.report(DeviceMessage.of(message)).derived());
    }

    private static Metadata metadata(String topic, String payload) {
        PublishRule.Match match = Objects.requireNonNull(rules.match(DeviceMessage.of(message(topic, payload))));
        return match.derives() ? match.derive().publications().getFirst().metadata() : match.metadata();
    }

    /** Returns the longitude, the latitude and the accuracy. */
    private static String position(String topic, String payload) {
        ReportedLocation at = metadata(topic, payload).location();
        return at == null ? "none" : at.location().lon() + " " + at.location().lat() + " " + at.accuracy();
    }

    private static SampleMessage sampleOn(String topic) {
        return samples.stream()
                .filter(each -> each.topic().equals(topic))
                .findFirst()
                .orElseThrow();
    }

    private static SampleMessage message(String topic, String payload) {
        return new SampleMessage(topic, "c", "", NOW, payload.replace('\'', '"'), false, false);
    }

    private static RuleGuess offer(SampleMessage... messages) {
        List<RuleGuess> guesses = RuleGuess.of(
                Stream.of(messages).map(each -> new Unrecognized(each, 1, null)).toList());
        assertThat(guesses).hasSize(1);
        return guesses.get(0);
    }
}
