package io.hereabouts.connectors.sink;

import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.UserTopic;
import io.hereabouts.runtime.kafka.DurableTopics;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The Kafka topic that a sink writes to. This class chooses record timestamps that the Kafka topic accepts, and
 * that its retention does not delete at once. Not thread-safe.
 */
final class TargetTopic {

    private static final Logger LOG = LoggerFactory.getLogger(TargetTopic.class);

    private final String name;
    private final long retainedAge;
    private long acceptedAge;
    private boolean warned;

    /**
     * Creates the target from the configuration of the Kafka topic.
     *
     * @param settings the configuration of the Kafka topic; a missing entry means that there is no limit
     */
    TargetTopic(String name, Map<String, String> settings) {
        this.name = name;
        this.acceptedAge = millis(settings, TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG);
        boolean expires = "CreateTime".equals(settings.get(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG))
                && settings.getOrDefault(TopicConfig.CLEANUP_POLICY_CONFIG, "")
                        .contains(TopicConfig.CLEANUP_POLICY_DELETE);
        this.retainedAge = expires ? millis(settings, TopicConfig.RETENTION_MS_CONFIG) : Long.MAX_VALUE;
    }

    private static long millis(Map<String, String> settings, String key) {
        long millis = Long.parseLong(settings.getOrDefault(key, "-1"));
        return millis < 0 ? Long.MAX_VALUE : millis;
    }

    /**
     * Checks the user's Kafka topic, creates it if the user has asked for that, and reads its configuration. If the
     * topic has one replica, Kafka must sync its writes, because the sink acknowledges what Kafka has acknowledged.
     *
     * @throws ConnectorException if the Kafka topic is missing and must not be created, or if a running source reads
     *     it, which would create a loop
     */
    static TargetTopic open(UserTopic topic, KafkaConnection kafka, TopicCatalogue topics)
            throws ConnectorException, InterruptedException {
        try (Admin admin = Admin.create(kafka.base("hereabouts-sink"))) {
            // The consumer groups of another cluster have names of the user's choice, and are hidden by its ACLs.
            if (topic.cluster() == null) {
                refuseLoop(admin, topics, topic.name());
            }
            boolean created = topic.require(kafka, topics);
            DurableTopics.syncUserTopic(admin, topics, topic.name(), LOG::warn);
            return new TargetTopic(topic.name(), created ? Map.of() : settings(admin, topic.name()));
        } catch (ExecutionException e) {
            throw topic.unusable(e);
        }
    }

    private static void refuseLoop(Admin admin, TopicCatalogue topics, String name)
            throws ConnectorException, InterruptedException, ExecutionException {
        for (GroupListing group : admin.listGroups().valid().get()) {
            if (group.groupId().startsWith(topics.sourceGroups(name))
                    && group.groupState().orElse(GroupState.EMPTY) != GroupState.EMPTY) {
                throw new ConnectorException(
                        "Kafka topic " + name + " is the input of a running source (consumer group " + group.groupId()
                                + "), so the sink would write to its own input; choose another --to");
            }
        }
    }

    /**
     * Returns the configuration of a Kafka topic. Returns an empty map if the sink is not authorized to read the
     * configuration, because a sink needs only the permission to write.
     */
    private static Map<String, String> settings(Admin admin, String name)
            throws InterruptedException, ExecutionException {
        try {
            return TopicAdmin.settingsOf(admin, name);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof AuthorizationException) {
                return Map.of();
            }
            throw e;
        }
    }

    String name() {
        return name;
    }

    /**
     * Lowers the accepted age, because Kafka has refused this timestamp. The new limit is a tenth below its age, so
     * that a replay, whose events become younger and younger, is not refused record by record.
     */
    void refused(long timestamp, long now, Exception error) {
        acceptedAge = Math.min(acceptedAge, (now - timestamp) / 10 * 9);
        LOG.warn(
                "Kafka topic {} has refused records with timestamps since {}; events that are older than {} s now get"
                        + " the present time, to satisfy message.timestamp.before.max.ms: {}",
                name,
                Instant.ofEpochMilli(timestamp),
                acceptedAge / 1000,
                Causes.rootOf(error).toString());
    }

    boolean accepts(long timestamp, long now) {
        return timestamp >= 0 && timestamp <= now && now - timestamp < acceptedAge;
    }

    /**
     * Returns the timestamp for a record: the event time, or {@code now} if Kafka might reject the event time as
     * negative, too old or in the future, or if less than a tenth of the retention would be left for the record.
     * All times are epoch milliseconds.
     */
    long timestamp(long eventTime, long now) {
        if (!accepts(eventTime, now)) {
            return now;
        }
        if (now - eventTime > retainedAge / 10 * 9) {
            if (!warned) {
                warned = true;
                LOG.warn(
                        "Event time {} is near or beyond retention.ms of Kafka topic {}, so such records get the"
                                + " present time; their header event-time keeps the event time",
                        Instant.ofEpochMilli(eventTime),
                        name);
            }
            return now;
        }
        return eventTime;
    }
}
