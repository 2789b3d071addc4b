package io.hereabouts.bridge.security;

import io.hereabouts.bridge.subscription.SystemTopics;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.model.topic.TopicFilter;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The access control list of one client. An action is allowed only if one of the grants covers it. Immutable; two ACLs
 * are equal if their grants are equal.
 */
public final class Acl {

    record Publish(List<TopicFilter> topics, PublishScope about) {
        Publish {
            topics = List.copyOf(topics);
        }

        private String canonical() {
            return Canonical.text("publish", Stream.of(text(topics), about.canonical()));
        }
    }

    /** @param geofences whether subscriptions may have a geofence; a small geofence reveals where a publisher is */
    record Subscribe(List<TopicFilter> topics, SubscribeScope within, boolean geofences) {
        Subscribe {
            topics = List.copyOf(topics);
        }

        /**
         * Whether the neighborhood has a moving stage that the client has chosen, and that this grant does not name.
         * Such a stage reveals as much as a geofence.
         */
        private boolean isOwnMovingStage(Optional<NeighborhoodDescriptor> requested) {
            return requested.flatMap(NeighborhoodDescriptor::movingStage).isPresent()
                    && !(within instanceof SubscribeScope.Some some
                            && some.neighborhoods()
                                    .contains(requested.orElseThrow().id()));
        }

        private String canonical() {
            return Canonical.text(
                    geofences ? "subscribe with geofences" : "subscribe", Stream.of(text(topics), within.canonical()));
        }
    }

    private final List<Publish> publishing;
    private final List<Subscribe> subscribing;
    private final Optional<Location> pinned;
    private final boolean relays;

    Acl(List<Publish> publishing, List<Subscribe> subscribing, Optional<Location> pinned, boolean relays) {
        this.relays = relays;
        this.pinned = pinned;
        this.publishing = List.copyOf(publishing);
        this.subscribing = List.copyOf(subscribing);
    }

    /** Whether some grant could allow a PUBLISH to this topic name. It is asked before the message is parsed. */
    public boolean hasPublishGrantOn(String topic) {
        return publishing.stream().anyMatch(grant -> grant.topics().stream().anyMatch(filter -> filter.matches(topic)));
    }

    /**
     * Whether the client may publish.
     *
     * @param topic a valid topic name, as subscribers will see it
     * @param entity the entity that the publication is about, if any
     */
    public boolean mayPublish(String topic, Optional<EntityId> entity, EntityLookup lookup) {
        for (Publish grant : publishing) {
            if (grant.topics().stream().anyMatch(filter -> filter.matches(topic))
                    && grant.about().covers(entity, lookup)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether the client may subscribe.
     *
     * @param topicFilter the topic filter without {@code $share/group/}
     * @param neighborhood empty for a plain subscription
     * @param geofence whether the subscription has a geofence
     */
    public boolean maySubscribe(
            TopicFilter topicFilter, Optional<NeighborhoodDescriptor> neighborhood, boolean geofence) {
        return subscribeGrants(topicFilter, geofence)
                .anyMatch(grant -> grant.within().covers(neighborhood)
                        && (grant.geofences() || !grant.isOwnMovingStage(neighborhood)));
    }

    /** Whether the client may subscribe to this topic name without a neighborhood. */
    public boolean mayReadTopic(String topic) {
        return subscribing.stream()
                .anyMatch(grant -> grant.within().covers(Optional.empty())
                        && grant.topics().stream().anyMatch(filter -> filter.matches(topic)));
    }

    /** Whether {@link #maySubscribe} can be true for some neighborhood. It is asked before a SUBSCRIBE is parsed. */
    public boolean hasSubscribeGrantOn(TopicFilter topicFilter, boolean geofence) {
        return subscribeGrants(topicFilter, geofence).findAny().isPresent();
    }

    private Stream<Subscribe> subscribeGrants(TopicFilter topicFilter, boolean geofence) {
        boolean membersOnly = relays && topicFilter.equals(SystemTopics.ACCESS);
        return subscribing.stream()
                .filter(grant -> grant.geofences() || !geofence)
                .filter(grant -> membersOnly
                        || grant.topics().stream().anyMatch(granted -> Coverage.covers(granted, topicFilter)));
    }

    /**
     * Whether the client's events may depend on fixes outside the neighborhood's moving stage, if it has one. That
     * needs a grant that lets the client choose the area, because a grant that names the neighborhood ends at its
     * border.
     */
    boolean mayTestFixesOutside(TopicFilter topicFilter, Optional<NeighborhoodDescriptor> neighborhood) {
        return neighborhood.flatMap(NeighborhoodDescriptor::movingStage).isEmpty()
                || subscribing.stream()
                        .anyMatch(grant -> grant.geofences()
                                && grant.isOwnMovingStage(neighborhood)
                                && grant.within().covers(neighborhood)
                                && grant.topics().stream().anyMatch(granted -> Coverage.covers(granted, topicFilter)));
    }

    /**
     * Returns a SHA-256 digest of the user and this ACL, in hex digits. The digest is stable across restarts, and does
     * not depend on the order of grants in the security file or on the names of roles.
     *
     * @param user empty for an anonymous client
     */
    public String digest(Optional<String> user) {
        String text = Canonical.text(
                "session",
                Stream.of(
                        Canonical.text(
                                "user"
                                        + pinned.map(location -> " at " + location)
                                                .orElse(""),
                                user.stream()),
                        Canonical.text("publishing", publishing.stream().map(Publish::canonical)),
                        Canonical.text("subscribing", subscribing.stream().map(Subscribe::canonical))));
        return Sha256.hex(text);
    }

    /** Whether the client may be a field edge. */
    public boolean relays() {
        return relays;
    }

    /** The location at which the security file pins the client. A pinned client may not report a location. */
    public Optional<Location> pinned() {
        return pinned;
    }

    private static String text(List<TopicFilter> topics) {
        return Canonical.text("topics", topics.stream().map(TopicFilter::value));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Acl that
                && publishing.equals(that.publishing)
                && subscribing.equals(that.subscribing)
                && pinned.equals(that.pinned)
                && relays == that.relays;
    }

    @Override
    public int hashCode() {
        return 31 * publishing.hashCode() + subscribing.hashCode();
    }
}
