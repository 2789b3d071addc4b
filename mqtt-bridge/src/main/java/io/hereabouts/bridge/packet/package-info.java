/**
 * The MQTT packets that clients send to the edge, as records that do not depend on Netty. The package {@code listener}
 * creates them, and the package {@code connection} processes them. Start reading at {@code ConnectPacket}.
 */
@NullMarked
package io.hereabouts.bridge.packet;

import org.jspecify.annotations.NullMarked;
