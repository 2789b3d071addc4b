package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.streams.StreamsConfig;
import org.junit.jupiter.api.Test;

class RouterConfigTest {

    private static final KafkaConnection KAFKA = KafkaConnection.to("kafka:9092");
    private static final TopicCatalogue TOPICS = TopicCatalogue.withPartitions(4);

    @Test
    void shouldHaveDefaults() {
        RouterConfig config = RouterConfig.defaults(KAFKA, TOPICS);
        assertThat(config.applicationId()).isEqualTo("hereabouts.router");
        assertThat(config.threads()).isEqualTo(1);
        assertThat(config.commitInterval()).isEqualTo(Duration.ofSeconds(1));
        assertThat(config.sessionTimeout()).isEqualTo(Duration.ofSeconds(10));
        assertThat(config.edgeCheckInterval()).isEqualTo(Duration.ofSeconds(5));
    }

    @Test
    void shouldReportAllThatIsOutOfRangeTogether() {
        assertThatThrownBy(() -> RouterConfig.builder(KAFKA, TOPICS)
                        .applicationId(" ")
                        .threads(0)
                        .sessionTimeout(Duration.ofMillis(10))
                        .edgeCheckInterval(Duration.ZERO)
                        .build())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll(
                        "applicationId is blank",
                        "router.threads",
                        "router.session-timeout",
                        "\nedgeCheckInterval is PT0S, expected at least 1 ms");
    }

    @Test
    void shouldLeaveSocketBuffersToTheKernelUnlessSettingsChooseThem() {
        KafkaConnection kafka = new KafkaConnection("kafka:9092", Map.of("producer.send.buffer.bytes", "1000"));
        StreamsConfig streams = new StreamsConfig(StreamsSettings.of(RouterConfig.defaults(kafka, TOPICS)));

        assertThat(streams.getMainConsumerConfigs("group", "client", 1))
                .containsEntry("send.buffer.bytes", -1)
                .containsEntry("receive.buffer.bytes", -1);
        assertThat(streams.getProducerConfigs("client"))
                .containsEntry("send.buffer.bytes", "1000")
                .containsEntry("receive.buffer.bytes", -1);
    }

    @Test
    void shouldLetNoSettingWeakenTheProducer() {
        KafkaConnection kafka =
                new KafkaConnection("kafka:9092", Map.of("acks", "1", "producer.enable.idempotence", "false"));
        StreamsConfig streams = new StreamsConfig(StreamsSettings.of(RouterConfig.defaults(kafka, TOPICS)));

        assertThat(streams.getProducerConfigs("client"))
                .containsEntry("acks", "all")
                .containsEntry("enable.idempotence", true);
    }

    @Test
    void shouldTellKafkaStreamsWhatCorrectnessNeeds() {
        Properties settings = StreamsSettings.of(RouterConfig.defaults(KAFKA, TOPICS));
        assertThat(settings)
                .containsEntry("processing.guarantee", "at_least_once")
                .containsEntry("max.task.idle.ms", -1L)
                .containsEntry("num.standby.replicas", 0)
                .containsEntry("group.protocol", "classic")
                .containsEntry("main.consumer.auto.offset.reset", "none")
                .containsEntry("producer.linger.ms", 0);
        assertThat(settings.get("task.assignor.class")).asString().endsWith(".StickyTaskAssignor");
    }
}
