package io.hereabouts.perf.replay;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import picocli.CommandLine;

class ReplayBenchmarkTest {

    @Test
    void shouldSendEveryRow() throws Exception {
        ReplayBenchmark benchmark = new ReplayBenchmark();
        new CommandLine(benchmark).parseArgs("--rows=100");

        assertThat(benchmark.run().invariantsHold()).isTrue();
    }
}
