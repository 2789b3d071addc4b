/** Stores retained messages in Kafka, and sends them to new subscriptions ahead of live messages. */
@NullMarked
package io.hereabouts.bridge.retained;

import org.jspecify.annotations.NullMarked;
