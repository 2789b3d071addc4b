/**
 * Runs HiveMQ CE for listeners, TLS, WebSocket, the codec, Keep Alive and topic aliases. The handlers in this package
 * translate between HiveMQ's packets and the edge's, so HiveMQ never sees a message, a subscription or a will.
 */
@NullMarked
package io.hereabouts.bridge.hivemq;

import org.jspecify.annotations.NullMarked;
