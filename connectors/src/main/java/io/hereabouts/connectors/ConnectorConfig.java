package io.hereabouts.connectors;

import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import io.micrometer.core.instrument.MeterRegistry;

/** The configuration of a sink or a source, from which the {@link Connector} is started. */
public sealed interface ConnectorConfig permits SinkConfig, SourceConfig {

    /** Returns {@code "sink"} or {@code "source"}. */
    String kind();

    /**
     * Starts the connector, and returns without waiting until it is ready. The Kafka topics of Hereabouts must already
     * exist in the Kafka cluster that the settings name.
     *
     * @throws ConnectorException if the user's Kafka topic or schema registry cannot be used
     */
    Connector launch(StackSettings settings, MeterRegistry metrics)
            throws ConnectorException, InvalidSettingsException, InterruptedException;
}
