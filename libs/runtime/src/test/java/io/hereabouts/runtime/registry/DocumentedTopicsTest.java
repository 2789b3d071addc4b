package io.hereabouts.runtime.registry;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.schemas.record.SchemaIds;
import io.hereabouts.testkit.docs.GeneratedSection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.TopicConfig;
import org.junit.jupiter.api.Test;

/** Renders the table of Kafka topics from {@link TopicCatalogue} and from the subjects of the schema registry. */
class DocumentedTopicsTest {
    /** A value of {@code topics.partitions} that differs from every fixed partition count. */
    private static final int PARTITIONS = 97;

    private static final EdgeId EDGE = EdgeId.of("example");
    private static final TopicCatalogue TOPICS = new TopicCatalogue("", PARTITIONS, (short) 1, Duration.ofDays(1));

    private static final Map<String, String> CONTENTS = Map.ofEntries(
            Map.entry(TOPICS.publications(), "every published message"),
            Map.entry(TOPICS.filters(), "resolved neighborhoods, for the routers"),
            Map.entry(TOPICS.interests(), "the subscriptions that each edge needs"),
            Map.entry(TOPICS.entities(), "the world model"),
            Map.entry(TOPICS.sessions(), "MQTT sessions"),
            Map.entry(TOPICS.retained(), "retained messages"),
            Map.entry(TOPICS.state(), "the latest state of each entity"),
            Map.entry(TOPICS.events(), "events such as enter and silent"),
            Map.entry(TOPICS.contributions(), "the values of the members of aggregates"),
            Map.entry(TOPICS.feeds(), "the items that sources have published from HTTP feeds"),
            Map.entry(TOPICS.webhookTests(), "test events and their results"),
            Map.entry(TOPICS.edges(), "the lease of each edge"),
            Map.entry(TOPICS.rules(), "the last versions of the rules; which world model is used"),
            Map.entry(TOPICS.generations(), "the state of a partition expansion"),
            Map.entry(TOPICS.releases(), "the schemas, the oldest usable release, and the running processes"),
            Map.entry(TOPICS.logEnds(), "the end of each partition, to detect log truncation"),
            Map.entry(TOPICS.deadLetters(), "records that could not be processed"),
            Map.entry(TOPICS.deliveries(EDGE), "the messages for one edge"),
            Map.entry(TOPICS.trackerChangelog().name(), "the trackers' state store"),
            Map.entry(TOPICS.aggregatorChangelog().name(), "the last result of each aggregate"));

    @Test
    void shouldListEveryKafkaTopic() {
        String rows = Stream.of(TOPICS.fixed(), List.of(TOPICS.deliveriesOf(EDGE)), TOPICS.changelogs())
                .flatMap(List::stream)
                .map(DocumentedTopicsTest::row)
                .collect(joining("\n"));

        GeneratedSection.verify(
                "docs/reference/kafka-topics.md",
                "kafka-topics",
                "| Kafka topic | content | partitions | cleanup policy | record types |\n|---|---|---|---|---|\n"
                        + rows);
    }

    private static String row(TopicSpec topic) {
        return "| `%s` | %s | %s | %s | %s |"
                .formatted(
                        topic.name().replace(EDGE.value(), "<edge>"),
                        requireNonNull(CONTENTS.get(topic.name()), "Describe " + topic.name() + " in CONTENTS"),
                        topic.partitions() == PARTITIONS ? "*n*" : topic.partitions(),
                        topic.settings().get(TopicConfig.CLEANUP_POLICY_CONFIG),
                        Subject.named(topic.name() + Subject.SUFFIX, "")
                                .map(DocumentedTopicsTest::recordTypes)
                                .orElse("no schema"));
    }

    private static String recordTypes(Subject subject) {
        return subject.types().stream()
                .map(id -> requireNonNull(SchemaIds.all().get(id)).getName())
                .collect(joining(", "));
    }
}
