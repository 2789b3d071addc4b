package io.hereabouts.rules.device;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class PayloadFormatTest {

    private static JsonNode decode(String format, String hex) throws MissingValueException {
        return PayloadFormat.named(format, 1_000).decode(HexFormat.of().parseHex(hex));
    }

    @Test
    void shouldReadNanAndInfinityInCborAsNull() throws Exception {
        // {"a": NaN in 16 bits, "b": [1.5, Infinity in 32 bits, -Infinity in 64 bits]}
        assertThat(decode("cbor", "a26161f97e00616283f93e00fa7f800000fbfff0000000000000")
                        .toString())
                .isEqualTo("{\"a\":null,\"b\":[1.5,null,null]}");
    }

    @Test
    void shouldReadNanInProtobufAsNull() throws Exception {
        // entity {vehicle {position {latitude: 1.5 speed: nan}}}
        JsonNode feed = decode("gtfs-realtime", "120e220c120a0d0000c03f2d0000c07f");

        assertThat(feed.at("/entity/0/vehicle/position").toString()).isEqualTo("{\"latitude\":1.5,\"speed\":null}");
    }

    @Test
    void shouldKeepTheOtherValuesOfAPackOfSenml() throws Exception {
        // [{0: "x", 2: NaN}, {0: "y", 2: 1}]
        assertThat(decode("senml", "82a200617802f97e00a20061790201").toString()).endsWith("\"x\":null,\"y\":1}]");
    }
}
