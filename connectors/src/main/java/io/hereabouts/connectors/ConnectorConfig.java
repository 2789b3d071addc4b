package io.hereabouts.connectors;

import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.micrometer.core.instrument.MeterRegistry;

/** The configuration of a sink or a source, from which the {@link Connector} is started. */
public interface ConnectorConfig {

    /** Returns {@code "sink"} or {@code "source"}. */
    String kind();

    /** Returns whether the connector is a client of Kafka. Otherwise it needs only an edge. */
    default boolean needsKafka() {
        return true;
    }

    /**
     * Starts the connector, and returns without waiting until it is ready. If it needs Kafka, the Kafka topics of
     * Hereabouts must already exist in the Kafka cluster that the settings name.
     *
     * @throws ConnectorException if the user's Kafka topic or schema registry cannot be used
     */
    Connector launch(StackSettings settings, TopicCatalogue topics, MeterRegistry metrics)
            throws ConnectorException, InvalidSettingsException, InterruptedException;
}
