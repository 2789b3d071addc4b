package io.hereabouts.perf.harness;

import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.connectors.replay.mqtt.MqttAddress;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Connects and subscribes {@link MqttTestClient}s for a benchmark. Each wait is interruptible and times out after a
 * minute. Failures are thrown as {@link MeasurementException}.
 */
public final class MqttClients {
    private static final long TIMEOUT_SECONDS = 60;

    private MqttClients() {}

    /**
     * Returns a builder for a client of this broker. The listener is called with every message, on a thread of the
     * client.
     */
    public static MqttTestClient.Builder builder(MqttAddress broker, String id, Consumer<Mqtt5Publish> listener) {
        return MqttTestClient.builder(broker.port(), id)
                .configure(client -> client.serverHost(broker.host()))
                .listener(listener);
    }

    /** Builds a client, sends this CONNECT, and waits for the CONNACK. */
    public static MqttTestClient connect(MqttTestClient.Builder options, Mqtt5Connect connect)
            throws MeasurementException, InterruptedException {
        MqttTestClient client = options.build();
        var config = client.async().getConfig();
        try {
            await(
                    "connect to " + config.getServerHost() + ":" + config.getServerPort(),
                    client.async().connect(connect));
            return client;
        } catch (MeasurementException | InterruptedException e) {
            client.close();
            throw e;
        }
    }

    /**
     * Subscribes and waits for the SUBACK.
     *
     * @param userProperties alternating names and values
     * @throws MeasurementException if the subscription is refused
     */
    public static void subscribe(MqttTestClient client, String topicFilter, int qos, String... userProperties)
            throws MeasurementException, InterruptedException {
        await(
                "subscribe to " + topicFilter,
                client.async().subscribe(MqttPackets.subscription(topicFilter, MqttPackets.qos(qos), userProperties)));
    }

    /**
     * Waits up to a minute for the answer to a request, and returns the answer.
     *
     * @param request the words that follow "cannot" in an error message, such as {@code subscribe to a/b}
     */
    public static <T> T await(String request, CompletableFuture<T> answer)
            throws MeasurementException, InterruptedException {
        try {
            return answer.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new MeasurementException("cannot " + request + ": " + MqttFailures.of(e));
        } catch (TimeoutException e) {
            throw new MeasurementException("cannot " + request + ": no answer within " + TIMEOUT_SECONDS + " s");
        }
    }
}
