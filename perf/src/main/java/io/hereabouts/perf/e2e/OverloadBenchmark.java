package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.ProcessUsage;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e overload}, in which publishers offer twice the capacity of the stack. Meanwhile a few
 * other clients, the bystanders, publish at QoS 1 and a low rate.
 */
@Command(
        name = "overload",
        description = "Offers twice the capacity, and measures rate, heap and latency.",
        footer = "hereabouts perf e2e overload --overload-seconds 300")
final class OverloadBenchmark extends Benchmark {
    /**
     * The shortest overload for which heap and latency are required to level off. In a shorter one, buffers are still
     * filling.
     */
    static final int SUSTAINED_SECONDS = 300;

    private static final int BYSTANDERS = 10;
    private static final int BYSTANDER_RATE = 50;
    private static final double MIN_RECOVERY = 0.8;

    @Mixin
    private StackOptions stackOptions;

    @Mixin
    private LoadOptions options = new LoadOptions(BYSTANDER_RATE, 30, 4_000, 100).withSeconds(4);

    @Option(names = "--publishers", description = "publishing connections")
    @Range(max = 100_000)
    private int publishers = 592;

    @Option(
            names = "--overload-seconds",
            description = "duration of the overload; from " + SUSTAINED_SECONDS
                    + ", heap and latency must level off and the rate must recover")
    @Range(max = 3_600)
    private int overloadSeconds = 30;

    @Option(names = "--qos", description = "QoS of the publishers")
    @Range(min = 0, max = 1)
    private int qos;

    private final List<Double> rates = new ArrayList<>();
    private final List<Double> heaps = new ArrayList<>();
    private final List<Round> bystanderRounds = new ArrayList<>();

    @Override
    protected Map<String, String> parameters() {
        if (stackOptions.kafka() != null) {
            throw new IllegalArgumentException("overload starts its own stack, expected no --kafka");
        }
        return Map.of();
    }

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        Figures figures = new Figures(result, progress);
        Duration duration = Duration.ofSeconds(overloadSeconds);
        try (StackFixture stack = StackFixture.open(stackOptions, progress);
                Load load = Load.open(stack.edge(), Load.Plan.toOne(publishers, publishers, qos, options.payload));
                Load bystanders =
                        Load.open(stack.edge(), Load.Plan.toOne(BYSTANDERS, BYSTANDERS, 1, options.payload))) {
            load.saturate(options.window, Duration.ofSeconds(options.warmUp));
            Measurement capacity = capacity("capacity before", load, figures);
            Round overload = overload(stack, load, 2 * capacity.median(), bystanders, duration);
            Measurement rate = figures.add(
                    "at twice the capacity",
                    "deliveries/s",
                    rates.stream().mapToDouble(Double::doubleValue).average().orElseThrow());
            figures.ratio("at twice the capacity ÷ at capacity", rate, capacity);
            figures.add("sent and not delivered", "messages", (double) overload.inFlight());
            figures.add("p99 of the publishers", "ms", overload.millis(99));
            Measurement latency = figures.add(
                    "p99 of the bystanders",
                    "ms",
                    bystanderRounds.stream().map(round -> round.millis(99)).toList());
            Measurement heap = figures.add("heap", "MiB", heaps);
            Measurement recovered = capacity("capacity afterwards", load, figures);

            bystanders.invariants("bystanders", bystanderRounds, result);
            if (qos > 0) {
                load.invariants("publishers", List.of(overload), result);
            }
            if (duration.toSeconds() >= SUSTAINED_SECONDS) {
                require(result, "the heap stays bounded", levelsOff(heap.rounds(), 32));
                require(result, "the latency stays bounded", levelsOff(latency.rounds(), 1_000));
                require(result, "the rate recovers", recovered.median() >= MIN_RECOVERY * capacity.median());
            }
        }
    }

    private Measurement capacity(String name, Load load, Figures figures)
            throws MeasurementException, InterruptedException {
        return figures.add(
                name,
                "deliveries/s",
                load.saturate(options.window, options.roundLength().multipliedBy(options.rounds))
                        .rate());
    }

    /**
     * Publishes at the overload rate on another thread. Meanwhile, this thread samples the delivery rate, the heap and
     * the bystanders' latency until the duration is over.
     */
    private Round overload(StackFixture stack, Load load, double perSecond, Load bystanders, Duration duration)
            throws MeasurementException, InterruptedException {
        long end = System.nanoTime() + duration.toNanos();
        FutureTask<Round> offer = new FutureTask<>(() -> load.offer(perSecond, duration));
        new Thread(offer, "perf-overload").start();
        try {
            Duration interval = duration.dividedBy(duration.toSeconds() >= SUSTAINED_SECONDS ? 15 : 4);
            do {
                sample(stack, load, bystanders, interval);
            } while (end - System.nanoTime() > interval.toNanos() && !offer.isDone());
            return offer.get();
        } catch (ExecutionException e) {
            throw new MeasurementException("the overload failed", Objects.requireNonNullElse(e.getCause(), e));
        } finally {
            offer.cancel(true);
        }
    }

    private void sample(StackFixture stack, Load load, Load bystanders, Duration interval)
            throws MeasurementException, InterruptedException {
        long before = load.received();
        // The count is read by a timer, because the bystanders' round lasts until its last message has arrived, which
        // can be after the overload has ended.
        CompletableFuture<Long> after = CompletableFuture.supplyAsync(
                load::received, CompletableFuture.delayedExecutor(interval.toNanos(), TimeUnit.NANOSECONDS));
        Round round = bystanders.atRate(options.rate, interval);
        double rate = (after.join() - before) * 1e9 / interval.toNanos();
        double heap = ProcessUsage.of(stack.process()).heapMebibytes();
        bystanderRounds.add(round);
        rates.add(rate);
        heaps.add(heap);
        progress.line(String.format(
                Locale.ROOT,
                "    %.0f deliveries/s, p99 of the bystanders %.0f ms, heap %.0f MiB",
                rate,
                round.millis(99),
                heap));
    }

    private static void require(Result.Builder result, String name, boolean holds) {
        result.invariant(name, 1, holds ? 1 : 0);
    }

    /**
     * Returns whether a series has stopped growing. The median of its last third may exceed the median of its middle
     * third by 25 %, or by {@code slack} if that is more. Returns false for fewer than three samples.
     */
    static boolean levelsOff(List<Double> samples, double slack) {
        int size = samples.size();
        int third = size / 3;
        if (third == 0) {
            return false;
        }
        double middle = new Measurement("", "", samples.subList(third, size - third)).median();
        double last = new Measurement("", "", samples.subList(size - third, size)).median();
        return last - middle <= Math.max(middle / 4, slack);
    }
}
