package io.hereabouts.cli.topics;

import io.hereabouts.runtime.kafka.DurableTopics;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.ShellWords;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The Kafka topics and ACLs that those who run Kafka must create for Hereabouts. The names of the fields are the keys
 * of {@code topics plan --json}. Immutable.
 *
 * @param principal the Kafka user of Hereabouts, such as {@code User:hereabouts}
 */
record KafkaPlan(List<Topic> topics, String principal, List<Acl> acls) {

    /**
     * A Kafka topic to create.
     *
     * @param durability the settings without which the power cut of a broker loses acknowledged data
     * @param tuning the settings that may be left out
     */
    record Topic(
            String name,
            int partitions,
            int replication,
            Map<String, String> required,
            Map<String, String> durability,
            Map<String, String> tuning) {}

    /**
     * The operations to allow on a resource.
     *
     * @param resource {@code topic}, {@code group}, {@code transactional-id} or {@code cluster}
     * @param pattern {@code literal} or {@code prefixed}
     */
    record Acl(String resource, String pattern, String name, List<String> operations, String purpose) {

        static Acl prefixed(String resource, String prefix, String purpose, String... operations) {
            return new Acl(resource, "prefixed", prefix, List.of(operations), purpose);
        }

        static Acl topic(String name, String purpose, String... operations) {
            return new Acl("topic", "literal", name, List.of(operations), purpose);
        }
    }

    /**
     * Returns the plan for a whole system. It does not allow Hereabouts to create topics.
     *
     * @param sinks the user's Kafka topics that sinks write to
     * @param sources the user's Kafka topics that sources read
     */
    static KafkaPlan ofInstallation(
            TopicCatalogue catalogue,
            List<TopicSpec> deliveries,
            String principal,
            List<String> sinks,
            List<String> sources) {
        String prefix = catalogue.prefix();
        List<Acl> acls = new ArrayList<>(List.of(
                Acl.prefixed(
                        "topic",
                        prefix,
                        "All processes use the topics, and check their settings.",
                        "Read",
                        "Write",
                        "Describe",
                        "DescribeConfigs"),
                Acl.prefixed(
                        "topic",
                        catalogue.deliveriesPrefix(),
                        "Edges delete the records that they have delivered.",
                        "Delete"),
                Acl.prefixed(
                        "group",
                        prefix,
                        "Routers, resolvers, trackers, recorders and sources are consumer groups.",
                        "Read",
                        "Describe"),
                Acl.prefixed(
                        "transactional-id",
                        prefix,
                        "Trackers and changes of the world model use transactions.",
                        "Write",
                        "Describe")));
        acls.add(new Acl(
                "cluster",
                "literal",
                "kafka-cluster",
                List.of("Describe", "DescribeConfigs"),
                "Processes read the free disk space, and the shortest session timeout that the brokers allow."));
        for (String internal : DurableTopics.INTERNAL) {
            acls.add(Acl.topic(
                    internal,
                    "Optional: 'topics check' verifies the replication of this topic.",
                    "Describe",
                    "DescribeConfigs"));
        }
        sinks.forEach(
                name -> acls.add(Acl.topic(name, "A sink writes this topic.", "Write", "Describe", "DescribeConfigs")));
        sources.forEach(name -> acls.add(Acl.topic(name, "A source reads this topic.", "Read", "Describe")));
        return new KafkaPlan(topics(catalogue, catalogue.fixed(), catalogue.changelogs(), deliveries), principal, acls);
    }

    /** Returns what a partition expansion needs in addition to the plan of the installation. */
    static KafkaPlan ofExpansion(TopicCatalogue current, TopicCatalogue next, String principal) {
        String deletes = "The expansion deletes this topic when it is no longer used.";
        String aborts = "'topics expand --abort' deletes this topic.";
        List<Acl> acls = List.of(
                Acl.topic(
                        current.publications(),
                        "The expansion sets max.message.bytes=1 on this topic. A resolver deletes it once it is empty.",
                        "AlterConfigs",
                        "Delete"),
                Acl.topic(current.filters(), deletes, "Delete"),
                Acl.topic(current.trackerChangelog().name(), deletes, "Delete"),
                Acl.topic(next.publications(), aborts, "Delete"),
                Acl.topic(next.filters(), aborts, "Delete"),
                Acl.topic(next.trackerChangelog().name(), aborts, "Delete"),
                Acl.prefixed("group", current.prefix(), "The expansion deletes the old consumer groups.", "Delete"));
        return new KafkaPlan(
                topics(next, next.ofGeneration(), List.of(next.trackerChangelog()), List.of()), principal, acls);
    }

    private static List<Topic> topics(
            TopicCatalogue catalogue, List<TopicSpec> shared, List<TopicSpec> changelogs, List<TopicSpec> deliveries) {
        return Stream.of(shared, changelogs, deliveries)
                .flatMap(List::stream)
                .map(topic -> new Topic(
                        topic.name(),
                        topic.partitions(),
                        catalogue.replicationFactor(),
                        topic.required(),
                        // With two replicas, only the owner of Kafka can choose between safety and availability.
                        catalogue.replicationFactor() == 2
                                ? Map.of()
                                : catalogue.durability(catalogue.replicationFactor()),
                        tuningOf(topic, catalogue)))
                .toList();
    }

    /** Adds the setting of {@link TopicAdmin#lockOutEarlierReleases}, which the planned ACLs do not let it make. */
    private static Map<String, String> tuningOf(TopicSpec topic, TopicCatalogue catalogue) {
        Map<String, String> tuning = topic.tuning();
        if (topic.name().equals(catalogue.generations())) {
            tuning.put(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, TopicAdmin.LOCK_OUT_BYTES);
        }
        return tuning;
    }

    /** Returns the lines of a shell script that carries out the plan with Kafka's tools. It can be run repeatedly. */
    List<String> script() {
        List<String> lines = new ArrayList<>(List.of(
                "#!/bin/sh",
                "# Creates the Kafka topics and ACLs of Hereabouts. The arguments are passed on to Kafka's tools:",
                "#   sh THIS-FILE --bootstrap-server kafka:9092 --command-config admin.properties",
                "set -e",
                "",
                "# Hereabouts needs these settings. A higher max.message.bytes is fine.",
                "# For a higher retention.ms, raise topics.retention."));
        for (Topic topic : topics) {
            lines.add("kafka-topics.sh \"$@\" --create --if-not-exists --topic " + topic.name() + " --partitions "
                    + topic.partitions() + " --replication-factor " + topic.replication()
                    + join(topic.required().entrySet(), " --config ")
                    + (topic.replication() > 1 ? join(topic.durability().entrySet(), " --config ") : ""));
        }
        for (Acl acl : acls) {
            lines.addAll(List.of("", "# " + acl.purpose()));
            String name = acl.resource().equals("cluster") ? "" : " " + ShellWords.quote(acl.name());
            lines.add("kafka-acls.sh \"$@\" --add --allow-principal " + ShellWords.quote(principal)
                    + join(acl.operations(), " --operation ") + " --" + acl.resource() + name
                    + " --resource-pattern-type " + acl.pattern());
        }
        if (topics.getFirst().replication() == 1) {
            lines.addAll(List.of(
                    "",
                    "# Without these settings, the power cut of a broker can lose acknowledged data.",
                    "# Offsets and transactions also need log.flush.interval.messages=1 on the broker."));
            topics.forEach(topic -> alter(topic, topic.durability()).ifPresent(lines::add));
        }
        lines.addAll(List.of("", "# Optional tuning of segments and compaction. Your topic policy may refuse it."));
        topics.forEach(topic -> alter(topic, topic.tuning()).ifPresent(lines::add));
        return lines;
    }

    /** Returns the command that applies the settings, if there are any. A refusal does not end the script. */
    private static Optional<String> alter(Topic topic, Map<String, String> settings) {
        return settings.isEmpty()
                ? Optional.empty()
                : Optional.of("kafka-configs.sh \"$@\" --alter --topic " + topic.name() + " --add-config "
                        + join(settings.entrySet(), ",").substring(1) + " || true");
    }

    /** Returns the items as one text, with {@code before} in front of each. */
    private static String join(Collection<?> items, String before) {
        return items.stream().map(item -> before + item).collect(Collectors.joining());
    }
}
