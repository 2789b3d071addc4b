package io.hereabouts.connectors.sink;

import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import io.hereabouts.connectors.Connector;
import io.hereabouts.connectors.ConnectorConfig;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.RegistryClient;
import io.hereabouts.connectors.UserTopic;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.MeterRegistry;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a sink, which writes the messages of a subscription to a user's Kafka topic. An instance can be
 * launched only once.
 *
 * @param id the name of the sink. A sink resumes the MQTT session of the previous sink with the same id and the same
 *     topic filters.
 * @param registry the registry in which the schema of {@link Format#AVRO} is registered. If null, the records carry the
 *     fixed schema id that Hereabouts has assigned to the envelope.
 */
public record SinkConfig(
        String id,
        Subscriber subscriber,
        UserTopic topic,
        Format format,
        @Nullable RegistryClient registry) implements ConnectorConfig {

    /** The format of the value of the Kafka records that a sink writes. */
    public enum Format {
        /** The payload of the MQTT message, unchanged. */
        RAW,
        /** The payload and the metadata of the MQTT message (its {@linkplain Envelopes envelope}) as JSON. */
        JSON,
        /**
         * The payload and the metadata of the MQTT message as Avro, in the wire format of Confluent Schema Registry.
         */
        AVRO
    }

    /**
     * The MQTT connection and subscription of a sink. The sink overrides the client id, Clean Start, the Session Expiry
     * Interval, the QoS and Retain Handling.
     *
     * @param client a builder on which the address of an edge and the credentials are already set
     */
    public record Subscriber(
            Mqtt5ClientBuilder client, Mqtt5Connect connect, Mqtt5Subscribe subscribe, UserPropertyNames names) {}

    @Override
    public String kind() {
        return "sink";
    }

    @Override
    public Connector launch(StackSettings settings, TopicCatalogue topics, MeterRegistry metrics)
            throws ConnectorException, InvalidSettingsException, InterruptedException {
        return Sink.launch(
                this, Settings.kafka(settings), topics, settings.kafka().startTimeout(), metrics);
    }
}
