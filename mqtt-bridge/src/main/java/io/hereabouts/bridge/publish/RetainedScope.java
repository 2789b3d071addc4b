package io.hereabouts.bridge.publish;

/**
 * The retained messages of its topic name that a message with RETAIN stands for, besides the one with its own entity.
 *
 * <p>A client that does not name an entity expects one retained message for each topic name, as in any MQTT broker. A
 * change of the device rules gives its messages another entity, and so another key, without its knowledge.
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
    TOPIC_NAME
}
