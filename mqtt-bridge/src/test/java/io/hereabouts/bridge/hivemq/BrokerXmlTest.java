package io.hereabouts.bridge.hivemq;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.runtime.settings.StackSettings.ClientCertificate;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BrokerXmlTest {

    @Test
    void shouldKeepPasswordsOutOfTheFile() {
        var tls = new Listeners.Tls(
                new Listeners.Store(Path.of("edge.p12"), "of the store"),
                "of the key",
                Optional.empty(),
                ClientCertificate.NONE);

        var xml = new BrokerXml(
                new Listeners("localhost", Map.of(MqttListener.TLS, 0), "/mqtt", Optional.of(tls), 0, false), 1_024);

        assertThat(xml.text()).contains(xml.secrets().keySet()).doesNotContain("of the store", "of the key");
        assertThat(xml.secrets().values()).containsExactly("of the store", "of the key");
    }
}
