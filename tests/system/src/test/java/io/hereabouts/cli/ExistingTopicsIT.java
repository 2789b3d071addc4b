package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.kafka.TestKafka;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that only the command that creates the Kafka topics needs their partitions and retention. */
class ExistingTopicsIT {

    @AutoClose
    private final TestKafka kafka = TestKafka.shared();

    @TempDir
    Path data;

    @BeforeEach
    void createTopics() {
        succeed("topics init --partitions 2 --set topics.retention=1h");
    }

    @Test
    void shouldRunCommandsWithoutTheSettingsOfTheTopics() {
        succeed("world generate");
        succeed("world generate --set topics.partitions=12");
        succeed("replay ../../docs/examples/fleet/trip.csv --mapping ../../docs/examples/fleet/trip.json --speed max");
        succeed("topics init");
        assertThat(succeed("topics check")).contains("all Kafka topics are correct");
        assertThat(succeed("topics plan --principal User:a")).contains("--partitions 2 ", "retention.ms=3600000");
        assertThat(succeed("topics expand --partitions 3 --dry-run")).contains("generation 1 (2 partitions)");
    }

    @Test
    void shouldRunProcessesWithoutTheSettingsOfTheTopics() throws Exception {
        succeed("world generate");
        try (Started started = new Started()) {
            int port = 0;
            for (Component.Kind kind : Component.Kind.values()) {
                port = started.add(Component.start(kind, settings(), waits -> {}))
                        .mqttPort()
                        .orElse(port);
            }

            assertThat(run("doctor -p " + port).out())
                    .containsPattern("ok +topics")
                    .containsPattern("ok +round trip");
            assertThat(succeed("topics check")).contains("all Kafka topics are correct");
        }
    }

    @Test
    void shouldStartUpWithoutTheSettingsOfTheTopics() throws Exception {
        try (EmbeddedStack stack = EmbeddedStack.launch(settings(), new SimpleMeterRegistry())) {
            assertThat(stack.wiring().topics().partitions()).isEqualTo(2);
            assertThat(stack.wiring().topics().retention()).isEqualTo(Duration.ofHours(1));
        }
    }

    @Test
    void shouldRecreateALostTopicWithThePartitionsOfTheOthers() throws Exception {
        String entities = kafka.prefix() + "entities";
        try (Admin admin =
                Admin.create(KafkaConnection.to(kafka.bootstrapServers()).base("test"))) {
            admin.deleteTopics(List.of(entities)).all().get();
            Awaitility.await()
                    .until(() -> TopicAdmin.partitionsOf(admin, entities).isEmpty());

            succeed("topics init");

            assertThat(TopicAdmin.partitionsOf(admin, entities)).contains(2);
        }
    }

    @Test
    void shouldRefuseToCreateTheTopicsAgainWithOtherPartitions() {
        CommandResult init = run("topics init --partitions 4");

        assertThat(init.code()).isEqualTo(2);
        assertThat(init.err()).contains("created with 2", "hereabouts topics expand --partitions 4");
    }

    private StackSettings settings() throws Exception {
        return Settings.load(
                Optional.empty(),
                Map.of(
                        "kafka.bootstrap-servers",
                        kafka.bootstrapServers(),
                        "topics.prefix",
                        kafka.prefix(),
                        // A pause of the busy machine must not cause a failover.
                        "kafka.settings.consumer.session.timeout.ms",
                        "10000",
                        "data",
                        data.toString(),
                        "mqtt.port",
                        "0",
                        "http.port",
                        "0",
                        "console.port",
                        "0"),
                Map.of());
    }

    private String succeed(String line) {
        CommandResult result = run(line);
        assertThat(result.code()).as("%s: %s", line, result).isZero();
        return result.out();
    }

    private CommandResult run(String line) {
        return CommandResult.of(
                line.split(" "), "--kafka=" + kafka.bootstrapServers(), "--set=topics.prefix=" + kafka.prefix());
    }
}
