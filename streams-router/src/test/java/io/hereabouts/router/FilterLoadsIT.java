package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/**
 * Tests that partitions of {@code filters} are read ahead of their takeover, and that a load still includes everything
 * written before the takeover.
 */
class FilterLoadsIT {

    private static final Duration SOON = Duration.ofSeconds(30);
    private static final NeighborhoodId CENTRE = NeighborhoodId.ofCanonical("centre");

    private static TestKafka broker;
    private static KafkaConnection kafka;

    private final RouterMetrics metrics = new RouterMetrics(new SimpleMeterRegistry());
    private final Queue<Integer> read = new ConcurrentLinkedQueue<>();

    @BeforeAll
    static void startKafka() throws Exception {
        broker = TestKafka.shared();
        kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    }

    @AfterAll
    static void stopKafka() throws Exception {
        broker.close();
    }

    @Test
    void shouldReadAllPartitionsOnceWhileTheFirstIsTakenOver() throws Exception {
        Router.LoaderDecorator slow = FaultyLoader.by((partition, takeOver, sink) -> {
            await().atMost(SOON).until(() -> read.size() >= 3);
            return takeOver.applyAsLong(sink);
        });

        try (Router router = Router.launch(
                config("all.", 3), metrics, loader -> slow.decorate(new Watched(loader)), /* paused= */ false)) {
            router.awaitRunning(SOON);
        }

        assertThat(read).containsExactlyInAnyOrder(0, 1, 2);
    }

    @Test
    void shouldHaveWhatWasWrittenAfterThePartitionWasReadAhead() throws Exception {
        RouterConfig config = config("later.", 1);
        try (FilterWriter resolver = new FilterWriter(kafka, config.topics());
                KafkaFilterLoader loader = new KafkaFilterLoader(config, metrics);
                KafkaEdgeTopics edges = new KafkaEdgeTopics(config);
                FilterLoads loads = new FilterLoads(new Watched(loader), new LaggingFeed(), edges, metrics)) {
            resolver.neighborhood(CENTRE, List.of("car-1"));
            resolver.flush();
            loads.assigned(0);
            await().atMost(SOON).until(() -> read.size() == 1);
            resolver.neighborhood(NeighborhoodId.ofCanonical("harbour"), List.of("ship-1", "ship-2"));
            resolver.flush();

            assertThat(loads.load(0, "me").index().pairs()).isEqualTo(3);
            assertThat(read).hasSize(1);
        }
    }

    /**
     * Records that were read long ago may have been removed since, and compaction may have removed their tombstones
     * too.
     */
    @Test
    void shouldReadAgainWhenThePartitionWasElsewhereMeanwhile() throws Exception {
        RouterConfig config = config("gone.", 1);
        try (KafkaFilterLoader loader = new KafkaFilterLoader(config, metrics);
                KafkaEdgeTopics edges = new KafkaEdgeTopics(config);
                FilterLoads loads = new FilterLoads(new Watched(loader), new LaggingFeed(), edges, metrics)) {
            loads.assigned(0);
            await().atMost(SOON).until(() -> read.size() == 1);
            loads.revoked(0);

            loads.load(0, "me");

            assertThat(read).hasSize(2);
        }
    }

    private static RouterConfig config(String prefix, int partitions) throws Exception {
        TopicCatalogue topics =
                new TopicCatalogue(broker.prefix() + prefix, partitions, (short) 1, Duration.ofHours(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
        return RouterConfig.defaults(kafka, topics);
    }

    /** A loader that records each partition that it has finished reading. */
    private final class Watched implements FilterLoader {
        private final FilterLoader loader;

        Watched(FilterLoader loader) {
            this.loader = loader;
        }

        @Override
        public long read(int partition, RecordSink sink) {
            long next = loader.read(partition, sink);
            read.add(partition);
            return next;
        }

        @Override
        public long takeOver(int partition, String owner, long from, RecordSink sink) {
            return loader.takeOver(partition, owner, from, sink);
        }
    }
}
