package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RoutersIT {

    private static final Duration SOON = Duration.ofSeconds(60);

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private final TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 1, (short) 1, Duration.ofDays(1));
    private final Generations switched =
            Generations.only(topics.generation()).preparing(2).switched();

    @Test
    void shouldShowThatPublicationsWaitUntilAnExpansionIsFinished() throws Exception {
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (Started started = new Started()) {
            KafkaConnection kafka = withBothGenerations();
            started.add(Routers.launch(RouterConfig.defaults(kafka, topics), meters));
            Gauge switching = meters.get("hereabouts.router.switching").gauge();
            assertThat(switching.value()).isZero();

            GenerationsTopic.write(kafka, topics, switched);
            await().atMost(SOON).until(() -> switching.value() == 1);

            GenerationsTopic.write(kafka, topics, switched.completed());
            await().atMost(SOON).until(() -> switching.value() == 0);
        }
    }

    @Test
    void shouldContinueWithTheNextGenerationWhenAnExpansionEndsWhileItStarts() throws Exception {
        CompletableFuture<Void> loads = new CompletableFuture<>();
        CompletableFuture<Void> mayLoad = new CompletableFuture<>();
        // While this member is stuck, no other router can join the consumer group of the first generation.
        Router.LoaderDecorator stuck = FaultyLoader.by((partition, takeOver, sink) -> {
            loads.complete(null);
            mayLoad.join();
            return takeOver.applyAsLong(sink);
        });
        try (Started started = new Started()) {
            KafkaConnection kafka = withBothGenerations();
            RouterConfig config = RouterConfig.defaults(kafka, topics);
            started.add(Router.launch(config, new SimpleMeterRegistry(), stuck));
            assertThat(loads).succeedsWithin(SOON);
            Routers routers = started.add(Routers.launch(config, new SimpleMeterRegistry()));
            started.add(() -> mayLoad.complete(null));
            FutureTask<List<String>> notReady = new FutureTask<>(() -> {
                routers.awaitRunning(SOON);
                return routers.notReady();
            });
            new Thread(notReady, "starts").start();

            GenerationsTopic.write(kafka, topics, switched.completed());

            assertThat(notReady.get()).isEmpty();
        }
    }

    @Test
    void shouldReportEachFollowerThatCannotReadOrHasDied() throws Exception {
        try (Started started = new Started()) {
            KafkaConnection kafka = withBothGenerations();
            Routers routers =
                    started.add(Routers.launch(RouterConfig.defaults(kafka, topics), new SimpleMeterRegistry()));
            routers.awaitRunning(SOON);

            started.add(Admin.create(kafka.base("test")))
                    .deleteTopics(List.of(topics.edges(), topics.generations()))
                    .all()
                    .get();

            await().atMost(SOON)
                    .untilAsserted(() -> assertThat(routers.notReady())
                            .anyMatch(reason -> reason.contains("cannot read Kafka topic " + topics.edges()))
                            .anyMatch(reason -> reason.contains("cannot read Kafka topic " + topics.generations())));
            assertThat(routers.dead()).isEmpty();

            for (String follower : List.of("hereabouts-router-edge-liveness", "hereabouts-router-generations")) {
                Thread.getAllStackTraces().keySet().stream()
                        .filter(thread -> thread.getName().equals(follower))
                        .forEach(Thread::interrupt);

                await().atMost(SOON)
                        .until(() -> routers.dead().orElse("").startsWith("Thread " + follower + " has died"));
            }
        }
    }

    private KafkaConnection withBothGenerations() throws Exception {
        KafkaConnection kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
            admin.create(topics.at(switched.published()).ofGeneration());
        }
        return kafka;
    }
}
