package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.FailedWrite;
import io.hereabouts.testkit.kafka.KafkaProxy;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests what an edge reads after the producer of a router has given up a delivery. */
class FailedDeliveryIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private final KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
    private final TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 2, (short) 1, Duration.ofHours(1));
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();

    @BeforeEach
    void createTopics() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
    }

    /** The edge's watermark would discard a delivery that arrives after a later delivery of its partition. */
    @Test
    void shouldLetNoDeliveryOvertakeOneThatFailed() throws Exception {
        FailedWrite fault = new FailedWrite("payload 2");
        try (KafkaProxy proxy = KafkaProxy.before(broker, fault);
                TestEdge edge = TestEdge.open("e1", kafka, topics);
                Router router = pausedRouter(proxy, FailedWrite.SETTINGS, edge)) {
            publish(0, "payload 1", "payload 2", "payload 3", "payload 4");
            router.resume();

            edge.await("all deliveries", TIMEOUT, () -> edge.log().received().size() == 4);

            assertThat(edge.log().received().keySet())
                    .containsExactly("payload 1", "payload 2", "payload 3", "payload 4");
            assertThat(fault.attempts()).isGreaterThan(2);
        }
    }

    /** All tasks of a stream thread share one producer, but Kafka Streams would repeat the work of only one task. */
    @Test
    void shouldRepeatTheExpiredDeliveriesOfEveryPartition() throws Exception {
        KafkaProxy.Interceptor unansweredUntilReload = (request, connection) -> {
            boolean hasDelivery = new String(request, StandardCharsets.ISO_8859_1).contains("expired");
            if (!hasDelivery || meters.get("hereabouts.router.load").timer().count() > topics.partitions()) {
                connection.forward(request);
            }
        };
        var timeouts = Map.of("producer.request.timeout.ms", "2000", "producer.delivery.timeout.ms", "3000");
        try (KafkaProxy proxy = KafkaProxy.before(broker, unansweredUntilReload);
                TestEdge edge = TestEdge.open("e1", kafka, topics);
                Router router = pausedRouter(proxy, timeouts, edge)) {
            publish(0, "expired 0");
            publish(1, "expired 1");
            router.resume();
            edge.await("the recovery", TIMEOUT, () -> !edge.log().received().isEmpty());

            publish(0, "new 0");
            publish(1, "new 1");
            edge.await(
                    "the new deliveries",
                    TIMEOUT,
                    () -> edge.log().received().keySet().containsAll(List.of("new 0", "new 1")));

            assertThat(edge.log().received().keySet()).contains("expired 0", "expired 1");
        }
    }

    /** Starts a router that reads no publications yet, so that it gets those of a test in one poll. */
    private Router pausedRouter(KafkaProxy proxy, Map<String, String> settings, TestEdge edge) throws Exception {
        RouterConfig config = RouterConfig.defaults(new KafkaConnection(proxy.bootstrapServers(), settings), topics);
        Router router = Router.launch(config, new RouterMetrics(meters), /* paused= */ true);
        try (FilterWriter resolver = new FilterWriter(kafka, topics)) {
            edge.awaitApplied(resolver.plainInterest("#", "e1"), TIMEOUT);
        }
        return router;
    }

    private void publish(int partition, String... payloads) throws Exception {
        try (TestPublisher publisher = new TestPublisher(kafka, topics)) {
            for (String payload : payloads) {
                publisher.publishNow(SteppedRouter.entityOf(partition, topics.partitions()), "t", payload);
            }
        }
    }
}
