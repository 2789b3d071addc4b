package io.hereabouts.connectors.source.mqtt;

import com.hivemq.client.mqtt.MqttClient;
import com.hivemq.client.mqtt.MqttClientBuilder;
import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.lifecycle.MqttClientDisconnectedListener;
import com.hivemq.client.mqtt.mqtt3.Mqtt3AsyncClient;
import com.hivemq.client.mqtt.mqtt3.message.auth.Mqtt3SimpleAuth;
import com.hivemq.client.mqtt.mqtt3.message.connect.connack.Mqtt3ConnAck;
import com.hivemq.client.mqtt.mqtt3.message.publish.Mqtt3Publish;
import com.hivemq.client.mqtt.mqtt3.message.subscribe.Mqtt3Subscription;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.message.auth.Mqtt5SimpleAuth;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAck;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import io.hereabouts.model.topic.TopicFilter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * The operations of one connection to a source's persistent session at another broker, in MQTT 5 or 3.1.1. The
 * connection does not reconnect. Thread-safe.
 *
 * <p>The receiver gets each message, and the action that acknowledges it. The library sends acknowledgements in the
 * order of the messages, so a message that is not acknowledged holds back those of all later messages. The receiver
 * runs on a network thread that serves only this connection. It may block, and TCP then slows the broker down. MQTT's
 * own flow control would cover neither QoS 0 nor MQTT 3.1.1.
 *
 * @param connect connects, and returns Session Present
 * @param subscribe subscribes to the topic filters at QoS 1
 */
record BrokerConnection(
        Supplier<CompletableFuture<Boolean>> connect,
        Supplier<CompletableFuture<?>> subscribe,
        Supplier<CompletableFuture<Void>> disconnect) {

    private static final Duration SESSION_EXPIRY = Duration.ofDays(7);
    private static final Executor ON_NETWORK_THREAD = Runnable::run;

    /**
     * The highest value that the library sends. Without a value, Mosquitto sends only 20 messages in each round trip. A
     * low value does not work either, because Mosquitto 2.0.11 exceeds it when it resumes a session.
     */
    private static final int RECEIVE_MAXIMUM = 65_534;

    static BrokerConnection mqtt5(
            MqttSourceConfig config,
            BrokerEventLoop loop,
            BiConsumer<Mqtt5Publish, Runnable> receiver,
            MqttClientDisconnectedListener lost) {
        Mqtt5AsyncClient client = builder(config, loop, lost)
                .useMqttVersion5()
                .simpleAuth(config.broker().getSimpleAuth().orElse(null))
                .buildAsync();
        client.publishes(
                MqttGlobalPublishFilter.ALL,
                message -> receiver.accept(message, BrokerEventLoop.whileRunning(message::acknowledge)),
                ON_NETWORK_THREAD,
                /* manualAcknowledgement= */ true);
        return new BrokerConnection(
                () -> client.connectWith()
                        .cleanStart(false)
                        .sessionExpiryInterval(SESSION_EXPIRY.toSeconds())
                        .restrictions()
                        .receiveMaximum(RECEIVE_MAXIMUM)
                        .applyRestrictions()
                        .keepAlive(config.keepAlive())
                        .send()
                        .thenApply(Mqtt5ConnAck::isSessionPresent),
                () -> subscribeInOrder(client, config.filters()),
                client::disconnect);
    }

    /** Sends one SUBSCRIBE for each topic filter, to which the library gives the Subscription Identifiers 1, 2, 3. */
    private static CompletableFuture<?> subscribeInOrder(Mqtt5AsyncClient client, List<TopicFilter> filters) {
        CompletableFuture<?> last = CompletableFuture.completedFuture(null);
        for (TopicFilter filter : filters) {
            last = last.thenCompose(_ -> client.subscribeWith()
                    .topicFilter(filter.value())
                    .qos(MqttQos.AT_LEAST_ONCE)
                    .retainAsPublished(true)
                    .retainHandling(Mqtt5RetainHandling.SEND_IF_SUBSCRIPTION_DOES_NOT_EXIST)
                    .send());
        }
        return last;
    }

    static BrokerConnection mqtt311(
            MqttSourceConfig config,
            BrokerEventLoop loop,
            BiConsumer<Mqtt5Publish, Runnable> receiver,
            MqttClientDisconnectedListener lost) {
        Mqtt3AsyncClient client = builder(config, loop, lost)
                .useMqttVersion3()
                .simpleAuth(config.broker()
                        .getSimpleAuth()
                        .map(BrokerConnection::toMqtt3)
                        .orElse(null))
                .buildAsync();
        client.publishes(
                MqttGlobalPublishFilter.ALL,
                message -> receiver.accept(toMqtt5(message), BrokerEventLoop.whileRunning(message::acknowledge)),
                ON_NETWORK_THREAD,
                /* manualAcknowledgement= */ true);
        return new BrokerConnection(
                () -> client.connectWith()
                        .cleanSession(false)
                        .keepAlive(config.keepAlive())
                        .send()
                        .thenApply(Mqtt3ConnAck::isSessionPresent),
                () -> client.subscribeWith()
                        .addSubscriptions(config.filters().stream()
                                .map(filter -> Mqtt3Subscription.builder()
                                        .topicFilter(filter.value())
                                        .qos(MqttQos.AT_LEAST_ONCE)
                                        .build()))
                        .send(),
                client::disconnect);
    }

    private static MqttClientBuilder builder(
            MqttSourceConfig config, BrokerEventLoop loop, MqttClientDisconnectedListener lost) {
        return MqttClient.builder()
                .identifier(config.clientId())
                .transportConfig(config.broker().getTransportConfig())
                .addDisconnectedListener(lost)
                .executorConfig()
                .nettyExecutor(loop)
                .applyExecutorConfig();
    }

    /** MQTT 3.1.1 allows no password without a user name, so a missing user name becomes an empty one. */
    private static Mqtt3SimpleAuth toMqtt3(Mqtt5SimpleAuth auth) {
        var user = Mqtt3SimpleAuth.builder()
                .username(auth.getUsername().map(Object::toString).orElse(""));
        return auth.getPassword().map(user::password).orElse(user).build();
    }

    private static Mqtt5Publish toMqtt5(Mqtt3Publish message) {
        return Mqtt5Publish.builder()
                .topic(message.getTopic())
                .payload(message.getPayload().orElse(null))
                .retain(message.isRetain())
                .build();
    }
}
