package io.hereabouts.connect;

import io.hereabouts.replay.Mapping;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A user's Kafka topic whose records are to become publications.
 *
 * @param id sources of one Kafka topic with the same id are a consumer group
 * @param mapping from {@link Mapping#parseForRecords}
 * @param since the record timestamp at which to begin, unless the group has begun there already; null to go on from its
 *     committed offsets, or else from the beginning
 * @param rate records a second at most; 0 for no limit
 * @param registry null if all values are plain JSON
 */
public record SourceConfig(
        String id,
        UserTopic topic,
        Mapping mapping,
        @Nullable Instant since,
        int rate,
        @Nullable RegistryClient registry)
        implements ConnectorConfig {

    @Override
    public String kind() {
        return "source";
    }

    @Override
    public Connector launch(StackSettings settings, MeterRegistry metrics)
            throws ConnectorException, InvalidSettingsException, InterruptedException {
        return Source.launch(this, settings, metrics);
    }
}
