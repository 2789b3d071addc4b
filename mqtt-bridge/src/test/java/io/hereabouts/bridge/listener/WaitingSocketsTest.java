package io.hereabouts.bridge.listener;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.NetUtil;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WaitingSocketsTest {

    private final WaitingSockets<String> waiting = new WaitingSockets<>();

    private void add(String socket, String address) {
        waiting.add(socket, NetUtil.createInetAddressFromIpAddressString(address));
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.66", "2001:db8::N"})
    void shouldKeepASlowDeviceDuringAFloodFromAnotherNetwork(String attacker) {
        add("device", "10.0.0.1");
        for (int i = 0; i < 1_000; i++) {
            add("flood " + i, attacker.replace("N", String.valueOf(i)));
            if (i >= 100) {
                assertThat(waiting.evict()).isEqualTo("flood " + (i - 100));
            }
        }
    }

    @Test
    void shouldKeepNewDevicesBehindOneNatDuringAFloodFromManyAddresses() {
        for (int i = 0; i < 100; i++) {
            add("flood " + i, "10.0.1." + i);
        }
        waiting.remove("flood 0");

        for (int i = 1; i < 20; i++) {
            add("device " + i, "10.0.0.1");
            assertThat(waiting.evict()).isEqualTo("flood " + i);
        }
        assertThat(waiting.size()).isEqualTo(99);
    }
}
