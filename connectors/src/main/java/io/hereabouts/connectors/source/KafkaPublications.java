package io.hereabouts.connectors.source;

import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.connectors.replay.kafka.EntityCheckingSink;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the producers with which a source writes to the Kafka topic {@code publications}. They compare the published
 * entity ids with the world model, until one of them has completed that check. Not thread-safe.
 */
public final class KafkaPublications {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaPublications.class);

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final UserPropertyNames names;
    private @Nullable EntityCheckingSink checking;

    public KafkaPublications(StackSettings settings, TopicCatalogue topics) throws InvalidSettingsException {
        this.kafka = Settings.kafka(settings);
        this.topics = topics;
        this.names = new UserPropertyNames(settings.mqtt().propertyPrefix().orElse(""));
    }

    /** Opens a producer for a feed, which compares its entity ids with the world model by itself. */
    public PublicationSink openUnchecked() throws SinkFailedException, InterruptedException {
        return KafkaPublicationSink.openForFeed(kafka, topics, names);
    }

    public PublicationSink open() throws SinkFailedException, InterruptedException {
        PublicationSink sink = KafkaPublicationSink.openLikeEdge(kafka, topics, names);
        if (checking != null && checking.isCheckComplete()) {
            return sink;
        }
        checking = new EntityCheckingSink(
                sink, kafka, topics, warning -> LOG.warn("The source may have a wrong mapping: {}", warning));
        return checking;
    }
}
