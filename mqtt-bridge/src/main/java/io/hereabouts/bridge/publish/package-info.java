/** Which publications are accepted, and how they are written to Kafka. */
@NullMarked
package io.hereabouts.bridge.publish;

import org.jspecify.annotations.NullMarked;
