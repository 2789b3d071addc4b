/**
 * Authenticates, authorizes and parses the packets of each MQTT connection, and passes the results to the edge's other
 * features. Start reading at {@code Connections}. {@code ClientTransport} is the interface to the network.
 */
@NullMarked
package io.hereabouts.bridge.connection;

import org.jspecify.annotations.NullMarked;
