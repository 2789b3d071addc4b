/**
 * Serves the Avro schemas of the Kafka records of Hereabouts through the API of Confluent Schema Registry, so that
 * Kafka tools can decode the records. Start reading at {@link io.hereabouts.runtime.registry.SchemaRegistry}.
 */
@NullMarked
package io.hereabouts.runtime.registry;

import org.jspecify.annotations.NullMarked;
