package io.hereabouts.connect;

import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.MeterRegistry;
import org.jspecify.annotations.Nullable;

/**
 * A subscription that is to be written to a user's Kafka topic. For one launch.
 *
 * @param id a sink resumes the session of the last one with the same id and topic filters
 * @param registry where the schema of {@link Format#AVRO} is registered; null to write its fixed id
 */
public record SinkConfig(
        String id, Subscriber subscriber, UserTopic topic, Format format, @Nullable RegistryClient registry)
        implements ConnectorConfig {

    /** What the value of a record is. */
    public enum Format {
        /** The payload, untouched. */
        RAW,
        /** The {@linkplain Envelopes envelope} as JSON. */
        JSON,
        /** The envelope as Avro, in the wire format of schema registries. */
        AVRO
    }

    /**
     * The MQTT side. The sink sets client id, Clean Start, Session Expiry Interval, QoS and Retain Handling.
     *
     * @param client with the address of an edge, and the credentials
     */
    public record Subscriber(
            Mqtt5ClientBuilder client, Mqtt5Connect connect, Mqtt5Subscribe subscribe, UserPropertyNames names) {}

    @Override
    public String kind() {
        return "sink";
    }

    @Override
    public Connector launch(StackSettings settings, MeterRegistry metrics)
            throws ConnectorException, InvalidSettingsException, InterruptedException {
        return Sink.launch(this, Settings.kafka(settings), Settings.topics(settings), metrics);
    }
}
