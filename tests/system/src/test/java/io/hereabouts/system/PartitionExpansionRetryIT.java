package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.cli.expansion.PartitionExpansion;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.Generation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the leftovers of a killed or aborted partition expansion do not block the next one. Only Kafka runs. */
@Tag("chaos")
class PartitionExpansionRetryIT {

    @TempDir
    Path directory;

    @Test
    void shouldRetryWithANewGenerationNumber() throws Exception {
        try (EmbeddedKafka kafka = EmbeddedKafka.launch(directory.resolve("kafka"), 0)) {
            Wiring wiring = Wiring.of(
                    Settings.load(Optional.empty(), Map.of("topics.partitions", "1"), Map.of()),
                    kafka.bootstrapServers());
            try (TopicAdmin admin = new TopicAdmin(wiring.kafka(), wiring.topics())) {
                admin.create(wiring.topics().fixed());
                try (PartitionExpansion expansion =
                        new PartitionExpansion(wiring, Set.of(), Duration.ofSeconds(1), line -> {})) {
                    // This simulates an expansion that was killed after creating its Kafka topics and before recording
                    // the new generation.
                    admin.create(wiring.topics().at(new Generation(2, 5)).ofGeneration());
                    assertThatThrownBy(() -> expansion.to(3))
                            .hasMessageContaining("has 5 partitions, expected 3")
                            .hasMessageContaining("remove them with --abort");
                    expansion.abort();
                    assertThatThrownBy(() -> expansion.to(3)).hasMessageContaining("for a router of generation 2");

                    // This simulates an --abort that was killed before it removed anything.
                    GenerationsTopic.write(
                            wiring.kafka(), wiring.topics(), expansion.now().aborted());
                    assertThatThrownBy(() -> expansion.to(4)).hasMessageContaining("for a router of generation 3");
                    assertThat(admin.partitionsOf("hereabouts.filters.g2")).isEmpty();
                }
            }
        }
    }
}
