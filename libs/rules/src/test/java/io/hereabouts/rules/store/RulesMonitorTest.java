package io.hereabouts.rules.store;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import org.apache.kafka.common.KafkaException;
import org.junit.jupiter.api.Test;

class RulesMonitorTest {

    @Test
    void shouldStopWaitingAtItsOwnTimeoutAndNotAtThatOfKafkasClients() throws IOException {
        TopicCatalogue topics = new TopicCatalogue("test.", 1, (short) 1, Duration.ofDays(1));
        try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress());
                RulesMonitor monitor = new RulesMonitor(
                        KafkaConnection.to("127.0.0.1:" + silent.getLocalPort()), topics, Duration.ofSeconds(30))) {
            assertThatThrownBy(() -> monitor.await(1, Duration.ofMillis(50)))
                    .isInstanceOf(KafkaException.class)
                    .hasMessageContaining("Kafka has not answered within");
        }
    }
}
