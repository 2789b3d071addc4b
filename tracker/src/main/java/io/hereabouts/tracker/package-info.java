/** The tracker: a Kafka Streams application that keeps the latest state of each entity, and publishes events. */
@NullMarked
package io.hereabouts.tracker;

import org.jspecify.annotations.NullMarked;
