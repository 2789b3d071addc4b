package io.hereabouts.cli.topics;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.Findings;
import io.hereabouts.cli.common.InputException;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.topics.KafkaPlan.Acl;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command {@code topics plan}, which prints a {@link KafkaPlan}. */
@Command(
        name = "plan",
        description = {
            "Prints the Kafka topics and ACLs that Hereabouts needs.",
            "The output is a shell script for those who run Kafka. After they have run it, Hereabouts does not need"
                    + " the right to create topics. This command changes nothing."
        },
        footer = {
            "hereabouts topics plan --edge edge-1,edge-2",
            "hereabouts topics plan --expand-to 48 --kafka kafka-1:9092"
        })
final class TopicsPlanCommand implements Callable<Integer> {

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    @Mixin
    private SettingsOptions options;

    @Mixin
    private EdgeIdsOption edges;

    @Option(
            names = "--principal",
            paramLabel = "NAME",
            defaultValue = "User:hereabouts",
            description = "the Kafka user of Hereabouts; default: ${DEFAULT-VALUE}")
    private String principal = "";

    @Option(names = "--sink", paramLabel = "TOPIC", description = "a Kafka topic that a sink writes to; repeatable")
    private List<String> sinks = List.of();

    @Option(names = "--source", paramLabel = "TOPIC", description = "a Kafka topic that a source reads; repeatable")
    private List<String> sources = List.of();

    @Option(
            names = "--expand-to",
            paramLabel = "N",
            description = "print only what 'topics expand --partitions N' needs in addition")
    private @Nullable Integer partitions;

    @Option(
            names = "--strimzi",
            paramLabel = "CLUSTER",
            description = "print all ACLs as a KafkaUser for this Kafka resource of Strimzi, instead of the script")
    private @Nullable String strimzi;

    @Mixin
    private Findings findings;

    @Override
    public Integer call() throws Exception {
        StackSettings settings = options.load();
        TopicCatalogue topics = Settings.topics(settings);
        if (topics.prefix().isEmpty()) {
            throw new InputException("topics.prefix is empty, expected a prefix to which the ACLs can be restricted");
        }
        if (!principal.matches("[^:]+:.+")) {
            throw new InputException(
                    "--principal is '" + principal + "', expected a type and a name, as in User:alice");
        }
        if (strimzi != null) {
            if (findings.isJson()) {
                throw new InputException("--strimzi cannot be combined with --json");
            }
            // The resource replaces all ACLs of the user, so an expansion needs those of the installation too.
            List<Acl> acls = new ArrayList<>(KafkaPlan.ofInstallation(topics, List.of(), principal, sinks, sources)
                    .acls());
            if (partitions != null) {
                acls.addAll(expansion(settings, partitions).acls());
            }
            return findings.report(acls, StrimziUser.yaml(strimzi, principal, acls), true);
        }
        if (partitions != null && !(edges.deliveries(topics).isEmpty() && sinks.isEmpty() && sources.isEmpty())) {
            throw new InputException("--expand-to cannot be combined with --edge, --sink or --source");
        }
        KafkaPlan plan = partitions == null ? installation(settings, topics) : expansion(settings, partitions);
        return findings.report(plan, plan.script(), true);
    }

    private KafkaPlan installation(StackSettings settings, TopicCatalogue topics) throws Exception {
        if (edges.deliveries(topics).isEmpty()) {
            findings.warn("the plan has no Kafka topic for an edge; name the edge.id of each edge with --edge");
        }
        TopicCatalogue current = current(settings, topics);
        if (current.replicationFactor() == 1) {
            findings.warn("the Kafka topics have one replica; for production, use three brokers");
        }
        return KafkaPlan.ofInstallation(current, edges.deliveries(current), principal, sinks, sources);
    }

    /** Asks Kafka for the existing topics. A new installation may have no access to Kafka yet. */
    private TopicCatalogue current(StackSettings settings, TopicCatalogue topics) throws Exception {
        TopicCatalogue assumed = settings.topics().replication().isPresent() ? topics : withThreeReplicas(topics);
        try {
            assumed = WorldAccess.topics(settings);
            try (TopicAdmin admin = new TopicAdmin(Settings.kafka(settings), assumed)) {
                return admin.currentCatalogue();
            }
        } catch (FailedException | ExecutionException e) {
            findings.warn("the plan is right only if you have never run 'topics expand', because the Kafka topic "
                    + topics.generations() + " cannot be read");
            return assumed;
        }
    }

    private static TopicCatalogue withThreeReplicas(TopicCatalogue topics) {
        return new TopicCatalogue(
                topics.prefix(), topics.partitions(), TopicCatalogue.DEFAULT_REPLICATION, topics.retention());
    }

    private KafkaPlan expansion(StackSettings settings, int count) throws Exception {
        TopicCatalogue topics = WorldAccess.topics(settings);
        Generations now = GenerationsTopic.read(Settings.kafka(settings), topics, READ_TIMEOUT);
        if (count <= now.current().partitions()) {
            throw new InputException("--expand-to is " + count + ", expected more than the current "
                    + now.current().partitions() + " partitions");
        }
        return KafkaPlan.ofExpansion(
                topics.at(now.current()), topics.at(now.next().orElse(now.following(count))), principal);
    }
}
