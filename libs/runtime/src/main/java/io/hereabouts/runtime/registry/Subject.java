package io.hereabouts.runtime.registry;

import io.hereabouts.schemas.record.SchemaIds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.avro.Schema;
import org.apache.avro.SchemaNormalization;

/**
 * A subject of the schema registry: the schemas of the record values in one Kafka topic of Hereabouts. The version of a
 * schema is its id minus {@link SchemaIds#BASE}, so a version means the same schema in every release. Immutable.
 *
 * @param name {@code <Kafka topic>-value}, following Confluent's TopicNameStrategy
 * @param types the current schema id of each record type in the Kafka topic, with the main type first
 */
record Subject(String name, List<Integer> types) {

    static final String SUFFIX = "-value";

    /**
     * The schema ids of the record types in each Kafka topic. The key is a regular expression for the name of the Kafka
     * topic without its prefix.
     */
    private static final Map<String, List<Integer>> TYPES = Map.ofEntries(
            Map.entry("publications(\\.g\\d+)?|retained|events", List.of(SchemaIds.PUBLICATION)),
            Map.entry("interests", List.of(SchemaIds.INTEREST_REQUEST)),
            Map.entry(
                    "filters(\\.g\\d+)?",
                    List.of(SchemaIds.SLICE, SchemaIds.FILTER_INTEREST, SchemaIds.OWNER, SchemaIds.BARRIER)),
            Map.entry(
                    "deliveries\\..+",
                    List.of(SchemaIds.DELIVERY, SchemaIds.RESOLVED, SchemaIds.APPLIED, SchemaIds.NEIGHBORHOOD_STATUS)),
            Map.entry(
                    "sessions",
                    List.of(
                            SchemaIds.SESSION_CLAIM,
                            SchemaIds.SESSION_CURSOR,
                            SchemaIds.STORED_SUBSCRIPTION,
                            SchemaIds.WILL,
                            SchemaIds.QUEUE_PAGE,
                            SchemaIds.TRACK_PAGE,
                            SchemaIds.EDGE_CHECKPOINT,
                            SchemaIds.UPLOAD_WATERMARK,
                            SchemaIds.STORED_ADMISSION)),
            Map.entry("edges", List.of(SchemaIds.EDGE_LEASE, SchemaIds.EDGE_REMOVAL, SchemaIds.UPTIME_CHECKPOINT)),
            Map.entry("entities", List.of(SchemaIds.ENTITY)),
            Map.entry("state", List.of(SchemaIds.ENTITY_STATE)),
            Map.entry("contributions", List.of(SchemaIds.CONTRIBUTION)),
            Map.entry("tracker(\\.g\\d+)?-entities-changelog", List.of(SchemaIds.TRACKED_ENTITY)),
            Map.entry("webhook-tests", List.of(SchemaIds.WEBHOOK_TEST_MESSAGE)),
            Map.entry("generations", List.of(SchemaIds.PARTITION_EXPANSION_STATE)));

    /**
     * Returns the subject with this name, even if its Kafka topic does not exist yet. Returns empty if the name does
     * not belong to a Kafka topic of Hereabouts.
     */
    static Optional<Subject> named(String name, String topicPrefix) {
        return TYPES.entrySet().stream()
                .filter(topic -> name.matches(Pattern.quote(topicPrefix) + "(" + topic.getKey() + ")" + SUFFIX))
                .map(topic -> new Subject(name, topic.getValue()))
                .findAny();
    }

    static int versionOf(int id) {
        return id - SchemaIds.BASE;
    }

    /**
     * Returns all schema ids of this subject in ascending order. They include the ids that only earlier or later
     * releases write.
     */
    List<Integer> ids() {
        return SchemaIds.all().entrySet().stream()
                .filter(schema -> types.contains(SchemaIds.currentId(schema.getValue())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** Returns the schema id with which this release writes the subject's main record type. */
    int latest() {
        return types.get(0);
    }

    /**
     * Returns the id of this subject's schema that equals the given schema, or empty if there is none. Schemas are
     * compared in Avro's Parsing Canonical Form, which ignores documentation and Java-specific properties.
     */
    Optional<Integer> idOf(Schema schema) {
        String form = SchemaNormalization.toParsingForm(schema);
        return ids().stream()
                .filter(id -> SchemaNormalization.toParsingForm(SchemaIds.all().get(id))
                        .equals(form))
                .findFirst();
    }
}
