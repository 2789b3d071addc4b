package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PerGenerationIT {

    /** A part that reports itself as dead once {@code close} is called. That call blocks until the test releases it. */
    private static final class Closing implements PerGeneration.Part {
        final CompletableFuture<Void> closes = new CompletableFuture<>();
        final CompletableFuture<Void> mayEnd = new CompletableFuture<>();

        @Override
        public Optional<String> dead() {
            return closes.isDone() ? Optional.of("closed") : Optional.empty();
        }

        @Override
        public List<String> notReady() {
            return dead().stream().toList();
        }

        @Override
        public void close() {
            closes.complete(null);
            mayEnd.join();
        }
    }

    @Test
    void shouldBeHealthyWhileThePartOfAGenerationThatIsGoneCloses() throws Exception {
        Closing first = new Closing();
        Closing second = new Closing();
        second.mayEnd.complete(null);
        try (TestKafka broker = TestKafka.shared()) {
            TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 2, (short) 1, Duration.ofDays(1));
            Generations expanding = Generations.only(topics.generation()).preparing(3);
            KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
            try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
                admin.create(topics.fixed());
            }
            GenerationsTopic.write(kafka, topics, expanding);
            try (PerGeneration<Closing> parts = PerGeneration.start("test", kafka, topics, new PerGeneration.Parts<>() {
                @Override
                public Closing start(Generation generation, boolean isCurrent) {
                    return generation.equals(topics.generation()) ? first : second;
                }

                @Override
                public void becomeCurrent(Closing part) {}
            })) {
                GenerationsTopic.write(kafka, topics, expanding.switched().completed());
                first.closes.get(20, TimeUnit.SECONDS);
                Optional<String> dead = parts.dead();
                List<String> notReady = parts.notReady();
                first.mayEnd.complete(null);

                assertThat(dead).isEmpty();
                assertThat(notReady).isEmpty();
            }
        }
    }
}
