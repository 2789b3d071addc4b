package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.kafka.TestKafka;
import org.junit.jupiter.api.Test;

class SessionTimeoutIT {

    @Test
    void shouldReadFromTheBrokerThatItAllowsThreeSeconds() throws Exception {
        try (TestKafka broker = TestKafka.shared()) {
            KafkaConnection kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);

            assertThat(SessionTimeout.of(SessionTimeout.forFailover(kafka))).hasSeconds(3);
        }
    }
}
