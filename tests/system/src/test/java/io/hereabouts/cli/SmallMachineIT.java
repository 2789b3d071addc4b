package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_MOST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "the test reads the resident memory from /proc")
class SmallMachineIT {

    /** The heap that the launcher chooses for 1 GB of memory; see {@link ScriptIT}. */
    static final int HEAP_MEGABYTES = 384;

    @Test
    void shouldRunTheDemoInOneGigabyte() throws Exception {
        try (ChildProcess demo = Launcher.command("demo", "--port=0", "--console-port=0")
                .heap(HEAP_MEGABYTES)
                .start()) {
            try (MqttTestClient visitor = MqttTestClient.connected(demo.port("mqtt"), "visitor")) {
                visitor.subscribe("#", AT_MOST_ONCE);
                await().atMost(Duration.ofMinutes(2))
                        .until(() -> visitor.received().size() > 300);
            }

            long peakKilobytes = Files.readAllLines(Path.of("/proc/" + demo.pid() + "/status")).stream()
                    .filter(line -> line.startsWith("VmHWM:"))
                    .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")))
                    .findAny()
                    .orElseThrow();
            // The rest is for the page cache, and for the optimizing compiler, which tests turn off.
            assertThat(peakKilobytes).isLessThan(800_000);
            demo.terminate(Duration.ofMinutes(1));
        }
    }
}
