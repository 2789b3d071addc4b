package io.hereabouts.rules.device;

import io.hereabouts.model.topic.TopicName;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The publications that a mapping with {@code to} makes of one input. Immutable, if nobody changes the payloads.
 *
 * @param publications in the order of their times; those without a time come last, in the order of their items
 * @param problems why items, or the whole input, gave no publication
 */
public record Derivation(List<Derived> publications, List<Problem> problems) {

    /**
     * A derived publication.
     *
     * @param index the position of its item in the list of {@code each}, from 0; null without {@code each}
     * @param payload JSON in UTF-8
     * @param missingFields for each of the {@code fields} that was left out, the reason
     */
    public record Derived(
            @Nullable Integer index,
            TopicName topic,
            ByteBuffer payload,
            Metadata metadata,
            Map<String, String> missingFields) {}

    /**
     * The reason why an item was left out.
     *
     * @param index the position of the item, from 0; null if the problem concerns the whole input
     * @param key {@code payload}, {@code each}, {@code to} or {@code entity}
     * @param items how many items were left out for this reason, which are consecutive; 1 for the whole input
     */
    public record Problem(@Nullable Integer index, String key, String reason, int items) {}
}
