package io.hereabouts.cli.doctor;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.utils.Utils;

/**
 * The check {@code service} of {@code doctor}. It recognizes a managed service by its host name, because Kafka's
 * protocol does not reveal the quotas that matter for Hereabouts.
 */
final class ServiceCheck {

    private static final String NAME = "service";

    /** The default quota of an MSK Serverless cluster for the partitions of all compacted topics. */
    private static final int SERVERLESS_QUOTA = 120;

    private ServiceCheck() {}

    /** Returns the limits of the service at these bootstrap servers, or empty if none are known. */
    static Optional<Check> run(String bootstrapServers, TopicCatalogue topics) {
        String host = Utils.getHost(bootstrapServers.split(",", -1)[0].strip()).toLowerCase(Locale.ROOT);
        if (host.endsWith(".servicebus.windows.net")) {
            return Optional.of(new Check(
                    NAME,
                    Check.State.WARNING,
                    "Azure Event Hubs Standard cannot host Hereabouts: it allows 10 topics and records of 1 MB, but"
                            + " Hereabouts needs more than " + topics.fixed().size()
                            + " topics and records of 8 MiB; the higher tiers are untested",
                    0));
        }
        return host.contains(".kafka-serverless.") ? Optional.of(serverless(topics)) : Optional.empty();
    }

    private static Check serverless(TopicCatalogue topics) {
        int needed = compactedPartitions(topics);
        String detail = "MSK Serverless allows " + SERVERLESS_QUOTA
                + " partitions in compacted topics by default, and this system needs " + needed;
        return needed <= SERVERLESS_QUOTA
                ? new Check(NAME, Check.State.HINT, detail + "; 'topics expand' to N partitions needs 2 N more", 0)
                : new Check(
                        NAME, Check.State.WARNING, detail + "; lower topics.partitions, or have the quota raised", 0);
    }

    private static int compactedPartitions(TopicCatalogue topics) {
        return Stream.of(topics.fixed(), topics.changelogs())
                .flatMap(List::stream)
                .filter(topic -> TopicConfig.CLEANUP_POLICY_COMPACT.equals(
                        topic.settings().get(TopicConfig.CLEANUP_POLICY_CONFIG)))
                .mapToInt(TopicSpec::partitions)
                .sum();
    }
}
