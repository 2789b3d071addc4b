package io.hereabouts.perf.route;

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
 * Kafka topics that are filled once with the filters and publications of one {@link RouteWorkload}, and then read in
 * every round. Each round runs a router in a new consumer group, which reads all publications from the beginning. A
 * {@link RouteAudit} checks the output. Not thread-safe.
 */
final class RouteFixture implements AutoCloseable {

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    private final RouteWorkload workload;
    private final KafkaFixture kafka;
    private final TopicCatalogue topics;

    private final Admin admin;
    private final TopicReader reader;
    private final RouteAudit audit;
    private final int records;
    private int routerRuns;

    private RouteFixture(String id, RouteWorkload workload, KafkaFixture kafka) {
        this.workload = workload;
        this.kafka = kafka;
        this.topics = kafka.topics(id, workload.partitions());
        this.audit = new RouteAudit(entity -> 1);
        this.records = workload.publicationsPerRound();
        this.admin = Admin.create(kafka.connection().base("perf-admin"));
        this.reader = TopicReader.open(kafka.connection().consumer("perf-audit"));
    }

    /**
     * Creates the Kafka topics, and writes the filters and the publications to them.
     *
     * @param id a part of the Kafka topics' names that distinguishes them from those of other fixtures
     */
    static RouteFixture write(String id, RouteWorkload workload, KafkaFixture kafka)
            throws InterruptedException, ExecutionException {
        RouteFixture fixture = new RouteFixture(id, workload, kafka);
        try (TopicAdmin topicAdmin = new TopicAdmin(kafka.connection(), fixture.topics);
                InputWriter out = new InputWriter(kafka.connection(), fixture.topics)) {
            topicAdmin.create(fixture.specs().toList());
            workload.writeFilters(out);
            workload.writePublications(out);
            return fixture;
        } catch (RuntimeException | InterruptedException | ExecutionException e) {
            fixture.close();
            throw e;
        }
    }

    /** Runs a new router over all publications, audits its deliveries, and returns its figures. */
    RouteRound router() throws MeasurementException, InterruptedException, ExecutionException {
        List<TopicPartition> outputs = workload.edgeIds().stream()
                .map(edge -> new TopicPartition(topics.deliveries(edge), 0))
                .toList();
        Map<TopicPartition, Long> begin = Map.copyOf(reader.consumer().endOffsets(outputs));
        Map<TopicPartition, Long> end = new HashMap<>();
        begin.forEach((partition, offset) -> end.put(partition, offset + records));
        RouterConfig config = kafka.router(topics, "router-" + routerRuns++);
        commitFilterOffsets(config);
        RouteRound figures;
        try (MeasuredRouter router = MeasuredRouter.start(config)) {
            figures = RouteRound.measure(router, records, end, reader.consumer());
        }
        begin.forEach((partition, offset) -> audit.read(reader, partition, offset));
        return figures;
    }

    /**
     * Commits the end offsets of {@code filters} for the router's new consumer group. The router then only loads the
     * filters before its first publication. Otherwise it would also consume and answer all of them again during the
     * measurement.
     */
    private void commitFilterOffsets(RouterConfig config) throws InterruptedException, ExecutionException {
        List<TopicPartition> partitions = IntStream.range(0, workload.partitions())
                .mapToObj(p -> new TopicPartition(topics.filters(), p))
                .toList();
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        reader.consumer().endOffsets(partitions).forEach((p, end) -> offsets.put(p, new OffsetAndMetadata(end)));
        admin.alterConsumerGroupOffsets(config.group(), offsets).all().get();
    }

    /** Adds the invariants that all rounds so far wrote exactly the expected records. */
    void invariants(String name, Result.Builder result) {
        result.invariant(name + ": deliveries", (long) routerRuns * records * workload.edges(), audit.deliveries())
                .invariant(name + ": duplicate deliveries", 0, audit.duplicates())
                .invariant(name + ": wrong deliveries", 0, audit.wrong());
    }

    private Stream<TopicSpec> specs() {
        return Stream.concat(
                        topics.fixed().stream(), workload.edgeIds().stream().map(topics::deliveriesOf))
                .map(spec -> {
                    Map<String, String> settings = new TreeMap<>(spec.settings());
                    // Deleted Kafka topics must free their disk space at once, because the next case needs it.
                    settings.put(TopicConfig.FILE_DELETE_DELAY_MS_CONFIG, "0");
                    return new TopicSpec(spec.name(), spec.partitions(), settings);
                });
    }

    /** Deletes the Kafka topics and closes the clients. */
    @Override
    public void close() {
        // The interrupt flag is cleared meanwhile, because a Kafka client does not close on an interrupted thread.
        boolean interrupted = Thread.interrupted();
        reader.close();
        admin.deleteTopics(specs().map(TopicSpec::name).toList());
        // The timeout is needed because Ctrl-C may have ended the broker, too.
        admin.close(CLOSE_TIMEOUT);
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
