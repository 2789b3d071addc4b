package io.hereabouts.perf.e2e;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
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
 * edge, which now has the interest. A publication must then reach these three, because a SUBACK promises that the
 * subscription is active. For comparison, one client on the stack and one on each of the {@link Baselines} make plain
 * subscriptions.
 */
@Command(
        name = "subscribe",
        description = {
            "Measures the time from SUBSCRIBE to SUBACK.",
            "The neighborhood is new, already subscribed on another edge, or already subscribed on the same edge."
                    + " The baselines are plain subscriptions on the stack, on Mosquitto and on each --baseline."
        },
        footer = "hereabouts perf e2e subscribe --subscriptions 100")
final class SubscribeBenchmark extends Benchmark {

    private static final int QOS = 1;
    private static final long ARRIVAL_SECONDS = 60;

    /**
     * A client that makes one kind of subscription.
     *
     * @param label the name of that kind in the result
     * @param spatial true if the client subscribes to neighborhoods, false if it makes plain subscriptions
     * @param micros the times from SUBSCRIBE to SUBACK in microseconds, for the warm-up and then for each round
     */
    private record Subscriber(String label, boolean spatial, MqttTestClient client, List<Histogram> micros) {

        Measurement figure(int percentile) {
            return Measurement.each(
                    label + ": p" + percentile,
                    "ms",
                    micros.subList(1, micros.size()),
                    round -> millis(round, percentile));
        }

        Measurement p50Ratio(Subscriber other) {
            return Measurement.ratio(label + ": p50, ÷ " + other.label, figure(50), other.figure(50));
        }
    }

    @Mixin
    private StackOptions stack;

    @Mixin
    private BaselineOptions baselineOptions;

    @Option(names = "--subscriptions", description = "subscriptions of each kind per round")
    @Range(max = 10_000)
    private int subscriptions = 100;

    @Option(names = "--rounds", description = "rounds after the warm-up")
    @Range(max = 100)
    private int rounds = 3;

    @Option(names = "--entities", description = "entities per neighborhood")
    @Range(max = TinyWorld.MAX_DETECTORS)
    private int entities = 50;

    private final String prefix = BenchmarkRunId.random().prefix();
    private final List<Subscriber> subscribers = new ArrayList<>();
    private final Semaphore arrivals = new Semaphore(0);
    private final LongAdder unexpected = new LongAdder();
    private volatile String awaited = "";
    private int neighborhoods;
    private long accepted;
    private long arrived;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        try (Baselines baselines = baselineOptions.open();
                StackFixture fixture = StackFixture.openWithPassword(stack, progress)) {
            MeasuredBroker second = fixture.broker(fixture.startEdge(prefix.replace('/', '-')));
            progress.line("adding " + entities + " entities, ids " + prefix + "/…");
            try (TinyWorld world = TinyWorld.add(fixture, prefix, entities)) {
                connect("new", second, true);
                Subscriber knownElsewhere = connect("known on another edge", fixture.edge(), true);
                connect("known on the same edge", fixture.edge(), true);
                Subscriber plain = connect("plain", fixture.edge(), false);
                List<Subscriber> others = new ArrayList<>();
                for (MeasuredBroker broker : baselines.all()) {
                    others.add(connect(broker.name(), broker, false));
                }
                Random random = new Random(seed);
                for (int r = 0; r <= rounds; r++) {
                    round(r, world, random, plain.client());
                    progress.line(String.format(
                            Locale.ROOT,
                            "%s: known on another edge p50 %.2f ms",
                            Progress.round(r, rounds),
                            millis(knownElsewhere.micros().get(r), 50)));
                }
                report(plain, others, result);
            } finally {
                subscribers.forEach(each -> each.client().close());
            }
        }
    }

    private Subscriber connect(String label, MeasuredBroker broker, boolean spatial)
            throws MeasurementException, InterruptedException {
        String id = prefix.replace('/', '-') + "-" + subscribers.size();
        Subscriber subscriber = new Subscriber(label, spatial, broker.connect(id, this::received), new ArrayList<>());
        subscribers.add(subscriber);
        return subscriber;
    }

    private void report(Subscriber plain, List<Subscriber> baselines, Result.Builder result) {
        for (Subscriber each : subscribers) {
            result.figure(each.figure(50)).figure(each.figure(99));
            if (each.spatial()) {
                result.figure(each.p50Ratio(plain));
            }
        }
        baselines.forEach(baseline -> result.figure(plain.p50Ratio(baseline)));
        unexpected.add(arrivals.drainPermits());
        result.note("time from SUBSCRIBE to SUBACK; plain: without neighborhood, on the same edge")
                .invariant("subscriptions accepted", (long) neighborhoods * subscribers.size(), accepted)
                .invariant("copies after SUBACK", 3L * neighborhoods, arrived)
                .invariant("copies not expected", 0, unexpected.sum());
    }

    /** Runs the round with this number, which is 0 for the warm-up. */
    private void round(int number, TinyWorld world, Random random, MqttTestClient publisher)
            throws MeasurementException, InterruptedException {
        subscribers.forEach(each -> each.micros().add(new Histogram(3)));
        for (int s = 0; s < subscriptions; s++) {
            int n = neighborhoods++;
            String descriptor = world.descriptor(n);
            for (Subscriber each : subscribers) {
                long begin = System.nanoTime();
                Ack answer = MqttClients.await(
                        "subscribe",
                        each.spatial()
                                ? each.client().subscribeAsync(prefix + "/spatial", QOS, descriptor, "n" + n)
                                : each.client().subscribeAsync(prefix + "/plain/" + n, QOS));
                if (answer.refused()) {
                    progress.line(each.label() + ": refused: " + answer.reason());
                } else {
                    accepted++;
                    each.micros().get(number).recordValue((System.nanoTime() - begin) / 1_000);
                }
            }
            verifyDelivery(publisher, "n" + n, world.detectors().get(random.nextInt(entities)));
        }
    }

    /** Publishes one message about the entity, and waits for a copy at each of the neighborhood's three subscribers. */
    private void verifyDelivery(MqttTestClient publisher, String neighborhood, String entity)
            throws InterruptedException {
        unexpected.add(arrivals.drainPermits());
        awaited = neighborhood;

        var unused = publisher.publishAsync(prefix + "/spatial", QOS, "", entity);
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

    private static double millis(Histogram micros, double percentile) {
        return micros.getValueAtPercentile(percentile) / 1e3;
    }
}
