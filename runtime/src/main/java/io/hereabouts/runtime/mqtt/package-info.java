/** Explains failures to the programs that are MQTT clients of an edge. */
@NullMarked
package io.hereabouts.runtime.mqtt;

import org.jspecify.annotations.NullMarked;
