package io.hereabouts.perf.e2e;

import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.DelayingNetwork;
import io.hereabouts.perf.harness.KafkaCluster;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.TempDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import org.jspecify.annotations.Nullable;

/** The cases of {@link ConnectionsBenchmark} in which publishers send to one subscriber. Not thread-safe. */
final class RateCases {
    private static final Duration ROUND_TRIP = Duration.ofMillis(20);
    private static final int BROKERS = 3;

    /**
     * The factor by which more messages are in flight when Kafka is distant. Each message then takes several network
     * round trips, so the usual window would limit the rate.
     */
    private static final int DISTANT_WINDOW_FACTOR = 4;

    private final LoadOptions options;
    private final int publishers;
    private final Figures figures;

    private record Usage(Measurement idleCpu, Measurement cpu, Measurement p50) {}

    RateCases(LoadOptions options, int publishers, Figures figures) {
        this.options = options;
        this.publishers = publishers;
        this.figures = figures;
    }

    /**
     * Measures the CPU time of the stack's process, first at a low publication rate and then without any client.
     *
     * @param earlier the stack of an earlier build as the baseline, or null for no comparison
     */
    void cpu(StackFixture stack, @Nullable StackFixture earlier) throws MeasurementException, InterruptedException {
        Usage usage = usage("cpu: stack", stack);
        if (earlier != null) {
            Usage baseline = usage("cpu: earlier build", earlier);
            figures.atMost(0.3, "cpu: idle, stack ÷ earlier build", usage.idleCpu(), baseline.idleCpu());
            figures.atMost(0.6, "cpu: under load, stack ÷ earlier build", usage.cpu(), baseline.cpu());
            figures.atMost(2, "cpu: p50, stack ÷ earlier build", usage.p50(), baseline.p50());
        }
    }

    private Usage usage(String name, StackFixture stack) throws MeasurementException, InterruptedException {
        List<Round> rounds = new ArrayList<>();
        List<Double> busy = new ArrayList<>();
        try (Load load =
                Load.open(stack.edge(), Load.Plan.toOne(publishers, 1, 1, options.payload, /* subscribes= */ true))) {
            // The warm-up uses the measured rate, because small batches execute other code paths than full speed does.
            load.atRate(options.rate, Duration.ofSeconds(2L * options.warmUp));
            for (int r = 0; r < options.rounds; r++) {
                DoubleSupplier cores = stack.coresFromNow();
                rounds.add(load.atRate(options.rate, options.roundLength()));
                busy.add(cores.getAsDouble());
            }
            load.invariants(name, rounds, figures.result());
        }
        Measurement cpu = figures.add(name + ", under load", "cores", busy);
        Measurement p50 = figures.add(
                name + ", p50",
                "ms",
                rounds.stream().map(round -> round.millis(50)).toList());
        // The JIT compiler goes on working for a while after the load has ended.
        TimeUnit.SECONDS.sleep(options.warmUp / 2);
        List<Double> idle = new ArrayList<>();
        for (int r = 0; r < options.rounds; r++) {
            DoubleSupplier cores = stack.coresFromNow();
            TimeUnit.SECONDS.sleep(options.seconds);
            idle.add(cores.getAsDouble());
        }
        return new Usage(figures.add(name + ", idle", "cores", idle), cpu, p50);
    }

    /** Measures the QoS 0 throughput from many publishers to one subscriber. The baseline is Mosquitto. */
    void publishers(StackFixture stack) throws IOException, MeasurementException, InterruptedException {
        try (Load load = open(stack.edge(), 0);
                Load mosquitto = open(stack.mosquitto(), 0)) {
            load.saturate(options.window, Duration.ofSeconds(options.warmUp));
            List<Round> rounds = new ArrayList<>();
            List<Round> baseline = new ArrayList<>();
            for (int r = 0; r < options.rounds; r++) {
                rounds.add(load.saturate(options.window, options.roundLength()));
                baseline.add(mosquitto.saturate(options.window, options.roundLength()));
            }
            figures.atLeast(
                    0.7,
                    "publishers: stack ÷ Mosquitto",
                    rate("publishers: stack", load, rounds),
                    rate("publishers: Mosquitto", mosquitto, baseline));
        }
    }

    /**
     * Measures the QoS 1 throughput with and without 20 ms of round-trip time to Kafka. Starts three brokers and a
     * stack with these settings, and switches the delay on and off in alternating rounds.
     */
    void distantKafka(Map<String, String> settings) throws IOException, MeasurementException, InterruptedException {
        try (TempDirectory directory = TempDirectory.create();
                DelayingNetwork network = new DelayingNetwork();
                KafkaCluster kafka = KafkaCluster.behind(network, directory.path(), BROKERS)) {
            kafka.startAll();
            Map<String, String> all = new HashMap<>(settings);
            all.putAll(kafka.stackSettings());
            try (StackFixture stack = StackFixture.open(StackOptions.of(all), figures.progress());
                    Load load = open(stack.edge(), 1)) {
                int window = DISTANT_WINDOW_FACTOR * options.window;
                // The warm-up uses the smaller window, because a cold stack can need longer than edge.publish-timeout
                // for the larger one.
                load.saturate(options.window, Duration.ofSeconds(2L * options.warmUp));
                List<Round> near = new ArrayList<>();
                List<Round> distant = new ArrayList<>();
                for (int r = 0; r < options.rounds; r++) {
                    network.setRoundTrip(ROUND_TRIP);
                    distant.add(load.saturate(window, options.roundLength()));
                    network.setRoundTrip(Duration.ZERO);
                    near.add(load.saturate(window, options.roundLength()));
                }
                figures.atLeast(
                        0.6,
                        "distant: with ÷ without delay",
                        rate("distant: with delay", load, distant),
                        rate("distant: without delay", load, near));
                network.setRoundTrip(ROUND_TRIP);
                figures.add(
                        "distant: with delay, p50",
                        "ms",
                        load.atRate(options.rate, options.roundLength()).millis(50));
            }
        }
    }

    private Load open(MqttAddress broker, int qos) throws MeasurementException, InterruptedException {
        return Load.open(broker, Load.Plan.toOne(publishers, publishers, qos, options.payload, /* subscribes= */ true));
    }

    private Measurement rate(String name, Load load, List<Round> rounds) {
        load.invariants(name, rounds, figures.result());
        return figures.add(
                name, "deliveries/s", rounds.stream().map(Round::rate).toList());
    }
}
