package io.hereabouts.connectors.replay.kafka;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The published entities that the world model lacks.
 *
 * @param areAll whether the world model has none of the published entities
 * @param idsOfWorld some other ids of the world model
 */
public record UnknownEntities(List<String> ids, boolean areAll, Set<String> idsOfWorld) {

    /** The maximum number of the world model's ids that are kept in memory, to choose an example. */
    private static final int MAX_EXAMPLES = 100_000;

    /** Reads the whole Kafka topic {@code entities}. Returns nothing if the world model is empty. */
    public static Optional<UnknownEntities> among(
            Collection<String> entities, KafkaConnection kafka, TopicCatalogue topics) {
        Set<String> published = new LinkedHashSet<>(entities);
        Set<String> known = new HashSet<>();
        Set<String> others = new LinkedHashSet<>();
        TopicReader.readAll(kafka, topics.entities(), record -> {
            String id = new String(record.key(), StandardCharsets.UTF_8);
            Set<String> ids = published.contains(id) ? known : others;
            if (record.value() == null) {
                ids.remove(id);
            } else if (ids.size() < MAX_EXAMPLES) {
                ids.add(id);
            }
        });
        published.removeAll(known);
        return known.isEmpty() && others.isEmpty()
                ? Optional.empty()
                : Optional.of(new UnknownEntities(List.copyOf(published), known.isEmpty(), others));
    }

    /** Compares the first id with a similar id of the world model. Requires {@link #areAll}. */
    public String adviceOnMapping() {
        String example = ids.get(0);
        String ofWorld = idsOfWorld.stream()
                .filter(id -> id.endsWith(example) || example.endsWith(id) || id.equalsIgnoreCase(example))
                .findFirst()
                .orElse(idsOfWorld.iterator().next());
        return "The mapping makes ids such as '" + example + "', and the world model has ids such as '" + ofWorld
                + "'; check \"entity\" in the mapping";
    }
}
