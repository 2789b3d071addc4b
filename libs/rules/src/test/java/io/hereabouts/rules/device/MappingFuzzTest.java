package io.hereabouts.rules.device;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.code_intelligence.jazzer.junit.FuzzTest;
import com.code_intelligence.jazzer.mutation.annotation.NotNull;
import com.code_intelligence.jazzer.mutation.annotation.WithLength;
import io.hereabouts.runtime.settings.InvalidDocumentException;
import io.hereabouts.testkit.fuzz.InputLimits;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Random;
import java.util.function.BiFunction;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Fuzzes the decoding and the splitting of payloads. Each takes bounded time and memory, and has a bounded result. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class MappingFuzzTest {

    private static final InputLimits LIMITS = new InputLimits(Duration.ofSeconds(15), 1L << 30);
    private static final int MAX_PAYLOAD = 1_800_000;

    private static byte[] hex(String digits) {
        return HexFormat.of().parseHex(digits);
    }

    static Stream<Arguments> cborSeeds() {
        return Stream.of(
                        "81a300636c6f6e02fb402440000000000008420102",
                        "81".repeat(MAX_PAYLOAD),
                        "9f" + "a0".repeat(MAX_PAYLOAD - 2) + "ff",
                        "9f" + "a0".repeat(400_000) + "ff",
                        // Lengths that the payload does not have.
                        "9b7fffffffffffffff",
                        "5a7ffffff0",
                        "7a7ffffff0",
                        // A bignum of a megabyte, a decimal fraction with a huge exponent, and a chain of tags.
                        "81c25a000f4240" + "ff".repeat(1_000_000),
                        "81c4821a7fffff0001",
                        "c6".repeat(MAX_PAYLOAD - 1) + "01",
                        // References to one long string.
                        "d901009f7a0007a120" + "78".repeat(500_000) + "d81900".repeat(300_000) + "ff",
                        "d901009f5a0007a120" + "78".repeat(500_000) + "d81900".repeat(300_000) + "ff",
                        // The same as names, and as bignums.
                        "d901009f59c000" + "78".repeat(0xc000) + "a1d8190001".repeat(100_000) + "ff",
                        "d901009f5903e0" + "78".repeat(0x3e0) + "c2d81900".repeat(400_000) + "ff",
                        // Decimal fractions with 2,380 trailing zeros.
                        "9f"
                                + ("c48200c25903dd"
                                                + HexFormat.of()
                                                        .formatHex(BigInteger.TEN
                                                                .pow(2_380)
                                                                .toByteArray()))
                                        .repeat(1_700)
                                + "ff")
                .map(digits -> arguments((Object) hex(digits)));
    }

    @MethodSource("cborSeeds")
    @FuzzTest(maxDuration = "10m")
    void shouldDecodeCborWithinLimits(byte @NotNull @WithLength(max = MAX_PAYLOAD) [] payload) {
        check("format: cbor\nto: 'out/{/0}'\ntime: /0", payload);
        check("format: senml\nto: out\neach: payload", payload);
        check("format: cbor\nto: out\neach: payload\nlocation: {lon: item, lat: /0}", payload);
    }

    static Stream<Arguments> senmlSeeds() {
        String name = "n".repeat(255);
        return Stream.of(
                        "[{'bn':'urn:dev:mac:1:','bt':1.7e9,'bu':'Cel','n':'door','v':1},{'u':'lon','s':2,'t':-5}]",
                        "[{'bn':'" + name + "','bu':'" + name + "','v':1}" + ",{'v':1}".repeat(9_999) + "]",
                        "[{'bt':8e307,'bv':8e307,'v':1}" + ",{'v':4.9e-324,'t':4.9e-324}".repeat(2_000) + "]",
                        "[" + "{'bt':1},".repeat(190_000) + "{'n':'senml','vs':'a','vb':{},'vd':[],'t':1e400}]")
                .map(pack -> arguments((Object) pack.replace('\'', '"').getBytes(UTF_8)));
    }

    @MethodSource("senmlSeeds")
    @FuzzTest(maxDuration = "10m")
    void shouldResolveSenmlWithinLimits(byte @NotNull @WithLength(max = MAX_PAYLOAD) [] payload) {
        check("format: senml\nto: out\neach: payload\ntime: item.senml.time", payload);
    }

    static Stream<Arguments> protobufSeeds() {
        byte[] descriptors = Protos.descriptorSet();
        byte[] nested = {};
        for (int depth = 0; depth < 63; depth++) {
            nested = hex("32%02x".formatted(nested.length) + HexFormat.of().formatHex(nested));
        }
        return Stream.of(
                arguments(descriptors, Protos.report("speed: nan parts {tags {key: 'k'}} levels: [1, 2]")),
                arguments(descriptors, nested),
                arguments(descriptors, hex("3200".repeat(MAX_PAYLOAD / 2))),
                arguments(descriptors, hex("3200".repeat(60_000))),
                arguments(descriptors, hex("2aa0f736" + "01".repeat(900_000))),
                arguments(descriptors, hex("7b".repeat(MAX_PAYLOAD))),
                arguments(descriptors, hex("7800".repeat(MAX_PAYLOAD / 2))),
                // A header of GTFS Realtime with 300,000 unknown enum values, which then occurs 40,000 times more.
                arguments(descriptors, hex("0ac0cf24" + "1063".repeat(300_000) + "0a00".repeat(40_000))),
                arguments(descriptors, hex("32ffffffff0f")),
                arguments(descriptors, hex("18e707")),
                arguments(hex("0a00".repeat(60_000)), hex("")),
                arguments(hex("0a031a0178"), hex("")));
    }

    @MethodSource("protobufSeeds")
    @FuzzTest(maxDuration = "10m")
    void shouldRefuseADescriptorOrDecodeProtobufWithinLimits(
            byte @NotNull @WithLength(max = 200_000) [] descriptors,
            byte @NotNull @WithLength(max = MAX_PAYLOAD) [] payload) {
        check(Protos.format(descriptors) + "\nto: out\neach: /parts", payload);
        check("format: gtfs-realtime\nto: out\neach: /entity", payload);
    }

    static Stream<Arguments> eachSeeds() {
        String list = "\"list\":[" + "1,".repeat(20_000) + "1]";
        String large = "{\"big\":\"" + "x".repeat(900_000) + "\"," + list + "}";
        String longName = "{\"big\":\"" + "x".repeat(60_000) + "\"," + list + "}";
        String area = "{\"area\":{\"type\":\"Polygon\",\"coordinates\":[[" + "[0,0],[1,1],".repeat(60_000) + "[0,0]]]},"
                + list + "}";
        String invalidArea = area.replace("[0,0]]]", "[0]]]");
        String around = "each: /list\nto: out\ngeofence: {geometry: /area, distance: 10}";
        Random random = new Random(1);
        BiFunction<String, IntFunction<String>, String> shape = (type, position) -> IntStream.range(0, 60_000)
                .mapToObj(position)
                .collect(Collectors.joining(
                        ",", "{\"area\":{\"type\":\"" + type + "\",\"coordinates\":[", "]}," + list + "}"));
        IntFunction<String> anywhere = i -> "[%d,%d]".formatted(random.nextInt(-90, 90), random.nextInt(-90, 90));
        IntFunction<String> nearby = i -> "[1.%d,1.%d]".formatted(random.nextInt(99_999), random.nextInt(99_999));
        IntFunction<String> grid =
                i -> (i % 2 == 0 ? "[[1,1.%03d],[2,1.%<03d]]" : "[[1.%03d,1],[1.%<03d,2]]").formatted(i % 1_000);
        return Stream.of(
                        new String[] {around, area},
                        new String[] {around, shape.apply("LineString", anywhere)},
                        new String[] {around, shape.apply("LineString", nearby)},
                        new String[] {around, shape.apply("MultiPoint", nearby)},
                        new String[] {around, shape.apply("MultiLineString", i -> i < 1_000 ? grid.apply(i) : "[]")},
                        new String[] {around, shape.apply("Polygon", i -> "[[0,0],[1,0],[0,1],[0,0]]")},
                        new String[] {"each: /list\nto: out\nfields: {a: /big, b: /big}", large},
                        new String[] {"each: /list\nto: out\nfields: {a: /big}", large},
                        new String[] {"each: /list\nto: '{/big}'", large},
                        new String[] {"each: /list\nto: '{/big}'", longName},
                        new String[] {"each: /list\nto: out\nentity: '{/big}'", longName},
                        new String[] {"each: /list\nto: out\ntime: /big\nlocation: {lon: /big, lat: /big}", large},
                        new String[] {"each: /list\nto: out\nfields: {a: 'payload.list == payload.list'}", large},
                        new String[] {"each: /list\nto: out\nfields: {a: \"payload.big.matches('(x+)+y')\"}", longName},
                        new String[] {"each: /list\nto: out\nfields: {a: payload.no, b: 'payload + 1'}", large},
                        new String[] {"each: \"text.split(',')\"\nto: out", ",".repeat(MAX_PAYLOAD)},
                        new String[] {"each: /list\nto: out\nlocation: {geometry: /area}", area},
                        new String[] {"each: /list\nto: out\nlocation: {geometry: /area}", invalidArea},
                        new String[] {"each: /list\nto: out\ngeofence: '{/area}'\nexpires: /area", area},
                        new String[] {"each: payload\nto: 'a/{key}'\nwhen: item != 1", longName},
                        new String[] {"each: payload\nto: 'a/{item.id}'", "[" + "{},".repeat(400_000) + "1]"})
                .map(seed -> arguments(seed[0], seed[1].getBytes(UTF_8)));
    }

    @MethodSource("eachSeeds")
    @FuzzTest(maxDuration = "10m")
    void shouldRefuseARuleOrSplitWithinLimits(
            @NotNull String keys, byte @NotNull @WithLength(max = MAX_PAYLOAD) [] payload) {
        check(keys, payload);
    }

    private static void check(String keys, byte[] payload) {
        LIMITS.check(() -> {
            PublishRule rule;
            try {
                rule = PublishRule.parse("topic: in\n" + keys);
            } catch (InvalidDocumentException refused) {
                return;
            }
            PublishRule.Match match =
                    Objects.requireNonNull(rule.match(new DeviceMessage("in", ByteBuffer.wrap(payload), "c", "u", 0)));
            if (match.derives()) {
                Derivation derivation = match.derive();
                assertThat(derivation.publications().size()).isLessThanOrEqualTo(MappingLimits.MESSAGE.items());
                assertThat(derivation.publications().stream()
                                .mapToLong(one -> one.payload().remaining()
                                        + one.topic().value().length())
                                .sum())
                        .isLessThan(MappingLimits.MESSAGE.totalBytes() + 2 * Mapping.MAX_PAYLOAD_BYTES);
            }
        });
    }
}
