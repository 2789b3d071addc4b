package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cli.launcher.EmbeddedStack;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what MQTT.js does by itself with its default options. The protocol levels 4 and 5 are MQTT 3.1.1 and 5. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class MqttJsDefaultsIT {

    private Cluster cluster;
    private EmbeddedStack stack;

    @BeforeAll
    void start(@TempDir Path data) throws Exception {
        cluster = new Cluster(data);
        stack = cluster.startStack(List.of());
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    /** MQTT.js sends all topic filters in one packet in MQTT 3.1.1, and in a burst of packets in MQTT 5. */
    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void shouldRestoreThousandsOfSubscriptionsAfterALostConnection(int protocolLevel) throws Exception {
        assertThat(run("resubscribe.js", protocolLevel, 2_200)).isEqualTo("received on 2200 topics");
    }

    @ParameterizedTest
    @ValueSource(ints = {4, 5})
    void shouldDeliverALoopOfPublishCallsBeyondTheReceiveMaximum(int protocolLevel) throws Exception {
        assertThat(run("burst.js", protocolLevel, 2_000)).isEqualTo("received 2000 messages");
    }

    /** Runs a script, asserts that it succeeds, and returns its output. */
    private String run(String script, int protocolLevel, int count) throws Exception {
        Process node = new ProcessBuilder(
                        "timeout",
                        "120",
                        "node",
                        "--no-warnings",
                        "target/clients/" + script,
                        String.valueOf(stack.mqttPort()),
                        String.valueOf(protocolLevel),
                        String.valueOf(count))
                .redirectErrorStream(true)
                .start();
        String output = new String(node.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(node.waitFor()).as("exit code after '%s'", output).isZero();
        return output;
    }
}
