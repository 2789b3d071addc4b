package io.hereabouts.perf.route;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Progress;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * The Kafka topics and clients for measuring a router at a fixed rate of publications. One edge has an interest in
 * every neighborhood that is added. Not thread-safe.
 */
final class FixedRateFixture implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private static final EdgeId EDGE = EdgeId.of("edge-0");
    private static final TopicFilter EVERYTHING = TopicFilter.parse("#");

    private final KafkaFixture kafka;
    private final TopicCatalogue topics;
    private final TopicPartition deliveries;

    private final TopicReader reader;
    private final InputWriter inputs;

    /**
     * The measurements of one interval of about a second.
     *
     * @param nanos the exact length of the interval
     * @param routed the number of publications that the router processed
     * @param cpuNanos the CPU time of the router's stream threads
     * @param lag the publications that were due but not routed at the end of the interval, divided by the rate; in
     *     seconds
     */
    record Second(long nanos, long routed, long cpuNanos, double lag) {}

    /**
     * The outcome of a run at a fixed rate.
     *
     * @param from the offset of the run's first delivery
     */
    record Outcome(List<Second> seconds, long sent, long acknowledged, long from) {

        double cpuMicros() {
            return seconds.stream().mapToLong(Second::cpuNanos).sum()
                    / 1e3
                    / seconds.stream().mapToLong(Second::routed).sum();
        }

        List<Double> lag() {
            return seconds.stream().map(Second::lag).toList();
        }

        double lagInLastTenth() {
            int tenth = Math.max(1, seconds.size() / 10);
            return seconds.subList(seconds.size() - tenth, seconds.size()).stream()
                    .mapToDouble(Second::lag)
                    .average()
                    .orElseThrow();
        }
    }

    private FixedRateFixture(KafkaFixture kafka, TopicCatalogue topics) {
        this.kafka = kafka;
        this.topics = topics;
        this.deliveries = new TopicPartition(topics.deliveries(EDGE), 0);
        this.reader = TopicReader.open(kafka.connection().consumer("perf-ends")).assign(List.of(deliveries));
        this.inputs = new InputWriter(kafka.connection(), topics);
    }

    /**
     * Creates the Kafka topics, and returns a fixture for them.
     *
     * @param id a part of the Kafka topics' names that distinguishes them from those of other fixtures
     */
    static FixedRateFixture create(KafkaFixture kafka, String id, int partitions)
            throws ExecutionException, InterruptedException {
        TopicCatalogue topics = kafka.topics(id, partitions);
        try (TopicAdmin admin = new TopicAdmin(kafka.connection(), topics)) {
            admin.create(Stream.concat(topics.fixed().stream(), Stream.of(topics.deliveriesOf(EDGE)))
                    .toList());
        }
        return new FixedRateFixture(kafka, topics);
    }

    TopicCatalogue topics() {
        return topics;
    }

    /**
     * Sends a neighborhood and the edge's interest in it to Kafka. Call {@link InputWriter#flush} to wait for the
     * write.
     */
    void add(NeighborhoodId id, List<EntityId> entities) {
        inputs.neighborhood(id, entities, EVERYTHING, List.of(EDGE));
    }

    InputWriter inputs() {
        return inputs;
    }

    /**
     * Starts a router in a new consumer group, and waits until it has answered each interest with an Applied record.
     */
    MeasuredRouter startRouter(String name) throws InterruptedException, MeasurementException {
        long answered = end() + inputs.interests();
        MeasuredRouter router = MeasuredRouter.start(kafka.router(topics, name));
        try {
            awaitEnd(answered, router, "interests are applied");
            return router;
        } catch (MeasurementException | InterruptedException | RuntimeException e) {
            router.close();
            throw e;
        }
    }

    /**
     * Sends the publications repeatedly at a fixed rate, and measures the router each second. Returns when all
     * acknowledged publications have been delivered.
     *
     * @param publications the records to send in turn; the entity of each must be in a neighborhood
     * @param rate publications per second
     */
    Outcome sustain(
            MeasuredRouter router,
            List<ProducerRecord<byte[], byte[]>> publications,
            int rate,
            int seconds,
            Progress progress)
            throws InterruptedException, MeasurementException {
        long from = end();
        FixedRateLoad load = inputs.sendAtRate(publications, rate);
        List<Second> watched = new ArrayList<>();
        try (load) {
            StreamThreads threads = router.threads();
            while (watched.size() < seconds) {
                Second second = watch(router, threads, load, rate);
                watched.add(second);
                if (watched.size() % 30 == 0) {
                    progress.line(String.format(
                            Locale.ROOT, "%d s: %,d sent, %.3f s lag", watched.size(), load.sent(), second.lag()));
                }
            }
        }
        awaitEnd(from + load.acknowledged(), router, "deliveries are written");
        return new Outcome(watched, load.sent(), load.acknowledged(), from);
    }

    private static Second watch(MeasuredRouter router, StreamThreads threads, FixedRateLoad load, int rate)
            throws InterruptedException, MeasurementException {
        long begin = System.nanoTime();
        long cpu = threads.cpuNanos();
        long before = router.processed();
        TimeUnit.SECONDS.sleep(1);
        if (load.failure() != null) {
            throw new MeasurementException("cannot write a publication to Kafka", load.failure());
        }
        router.requireAlive();
        long routed = router.processed();
        // The lag counts the due publications and not the sent ones, so that a blocked producer cannot hide it.
        double lag = (load.due() - routed) / (double) rate;
        return new Second(System.nanoTime() - begin, routed - before, threads.cpuNanos() - cpu, lag);
    }

    /** Reads the edge's deliveries from this offset to the end, and counts them in the audit. */
    void audit(RouteAudit audit, long from) {
        audit.read(reader, deliveries, from);
    }

    private void awaitEnd(long offset, MeasuredRouter router, String what)
            throws InterruptedException, MeasurementException {
        long begin = System.nanoTime();
        while (end() < offset) {
            router.requireAlive();
            if (System.nanoTime() - begin > TIMEOUT.toNanos()) {
                throw new MeasurementException(
                        "timed out after " + TIMEOUT.toMinutes() + " min waiting until all " + what);
            }
            TimeUnit.SECONDS.sleep(1);
        }
    }

    /** Returns the end offset of the edge's deliveries. */
    long end() {
        return reader.consumer().endOffsets(List.of(deliveries)).getOrDefault(deliveries, 0L);
    }

    @Override
    public void close() {
        // The interrupt flag is cleared meanwhile, because a Kafka client does not close on an interrupted thread.
        boolean interrupted = Thread.interrupted();
        inputs.close();
        reader.close();
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
