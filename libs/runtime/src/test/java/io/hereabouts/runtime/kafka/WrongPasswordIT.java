package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

class WrongPasswordIT {

    private static final TopicCatalogue TOPICS = TopicCatalogue.withPartitions(1);

    private static TestKafka broker;
    private static KafkaConnection kafka;

    /** Configures a connection with a password. The broker has no SASL configured, so authentication always fails. */
    @BeforeAll
    static void startKafka() {
        broker = TestKafka.shared();
        String login =
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"u\" password=\"p\";";
        kafka = new KafkaConnection(
                broker.bootstrapServers(),
                Map.of("security.protocol", "SASL_PLAINTEXT", "sasl.mechanism", "PLAIN", "sasl.jaas.config", login));
    }

    @AfterAll
    static void stopKafka() {
        broker.close();
    }

    @Test
    void shouldSayWhatIsWaitedFor() {
        assertThatThrownBy(() -> TopicWait.await(kafka, TOPICS, Duration.ZERO, waitingFor -> {}))
                .isInstanceOf(TimeoutException.class)
                .hasMessageContaining("refused authentication: ");
    }

    @Test
    void shouldNotWaitForGenerationsThatCannotBeRead() {
        assertThatThrownBy(() -> GenerationsTopic.read(kafka, TOPICS, Duration.ofDays(1)))
                .isInstanceOf(TimeoutException.class)
                .hasMessageContaining("cannot be read: ");
    }
}
