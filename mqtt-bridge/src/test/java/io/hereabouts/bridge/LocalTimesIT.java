package io.hereabouts.bridge;

import static io.hereabouts.testkit.mqtt.MqttPackets.propertyValues;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.temporal.ChronoUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.rules.store.RulesStore;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Test;

/** Tests that edges remember in which zone the local times of a publish rule are. */
class LocalTimesIT {

    @Test
    void shouldCorrectABufferedTimeThatIsTheFirstMessageOfAnEdge() throws Exception {
        try (EdgeStack stack = new EdgeStack()) {
            stack.pipeline();
            try (RulesStore rules = new RulesStore(stack.kafka, stack.topics)) {
                rules.set("publish: [{topic: 'bus/{id}', entity: 'bus/{id}', time: /t}]", "");
            }
            Edge first = stack.edge("first", b -> b.heartbeat(Duration.ofMillis(500)));
            MqttTestClient device = stack.client(first, "device");
            await().until(() -> {
                device.publish("bus/1", MqttQos.AT_LEAST_ONCE, localTime(Instant.now()));
                return stack.records(stack.topics.edges()).stream()
                        .anyMatch(record -> new String(record.value(), UTF_8).endsWith(":-21600000}"));
            });
            first.close();

            MqttTestClient client = stack.client(stack.edge("second"), "client");
            client.subscribe("bus/2", MqttQos.AT_LEAST_ONCE);
            Instant measured = Instant.now().minus(Duration.ofMinutes(10)).truncatedTo(SECONDS);
            client.publish("bus/2", MqttQos.AT_LEAST_ONCE, localTime(measured));

            await().until(() -> !client.received().isEmpty());
            assertThat(propertyValues(client.received().element(), "event-time"))
                    .map(Instant::parse)
                    .containsExactly(measured);
        }
    }

    private static String localTime(Instant time) {
        return "{\"t\": \"%s\"}".formatted(LocalDateTime.ofInstant(time, ZoneOffset.ofHours(-6)));
    }
}
