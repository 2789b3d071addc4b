package io.hereabouts.overlay;

import io.hereabouts.model.topic.TopicFilter;
import java.util.Collection;

/**
 * One of the filters of a subscriber. Immutable.
 *
 * @param topics the publications that are routed for it
 * @param detail means nothing to a protocol: the subscriber's edge makes the exact tests
 */
public record Filter(TopicFilter topics, String detail) implements Comparable<Filter> {

    public static Filter of(String topicFilter, String detail) {
        return new Filter(TopicFilter.parse(topicFilter), detail);
    }

    /** Whether one of the filters matches the publication. */
    public static boolean anyMatches(Collection<Filter> filters, Entry publication) {
        return filters.stream().anyMatch(filter -> filter.topics.matches(publication.name()));
    }

    /** Orders by topic filter, then by detail. A hash set needs an order to stay fast when hash codes collide. */
    @Override
    public int compareTo(Filter other) {
        int byTopics = topics.value().compareTo(other.topics.value());
        return byTopics != 0 ? byTopics : detail.compareTo(other.detail);
    }
}
