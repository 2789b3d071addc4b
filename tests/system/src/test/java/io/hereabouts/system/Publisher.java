package io.hereabouts.system;

import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.util.concurrent.CompletableFuture;

/** Publishes about entities, always at the same QoS. Thread-safe. */
interface Publisher extends AutoCloseable {

    int qos();

    /**
     * Publishes a message. The future completes with true if it was acknowledged, and with false if its outcome is in
     * doubt.
     */
    CompletableFuture<Boolean> publish(String topic, String payload, String entity);

    @Override
    void close();

    /** Returns a publisher that uses an MQTT client, which reconnects after a DISCONNECT. */
    static Publisher mqtt(int port, String name, int qos) {
        MqttTestClient client =
                MqttTestClient.builder(port, name).reconnecting().build().connect();
        return new Publisher() {
            @Override
            public int qos() {
                return qos;
            }

            @Override
            public CompletableFuture<Boolean> publish(String topic, String payload, String entity) {
                return client.publishAsync(topic, qos, payload, entity).thenApply(ack -> ack.code() == 0);
            }

            @Override
            public void close() {
                client.close();
            }
        };
    }

    /**
     * Returns a publisher that writes directly to Kafka at QoS 1. Closing it closes the Kafka producer, which other
     * publishers may share.
     */
    static Publisher direct(KafkaPublications kafka, String name) {
        return new Publisher() {
            @Override
            public int qos() {
                return 1;
            }

            @Override
            public CompletableFuture<Boolean> publish(String topic, String payload, String entity) {
                return kafka.publish(name, topic, payload, entity);
            }

            @Override
            public void close() {
                kafka.close();
            }
        };
    }
}
