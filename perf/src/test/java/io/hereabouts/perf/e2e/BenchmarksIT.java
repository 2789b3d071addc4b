package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import io.hereabouts.perf.Balance;
import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.perf.harness.Target;
import io.hereabouts.perf.route.RouteBenchmark;
import io.hereabouts.perf.route.RouteParameters;
import io.hereabouts.perf.world.ChangeBenchmark;
import io.hereabouts.perf.world.ChangeParameters;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each measurement of a stack for real, at a scale where its time says nothing: what counts is that its books balance. */
class BenchmarksIT {

    private static final int SEED = 17;

    @TempDir
    Path directory;

    @Test
    void shouldTimeSubscriptionsThatAreActive() throws Exception {
        Result result = SubscribeBenchmark.run(
                new SubscribeParameters(SEED, 5, 2, 10), StackChoice.embedded(), System.out::println);

        Balance.assertBalanced(result);
        assertThat(result.invariants()).contains(new Invariant("copies after SUBACK", 3 * 15, 3 * 15));
    }

    @Test
    void shouldServeTheOthersBesideThoseWhoDisturb() throws Exception {
        Result result = FloodBenchmark.run(
                new FloodParameters(SEED, 50, 1, 0, 2, 2, 30, 10, 64), StackChoice.embedded(), System.out::println);

        Balance.assertBalanced(result);
        assertThat(result.invariants())
                .contains(new Invariant("measured: copies delivered", 2 * 4 * 50 * 2, 2 * 4 * 50 * 2))
                .contains(new Invariant("crowd: copies delivered", 2 * 30, 2 * 30));
    }

    @Test
    void shouldFollowTheWorldUnderEachPublicationOnce() throws Exception {
        Result result = ChangeBenchmark.run(new ChangeParameters(SEED, 200, 20, 3, 2), System.out::println);

        Balance.assertBalanced(result);
        assertThat(result.targets()).allMatch(Target::met);
    }

    @Test
    void shouldLeaveNothingInARunningStack() throws Exception {
        try (RunningStack stack = new RunningStack(directory)) {
            StackChoice running = stack.choice();

            E2eParameters little = new E2eParameters(SEED, 200, 1, 0, 2, 20, 64, 2, 1, 10);
            try (Busy others = new Busy(stack.mqttPort())) {
                assertThat(others.client.getState().isConnected()).isTrue();
                assertThatThrownBy(() -> PublishBenchmark.run(little, running, System.out::println))
                        .isInstanceOf(MeasurementException.class)
                        .hasMessageContaining("others use this stack");
            }
            Result result = PublishBenchmark.run(little, running, System.out::println);

            Balance.assertBalanced(result);
            assertThat(result.notes()).anyMatch(note -> note.contains("on the stack's own edge"));
            assertThat(stack.entities()).isEmpty();

            Set<String> topics = stack.topics();
            Balance.assertBalanced(RouteBenchmark.run(
                    new RouteParameters(SEED, 5_000, 2, 3, 64, 100, 20, List.of(1)),
                    Optional.of(stack.kafka()),
                    System.out::println));
            assertThat(stack.topics()).isEqualTo(topics);
        }
    }

    /** Somebody else who publishes all the time. */
    private static final class Busy implements AutoCloseable {

        private final Mqtt5BlockingClient client;
        private final CompletableFuture<Void> publishing;
        private volatile boolean over;

        Busy(int port) {
            client = Mqtt5Client.builder()
                    .identifier("busy")
                    .serverHost("127.0.0.1")
                    .serverPort(port)
                    .buildBlocking();
            client.connect();
            publishing = CompletableFuture.runAsync(this::publish);
        }

        private void publish() {
            while (!over) {
                client.publishWith()
                        .topic("busy")
                        .qos(MqttQos.AT_LEAST_ONCE)
                        .userProperties()
                        .add("entity", "bus/1")
                        .applyUserProperties()
                        .send();
            }
        }

        @Override
        public void close() {
            over = true;
            publishing.join();
            client.disconnect();
        }
    }
}
