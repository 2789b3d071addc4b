package io.hereabouts.perf.route;

import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.router.Router;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

/**
 * A router with a large index: how long it takes from its start until it routes, against a bare consumer that reads the
 * same filters and against the identity topology, which reads none; and whether it holds a rate of publications, each of
 * which goes to one edge. For one thread.
 */
public final class SustainBenchmark {

    private static final double MOST_TIMES_CONSUMER = 2;
    private static final int DISTINCT_PUBLICATIONS = 200_000;
    private static final Duration POLL = Duration.ofMillis(100);

    private final SustainParameters parameters;
    private final Progress progress;
    private final FixedRateFixture fixture;

    private SustainBenchmark(SustainParameters parameters, Progress progress, FixedRateFixture fixture) {
        this.parameters = parameters;
        this.progress = progress;
        this.fixture = fixture;
    }

    /**
     * Measures.
     *
     * @param running the Kafka to use; empty: one is started
     * @throws MeasurementException if something did not start, or the router stopped
     */
    public static Result run(SustainParameters parameters, Optional<KafkaConnection> running, Progress progress)
            throws MeasurementException, InterruptedException {
        Result.Builder result = Result.of(parameters.scenario());
        KafkaFixture.run("sustain", running, progress, kafka -> {
            try (FixedRateFixture fixture = FixedRateFixture.create(kafka, "sustain", parameters.partitions())) {
                new SustainBenchmark(parameters, progress, fixture).run(result);
            }
        });
        return result.build();
    }

    private void run(Result.Builder result) throws InterruptedException, TimeoutException, MeasurementException {
        progress.line(String.format(Locale.ROOT, "writing %,d pairs", pairs()));
        LargeIndex index = LargeIndex.write(
                fixture, parameters.seed(), parameters.neighborhoods(), parameters.size(), parameters.entities());
        loads(result);
        hold(index, result);
    }

    private long pairs() {
        return (long) parameters.neighborhoods() * parameters.size();
    }

    private void loads(Result.Builder result) throws InterruptedException, TimeoutException {
        List<Double> router = new ArrayList<>();
        List<Double> loading = new ArrayList<>();
        List<Double> bare = new ArrayList<>();
        List<Double> identity = new ArrayList<>();
        for (int i = 0; i < parameters.loads(); i++) {
            // another group each time, so that none of them waits for members of the one before
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            router.add(routerMillis("load-" + i, registry));
            loading.add(registry.get("hereabouts.router.load").timer().totalTime(TimeUnit.MILLISECONDS));
            bare.add(bareMillis());
            identity.add(identityMillis("identity-" + i));
            progress.line(String.format(
                    Locale.ROOT, "start %d: router %.0f ms, bare consumer %.0f ms", i + 1, router.get(i), bare.get(i)));
        }
        Measurement started = new Measurement("start: router, until it routes", "ms", router);
        Measurement loaded = new Measurement("start: of that, loading filters", "ms", loading);
        Measurement read = new Measurement("start: bare consumer, until it has read the filters", "ms", bare);
        Measurement empty = new Measurement("start: identity topology, which loads nothing", "ms", identity);
        Measurement ratio = Measurement.ratio("start: router ÷ bare consumer", started, read);
        result.figure(started)
                .figure(loaded)
                .figure(read)
                .figure(empty)
                .figure(ratio)
                .figure(Measurement.ratio("start: loading filters ÷ bare consumer", loaded, read))
                .figure(Measurement.ratio("start: identity topology ÷ bare consumer", empty, read))
                .target(Target.atMost(MOST_TIMES_CONSUMER, ratio));
    }

    private double routerMillis(String name, SimpleMeterRegistry registry)
            throws InterruptedException, TimeoutException {
        long begin = System.nanoTime();
        try (Router router = Router.launch(fixture.config(name), registry)) {
            router.awaitRunning(FixedRateFixture.TIMEOUT);
            return (System.nanoTime() - begin) / 1e6;
        }
    }

    /** What Kafka Streams needs to start at all. There are no publications yet, so nothing is written. */
    private double identityMillis(String name) throws InterruptedException, TimeoutException {
        RouterConfig config = fixture.config(name);
        long begin = System.nanoTime();
        try (StreamsCandidate identity =
                IdentityTopology.start(config, config.topics().deadLetters())) {
            identity.awaitRunning(FixedRateFixture.TIMEOUT);
            return (System.nanoTime() - begin) / 1e6;
        }
    }

    /** Reads all partitions on one thread, with the fetches of a router. */
    private double bareMillis() {
        RouterConfig config = fixture.config("bare");
        long begin = System.nanoTime();
        Map<String, Object> settings = config.kafka().consumer("perf-bare");
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 1);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 500);
        try (Consumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings)) {
            List<TopicPartition> partitions = IntStream.range(0, parameters.partitions())
                    .mapToObj(p -> new TopicPartition(config.topics().filters(), p))
                    .toList();
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> until = consumer.endOffsets(partitions);
            while (partitions.stream().anyMatch(p -> consumer.position(p) < until.getOrDefault(p, 0L))) {
                consumer.poll(POLL);
            }
            return (System.nanoTime() - begin) / 1e6;
        }
    }

    private void hold(LargeIndex index, Result.Builder result) throws InterruptedException, MeasurementException {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        try (Candidate router = fixture.startRouter("hold", registry)) {
            FixedRateFixture.Held held = fixture.hold(
                    router,
                    index.publications(DISTINCT_PUBLICATIONS, parameters.payload()),
                    parameters.rate(),
                    Math.max(1, parameters.seconds() / 10),
                    parameters.seconds(),
                    progress);
            report(held, registry.get("hereabouts.router.index.bytes").gauge().value(), result);
        }
    }

    private void report(FixedRateFixture.Held held, double indexBytes, Result.Builder result) {
        Measurement grown = new Measurement(
                "hold: seconds behind, last tenth − first tenth",
                "s",
                List.of(held.behindInLastTenth() - held.behindInFirstTenth()));
        Measurement atTheEnd =
                new Measurement("hold: seconds behind, last tenth", "s", List.of(held.behindInLastTenth()));
        result.figure(new Measurement("hold: rate that was routed", "records/s", List.of(held.perSecond())))
                .figure(new Measurement("hold: seconds behind", "s", held.behind()))
                .figure(grown)
                .figure(atTheEnd)
                .figure(new Measurement("hold: router CPU a record", "µs", List.of(held.cpuMicros())))
                .figure(new Measurement("index", "bytes a pair", List.of(indexBytes / pairs())))
                .target(Target.atMost(FixedRateFixture.MOST_SECONDS_BEHIND, grown))
                .target(Target.atMost(FixedRateFixture.MOST_SECONDS_BEHIND, atTheEnd))
                .invariant("publications acknowledged", held.sent(), held.acknowledged())
                .invariant("deliveries", held.acknowledged(), held.delivered());
        result.figure(new Measurement("hold: busy with the stream thread", "cores", held.routerCores()));
        if (!held.machineCores().isEmpty()) {
            result.figure(
                    new Measurement("hold: busy with anything, load and Kafka included", "cores", held.machineCores()));
        }
    }
}
