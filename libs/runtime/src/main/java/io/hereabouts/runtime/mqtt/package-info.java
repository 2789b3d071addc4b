/**
 * Code for the programs that are MQTT clients of an edge, such as the sink and the command line. Start with
 * {@link io.hereabouts.runtime.mqtt.MqttFailures}, which turns the client's exceptions into messages for users.
 */
@NullMarked
package io.hereabouts.runtime.mqtt;

import org.jspecify.annotations.NullMarked;
