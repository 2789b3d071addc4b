package io.hereabouts.system;

import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.util.concurrent.CompletableFuture;

/** Publishes about entities, always at the same QoS. Thread-safe. */
interface Publisher {

    int qos();

    /**
     * Publishes a message. The future completes with true if it was acknowledged, and with false if its outcome is in
     * doubt.
     */
    CompletableFuture<Boolean> publish(String topic, String payload, String entity);

    /** Returns a publisher that uses an MQTT client. */
    static Publisher mqtt(MqttTestClient client, int qos) {
        return new Publisher() {
            @Override
            public int qos() {
                return qos;
            }

            @Override
            public CompletableFuture<Boolean> publish(String topic, String payload, String entity) {
                return client.publishAsync(topic, qos, payload, entity).thenApply(ack -> ack.code() == 0);
            }
        };
    }

    /** Returns a publisher that writes directly to Kafka at QoS 1. */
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
        };
    }
}
