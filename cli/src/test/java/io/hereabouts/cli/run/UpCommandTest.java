package io.hereabouts.cli.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.mqtt.DropReason;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.metadata.util.BatchFileWriter;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UpCommandTest {

    @Test
    void shouldSayInWordsWhatWasDropped() {
        MeterRegistry registry = new SimpleMeterRegistry();
        EdgeMetrics edge = new EdgeMetrics(EdgeId.of("e"), registry);
        edge.dropped(DropReason.EXPIRED, 0);
        edge.dropped(DropReason.CLIENT_QUEUE_FULL, 1, 3);

        assertThat(UpCommand.drops(registry))
                .containsExactly(
                        "dropped 1 message at QoS 0: the Message Expiry Interval has passed",
                        "dropped 3 messages at QoS 1: the client's queue at the edge is full");
    }

    @Test
    void shouldRefuseTheDirectoryOfANewerKafkaWithoutWriting(@TempDir Path data) throws Exception {
        Path kafka = Files.createDirectory(data.resolve("kafka"));
        FeatureLevelRecord newer = new FeatureLevelRecord()
                .setName(MetadataVersion.FEATURE_NAME)
                .setFeatureLevel((short) (MetadataVersion.latestProduction().featureLevel() + 1));
        Path checkpoint = kafka.resolve("bootstrap.checkpoint");
        try (BatchFileWriter writer = BatchFileWriter.open(checkpoint)) {
            writer.append(new ApiMessageAndVersion(newer, (short) 0));
        }
        StackSettings settings = Settings.load(Optional.empty(), Map.of("data", data.toString()), Map.of());

        assertThatThrownBy(() -> EmbeddedStack.launch(settings, new SimpleMeterRegistry())
                        .close())
                .hasMessageContainingAll(kafka + " was written by a newer Kafka", "upgrading.md");

        try (Stream<Path> files = Files.walk(data)) {
            assertThat(files).containsExactly(data, kafka, checkpoint);
        }
    }
}
