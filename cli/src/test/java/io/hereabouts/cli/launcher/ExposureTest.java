package io.hereabouts.cli.launcher;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ExposureTest {

    private static StackSettings settings(Map<String, String> given) throws InvalidSettingsException {
        return Settings.load(Optional.empty(), given, Map.of());
    }

    @ParameterizedTest
    @CsvSource({
        "EDGE, mqtt.host, 0.0.0.0",
        "EDGE, mqtt.host, ::",
        "EDGE, mqtt.host, 192.0.2.1",
        "EDGE, http.host, 0.0.0.0",
        "CONSOLE, console.host, 0.0.0.0"
    })
    void shouldRefuseAnAddressBeyondLoopback(Component.Kind kind, String setting, String host) throws Exception {
        StackSettings settings = settings(Map.of(setting, host));

        assertThatThrownBy(() -> Exposure.check(settings, kind))
                .hasMessageStartingWith(setting + " is '" + host + "', so everybody")
                .hasMessageContainingAll("Set security.file", "security.allow-unauthenticated=true");
        assertThatThrownBy(() -> Exposure.checkUp(settings)).hasMessageStartingWith(setting);
        assertThatThrownBy(() -> Exposure.checkDemo(settings)).hasMessageContaining("takes no security file");
    }

    @ParameterizedTest
    @CsvSource({
        "EDGE, mqtt.host, localhost",
        "EDGE, mqtt.host, 127.0.0.2",
        "EDGE, mqtt.host, ::1",
        "EDGE, console.host, 0.0.0.0",
        "CONSOLE, mqtt.host, 192.0.2.1",
        "CONSOLE, http.host, 0.0.0.0",
        "ROUTER, http.host, 0.0.0.0"
    })
    void shouldAcceptAnAddressThatOpensNothing(Component.Kind kind, String setting, String host) throws Exception {
        StackSettings settings = settings(Map.of(setting, host));

        assertThatCode(() -> Exposure.check(settings, kind)).doesNotThrowAnyException();
    }

    @ParameterizedTest
    @CsvSource({"security.file, security.yaml", "security.allow-unauthenticated, true"})
    void shouldAcceptAllAddressesWithASecurityFileOrByChoice(String setting, String value) throws Exception {
        StackSettings settings = settings(
                Map.of("mqtt.host", "0.0.0.0", "http.host", "0.0.0.0", "console.host", "0.0.0.0", setting, value));

        assertThatCode(() -> Exposure.checkUp(settings)).doesNotThrowAnyException();
    }
}
