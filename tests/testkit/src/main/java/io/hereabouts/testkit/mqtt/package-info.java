/**
 * MQTT 5 clients for integration tests. Start with {@link io.hereabouts.testkit.mqtt.MqttTestClient}. A module that
 * uses it must declare the dependency {@code hivemq-mqtt-client}.
 */
@NullMarked
package io.hereabouts.testkit.mqtt;

import org.jspecify.annotations.NullMarked;
