/** Connects to Kafka, administers the Kafka topics, and follows them. */
@NullMarked
package io.hereabouts.runtime.kafka;

import org.jspecify.annotations.NullMarked;
