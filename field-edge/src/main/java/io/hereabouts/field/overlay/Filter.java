package io.hereabouts.field.overlay;

import io.hereabouts.model.topic.TopicFilter;
import java.util.Collection;

/**
 * A subscription as the overlay protocols see it. Immutable.
 *
 * @param topics the topic filter by which publications are routed to the subscriber
 * @param detail further conditions, such as a neighborhood, which only edges interpret and the protocols do not
 */
public record Filter(TopicFilter topics, String detail) implements Comparable<Filter> {

    public static Filter of(String topicFilter, String detail) {
        return new Filter(TopicFilter.parse(topicFilter), detail);
    }

    /** Returns whether the publication's topic name matches any of the filters. */
    public static boolean anyMatches(Collection<Filter> filters, Entry publication) {
        return filters.stream().anyMatch(filter -> filter.topics.matches(publication.name()));
    }

    /** Orders by topic filter, then by detail. The order lets a {@code HashSet} stay fast when hash codes collide. */
    @Override
    public int compareTo(Filter other) {
        int byTopics = topics.value().compareTo(other.topics.value());
        return byTopics != 0 ? byTopics : detail.compareTo(other.detail);
    }
}
