package io.hereabouts.bridge.publish;

import io.hereabouts.rules.device.PublishRule;
import org.jspecify.annotations.Nullable;

/**
 * The retained messages of its topic name that a message with RETAIN stands for, besides the one with its own entity.
 *
 * <p>A client that does not name an entity expects one retained message for each topic name, as in any MQTT broker. A
 * change of the publish rules gives its messages another entity, and so another key, without its knowledge.
 */
public enum RetainedScope {
    /** No other message. The publisher has named the entity in a user property. */
    OWN_ENTITY,

    /**
     * Also the message without an entity, which was retained before the rule existed. The message's rule can give
     * several entities for one topic name.
     */
    ENTITY_OF_RULE,

    /**
     * The whole topic name, because nothing else in the message selects an entity. An empty message clears all retained
     * messages of the topic name. Any other message replaces the one without an entity, or else the only one. It leaves
     * a topic name alone that several entities share.
     */
    TOPIC_NAME;

    /**
     * Returns the scope of a PUBLISH or a will.
     *
     * @param isNamed whether the publisher has named the entity
     * @param hasEntity whether the message has an entity, from any source
     * @param rule the publish rule that gives such messages their entity; null if there is none, or if the message is
     *     derived
     */
    public static RetainedScope of(
            boolean isNamed, boolean hasEntity, boolean isEmpty, PublishRule.@Nullable Match rule) {
        if (isNamed) {
            return OWN_ENTITY;
        }
        boolean isOfRule = rule != null && rule.isAboutEntity();
        boolean isOfTopic = rule != null && rule.isEntityOfTopic();
        return isOfTopic || (!hasEntity && (isEmpty || !isOfRule)) ? TOPIC_NAME : ENTITY_OF_RULE;
    }
}
