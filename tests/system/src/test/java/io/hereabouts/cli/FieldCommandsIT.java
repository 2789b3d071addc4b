package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class FieldCommandsIT {
    @TempDir
    Path directory;

    @Test
    void shouldMakeCertificatesWithWhichAnEdgeStartsAndIsExamined() throws Exception {
        String[] certificates = {"overlay", "certificates", "--dir", directory.toString()};
        Path keystore = Path.of(CommandResult.of(certificates, "bus-7").out().strip());
        assertThat(CommandResult.of(certificates, "bus-8", "bus-7").err()).contains("bus-7.p12 exists");
        assertThat(directory.resolve("bus-8.p12")).doesNotExist();
        Map<String, String> settings = Map.of(
                "edge.mode",
                "field",
                "data",
                directory.toString(),
                "mqtt.port",
                "0",
                "http.port",
                "0",
                "field.uplink",
                "mqtt://127.0.0.1:1",
                "overlay.port",
                String.valueOf(Ports.free()),
                "overlay.keystore",
                keystore.toString());

        try (Component edge = Component.start(
                        Component.Kind.EDGE, Settings.load(Optional.empty(), settings, Map.of()), line -> {});
                MqttTestClient sensor = MqttTestClient.connected(edge.mqttPort().orElseThrow(), "sensor")) {
            sensor.publish("a", MqttQos.AT_LEAST_ONCE, "x");

            CommandResult doctor = CommandResult.of(new String[] {"doctor", "--set", "http.port=" + edge.httpPort()});

            assertThat(doctor.code()).isZero();
            assertThat(doctor.out())
                    .contains(
                            "bus-7", "WARNING  uplink", "last contact: never", "1 publication waits", "in range: none")
                    .containsPattern("hint +devices .*\\R  - \\{topic: 'a', ");
        }
        Files.writeString(directory.resolve("field/journal/CURRENT"), "damaged");
        try (Component edge =
                Component.start(Component.Kind.EDGE, Settings.load(Optional.empty(), settings, Map.of()), line -> {})) {
            CommandResult doctor = CommandResult.of(new String[] {"doctor", "--set", "http.port=" + edge.httpPort()});

            assertThat(doctor.code()).isEqualTo(1);
            assertThat(doctor.out()).contains("recovered 1 of", "journal.damaged-1", "1 publication waits");
        }
        assertThat(CommandResult.of(new String[] {"doctor", "--set", "edge.mode=field", "--set", "http.port=1"})
                        .code())
                .isEqualTo(1);
    }
}
