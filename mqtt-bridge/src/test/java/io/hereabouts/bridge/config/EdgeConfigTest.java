package io.hereabouts.bridge.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class EdgeConfigTest {

    private static EdgeConfig.Builder builder() {
        return EdgeConfig.builder(
                EdgeId.of("e"), KafkaConnection.to("localhost:9092"), TopicCatalogue.withPartitions(3));
    }

    @Test
    void shouldBeginWithTheDefaults() {
        EdgeConfig config = builder().build();
        assertThat(config.mqtt().listeners()).isEqualTo(Listeners.tcp("localhost", 0));
        assertThat(config.publish().strictEntities()).isFalse();
        assertThat(config.timing().publishTimeout()).isEqualTo(Duration.ofSeconds(10));
        assertThat(config.timing().subscribeTimeout()).isEqualTo(Duration.ofSeconds(15));
        assertThat(config.queues().window()).isEqualTo(1_000);
        assertThat(config.queues().messages()).isEqualTo(Integer.MAX_VALUE);
        assertThat(config.queues().bytes()).isEqualTo(64L << 20);
        assertThat(config.publish().retainedBytes()).isEqualTo(64L << 20);
    }

    @Test
    void shouldTreatFullQueuesAsTheSettingsSay() throws Exception {
        assertThat(of("edge.queue-strategy", "discard-oldest").queues())
                .returns(true, EdgeConfig.Queues::discardsOldest)
                .returns(false, EdgeConfig.Queues::disconnectsSlow);
        assertThat(of("edge.slow-clients", "disconnect").queues())
                .returns(false, EdgeConfig.Queues::discardsOldest)
                .returns(true, EdgeConfig.Queues::disconnectsSlow);
    }

    private static EdgeConfig of(String key, String value) throws Exception {
        return EdgeConfig.of(
                EdgeId.of("e"),
                Settings.load(Optional.empty(), Map.of(key, value), Map.of()),
                KafkaConnection.to("localhost:9092"));
    }

    @Test
    void shouldReportEverythingThatIsWrongTogether() {
        DescriptorLimits large = new DescriptorLimits(524_289, 1, 1, 1, 1);
        assertThatThrownBy(() -> builder()
                        .listen(" ", 70_000)
                        .publishTimeout(Duration.ZERO)
                        .subscribeTimeout(Duration.ZERO)
                        .retry(Duration.ZERO)
                        .heartbeat(Duration.ZERO)
                        .reconcile(Duration.ZERO)
                        .window(0)
                        .queueMessages(0)
                        .queueBytes(-1)
                        .bufferBytes(-1)
                        .qos0Bytes(0)
                        .maxPacket(0)
                        .retainedBytes(-1)
                        .descriptors(large)
                        .build())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(
                        "mqtt.host is ' '",
                        "mqtt.port is '70000', expected 0 to 65535",
                        "edge.publish-timeout",
                        "edge.subscribe-timeout",
                        "retry",
                        "heartbeat",
                        "reconcile",
                        "window",
                        "edge.queue-messages",
                        "edge.queue-bytes",
                        "edge.buffer-bytes",
                        "qos0Bytes",
                        "mqtt.max-packet is '0', expected 1024 to 1800000",
                        "edge.retained-bytes",
                        "neighborhood.max-bytes is '524289', expected at most 524288");
    }
}
