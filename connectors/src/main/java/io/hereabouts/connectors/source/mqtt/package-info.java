/**
 * The source that copies the messages of another MQTT broker to an edge. Start reading at {@code MqttSource}.
 */
@NullMarked
package io.hereabouts.connectors.source.mqtt;

import org.jspecify.annotations.NullMarked;
