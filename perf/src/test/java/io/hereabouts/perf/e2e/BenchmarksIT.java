package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.perf.Benchmarks;
import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.Measurement;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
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
        Result result = Benchmarks.run("e2e publish --subscribers 2 --publishers 10" + TINY_LOAD, baseline());

        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("throughput, by neighborhood ÷ Mosquitto", "throughput, by topic ÷ " + stack.mqttAddress())
                .contains("by topic: process CPU per publication", "Mosquitto: process CPU per publication")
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
    void shouldLogInToASecuredInstallationAndLeaveNoState(@TempDir Path directory) throws Exception {
        Path security = DeviceLogins.writeSecurityFile(directory, 1);
        try (ChildProcess up = Launcher.up(directory.resolve("data"))
                .settings(Map.of("security.file", security))
                .start()) {
            String login = DeviceLogins.OPERATOR + ":" + DeviceLogins.password(DeviceLogins.OPERATOR);
            up.awaitReady();

            Benchmarks.run(
                    "e2e publish --publishers 5" + TINY_LOAD,
                    "--kafka=127.0.0.1:" + up.port("kafka"),
                    "--mqtt=mqtt://" + login + "@127.0.0.1:" + up.port("mqtt"));

            Http http = new Http(up.port("http"));
            await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
                Map<String, Double> metrics = http.metrics();
                assertThat(metrics.get("hereabouts_tracker_publications_total{outcome=\"applied\"}"))
                        .isPositive();
                assertThat(metrics)
                        .containsEntry("hereabouts_tracker_lag", 0.0)
                        .containsEntry("hereabouts_tracker_entities", 0.0);
            });
        }
    }

    @Test
    @SuppressWarnings("try") // the other client only has to publish meanwhile
    void shouldRefuseARunningStackThatOthersUse() {
        try (Busy others = new Busy(stack.mqttPort())) {
            // The benchmark watches the stack for one second. On a busy machine, the client can pause for longer.
            await().atMost(Duration.ofMinutes(3))
                    .untilAsserted(
                            () -> assertThatThrownBy(() -> Benchmarks.run("e2e publish" + TINY_LOAD, stack.options()))
                                    .hasMessageContaining("others use this stack"));
        }
    }

    @Test
    void shouldRunTheScenariosOfTheOpenSuite() throws Exception {
        Result result = Benchmarks.run("e2e suite --clients 10 --seconds 1 --warm-up 0", stack.options());

        assertThat(result.invariants())
                .contains(
                        new Invariant("pairs, stack: copies delivered", 10, 10),
                        new Invariant("fan-out, stack: copies delivered", 10, 10),
                        new Invariant("shared, Mosquitto: copies delivered", 10, 10),
                        new Invariant("busy fan-out, stack: copies delivered", 2_500, 2_500));
        assertThat(result.figures()).contains(Measurement.single("connections, stack: connected", "clients", 100));
    }

    @Test
    void shouldCompareTheCostOfEachRateWithAnotherRelease() throws Exception {
        Result result = Benchmarks.run(
                "e2e rates --rates 0,100 --devices 10 --seconds 1 --warm-up 1 --rounds 1",
                "--release=" + Launcher.home().resolve("bin/hereabouts"));

        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("0/s, up: CPU", "100/s, up ÷ release: p50", "100/s, disk of hereabouts.publications");
    }

    @Test
    void shouldCompareSyncingOnTwoDisksWithNoSyncing() throws Exception {
        Result result =
                Benchmarks.run("e2e sync --sync-ms 1 --publishers 4 --rate 100 --seconds 1 --warm-up 0 --rounds 1");

        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("throughput, sync ÷ no sync", "throughput, slow sync ÷ no sync", "slow sync: p50");
    }

    @Test
    void shouldCompareRetainedMessagesWithOrdinaryOnesAndWithMosquitto() throws Exception {
        Result result = Benchmarks.run("e2e retained --messages 5000 --warm-up-rounds 0 --rounds 1");

        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("PUBLISH, retained ÷ ordinary", "new subscription ÷ Mosquitto");
    }

    @Test
    void shouldCompareAnImportAndItsRepetitionWithOgr2ogr() throws Exception {
        Result result = Benchmarks.run("import --rows 50 --workbook-rows 20 --rounds 1");

        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("CPU time, import ÷ ogr2ogr", "CPU time, import again ÷ ogr2ogr", "workbook: peak memory");
        assertThat(result.invariants())
                .contains(
                        new Invariant("import: new entities", 50, 50),
                        new Invariant("import again: unchanged", 50, 50),
                        new Invariant("workbook: new entities", 20, 20));
    }

    @Test
    void shouldDeliverFromEdgeToEdge() throws Exception {
        Result result =
                Benchmarks.run("e2e edges --edges 1,2 --percent 50 --pairs 4 --seconds 1 --warm-up 0 --rounds 1");

        assertThat(result.invariants())
                .anyMatch(each -> each.of().equals("2 edges: copies delivered") && each.actual() > 0);
    }

    @Test
    void shouldAccountForEveryMessageOfAFleetWithTls() throws Exception {
        Result result = Benchmarks.run(
                "e2e fleet --edges 2 --connected 10 --offline 40 --wakes 20 --rounds 1 --max-rate 100 --seconds 1");

        assertThat(result.invariants())
                .filteredOn(each -> each.of().endsWith("commands delivered"))
                .hasSize(3)
                .allMatch(each -> each.actual() >= 2 * 20 * 3 + 50);
        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("up ÷ Mosquitto: wakes", "2 edges ÷ Mosquitto: highest rate");
    }

    @Test
    void shouldResumeSessionsAfterARestart() throws Exception {
        Result result = Benchmarks.run("e2e restart --sessions 200");

        assertThat(result.invariants()).contains(new Invariant("after the restart: commands delivered", 300, 300));
    }

    @Test
    void shouldDeliverWhatACityPublishesToEachSubscriberThatWantsIt() throws Exception {
        Result result = Benchmarks.run(
                "e2e berlin --neighborhoods 40 --publishers 20 --rate 200 --seconds 1 --warm-up 0 --rounds 1");

        assertThat(result.figures())
                .extracting(Measurement::of)
                .contains("40 subscribers: deliveries", "CPU, one subscriber ÷ one match");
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
