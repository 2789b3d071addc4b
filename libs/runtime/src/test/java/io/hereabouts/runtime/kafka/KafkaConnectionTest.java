package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class KafkaConnectionTest {

    @Test
    void shouldLeaveSocketBuffersToTheKernel() {
        KafkaConnection kafka = KafkaConnection.to("kafka:9092");

        assertThat(List.of(kafka.base("c"), kafka.producer("c"), kafka.consumer("c")))
                .allSatisfy(client -> assertThat(client)
                        .containsEntry("send.buffer.bytes", -1)
                        .containsEntry("receive.buffer.bytes", -1));
    }

    @Test
    void shouldLetSettingsChooseSocketBuffers() {
        KafkaConnection kafka = new KafkaConnection(
                "kafka:9092", Map.of("send.buffer.bytes", "1000", "consumer.receive.buffer.bytes", "2000"));

        assertThat(kafka.producer("c"))
                .containsEntry("send.buffer.bytes", "1000")
                .containsEntry("receive.buffer.bytes", -1);
        assertThat(kafka.consumer("c")).containsEntry("receive.buffer.bytes", "2000");
    }
}
