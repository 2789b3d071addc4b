package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.stack.SharedStack;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests the fixture itself: it must notice what a test has stored, and remove all of that before the next test. */
class LeftoversIT {

    @RegisterExtension
    static final SharedStack<TwoEdges> STACK = SharedStack.of(TwoEdges::new);

    @RepeatedTest(2)
    void shouldNoticeAndRemoveAConnectionASessionAndARetainedMessage() {
        TwoEdges stack = STACK.get();
        assertThat(stack.leftovers()).isEmpty();

        MqttTestClient car = stack.persistentClient(stack.east.port(), "car").startSession(3_600);
        car.blocking()
                .publish(MqttPackets.message(stack.name("warning"), AT_LEAST_ONCE, "ice")
                        .extend()
                        .retain(true)
                        .build());

        await().untilAsserted(() -> assertThat(stack.leftovers())
                .containsExactlyInAnyOrder(
                        "hereabouts.edge.connections is 1 on edge east",
                        "hereabouts.edge.sessions is 1 on edge east",
                        "hereabouts.edge.retained is 1 on edge east",
                        "hereabouts.edge.retained is 1 on edge west"));
    }
}
