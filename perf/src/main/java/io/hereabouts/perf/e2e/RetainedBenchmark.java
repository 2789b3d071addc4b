package io.hereabouts.perf.e2e;

import static io.hereabouts.perf.e2e.LoadPacketWriter.string;
import static io.hereabouts.perf.e2e.LoadPacketWriter.userProperties;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.Benchmark;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Range;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.runtime.ops.Started;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command {@code perf e2e retained}. Each site has two retained messages: one with a location, which a subscription
 * finds with {@code AROUND}, and one with a geofence. The first sites are in one city, and the others all over the
 * globe. A move within the city therefore finds two messages, however many there are.
 */
@Command(
        name = "retained",
        description = {
            "Measures moves among many retained messages, and how they delay another client.",
            "The baselines are 100 retained messages, and no moves."
        },
        footer = "hereabouts perf e2e retained --messages 100000")
final class RetainedBenchmark extends Benchmark {

    private static final int CITY_SITES = 50;
    private static final int NEAR_METRES = 500;
    private static final byte[] PAYLOAD = "roadworks".getBytes(UTF_8);
    private static final int BYSTANDER_RATE = 500;
    private static final String P99 = "bystander's p99, ";

    @Option(names = "--messages", description = "retained messages")
    @Range(min = 4 * CITY_SITES, max = 100_000)
    private int messages = 100_000;

    @Option(names = "--seconds", description = "duration of a round")
    @Range(max = 3_600)
    private int seconds = 2;

    @Option(names = "--rounds", description = "rounds of each candidate, after two rounds of warm-up")
    @Range(max = 100)
    private int rounds = 4;

    private final LongAdder refused = new LongAdder();
    private final List<Round> bystanderRounds = new ArrayList<>();

    @Override
    protected void measure(Result.Builder result) throws MeasurementException, InterruptedException {
        Random random = new Random(seed);
        List<Location> sites = IntStream.range(0, messages / 2)
                .mapToObj(site -> site < CITY_SITES
                        ? new Location(13.3 + 0.02 * (site % 10), 52.45 + 0.02 * Math.floorDiv(site, 10))
                        : new Location(random.nextDouble(-180, 180), random.nextDouble(-70, 70)))
                .toList();
        List<Location> city = sites.subList(0, CITY_SITES);
        List<Location> globe = sites.subList(CITY_SITES, 2 * CITY_SITES);
        try (Started started = new Started()) {
            MeasuredBroker few = startWith(city, started);
            MeasuredBroker many = startWith(sites, started);
            Mover amongFew = started.add(new Mover("move among 100", few, city, city, NEAR_METRES));
            Mover amongMany = started.add(new Mover("move among " + messages, many, sites, city, NEAR_METRES));
            Mover near = started.add(new Mover("jump with 500 m", many, sites, globe, NEAR_METRES));
            Mover far = started.add(new Mover("jump with 5000 km", many, sites, globe, 5_000_000));
            Load bystander = started.add(Load.open(many, Load.Plan.toOne(1, 1, 1, 100)));
            List<Map<String, Double>> all = new ArrayList<>();
            for (int round = -1; round <= rounds; round++) {
                progress.line(round < 1 ? "warm-up" : Progress.round(round, rounds));
                all.add(round(List.of(amongFew, amongMany), List.of(near, far), bystander));
            }
            Function<String, Measurement> figure = name ->
                    Measurement.each(name, "ms", all.subList(2, all.size()), round -> round.getOrDefault(name, 0.0));
            all.get(0).keySet().forEach(name -> result.figure(figure.apply(name)));
            result.figure(Measurement.ratio(
                    amongMany.name + " ÷ among 100", figure.apply(amongMany.name), figure.apply(amongFew.name)));
            for (Mover jumper : List.of(near, far)) {
                String name = P99 + jumper.name;
                result.figure(Measurement.ratio(name + " ÷ none", figure.apply(name), figure.apply(P99 + "no jumps")));
            }
            for (Mover mover : List.of(amongFew, amongMany, near, far)) {
                result.invariant(mover.name + ": deliveries", mover.expected, mover.received.sum());
            }
            bystander.invariants("bystander", bystanderRounds, result);
            result.invariant("refused messages", 0, refused.sum());
        } catch (IOException | ExecutionException e) {
            throw new MeasurementException("cannot publish or move", e);
        }
    }

    private MeasuredBroker startWith(List<Location> sites, Started started)
            throws IOException, MeasurementException, InterruptedException {
        MeasuredBroker edge = started.add(StackFixture.open(StackOptions.of(Map.of()), progress))
                .edge();
        progress.line("retaining " + 2 * sites.size() + " messages");
        try (LoadClients clients = LoadClients.of(edge)) {
            Counts counts = new Counts();
            LoadClient publisher = clients.connect("publisher", 0, counts);
            LoadPacketWriter writer = new LoadPacketWriter(1 << 12, /* retains= */ true);
            for (int i = 0; i < 2 * sites.size(); i++) {
                String at = sites.get(i / 2).toString();
                byte[] properties = i % 2 == 0
                        ? userProperties("location", at)
                        : userProperties("location", at, "geofence", "AROUND (" + NEAR_METRES + ")");
                await(clients, publisher::mayPublish);
                publisher.publish(writer, 1, string((i % 2 == 0 ? "located/" : "fenced/") + i), properties, PAYLOAD);
            }
            writer.flush();
            await(clients, () -> counts.answered.sum() == 2L * sites.size());
        }
        return edge;
    }

    /** Returns the figures of one round by name, in milliseconds. */
    private Map<String, Double> round(List<Mover> inCity, List<Mover> jumpers, Load bystander)
            throws IOException, ExecutionException, MeasurementException, InterruptedException {
        Map<String, Double> millis = new LinkedHashMap<>();
        for (Mover mover : inCity) {
            millis.put(mover.name, mover.millisPerMove());
        }
        millis.put(P99 + "no jumps", p99(bystander));
        for (Mover jumper : jumpers) {
            var jumping = new FutureTask<>(jumper::millisPerMove);
            new Thread(jumping, "perf-jumper").start();
            millis.put(P99 + jumper.name, p99(bystander));
            millis.put(jumper.name, jumping.get());
        }
        return millis;
    }

    private double p99(Load bystander) throws MeasurementException, InterruptedException {
        Round round = bystander.atRate(BYSTANDER_RATE, Duration.ofSeconds(seconds));
        bystanderRounds.add(round);
        return round.millis(99);
    }

    private static void await(LoadClients clients, BooleanSupplier condition) throws IOException, InterruptedException {
        if (!clients.await(condition)) {
            throw new IOException("timed out waiting for a PUBACK or a retained message");
        }
    }

    private class Counts implements LoadClient.Listener {
        final LongAdder received = new LongAdder();
        final LongAdder answered = new LongAdder();

        @Override
        public void received(ByteBuffer topic, ByteBuffer properties, ByteBuffer payload, long nanos) {
            received.increment();
        }

        @Override
        public void answered(boolean accepted) {
            refused.add(accepted ? 0 : 1);
            answered.increment();
        }
    }

    /**
     * A client that moves around a circular route. It waits for the PUBACK and the messages of a move before it makes
     * the next. Its session is not persistent, so that writes to Kafka do not hide the cost of the search.
     */
    private final class Mover extends Counts implements AutoCloseable {
        final String name;
        long expected;

        private final LoadClients clients;
        private final LoadClient client;
        private final LoadPacketWriter writer = new LoadPacketWriter(256);
        private final List<Location> route;
        private final long[] foundAt;
        private int moves;

        Mover(String name, MeasuredBroker edge, List<Location> sites, List<Location> route, int metres)
                throws IOException, InterruptedException {
            this.name = name;
            this.route = route;
            // The first move has no origin, and the last one closes the circle.
            this.foundAt = IntStream.rangeClosed(0, route.size())
                    .mapToLong(move -> entered(sites, move, metres) + entered(sites, move, NEAR_METRES))
                    .toArray();
            this.clients = LoadClients.of(edge);
            this.client = clients.connect(name, 0, this);
            client.subscribe("located/#", 1, "geofence", "AROUND (" + metres + ")");
            client.subscribe("fenced/#", 1);
        }

        private long entered(List<Location> sites, int move, int metres) {
            Circle to = new Circle(route.get(move % route.size()), metres);
            Circle from = move == 0 ? null : new Circle(route.get(move - 1), metres);
            return sites.stream()
                    .filter(site -> to.covers(site) && (from == null || !from.covers(site)))
                    .count();
        }

        /** Moves for one round, and returns the mean time of a move. */
        double millisPerMove() throws IOException, InterruptedException {
            byte[] topic = string("hereabouts/location");
            long begin = System.nanoTime();
            int before = moves;
            do {
                byte[] to = route.get(moves % route.size()).toString().getBytes(UTF_8);
                expected += foundAt[moves == 0 ? 0 : 1 + (moves - 1) % route.size()];
                moves++;
                client.publish(writer, 1, topic, userProperties(), to);
                writer.flush();
                await(clients, () -> answered.sum() == moves && received.sum() >= expected);
            } while (System.nanoTime() - begin < Duration.ofSeconds(seconds).toNanos());
            return (System.nanoTime() - begin) / 1e6 / (moves - before);
        }

        @Override
        public void close() {
            clients.close();
        }
    }
}
