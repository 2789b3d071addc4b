package io.hereabouts.bridge.hivemq;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class HiveMqInternalsTest {

    @Test
    void shouldAcceptTheHiveMqOfTheBuild() {
        assertThatCode(HiveMqInternals::requireSupportedVersion).doesNotThrowAnyException();
    }

    @Test
    void shouldRefuseAnyOtherVersion() {
        assertThatThrownBy(() -> HiveMqInternals.requireSupported("2026.1"))
                .hasMessage("Unsupported HiveMQ version 2026.1; supported: 2025.5");
        assertThatThrownBy(() -> HiveMqInternals.requireSupported(null)).hasMessageContaining("its jar names none");
    }
}
