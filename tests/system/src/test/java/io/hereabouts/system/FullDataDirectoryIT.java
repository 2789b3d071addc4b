package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FullDataDirectoryIT {

    @Test
    void shouldSayThatTheDiskIsFullBeforeKafkaStarts(@TempDir Path directory) throws Exception {
        try (SmallDisk disk = SmallDisk.mountOrSkip(directory)) {
            Files.write(directory.resolve("other"), new byte[47 << 20]);
            StackSettings settings = Settings.load(
                    Optional.empty(),
                    Map.of("data", disk.directory().toString(), "kafka.port", "0", "mqtt.port", "0"),
                    Map.of());

            assertThatThrownBy(() -> EmbeddedStack.launch(settings, new SimpleMeterRegistry()))
                    .hasMessageContainingAll("the disk of " + disk.directory() + " is full", "set 'data'");
        }
    }
}
