/** The MQTT 5 client of the integration tests. A module that uses it brings {@code hivemq-mqtt-client} itself. */
@NullMarked
package io.hereabouts.testkit.mqtt;

import org.jspecify.annotations.NullMarked;
