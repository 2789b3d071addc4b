package io.hereabouts.security;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.mqtt.SystemTopics;
import io.hereabouts.security.ConstraintFacts.Feature;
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
            return CanonicalText.text("publish", Stream.of(text(topics), about.canonical()));
        }
    }

    /**
     * A grant to subscribe to topic filters within a scope of neighborhoods.
     *
     * @param geofences whether subscriptions may have a geofence. This needs its own permission, because a small
     *     geofence reveals where a publisher is.
     */
    record Subscribe(List<TopicFilter> topics, SubscribeScope within, boolean geofences) {
        Subscribe {
            topics = List.copyOf(topics);
        }

        /**
         * Returns whether this grant allows the selection on its topics. A moving stage that the client has chosen
         * itself reveals as much about publishers as a geofence does. A grant that names a neighborhood with a moving
         * stage covers only the fixes (position reports) inside the area of that stage.
         */
        private boolean covers(ConstraintFacts requested) {
            if (!within.covers(requested) || (requested.has(Feature.GEOFENCE) && !geofences)) {
                return false;
            }
            boolean isNamed = within instanceof SubscribeScope.Some some
                    && !some.neighborhoods().isEmpty();
            return !requested.has(Feature.MOVING_STAGE)
                    || (isNamed ? !requested.has(Feature.FIXES_OUTSIDE) : geofences);
        }

        private String canonical() {
            return CanonicalText.text(
                    geofences ? "subscribe with geofences" : "subscribe", Stream.of(text(topics), within.canonical()));
        }
    }

    /** The ACL that allows nothing. */
    public static final Acl NONE = new Acl(List.of(), List.of(), Optional.empty(), /* relays= */ false);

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

    /**
     * Returns whether any publish grant matches this topic name, whatever the entity is. This cheap check runs before
     * the message is parsed.
     */
    public boolean hasPublishGrantOn(String topic) {
        return publishing.stream().anyMatch(grant -> grant.topics().stream().anyMatch(filter -> filter.matches(topic)));
    }

    /**
     * Returns whether the client may publish a message.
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
     * Returns whether the client may make a subscription.
     *
     * @param topicFilter the topic filter without {@code $share/group/}
     */
    public boolean maySubscribe(TopicFilter topicFilter, ConstraintFacts selection) {
        return subscribeGrants(topicFilter, /* geofence= */ false).anyMatch(grant -> grant.covers(selection));
    }

    /** Returns whether the client may read this topic name through a subscription with this selection. */
    public boolean mayRead(String topic, ConstraintFacts selection) {
        for (Subscribe grant : subscribing) {
            for (TopicFilter granted : grant.topics()) {
                if (granted.matches(topic) && grant.covers(selection)) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Returns whether any subscribe grant covers this topic filter, whatever the neighborhood is. This cheap check runs
     * before the user properties of a SUBSCRIBE are parsed.
     *
     * @param geofence whether the subscription has a geofence
     */
    public boolean hasSubscribeGrantOn(TopicFilter topicFilter, boolean geofence) {
        return subscribeGrants(topicFilter, geofence).findAny().isPresent();
    }

    private Stream<Subscribe> subscribeGrants(TopicFilter topicFilter, boolean geofence) {
        boolean membersOnly = relays && topicFilter.equals(SystemTopics.ACCESS);
        return subscribing.stream()
                .filter(grant -> grant.geofences() || !geofence)
                .filter(grant -> membersOnly
                        || grant.topics().stream().anyMatch(granted -> FilterCoverage.covers(granted, topicFilter)));
    }

    /**
     * Returns a SHA-256 digest of the user and this ACL, in hex digits. The digest is stable across restarts, and does
     * not depend on the order of grants in the security file or on the names of roles.
     *
     * @param user empty for an anonymous client
     */
    public String digest(Optional<String> user) {
        String text = CanonicalText.text(
                "session",
                Stream.of(
                        CanonicalText.text(
                                "user"
                                        + pinned.map(location -> " at " + location)
                                                .orElse(""),
                                user.stream()),
                        CanonicalText.text("publishing", publishing.stream().map(Publish::canonical)),
                        CanonicalText.text("subscribing", subscribing.stream().map(Subscribe::canonical))));
        return Sha256.hex(text);
    }

    /** Returns whether the client may publish or subscribe to anything. Otherwise it may not connect to an edge. */
    public boolean hasGrants() {
        return !publishing.isEmpty() || !subscribing.isEmpty();
    }

    /** Returns whether the client may connect as a field edge. */
    public boolean relays() {
        return relays;
    }

    /**
     * Returns the fixed location that the security file sets for the client, if any. A client with a fixed location may
     * not report another one.
     */
    public Optional<Location> pinned() {
        return pinned;
    }

    private static String text(List<TopicFilter> topics) {
        return CanonicalText.text("topics", topics.stream().map(TopicFilter::value));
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
