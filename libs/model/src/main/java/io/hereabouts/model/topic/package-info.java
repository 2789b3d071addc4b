/**
 * Validated MQTT topic names and topic filters, and the matching between them (MQTT 5.0 §4.7). Start with
 * {@link io.hereabouts.model.topic.TopicFilter}.
 */
@NullMarked
package io.hereabouts.model.topic;

import org.jspecify.annotations.NullMarked;
