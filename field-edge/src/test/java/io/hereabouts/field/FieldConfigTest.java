package io.hereabouts.field;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.field.overlay.transport.GroupKeys;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.testkit.process.ParentProcess;
import java.net.URI;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FieldConfigTest {
    @TempDir
    Path directory;

    private FieldConfig config(String settings) throws InvalidSettingsException {
        Map<String, String> all = new HashMap<>(ParentProcess.parseSettings(List.of(settings.split(" "))));
        all.put("data", directory.toString());
        return FieldConfig.of(Settings.load(Optional.empty(), all, Map.of()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        field.uplink=host:1883 | expected mqtt://host:port
        field.uplink=mqtt://user:secret@host | set field.username
        field.uplink=mqtt://host field.cafile=ca.pem | does not begin with mqtts://
        field.uplink=mqtts://host field.cafile=none.pem | field.cafile none.pem: cannot be read: no such file
        field.journal-bytes=5 | at least 1048576
        field.neighborhoods=none.json | 'none.json', which cannot be read
        overlay.port=7000 | expected either overlay.keystore
        overlay.peers=a:1 | need overlay.port
        overlay.port=7000 overlay.insecure=true overlay.peers=10.0.0.1:7000 | loopback only
        overlay.port=7000 overlay.insecure=true overlay.peers=localhost | expected host:port
        overlay.port=7000 overlay.keystore=none.p12 | no such file
        edge.strict-entities=true | needs the world model
        """)
    void shouldSayWhatIsWrong(String settings, String expected) {
        assertThatThrownBy(() -> config(settings))
                .isInstanceOf(InvalidSettingsException.class)
                .hasMessageContaining(expected)
                .hasMessageNotContaining("secret");
    }

    @Test
    void shouldTakeItsIdFromItsCertificate() throws Exception {
        String overlay = "overlay.port=7000 overlay.keystore="
                + GroupKeys.issue(directory, List.of(EdgeId.of("bus-7"))).get(0);

        assertThat(config(overlay).edge().edge().value()).isEqualTo("bus-7");
        assertThatThrownBy(() -> config(overlay + " edge.id=bus-8")).hasMessageContaining("expected 'bus-7'");
    }

    @Test
    void shouldUseTheStandardPorts() throws Exception {
        assertThat(config("field.uplink=mqtt://a,mqtts://b,mqtt://c:1").uplink().addresses())
                .map(URI::toString)
                .containsExactly("mqtt://a:1883", "mqtts://b:8883", "mqtt://c:1");
    }
}
