package io.hereabouts.perf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Scenario;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

class OptionsTest {
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "route throughput --records 0 --rounds 0 --neighborhoods 9|--records is 0, expected 100 to&--rounds is 0, expected 1 to 100&--neighborhoods is 9, expected 10 to",
                "route sustain --size 20 --entities 10|--entities is 10, expected at least --size",
                "e2e publish --rate 0 --payload 23 --qos 2|--rate is 0, expected 1 to&--payload is 23, expected 24 to&--qos is 2, expected 0 to 1",
                "e2e connections failover --subscribers 0 --devices 0|--subscribers is 0, expected 1 to&--devices is 0, expected 1 to",
                "e2e subscribe --subscriptions 0 --entities 1001|--subscriptions is 0&--entities is 1001",
                "e2e publish --kafka 127.0.0.1:9092|--kafka and --mqtt belong together",
                "e2e publish --mqtt 127.0.0.1:1883|--kafka and --mqtt belong together",
                "e2e publish --earlier-build nowhere|--earlier-build is nowhere, expected the lib directory",
                "e2e publish --earlier-build lib --plain 127.0.0.1:1883|expected neither --kafka nor --plain",
                "chaos --brokers 2|--brokers is 2, expected 1 or 3",
                "chaos --faults edge,broker|the fault broker needs --brokers 3",
                "chaos --soak --faults edge|--soak has no faults",
                "chaos --soak --minutes 1|--minutes is 1, expected at least 2",
                "world change --entities 10 --neighborhoods 6|--neighborhoods is 6, expected 2 to 5",
            })
    void shouldReportAllWrongOptionsTogether(String command, String problems) {
        assertThatThrownBy(() -> Benchmarks.run(command))
                .isInstanceOf(ParameterException.class)
                .hasMessageContainingAll(problems.split("&", -1));
    }

    @Test
    void shouldRecordOptionsAsTheScenario() throws Exception {
        Benchmark idle = new Idle();
        new CommandLine(idle).parseArgs("--seed", "4", "--sizes", "3,5");

        Result result = idle.run();

        assertThat(result.notes()).containsExactly("2 rounds of [3, 5]");
        assertThat(result.scenario()).isEqualTo(new Scenario("idle", 4, Map.of("sizes", "3,5", "rounds", "2")));
    }

    @Command(name = "idle")
    private static final class Idle extends Benchmark {
        @Option(names = "--sizes", split = ",")
        @Range(max = 9)
        List<Integer> sizes = List.of(1);

        @Option(names = "--rounds")
        @Range(max = 9)
        int rounds = 2;

        @Override
        protected void measure(Result.Builder result) {
            result.note(rounds + " rounds of " + sizes);
        }
    }
}
