package io.hereabouts.connect;

import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import io.micrometer.core.instrument.MeterRegistry;

/** What a {@link Connector} is to do. */
public sealed interface ConnectorConfig permits SinkConfig, SourceConfig {

    /** {@code sink} or {@code source}. */
    String kind();

    /**
     * Starts it on the Kafka of the settings, which must have our topics. Does not wait until it is ready.
     *
     * @throws ConnectorException if the user's Kafka topic or schema registry cannot be used
     */
    Connector launch(StackSettings settings, MeterRegistry metrics)
            throws ConnectorException, InvalidSettingsException, InterruptedException;
}
