/**
 * Kafka client code that all processes share. {@link io.hereabouts.runtime.kafka.KafkaConnection} builds the client
 * settings, {@link io.hereabouts.runtime.kafka.TopicAdmin} creates the Kafka topics, and
 * {@link io.hereabouts.runtime.kafka.TopicFollower} reads them continuously. Start reading at {@code TopicFollower}.
 */
@NullMarked
package io.hereabouts.runtime.kafka;

import org.jspecify.annotations.NullMarked;
