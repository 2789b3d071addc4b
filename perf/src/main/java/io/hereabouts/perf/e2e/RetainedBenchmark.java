package io.hereabouts.perf.e2e;

import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttQoS;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The command {@code perf e2e retained}, which measures the CPU time of storing and sending retained messages. */
@Command(
        name = "retained",
        description = {
            "Measures the CPU time of retained messages.",
            "A client publishes to many topic names, without and with RETAIN, and a new subscription then receives all"
                    + " retained messages. The baselines are the ordinary messages, and Mosquitto."
        },
        footer = "hereabouts perf e2e retained")
final class RetainedBenchmark extends Benchmark {

    private static final int WINDOW = 4_000;
    private static final byte[] PAYLOAD = new byte[100];

    /** The CPU time of a broker for each message, in microseconds. */
    private record Costs(double ordinary, double retained, double snapshot) {}

    @Option(names = "--messages", description = "topic names, each with one retained message")
    @Range(max = 200_000)
    private int messages = 100_000;

    @Option(names = "--warm-up-rounds", description = "rounds that are not counted")
    @Range(min = 0, max = 100)
    private int warmUpRounds = 4;

    @Option(names = "--rounds", description = "rounds of each broker")
    @Range(max = 100)
    private int rounds = 3;

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        List<Costs> ours = new ArrayList<>();
        List<Costs> theirs = new ArrayList<>();
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        try (StackFixture stack = StackFixture.start(Map.of(), Map.of(), progress);
                Mosquitto mosquitto = Mosquitto.start()) {
            Clients atEdge = new Clients(stack.edge(), loop);
            Clients atMosquitto = new Clients(mosquitto.broker(), loop);
            for (int r = 1 - warmUpRounds; r <= rounds; r++) {
                progress.line(r > 0 ? Progress.round(r, rounds) : "warm-up");
                Costs costs = atEdge.round();
                if (r > 0) {
                    ours.add(costs);
                    theirs.add(atMosquitto.round());
                }
            }
        } finally {
            var _ = loop.shutdownGracefully();
        }
        Measurement ordinary = Measurement.each("ordinary PUBLISH", "µs", ours, Costs::ordinary);
        Measurement retained = Measurement.each("retained PUBLISH", "µs", ours, Costs::retained);
        Measurement snapshot = Measurement.each("message for a new subscription", "µs", ours, Costs::snapshot);
        Measurement baseline = Measurement.each("the same on Mosquitto", "µs", theirs, Costs::snapshot);
        result.figure(ordinary)
                .figure(retained)
                .figure(snapshot)
                .figure(baseline)
                .figure(Measurement.ratio("PUBLISH, retained ÷ ordinary", retained, ordinary))
                .figure(Measurement.ratio("new subscription ÷ Mosquitto", snapshot, baseline))
                .note("CPU time of the broker's process for each message; QoS 1, 100 bytes, one subscriber");
    }

    /** A client of one broker that publishes and receives its own messages, and the subscribers that come later. */
    private final class Clients {
        private final MeasuredBroker broker;
        private final EventLoopGroup loop;
        private final AtomicInteger received = new AtomicInteger();
        private final LoadClient publisher;

        Clients(MeasuredBroker broker, EventLoopGroup loop) throws MeasurementException, InterruptedException {
            this.broker = broker;
            this.loop = loop;
            this.publisher = subscribe("publisher");
        }

        Costs round() throws MeasurementException, InterruptedException {
            long start = cpuNanos();
            publishAll(/* retain= */ false);
            long afterOrdinary = cpuNanos();
            publishAll(/* retain= */ true);
            long afterRetained = cpuNanos();
            LoadClient newcomer = subscribe("newcomer");
            run(() -> newcomer.receiveUntil(() -> received.get() >= messages));
            run(newcomer::disconnect);
            double perMessage = 1_000.0 * messages;
            return new Costs(
                    (afterOrdinary - start) / perMessage,
                    (afterRetained - afterOrdinary) / perMessage,
                    (cpuNanos() - afterRetained) / perMessage);
        }

        private long cpuNanos() {
            return broker.cpuTime().get().orElseThrow().toNanos();
        }

        private LoadClient subscribe(String id) throws MeasurementException, InterruptedException {
            received.set(0);
            LoadClient client = new LoadClient(loop, null, _ -> received.incrementAndGet());
            var address = new InetSocketAddress(
                    broker.address().host(), broker.address().port());
            return run(() -> client.connect(address, null, LoadClient.connectPacket(id, broker.login(), 0))
                    .thenCompose(_ -> client.subscribe("sensors/#")));
        }

        private void publishAll(boolean retain) throws MeasurementException, InterruptedException {
            received.set(0);
            for (int from = 0; from < messages; from += WINDOW) {
                int first = from;
                int end = Math.min(messages, from + WINDOW);
                run(() -> {
                    for (int n = first; n < end; n++) {
                        var _ = publisher.publish(
                                "sensors/" + n, MqttQoS.AT_LEAST_ONCE, retain, MqttProperties.NO_PROPERTIES, PAYLOAD);
                    }
                    return publisher.receiveUntil(() -> received.get() >= end);
                });
            }
        }

        private LoadClient run(Supplier<CompletableFuture<LoadClient>> step)
                throws MeasurementException, InterruptedException {
            return MqttClients.await(
                    "exchange messages with " + broker.name(),
                    CompletableFuture.completedFuture(step).thenComposeAsync(Supplier::get, loop));
        }
    }
}
