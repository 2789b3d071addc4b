package io.hereabouts.perf.e2e;

import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e publish}, which measures the whole path of a publication: from an MQTT client through the
 * edge, Kafka and the router back to MQTT clients.
 */
@Command(
        name = "publish",
        description = {
            "Measures the latency and throughput of publishing.",
            "One client publishes, with and without an entity. The baseline is the same clients on Mosquitto."
        },
        footer = {"hereabouts perf e2e publish --qos 1", "hereabouts perf e2e publish --set router.threads=2"})
final class PublishBenchmark extends Benchmark {
    private static final double MAX_TIMES_PLAIN = 4;
    private static final double MAX_MILLIS = 3;
    private static final int TARGET_RATE = 1_000;
    private static final double MIN_SHARE_WITHOUT_ENTITY = 0.8;

    /**
     * The throughput target for one combination of QoS and number of subscribers. {@code floor} is the required
     * fraction of the plain broker's throughput, and {@code aim} is the desired fraction.
     */
    private record Share(int qos, int subscribers, double floor, double aim) {}

    private static final List<Share> SHARES =
            List.of(new Share(0, 1, 0.3, 0.6), new Share(1, 1, 0.4, 0.9), new Share(1, 20, 0.5, 1.0));

    @Mixin
    private StackOptions stack;

    @Mixin
    private LoadOptions load = new LoadOptions(TARGET_RATE, 120, 4_000, 100);

    @Option(names = "--plain", paramLabel = "HOST:PORT", description = "a running broker without Hereabouts")
    private @Nullable String plainBroker;

    @Option(
            names = {"-q", "--qos"},
            description = "QoS of publications and subscriptions")
    @Range(min = 0, max = 1)
    private int qos = 1;

    @Option(names = "--subscribers", description = "clients that each get every message")
    @Range(max = 1_000)
    private int subscribers = 1;

    @Option(names = "--entities", description = "entities in the neighborhood")
    @Range(max = TinyWorld.MAX_DETECTORS)
    private int entities = 50;

    private final RunId run = RunId.random();

    @Override
    protected Map<String, String> parameters() {
        return plainBroker == null
                ? Map.of()
                : Map.of("plain", MqttAddress.parse(plainBroker).toString());
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (StackFixture fixture = StackFixture.open(stack, progress);
                TinyWorld world = addWorld(fixture);
                Load entityLoad = open(fixture.edge(), world, true);
                Load plainLoad = open(fixture.edge(), world, false)) {
            LoadCandidate withEntity = new LoadCandidate("stack", entityLoad, fixture::stackCpu, 2);
            LoadCandidate noEntity = new LoadCandidate("no entity", plainLoad, fixture::stackCpu, 2);
            if (fixture.isExternal() && plainBroker == null) {
                LoadCandidate.compare(List.of(withEntity, noEntity), load, progress, result);
                result.note("no plain broker was named, so all messages are on the stack's own edge");
            } else {
                compareWithPlainBroker(fixture, world, withEntity, noEntity, result);
            }
            requireThroughput(noEntity, withEntity, MIN_SHARE_WITHOUT_ENTITY, 1, result);
        }
        result.note("latency: from when a message was due to its arrival at each subscriber; open loop at " + load.rate
                        + "/s")
                .note("throughput: closed loop, " + load.window + " publications in flight");
    }

    private void compareWithPlainBroker(
            StackFixture fixture,
            TinyWorld world,
            LoadCandidate withEntity,
            LoadCandidate noEntity,
            Result.Builder result)
            throws MeasurementException, InterruptedException {
        MqttAddress broker = plainBroker == null ? fixture.mosquitto() : MqttAddress.parse(plainBroker);
        try (Load clients = Load.open(broker, plan("plain", world, false))) {
            LoadCandidate plain = new LoadCandidate("plain", clients, Optional::empty, 1);
            LoadCandidate.compare(List.of(withEntity, noEntity, plain), load, progress, result);
            if (load.rate == TARGET_RATE) {
                result.target(Target.atMost(MAX_TIMES_PLAIN, withEntity.p50Ratio(plain)))
                        .target(Target.atMost(MAX_MILLIS, withEntity.p50()));
            }
            SHARES.stream()
                    .filter(share -> share.qos() == qos && share.subscribers() == subscribers)
                    .forEach(share -> requireThroughput(withEntity, plain, share.floor(), share.aim(), result));
        }
    }

    private static void requireThroughput(
            LoadCandidate candidate, LoadCandidate reference, double floor, double aim, Result.Builder result) {
        Measurement ratio = candidate.throughputRatio(reference);
        // Targets are upper limits, so the target is the inverse ratio.
        result.target(Target.atMost(1 / floor, reference.throughputRatio(candidate)))
                .note(String.format(
                        Locale.ROOT, "%s: %.2f; at least %.1f, aim %.1f", ratio.of(), ratio.median(), floor, aim));
    }

    private TinyWorld addWorld(StackFixture fixture) throws MeasurementException, InterruptedException {
        progress.line("adding " + entities + " entities, ids " + run.prefix() + "/…");
        return TinyWorld.add(fixture, run.prefix(), entities);
    }

    private Load open(MqttAddress edge, TinyWorld world, boolean withEntity)
            throws MeasurementException, InterruptedException {
        return Load.open(edge, plan(withEntity ? "spatial" : "no-entity", world, withEntity));
    }

    private Load.Plan plan(String topic, TinyWorld world, boolean withEntity) {
        return Load.Plan.ofAll(run, topic, world, withEntity, subscribers, qos, load.payload, seed);
    }
}
