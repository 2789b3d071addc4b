/** Sessions in Kafka: connects, commits, and the hand-over between edges. */
@NullMarked
package io.hereabouts.bridge.session;

import org.jspecify.annotations.NullMarked;
