/**
 * Stores MQTT sessions in Kafka, connects clients to them, and moves them between edges. Start reading at
 * {@link io.hereabouts.bridge.session.SessionService}; docs/design/edge.md explains the design.
 */
@NullMarked
package io.hereabouts.bridge.session;

import org.jspecify.annotations.NullMarked;
