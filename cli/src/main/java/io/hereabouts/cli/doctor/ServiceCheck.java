package io.hereabouts.cli.doctor;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.utils.Utils;

/**
 * The check {@code service} of {@code doctor}. It recognizes a managed service by its host name, because Kafka's
 * protocol does not reveal the quotas and conventions that matter for Hereabouts.
 */
final class ServiceCheck {

    private static final String NAME = "service";

    /** The default quota of an MSK Serverless cluster for the partitions of all compacted topics. */
    private static final int SERVERLESS_QUOTA = 120;

    /** The private and the public port of Amazon MSK for IAM. */
    private static final Set<Integer> IAM_PORTS = Set.of(9098, 9198);

    private static final Set<String> IAM_MECHANISMS = Set.of("AWS_MSK_IAM", "OAUTHBEARER");

    /** Strimzi names the Service of a cluster {@code CLUSTER-kafka-bootstrap}. */
    private static final Pattern STRIMZI = Pattern.compile("[^.]+-kafka-bootstrap(\\..*)?");

    private ServiceCheck() {}

    /** Returns the limits of the service at these bootstrap servers, or empty if none are known. */
    static Optional<Check> run(KafkaConnection kafka, TopicCatalogue topics) {
        String server = kafka.bootstrapServers().split(",", -1)[0].strip();
        String host = Utils.getHost(server).toLowerCase(Locale.ROOT);
        if (host.endsWith(".amazonaws.com")
                && IAM_PORTS.contains(Utils.getPort(server))
                && !IAM_MECHANISMS.contains(kafka.settings().getOrDefault(SaslConfigs.SASL_MECHANISM, ""))) {
            return Optional.of(new Check(
                    NAME,
                    Check.State.WARNING,
                    "Amazon MSK accepts only IAM on this port; add the jar of aws-msk-iam-auth, and set"
                            + " sasl.mechanism=AWS_MSK_IAM (see 'Amazon MSK' in the production guide)",
                    0));
        }
        if (STRIMZI.matcher(host).matches()) {
            return Optional.of(new Check(
                    NAME,
                    Check.State.HINT,
                    "if this Kafka has ACLs, Strimzi's User Operator deletes those that no KafkaUser declares;"
                            + " 'hereabouts topics plan --strimzi CLUSTER' prints that resource",
                    0));
        }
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
