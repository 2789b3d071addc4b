/** Checks the messages that clients publish, and writes them to Kafka. */
@NullMarked
package io.hereabouts.bridge.publish;

import org.jspecify.annotations.NullMarked;
