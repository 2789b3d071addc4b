package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DevicesCommandTest {

    private static CommandResult tryWith(Object file, String... message) {
        return CommandResult.of(new String[] {"devices", "try", "-f", file.toString()}, message);
    }

    @Test
    void shouldPrintEveryValueThatARuleReads() {
        CommandResult result = tryWith(
                "../../docs/examples/devices.yaml",
                "owntracks/ann/pixel",
                "{\"lat\": 52.5, \"lon\": 13.4, \"tst\": 1700000000, \"acc\": 12}");

        assertThat(result.code()).isZero();
        assertThat(result.out().lines())
                .containsExactly(
                        "rule      publish[9] (owntracks/{user}/{device})",
                        "entity    phone/ann",
                        "location  POINT (13.4 52.5)",
                        "accuracy  12.0 m",
                        "time      2023-11-14T22:13:20Z");
    }

    @Test
    void shouldPrintWhatTheGuideShows() throws IOException {
        CommandResult result = tryWith(
                "../../docs/examples/devices.yaml",
                "gps/7",
                "{\"pos\": \"48.1,11.5\", \"ts\": \"20240301101500\", \"acc\": 3000}");

        assertThat(result.code()).isEqualTo(1);
        assertThat(Files.readString(Path.of("../../docs/guides/devices.md"))).contains("```\n" + result.out() + "```");
    }

    @Test
    void shouldSayWhyAValueIsMissing() {
        CommandResult result = tryWith("../../docs/examples/devices.yaml", "v3/a/devices/b/up");

        assertThat(result.code()).isEqualTo(1);
        assertThat(result.out()).contains("none: /end_device_ids/device_id has no value");
    }

    @Test
    void shouldRefuseABadFileWithItsLine(@TempDir Path directory) throws IOException {
        CommandResult result = tryWith(Files.writeString(directory.resolve("d.yaml"), "publish:\n- {entity: e}"), "t");

        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains("d.yaml: line 2: publish[0].topic: is missing");
    }
}
