package io.hereabouts.bridge.event;

import io.hereabouts.schemas.kafka.Partitions;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;

/** The entities that one request to forget selects. */
public interface ForgottenEntities {

    /** Returns the selected entities among some moving things, as a copy. */
    List<String> among(Set<String> things);

    static ForgottenEntities only(String entity) {
        return things -> things.contains(entity) ? List.of(entity) : List.of();
    }

    /**
     * Selects the entities of one partition of {@code publications} whose ids have a prefix. Each partition has its own
     * copy of such a request, and only that copy is in order with the fixes of these entities.
     */
    static ForgottenEntities withPrefix(String prefix, int partition, int partitions) {
        // The names of publishers and of replayed things begin with a control character.
        return things -> things.stream()
                .filter(thing -> thing.startsWith(prefix) && !Character.isISOControl(thing.charAt(0)))
                .filter(thing ->
                        Partitions.partitionOf(thing.getBytes(StandardCharsets.UTF_8), partitions) == partition)
                .sorted()
                .toList();
    }
}
