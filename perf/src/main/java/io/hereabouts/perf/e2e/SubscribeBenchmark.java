package io.hereabouts.perf.e2e;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.HdrHistogram.Histogram;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e subscribe}, which measures the time from SUBSCRIBE to SUBACK.
 *
 * <p>Three clients subscribe to each neighborhood in turn. The first is on a second edge, and finds the neighborhood
 * new. The second is on the stack's own edge, when the neighborhood is already resolved. The third is on that same
 * edge, which now has the interest. A fourth client makes a plain subscription as the baseline. A publication must then
 * reach the first three, because a SUBACK promises that the subscription is active.
 */
@Command(
        name = "subscribe",
        description = {
            "Measures the time from SUBSCRIBE to SUBACK.",
            "The neighborhood is new, already subscribed on another edge, or already subscribed on the" + " same edge."
        },
        footer = "hereabouts perf e2e subscribe --subscriptions 100")
final class SubscribeBenchmark extends Benchmark {

    private static final double MAX_MILLIS = 10;
    private static final int QOS = 1;
    private static final long ARRIVAL_SECONDS = 60;

    /**
     * The kinds of subscription that are measured, in the order in which they are made. Each kind has its own client.
     */
    private enum Kind {
        NEW("new"),
        KNOWN_ELSEWHERE("known on another edge"),
        KNOWN_HERE("known on the same edge"),
        PLAIN("plain");

        final String label;

        Kind(String label) {
            this.label = label;
        }
    }

    @Mixin
    private StackOptions stack;

    @Option(names = "--subscriptions", description = "subscriptions of each kind per round")
    @Range(max = 10_000)
    private int subscriptions = 100;

    @Option(names = "--rounds", description = "rounds after the warm-up")
    @Range(max = 100)
    private int rounds = 3;

    @Option(names = "--entities", description = "entities per neighborhood")
    @Range(max = TinyWorld.MAX_DETECTORS)
    private int entities = 50;

    private final String prefix = RunId.random().prefix();
    private final Map<Kind, MqttTestClient> clients = new EnumMap<>(Kind.class);
    private final Semaphore arrivals = new Semaphore(0);
    private final LongAdder unexpected = new LongAdder();
    private volatile String awaited = "";
    private int neighborhoods;
    private long accepted;
    private long arrived;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (StackFixture fixture = StackFixture.open(stack, progress)) {
            MqttAddress second = StackFixture.address(fixture.startEdge(prefix.replace('/', '-')));
            progress.line("adding " + entities + " entities, ids " + prefix + "/…");
            try (TinyWorld world = TinyWorld.add(fixture, prefix, entities)) {
                connect(fixture.edge(), second);
                measure(world, result);
            } finally {
                clients.values().forEach(MqttTestClient::close);
            }
        }
    }

    private void connect(MqttAddress first, MqttAddress second) throws MeasurementException, InterruptedException {
        for (Kind kind : Kind.values()) {
            String id = prefix.replace('/', '-') + "-" + kind.name().toLowerCase(Locale.ROOT);
            clients.put(kind, MqttClients.connect(kind == Kind.NEW ? second : first, id, this::received));
        }
    }

    private void measure(TinyWorld world, Result.Builder result) throws MeasurementException, InterruptedException {
        Random random = new Random(seed);
        List<Map<Kind, Histogram>> measured = new ArrayList<>();
        for (int r = 0; r <= rounds; r++) {
            Map<Kind, Histogram> micros = round(world, random);
            progress.line(String.format(
                    Locale.ROOT,
                    "%s: known on another edge p50 %.2f ms",
                    Progress.round(r, rounds),
                    millis(histogram(micros, Kind.KNOWN_ELSEWHERE), 50)));
            if (r > 0) {
                measured.add(micros);
            }
        }
        for (Kind kind : Kind.values()) {
            result.figure(figure(kind, 50, measured)).figure(figure(kind, 99, measured));
            if (kind != Kind.PLAIN) {
                result.figure(Measurement.ratio(
                        kind.label + ": p50, ÷ plain", figure(kind, 50, measured), figure(Kind.PLAIN, 50, measured)));
            }
        }
        result.target(Target.atMost(MAX_MILLIS, figure(Kind.KNOWN_ELSEWHERE, 50, measured)));
        unexpected.add(arrivals.drainPermits());
        result.note("time from SUBSCRIBE to SUBACK; plain: without neighborhood, on the same edge")
                .invariant("subscriptions accepted", (long) neighborhoods * Kind.values().length, accepted)
                .invariant("copies after SUBACK", 3L * neighborhoods, arrived)
                .invariant("copies not expected", 0, unexpected.sum());
    }

    private static Measurement figure(Kind kind, int percentile, List<Map<Kind, Histogram>> measured) {
        return Measurement.each(
                kind.label + ": p" + percentile, "ms", measured, micros -> millis(histogram(micros, kind), percentile));
    }

    /** Runs one round, and returns the times from SUBSCRIBE to SUBACK in microseconds for each kind of subscription. */
    private Map<Kind, Histogram> round(TinyWorld world, Random random)
            throws MeasurementException, InterruptedException {
        Map<Kind, Histogram> micros = new EnumMap<>(Kind.class);
        for (Kind kind : Kind.values()) {
            micros.put(kind, new Histogram(3));
        }
        for (int s = 0; s < subscriptions; s++) {
            int n = neighborhoods++;
            String descriptor = world.descriptor(n);
            for (Kind kind : Kind.values()) {
                MqttTestClient client = client(kind);
                long begin = System.nanoTime();
                Ack answer = MqttClients.await(
                        "subscribe",
                        kind == Kind.PLAIN
                                ? client.subscribeAsync(prefix + "/plain/" + n, QOS)
                                : client.subscribeAsync(prefix + "/spatial", QOS, descriptor, "n" + n));
                if (answer.refused()) {
                    progress.line("refused: " + answer.reason());
                } else {
                    accepted++;
                    histogram(micros, kind).recordValue((System.nanoTime() - begin) / 1_000);
                }
            }
            verifyDelivery("n" + n, world.detectors().get(random.nextInt(entities)));
        }
        return micros;
    }

    /** Publishes one message about the entity, and waits for a copy at each of the neighborhood's three subscribers. */
    private void verifyDelivery(String neighborhood, String entity) throws InterruptedException {
        unexpected.add(arrivals.drainPermits());
        awaited = neighborhood;

        var unused = client(Kind.PLAIN).publishAsync(prefix + "/spatial", QOS, "", entity);
        for (int copy = 0; copy < 3; copy++) {
            if (arrivals.tryAcquire(ARRIVAL_SECONDS, TimeUnit.SECONDS)) {
                arrived++;
            }
        }
    }

    private void received(Mqtt5Publish message) {
        if (message.getTopic().toString().equals(prefix + "/spatial")
                && MqttPackets.propertyValues(message, UserPropertyNames.DEFAULT.neighborhoodId())
                        .contains(awaited)) {
            arrivals.release();
        } else {
            unexpected.increment();
        }
    }

    private MqttTestClient client(Kind kind) {
        return Objects.requireNonNull(clients.get(kind));
    }

    private static Histogram histogram(Map<Kind, Histogram> micros, Kind kind) {
        return Objects.requireNonNull(micros.get(kind));
    }

    private static double millis(Histogram micros, double percentile) {
        return micros.getValueAtPercentile(percentile) / 1e3;
    }
}
