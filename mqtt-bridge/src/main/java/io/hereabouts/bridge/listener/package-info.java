/**
 * The MQTT listeners of an edge, on Netty: sockets, TLS, WebSocket, the PROXY protocol, the validation and encoding of
 * packets, and the rules of MQTT that concern one connection. The rest of the edge sees a connection only as a
 * {@code ClientTransport}. Start reading at {@code ConnectionPipeline.install}, which lists the handlers of a
 * connection.
 */
@NullMarked
package io.hereabouts.bridge.listener;

import org.jspecify.annotations.NullMarked;
