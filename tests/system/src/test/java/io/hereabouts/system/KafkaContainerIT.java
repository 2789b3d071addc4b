package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cli.demo.Demo;
import io.hereabouts.cli.demo.town.Town;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.testcontainers.kafka.KafkaContainer;

/** Tests the stack on the container images of Kafka and PostGIS, with Testcontainers. It fails without Docker. */
@Tag("docker")
class KafkaContainerIT {

    @AutoClose
    private final KafkaContainer kafka = new KafkaContainer("apache/kafka:4.2.2");

    @TempDir
    Path directory;

    @Test
    void shouldDeliverWhatTheOracleExpects() throws Exception {
        kafka.start();
        TestPostgis.Database database = TestPostgis.startContainer().newDatabase();
        StackSettings settings = Settings.load(
                Optional.empty(),
                Map.of(
                        "data", directory.toString(),
                        "mqtt.port", "0",
                        "kafka.bootstrap-servers", kafka.getBootstrapServers(),
                        "world.kind", "postgis",
                        "world.postgis.url", database.url(),
                        "world.postgis.user", database.user(),
                        "world.postgis.password", database.password()),
                Map.of());
        MeterRegistry metrics = new SimpleMeterRegistry();
        Town town = Town.generate(Town.DEFAULT_SEED);
        List<String> lines = new CopyOnWriteArrayList<>();

        try (EmbeddedStack stack = EmbeddedStack.launch(settings, metrics, town.entities())) {
            Demo.Report report = new Demo(town, "127.0.0.1", stack.mqttPort(), 100, lines::add)
                    .run(Duration.ofSeconds(5), new CountDownLatch(1));

            assertThat(report.isExact()).as("%s", report.table()).isTrue();
            assertThat(lines).anyMatch(line -> line.contains("in two-stage"));
        }
        assertThat(database.sql("SELECT count(*) FROM hereabouts.entity"))
                .isEqualTo(String.valueOf(town.entities().size()));
    }
}
