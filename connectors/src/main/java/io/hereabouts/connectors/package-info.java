/**
 * What sinks and sources have in common. A <i>sink</i> writes the messages of a subscription to a Kafka topic that
 * belongs to the user. A <i>source</i> turns the records of such a Kafka topic, or the messages of another MQTT broker,
 * into publications. Start reading at {@link io.hereabouts.connectors.ConnectorConfig}.
 */
@NullMarked
package io.hereabouts.connectors;

import org.jspecify.annotations.NullMarked;
