package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.micrometer.core.instrument.Gauge;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the limits on the memory and the lifetime of sessions. */
class SessionLimitsIT {

    @Test
    void shouldShareTheMemoryForSessionsAmongUsersAndCountAllEdges(@TempDir Path directory) throws IOException {
        try (SecuredStack secured = new SecuredStack(directory)) {
            Edge first = secured.another("first", edge -> edge.set("edge.session-bytes", 60_000));
            int accepted = 0;
            while (accepted < 30 && leaveSession(first, "a" + accepted, "alice") == 0) {
                accepted++;
            }
            assertThat(accepted).isBetween(5, 20);

            Edge later = secured.another("later", edge -> edge.set("edge.session-bytes", 60_000));
            await().untilAsserted(() -> assertThat(memory(secured)).hasSize(1));
            assertThat(leaveSession(later, "more", "alice")).isEqualTo(0x97);
            assertThat(leaveSession(later, "b", "bob")).isZero();
            assertThat(leaveSession(later, "a0", "alice"))
                    .as("a session that moves")
                    .isZero();
            try (MqttTestClient clean = secured.client(later, "clean", "alice").connect()) {
                clean.subscribe("chat/x", MqttQos.AT_LEAST_ONCE);
            }

            secured.connected("b", "bob").close();
            for (int i = 0; i < accepted; i++) {
                secured.connected("a" + i, "alice").close();
            }
            await().untilAsserted(() -> assertThat(memory(secured)).containsExactly(0.0));
            assertThat(leaveSession(later, "more", "alice")).isZero();
        }
    }

    @Test
    void shouldEndEverySessionAfterTheLongestExpiry() throws IOException {
        try (EdgeStack stack = new EdgeStack()) {
            stack.pipeline();
            try (Edge before = stack.edge("e")) {
                RawMqtt.withSession(before.port(), "stored").close();
            }
            Edge edge = stack.edge("e", config -> config.set("mqtt.max-session-expiry", "1s"));

            try (RawMqtt mqtt3 = new RawMqtt(edge.port());
                    MqttTestClient mqtt5 = MqttTestClient.create(edge.port(), "five")) {
                mqtt3.send("CONNECT { 'MQTT' 04 00 0000 'three' }");
                assertThat(mqtt3.reason()).isZero();
                assertThat(mqtt5.blocking()
                                .connectWith()
                                .noSessionExpiry()
                                .send()
                                .getSessionExpiryInterval())
                        .hasValue(1);
                mqtt5.blocking().disconnectWith().noSessionExpiry().send();
            }

            for (String client : List.of("stored", "three", "five")) {
                await(client).until(() -> stack.claims(client).isEmpty());
            }
        }
    }

    /** Returns the different values that the edges report as the memory of all sessions. */
    private static List<Double> memory(EdgeStack stack) {
        return stack.meters.get("hereabouts.edge.session.bytes").gauges().stream()
                .map(Gauge::value)
                .distinct()
                .toList();
    }

    /** Leaves an offline session with a subscription and a delayed will. Returns the reason code of the CONNACK. */
    private static int leaveSession(Edge edge, String id, String user) throws IOException {
        try (RawMqtt client = new RawMqtt(edge.port())) {
            client.send(("CONNECT { 'MQTT' 05 C4 0000 { session-expiry 00000E10 } '%s'"
                            + " { will-delay 00000E10 } 'chat/%s' 'gone' '%s' 'secret' }")
                    .formatted(id, user, user));
            int code = client.reason();
            if (code == 0) {
                client.subscribe("own/" + id);
                assertThat(client.granted(1)).containsExactly(0);
            }
            return code;
        }
    }
}
