package io.hereabouts.system;

import static io.hereabouts.testkit.mqtt.MqttPackets.payload;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.testkit.mqtt.MqttPackets;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/** The numbers that a subscriber has received about one sensor, as retained or live messages. */
record ReceivedNumbers(RetainedClient subscriber, int sensor) {

    private static final Duration LONG = Duration.ofSeconds(60);

    void awaitLast(int last) {
        await().atMost(LONG).untilAsserted(() -> assertThat(all()).endsWith(last));
    }

    /** Asserts that the numbers are strictly ascending, and that the live messages have no gaps. */
    void assertOrder() {
        List<Integer> all = all();
        for (int n = 1; n < all.size(); n++) {
            assertThat(all.get(n)).as("in order: %s", all).isGreaterThan(all.get(n - 1));
        }
        List<Integer> live = live();
        for (int n = 1; n < live.size(); n++) {
            assertThat(live.get(n)).as("each: %s", live).isEqualTo(live.get(n - 1) + 1);
        }
    }

    List<Integer> live() {
        return numbers(publish -> !publish.isRetain());
    }

    private List<Integer> all() {
        return numbers(publish -> true);
    }

    private List<Integer> numbers(Predicate<Mqtt5Publish> which) {
        return subscriber.received().stream()
                .filter(which)
                .filter(publish -> ("sensor/" + sensor).equals(MqttPackets.propertyValue(publish, "entity")))
                .map(publish -> Integer.parseInt(payload(publish)))
                .toList();
    }
}
