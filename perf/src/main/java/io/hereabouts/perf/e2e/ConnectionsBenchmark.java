package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The command {@code perf e2e connections}, which measures an installation with many slow devices in several cases.
 * Most cases share one stack, so that the stack starts and warms up only once.
 */
@Command(
        name = "connections",
        description = {
            "Measures an edge with many connected devices.",
            "The cases cover CPU time, many publishers, overload, subscribing, failover and stored sessions."
                    + " The cases publishers and subscribe compare with Mosquitto and with each --baseline."
        },
        footer = "hereabouts perf e2e connections failover --devices 1000")
final class ConnectionsBenchmark extends Benchmark {

    /** The cases, in the order in which they run. */
    enum Case {
        CPU,
        PUBLISHERS,
        OVERLOAD,
        SUBSCRIBE,
        FAILOVER,
        SESSIONS;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private interface Steps {
        void run() throws IOException, InvalidSettingsException, MeasurementException, InterruptedException;
    }

    @Parameters(
            paramLabel = "CASE",
            showDefaultValue = Visibility.NEVER,
            description = "${COMPLETION-CANDIDATES}; default: all")
    private List<Case> cases = List.of(Case.values());

    @Mixin
    private StackOptions stack;

    @Mixin
    private BaselineOptions baselineOptions;

    @Mixin
    private LoadOptions load = new LoadOptions(1_000, 30, 4_000, 100).withSeconds(4);

    @Option(names = "--devices", description = "devices per edge in the cases subscribe, failover and sessions")
    @Range(max = 1_000_000)
    private int devices = 15_000;

    @Option(names = "--publishers", description = "connections in the cases publishers and overload")
    @Range(max = 100_000)
    private int publishers = 592;

    @Option(
            names = "--overload-seconds",
            description = "duration of the overload; from " + OverloadCase.SUSTAINED_SECONDS
                    + ", heap and latency must level off and the rate must recover")
    @Range(max = 3_600)
    private int overloadSeconds = 30;

    @Option(names = "--overload-qos", description = "QoS of the publishers in the case overload")
    @Range(min = 0, max = 1)
    private int overloadQos;

    @Option(names = "--sessions", split = ",", paramLabel = "N", description = "numbers of offline sessions")
    @Range(max = 100_000_000)
    private List<Integer> sessions = List.of(10_000, 100_000);

    private int completed;

    @Override
    protected Map<String, String> parameters() {
        if (stack.kafka() != null) {
            throw new IllegalArgumentException("connections starts its own stacks, expected no --kafka");
        }
        return Map.of("cases", commaSeparated(cases));
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        if (cases.contains(Case.PUBLISHERS) || cases.contains(Case.SUBSCRIBE)) {
            // An unusable baseline ends the run now, and not after minutes of other cases.
            baselineOptions.open().close();
        }
        Figures figures = new Figures(result, progress);
        if (!Set.of(Case.SESSIONS).containsAll(cases)) {
            measureSharedStack(figures);
        }
        run(Case.SESSIONS, result, () -> {
            // On the shared stack, a starting edge would also read the session records of the other cases.
            try (StackFixture fixture = StackFixture.open(stack, progress)) {
                new SessionsCase(fixture, devices, figures).run(new TreeSet<>(sessions));
            }
        });
        result.invariant("cases completed", Set.copyOf(cases).size(), completed);
    }

    private void measureSharedStack(Figures figures) throws MeasurementException, InterruptedException {
        Result.Builder result = figures.result();
        try (StackFixture fixture = StackFixture.open(stack, progress)) {
            RateCases rates = new RateCases(fixture, load, publishers, figures);
            CrowdCases crowds = new CrowdCases(fixture, load, figures);
            run(Case.CPU, result, rates::cpu);
            run(Case.PUBLISHERS, result, () -> {
                try (Baselines baselines = baselineOptions.open()) {
                    rates.publishers(baselines);
                }
            });
            run(Case.OVERLOAD, result, () -> new OverloadCase(fixture, load, figures)
                    .run(publishers, overloadQos, Duration.ofSeconds(overloadSeconds)));
            run(Case.SUBSCRIBE, result, () -> {
                try (Baselines baselines = baselineOptions.open()) {
                    crowds.subscribe(devices, baselines);
                }
            });
            run(Case.FAILOVER, result, () -> crowds.failover(devices));
        }
    }

    /**
     * Runs a case if it was selected on the command line. If the case fails, the failure is noted and violates the
     * invariant "cases completed", but the other cases still run.
     */
    private void run(Case selected, Result.Builder result, Steps steps) throws InterruptedException {
        if (!cases.contains(selected)) {
            return;
        }
        progress.line(selected.toString());
        try {
            steps.run();
            completed++;
        } catch (IOException | InvalidSettingsException | MeasurementException e) {
            String line = selected + " FAILED: " + e.getMessage();
            progress.line(line);
            result.note(line);
        }
    }
}
