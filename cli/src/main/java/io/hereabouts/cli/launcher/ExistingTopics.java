package io.hereabouts.cli.launcher;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;

/**
 * Reads the settings {@code topics.*} back from the Kafka topics that were created with them, so that the user need not
 * repeat these settings for each command and process. Stateless.
 */
public final class ExistingTopics {

    private ExistingTopics() {}

    /**
     * Returns the catalog with the partitions that Kafka has, and with Kafka's replication factor and retention unless
     * the settings give others. The settings apply where the Kafka topics are missing, or the ACLs hide them.
     */
    public static TopicCatalogue read(KafkaConnection kafka, StackSettings settings)
            throws InvalidSettingsException, InterruptedException, ExecutionException {
        TopicCatalogue topics = Settings.topics(settings);
        int partitions = topics.partitions();
        Optional<Duration> retention = settings.topics().retention();
        try (Admin admin = Admin.create(kafka.base("hereabouts-topics"))) {
            try {
                partitions = partitions(admin, topics).orElse(partitions);
                retention = retention.isPresent() ? retention : retention(admin, topics);
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof AuthorizationException)) {
                    throw e;
                }
            }
            short replication = settings.topics().replication().isPresent()
                    ? TopicAdmin.replicationOfNewTopics(admin, topics)
                    : TopicAdmin.defaultReplication(admin, topics);
            return new TopicCatalogue(topics.prefix(), partitions, replication, retention.orElse(topics.retention()))
                    .withSync(topics.sync());
        }
    }

    /**
     * Refuses a {@code topics.partitions} that can no longer take effect. This is for the commands that create the
     * Kafka topics, whose user expects to get that number.
     */
    public static void requirePartitions(StackSettings settings, TopicCatalogue existing)
            throws InvalidSettingsException {
        int found = existing.entityPartitions();
        int wanted = settings.topics().partitions().orElse(found);
        if (wanted != found) {
            throw new InvalidSettingsException(List.of("topics.partitions is " + wanted
                    + ", but the Kafka topics were created with " + found + "; remove the setting"
                    + (wanted < found ? "" : ", and run 'hereabouts topics expand --partitions " + wanted + "'")));
        }
    }

    /** A partition expansion changes none of these Kafka topics, and any of them may have been lost. */
    private static Optional<Integer> partitions(Admin admin, TopicCatalogue topics)
            throws InterruptedException, ExecutionException {
        for (String topic : List.of(topics.entities(), topics.state(), topics.events())) {
            Optional<Integer> partitions = TopicAdmin.partitionsOf(admin, topic);
            if (partitions.isPresent()) {
                return partitions;
            }
        }
        return Optional.empty();
    }

    /** Reads {@code webhook-tests}, because an operator has no reason to change the retention of that topic alone. */
    private static Optional<Duration> retention(Admin admin, TopicCatalogue topics)
            throws InterruptedException, ExecutionException {
        if (TopicAdmin.partitionsOf(admin, topics.webhookTests()).isEmpty()) {
            return Optional.empty();
        }
        return Optional.ofNullable(
                        TopicAdmin.settingsOf(admin, topics.webhookTests()).get(TopicConfig.RETENTION_MS_CONFIG))
                .map(Long::parseLong)
                .filter(millis -> millis > 0)
                .map(Duration::ofMillis);
    }
}
