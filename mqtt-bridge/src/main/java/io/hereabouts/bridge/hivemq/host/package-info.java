/** The HiveMQ that an edge runs in: embedded, or standalone with its own configuration. */
@NullMarked
package io.hereabouts.bridge.hivemq.host;

import org.jspecify.annotations.NullMarked;
