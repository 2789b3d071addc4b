package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.bridge.EdgeConfig.Limits;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.settings.Settings;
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
        assertThat(config.listeners()).isEqualTo(Listeners.tcp("localhost", 0));
        assertThat(config.strictEntities()).isFalse();
        assertThat(config.limits().publishTimeout()).isEqualTo(Duration.ofSeconds(10));
        assertThat(config.limits().subscribeTimeout()).isEqualTo(Duration.ofSeconds(15));
        assertThat(config.limits().window()).isEqualTo(1_000);
        assertThat(config.limits().queue()).isEqualTo(100_000);
        assertThat(config.limits().pendingBytes()).isEqualTo(64L << 20);
        assertThat(config.keepsSessions()).isFalse();
        assertThat(config.limits().retainedBytes()).isEqualTo(64L << 20);
    }

    @Test
    void shouldTreatFullQueuesAsTheSettingsSay() throws Exception {
        assertThat(of("edge.queue-strategy", "discard-oldest"))
                .returns(true, EdgeConfig::discardsOldest)
                .returns(false, EdgeConfig::disconnectsSlow);
        assertThat(of("edge.slow-clients", "disconnect"))
                .returns(false, EdgeConfig::discardsOldest)
                .returns(true, EdgeConfig::disconnectsSlow);
    }

    private static EdgeConfig of(String key, String value) throws Exception {
        return EdgeConfig.of(
                EdgeId.of("e"),
                Settings.load(Optional.empty(), Map.of(key, value), Map.of()),
                KafkaConnection.to("localhost:9092"),
                Optional.empty());
    }

    @Test
    void shouldReportEverythingThatIsWrongTogether() {
        Limits bad = new Limits(
                Duration.ZERO,
                Duration.ZERO,
                Duration.ZERO,
                Duration.ZERO,
                Duration.ZERO,
                0,
                0,
                -1,
                -1,
                0,
                0,
                0,
                0,
                0,
                -1);
        DescriptorLimits large = new DescriptorLimits(524_289, 1, 1, 1, 1);
        assertThatThrownBy(() -> builder()
                        .listen(" ", 70_000)
                        .limits(bad)
                        .descriptors(large)
                        .build())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(
                        "mqtt.host is ' '",
                        "mqtt.port is '70000', expected 0 to 65535",
                        "edge.publish-timeout",
                        "edge.subscribe-timeout",
                        "limits.retry",
                        "limits.heartbeat",
                        "limits.compare",
                        "limits.window",
                        "edge.queue-messages",
                        "edge.queue-bytes",
                        "edge.backpressure-bytes",
                        "limits.qos0Bytes",
                        "edge.max-payload",
                        "mqtt.max-packet is '0', expected 1048576 to 268435460",
                        "limits.receiveMaximum",
                        "limits.plainQueue",
                        "edge.retained-bytes",
                        "neighborhood.max-bytes is '524289', expected at most 524288");
    }
}
