package io.hereabouts.edgeapi;

import org.jspecify.annotations.Nullable;

/**
 * A message that an edge has received without an entity, although no rule says that it needs none. Immutable.
 *
 * @param count about how many messages this message stands for, which had the same or a similar topic name
 * @param failure null if no publish rule matches the message
 */
public record Unrecognized(SampleMessage message, long count, @Nullable Failure failure) {

    /**
     * The reason why the publish rule that matches a message has derived no entity from it.
     *
     * @param pattern the {@code topic} of the rule
     */
    public record Failure(String pattern, String reason) {}
}
