package io.hereabouts.perf.chaos;

import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.security.PasswordHash;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** The user as which all clients of the chaos test log in. */
final class BenchmarkUser {
    static final String NAME = "perf";
    static final String PASSWORD = PasswordHash.newSecret();

    private static final String SECURITY_FILE = """
            users:
              %s: {password: '%s', roles: [client]}
            roles:
              client: %s
            """;

    private BenchmarkUser() {}

    /**
     * Writes a security file that admits only this user into a directory, and returns the file.
     *
     * @param role the user's grants and permissions, as a YAML mapping in braces
     */
    static Path writeSecurityFile(Path directory, String role) throws MeasurementException {
        return write(
                directory.resolve("security.yaml"),
                SECURITY_FILE.formatted(NAME, PasswordHash.ofSecret(PASSWORD), role.replace('\n', ' ')));
    }

    private static Path write(Path file, String text) throws MeasurementException {
        try {
            return Files.writeString(file, text);
        } catch (IOException e) {
            throw new MeasurementException("cannot write " + file, e);
        }
    }

    /** Returns the builder of {@link MqttClients#builder}, with this user's credentials. */
    static MqttTestClient.Builder builder(MqttAddress broker, String id, Consumer<Mqtt5Publish> listener) {
        return MqttClients.builder(broker, id, listener).credentials(NAME, PASSWORD);
    }

    /** Connects a new client with Clean Start. The listener is called with every message, on a thread of the client. */
    static MqttTestClient connect(MqttAddress broker, String id, Consumer<Mqtt5Publish> listener)
            throws MeasurementException, InterruptedException {
        return MqttClients.connect(
                builder(broker, id, listener), Mqtt5Connect.builder().build());
    }
}
