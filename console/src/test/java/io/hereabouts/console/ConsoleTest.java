package io.hereabouts.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests a console that has no Kafka and no edge behind it. */
class ConsoleTest {

    @Test
    void shouldRefuseAPathWithAMalformedPercentEncoding() throws Exception {
        ConsoleConfig config = ConsoleConfig.of(
                Settings.load(Optional.empty(), Map.of("console.port", "0"), Map.of()),
                KafkaConnection.to("127.0.0.1:1"),
                Map.of());
        InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);

        try (Console console = Console.launch(config, world, world::apply, new SimpleMeterRegistry())) {
            for (String id : List.of("%u0041", "%zz", "%4", "%ff")) {
                assertThat(get(console, "/api/entities/" + id))
                        .as(id)
                        .startsWith("HTTP/1.1 400")
                        .contains("{\"error\":");
            }
            assertThat(get(console, "/api/entities/%25u0041")).startsWith("HTTP/1.1 404");
        }
    }

    /** Sends the request through a socket, because the JDK's HTTP client refuses to send a malformed path. */
    private static String get(Console console, String path) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), console.port())) {
            socket.getOutputStream().write(("GET " + path + " HTTP/1.0\r\nHost: localhost\r\n\r\n").getBytes(UTF_8));
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        }
    }
}
