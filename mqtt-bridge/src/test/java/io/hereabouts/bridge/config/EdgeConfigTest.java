package io.hereabouts.bridge.config;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class EdgeConfigTest {

    private static EdgeConfig.Builder builder() {
        return EdgeConfig.builder(
                EdgeId.of("e"), KafkaConnection.to("localhost:9092"), TopicCatalogue.withPartitions(3));
    }

    @Test
    void shouldReportEverythingThatIsWrongTogether() {
        assertThatThrownBy(() -> builder()
                        .listen(" ", 70_000)
                        .set("edge.publish-timeout", Duration.ZERO)
                        .set("edge.subscribe-timeout", Duration.ZERO)
                        .set("edge.queue-messages", 0)
                        .set("edge.queue-bytes", -1)
                        .set("edge.buffer-bytes", -1)
                        .set("mqtt.max-packet", 0)
                        .set("edge.retained-bytes", -1)
                        .set("neighborhood.max-bytes", 524_289)
                        .build())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(
                        "mqtt.host is ' '",
                        "mqtt.port is '70000', expected 0 to 65535",
                        "edge.publish-timeout",
                        "edge.subscribe-timeout",
                        "edge.queue-messages",
                        "edge.queue-bytes",
                        "edge.buffer-bytes",
                        "mqtt.max-packet is '0', expected 1024 to 1800000",
                        "edge.retained-bytes",
                        "neighborhood.max-bytes is '524289', expected at most 524288");
    }
}
