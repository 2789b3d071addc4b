package io.hereabouts.runtime.registry;

import io.hereabouts.schemas.record.SchemaIds;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.regex.Pattern;
import org.apache.avro.Schema;
import org.apache.avro.SchemaNormalization;

/**
 * The schemas of the values in one of our Kafka topics. A schema's version is its id less {@link SchemaIds#BASE}, so
 * it is the same in every release. Immutable.
 *
 * @param name {@code <Kafka topic>-value}, as Confluent's TopicNameStrategy has it
 * @param types the current id of each record type, the main one first
 */
record Subject(String name, List<Integer> types) {

    static final String SUFFIX = "-value";

    private static final SortedMap<Integer, Schema> SCHEMAS = SchemaIds.all();

    /** By a pattern for the name of the Kafka topic, without the prefix. */
    private static final Map<String, List<Integer>> TYPES = Map.of(
            "publications(\\.g\\d+)?|retained|events", List.of(SchemaIds.PUBLICATION),
            "interests", List.of(SchemaIds.INTEREST_REQUEST),
            "filters(\\.g\\d+)?",
                    List.of(SchemaIds.SLICE, SchemaIds.FILTER_INTEREST, SchemaIds.OWNER, SchemaIds.BARRIER),
            "deliveries\\..+",
                    List.of(SchemaIds.DELIVERY, SchemaIds.RESOLVED, SchemaIds.APPLIED, SchemaIds.NEIGHBORHOOD_STATUS),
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
                            SchemaIds.STORED_ADMISSION),
            "edges", List.of(SchemaIds.EDGE_LEASE, SchemaIds.EDGE_REMOVAL),
            "entities", List.of(SchemaIds.ENTITY),
            "state", List.of(SchemaIds.ENTITY_STATE),
            "tracker(\\.g\\d+)?-entities-changelog", List.of(SchemaIds.TRACKED_ENTITY),
            "generations", List.of(SchemaIds.PARTITION_EXPANSION_STATE));

    /** The subject of this name, whether or not its Kafka topic exists yet; empty if it is none of ours. */
    static Optional<Subject> named(String name, String topicPrefix) {
        return TYPES.entrySet().stream()
                .filter(topic -> name.matches(Pattern.quote(topicPrefix) + "(" + topic.getKey() + ")" + SUFFIX))
                .map(topic -> new Subject(name, topic.getValue()))
                .findAny();
    }

    static int versionOf(int id) {
        return id - SchemaIds.BASE;
    }

    /** All ids of its record types, the retired and the next ones included; ascending. */
    List<Integer> ids() {
        return SCHEMAS.entrySet().stream()
                .filter(schema -> types.contains(SchemaIds.currentId(schema.getValue())))
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The id that this release writes the main record type with. Never a next one, which neighbors may not know. */
    int latest() {
        return types.get(0);
    }

    /** The id of the schema with the same Parsing Canonical Form: documentation and hints for Java do not count. */
    Optional<Integer> idOf(Schema schema) {
        String form = SchemaNormalization.toParsingForm(schema);
        return ids().stream()
                .filter(id -> SchemaNormalization.toParsingForm(SCHEMAS.get(id)).equals(form))
                .findFirst();
    }
}
