/** The schemas of our records, served to Kafka's tools by the API of Confluent Schema Registry. */
@NullMarked
package io.hereabouts.runtime.registry;

import org.jspecify.annotations.NullMarked;
