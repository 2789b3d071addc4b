package io.hereabouts.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.security.Audit;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.HaProxy;
import io.hereabouts.testkit.process.HaProxy.Backend;
import io.hereabouts.testkit.process.HaProxy.Header;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests an edge with {@code mqtt.proxy-protocol} behind a real HAProxy. */
class ProxyProtocolIT {

    private static final int BAD_PASSWORD = 0x86;
    private static final int RATE_EXCEEDED = 0x9F;

    @AutoClose
    private final CapturedLog audit = new CapturedLog(Audit.LOGGER);

    @AutoClose
    private SecuredStack secured;

    @BeforeEach
    void start(@TempDir Path directory) {
        secured = new SecuredStack(directory, /* proxyProtocol= */ true);
    }

    @ParameterizedTest
    @EnumSource(MqttListener.class)
    void shouldAuditTheAddressOfTheClientOnEveryListener(MqttListener kind) throws Exception {
        for (Header header : List.of(Header.PROXY_V1, Header.PROXY_V2)) {
            String id = kind + "-" + header;
            try (HaProxy haproxy = before(kind, header, "192.0.2.7");
                    MqttTestClient right = client(haproxy, kind, id, "secret")) {
                assertThat(right.tryConnect()).isZero();
                // The login is retried because, after many lines in one second, the audit log omits the rest of that
                // second.
                await().untilAsserted(() -> {
                    assertThat(client(haproxy, kind, id, "wrong").tryConnect()).isEqualTo(BAD_PASSWORD);
                    assertThat(audit.lines())
                            .anyMatch(line -> line.contains(id) && line.contains(" address=192.0.2.7 "));
                });
            }
        }
    }

    @Test
    void shouldLockOutOnlyTheClientWithTheWrongPasswords() throws Exception {
        try (HaProxy ofAttacker = before(MqttListener.TCP, Header.PROXY_V2, "192.0.2.66");
                HaProxy ofOther = before(MqttListener.TCP, Header.PROXY_V2, "192.0.2.8")) {
            assertThat(login(ofOther.port(), "secret")).isZero();
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> guess(ofAttacker, 40).contains(RATE_EXCEEDED));

            // Forty guesses are within the limit of an address, but more than may wait for their turn beyond it.
            assertThat(guess(ofOther, 40)).containsOnly(BAD_PASSWORD);
            assertThat(login(ofOther.port(), "secret")).isZero();
        }
    }

    @Test
    void shouldCloseAConnectionWithoutHeaderButStayReady() throws Exception {
        assertThat(login(secured.port(MqttListener.TCP), "secret")).isEqualTo(-1);

        await().untilAsserted(() -> assertThat(secured.edge.notReady()).isEmpty());
        assertThat(secured.refused("connection", "no_proxy_header")).isEqualTo(1);
    }

    /** Sends wrong passwords all at once, and returns the reason codes. */
    private static List<Integer> guess(HaProxy haproxy, int count) throws IOException {
        try (Started started = new Started()) {
            List<RawMqtt> clients = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                RawMqtt client = started.add(new RawMqtt(haproxy.port()));
                client.connect("alice".getBytes(UTF_8), "alice", "guess " + UUID.randomUUID(), new byte[0]);
                clients.add(client);
            }
            List<Integer> codes = new ArrayList<>();
            for (RawMqtt client : clients) {
                codes.add(client.reason());
            }
            return codes;
        }
    }

    private HaProxy before(MqttListener kind, Header header, String clientAddress) throws InterruptedException {
        return HaProxy.start(header, clientAddress, List.of(Backend.unchecked(secured.port(kind))));
    }

    private MqttTestClient client(HaProxy haproxy, MqttListener kind, String id, String password) {
        return MqttTestClient.builder(haproxy.port(), id)
                .credentials("alice", password)
                .configure(options -> secured.by(kind, null).apply(options).serverPort(haproxy.port()))
                .build();
    }

    /** Connects as alice. Returns the reason code of the CONNACK, or -1 if the connection closes first. */
    private static int login(int port, String password) throws IOException {
        try (RawMqtt client = new RawMqtt(port)) {
            client.connect("alice".getBytes(UTF_8), "alice", password, new byte[0]);
            return client.reason();
        }
    }
}
