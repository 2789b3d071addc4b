package io.hereabouts.perf.e2e;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5ConnectBuilder;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClients;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.net.URLDecoder;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An MQTT 5 broker that a benchmark's clients connect to: an edge of the measured stack, or a baseline. Thread-safe.
 *
 * @param name the broker's name in a result
 * @param login the credentials of all clients, or null for anonymous clients
 * @param cpuTime supplies the CPU time that the broker's process has used so far, or empty if the process is unknown;
 *     it first waits until the broker has processed all publications
 */
record MeasuredBroker(
        String name, MqttAddress address, @Nullable Login login, Supplier<Optional<Duration>> cpuTime) {

    static final String URL_SYNTAX = "mqtt://[user:password@]host:port";

    private static final Pattern URL =
            Pattern.compile("mqtt://(?:(?<user>[^:]+):(?<password>.*)@)?(?<address>[^@/]+)/?");

    /** The User Name and Password of a CONNECT packet. */
    record Login(String user, String password) {

        @Override
        public String toString() {
            return user + ":…";
        }
    }

    /**
     * Parses a URL of the form {@value #URL_SYNTAX}, in which the user and the password may be percent-encoded. The
     * broker's name is its {@code host:port}.
     *
     * @return empty if the URL has any other form; no reason is given, because it could quote the password
     */
    static Optional<MeasuredBroker> parse(String url) {
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            MqttAddress address = MqttAddress.parse(parts.group("address"));
            Login login = parts.group("user") == null
                    ? null
                    : new Login(percentDecode(parts.group("user")), percentDecode(parts.group("password")));
            return Optional.of(new MeasuredBroker(address.toString(), address, login, Optional::empty));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    private static String percentDecode(String text) {
        // URLDecoder is made for HTML forms, in which a plus sign stands for a space.
        return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    }

    /**
     * Connects a new client with Clean Start. The listener is called with every message, on a thread of the client.
     *
     * @throws MeasurementException if the broker is unreachable or refuses the client
     */
    MqttTestClient connect(String clientId, Consumer<Mqtt5Publish> listener)
            throws MeasurementException, InterruptedException {
        Mqtt5ConnectBuilder connect = Mqtt5Connect.builder();
        if (login != null) {
            connect = connect.simpleAuth()
                    .username(login.user())
                    .password(login.password().getBytes(UTF_8))
                    .applySimpleAuth();
        }
        return MqttClients.connect(MqttClients.builder(address, clientId, listener), connect.build());
    }
}
