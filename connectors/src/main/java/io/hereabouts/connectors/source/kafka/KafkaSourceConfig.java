package io.hereabouts.connectors.source.kafka;

import io.hereabouts.connectors.Connector;
import io.hereabouts.connectors.ConnectorConfig;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.RegistryClient;
import io.hereabouts.connectors.UserTopic;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a source, which turns the records of a user's Kafka topic into publications.
 *
 * @param id the name of the source. Sources with the same id and the same Kafka topic form one consumer group. In
 *     another cluster, the id is the whole name of that group.
 * @param mapping the rules that convert a record to a publication, from {@link RowMapping#parseForRecords}
 * @param since the record timestamp at which to start. It is ignored if the group has already started at the same
 *     timestamp. If null, the source continues at the committed offsets, or at the beginning if there are none.
 * @param rate the maximum number of records per second, or 0 for no limit
 * @param isReplayed whether to mark all publications as replayed history; otherwise they are live
 * @param registry the schema registry for decoding the values, or null if all values are plain JSON
 */
public record KafkaSourceConfig(
        String id,
        UserTopic topic,
        RowMapping mapping,
        @Nullable Instant since,
        int rate,
        boolean isReplayed,
        @Nullable RegistryClient registry)
        implements ConnectorConfig {

    /** The id of a source to which the user has given none. */
    public static final String DEFAULT_ID = "default";

    @Override
    public String kind() {
        return "source";
    }

    @Override
    public Connector launch(StackSettings settings, TopicCatalogue topics, MeterRegistry metrics)
            throws ConnectorException, InvalidSettingsException, InterruptedException {
        return KafkaSource.launch(this, settings, topics, metrics);
    }
}
