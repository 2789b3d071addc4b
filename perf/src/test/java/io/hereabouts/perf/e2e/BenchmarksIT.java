package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.perf.Benchmarks;
import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.Launcher;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs each end-to-end benchmark. The scale is too small for meaningful times, so only invariants are checked. The
 * benchmarks that can measure a running stack share one.
 */
@Tag("perf")
class BenchmarksIT {

    private static final String TINY_LOAD = " --rate 50 --seconds 1 --warm-up 0 --rounds 1 --window 20";

    private static RunningStack stack;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        stack = new RunningStack(directory);
    }

    @AfterAll
    static void stop() {
        stack.close();
    }

    @Test
    void shouldCompareWithMosquittoAndAnotherHereabouts() throws Exception {
        Result result = Benchmarks.run("e2e publish --subscribers 2 --entities 10" + TINY_LOAD, baseline());

        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("throughput, stack ÷ Mosquitto", "throughput, no entity ÷ " + stack.mqttAddress())
                .contains("stack: process CPU per publication", "Mosquitto: process CPU per publication")
                .doesNotContain(stack.mqttAddress() + ": process CPU per publication");
    }

    @Test
    void shouldDeliverByGeofencesAndLeaveNothingInARunningStack() throws Exception {
        Set<String> topics = stack.topics();

        Result result = Benchmarks.run("e2e geofences --subscribers 2" + TINY_LOAD, stack.options());

        assertThat(result.figures()).extracting(Measurement::of).contains("throughput, geofences ÷ neighborhoods");
        assertThat(stack.entities()).isEmpty();
        assertThat(stack.topics()).isEqualTo(topics);
    }

    @Test
    @SuppressWarnings("try") // the other client only has to publish meanwhile
    void shouldRefuseARunningStackThatOthersUse() {
        try (Busy others = new Busy(stack.mqttPort())) {
            // The benchmark watches the stack for one second. On a busy machine, the client can pause for longer.
            await().atMost(Duration.ofMinutes(3)).untilAsserted(() -> assertThatThrownBy(
                            () -> Benchmarks.run("e2e publish" + TINY_LOAD, stack.options()))
                    .hasMessageContaining("others use this stack"));
        }
    }

    @Test
    void shouldTimeSubscriptionsThatAreActive() throws Exception {
        Result result = Benchmarks.run("e2e subscribe --subscriptions 5 --rounds 1 --entities 10", stack.options());

        assertThat(result.invariants()).contains(new Invariant("copies after SUBACK", 3 * 10, 3 * 10));
        assertThat(result.figures()).extracting(Measurement::of).contains("plain: p50, ÷ Mosquitto");
    }

    @Test
    void shouldDeliverTheRetainedMessagesThatEachMoveFinds() throws Exception {
        Result result = Benchmarks.run("e2e retained --messages 400 --seconds 1 --rounds 1");

        assertThat(result.invariants())
                .filteredOn(each -> each.of().endsWith(": deliveries"))
                .hasSize(4)
                .allMatch(each -> each.actual() > 0 && each.actual() == each.expected());
        assertThat(result.figures()).extracting(Measurement::of).contains("move among 400 ÷ among 100");
    }

    @Test
    void shouldDeliverTheAreasThatEachMoveEnters() throws Exception {
        Result result = Benchmarks.run("e2e areas --areas 10 --seconds 1 --rounds 1");

        assertThat(result.invariants())
                .filteredOn(each -> each.of().endsWith(": deliveries"))
                .hasSize(4)
                .allMatch(each -> each.actual() > 0 && each.actual() == each.expected());
        assertThat(result.figures()).extracting(Measurement::of).contains("jump among areas ÷ circles");
    }

    @Test
    void shouldRecordEveryDeliveredMessage() throws Exception {
        Result result = Benchmarks.run("e2e history --vehicles 4" + TINY_LOAD);

        assertThat(result.invariants()).anyMatch(each -> each.of().equals("rows") && each.actual() > 0);
        assertThat(result.figures()).extracting(Measurement::of).contains("deliveries, recorded ÷ not recorded");
    }

    @Test
    void shouldRecordAndQueryInBothDatabases() throws Exception {
        Result result = Benchmarks.run("history --vehicles 100 --rounds 1");

        assertThat(result.invariants()).contains(new Invariant("incomplete tracks", 0, 0));
        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("rows/s, recorder ÷ COPY", "track, SQLite, large ÷ small");
    }

    @Test
    void shouldAccountForEveryMessageOfAFleetWithTls() throws Exception {
        Result result = Benchmarks.run(
                "e2e fleet --connected 10 --offline 40 --wakes 20 --rounds 1 --max-rate 100 --seconds 1");

        assertThat(result.invariants())
                .filteredOn(each -> each.of().endsWith("commands delivered"))
                .hasSize(2)
                .allMatch(each -> each.actual() >= 2 * 20 * 3 + 50);
        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("2 edges ÷ Mosquitto: wakes", "2 edges ÷ Mosquitto: highest rate");
    }

    @Test
    void shouldStoreEveryPostedMessage() throws Exception {
        Result result = Benchmarks.run("e2e post --clients 2 --seconds 1 --rounds 1");

        assertThat(result.invariants()).contains(new Invariant("refused messages", 0, 0));
    }

    @Test
    void shouldMeasureAFeedAgainstAReplay() throws Exception {
        Result result = Benchmarks.run("e2e feed --items 100 --rounds 1");

        assertThat(result.invariants()).isNotEmpty().allMatch(each -> each.expected() == each.actual());
    }

    @Test
    void shouldMeasureTheStartOfUp() throws Exception {
        Path launcher = Launcher.home().resolve("bin/hereabouts");

        Result result = Benchmarks.run("e2e start --rounds 1 --seconds 1 --warm-up 1 --settle 0 --command " + launcher);

        assertThat(result.invariants()).isNotEmpty().allMatch(each -> each.expected() == each.actual());
    }

    @Test
    void shouldResumeSessionsAfterARestart() throws Exception {
        Result result = Benchmarks.run("e2e restart --sessions 200");

        assertThat(result.invariants()).contains(new Invariant("after the restart: commands delivered", 300, 300));
    }

    @Test
    void shouldServeBystandersDuringAnOverload() throws Exception {
        Result result = Benchmarks.run("e2e overload --publishers 8 --overload-seconds 1" + TINY_LOAD);

        assertThat(result.invariants())
                .anyMatch(each -> each.of().equals("bystanders: copies delivered") && each.actual() > 0);
    }

    @Test
    void shouldGetTheExpectedEventsOfAFleet() throws Exception {
        Result result = Benchmarks.run(
                "e2e tracker --vehicles 20 --sites 20 --many-sites 40 --window 80 --seconds 1 --warm-up 0 --rounds 1");

        assertThat(result.invariants())
                .contains(
                        new Invariant("collection: unexpected events or deliveries", 0, 0),
                        new Invariant("telemetry: unexpected events or deliveries", 0, 0));
    }

    @Test
    void shouldDeliverWhatBerlinPublishesToEachSubscriberThatWantsIt() throws Exception {
        Path data = PublishedData.require("world");

        Result result = Benchmarks.run(
                "e2e berlin --neighborhoods 40 --publishers 20 --subscribers 3 --rate 200 --seconds 1 --warm-up 0",
                "--data=" + data);

        assertThat(result.invariants()).contains(new Invariant("stack: acknowledged", 200, 200));
    }

    /** Returns the option that makes the shared stack a baseline. */
    private static String baseline() {
        return "--baseline=mqtt://" + stack.mqttAddress();
    }

    /** A client that is no part of the benchmark and publishes continuously. */
    private static final class Busy implements AutoCloseable {

        private final MqttTestClient client;
        private final CompletableFuture<Void> publishing;
        private volatile boolean over;

        Busy(int port) {
            client = MqttTestClient.connected(port, "busy");
            publishing = Background.run(this::publish);
        }

        private void publish() {
            while (!over) {
                client.publish("busy", MqttQos.AT_LEAST_ONCE, "", "entity", "bus/1");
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
