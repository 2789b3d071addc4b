package io.hereabouts.cli.topics;

import io.hereabouts.cli.common.FailedException;
import io.hereabouts.cli.common.Findings;
import io.hereabouts.cli.common.KafkaDiagnosis;
import io.hereabouts.cli.common.SettingsOptions;
import io.hereabouts.cli.common.WorldAccess;
import io.hereabouts.cli.launcher.ExistingTopics;
import io.hereabouts.runtime.kafka.Changelogs;
import io.hereabouts.runtime.kafka.Durability;
import io.hereabouts.runtime.kafka.DurableTopics;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.runtime.release.ReleasesTopic;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.errors.AuthorizationException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

@Command(
        name = "topics",
        description = "Creates, checks, lists and expands the Kafka topics.",
        subcommands = {
            TopicsCommand.Init.class,
            TopicsCommand.Check.class,
            TopicsPlanCommand.class,
            TopicsExpandCommand.class
        },
        footer = "hereabouts topics init --kafka kafka-1:9092")
public final class TopicsCommand {

    @Command(
            name = "init",
            description = {
                "Creates the Kafka topics that are missing.",
                "Existing Kafka topics get topics.retention and topics.sync, and are checked. The exit code is 1"
                        + " if a Kafka topic has a configuration that endangers data."
            },
            footer = "hereabouts topics init --kafka kafka-1:9092 --partitions 24")
    static final class Init implements Callable<Integer> {

        @Mixin
        private SettingsOptions options;

        @Option(
                names = "--partitions",
                paramLabel = "N",
                description = "number of partitions of the Kafka topics publications and filters; default: the setting"
                        + " topics.partitions")
        private int partitions;

        @Mixin
        private EdgeIdsOption edges;

        @Mixin
        private Findings findings;

        @Spec
        private CommandSpec spec;

        @Override
        public Integer call() throws Exception {
            StackSettings settings =
                    options.load(partitions == 0 ? Map.of() : Map.of("topics.partitions", String.valueOf(partitions)));
            TopicCatalogue topics = WorldAccess.topics(settings);
            ExistingTopics.requirePartitions(settings, topics);
            ReleasesTopic releases = new ReleasesTopic(Settings.kafka(settings), topics);
            releases.checkForWriting();
            List<String> warnings = new ArrayList<>();
            try (TopicAdmin admin = new TopicAdmin(Settings.kafka(settings), topics, warnings::add)) {
                TopicCatalogue current = admin.currentCatalogue();
                List<TopicSpec> further = new ArrayList<>(edges.deliveries(current));
                further.addAll(current.changelogs());
                List<String> created = create(admin, current.fixed());
                List<TopicSpec> existing = without(created, admin.installed());
                admin.applyRetention(existing, settings.topics().retention().isPresent());
                DurableTopics.apply(Settings.kafka(settings), topics, warnings::add);
                List<String> errors = admin.check(existing);
                // The changelogs must not be created with a number of partitions that the check has found wrong.
                if (errors.isEmpty()) {
                    create(admin, further);
                    releases.announce();
                    admin.lockOutEarlierReleases();
                }
                return report(errors, warnings, findings);
            } catch (ExecutionException | TimeoutException e) {
                throw explained(e, topics);
            }
        }

        private List<String> create(TopicAdmin admin, List<TopicSpec> topics)
                throws InterruptedException, ExecutionException {
            List<String> created = admin.create(topics);
            created.forEach(name -> spec.commandLine().getErr().println("created " + name));
            return created;
        }

        private static List<TopicSpec> without(List<String> names, List<TopicSpec> topics) {
            return topics.stream()
                    .filter(topic -> !names.contains(topic.name()))
                    .toList();
        }
    }

    @Command(
            name = "check",
            description = {
                "Checks the configuration of the Kafka topics.",
                "Also warns about Kafka settings that can lose acknowledged data. The exit code is 1 if a"
                        + " Kafka topic is missing or has a configuration that endangers data."
            },
            footer = "hereabouts topics check --kafka kafka-1:9092")
    static final class Check implements Callable<Integer> {

        @Mixin
        private SettingsOptions options;

        @Mixin
        private Findings findings;

        @Override
        public Integer call() throws Exception {
            StackSettings settings = options.load();
            TopicCatalogue topics = WorldAccess.topics(settings);
            List<String> warnings = new ArrayList<>();
            try (TopicAdmin admin = new TopicAdmin(Settings.kafka(settings), topics, warnings::add)) {
                Durability.warnings(Settings.kafka(settings), topics).forEach(findings::warn);
                List<String> errors = new ArrayList<>(admin.check(admin.installed()));
                errors.addAll(Changelogs.unavailable(Settings.kafka(settings), admin.currentCatalogue()));
                return report(errors, warnings, findings);
            } catch (ExecutionException | TimeoutException e) {
                throw explained(e, topics);
            }
        }
    }

    /** Adds the remedy to a failure that a missing ACL has caused, and returns any other failure unchanged. */
    private static Exception explained(Exception failure, TopicCatalogue topics) {
        return Causes.isCausedBy(failure, AuthorizationException.class)
                ? new FailedException("not authorized to read the Kafka topics or their configuration; "
                        + KafkaDiagnosis.aclAdvice(topics))
                : failure;
    }

    private static int report(List<String> errors, List<String> warnings, Findings findings) {
        warnings.forEach(findings::warn);
        String success = warnings.isEmpty() ? "all Kafka topics are correct" : "all Kafka topics are usable";
        return findings.report(errors, errors.isEmpty() ? List.of(success) : errors, errors.isEmpty());
    }
}
