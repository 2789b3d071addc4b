package io.hereabouts.perf.route;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Kafka topics that hold the filters and publications of one shape. Candidates take turns over them, each in a consumer
 * group of its own that reads all publications from the beginning, and what they write is audited. For one thread.
 */
final class RouteFixture implements AutoCloseable {

    private static final EdgeId IDENTITY = EdgeId.of("identity");
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    private final RouteWorkload workload;
    private final RouteCase shape;
    private final KafkaFixture kafka;
    private final TopicCatalogue topics;

    private final Admin admin;
    private final TopicReader reader;
    private final RouteAudit audit;
    private final int records;
    private int routerRuns;
    private int identityRuns;

    private RouteFixture(RouteWorkload workload, RouteCase shape, KafkaFixture kafka) {
        this.workload = workload;
        this.shape = shape;
        this.kafka = kafka;
        this.topics = kafka.topics(shape.id(), workload.partitions());
        this.audit = new RouteAudit(entity -> shape.neighborhoodsOfEntity());
        this.records = shape.records(workload.records());
        this.admin = Admin.create(kafka.connection().base("perf-admin"));
        this.reader = TopicReader.open(kafka.connection().consumer("perf-audit"));
    }

    /** Creates the Kafka topics and writes filters and publications. */
    static RouteFixture write(RouteWorkload workload, RouteCase shape, KafkaFixture kafka)
            throws InterruptedException, ExecutionException {
        RouteFixture fixture = new RouteFixture(workload, shape, kafka);
        try (TopicAdmin topicAdmin = new TopicAdmin(kafka.connection(), fixture.topics);
                InputWriter out = new InputWriter(kafka.connection(), fixture.topics)) {
            topicAdmin.create(fixture.specs().toList());
            new RouteInputs(workload, shape, out).write();
            return fixture;
        } catch (RuntimeException | InterruptedException | ExecutionException e) {
            fixture.close();
            throw e;
        }
    }

    /** One run of the router. */
    RouteRound router() throws MeasurementException, InterruptedException, ExecutionException {
        List<TopicPartition> outputs = shape.edgeIds().stream()
                .map(edge -> new TopicPartition(topics.deliveries(edge), 0))
                .toList();
        Map<TopicPartition, Long> begin = Map.copyOf(reader.consumer().endOffsets(outputs));
        Map<TopicPartition, Long> end = new HashMap<>();
        long written = shape.matches() ? records : 0;
        begin.forEach((partition, offset) -> end.put(partition, offset + written));
        RouterConfig config = kafka.router(topics, "router-" + routerRuns++);
        loadFirst(config);
        RouteRound figures;
        try (Candidate router = RouterCandidate.start(config)) {
            figures = RouteRound.measure(router, records, end, reader.consumer());
        }
        begin.forEach((partition, offset) -> audit.router(reader, partition, offset));
        return figures;
    }

    /** One run of a topology that copies each publication. */
    RouteRound identity() throws MeasurementException, InterruptedException {
        TopicPartition output = new TopicPartition(topics.deliveries(IDENTITY), 0);
        long begin = reader.consumer().endOffsets(List.of(output)).getOrDefault(output, 0L);
        // it also copies the probe of each partition
        long all = records + (long) workload.partitions();
        RouteRound figures;
        try (Candidate identity =
                IdentityTopology.start(kafka.router(topics, "identity-" + identityRuns++), output.topic())) {
            figures = RouteRound.measure(identity, all, Map.of(output, begin + all), reader.consumer());
        }
        audit.identity(reader, output, begin);
        return figures;
    }

    /**
     * Lets a new group begin at the end of {@code filters}. Its router has all of them before its first publication then;
     * otherwise it would load them, and read and answer them all again while publications are measured.
     */
    private void loadFirst(RouterConfig config) throws InterruptedException, ExecutionException {
        List<TopicPartition> partitions = IntStream.range(0, workload.partitions())
                .mapToObj(p -> new TopicPartition(topics.filters(), p))
                .toList();
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        reader.consumer().endOffsets(partitions).forEach((p, end) -> offsets.put(p, new OffsetAndMetadata(end)));
        admin.alterConsumerGroupOffsets(config.group(), offsets).all().get();
    }

    /** Adds the invariants of all runs. */
    void invariants(String name, Result.Builder result) {
        result.invariant(name + ": deliveries", (long) routerRuns * records * shape.fanOut(), audit.deliveries())
                .invariant(name + ": duplicate deliveries", 0, audit.duplicates())
                .invariant(name + ": wrong deliveries", 0, audit.wrong());
        if (identityRuns > 0) {
            result.invariant(name + ": copies by identity", (long) identityRuns * records, audit.copies());
        }
    }

    private Stream<TopicSpec> specs() {
        return Stream.concat(
                        topics.fixed().stream(),
                        Stream.concat(shape.edgeIds().stream(), Stream.of(IDENTITY))
                                .map(topics::deliveriesOf))
                .map(spec -> {
                    Map<String, String> settings = new TreeMap<>(spec.settings());
                    // the next shape needs the space
                    settings.put(TopicConfig.FILE_DELETE_DELAY_MS_CONFIG, "0");
                    return new TopicSpec(spec.name(), spec.partitions(), settings);
                });
    }

    /** Removes the Kafka topics. */
    @Override
    public void close() {
        // an interrupted client would not close
        boolean interrupted = Thread.interrupted();
        reader.close();
        admin.deleteTopics(specs().map(TopicSpec::name).toList());
        // Ctrl-C may have ended the broker, too
        admin.close(CLOSE_TIMEOUT);
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
