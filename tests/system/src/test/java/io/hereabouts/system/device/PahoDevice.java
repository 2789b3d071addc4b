package io.hereabouts.system.device;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.eclipse.paho.mqttv5.client.IMqttToken;
import org.eclipse.paho.mqttv5.client.MqttAsyncClient;
import org.eclipse.paho.mqttv5.client.MqttCallback;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.client.MqttDisconnectResponse;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.MqttException;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.eclipse.paho.mqttv5.common.MqttSubscription;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;
import org.jspecify.annotations.Nullable;

/** A device that uses Eclipse Paho for Java. */
final class PahoDevice implements Device {

    private final String id;
    private final List<String> received = new CopyOnWriteArrayList<>();
    /** The received messages with all their properties. {@link #received} returns only their payloads. */
    final List<MqttMessage> messages = new CopyOnWriteArrayList<>();

    private @Nullable MqttAsyncClient listener;

    PahoDevice(String id) {
        this.id = id;
    }

    @Override
    public int subscribe(Endpoint endpoint, Session session) throws Exception {
        MqttConnectionOptions options = options(endpoint);
        options.setCleanStart(session.expirySeconds() == 0);
        options.setSessionExpiryInterval((long) session.expirySeconds());
        Message will = session.will();
        if (will != null) {
            options.setWill(will.topic(), message(will));
            options.setWillMessageProperties(properties("entity", will.entity()));
        }
        MqttAsyncClient client = client(endpoint, id);
        listener = client;
        client.setCallback(new Callback());
        try {
            client.connect(options).waitForCompletion();
        } catch (MqttException e) {
            return e.getReasonCode();
        }
        subscribe(client, session.topicFilter(), properties("neighborhood", session.neighborhood()));
        return 0;
    }

    /** Adds a subscription with a Subscription Identifier. */
    void subscribe(String topicFilter, String neighborhood, int identifier) throws MqttException {
        MqttProperties properties = properties("neighborhood", neighborhood);
        properties.setSubscriptionIdentifier(identifier);
        subscribe(Objects.requireNonNull(listener), topicFilter, properties);
    }

    private static void subscribe(MqttAsyncClient client, String topicFilter, MqttProperties properties)
            throws MqttException {
        IMqttToken subscribed =
                client.subscribe(new MqttSubscription[] {new MqttSubscription(topicFilter, 1)}, null, null, properties);
        subscribed.waitForCompletion();
        assertThat(subscribed.getReasonCodes()).containsExactly(1);
    }

    @Override
    public List<String> received() {
        return received;
    }

    @Override
    public void disconnect() throws Exception {
        MqttAsyncClient client = listener;
        if (client != null) {
            client.disconnect().waitForCompletion();
        }
    }

    @Override
    public void publish(Endpoint endpoint, Message message) throws Exception {
        MqttMessage publish = message(message);
        publish.setRetained(message.retain());
        publish.setProperties(properties("entity", message.entity()));
        publish(endpoint, message.topic(), publish);
    }

    void publish(Endpoint endpoint, String topic, MqttMessage message) throws Exception {
        MqttAsyncClient client = client(endpoint, id + "-publishes");
        client.connect(options(endpoint)).waitForCompletion();
        client.publish(topic, message).waitForCompletion();
        client.disconnect().waitForCompletion();
        client.close();
    }

    private static MqttAsyncClient client(Endpoint endpoint, String client) throws MqttException {
        return new MqttAsyncClient("ssl://localhost:" + endpoint.port(), client, new MemoryPersistence());
    }

    private MqttConnectionOptions options(Endpoint endpoint) throws Exception {
        MqttConnectionOptions options = new MqttConnectionOptions();
        options.setSocketFactory(Trust.in(endpoint.certificate()).context().getSocketFactory());
        options.setUserName(id);
        options.setPassword(endpoint.token().getBytes(StandardCharsets.UTF_8));
        return options;
    }

    private static MqttMessage message(Message message) {
        MqttMessage publish = new MqttMessage(message.payload().getBytes(StandardCharsets.UTF_8));
        publish.setQos(1);
        return publish;
    }

    private static MqttProperties properties(String name, String value) {
        MqttProperties properties = new MqttProperties();
        properties.setUserProperties(List.of(new UserProperty(name, value)));
        return properties;
    }

    @Override
    public void close() {
        MqttAsyncClient client = listener;
        try {
            if (client != null) {
                client.disconnectForcibly(0, 1_000, false);
                client.close(true);
            }
        } catch (MqttException e) {
            // The connection had already ended.
        }
    }

    /** Records received messages, and ignores all other callbacks. */
    private final class Callback implements MqttCallback {
        @Override
        public void messageArrived(String topic, MqttMessage message) {
            messages.add(message);
            received.add(Device.shown(new String(message.getPayload(), StandardCharsets.UTF_8), message.isRetained()));
        }

        @Override
        public void disconnected(MqttDisconnectResponse response) {}

        @Override
        public void mqttErrorOccurred(MqttException exception) {}

        @Override
        public void deliveryComplete(IMqttToken token) {}

        @Override
        public void connectComplete(boolean reconnect, String serverUri) {}

        @Override
        public void authPacketArrived(int reasonCode, MqttProperties properties) {}
    }
}
