package io.hereabouts.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LiveBufferTest {

    @Test
    void shouldStayBoundedAndKeepEventsWhileNobodyReads() {
        LiveBuffer buffer = new LiveBuffer(UserPropertyNames.DEFAULT);
        for (int i = 0; i < 12_000; i++) {
            buffer.add(message("bus/" + i, "location", "POINT (1 2)"), Instant.EPOCH);
        }
        buffer.add(message("bus/1", "detect", "enter depot"), Instant.EPOCH);

        LiveBuffer.Batch batch = buffer.drain(id -> Optional.empty());

        assertThat(batch.things()).hasSize(LiveBuffer.MAX_THINGS);
        assertThat(batch.messages())
                .hasSize(LiveBuffer.MAX_MESSAGES)
                .flatExtracting(LiveMessage::events)
                .containsExactly("enter depot");
        assertThat(batch.omitted()).isEqualTo(12_001 - LiveBuffer.MAX_MESSAGES);
    }

    private static Mqtt5Publish message(String topic, String name, String value) {
        return Mqtt5Publish.builder()
                .topic(topic)
                .userProperties()
                .add(name, value)
                .applyUserProperties()
                .build();
    }
}
