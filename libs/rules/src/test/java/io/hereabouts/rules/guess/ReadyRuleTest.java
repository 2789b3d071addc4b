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
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.docs.GeneratedSection;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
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
                    airrohr/1 | {'esp8266id':'1','sensordatavalues':[{'value_type':'PMS_P1','value':'7.5'}]} | null null {'pm10':7.5,'values':[{'value_type':'PMS_P1','value':'7.5'}]}
                    teslamate/cars/1/state | driving                                   | null null {'state':'driving'}
                    teslamate/cars/1/state | asleep                                    | null null {'state':'asleep','speed':0}
                    msh/2/json/a/b | {'from':1,'type':'position','timestamp':1709288109,'payload':{'time':1709288105,'timestamp':1709288100}} | null 2024-03-01T10:15:00Z {'time':1709288105,'timestamp':1709288100}
                    teslamate/cars/1/speed | ``                                        | null null {'speed':0}
                    msh/US/TX/2/json/a/b | {'from':1,'type':'telemetry','timestamp':1709288100,'payload':{'v':4}} | null 2024-03-01T10:15:00Z {'v':4}
                    msh/US/2/json/a/b | {'from':1,'type':'position','payload':{'expire':0,'latitude_i':1,'longitude_i':2}} |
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
