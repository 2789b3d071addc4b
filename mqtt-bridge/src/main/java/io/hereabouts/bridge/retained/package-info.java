/**
 * Stores retained messages in Kafka, and sends them to new subscriptions ahead of live messages. Start reading at
 * {@link io.hereabouts.bridge.retained.RetainedPublications}; docs/design/edge.md explains the design.
 */
@NullMarked
package io.hereabouts.bridge.retained;

import org.jspecify.annotations.NullMarked;
