package io.hereabouts.model.interest;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;

/**
 * An edge's request for the publications about the entities of a neighborhood whose topic name matches a topic filter.
 * All subscriptions of one edge with the same neighborhood, topic filter and share name use one interest. Immutable.
 *
 * @param share {@link ShareName#NONE}, or the share name of a {@link Group}. Each publication goes to only one of the
 *     edges that have an interest in the same group.
 */
public record Interest(NeighborhoodId neighborhood, TopicFilter topicFilter, ShareName share, EdgeId edge) {

    /** Creates an interest that is not shared. */
    public Interest(NeighborhoodId neighborhood, TopicFilter topicFilter, EdgeId edge) {
        this(neighborhood, topicFilter, ShareName.NONE, edge);
    }

    public boolean isShared() {
        return !share.isNone();
    }

    /**
     * Returns whether routers read this interest directly from the Kafka topic {@code interests}, and not from
     * {@code filters}. That is true of unshared interests in {@code *} (plain subscriptions) or in a region.
     */
    public boolean isDirect() {
        return !neighborhood.hasMembers() && !isShared();
    }

    /** Returns the topic filter together with the share name. */
    public SubscribedFilter filter() {
        return new SubscribedFilter(share, topicFilter);
    }

    /**
     * Returns the shared subscription group to which this interest belongs.
     *
     * @throws IllegalArgumentException if the interest is not shared
     */
    public Group group() {
        return new Group(neighborhood, filter());
    }
}
