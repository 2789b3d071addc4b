package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.testkit.process.Command;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Runs {@code promtool} on the files in deploy/docker/monitoring/prometheus. */
class AlertRulesIT {

    static final Path DIRECTORY = Path.of("../../deploy/docker/monitoring/prometheus")
            .toAbsolutePath()
            .normalize();

    @Test
    void shouldBeLoadedByTheConfigurationOfDockerCompose() {
        assertThat(promtool("check", "config", "prometheus.yml")).contains("alerts.yml", "rules found");
    }

    @Test
    void shouldFireOnFaultsOnly() {
        assertThat(promtool("test", "rules", "alerts.test.yml")).contains("SUCCESS");
    }

    private static String promtool(String verb, String noun, String file) {
        return Command.run(
                        List.of("promtool", verb, noun, DIRECTORY.resolve(file).toString()))
                .requireSuccess();
    }
}
