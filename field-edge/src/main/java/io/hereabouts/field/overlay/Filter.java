package io.hereabouts.field.overlay;

import io.hereabouts.model.topic.TopicFilter;
import java.util.Collection;
import java.util.function.Predicate;

/**
 * A subscription as the overlay protocols see it. Immutable.
 *
 * @param topics the topic filter by which publications are routed to the subscriber
 * @param detail further conditions, such as a content filter, which only the {@link Protocol.Host} interprets
 */
public record Filter(TopicFilter topics, String detail) implements Comparable<Filter> {

    public static Filter of(String topicFilter, String detail) {
        return new Filter(TopicFilter.parse(topicFilter), detail);
    }

    /**
     * Returns whether any of the filters matches the publication's topic name and accepts its content.
     *
     * @param content the result of {@link Protocol.Host#mayAccept} for the publication
     */
    public static boolean anyMatches(Collection<Filter> filters, Entry publication, Predicate<Filter> content) {
        return filters.stream().anyMatch(filter -> filter.topics.matches(publication.name()) && content.test(filter));
    }

    /** Orders by topic filter, then by detail. The order lets a {@code HashSet} stay fast when hash codes collide. */
    @Override
    public int compareTo(Filter other) {
        int byTopics = topics.value().compareTo(other.topics.value());
        return byTopics != 0 ? byTopics : detail.compareTo(other.detail);
    }
}
