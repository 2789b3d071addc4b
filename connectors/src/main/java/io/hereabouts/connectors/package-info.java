/**
 * Connects Hereabouts to Kafka topics that belong to the user. A <i>sink</i> writes the messages of a subscription to
 * such a Kafka topic, and a <i>source</i> turns the records of such a Kafka topic into publications. Start reading at
 * {@link io.hereabouts.connectors.ConnectorConfig}, then {@code Sink} and {@code Source}. {@code MqttSource}
 * is the source that reads from another MQTT broker.
 */
@NullMarked
package io.hereabouts.connectors;

import org.jspecify.annotations.NullMarked;
