/**
 * Interprets the Kafka topic {@code sessions}, in which edges store MQTT sessions, and decides which edge owns each
 * client id. Start reading at {@link io.hereabouts.cluster.session.StoredSessions}.
 */
@NullMarked
package io.hereabouts.cluster.session;

import org.jspecify.annotations.NullMarked;
