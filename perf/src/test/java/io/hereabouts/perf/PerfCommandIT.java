package io.hereabouts.perf;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs a benchmark in a process of its own, as {@code ./hereabouts perf} does. */
@Tag("perf")
class PerfCommandIT {

    @Test
    void shouldPrintAndSaveTheResult(@TempDir Path directory) throws Exception {
        Path out = directory.resolve("result.json");
        try (ChildProcess perf = Jvm.of("perf", PerfCommand.class)
                .small(256)
                .arguments("perf", "geofences", "--fences=1000", "--rounds=1", "--out=" + out)
                .start()) {
            assertThat(perf.awaitExit(Duration.ofMinutes(5))).as(perf.output()).isZero();
            assertThat(perf.output()).contains("perf geofences, seed 17", "all invariants hold");
        }

        JsonNode saved = new ObjectMapper().readTree(out.toFile());
        assertThat(saved.at("/scenario/parameters/fences").asText()).isEqualTo("1000");
        assertThat(saved.path("figures")).isNotEmpty();
    }
}
