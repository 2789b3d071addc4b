package io.hereabouts.field.group;

import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.mqtt.SystemTopics;
import java.util.Base64;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A persistent session as its edge announces it to the group. To the overlay protocol, the session is a subscriber with
 * one filter for the header and one for each subscription. Immutable.
 *
 * @param subscriptions filters whose detail is a stored subscription in Base64
 */
record Announcement(Header header, Set<Filter> subscriptions) {
    private static final TopicFilter HEADER = TopicFilter.parse(SystemTopics.ROOT + "session");

    /**
     * The edge and the attributes of a session.
     *
     * @param user the owner of the client id, or an empty list if there is none; a list because {@link Codec} allows no
     *     null
     */
    record Header(String edge, List<String> user, String aclDigest, long expirySeconds, boolean connected) {
        static Header of(EdgeId edge, @Nullable String user, String aclDigest, long expirySeconds, boolean connected) {
            return new Header(edge.value(), Stream.ofNullable(user).toList(), aclDigest, expirySeconds, connected);
        }

        @Nullable
        String owner() {
            return user.isEmpty() ? null : user.get(0);
        }
    }

    /**
     * Decodes the result of {@link #toFilters}. Returns empty if there is no header, which means that the session has
     * ended.
     *
     * @throws IllegalArgumentException if the header is malformed
     */
    static Optional<Announcement> of(Set<Filter> filters) {
        Header header = null;
        Set<Filter> subscriptions = new LinkedHashSet<>();
        for (Filter filter : filters) {
            if (filter.topics().equals(HEADER)) {
                header = Codec.decode(Base64.getDecoder().decode(filter.detail()), Header.class);
                EdgeId.of(header.edge);
            } else {
                subscriptions.add(filter);
            }
        }
        return header == null ? Optional.empty() : Optional.of(new Announcement(header, subscriptions));
    }

    Set<Filter> toFilters() {
        Set<Filter> filters = new LinkedHashSet<>();
        filters.add(new Filter(HEADER, Base64.getEncoder().encodeToString(Codec.encode(header))));
        filters.addAll(subscriptions);
        return filters;
    }

    EdgeId edge() {
        return EdgeId.of(header.edge);
    }
}
