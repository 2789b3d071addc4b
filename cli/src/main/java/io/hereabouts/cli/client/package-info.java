/** MQTT clients in the style of mosquitto_pub and mosquitto_sub. */
@NullMarked
package io.hereabouts.cli.client;

import org.jspecify.annotations.NullMarked;
