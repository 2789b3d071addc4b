package io.hereabouts.rules.device;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.HexFormat;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SenmlFormatTest {

    private static final PayloadFormat SENML = PayloadFormat.named("senml", 1_000_000);

    private static JsonNode decode(String pack) throws MissingValueException {
        return SENML.decode(pack.replace('\'', '"').getBytes(UTF_8));
    }

    private static String describe(JsonNode reading) {
        JsonNode about = ((ObjectNode) reading).remove("senml");
        return about.path("name").asText() + "@" + about.path("time")
                + reading.toString().replace("\"", "");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    [{'n':'urn:dev:mac:02a1','u':'Cel','v':4}]                        | urn:dev:mac:02a1@0{temperature:4}
                    [{'n':'a:in','u':'Cel','v':4},{'n':'a:out','u':'Cel','v':9}]      | a@0{in:4,out:9}
                    [{'bn':'a:','bt':1.7000000001e9},{'n':'x','t':-1,'v':1},{'n':'x','v':2}] | a@1699999999.1{x:1} a@1700000000.1{x:2}
                    [{'bu':'%RH','v':1},{'u':'%EL','v':2},{'t':5,'v':3}]              | @0{humidity:1,battery:2} @5{humidity:3}
                    [{'bv':0.1,'n':'x','v':0.2},{'bv':5,'n':'y','v':1},{'n':'z','v':2}] | @0{x:0.3,y:6.0,z:7.0}
                    [{'bs':100,'n':'gas','v':1,'s':5}]                                | @0{gas:1,gas_sum:105.0}
                    [{'bn':'a/','n':'x','v':1},{'bn':'b/','n':'x','v':2}]             | a@0{x:1} b@0{x:2}
                    [{'bn':'/3303/0/','n':'5700','v':1},{'n':'5701','vs':'C'}]        | 3303/0/5700@0{value:1} 3303/0/5701@0{value:C}
                    [{'n':'door','vb':true},{'n':'tag','vd':'AQ'}]                    | @0{door:true,tag:AQ}
                    [{'n':'gps','u':'lat','v':1},{'n':'gps','u':'lon','v':2}]         | @0{lat:1,lon:2}
                    [{'n':'x','u':'V','v':1},{'n':'x','u':'A','v':2},{'n':'x','u':'V','v':3}] | @0{x:1,x_A:2} @0{x:3}
                    [{'n':'senml','v':9007199254740993}]                              | @0{senml_:9007199254740993}
                    """)
    void shouldKeepEveryValueWithItsSensorAndTime(String pack, String expected) throws Exception {
        assertThat(decode(pack).valueStream().map(SenmlFormatTest::describe).collect(Collectors.joining(" ")))
                .isEqualTo(expected);
    }

    @Test
    void shouldReadTheNumericLabelsOfCbor() throws Exception {
        // [{-2: "a:", -3: 1700000000, -4: "V", -5: 10, -6: 20, 0: "x", 2: 1, 5: 2, 6: -1}, {0: "y", 4: true}]
        byte[] pack =
                HexFormat.of().parseHex("82a92162613a221a6553f100236156240a2514006178020105020620" + "a200617904f5");

        assertThat(SENML.decode(pack).toString().replace("\"", ""))
                .isEqualTo("[{senml:{name:a,time:1699999999,units:{x:V}},x:11.0,x_sum:22.0},"
                        + "{senml:{name:a,time:1700000000,units:{y:V}},y:true}]");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    {'e':[]}               | is not a list
                    [1]                    | not an object
                    [{'bver':11,'v':1}]    | a version above 10
                    [{'scale_':2,'v':1}]   | ends with '_'
                    [{'v':'1'}]            | 'v' that is not a finite number
                    [{'t':1e999,'v':1}]    | 't' that is not a finite number
                    [{'n':7,'v':1}]        | 'n' that is not a text
                    """)
    void shouldRefuseAPackThatItCannotUnderstand(String pack, String reason) {
        assertThatThrownBy(() -> decode(pack)).hasMessageContaining(reason);
    }

    @Test
    void shouldBoundWhatABaseNameMultiplies() {
        assertThatThrownBy(() -> decode("[{'bn':'" + "x".repeat(256) + "','v':1}]"))
                .hasMessageContaining("at most 255 characters");
        assertThatThrownBy(() -> decode("[" + "{'v':1},".repeat(MappingLimits.MESSAGE.items()) + "{'v':1}]"))
                .hasMessageContaining("more than 10000");
    }
}
