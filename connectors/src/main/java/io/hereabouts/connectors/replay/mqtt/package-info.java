/**
 * Sends replayed publications to an edge over MQTT. Start with
 * {@link io.hereabouts.connectors.replay.mqtt.MqttPublicationSink}.
 */
@NullMarked
package io.hereabouts.connectors.replay.mqtt;

import org.jspecify.annotations.NullMarked;
