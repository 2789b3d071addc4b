package io.hereabouts.perf.e2e;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.field.FieldStatus;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.FaultProxy;
import io.hereabouts.testkit.process.Http;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e backlog}. A field edge collects publications while it is cut off from its uplink, and
 * then uploads them. The baseline is the same publications sent directly to the uplink, an ordinary edge.
 */
@Command(
        name = "backlog",
        description = {
            "Measures how fast a field edge uploads its backlog.",
            "Also measures the heap of the field edge. The baseline is the same publications at QoS 1,"
                    + " sent directly to the ordinary edge."
        },
        footer = "hereabouts perf e2e backlog --publications 100000")
final class BacklogBenchmark extends Benchmark {
    private static final int PAYLOAD_BYTES = 100;
    private static final Duration POLL = Duration.ofMillis(50);
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    @Mixin
    private StackOptions stack;

    @Option(names = "--publications", description = "publications in the backlog")
    @Range(max = 2_000_000)
    private int publications = 100_000;

    @Option(names = "--clients", description = "subscribers; each publication matches one of them")
    @Range(max = 1_000)
    private int clients = 100;

    @Option(names = "--rounds", description = "measured rounds, after two warm-up rounds")
    @Range(max = 100)
    private int rounds = 3;

    /**
     * The figures of one round. The three rates are in publications per second.
     *
     * @param direct the rate of publishing to the ordinary edge
     * @param journaled the rate of publishing to the field edge while it is cut off
     * @param uploaded the rate at which the field edge uploads its backlog
     * @param heapMegabytes the heap of the field edge while it stores the whole backlog
     */
    private record Figures(double direct, double journaled, double uploaded, double heapMegabytes) {}

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        RunId run = RunId.random();
        try (StackFixture fixture = StackFixture.open(stack, progress);
                FaultProxy radio =
                        FaultProxy.to(fixture.edge().host(), fixture.edge().port())) {
            ChildProcess field = fixture.fieldEdge(radio.port());
            try (Load ordinary = Load.open(fixture.edge(), plan(run, "ordinary"));
                    Load onField = Load.open(new MqttAddress("127.0.0.1", field.port("mqtt")), plan(run, "field"))) {
                List<Round> ofOrdinary = new ArrayList<>();
                List<Round> ofField = new ArrayList<>();
                List<Figures> figures = new ArrayList<>();
                for (int round = -1; round <= rounds; round++) {
                    progress.line(Progress.round(Math.max(0, round), rounds));
                    Round direct = ordinary.burst(publications);
                    radio.cut();
                    Round journaled = onField.burst(publications);
                    double heap = heapMegabytes(field);
                    radio.restore();
                    figures.add(
                            new Figures(direct.rate(), journaled.rate(), upload(new Http(field.port("http"))), heap));
                    ofOrdinary.add(direct);
                    ofField.add(journaled);
                }
                ordinary.invariants("ordinary edge", ofOrdinary, result);
                onField.invariants("field edge", ofField, result);
                result.invariant(
                        "uploaded",
                        (long) publications * figures.size(),
                        Math.round(sum(field, "hereabouts_field_uploaded_total")));
                report(figures.subList(2, figures.size()), result);
            }
        } catch (IOException e) {
            throw new MeasurementException("the field edge does not answer", e);
        }
    }

    private Load.Plan plan(RunId run, String name) {
        String prefix = run.prefix() + "/" + name;
        List<Load.Subscriber> subscribers = IntStream.range(0, clients)
                .mapToObj(number -> new Load.Subscriber(
                        List.of(new Load.Subscription(prefix + "/" + number, null)), entity -> entity == number, false))
                .toList();
        List<String> entities = IntStream.range(0, clients)
                .mapToObj(number -> prefix + "/" + number)
                .toList();
        return new Load.Plan(run.value(), prefix, entities, true, 1, subscribers, 1, PAYLOAD_BYTES, seed);
    }

    /**
     * Waits until the field edge's backlog is empty, and returns the upload rate in publications per second. The time
     * until the uplink is connected does not count.
     */
    private double upload(Http field) throws IOException, InterruptedException, MeasurementException {
        ObjectMapper json = new ObjectMapper();
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        long begin = System.nanoTime();
        while (System.nanoTime() - deadline < 0) {
            FieldStatus status = json.readValue(field.get(FieldStatus.PATH).body(), FieldStatus.class);
            if (status.journal().backlog() == 0) {
                return publications * 1e9 / (System.nanoTime() - begin);
            }
            begin = status.uplink().connected() ? begin : System.nanoTime();
            TimeUnit.NANOSECONDS.sleep(POLL.toNanos());
        }
        throw new MeasurementException(
                "the field edge has not uploaded its backlog within " + TIMEOUT.toMinutes() + " min");
    }

    private static double heapMegabytes(ChildProcess field) throws IOException, InterruptedException {
        field.collectGarbage();
        return sum(field, "jvm_memory_used_bytes{area=\"heap\"") / 1e6;
    }

    private static double sum(ChildProcess process, String prefix) throws IOException, InterruptedException {
        return new Http(process.port("http"))
                .metrics().entrySet().stream()
                        .filter(each -> each.getKey().startsWith(prefix))
                        .mapToDouble(Map.Entry::getValue)
                        .sum();
    }

    private static void report(List<Figures> figures, Result.Builder result) {
        String unit = "publications/s";
        Measurement direct = Measurement.each("ordinary edge, QoS 1", unit, figures, Figures::direct);
        Measurement uploaded = Measurement.each("backlog to Kafka", unit, figures, Figures::uploaded);
        Measurement heap = Measurement.each(
                "heap of the field edge with its backlog, after a collection", "MB", figures, Figures::heapMegabytes);
        result.figure(direct)
                .figure(Measurement.each("field edge while cut off, QoS 1", unit, figures, Figures::journaled))
                .figure(uploaded)
                .figure(Measurement.ratio("backlog ÷ ordinary edge", uploaded, direct))
                .figure(heap)
                // Targets are upper limits, so this target is the inverse ratio.
                .target(Target.atMost(5, Measurement.ratio("ordinary edge ÷ backlog", direct, uploaded)))
                .target(Target.atMost(512, heap))
                .note("backlog ÷ ordinary edge: at least 0.2, aim 0.8; the field edge runs with -Xmx192m");
    }
}
