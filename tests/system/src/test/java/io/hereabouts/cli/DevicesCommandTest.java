package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DevicesCommandTest {

    private static final String READY = "../../docs/examples/devices.yaml";

    private static CommandResult tryWith(Object file, String... message) {
        return CommandResult.of(new String[] {"devices", "try", "-f", file.toString()}, message);
    }

    @Test
    void shouldPrintEveryValueThatARuleReads() {
        CommandResult result = tryWith(READY, "pos/7", "{\"pos\": \"52.5,13.4\", \"ts\": 1700000000, \"acc\": 12}");

        assertThat(result.code()).isZero();
        assertThat(result.out().lines())
                .endsWith(
                        "entity    van/7",
                        "location  POINT (13.4 52.5)",
                        "accuracy  12.0 m",
                        "time      2023-11-14T22:13:20Z");
    }

    @Test
    void shouldPrintTheFirstDerivedPublicationsAndWhatIsLeftOut() {
        String bikes = "{\"bike_id\": \"b\", \"lon\": 1, \"lat\": 2, \"is_reserved\": true},".repeat(30) + "{}";

        CommandResult result = tryWith(READY, "gbfs/town/free_bike_status", "{\"data\": {\"bikes\": [" + bikes + "]}}");

        assertThat(result.code()).isEqualTo(1);
        assertThat(result.out())
                .containsSubsequence(
                        "derived   30, besides the unchanged message; the first 20 follow",
                        "left out  item 30, to: item.bike_id has no value",
                        "topic     readings/bike/b (item 19)",
                        "entity    bike/b",
                        "location  POINT (1 2)",
                        "payload   {\"range\":null,\"reserved\":true}",
                        "missing   field disabled: bool(item.is_disabled) failed")
                .doesNotContain("(item 20)");
    }

    @Test
    void shouldReadABinaryPayloadFromAFile(@TempDir Path directory) throws IOException {
        // The CBOR of [{1: "Cel", 2: 20}]
        Path file = Files.write(directory.resolve("pack"), HexFormat.of().parseHex("81a2016343656c0214"));

        CommandResult result = tryWith(READY, "senml-cbor/7", "--payload-file", file.toString());

        assertThat(result.code()).as("the pack has no position").isEqualTo(1);
        assertThat(result.out()).contains("\"temperature\":20");
        assertThat(tryWith(READY, "t", "{}", "--payload-file", file.toString()).code())
                .isEqualTo(2);
    }

    @Test
    void shouldPrintWhatTheGuideShows() throws IOException {
        CommandResult result =
                tryWith(READY, "pos/7", "{\"pos\": \"48.1,11.5\", \"ts\": \"20240301101500\", \"acc\": 3000}");

        assertThat(result.code()).isEqualTo(1);
        assertThat(Files.readString(Path.of("../../docs/guides/devices.md"))).contains("```\n" + result.out() + "```");
    }

    @Test
    void shouldSayWhyAValueIsMissing() {
        CommandResult result = tryWith(READY, "teslamate/cars/1/location");

        assertThat(result.code()).isEqualTo(1);
        assertThat(result.out()).contains("none: /longitude has no value");
    }

    @Test
    void shouldRefuseABadFileWithItsLine(@TempDir Path directory) throws IOException {
        CommandResult result = tryWith(Files.writeString(directory.resolve("d.yaml"), "publish:\n- {entity: e}"), "t");

        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains("d.yaml: line 2: publish[0].topic: is missing");
    }
}
