package io.hereabouts.bridge.subscription;

import io.hereabouts.model.text.Sha256;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;

/**
 * The hidden topics under which the broker keeps neighborhood subscriptions: {@code $hereabouts/n/<hash of client and
 * neighborhood-id>/<topic filter>}. Under the plain topic filter the broker itself would deliver to them publications
 * without an entity, wills and retained messages, and a second neighborhood on one topic filter would overwrite the
 * first. Each client has topics of its own, because otherwise each delivery would have to look for its client among all
 * that share a topic. Stateless.
 */
public final class HiddenTopics {

    /**
     * Prefix of the edge's own topics. Clients may not publish below it, and may subscribe only below {@link #STATUS}.
     */
    public static final String ROOT = "$hereabouts/";

    /** Prefix of the topics on which clients receive the status of their neighborhoods. */
    public static final String STATUS = ROOT + "neighborhoods/";

    /**
     * A topic filter on which nobody publishes, for neighborhoods that the edge wants to know but not to get
     * publications for.
     */
    public static final TopicFilter ACCESS = TopicFilter.parse(ROOT + "access");

    /** A topic filter on which nobody publishes; it marks a session of the broker that Kafka has, or had. */
    public static final String STORED = ROOT + "stored";

    /**
     * Prefix under which the broker queues, for one client, the copy of a plain message for a named subscription. A
     * session of the broker subscribes to all below it with its first content filter on a plain topic filter. That
     * marks it until it ends, since its queue may have messages that are not tested yet.
     */
    public static final String FILTERED = ROOT + "filtered/";

    private static final String NEIGHBORHOODS = ROOT + "n/";

    private HiddenTopics() {}

    /**
     * The hidden topic filter or topic name for a neighborhood-id of a client; names that MQTT allows have no U+0000.
     */
    public static String hide(String client, String neighborhoodId, String topic) {
        return NEIGHBORHOODS + Sha256.hex(client + "\0" + neighborhoodId).substring(0, 32) + "/" + topic;
    }

    /** The same for a shared subscription, which must not have the topic filter of one that is not shared. */
    static String hide(String client, ShareName share, String neighborhoodId, String topic) {
        return hide(client, share.isNone() ? neighborhoodId : share.value() + "\0" + neighborhoodId, topic);
    }

    /**
     * The hidden topic filter for one that a client names; for a malformed one, something that nobody has subscribed.
     */
    public static String hideSubscribed(String client, String neighborhoodId, String text) {
        try {
            SubscribedFilter filter = SubscribedFilter.parse(text);
            return hide(
                    client, filter.share(), neighborhoodId, filter.topicFilter().value());
        } catch (IllegalArgumentException e) {
            return hide(client, neighborhoodId, text);
        }
    }

    /** True for topics below {@link #ROOT} but not below {@link #STATUS}. */
    public static boolean isHidden(String topic) {
        return topic.startsWith(ROOT) && !isStatus(topic);
    }

    /** True for topics below {@link #STATUS}. */
    public static boolean isStatus(String topic) {
        return topic.startsWith(STATUS);
    }

    /**
     * The topic on which the client that chose this neighborhood-id receives the status of the neighborhood. What a
     * topic name cannot have, and {@code %}, is percent-encoded.
     */
    public static String status(String neighborhoodId) {
        return STATUS + neighborhoodId.replace("%", "%25").replace("+", "%2B").replace("#", "%23");
    }

    /**
     * A topic filter that matches nothing and that nobody has subscribed; it takes the place of one that must not be
     * touched.
     */
    public static String placeholder(int index) {
        return ROOT + "none/" + index;
    }
}
