package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.PerfCommand;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Jvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs {@code perf smoke} in a separate process, as a user would. In the test's JVM, a coverage agent would slow down
 * our classes but not their baselines. The test checks the invariants of the benchmarks route, mapping and index.
 */
@Tag("perf")
class PerfSmokeIT {

    private static final Pattern MEASURED = Pattern.compile("\"measured\" : [0-9.E-]+");

    @TempDir
    Path directory;

    @Test
    void shouldFindNothingWorseThanWhatWasCommitted() throws Exception {
        Path result = directory.resolve("smoke.json");

        expect(0, "perf", "smoke", "--out", result.toString());

        String json = Files.readString(result);
        assertThat(json)
                .contains(
                        "\"route, fan-out 1: deliveries\"",
                        "\"route, fan-out 1, 10 neighborhoods: wrong deliveries\"",
                        "\"mapping, 100 neighborhoods of 20, fan-out 10: equal answers\"",
                        "\"index, FilterIndex, correct answers\"");
        // The second run is compared with a baseline whose ratios are a tenth of the measured ones.
        Path tenth = directory.resolve("tenth.json");
        Files.writeString(
                tenth,
                MEASURED.matcher(json)
                        .replaceAll(found -> "\"measured\" : "
                                + Double.parseDouble(found.group()
                                                .substring(found.group().lastIndexOf(' ') + 1))
                                        / 10));
        expect(1, "perf", "compare", tenth.toString(), result.toString());
        expect(0, "perf", "compare", result.toString(), tenth.toString());
    }

    private static void expect(int exitCode, String... args) throws InterruptedException {
        try (ChildProcess process = Jvm.of("perf", PerfCommand.class)
                .options(List.of(
                        "-Xmx2g", "-Dlogback.configurationFile=hereabouts-logback.xml", "-Dfile.encoding=UTF-8"))
                .arguments((Object[]) args)
                .start()) {
            assertThat(process.awaitExit(Duration.ofMinutes(15)))
                    .as("%s", process.output())
                    .isEqualTo(exitCode);
        }
    }
}
