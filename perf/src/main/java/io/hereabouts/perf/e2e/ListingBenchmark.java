package io.hereabouts.perf.e2e;

import io.hereabouts.bridge.admin.EdgeClient;
import io.hereabouts.bridge.admin.Edges;
import io.hereabouts.bridge.diagnostics.Paging;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** What an operator who lists all clients costs the clients of that edge. */
@Command(
        name = "listing",
        description = {
            "Measures latency while all clients of the edge are listed once a second.",
            "The baseline is the same edge with the same clients, without listing."
        })
final class ListingBenchmark extends Benchmark {

    private static final int ENTITIES = 50;
    private static final LoadClient.Listener IDLE = new LoadClient.Listener() {
        @Override
        public void received(ByteBuffer topic, ByteBuffer payload, long nanos) {}

        @Override
        public void answered(boolean accepted) {}
    };

    @Option(names = "--clients", description = "idle connections; each needs a file descriptor")
    @Range(max = 100_000)
    private int clients = 10_000;

    @Mixin
    private LoadOptions options = new LoadOptions(1_000, 30, 4_000, 100);

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        RunId run = RunId.random();
        try (StackFixture fixture = StackFixture.open(new StackOptions(), progress);
                TinyWorld world = TinyWorld.add(fixture, run.prefix(), ENTITIES);
                LoadClients idle = LoadClients.of(fixture.edge());
                Load load = Load.open(fixture.edge(), plan(run, world))) {
            progress.line("connecting " + clients + " clients");
            for (int i = 0; i < clients; i++) {
                idle.connect("idle-" + i, 0, IDLE);
            }
            compare(load, new Edges(List.of(EdgeClient.at(fixture.http())), null), result);
        } catch (IOException e) {
            throw new MeasurementException("cannot connect " + clients + " clients", e);
        }
    }

    private void compare(Load load, Edges edge, Result.Builder result)
            throws MeasurementException, InterruptedException {
        List<Round> rounds = new ArrayList<>();
        List<Double> with = new ArrayList<>();
        List<Double> without = new ArrayList<>();
        if (options.warmUp > 0) {
            rounds.add(load.atFullSpeed(options.window, Duration.ofSeconds(options.warmUp)));
            listEachSecond(edge).join();
        }
        long listed = 0;
        for (int r = 1; r <= options.rounds; r++) {
            progress.line(Progress.round(r, options.rounds));
            Round quiet = load.atRate(options.rate, options.roundLength());
            CompletableFuture<Long> listing = listEachSecond(edge);
            Round busy = load.atRate(options.rate, options.roundLength());
            listed += listing.join();
            rounds.addAll(List.of(quiet, busy));
            without.add(quiet.millis(99));
            with.add(busy.millis(99));
        }
        Measurement ours = new Measurement("listing: p99", "ms", with);
        Measurement baseline = new Measurement("not listing: p99", "ms", without);
        Measurement ratio = Measurement.ratio("p99, listing ÷ not listing", ours, baseline);
        load.invariants("edge", rounds, result);
        result.figure(ours)
                .figure(baseline)
                .figure(ratio)
                .target(Target.atMost(2, ratio))
                .invariant("clients listed", (long) clients * options.seconds * options.rounds, listed);
    }

    /** Lists for the length of a round; completes with the number of rows. */
    private CompletableFuture<Long> listEachSecond(Edges edge) {
        return IntStream.range(0, options.seconds)
                .mapToObj(second -> CompletableFuture.supplyAsync(
                        () -> listAll(edge), CompletableFuture.delayedExecutor(second, TimeUnit.SECONDS)))
                .reduce((some, more) -> some.thenCombine(more, Long::sum))
                .orElseThrow();
    }

    private long listAll(Edges edge) {
        long rows = 0;
        for (int offset = 0; offset < clients; offset += Paging.MAX_LIMIT) {
            rows += edge.clients("idle-", new Paging(offset, Paging.MAX_LIMIT))
                    .items()
                    .size();
        }
        return rows;
    }

    private Load.Plan plan(RunId run, TinyWorld world) {
        var subscriber = new Load.Subscriber(
                List.of(new Load.Subscription(run.prefix() + "/#", world.descriptor(0))), entity -> true, false);
        return new Load.Plan(
                run.value(), run.prefix(), world.detectors(), true, 1, List.of(subscriber), 1, options.payload, seed);
    }
}
