/** The MQTT packets that the edge decides on, as immutable records that do not depend on HiveMQ. */
@NullMarked
package io.hereabouts.bridge.packet;

import org.jspecify.annotations.NullMarked;
