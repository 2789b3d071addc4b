package io.hereabouts.model.interest;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;

/**
 * A shared subscription group: all subscriptions, on any edge, with the same share name, topic filter and neighborhood.
 * Each matching publication goes to one member of the group. Immutable.
 *
 * @param neighborhood {@link NeighborhoodId#EVERYWHERE} for subscriptions without a neighborhood
 * @param filter the topic filter and the share name, which must not be empty
 */
public record Group(NeighborhoodId neighborhood, SubscribedFilter filter) {

    public Group {
        if (filter.share().isNone()) {
            throw new IllegalArgumentException("no group: " + filter + " in neighborhood " + neighborhood);
        }
    }

    /**
     * Returns the 8 bytes of a SHA-256 that identify this group in deliveries, in place of a neighborhood's handle. One
     * edge cannot serve two groups that have the same handle.
     */
    public long handle() {
        return id().handle();
    }

    /** Returns the interest that an edge registers if it has members of this group. */
    public Interest interestOf(EdgeId edge) {
        return new Interest(neighborhood, filter.topicFilter(), filter.share(), edge);
    }

    /**
     * Returns an id for this group in the format of a neighborhood id. It differs from the id of every neighborhood,
     * because the hashed text is not a descriptor.
     */
    public NeighborhoodId id() {
        return NeighborhoodId.ofCanonical(neighborhood.value() + "|" + filter.text());
    }
}
