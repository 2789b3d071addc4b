package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.kafka.KafkaProxy;
import io.hereabouts.testkit.kafka.TestKafka;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class SessionTimeoutIT {

    @Test
    void shouldReadFromTheBrokerThatItAllowsThreeSeconds() throws Exception {
        try (TestKafka broker = TestKafka.shared()) {
            KafkaConnection kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);

            assertThat(SessionTimeout.of(SessionTimeout.forFailover(kafka))).hasSeconds(3);
        }
    }

    @Test
    void shouldKeepTenSecondsIfTheServiceDoesNotDescribeItsBrokers() throws Exception {
        try (TestKafka broker = TestKafka.shared();
                KafkaProxy proxy = KafkaProxy.before(broker, (request, connection) -> connection.forward(request))) {
            proxy.hide(ApiKeys.DESCRIBE_CONFIGS);
            KafkaConnection kafka = new KafkaConnection(proxy.bootstrapServers(), TestKafka.CLIENT_SETTINGS);

            assertThat(SessionTimeout.of(SessionTimeout.forFailover(kafka))).hasSeconds(10);
        }
    }
}
